import { setTimeout as sleep } from 'node:timers/promises';
import { warning } from '../client/problems/problem.ts';
import { timeOf } from '../client/time-text.ts';
import { moment, say } from '../text/sentence.ts';
import type { NodeDatabase } from '../db/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { organisationsOf } from '../governance/replicas.ts';
import { apiServerTimeMs } from '../kube/server-time.ts';
import type { LastingProblem } from '../notify/conditions.ts';
import type { NodeCore } from './core.ts';
import { accessTo, isObserving } from './observer-service.ts';

/** A smaller jump only holds the chain's time back for that long, and clocks without NTP may differ by minutes. */
const TOLERANCE_MS = 15 * 60_000;
const CHECK_INTERVAL_MS = 1_000;
const RETRY_MS = 3_000;
/** Node-local value: the last reading of this node's clock that the API server contradicted; null once the clock was right again. */
const REFUTED_KEY = 'clock/refuted';

type Jump = ChainError<'NODE_CLOCK_AHEAD'>;

interface Deps {
  readonly nowMs: () => number;
  /** Milliseconds of a clock that never jumps. */
  readonly elapsedMs: () => number;
  /** The time of the last block. */
  readonly chainTimeMs: () => number;
  /** False where other organisations refuse a block from the future, or no API server is to be asked. Replicas may share one machine's clock. */
  readonly isNeeded: () => boolean;
  /** Undefined if it does not answer. */
  readonly apiServerTimeMs: () => Promise<number | undefined>;
  readonly local: Pick<NodeDatabase['local'], 'json' | 'save'>;
  /** The clock of the running node has jumped. The node must stop, because its timers, files and signatures go by that clock too. */
  readonly onJump: (jump: Jump) => void;
}

export function clockGuardOf({ config: { cluster }, host, now }: NodeCore, onJump: Deps['onJump']): ClockGuard {
  const isChecked = isObserving(cluster) && cluster?.checkClock !== false;
  const ask = async (): Promise<number | undefined> => cluster && apiServerTimeMs(accessTo(cluster));
  return new ClockGuard({
    nowMs: now,
    elapsedMs: () => performance.now(),
    chainTimeMs: () => host.app.info().timeMs,
    isNeeded: () => isChecked && organisationsOf(host.app.info().validators).length === 1,
    // The observer reports a kubeconfig that cannot be read.
    apiServerTimeMs: () => ask().catch(() => undefined),
    local: host.store.local,
    onJump,
  });
}

/**
 * Keeps the only validator from following its clock into the future, from where the chain's time cannot return. When the clock is far beyond the last
 * block and the time that has elapsed since, the API server is asked: it tells a jump from a downtime. This only chooses the time of new proposals,
 * so whether a block is valid never depends on it.
 */
export class ClockGuard {
  readonly #deps: Deps;
  /** The last trusted time, minus `elapsedMs` at that moment. */
  #originMs: number;
  #refutedMs: number | null;
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#originMs = deps.chainTimeMs() - deps.elapsedMs();
    this.#refutedMs = deps.local.json<number | null>(REFUTED_KEY) ?? null;
  }

  /** The time for a new block: this node's clock, unless it has jumped and nobody has confirmed that yet. */
  blockTimeMs(): number {
    const nowMs = this.#deps.nowMs();
    const elapsedMs = this.#deps.elapsedMs();
    return this.#isUnconfirmed(nowMs, elapsedMs) ? Math.floor(this.#originMs + elapsedMs) : nowMs;
  }

  /** Throws NODE_CLOCK_AHEAD. */
  async check(): Promise<void> {
    const jump = await this.#jump();
    this.#remember();
    if (jump !== undefined) throw jump;
  }

  start(): void {
    this.#timer = setTimeout(() => void this.#watch(), CHECK_INTERVAL_MS);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** For a stopped node. */
  async untilCorrected(isCancelled: () => boolean): Promise<void> {
    while (!isCancelled() && (await this.#jump()) !== undefined) await sleep(RETRY_MS);
  }

  /** The other direction: this node's clock is behind, or the chain has followed a wrong one. */
  problems(): readonly LastingProblem[] {
    const [nowMs, chainMs] = [this.#deps.nowMs(), this.#deps.chainTimeMs()];
    if (chainMs <= nowMs + TOLERANCE_MS) return [];
    const text = say`the chain's time (${moment(timeOf(chainMs))}) is ahead of the node's clock (${moment(timeOf(nowMs))}), so approvals and break-glass do not expire, and delays do not end`;
    const remedy = say`Check the clock, and see docs/reference/recovery.md#wrong-clocks`;
    return [{ ...warning('clock-behind', text, remedy), subject: 'clock/chain', state: 'ahead' }];
  }

  async #watch(): Promise<void> {
    const jump = await this.#jump();
    if (this.#timer === undefined) return;
    this.#remember();
    if (jump === undefined) this.start();
    else this.#deps.onJump(jump);
  }

  #isUnconfirmed(nowMs: number, elapsedMs: number): boolean {
    return nowMs > this.#originMs + elapsedMs + TOLERANCE_MS && this.#deps.isNeeded();
  }

  async #jump(): Promise<Jump | undefined> {
    const { nowMs, elapsedMs } = this.#deps;
    const [ownMs, atMs] = [nowMs(), elapsedMs()];
    if (this.#isUnconfirmed(ownMs, atMs)) {
      const apiServerMs = await this.#deps.apiServerTimeMs();
      // Without an answer it is a downtime, unless the clock was wrong and has not been set back since.
      const isWrong =
        apiServerMs === undefined ? ownMs >= (this.#refutedMs ?? Infinity) : ownMs > apiServerMs + TOLERANCE_MS;
      if (isWrong) {
        this.#refutedMs = Math.min(ownMs, this.#refutedMs ?? ownMs);
        const apiServer = apiServerMs === undefined ? null : new Date(apiServerMs).toJSON();
        return new ChainError('NODE_CLOCK_AHEAD', { own: new Date(ownMs).toJSON(), apiServer });
      }
      this.#originMs = ownMs - atMs;
    }
    this.#refutedMs = null;
    return undefined;
  }

  #remember(): void {
    const { local } = this.#deps;
    if ((local.json(REFUTED_KEY) ?? null) !== this.#refutedMs) local.save(REFUTED_KEY, JSON.stringify(this.#refutedMs));
  }
}
