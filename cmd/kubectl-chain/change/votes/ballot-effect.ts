import { KEY, orgKey } from '../../../../src/execution/state-keys.ts';
import { proposalKey } from '../../../../src/modules/proposals/state-keys.ts';
import { mayBeDebugCopy, repeatsDifferently } from '../../../../src/change/index.ts';
import { currentVotes, isStoppedBy } from '../../../../src/governance/progress/later-votes.ts';
import { stopText } from '../../../../src/governance/progress/stop.ts';
import { tally } from '../../../../src/governance/tally.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { afterRejectedRatification } from '../../audit/findings/after-rejection.ts';
import type { Session } from '../../core/chain/session.ts';
import { zonedTime } from '../../../../src/text/zoned-time.ts';
import { authorOf, describeProposal, executionOf } from '../../../../src/review/proposal/proposal-json.ts';
import { loadProposal, type LoadedProposal } from '../../../../src/review/proposal/proposal.ts';
import { isRestricted, restrictionText } from '../../core/proposals/window.ts';
import { poll } from '../../core/terminal/poll.ts';
import { grantOf } from '../../../../src/modules/access/coverage.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { nameAmong } from '../../../../src/client/sentences/naming.ts';

const EPOCH_POLL_INTERVAL_MS = 200;
const EPOCH_POLLS_MAX = 50;

const OVERRULED =
  'warning: your rejection does not stop the proposal, because it still has enough approvals. To stop it, an approver can reject it or its proposer can withdraw it; kubectl chain brake stops it temporarily';

interface BallotEffect {
  /** For scripts. */
  readonly fields?: { readonly state: Proposal['state']; readonly progress: string; readonly deciding: boolean };
  readonly lines: readonly string[];
}

/** What `ballotEffect` reads first. */
export const keysOfTally = ({ id, electors }: Proposal): readonly string[] => [
  proposalKey(id),
  KEY.meta,
  ...electors.map(orgKey),
];

/** Where the vote stands after the ballot of this record, and what happens next. The ballot counts already, so a failed read is no error. */
export async function ballotEffect(session: Session, before: Proposal, record: number): Promise<BallotEffect> {
  const { id } = before;
  const loaded = await loadAfterBallot(session, id, record).catch(orUndefined);
  if (loaded === undefined || !currentVotes(loaded.proposal).some(({ leaf }) => leaf === record))
    return { lines: [`note: to see the state of the vote: kubectl chain proposals ${id}`] };
  const { proposal } = loaded;
  const { progress } = describeProposal(loaded);
  const deciding = before.state === 'OPEN' ? isDeciding(loaded, record) : isStoppedBy(proposal, record);
  const next = (await afterRejectedRatification(session, proposal).catch(orUndefined)) ?? nextStep(proposal, deciding);
  const lines = [
    `proposal/${id}: ${progress}`,
    ...(isOverruled(proposal, record) ? [OVERRULED] : []),
    ...(next === undefined ? [] : [`${deciding ? 'Your vote decides: ' : ''}proposal/${id} ${next}`]),
    ...(await applyStep(session, proposal)),
  ];
  return { fields: { state: proposal.state, progress, deciding }, lines };
}

const authorName = (proposal: Proposal): string => nameAmong(proposal.electors, authorOf(proposal));

const isOverruled = (proposal: Proposal, record: number): boolean =>
  proposal.state === 'APPROVED' &&
  proposal.stop === undefined &&
  (proposal.kind === 'configuration' || proposal.unused === 'READY' || proposal.laterVotes !== undefined) &&
  currentVotes(proposal).some(({ leaf, choice }) => leaf === record && choice === 'reject');

/** With receipts, a configuration takes effect some blocks after the deciding ballot. The voter's next command may rely on it, so this waits. */
function loadAfterBallot({ reader, terminal }: Session, id: number, record: number): Promise<LoadedProposal> {
  return poll(terminal, EPOCH_POLL_INTERVAL_MS, async ({ attempt }) => {
    const loaded = await loadProposal(reader, id, false);
    const { kind, state } = loaded.proposal;
    const isPostponed = kind === 'configuration' && state === 'OPEN' && isDeciding(loaded, record);
    return isPostponed && attempt < EPOCH_POLLS_MAX ? undefined : loaded;
  });
}

/** By the order of the log, because others vote at the same time. */
function isDeciding({ proposal, orgs }: LoadedProposal, record: number): boolean {
  const isPendingAfter = (last: number): boolean => {
    const votes = proposal.votes.filter(({ leaf }) => leaf <= last);
    return tally({ ...proposal, votes }, (org) => orgs.get(org)?.votesRequired ?? 1).kind === 'pending';
  };
  // A rejected proposal takes no more ballots, and its rejection does not wait for a claim as the tally does.
  if (proposal.state === 'REJECTED') {
    const last = proposal.votes.at(-1);
    return last?.leaf === record && last.choice !== 'approve';
  }
  return isPendingAfter(record - 1) && !isPendingAfter(record);
}

function nextStep(proposal: Proposal, hasItsVotes: boolean): string | undefined {
  const { state, kind, release, endCode } = proposal;
  switch (state) {
    case 'OPEN':
      if (!hasItsVotes) return undefined;
      if (kind === 'configuration')
        return 'has enough votes, and takes effect once all changes that the nodes have admitted are in the log';
      return `has enough votes, and will be approved once ${release === undefined ? 'enough nodes have its content' : 'the other proposals of its release have enough too'}`;
    case 'APPROVED':
      return afterApproval(proposal);
    case 'EXECUTED':
      if (grantOf(proposal) !== undefined)
        return `is approved: ${authorName(proposal)} has access now. To close it: kubectl chain withdraw ${proposal.id}`;
      return 'is approved, and is in force now';
    case 'REJECTED':
      return `is rejected. Next, ${authorName(proposal)} can correct the change and propose it again`;
    default:
      return `is ${state} (${endCode}), and changes nothing`;
  }
}

function afterApproval(proposal: Proposal): string {
  const { kind, unused, release, executed, reserved, laterVotes, stop } = proposal;
  const deadline = zonedTime(proposal.deadlineExecutionMs ?? 0);
  if (kind === 'configuration') return `is approved, and will take effect automatically, no earlier than ${deadline}`;
  if (stop !== undefined) return stopText(stop, (id) => nameAmong(proposal.electors, id));
  if (laterVotes !== undefined) return 'still has enough approvals';
  if (unused !== 'READY') return `has lost its approval: it is ${executionOf(proposal)}`;
  if (isRestricted(proposal.grants) && executed + reserved.length === 0)
    return `is approved, and may be applied ${restrictionText({ notAfterMs: proposal.deadlineExecutionMs ?? 0, ...proposal.grants })}`;
  if (release !== undefined) return 'is approved. To follow its rollout: kubectl chain releases';
  if (executed + reserved.length > 0) return 'is approved, and is being applied';
  return `is approved until ${deadline}`;
}

/** Who applies an approval that is ready, and how. After a refusal, this is what the refusal said. */
async function applyStep({ reader }: Session, proposal: Proposal): Promise<readonly string[]> {
  const { id, state, kind, unused, origin, release, caller, executed, reserved, grants } = proposal;
  const isReady = state === 'APPROVED' && kind === 'change' && unused === 'READY' && executed + reserved.length === 0;
  if (!isReady || release !== undefined || isRestricted(grants)) return [];
  const member = proposal.electors.length === 1 ? proposal.requester.member : null;
  const next = `Next, ${caller ?? member ?? authorOf(proposal)}`;
  if (grants?.helm !== undefined)
    return [`${next} runs the proposed Helm command; with --apply, that happens automatically`];
  if (origin !== 'refusal' && caller === undefined)
    return [`${next} applies it, unless --apply or a deployment tool does: kubectl chain apply ${id}`];
  const details = proposal.details === '' ? undefined : await reader.details(proposal.details).catch(orUndefined);
  if (details?.changes.some(mayBeDebugCopy))
    return [`${next} runs the refused command again or, if that was kubectl debug: kubectl chain apply ${id}`];
  // Only the author has the values of a Secret.
  return details?.changes.some((change) => change.resource !== 'secrets' && repeatsDifferently(change))
    ? [`${next} applies it, instead of repeating the command: kubectl chain apply ${id}`]
    : [`${next} runs the refused command again`];
}
