/** When each brake held, from the records and the votes. */
import { weeklyText } from '../../../../../src/client/sentences/without-votes.ts';
import { checkedRule } from '../../../../../src/files/weekly-rule.ts';
import { periodsOf } from '../../../../../src/modules/emergency/brake-periods.ts';
import { engagedBrake, movedBrake } from '../../../../../src/modules/emergency/brake.ts';
import type { BrakePayload, Period, PlannedBrake } from '../../../../../src/modules/emergency/types.ts';
import { versionOf } from '../../../../../src/review/configuration/comparison.ts';
import type { Configuration } from '../configuration.ts';
import { timeText, type Row } from '../row.ts';

type Votes = Configuration['changes'];

export interface PlannedPeriod extends PlannedBrake {
  /** When it really held, or will hold. */
  readonly periods: readonly Period[];
  /** The row of the vote that planned it. */
  readonly vote: Row;
  /** Its weekly rule, and the votes that shortened it, ended it or skipped a period. */
  readonly notes: readonly string[];
}

/** Without those that were cancelled before their start. */
export function plannedPeriods(votes: Votes): readonly PlannedPeriod[] {
  return votes.flatMap(({ change, row: vote }) => {
    if (change.type !== 'brake-plan' || vote.proposal === null) return [];
    const { type: _type, fromMs, ...planned } = change;
    const ends = votes.flatMap(({ change: end, row }) =>
      end.type === 'brake-end' && end.brake === vote.proposal
        ? { row, endMs: Math.max(end.untilMs, Date.parse(row.time)), resumesMs: end.resumesMs }
        : [],
    );
    const brake = {
      ...planned,
      id: vote.proposal,
      sinceMs: Math.max(fromMs, Date.parse(vote.time)),
      untilMs: Math.min(
        change.untilMs,
        ...ends.flatMap(({ endMs, resumesMs }) => (resumesMs === undefined ? endMs : [])),
      ),
      skipped: ends.flatMap(({ endMs, resumesMs }) => (resumesMs === undefined ? [] : [[endMs, resumesMs] as const])),
    };
    const periods = periodsOf(brake);
    const endings = ends.map(({ row: { proposal, approvers }, endMs, resumesMs }) => {
      const what = resumesMs === undefined ? 'cut short' : `skipped from ${spanText([endMs, resumesMs])}`;
      return `${what} by proposal/${proposal}, approved by ${approvers.map(({ member }) => member).join(', ')}`;
    });
    return periods.length === 0 ? [] : { ...brake, periods, vote, notes: [...ruleNotes(brake, periods), ...endings] };
  });
}

const spanText = (period: Period): string => period.map(timeText).join(' until ');

function ruleNotes({ weekly }: PlannedBrake, periods: readonly Period[]): readonly string[] {
  if (weekly === undefined) return [];
  const listed = checkedRule(weekly) === undefined ? `: ${periods.map(spanText).join('; ')}` : '';
  return [`it holds only ${weeklyText(weekly)}${listed}`];
}

/** The times of a brake that a member engaged. There are several if a vote brought it back after its end. */
export function engagedPeriods(votes: Votes, payload: BrakePayload, timeMs: number): readonly Period[] {
  let brake = engagedBrake(payload, timeMs);
  const ends = new Map([[brake.sinceMs, brake.untilMs]]);
  for (const { change, row } of votes) {
    if (change.type !== 'brake-set' || change.replaces !== versionOf(brake)) continue;
    brake = movedBrake(brake, change.untilMs, Date.parse(row.time));
    ends.set(brake.sinceMs, brake.untilMs);
  }
  return [...ends];
}
