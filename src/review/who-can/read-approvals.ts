import type { ChainReader } from '../../client/reader.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { appVersionInForce } from '../chain/app-version.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import type { Rules } from '../coverage/requests.ts';
import { usableSecondSteps } from '../proposal/second-steps.ts';
import { heldRights, type HeldRight, type RecentApproval } from './approval-rights.ts';
import { namespaceObjects } from './namespace-objects.ts';
import { proposalsInState, sortedOut } from './recent-proposals.ts';
import type { ChainAccess } from '../sources.ts';
import type { ClusterReader } from '../cluster/reader.ts';

/** `unread`: what the answer lacks. */
export async function readApprovalRights(
  { reader }: ChainAccess,
  kube: ClusterReader,
  { cluster }: Pick<Rules, 'cluster'>,
  namespace: string,
): Promise<{ readonly rights: readonly HeldRight[]; readonly unread: readonly string[] }> {
  const [{ isPartial, ...found }, proposals, appVersion, policies] = await Promise.all([
    namespaceObjects(kube, namespace),
    proposalsInState(reader),
    appVersionInForce(reader),
    policiesInForce({ reader }),
  ]);
  const own = proposals.filter((one) => one.cluster === cluster.name);
  const { unknown, changed } = await sortedOut(reader, own, { ...found, namespace, policies });
  const read = await mapConcurrently(unknown, READ_AT_ONCE_MAX, (proposal) => withBody(reader, proposal));
  const recent = read.flatMap((one) => one ?? []);
  const unread = [
    ...(isPartial ? [`all objects of ${namespace}`] : []),
    ...unknown.flatMap(({ id }, i) => (read[i] === undefined ? `the changes of proposal/${id}` : [])),
  ];
  const approvals = {
    ...found,
    rules: { cluster, policies },
    namespace,
    appVersion,
    nowMs: reader.requestTimeMs(),
    recent,
    changed,
  };
  return { rights: await evaluateOnState(reader, (docs) => heldRights(docs, approvals)), unread };
}

async function withBody(reader: ChainReader, proposal: Proposal): Promise<RecentApproval | undefined> {
  const details = proposal.details === '' ? undefined : await reader.details(proposal.details);
  return (
    details && { proposal, details, isRecreating: (await usableSecondSteps(reader, proposal, details)).length > 0 }
  );
}
