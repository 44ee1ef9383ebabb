import { someOf } from '../../../../src/codec/english.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { organisationsOf } from '../../../../src/governance/replicas.ts';
import { RBAC_GROUP } from '../../../../src/governance/rights.ts';
import { ungovernedRequests } from '../../../../src/modules/proposals/details.ts';
import { CHANGES_MAX } from '../../../../src/schema/limits.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import { loadProposals } from '../../../../src/review/proposal/proposal.ts';
import { shortTitle, withChainDigests } from './governed-changes.ts';
import type { ProposalPlan, ShownChange } from './submit-proposal.ts';
import { warn } from '../../core/terminal/tell.ts';

/** Adds the changes of the same release that need no vote, so that voters see all of it. */
export async function withUngoverned(
  release: ClusterRequests,
  changes: readonly ShownChange[],
  plan: ProposalPlan,
): Promise<ProposalPlan> {
  if (changes.length === 0 || plan.fresh.length === 0 || (await isPrivate(release))) return plan;
  const listed = changes.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, CHANGES_MAX);
  return { ...plan, ungoverned: { changes: listed, omitted: changes.length - listed.length } };
}

/** Voters may read all that a proposal lists. Loose files can include objects that are no other company's business. */
const isPrivate = async ({ session, helm }: ClusterRequests): Promise<boolean> =>
  helm === undefined && organisationsOf(await session.validators()).length > 1;

/** An earlier proposal serves a release with the same governed changes, even if the others now differ from its statement. */
export async function warnOfUnstated(
  release: ClusterRequests,
  changes: readonly ShownChange[],
  ids: readonly number[],
): Promise<void> {
  const { reader, terminal } = release.session;
  if (changes.length === 0 || ids.length === 0 || (await isPrivate(release))) return;
  const keyOf = ({ digest }: ShownChange['change']): string => digest.result ?? digest.diff;
  const stated = (await loadProposals(reader, ids, true)).flatMap(({ details }) =>
    details === undefined ? [] : ungovernedRequests(details, nativeBackend.sha256).map(keyOf),
  );
  const titles = (await withChainDigests(changes)).flatMap(({ change }) =>
    stated.includes(keyOf(change)) ? [] : shortTitle(change),
  );
  if (titles.length > 0)
    warn(
      terminal,
      `proposal/${ids[0]} does not show these ungoverned changes: ${someOf([...new Set(titles)])}`,
      '  For voters to see them, withdraw it, and run this command again.',
    );
}

/** If not all fit, permissions come first, and then what affects the whole cluster. */
function rankOf({ change: { attributes } }: ShownChange): number {
  if (attributes.group === RBAC_GROUP) return 0;
  return attributes.namespace === '' ? 1 : 2;
}
