/** Workers await the result between their steps. When they have together run for `sliceMs`, all wait for the next turn of the event loop. */
export function timeSlices(sliceMs: number, now: () => number): () => Promise<void> {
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
