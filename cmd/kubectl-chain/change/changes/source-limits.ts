import { isToolHook } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import { canonicalJson } from '../../../../src/codec/index.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { OBJECT_BYTES_MAX, OBJECT_LIMIT, sizeText } from '../../../../src/files/limits.ts';
import { historyOf, acceptedStatesOf } from '../../../../src/modules/admission/results/history.ts';
import { liveProposalIds } from '../../../../src/modules/proposals/proposals.ts';
import { proposalKey } from '../../../../src/modules/proposals/state-keys.ts';
import { CHANGES_MAX } from '../../../../src/schema/limits.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { attestRulesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { canonicaliseLocally, reviewRequest } from '../../core/prediction/canonical.ts';
import { locateObjects, withLive, writeRequest, type ObjectWithLive } from '../../core/prediction/predict-request.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { governingPolicies } from './governed-changes.ts';

/** Refuses what is certain to exceed a limit, before the dry runs, which take minutes for a large source. Throws CLI_OBJECT, CLI_USAGE. */
export async function checkObjects(
  session: Session,
  kube: KubeApi,
  namespace: string,
  source: readonly JsonObject[],
): Promise<void> {
  for (const object of source) {
    const bytes = canonicalJson(object).length;
    if (bytes > OBJECT_BYTES_MAX)
      throw new ChainError('CLI_OBJECT', {
        object: `${textAt(object, 'kind')} ${nameOf(object)}`,
        reason: `it is ${sizeText(bytes)}, but ${OBJECT_LIMIT}`,
      });
  }
  if (source.length <= CHANGES_MAX) return;
  if (await hasTooManyNew(session, kube, await withLive(kube, await locateObjects(kube, namespace, source))))
    throw usageError(
      `too many changes for one proposal: of ${source.length} objects, more than the limit of ${CHANGES_MAX} are new and need votes; split them into several proposals`,
    );
  session.terminal.stderr(
    `note: comparing ${source.length} objects with the cluster takes a while; at most ${CHANGES_MAX} of them may need votes\n`,
  );
}

/** Counts a lower bound. Only a dry run shows whether an existing object changes, or whether a condition holds. */
async function hasTooManyNew(session: Session, kube: KubeApi, objects: readonly ObjectWithLive[]): Promise<boolean> {
  const created = new Map(
    objects.filter(isCreated).map((one) => [pathOf(one.resource, one.namespace, nameOf(one.object)), one]),
  );
  if (created.size <= CHANGES_MAX) return false;
  const [cluster, rules, user, live] = await Promise.all([
    clusterOf(session),
    attestRulesInForce(session),
    kube.whoAmI(),
    evaluateOnState(session.reader, (docs) => liveProposalIds(docs).map((id) => docs.get(proposalKey(id)))),
  ]);
  const policies = rules.policies.filter(({ spec }) => spec.when === undefined);
  // Changes that an active proposal contains are not proposed again.
  let room = live.reduce((sum, one) => sum + (one?.cluster === cluster.name ? one.changeCount : 0), CHANGES_MAX);
  let governed: ChangeAttributes[] = [];
  for (const one of created.values()) {
    const request = reviewRequest(writeRequest(user, one, one.object));
    const { attributes } = canonicaliseLocally(cluster.name, request, rules);
    if (governingPolicies(cluster, policies, attributes).length > 0) governed.push(attributes);
    if (governed.length <= room) continue;
    room -= await neverApproved(session, governed);
    if (room < 0) return true;
    governed = [];
  }
  return false;
}

/** A tool may skip hooks and definitions. */
const isCreated = (one: ObjectWithLive): boolean =>
  one.old === null &&
  nameOf(one.object) !== '' &&
  !isToolHook(one.object) &&
  one.resource.kind !== 'CustomResourceDefinition';

/** An object with an approved result may come back without votes. */
function neverApproved({ reader }: Session, objects: readonly ChangeAttributes[]): Promise<number> {
  return evaluateOnState(
    reader,
    (docs) =>
      objects.filter((one) => acceptedStatesOf(historyOf(docs, nativeBackend.sha256, one)).approved.length === 0)
        .length,
  );
}
