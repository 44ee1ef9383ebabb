import { warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { isApprover, isOrgExcluded } from '../../../../src/governance/author.ts';
import { quorumOf } from '../../../../src/math/quorum.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { humanDuration } from '../../../../src/text/durations.ts';
import type { View } from '../../core/output/print.ts';
import { personOf } from '../../../../src/governance/teams/roster.ts';

/** How an organisation answers when it is asked for a vote, by the newest proposals. */
export interface VotingJson {
  readonly org: string;
  /** Median time from the beginning of a vote to its ballot; null if it is unknown. */
  readonly medianMs: number | null;
  /** True if half of its ballots need more than half of the time for a vote. */
  readonly slow: boolean;
  readonly asked: number;
  /** Votes that ended, or go on, without its ballot. */
  readonly unanswered: number;
  /** How long it left a vote unanswered, and voted on nothing else; 0 if it answered all. */
  readonly silentMs: number;
}

interface Request {
  readonly sinceMs: number;
  /** When its first ballot came, or else the vote ended. */
  readonly untilMs: number;
  readonly isAnswered: boolean;
  readonly votingMs: number;
}

/** How many proposals `votingTimes` needs. */
export const RECENT_PROPOSALS = 50;
const dayMs = 86_400_000;

export function votingTimes(
  orgs: readonly string[],
  proposals: readonly Proposal[],
  nowMs: number,
): readonly VotingJson[] {
  return orgs.map((org) => {
    const requests = proposals.flatMap((proposal) => requestTo(org as OrgId, proposal, nowMs) ?? []);
    const medianMs = medianOf(requests);
    const unanswered = requests.filter(({ isAnswered }) => !isAnswered);
    const ballots = proposals.flatMap(({ votes }) => votes.filter((vote) => vote.org === org));
    const lastMs = Math.max(0, ...ballots.map(({ atMs }) => atMs));
    return {
      org,
      medianMs,
      slow: medianMs !== null && 2 * medianMs > Math.min(...requests.map(({ votingMs }) => votingMs)),
      asked: requests.length,
      unanswered: unanswered.length,
      silentMs: Math.max(0, ...unanswered.map(({ sinceMs, untilMs }) => untilMs - Math.max(sinceMs, lastMs))),
    };
  });
}

/** Undefined if the proposal did not ask this organisation. */
function requestTo(org: OrgId, proposal: Proposal, nowMs: number): Request | undefined {
  const { deadlineVotingMs, votingMs, electors, requirements, state, endCode } = proposal;
  const named = (proposal.roster ?? [])
    .flatMap(({ members }) => members.map(personOf))
    .filter((one) => one.org === org);
  const isExcluded = requirements.every(
    (one) => isOrgExcluded(proposal, one, org) && !named.some((person) => isApprover(proposal, one, person)),
  );
  if (deadlineVotingMs === null || !electors.includes(org) || isExcluded) return undefined;
  // The deadline of a ratification can move.
  const sinceMs = proposal.kind === 'configuration' ? proposal.openedMs : deadlineVotingMs - votingMs;
  const timesOf = (votes: Proposal['votes']): readonly number[] => votes.map(({ atMs }) => Math.max(sinceMs, atMs));
  const answers = timesOf(proposal.votes.filter((vote) => vote.org === org));
  if (answers.length > 0) return { sinceMs, untilMs: Math.min(...answers), isAnswered: true, votingMs };
  const isOver = state !== 'OPEN' && endCode !== 'GOVERNANCE_VOTING_OVER';
  // The last ballot decided it.
  const untilMs = isOver ? Math.max(sinceMs, ...timesOf(proposal.votes)) : Math.min(nowMs, deadlineVotingMs);
  return untilMs <= sinceMs ? undefined : { sinceMs, untilMs, isAnswered: false, votingMs };
}

/** A vote without its ballot only shows that the organisation needs longer than the vote took (Kaplan-Meier estimate). */
function medianOf(requests: readonly Request[]): number | null {
  const sorted = requests
    .map(({ sinceMs, untilMs, isAnswered }) => ({ ms: untilMs - sinceMs, isAnswered }))
    .sort((a, b) => a.ms - b.ms);
  let later = 1;
  for (const [i, { ms, isAnswered }] of sorted.entries()) {
    if (!isAnswered) continue;
    later *= 1 - 1 / (sorted.length - i);
    if (later < 0.500_001) return ms;
  }
  return null;
}

export function votingProblems(voting: readonly VotingJson[]): readonly Problem[] {
  const silent = voting.filter(({ silentMs }) => silentMs >= dayMs);
  const noQuorum = `a quorum could not be reached today: ${silent.map(({ org }) => org).join(', ')} did not answer for a day`;
  return [
    ...when(voting.length - silent.length < quorumOf(voting.length), warning('too-few-voters', noQuorum)),
    ...silent.map(({ org, silentMs }) =>
      warning('silent-voter', `${org} was asked to vote and has not answered for ${humanDuration(silentMs)}`),
    ),
    ...voting.flatMap(({ org, medianMs, slow }) => {
      const text = `${org} is slow to vote: it typically takes ${humanDuration(medianMs ?? 0)}, which is more than half of the voting period`;
      return when(slow, warning('slow-voter', text));
    }),
  ];
}

export const votingView: View<VotingJson> = {
  kind: 'Voting',
  name: ({ org }) => `voting/${org}`,
  columns: [
    { header: 'ORG', cell: ({ org }) => org },
    {
      header: 'VOTES-AFTER',
      cell: ({ medianMs, asked }) =>
        medianMs === null ? (asked === 0 ? 'not asked' : 'unknown') : humanDuration(medianMs),
    },
    { header: 'ASKED', cell: ({ asked }) => String(asked) },
    { header: 'UNANSWERED', cell: ({ unanswered }) => String(unanswered) },
  ],
};
