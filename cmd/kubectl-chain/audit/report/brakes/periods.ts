/** When each brake held, from the records and the votes. */
import { engagedBrake, movedBrake } from '../../../../../src/modules/emergency/brake.ts';
import type { BrakePayload, PlannedBrake } from '../../../../../src/modules/emergency/types.ts';
import { versionOf } from '../../../../../src/review/configuration/comparison.ts';
import type { Configuration } from '../configuration.ts';
import type { Row } from '../row.ts';

type Votes = Configuration['changes'];

export interface PlannedPeriod extends PlannedBrake {
  /** The row of the vote that planned it, and those of the votes that shortened or ended it. */
  readonly vote: Row;
  readonly endings: readonly Row[];
}

/** Without those that were cancelled before their start. */
export function plannedPeriods(votes: Votes): readonly PlannedPeriod[] {
  return votes.flatMap(({ change, row: vote }) => {
    if (change.type !== 'brake-plan' || vote.proposal === null) return [];
    const { type: _type, fromMs, ...planned } = change;
    const ends = votes.flatMap(({ change: end, row }) =>
      end.type === 'brake-end' && end.brake === vote.proposal
        ? { row, endMs: Math.max(end.untilMs, Date.parse(row.time)) }
        : [],
    );
    const sinceMs = Math.max(fromMs, Date.parse(vote.time));
    const untilMs = Math.min(change.untilMs, ...ends.map(({ endMs }) => endMs));
    const endings = ends.map(({ row }) => row);
    return untilMs > sinceMs ? { ...planned, id: vote.proposal, sinceMs, untilMs, vote, endings } : [];
  });
}

/** The times of a brake that a member engaged. There are several if a vote brought it back after its end. */
export function engagedPeriods(
  votes: Votes,
  payload: BrakePayload,
  timeMs: number,
): readonly (readonly [sinceMs: number, untilMs: number])[] {
  let brake = engagedBrake(payload, timeMs);
  const ends = new Map([[brake.sinceMs, brake.untilMs]]);
  for (const { change, row } of votes) {
    if (change.type !== 'brake-set' || change.replaces !== versionOf(brake)) continue;
    brake = movedBrake(brake, change.untilMs, Date.parse(row.time));
    ends.set(brake.sinceMs, brake.untilMs);
  }
  return [...ends];
}
