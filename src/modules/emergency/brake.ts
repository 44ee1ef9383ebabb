import type { ChangeAttributes } from '../../types/change.ts';
import type { OrgId } from '../../types/brand.ts';
import type { Brake, BrakePayload } from './types.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isSamePerson } from '../../governance/author.ts';
import { checkRole, organisations } from '../../execution/active-config.ts';
import { checkReplaces, invalidConfig, versionAt } from '../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import { done, type ChainView, type Execution, type Outcome } from '../../execution/execution.ts';
import { dueId, liveProposalIds, proposalById, saveProposal } from '../proposals/proposals.ts';
import type { Proposal } from '../proposals/types.ts';
import { BRAKES_KEY } from './state-keys.ts';
import { checkMayEngage, holdsFor, mayHoldUp } from './team-brakes.ts';

/** One holder may stop changes for at most an hour of any 25. */
const PAUSE_MS = 24 * 3_600_000;
/** How far from now a vote may move the end. The next vote may move it again. */
const EXTENDED_MAX_MS = 24 * 3_600_000;

/**
 * Who has one brake, and one pause after it. With several organisations, one must not block the others with a brake for
 * each of its members. The brake of a team blocks only that team, so it does not use up that of its organisation.
 */
function holderOf(x: Execution, { org, member, team }: Pick<Brake, 'org' | 'member' | 'team'>): string {
  const isAlone = x.appVersion >= SINCE_VERSION.incidents && organisations(x.docs).length === 1;
  return isAlone || team !== undefined ? `${org}/${member}` : org;
}

/** One for each holder; also those that have ended. */
export function brakesOf(docs: ReadDocuments): readonly Brake[] {
  return docs.get(BRAKES_KEY) ?? [];
}

/** The brake that stops this change at this time, the one that ends last if there are several. */
export function brakeOn(docs: ReadDocuments, change: ChangeAttributes, timeMs: number): Brake | undefined {
  return brakesOf(docs)
    .filter((brake) => timeMs < brake.untilMs && holdsFor(docs, brake, change))
    .reduce<Brake | undefined>(
      (last, one) => (last === undefined || one.untilMs > last.untilMs ? one : last),
      undefined,
    );
}

/** One organisation stops changes without a vote. Throws GOVERNANCE_ROLE, GOVERNANCE_BRAKE_REACH, GOVERNANCE_BRAKE_AGAIN. */
export function executeBrake(x: Execution, payload: BrakePayload): Outcome {
  const { org, member } = payload;
  checkRole(x.docs, org, member, 'member', 'operator');
  checkMayEngage(x.docs, payload, payload);
  const last = brakesOf(x.docs).find(
    (brake) =>
      (holderOf(x, brake) === holderOf(x, payload) || isSamePerson(brake, payload)) && x.timeMs < brake.againMs,
  );
  if (last !== undefined)
    throw new ChainError('GOVERNANCE_BRAKE_AGAIN', {
      org: holderOf(x, last),
      hours: Math.ceil((last.againMs - x.timeMs) / 3_600_000),
    });
  putBrake(x, engagedBrake(payload, x.timeMs));
  return done();
}

export function engagedBrake(payload: BrakePayload, sinceMs: number): Brake {
  const { org, member, clusters, match, team, reason, forMs } = payload;
  const untilMs = sinceMs + forMs;
  const own = team === undefined ? {} : { team };
  return { org, member, clusters, match, ...own, reason, sinceMs, untilMs, againMs: untilMs + PAUSE_MS };
}

export const brakeNamedBy = (x: ChainView, { org, replaces }: ConfigChanges['brake-set']): Brake | undefined =>
  brakesOf(x.docs).find((brake) => brake.org === org && versionAt(x, brake) === replaces);

/** A vote releases a brake, or moves its end. */
export function moveBrake(x: Execution, change: ConfigChanges['brake-set']): void {
  const { type, org, untilMs, replaces } = change;
  const before = brakeNamedBy(x, change);
  checkReplaces(type, org, versionAt(x, before), replaces);
  if (before === undefined) return;
  if (untilMs === 0) {
    if (before.untilMs <= x.timeMs) throw invalidConfig(type, `the brake of ${org} has already expired`);
    return putBrake(x, movedBrake(before, 0, x.timeMs));
  }
  if (untilMs <= x.timeMs) throw invalidConfig(type, 'the new end is in the past');
  if (untilMs > x.timeMs + EXTENDED_MAX_MS) throw invalidConfig(type, 'the new end is more than 24 hours away');
  const moved = movedBrake(before, untilMs, x.timeMs);
  putBrake(x, x.appVersion >= SINCE_VERSION.reviewedBases ? moved : { ...moved, sinceMs: before.sinceMs });
}

/** The brake after a vote at this time. An end of 0 releases it. */
export function movedBrake(before: Brake, untilMs: number, timeMs: number): Brake {
  // Its holder must still wait as long as before.
  if (untilMs === 0) return { ...before, untilMs: timeMs };
  // The time between its end and this vote must not count as stopped.
  const sinceMs = before.untilMs <= timeMs ? timeMs : before.sinceMs;
  return { ...before, extended: true, sinceMs, untilMs, againMs: Math.max(before.againMs, untilMs + PAUSE_MS) };
}

/** The key that engaged the brake was stolen. If a vote has extended it, it stays. */
export function endBrakeOf(x: Execution, org: OrgId, member: string): void {
  const brake = brakesOf(x.docs).find((one) => one.org === org && one.member === member);
  if (brake === undefined || brake.untilMs <= x.timeMs || brake.extended === true) return;
  putBrake(x, { ...brake, untilMs: x.timeMs });
}

function putBrake(x: Execution, brake: Brake): void {
  const before = brakesOf(x.docs);
  const others = before.filter(({ org, member }) => org !== brake.org || member !== brake.member);
  const after = [...others.filter(({ againMs }) => x.timeMs < againMs), brake];
  x.docs.put(BRAKES_KEY, after);
  postponeDeadlines(x, before, after);
  const id = `brake/${holderOf(x, brake)}`;
  removeDue(x, new Set([id]));
  // Nothing happens then, but nodes answer from the last block: without a new one, they would refuse for longer.
  if (brake.untilMs > x.timeMs) addDue(x, { dueMs: brake.untilMs, id });
}

/** How long the changes of this proposal may remain stopped if no vote changes it. Brakes at the same time count once. */
export function stoppedMs(x: Execution, proposal: Proposal, brakes = brakesOf(x.docs)): number {
  const ends = brakes.filter((brake) => mayHoldUp(x.docs, brake, proposal)).map(({ untilMs }) => untilMs);
  return Math.max(x.timeMs, ...ends) - x.timeMs;
}

/** Approved changes keep the time that they have left, so the clock stops for each proposal that a brake may hold up. */
function postponeDeadlines(x: Execution, before: readonly Brake[], after: readonly Brake[]): void {
  const moved: { dueMs: number; id: string }[] = [];
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    const { kind, deadlineExecutionMs } = proposal;
    if (kind !== 'change' || deadlineExecutionMs === null || deadlineExecutionMs <= x.timeMs) continue;
    const { notBeforeMs = 0, notAfterMs } = proposal.grants ?? {};
    const waitMs = (brakes: readonly Brake[]): number =>
      Math.max(notBeforeMs - x.timeMs, stoppedMs(x, proposal, brakes));
    const ms = waitMs(after) - waitMs(before);
    // Voters signed the end of a window.
    if (ms === 0 || notAfterMs !== undefined) continue;
    const dueMs = deadlineExecutionMs + ms;
    saveProposal(x, proposal, { ...proposal, deadlineExecutionMs: dueMs });
    moved.push({ dueMs, id: dueId(id, 'execution') });
  }
  removeDue(x, new Set(moved.map(({ id }) => id)));
  addDue(x, ...moved);
}
