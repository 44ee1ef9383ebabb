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
