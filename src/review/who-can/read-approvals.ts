import type { ChainReader } from '../../client/reader.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { isLive } from '../../governance/transitions.ts';
import { rolloutOf } from '../../modules/admission/grants/rollout.ts';
import { keepsSecondSteps } from '../../modules/admission/recreation.ts';
import { proposalKey } from '../../modules/proposals/state-keys.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { appVersionInForce } from '../chain/app-version.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { documentsBy, evaluateOnState } from '../chain/state-documents.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import type { Rules } from '../coverage/requests.ts';
import { proposalIds } from '../proposal/proposal.ts';
import { usableSecondSteps } from '../proposal/second-steps.ts';
import { heldRights, type HeldRight, type RecentApproval } from './approval-rights.ts';
import { namespaceObjects } from './namespace-objects.ts';
import type { ChainAccess } from '../sources.ts';
import type { ClusterReader } from '../cluster/reader.ts';

const PAGE = 100;
const BODIES_AT_ONCE_MAX = 8;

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
  const inUse = await evaluateOnState(reader, (docs) => own.filter((one) => mayAdmit(docs, one)));
  const unread = isPartial ? [`all objects of ${namespace}`] : [];
  const recent: RecentApproval[] = [];
  await mapConcurrently(inUse, BODIES_AT_ONCE_MAX, async (proposal) => {
    const details = proposal.details === '' ? undefined : await reader.details(proposal.details);
    if (details === undefined) return unread.push(`the changes of proposal/${proposal.id}`);
    const isRecreating = (await usableSecondSteps(reader, proposal, details)).length > 0;
    return recent.push({ proposal, details, isRecreating });
  });
  const approvals = {
    ...found,
    rules: { cluster, policies },
    namespace,
    appVersion,
    nowMs: reader.requestTimeMs(),
    recent,
  };
  return { rights: await evaluateOnState(reader, (docs) => heldRights(docs, approvals)), unread };
}

/** Most have ended days ago, and need no body. */
const mayAdmit = (docs: ReadDocuments, proposal: Proposal): boolean =>
  (proposal.state === 'APPROVED' && isLive(proposal)) ||
  (keepsSecondSteps(proposal) && proposal.executed > 0) ||
  rolloutOf(docs, proposal.id) !== undefined;

/** Ended proposals leave the state roughly in the order of their ids. */
async function proposalsInState(reader: ChainReader): Promise<readonly Proposal[]> {
  const { last, live } = await proposalIds(reader);
  const found = new Map(await documentsBy(reader, live, proposalKey));
  for (let newest = last; newest > 0; newest -= PAGE) {
    const ids = Array.from({ length: Math.min(PAGE, newest) }, (_, i) => newest - i);
    const page = await documentsBy(reader, ids, proposalKey);
    if (page.size === 0) break;
    for (const [id, proposal] of page) found.set(id, proposal);
  }
  return [...found.values()];
}
