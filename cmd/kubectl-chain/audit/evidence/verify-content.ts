import { hidesPasswords, hidesSomething, type WholeChange } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { identityIfAny, type Identity } from '../../core/chain/identity.ts';
import { attestRulesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import type { KeyOptions } from '../../core/output/options.ts';
import { canonicalise, objectWithoutKey } from '../../core/prediction/canonical.ts';
import { fetchBody, missingBody } from '../../../../src/review/records/bodies.ts';
import { madeByControlPlane, type LatestChange } from '../../../../src/review/records/latest-change.ts';
import { withReplicas } from '../../../../src/review/ratification/net-change.ts';
import { approvalOf } from './approval.ts';
import { reviewOf, withAccountAsRecorded } from './as-recorded.ts';
import { comparedWithRecord, isFoundInOtherVersion } from './compared-sides.ts';
import { explainDifference, writesAfter } from './controller-writes.ts';
import { differsHarmlessly } from './harmless-change.ts';
import type { Verdict } from './verification.ts';
import { verifyBaseline } from './verify-baseline.ts';
import { verifyByHash } from './verify-by-hash.ts';

const result = (outcome: Verdict['outcome'], reason: string): Verdict => ({ outcome, reason });

/** Compares a live object with the content of its record. `records`: its history. `replicas`: of a later scaling. */
export async function verifyContent(
  session: Session,
  { record, attributes, attestation, replicas }: LatestChange & { readonly replicas?: number },
  live: JsonObject,
  records: readonly VerifiedRecord[],
  subject: string,
  options: KeyOptions,
): Promise<Verdict> {
  if (attestation === undefined) return result(...madeByControlPlane(live, attributes));
  const identity = await identityIfAny(session, options);
  if (identity === undefined)
    return result('BODY_UNAVAILABLE', 'only members may read the recorded content; use --key');
  if (attributes.subresource !== '')
    return result(
      'BODY_UNAVAILABLE',
      `the newest change used the subresource ${attributes.subresource}, which does not contain the whole object`,
    );
  let change: WholeChange;
  try {
    change = (await fetchBody(session, identity, attestation)).whole;
  } catch (error) {
    if (!isChainError(error)) throw error;
    const { code, cause, why } = await missingBody(session, attestation, error, record.leaf.height);
    if (code === 'BODY_ERASED') return result(code, why);
    const byHash = await verifyByHash(session, identity, record, attestation, live, replicas);
    if (byHash?.outcome !== 'UNPROVEN' || cause !== 'ungoverned') return byHash ?? result(code, why);
    // If a policy has adopted the object since, its baseline says what the object must be.
    const compares = replicas === undefined ? 'all' : 'content';
    return (await verifyBaseline(session, attributes, records, record.index, options, compares)) ?? byHash;
  }
  const recorded = change.new && replicas !== undefined ? withReplicas(change.new, replicas) : change.new;
  const resource = await new KubeApi(session.terminal, session.options).servedResource(
    attributes.group,
    attributes.resource,
  );
  const apiVersion = attributes.group === '' ? attributes.version : `${attributes.group}/${attributes.version}`;
  const request = reviewOf({ ...live, apiVersion }, attributes, resource, change);
  const { now, isExact } = await canonicalNow(session, identity, attributes.cluster, request, subject, recorded);
  const [read, admitted] = await comparedWithRecord(
    session,
    identity,
    { record, attributes },
    withAccountAsRecorded(now, live, recorded),
    recorded,
  );
  const { unexplained, paths, users } = explainDifference(
    admitted,
    read,
    writesAfter(records, record.index, attributes),
    isExact,
  );
  if (unexplained.length > 0 && textAt(live, 'apiVersion') !== apiVersion)
    return result(
      'BODY_UNAVAILABLE',
      `cannot compare: the record is in version ${attributes.version}, which the API server no longer serves, and the object looks different in ${textAt(live, 'apiVersion')}`,
    );
  if (unexplained.length > 0 && (await differsHarmlessly(session, attributes, [admitted, read])))
    return result(
      'MATCH',
      `the mutator affects governed objects as recorded; the change to ${unexplained.join(', ')} needed no vote`,
    );
  if (unexplained.length > 0) return result('DRIFT', `the object differs from the record: ${unexplained.join(', ')}`);
  if (await isFoundInOtherVersion(session, { record, attributes }, records))
    return result(
      'DRIFT',
      `the record is in version ${attributes.version}, and observers found that the object has changed in another one: see kubectl chain audit --findings`,
    );
  if (!isExact && hidesSomething(recorded))
    return result(
      'UNPROVEN',
      "hidden values could not be compared without your organisation's node; the rest matches the record",
    );
  const since =
    paths.length === 0
      ? ''
      : `; since then ${users.join(', ')} wrote ${paths.join(', ')}, whose values are not in the log`;
  const { text, ...approval } = await approvalOf(session, identity, record, attestation, recorded ?? {});
  return {
    ...result('MATCH', `the object matches the record, ${text}${since}`),
    ...approval,
    ...(paths.length > 0 && { controllerPaths: paths }),
  };
}

/** The object as it would be recorded now: by the user's own node, which has the key that hides values, otherwise without it. */
async function canonicalNow(
  session: Session,
  identity: Identity,
  cluster: ClusterId,
  request: Json,
  title: string,
  recorded: JsonObject | null,
): Promise<{ readonly now: JsonObject | null; readonly isExact: boolean }> {
  try {
    const rules = await attestRulesInForce(session);
    const { body } = await canonicalise(session, identity, cluster, request, title, rules);
    // Earlier rules recorded the passwords of a Pod in clear text, so they can be compared without a key.
    const isOlder = hidesPasswords(body.whole.new) && !hidesPasswords(recorded);
    return { now: isOlder ? objectWithoutKey(cluster, request, recorded) : body.whole.new, isExact: true };
  } catch (error) {
    if (!isChainError(error) || error.code === 'CLI_CANONICAL') throw error;
    return { now: objectWithoutKey(cluster, request, recorded), isExact: false };
  }
}
