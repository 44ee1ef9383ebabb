/**
 * Even if an object is already as the files say, `kubectl apply` notes that they manage its fields. Without that note,
 * a later release that drops a field from the files would leave it in the cluster.
 */
import { at, jsonEqual, without } from '../../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../../src/types/json.ts';
import { attestRulesInForce } from '../../../../../src/review/chain/policies-in-force.ts';
import { clusterNameOf, type Session } from '../../../core/chain/session.ts';
import type { PredictedRequest } from '../../../core/prediction/canonical.ts';
import { managedFieldsOf } from '../../../core/prediction/field-ownership.ts';
import { canonicalForms, isUnchanged } from '../governed-changes.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

const ownershipOf = (object: JsonObject | null): Json => [
  at(object, 'metadata', 'annotations', LAST_APPLIED) ?? null,
  managedFieldsOf(object).map((entry) => without(entry as JsonObject, ['time'])),
];

/** The requests that change nothing but who manages the fields of an object. They need no votes, but only a deployer may change the annotation. */
export async function ownershipChanges(
  session: Session,
  requests: readonly PredictedRequest[],
): Promise<readonly PredictedRequest[]> {
  const found = requests.filter(
    ({ operation, manifest, isComputed, migration, old, object }) =>
      operation === 'UPDATE' &&
      manifest !== undefined &&
      isComputed !== true &&
      (migration !== undefined || !jsonEqual(ownershipOf(old), ownershipOf(object))),
  );
  if (found.length === 0) return [];
  const [cluster, rules] = [await clusterNameOf(session), await attestRulesInForce(session)];
  const formed = await canonicalForms(session, undefined, cluster, found, rules);
  return formed.filter(isUnchanged).map(({ request }) => request);
}
