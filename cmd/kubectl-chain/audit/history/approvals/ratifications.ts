/** What voters said afterwards about a change that was made without votes, for `audit` and the report alike. */
import { timeOf } from '../../../../../src/client/time-text.ts';
import { openIn } from '../../../../../src/modules/emergency/holders.ts';
import type { BreakGlasses } from '../../../../../src/modules/emergency/types.ts';
import type { Finding } from '../../../../../src/modules/findings/types.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import { approversOf, inForceMs, reasonOf, type Approver } from './approvers.ts';

/** The vote on a change that was made without votes. */
export interface Ratification {
  /** `not-opened`: break-glass is still open, or nobody has proposed to accept the finding. `overdue`: the vote ended without a decision. */
  readonly state: 'ratified' | 'pending' | 'rejected' | 'overdue' | 'not-opened';
  readonly proposal: number | null;
  readonly time: string | null;
  readonly approvers: readonly Approver[];
}

export const NOT_OPENED: Ratification = { state: 'not-opened', proposal: null, time: null, approvers: [] };

/** A change without votes: under break-glass, or with a ticket. */
export interface EmergencyUse {
  /** The record that opened the break-glass, or the first one of the ticket's change. */
  readonly id: number;
  readonly incident: string;
  readonly ratification: Ratification;
}

/** What had become of a finding at some time. */
export interface FindingOutcome {
  readonly state: 'open' | 'ratified' | 'repaired';
  readonly isConfirmed: boolean;
  /** Null if it was repaired before a vote had decided anything. */
  readonly ratification: Ratification | null;
  /** Of the vote that accepted it. */
  readonly reason: string;
}

/** By the index of the record: the uses of each break-glass that is still open. */
export function openUses(all: BreakGlasses | undefined): readonly (readonly [number, EmergencyUse])[] {
  return (all === undefined ? [] : openIn(all)).flatMap(({ uses, id, incident }) =>
    uses.map((use) => [use, { id, incident, ratification: NOT_OPENED }] as const),
  );
}

/** The votes on each emergency, by its id, oldest first. */
export function emergencyVotes(proposals: readonly Proposal[]): ReadonlyMap<number, readonly Proposal[]> {
  const votes = new Map<number, Proposal[]>();
  for (const proposal of proposals.toSorted((a, b) => a.id - b.id))
    for (const change of proposal.config)
      if (change.type === 'breakglass-ratify') votes.set(change.id, [...(votes.get(change.id) ?? []), proposal]);
  return votes;
}

/** By the index of the record: the uses that these proposals are about, as they stood at `timeMs`. */
export function votedUses(
  proposals: readonly Proposal[],
  timeMs: number,
): readonly (readonly [number, EmergencyUse])[] {
  return [...emergencyVotes(proposals)].flatMap(([id, votes]) => {
    // The chain opens the vote itself, with the incident as its reason.
    const opened = votes.filter(({ origin }) => origin === 'refusal');
    const incident = (opened[0] ?? votes[0])?.reason ?? '';
    const ratification = ratificationOf(acceptedAmong(votes, timeMs), opened, timeMs);
    return votes
      .flatMap(({ config }) => config)
      .flatMap((change) => (change.type === 'breakglass-ratify' && change.id === id ? change.uses : []))
      .map((use) => [use, { id, incident, ratification }] as const);
  });
}

export const isAboutFinding = ({ config }: Proposal, { cluster, id }: Finding): boolean =>
  config.some((one) => one.type === 'finding-ratify' && one.cluster === cluster && one.finding === id);

/** As it stood at `timeMs`. `proposals` may include any others. */
export function outcomeOf(finding: Finding, proposals: readonly Proposal[], timeMs: number): FindingOutcome {
  const closedMs = finding.closedMs ?? Infinity;
  const isConfirmed = (finding.confirmedMs ?? Infinity) <= timeMs;
  const votes = proposals.filter((one) => isAboutFinding(one, finding)).toSorted((a, b) => a.id - b.id);
  if (closedMs <= timeMs && finding.state === 'RATIFIED') {
    const accepted = acceptedAmong(votes, Infinity);
    // The finding proves that it was ratified, even if no node has kept the proposal.
    const ratification: Ratification = {
      state: 'ratified',
      proposal: accepted?.id ?? finding.proposal,
      time: timeOf(closedMs),
      approvers: accepted === undefined ? [] : approversOf(accepted),
    };
    return { state: 'ratified', isConfirmed, ratification, reason: accepted === undefined ? '' : reasonOf(accepted) };
  }
  const ratification = ratificationOf(undefined, votes, Math.min(timeMs, closedMs));
  if (closedMs > timeMs) return { state: 'open', isConfirmed, ratification, reason: '' };
  const rejection = ratification.state === 'rejected' ? ratification : null;
  return { state: 'repaired', isConfirmed, ratification: rejection, reason: '' };
}

const acceptedAmong = (votes: readonly Proposal[], timeMs: number): Proposal | undefined =>
  votes.find((one) => one.state === 'EXECUTED' && inForceMs(one) <= timeMs);

function ratificationOf(accepted: Proposal | undefined, attempts: readonly Proposal[], timeMs: number): Ratification {
  if (accepted !== undefined) {
    const time = timeOf(inForceMs(accepted));
    return { state: 'ratified', proposal: accepted.id, time, approvers: approversOf(accepted) };
  }
  const latest = attempts.findLast(({ openedMs }) => openedMs <= timeMs);
  if (latest === undefined) return NOT_OPENED;
  const { id, state, endCode, votes, deadlineVotingMs } = latest;
  const isRejected =
    state === 'REJECTED' && endCode !== 'GOVERNANCE_VOTING_OVER' && votes.every(({ atMs }) => atMs <= timeMs);
  const isLate = (deadlineVotingMs ?? Infinity) <= timeMs && state !== 'APPROVED' && state !== 'EXECUTED';
  return { state: isRejected ? 'rejected' : isLate ? 'overdue' : 'pending', proposal: id, time: null, approvers: [] };
}
