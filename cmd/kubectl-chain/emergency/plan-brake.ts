/** The votes on a planned brake: to plan it, follow it with another one, end it, or skip one of its periods. */
import { ChainError } from '../../../src/errors/chain-error.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { zoneName } from '../../../src/files/weekly-rule.ts';
import { periodsOf } from '../../../src/modules/emergency/brake-periods.ts';
import { PLANNED_BRAKES_KEY } from '../../../src/modules/emergency/state-keys.ts';
import { asPlannedBy, brakeDeciders } from '../../../src/modules/emergency/team-brakes.ts';
import type { PlannedBrake, Scope } from '../../../src/modules/emergency/types.ts';
import { requireRules } from '../../../src/review/chain/app-version.ts';
import { evaluateOnState, readDocument } from '../../../src/review/chain/state-documents.ts';
import { brakeTime } from '../../../src/review/context/planned-brakes.ts';
import { stopsSomething } from '../../../src/review/coverage/idle-brakes.ts';
import { inline } from '../../../src/text/terminal.ts';
import type { ConfigChange, ConfigChanges } from '../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { signerOf, type Identity } from '../core/chain/identity.ts';
import { clusterNameOf, type Session } from '../core/chain/session.ts';
import { proposeConfig } from '../core/config/propose-config.ts';
import type { SigningOptions } from '../core/output/options.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { timeOption } from '../core/terminal/time-option.ts';
import { checkStopsSomething } from './brake-problems.ts';
import { askedTimes, momentOf, type TimeFlags } from './brake-times.ts';

export interface PlanOptions extends SigningOptions, TimeFlags {
  readonly allClusters?: boolean;
}

/** Without a start, the brake begins with the deciding vote. */
export function planBrake(
  terminal: Terminal,
  match: readonly Scope[],
  reason: () => string,
  options: PlanOptions,
): Promise<void> {
  const nowMs = terminal.nowMs();
  const times = askedTimes(options, nowMs - (nowMs % 60_000), nowMs);
  const plan = { type: 'brake-plan', match, reason: reason(), ...times } as const;
  return proposeConfig(terminal, options, async (session, identity) => {
    const clusters = options.allClusters === true ? ['*'] : [await clusterNameOf(session)];
    return [await checkedPlan(session, identity, { ...plan, clusters })];
  });
}

/** Adds the team whose brake it is. Throws LEDGER_RULES, CLI_IDLE_BRAKE. */
async function checkedPlan(
  { reader }: Session,
  identity: Identity,
  plan: ConfigChanges['brake-plan'],
): Promise<ConfigChange> {
  if (plan.weekly !== undefined) await requireRules(reader, SINCE_VERSION.weeklyBrakes);
  return evaluateOnState(reader, (docs) => {
    checkStopsSomething(docs, plan, 'planned');
    return asPlannedBy(docs, signerOf(identity), plan);
  });
}

/** Throws GOVERNANCE_BRAKE_UNKNOWN. */
export async function readPlannedBrake({ reader }: Session, id: number): Promise<PlannedBrake> {
  const brake = (await readDocument(reader, PLANNED_BRAKES_KEY))?.find((one) => one.id === id);
  if (brake === undefined) throw new ChainError('GOVERNANCE_BRAKE_UNKNOWN', { brake: id });
  return brake;
}

/** Plans another brake from the end of this one: by default for an hour, or with the same weekly rule for a year. Throws CLI_USAGE, CLI_IDLE_BRAKE. */
export function followBrake(
  session: Session,
  brake: PlannedBrake,
  { until, for: length = until === undefined && brake.weekly === undefined ? '1h' : undefined }: TimeFlags,
): Promise<ConfigChange> {
  const { clusters, match, team, reason, untilMs, weekly } = brake;
  const flags = { until, for: length, weekly: weekly?.rule, timeZone: weekly?.timeZone };
  const times = askedTimes(flags, untilMs, session.terminal.nowMs());
  const plan = { type: 'brake-plan', clusters, match, reason, ...times } as const;
  return evaluateOnState(session.reader, (docs) => {
    // A part that has become idle must not keep the rest from being renewed.
    if (!stopsSomething(docs, plan, 'planned')) checkStopsSomething(docs, plan, 'planned');
    // The owner stays, whoever asks. If a team has lost one of the namespaces, its brake is already the committee's.
    const isOfTeam = team !== undefined && brakeDeciders(docs, brake) !== 'committee';
    return isOfTeam ? { ...plan, team } : plan;
  });
}

/** A day is meant in the zone of the rule. */
const zoneOf = ({ weekly }: PlannedBrake): string | undefined => weekly && zoneName(weekly.timeZone);

/** Ends the whole brake, now or at `until`. Throws CLI_USAGE. */
export function endBrake(brake: PlannedBrake, until: string | undefined, nowMs: number): ConfigChange {
  const { id, sinceMs, untilMs: endMs } = brake;
  if (until === undefined) return { type: 'brake-end', brake: id, untilMs: 0 };
  const beginMs = Math.max(nowMs, sinceMs);
  const untilMs = momentOf('--until', until, beginMs, zoneOf(brake));
  if (untilMs <= beginMs || untilMs >= endMs)
    throw usageError(
      `--until must be between ${brakeTime(beginMs)} and ${brakeTime(endMs)}. Leave it out to end brake/${id} now, or use --extend for a later end`,
    );
  return { type: 'brake-end', brake: id, untilMs };
}

/** Skips the running or next period, or else the one that begins or holds at the time `on`. Throws CLI_USAGE. */
export function skipPeriods(brake: PlannedBrake, on: string | undefined, nowMs: number): readonly ConfigChange[] {
  const { id, weekly } = brake;
  if (weekly === undefined)
    throw usageError(`brake/${id} does not recur, so it has no period to skip; to end it, use --release ${id}`);
  const left = periodsOf(brake).filter(([, untilMs]) => nowMs < untilMs);
  let chosen = left.slice(0, 1);
  if (on !== undefined) {
    const { firstMs, lastMs } = timeOption('--on', on, zoneOf(brake));
    const holding = left.filter(([sinceMs, untilMs]) => sinceMs <= lastMs && firstMs < untilMs);
    // A day has the end of one night and the beginning of the next. People mean the one that begins.
    const beginning = periodsOf({ ...brake, skipped: [] }).filter(([ms]) => firstMs <= ms && ms <= lastMs);
    chosen = beginning.length === 0 ? holding : holding.filter(([sinceMs]) => firstMs <= sinceMs);
  }
  if (chosen.length === 0)
    throw usageError(
      `brake/${id} has no period to skip${on === undefined ? '' : ` on ${inline(on)}`}; to see its rule, its end and the periods that are already skipped, run kubectl chain status`,
    );
  return chosen.map(([untilMs, resumesMs]) => ({ type: 'brake-end', brake: id, untilMs, resumesMs }));
}
