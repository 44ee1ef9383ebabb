import { isLive } from '../../../../../src/governance/transitions.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import { isWithdrawable } from '../../../core/proposals/of-source.ts';
import { wasRejected, whyEnded } from '../../../../../src/review/context/rejections.ts';
import { restrictionText } from '../../../core/proposals/window.ts';
import { hasSameResult, holdersOf, isOvertaken, isUnproposed, type Comparison } from './comparison.ts';

/** Whether a rendering may be applied, and why not. Scripts read `reason`: values may be added, never removed. */
export interface Verdict {
  readonly reason:
    'approved' | 'waiting' | 'rejected' | 'overtaken' | 'other-result' | 'other-proposal' | 'ended' | 'unproposed';
  readonly message: string;
  /** The one that decides. */
  readonly proposal?: Proposal;
}

export interface Expectation {
  readonly hasTerms: (proposal: Proposal) => boolean;
  readonly hasProposer: (proposal: Proposal) => boolean;
  readonly nowMs: number;
}

/** Why the live proposals of the source must be replaced; undefined if their votes stay. */
export function staleness(comparison: Comparison, hasTerms: Expectation['hasTerms']): Verdict | undefined {
  for (const proposal of comparison.ofSource.filter(isWithdrawable)) {
    if (isOvertaken(comparison, proposal)) return overtaken(proposal);
    if (!hasSameResult(comparison, proposal)) return otherResult(proposal);
    if (!hasTerms(proposal))
      return { reason: 'other-result', message: `proposal/${proposal.id} has ${termsText(proposal)}`, proposal };
  }
  return undefined;
}

export function verdictOn(comparison: Comparison, expected: Expectation): Verdict {
  const stale = staleness(comparison, expected.hasTerms);
  if (stale !== undefined) return stale;
  if (comparison.changes.some(isUnproposed)) return withoutProposal(comparison);
  const verdicts = holdersOf(comparison).map((one) => ofHolder(comparison, one, expected));
  return (
    verdicts.find(({ reason }) => reason !== 'approved' && reason !== 'waiting') ??
    verdicts.find(({ reason }) => reason === 'waiting') ??
    verdicts[0] ?? { reason: 'approved', message: 'no change needs a vote' }
  );
}

function ofHolder({ changes }: Comparison, proposal: Proposal, expected: Expectation): Verdict {
  const { id, state, unused, requester, deadlineExecutionMs, grants } = proposal;
  const verdict = (reason: Verdict['reason'], text: string): Verdict => ({
    reason,
    message: `proposal/${id} ${text}`,
    proposal,
  });
  // Only the changes of this rendering matter: the proposal of another source may have further ones.
  if (changes.some((change) => change.holder?.id === id && change.isOvertaken)) return overtaken(proposal);
  if (!expected.hasProposer(proposal))
    return verdict(
      'other-proposal',
      `contains one of these changes, but was proposed by ${requester.user}; withdraw or reject that proposal`,
    );
  if (!expected.hasTerms(proposal))
    return verdict(
      'other-proposal',
      `contains one of these changes, but has ${termsText(proposal)}; withdraw or reject that proposal`,
    );
  if (state === 'OPEN') return verdict('waiting', `is waiting for votes: kubectl chain approve ${id}`);
  if (unused !== 'READY' || (deadlineExecutionMs ?? 0) < expected.nowMs)
    return { reason: 'ended', message: whyEnded(proposal), proposal };
  if (expected.nowMs < (grants?.notBeforeMs ?? 0))
    return verdict('waiting', 'is approved, but its time window has not opened yet');
  return verdict('approved', 'is approved');
}

/** Explains by the last proposal for this result, or else for this source. */
function withoutProposal(comparison: Comparison): Verdict {
  const formers = comparison.changes.filter(isUnproposed).flatMap(({ former }) => former ?? []);
  // One that a refusal opened may still be live: a proposal replaces it.
  const same = formers.find((one) => !isLive(one) && hasSameResult(comparison, one));
  const proposal = same ?? comparison.ofSource[0];
  if (proposal === undefined) return { reason: 'unproposed', message: 'no proposal contains these changes' };
  if (isOvertaken(comparison, proposal)) return overtaken(proposal);
  if (same === undefined) return otherResult(proposal);
  return { reason: wasRejected(same) ? 'rejected' : 'ended', message: whyEnded(same), proposal };
}

const overtaken = (proposal: Proposal): Verdict => ({
  reason: 'overtaken',
  message: `another change has overtaken proposal/${proposal.id}`,
  proposal,
});

function otherResult(proposal: Proposal): Verdict {
  const commit = proposal.source?.commit?.slice(0, 12);
  const message = `proposal/${proposal.id} is for a different result${commit === undefined ? '' : `, from commit ${commit}`}`;
  return { reason: 'other-result', message, proposal };
}

const termsText = ({ grants }: Proposal): string =>
  `different terms (${restrictionText(grants) || 'no time window and no --applier'})`;
