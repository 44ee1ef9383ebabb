import { onTestFinished, vi } from 'vitest';

/** Until the test ends, `performance.now` only moves by `advance`. Timers stay real. */
export function stopClock(): { readonly advance: (ms: number) => void } {
  let nowMs = Math.ceil(performance.now());
  const now = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => now.mockRestore());
  return { advance: (ms) => void (nowMs += ms) };
}
