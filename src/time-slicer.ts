/**
 * Await the result after each step of a long loop: the webhook and consensus share this thread. When its callers have together run for `sliceMs`, all
 * wait for the next turn of the event loop.
 */
export function timeSlicer(sliceMs = 5, now = (): number => performance.now()): () => Promise<void> {
  let sinceMs = now();
  let pause: Promise<void> | undefined;
  return async () => {
    if (now() - sinceMs < sliceMs) return;
    pause ??= new Promise(setImmediate).then(() => {
      sinceMs = now();
      pause = undefined;
    });
    await pause;
  };
}

/** An admission needs about four turns of the event loop, and waits for one slice in each. */
const backgroundSliceMs = 0.5;

/**
 * The same for work that nobody waits for. A slice lasts half as long as the pause before it, so that the work delays a single admission very little,
 * and still gets a third of a busy thread.
 */
export function backgroundSlicer(now = (): number => performance.now()): () => Promise<void> {
  let untilMs = -Infinity;
  return async () => {
    const pausedMs = now();
    if (pausedMs < untilMs) return;
    await new Promise((resolve) => setImmediate(resolve));
    const resumedMs = now();
    untilMs = resumedMs + Math.max(backgroundSliceMs, (resumedMs - pausedMs) / 2);
  };
}

/** Runs the steps in such slices. While `mayPause` returns false, they run at once. */
export async function inBackground<T>(steps: Iterator<void, T>, mayPause = (): boolean => true): Promise<T> {
  const yieldIfDue = backgroundSlicer();
  for (;;) {
    if (mayPause()) await yieldIfDue();
    const next = steps.next();
    if (next.done === true) return next.value;
  }
}
