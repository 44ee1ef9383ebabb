import { canaryName, hookEntryName } from '../../change/index.ts';
import type { Finding } from '../../modules/findings/types.ts';
import { sendCanary, type Canary, type Outcome, type SenderDeps } from './canary-sender.ts';
import { problemDefaults, type Detector, type Problem } from './detector.ts';
import type { WatchProgress } from '../health.ts';

const everyMsDefault = 30_000;
/** Maximum delay of an answer on a busy machine. */
const slackMs = 20_000;
/** The result of a canary is slightly older than the check that uses it. */
const proofAgeMs = 1_000;

/** How long the result of a canary is valid. */
export function canaryLateAfterMs(everyMs = everyMsDefault): number {
  return everyMs + slackMs;
}
/** Time until the next try after a failed canary, so that a repair is seen soon. */
const retryMs = 1_500;
/** A canary must be let through this often in a row: the API server is the last to see a new configuration. */
const passedMin = 3;
/**
 * A silent webhook is a finding only after this long. It refuses everything, so nothing gets through meanwhile, and the
 * reason may be a restart or a busy machine. With an open zone it is never a finding, but a gap.
 */
const silentAfterMsDefault = 60_000;

/** What the canaries say about the entries that receive ungoverned writes: the open ones, if webhooks have two. */
export interface CanaryRound {
  readonly hasOpenZone: boolean;
  /** An entry let its last canary pass, or was silent. */
  readonly hasFailed: boolean;
  /** Each entry has refused a canary that was sent within this time; Infinity if one never has. */
  readonly proofAgeMs: number;
}

interface Deps extends SenderDeps {
  /** Webhooks that must be installed. */
  readonly hooks: () => readonly string[];
  /** Those that are installed with two zones; undefined while that is unknown. */
  readonly zonedHooks: () => readonly string[] | undefined;
  readonly onRound: (round: CanaryRound) => void;
  readonly everyMs?: number | undefined;
  readonly silentAfterMs?: number | undefined;
  readonly onChange: () => void;
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
}

const nameOf = ({ hook, zone }: Canary): string => canaryName(hook, zone);

/**
 * Sends canaries: for each entry of a webhook, a dry run of a ConfigMap that only this entry refuses. It does so at the start, each half minute, and
 * after each change of a webhook configuration. Only closed entries cause findings: an open one is meant to admit while its webhook is down.
 */
export class CanaryDetector implements Detector {
  readonly name = 'canaries';
  readonly kinds = ['canary'] as const;
  readonly #deps: Deps;
  /** By the name of the canary. */
  readonly #failed = new Map<string, { passed: number; readonly sinceMs: number; outcome: Outcome }>();
  /** The last refusal of each canary. */
  readonly #proofs = new Map<string, { readonly sentMs: number; readonly refusedMs: number }>();
  #zoned: readonly string[] | undefined;
  #progress: WatchProgress = { throughMs: undefined, obstacle: '' };
  #timer: NodeJS.Timeout | undefined;
  /** When the current or next round begins. */
  #dueMs = -Infinity;
  #stopped = false;
  /** Something changed too late for that round. */
  #isOutdated = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  readonly isReady = (): boolean =>
    this.#deps.hooks().every((hook) => this.#proofs.has(canaryName(hook)) || this.#failed.has(canaryName(hook)));
  readonly reported = (): void => undefined;
  readonly progress = (): WatchProgress => this.#progress;
  /**
   * A webhook that failed its last canary is not settled, even if it is too early to report it. The same is true for a webhook whose last success is older
   * than a finding of others.
   */
  readonly isSettled = ({ subject }: Pick<Finding, 'subject'>, sinceMs: number): boolean =>
    this.#isProvenSince(canaryName(subject), sinceMs - proofAgeMs);

  readonly problems = (): readonly Problem[] =>
    this.#deps.hooks().flatMap((hook) => {
      const failed = this.#failed.get(canaryName(hook));
      if (failed === undefined || !this.#counts(hook, failed)) return [];
      const detail =
        failed.passed >= passedMin
          ? `the canary of ${hookEntryName(hook)} was let through: this hook refuses nothing`
          : `the canary of ${hookEntryName(hook)} had no answer: this hook does not answer`;
      return [{ ...problemDefaults, kind: 'canary' as const, subject: hook, detail }];
    });

  /** Webhooks that refused their last canary recently, and have not failed one since. */
  proven(): readonly { readonly name: string; readonly proven: boolean }[] {
    const sinceMs = this.#deps.now() - canaryLateAfterMs(this.#deps.everyMs);
    const isProven = (hook: string): boolean =>
      this.#canariesOf(hook).every((canary) => this.#isProvenSince(nameOf(canary), sinceMs));
    return this.#deps.hooks().map((name) => ({ name, proven: isProven(name) }));
  }

  start(): void {
    void this.#round();
  }

  /** Something changed. The API server uses a new configuration a moment later. */
  soon(): void {
    if (this.#stopped) return;
    // Frequent changes must not postpone a round, so they ask for another one after it.
    if (this.#dueMs <= this.#deps.now() + retryMs) this.#isOutdated = true;
    else this.#schedule(retryMs);
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }

  #schedule(delayMs: number): void {
    clearTimeout(this.#timer);
    this.#dueMs = this.#deps.now() + delayMs;
    this.#timer = setTimeout(() => void this.#round(), delayMs);
  }

  async #round(): Promise<void> {
    const hooks = this.#deps.hooks();
    this.#zoned = this.#deps.zonedHooks() ?? this.#zoned;
    const canaries = hooks.flatMap((hook) => this.#canariesOf(hook));
    const names = canaries.map(nameOf);
    for (const results of [this.#failed, this.#proofs])
      for (const name of results.keys()) if (!names.includes(name)) results.delete(name);
    const sentMs = this.#deps.now();
    const outcomes = await Promise.all(canaries.map((canary) => sendCanary(this.#deps, canary)));
    for (const [i, name] of names.entries()) {
      const outcome = outcomes[i];
      if (outcome === 'refused') {
        this.#failed.delete(name);
        this.#proofs.set(name, { sentMs, refusedMs: this.#deps.now() });
      } else if (typeof outcome === 'string') {
        const before = this.#failed.get(name);
        const passed = outcome === 'passed' ? (before?.passed ?? 0) + 1 : 0;
        this.#failed.set(name, { passed, sinceMs: before?.sinceMs ?? this.#deps.now(), outcome });
      }
    }
    const other = outcomes.find((outcome) => typeof outcome !== 'string');
    this.#progress = { throughMs: other === undefined ? sentMs : undefined, obstacle: other?.obstacle ?? '' };
    if (this.#stopped) return;
    this.#announce(hooks);
    this.#deps.onChange();
    const isSound = hooks.length > 0 && !this.#isOutdated && outcomes.every((outcome) => outcome === 'refused');
    this.#isOutdated = false;
    this.#schedule(isSound ? (this.#deps.everyMs ?? everyMsDefault) : retryMs);
  }

  #announce(hooks: readonly string[]): void {
    const zoned = this.#zoned;
    if (hooks.length === 0 || zoned === undefined) return;
    // An open canary also passes if the gate was closed while it was under way.
    if ((this.#deps.zonedHooks() ?? zoned).length < zoned.length) return;
    const names = hooks.map((hook) => canaryName(hook, zoned.includes(hook) ? 'open' : 'closed'));
    this.#deps.onRound({
      hasOpenZone: zoned.length > 0,
      hasFailed: names.some((name) => this.#failed.has(name)),
      proofAgeMs: this.#deps.now() - Math.min(...names.map((name) => this.#proofs.get(name)?.sentMs ?? -Infinity)),
    });
  }

  #canariesOf(hook: string): readonly Canary[] {
    const zones = this.#zoned?.includes(hook) === true ? (['closed', 'open'] as const) : (['closed'] as const);
    return zones.map((zone) => ({ hook, zone }));
  }

  #isProvenSince(name: string, sinceMs: number): boolean {
    return !this.#failed.has(name) && (this.#proofs.get(name)?.refusedMs ?? -Infinity) >= sinceMs;
  }

  #counts(hook: string, { passed, outcome, sinceMs }: { passed: number; outcome: Outcome; sinceMs: number }): boolean {
    if (outcome === 'passed') return passed >= passedMin;
    if (this.#zoned?.includes(hook) !== false) return false;
    return this.#deps.now() - sinceMs >= (this.#deps.silentAfterMs ?? silentAfterMsDefault);
  }
}
