import { ChainError } from '../../../src/errors/chain-error.ts';
import { parseDuration } from '../../../src/files/duration.ts';
import { timesProblem } from '../../../src/modules/emergency/planned-brake.ts';
import { PLANNED_BRAKES_KEY } from '../../../src/modules/emergency/state-keys.ts';
import { asPlannedBy } from '../../../src/modules/emergency/team-brakes.ts';
import type { Scope } from '../../../src/modules/emergency/types.ts';
import type { ConfigChange, ConfigChanges } from '../../../src/types/config-change.ts';
import { signerOf, type Identity } from '../core/chain/identity.ts';
import { clusterNameOf, durationOption, type Session } from '../core/chain/session.ts';
import { evaluateOnState, readDocument } from '../../../src/review/chain/state-documents.ts';
import { proposeConfig } from '../core/config/propose-config.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { brakeTime } from '../../../src/review/context/planned-brakes.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { timeOption } from '../core/terminal/time-option.ts';
import { usageError } from '../../../src/errors/usage-error.ts';

export interface PlanOptions extends SigningOptions {
  readonly allClusters?: boolean;
  readonly from?: string;
  readonly until?: string;
  readonly for?: string;
}

/** A duration counts from `baseMs`. A date alone means that whole day, so `--until` takes its end. Throws CLI_USAGE. */
function momentOf(flag: '--from' | '--until', given: string, baseMs: number): number {
  const text = given.trim();
  const laterMs = flag === '--from' && text === 'now' ? 0 : parseDuration(text);
  if (laterMs !== undefined) return baseMs + laterMs;
  const { firstMs, endMs } = timeOption(flag, given);
  return flag === '--from' ? firstMs : endMs;
}

/** Throws CLI_USAGE. */
function checkTimes(fromMs: number, untilMs: number, nowMs: number): void {
  const problem = timesProblem(fromMs, untilMs, nowMs);
  if (problem === undefined) return;
  const [from, until] = [fromMs, untilMs].map((ms) => (Number.isNaN(new Date(ms).getTime()) ? '?' : brakeTime(ms)));
  throw usageError(`cannot plan a brake from ${from} until ${until}: ${problem}`);
}

/** Proposes a brake between two times. Without a start, it begins with the deciding vote. */
export function planBrake(
  terminal: Terminal,
  match: readonly Scope[],
  reason: () => string,
  options: PlanOptions,
): Promise<void> {
  const { from = 'now', until } = options;
  if ((until === undefined) === (options.for === undefined))
    throw usageError('say when the brake ends, with either --until TIME or --for DURATION');
  const nowMs = terminal.nowMs();
  const fromMs = momentOf('--from', from, nowMs - (nowMs % 60_000));
  const untilMs =
    until === undefined ? fromMs + durationOption('--for', options.for, 0) : momentOf('--until', until, fromMs);
  checkTimes(fromMs, untilMs, nowMs);
  const plan = { type: 'brake-plan', match, reason: reason(), fromMs, untilMs } as const;
  return proposeConfig(terminal, options, async (session, identity) => {
    const clusters = options.allClusters === true ? ['*'] : [await clusterNameOf(session)];
    return [await withTeam(session, identity, { ...plan, clusters })];
  });
}

const withTeam = ({ reader }: Session, identity: Identity, plan: ConfigChanges['brake-plan']): Promise<ConfigChange> =>
  evaluateOnState(reader, (docs) => asPlannedBy(docs, signerOf(identity), plan));

/** Ends a planned brake, now or at `until`. With `moreMs`, plans another one that follows it. Throws GOVERNANCE_BRAKE_UNKNOWN, CLI_USAGE. */
export async function movePlannedBrake(
  session: Session,
  identity: Identity,
  id: number,
  { until, moreMs }: { readonly until: string | undefined; readonly moreMs: number | undefined },
): Promise<ConfigChange> {
  const { reader, terminal } = session;
  const brake = (await readDocument(reader, PLANNED_BRAKES_KEY))?.find((one) => one.id === id);
  if (brake === undefined) throw new ChainError('GOVERNANCE_BRAKE_UNKNOWN', { brake: id });
  const { clusters, match, reason, sinceMs, untilMs: endMs } = brake;
  const nowMs = terminal.nowMs();
  if (moreMs !== undefined) {
    const untilMs = until === undefined ? endMs + moreMs : momentOf('--until', until, endMs);
    checkTimes(endMs, untilMs, nowMs);
    return withTeam(session, identity, { type: 'brake-plan', clusters, match, reason, fromMs: endMs, untilMs });
  }
  if (until === undefined) return { type: 'brake-end', brake: id, untilMs: 0 };
  const beginMs = Math.max(nowMs, sinceMs);
  const untilMs = momentOf('--until', until, beginMs);
  if (untilMs <= beginMs || untilMs >= endMs)
    throw usageError(
      `--until must be between ${brakeTime(beginMs)} and ${brakeTime(endMs)}. Leave it out to end brake/${id} now, or use --extend for a later end`,
    );
  return { type: 'brake-end', brake: id, untilMs };
}
