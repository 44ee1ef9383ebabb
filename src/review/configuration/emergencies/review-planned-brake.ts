import { weeklyText } from '../../../client/sentences/without-votes.ts';
import { checkedRule } from '../../../files/weekly-rule.ts';
import { periodsBetween, periodsOf, timesProblem } from '../../../modules/emergency/brake-periods.ts';
import { canSkip } from '../../../modules/emergency/planned-brake.ts';
import { PLANNED_BRAKES_KEY } from '../../../modules/emergency/state-keys.ts';
import type { Period, PlannedBrake, Weekly } from '../../../modules/emergency/types.ts';
import { KEY } from '../../../execution/state-keys.ts';
import { evaluateOnState } from '../../chain/state-documents.ts';
import { idleParts } from '../../coverage/idle-brakes.ts';
import { scopeText } from '../../cluster/scope.ts';
import { when, yamlLines, type ChangeOf, type PartialReview } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';
import { exactDuration } from '../../../text/durations.ts';
import { brakeTime } from '../../context/planned-brakes.ts';
import { marked } from '../../diff/line-diff.ts';

/** Voters may be in other time zones than the author. */
function bothTimes(ms: number): string {
  if (Number.isNaN(new Date(ms).getTime())) return `${ms} ms after 1970`;
  const [local, utc] = [brakeTime(ms), brakeTime(ms, 'UTC')];
  return local === utc ? utc : `${local} (${utc})`;
}

export const stoppedText = ({ match, clusters }: Pick<PlannedBrake, 'match' | 'clusters'>): string =>
  `${scopeText(match)} on ${clusters.includes('*') ? 'all clusters' : clusters.join(', ')}`;

const spanText = ([sinceMs, untilMs]: Period): string => `${bothTimes(sinceMs)} to ${bothTimes(untilMs)}`;

/** A list, because the times must stay in this order. */
const factLines = (brake: Omit<PlannedBrake, 'id'>): readonly string[] =>
  [
    { stops: `new changes of ${stoppedText(brake)}` },
    ...(brake.team === undefined ? [] : [{ team: brake.team }]),
    ...(brake.weekly === undefined ? [] : [{ when: weeklyText(brake.weekly) }]),
    { from: bothTimes(brake.sinceMs) },
    { until: bothTimes(brake.untilMs) },
    brake.weekly === undefined
      ? { length: exactDuration(Math.max(0, brake.untilMs - brake.sinceMs)) }
      : { periods: periodsOf(brake).length },
    ...(brake.skipped ?? []).map((period) => ({ skipped: spanText(period) })),
    { reason: brake.reason },
  ].flatMap(yamlLines);

/** The rule stands for its periods only if it gives them. Otherwise voters must read them all. */
function periodLines(weekly: Weekly, nowMs: number): readonly string[] {
  if (checkedRule(weekly) === undefined)
    return [
      { 'false rule': `${weekly.rule} in ${weekly.timeZone}` },
      ...weekly.periods.map((period) => ({ period: spanText(period) })),
    ].flatMap(yamlLines);
  const next = weekly.periods.find(([, untilMs]) => nowMs < untilMs);
  return yamlLines(next && { next: next.map((ms) => brakeTime(ms, weekly.timeZone)).join(' to ') });
}

export async function reviewBrakePlan(context: ReviewContext, change: ChangeOf<'brake-plan'>): Promise<PartialReview> {
  const { fromMs, weekly } = change;
  const nowMs = context.sources.nowMs();
  const planned = { ...change, sinceMs: fromMs };
  const diff = marked('+', [...factLines(planned), ...(weekly ? periodLines(weekly, nowMs) : [])]);
  const falseRule = when(
    weekly !== undefined && checkedRule(weekly) === undefined,
    'the periods of this brake do NOT follow the rule that it states. The chain enforces only the periods, which are listed below',
  );
  if (!context.isPending) return { diff, warnings: falseRule };
  const votingEndMs =
    context.proposal?.deadlineVotingMs ?? nowMs + ((await context.document(KEY.configPolicy))?.votingMs ?? 0);
  const others = ((await context.document(PLANNED_BRAKES_KEY)) ?? []).filter((one) =>
    periodsOf(planned).some(([beginMs, endMs]) => periodsBetween(one, beginMs, endMs - 1).length > 0),
  );
  const problem = timesProblem(change, nowMs);
  const idle = await evaluateOnState(context.sources.reader, (docs) => idleParts(docs, change, 'planned'));
  return {
    diff,
    warnings: [
      ...falseRule,
      ...when(problem !== undefined, `this brake cannot take effect, because ${problem}`),
      ...idle.map((why) => `${why}, so the brake stops nothing there`),
    ],
    notes: [
      'the brake does not stop break-glass, rollbacks, drift correction or changes that need no votes',
      ...when(periodsBetween(planned, nowMs, nowMs).length > 0, 'the brake begins as soon as it is approved'),
      ...when(
        nowMs < fromMs && fromMs < votingEndMs,
        'if the brake is approved after its planned start, it begins only then',
      ),
      ...others.map((one) => `it overlaps with brake/${one.id}, which stays as it is: ${stoppedText(one)}`),
    ],
  };
}

/** `time` shows a moment. Without the brake, only its number is known. */
export function brakeEndWeakening(
  { brake: id, untilMs, resumesMs }: ChangeOf<'brake-end'>,
  brake: PlannedBrake | undefined,
  time: (ms: number) => string,
): string {
  const changes = `changes${brake ? ` of ${stoppedText(brake)}` : ''}`;
  if (resumesMs !== undefined)
    return `the planned brake/${id} skips one period of ${exactDuration(Math.max(0, resumesMs - untilMs))}: it does not stop ${changes} from ${time(untilMs)} until ${time(resumesMs)}`;
  return `the planned brake/${id} no longer stops ${changes}${untilMs === 0 ? '' : ` from ${time(untilMs)} on`}`;
}

export async function reviewBrakeEnd(context: ReviewContext, change: ChangeOf<'brake-end'>): Promise<PartialReview> {
  const { brake: id, untilMs, resumesMs } = change;
  const planned = context.isPending ? await context.document(PLANNED_BRAKES_KEY) : [];
  const brake = planned?.find((one) => one.id === id);
  const review = { weakenings: [brakeEndWeakening(change, brake, bothTimes)] };
  if (brake === undefined)
    return {
      ...review,
      warnings: when(context.isPending, `brake/${id} has already ended, so this proposal cannot take effect`),
    };
  // It may have begun with a ballot, whose milliseconds would clutter its length.
  const shown = { ...brake, sinceMs: brake.sinceMs - (brake.sinceMs % 1_000) };
  if (resumesMs !== undefined)
    return {
      ...review,
      warnings: when(
        !canSkip(brake, untilMs, resumesMs, context.sources.nowMs()),
        `brake/${id} has no such period, or it is over or already skipped, so this proposal cannot take effect`,
      ),
      diff: [...marked(' ', factLines(shown)), ...marked('+', yamlLines({ skipped: spanText([untilMs, resumesMs]) }))],
    };
  const [before, after] = [factLines(shown), factLines({ ...shown, untilMs })];
  if (untilMs === 0) return { ...review, diff: marked('-', before) };
  const diff = before.flatMap((line, i) => (line === after[i] ? `  ${line}` : [`- ${line}`, `+ ${after[i]}`]));
  return { ...review, diff };
}
