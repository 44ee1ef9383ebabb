/** Brakes that do not do what their members expect: those that stop nothing, and weekly ones that run out. */
import { toPropose, warning, type Problem } from '../../../src/client/problems/problem.ts';
import { timeOf } from '../../../src/client/time-text.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { readPolicies } from '../../../src/execution/active-config.ts';
import type { ReadDocuments } from '../../../src/execution/documents.ts';
import { UNIT_MS } from '../../../src/files/duration.ts';
import { checkedRule } from '../../../src/files/weekly-rule.ts';
import { matchesAnyGlob } from '../../../src/governance/pattern.ts';
import { plannedBrakesOf } from '../../../src/modules/emergency/planned-brake.ts';
import type { PlannedBrake, Scope } from '../../../src/modules/emergency/types.ts';
import { when } from '../../../src/review/configuration/change-review.ts';
import { placesText } from '../../../src/review/configuration/policies/policy-words.ts';
import { idleParts, stopsSomething } from '../../../src/review/coverage/idle-brakes.ts';
import { command, moment, say } from '../../../src/text/sentence.ts';

/** Long enough for a vote during the holidays. */
const RENEWAL_MS = 30 * UNIT_MS.d;
/** The first period of a successor may begin this long after the last one of its predecessor. */
const WEEK_MS = 7 * UNIT_MS.d;

/** Throws CLI_IDLE_BRAKE. */
export function checkStopsSomething(...[docs, brake, kind]: Parameters<typeof idleParts>): void {
  const reasons = idleParts(docs, brake, kind);
  if (reasons.length === 0) return;
  const enforced = readPolicies(docs).flatMap(({ spec }) => (spec.mode === 'warn' ? [] : spec));
  throw new ChainError('CLI_IDLE_BRAKE', { reasons, governed: placesText(enforced) || 'nothing' });
}

/** For `status` and `check`. */
export function plannedBrakeProblems(docs: ReadDocuments, nowMs: number): readonly Problem[] {
  const brakes = plannedBrakesOf(docs).filter(({ untilMs }) => nowMs < untilMs);
  return brakes.flatMap((brake) => {
    const { id, weekly, untilMs } = brake;
    const renew = say`To renew it for a year, ${toPropose(`brake --extend ${id}`, 'run')}`;
    const end = say`To end it, ${toPropose(`brake --release ${id}`, 'run')}`;
    const idle = idleParts(docs, brake, 'planned');
    const isEffective = stopsSomething(docs, brake, 'planned');
    const idleRemedy = isEffective
      ? say`It still stops other changes, so end it only after a vote has planned a brake for those`
      : end;
    // A vote that has shortened it has chosen its end.
    const runsOut = untilMs === weekly?.periods.at(-1)?.[1] && untilMs - nowMs <= RENEWAL_MS;
    return [
      ...idle.map((why) =>
        warning('brake-idle', say`${why}, so the planned brake/${id} stops nothing there`, idleRemedy),
      ),
      ...when(
        weekly !== undefined && checkedRule(weekly) === undefined,
        warning(
          'brake-false-rule',
          say`the periods of brake/${id} do not follow the rule that it states: the rule is false, or its time zone has changed its summer time`,
          say`To see the periods, run ${command(`kubectl chain show proposal/${id}`)}`,
          end,
        ),
      ),
      ...when(
        runsOut && isEffective && !brakes.some((other) => succeeds(other, brake)),
        warning('brake-runs-out', say`the weekly brake/${id} runs out at ${moment(timeOf(untilMs))}`, renew),
      ),
    ];
  });
}

/** A team can end its own brake, so that one does not replace the brake of anybody else. */
function succeeds(next: PlannedBrake, brake: PlannedBrake): boolean {
  return (
    follows(next, brake) &&
    (next.team === undefined || next.team === brake.team) &&
    covers(next.clusters, brake.clusters) &&
    brake.match.every((scope) =>
      next.match.some(
        (other) =>
          covers(other.namespaces, scope.namespaces) &&
          covers(other.names, scope.names) &&
          covers(typesOf(other), typesOf(scope)),
      ),
    )
  );
}

/** A brake with another rule that has run alongside this one is for other hours, and does not take its place. */
function follows(next: PlannedBrake, { weekly, untilMs }: PlannedBrake): boolean {
  if (next.weekly === undefined || weekly === undefined) return false;
  if (next.untilMs <= untilMs || next.sinceMs > untilMs + WEEK_MS) return false;
  const hasSameRule = next.weekly.rule === weekly.rule && next.weekly.timeZone === weekly.timeZone;
  const lastPeriodBeginsMs = weekly.periods.at(-1)?.[0] ?? untilMs;
  return hasSameRule || next.sinceMs >= lastPeriodBeginsMs;
}

const covers = (patterns: readonly string[] = ['*'], globs: readonly string[] = ['*']): boolean =>
  globs.every((glob) => matchesAnyGlob(patterns, glob));

const typesOf = ({ resources }: Scope) => resources?.map(({ group, resource }) => `${group}/${resource}`);
