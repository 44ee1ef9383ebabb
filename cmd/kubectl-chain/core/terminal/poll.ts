import type { Terminal } from './terminal.ts';

type Clock = Pick<Terminal, 'nowMs' | 'sleep'>;

interface Progress {
  /** Counted from 1. */
  readonly attempt: number;
  /** Since the first attempt began. */
  readonly elapsedMs: () => number;
}

/** Calls `check` immediately, and again `intervalMs` after each call that returns undefined. To give up, `check` throws its own error. */
export async function poll<T>(
  clock: Clock,
  intervalMs: number,
  check: (progress: Progress) => Promise<T | undefined>,
): Promise<T> {
  const startedMs = clock.nowMs();
  const elapsedMs = (): number => clock.nowMs() - startedMs;
  for (let attempt = 1; ; attempt += 1) {
    const result = await check({ attempt, elapsedMs });
    if (result !== undefined) return result;
    await clock.sleep(intervalMs);
  }
}

/** False if the condition still does not hold after the timeout. */
export function pollUntil(
  clock: Clock,
  timeoutMs: number,
  holds: () => Promise<boolean>,
  intervalMs = 1_000,
): Promise<boolean> {
  return poll(clock, intervalMs, async ({ elapsedMs }) => {
    if (await holds()) return true;
    return elapsedMs() > timeoutMs ? false : undefined;
  });
}
