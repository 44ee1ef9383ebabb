import { matchesAnyGlob } from '../../../governance/pattern.ts';
import { PLANNED_BRAKES_KEY } from '../../../modules/emergency/state-keys.ts';
import type { PlannedBrake } from '../../../modules/emergency/types.ts';
import { KEY } from '../../../execution/state-keys.ts';
import { policiesInForce } from '../../chain/policies-in-force.ts';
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

/** A list, because the times must stay in this order. */
const factLines = (brake: Omit<PlannedBrake, 'id'>): readonly string[] =>
  [
    { stops: `new changes of ${stoppedText(brake)}` },
    ...(brake.team === undefined ? [] : [{ team: brake.team }]),
    { from: bothTimes(brake.sinceMs) },
    { until: bothTimes(brake.untilMs) },
    { length: exactDuration(Math.max(0, brake.untilMs - brake.sinceMs)) },
    { reason: brake.reason },
  ].flatMap(yamlLines);

export async function reviewBrakePlan(context: ReviewContext, change: ChangeOf<'brake-plan'>): Promise<PartialReview> {
  const { fromMs, untilMs } = change;
  const review = { diff: marked('+', factLines({ ...change, sinceMs: fromMs })) };
  if (!context.isPending) return review;
  const nowMs = context.sources.nowMs();
  const votingEndMs =
    context.proposal?.deadlineVotingMs ?? nowMs + ((await context.document(KEY.configPolicy))?.votingMs ?? 0);
  const others = ((await context.document(PLANNED_BRAKES_KEY)) ?? []).filter(
    (one) => one.sinceMs < untilMs && fromMs < one.untilMs,
  );
  return {
    ...review,
    warnings: [
      ...when(untilMs <= nowMs, 'the end of this brake is already in the past, so this proposal cannot take effect'),
      ...(await ungovernedNamespaces(context, change)).map(
        (namespace) => `no policy requires votes in ${namespace}, so the brake stops nothing there`,
      ),
    ],
    notes: [
      'the brake does not stop break-glass, rollbacks, drift correction or changes that need no votes',
      ...when(fromMs <= nowMs && nowMs < untilMs, 'the brake begins as soon as it is approved'),
      ...when(
        nowMs < fromMs && fromMs < votingEndMs,
        'if the brake is approved after its planned start, it begins only then',
      ),
      ...others.map((one) => `it overlaps with brake/${one.id}, which stays as it is: ${stoppedText(one)}`),
    ],
  };
}

/** A misspelt namespace would otherwise be noticed only on the holiday. */
async function ungovernedNamespaces(
  { sources }: ReviewContext,
  { match }: ChangeOf<'brake-plan'>,
): Promise<readonly string[]> {
  const enforced = (await policiesInForce(sources)).filter(({ spec }) => spec.mode !== 'warn');
  const entries = enforced.flatMap(({ spec }) => spec.match);
  return [...new Set(match.flatMap(({ namespaces = [] }) => namespaces))].filter(
    (name) => !name.includes('*') && !entries.some(({ namespaces = ['*'] }) => matchesAnyGlob(namespaces, name)),
  );
}

/** `time` shows a moment. Without the brake, only its number is known. */
export function brakeEndWeakening(
  { brake: id, untilMs }: ChangeOf<'brake-end'>,
  brake: PlannedBrake | undefined,
  time: (ms: number) => string,
): string {
  const from = untilMs === 0 ? '' : ` from ${time(untilMs)} on`;
  return `the planned brake/${id} no longer stops changes${brake ? ` of ${stoppedText(brake)}` : ''}${from}`;
}

export async function reviewBrakeEnd(context: ReviewContext, change: ChangeOf<'brake-end'>): Promise<PartialReview> {
  const { brake: id, untilMs } = change;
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
  const [before, after] = [factLines(shown), factLines({ ...shown, untilMs })];
  if (untilMs === 0) return { ...review, diff: marked('-', before) };
  const diff = before.flatMap((line, i) => (line === after[i] ? `  ${line}` : [`- ${line}`, `+ ${after[i]}`]));
  return { ...review, diff };
}
