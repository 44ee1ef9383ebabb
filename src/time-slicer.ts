/** How long a loop may block the event loop: consensus answers votes in between. */
const sliceMs = 5;

/** Await this after each item of a long answer. It lets everything else run whenever a slice of time is used up. */
export function timeSlicer(): () => Promise<void> {
  let sinceMs = performance.now();
  return async () => {
    if (performance.now() - sinceMs < sliceMs) return;
    await new Promise((resolve) => setImmediate(resolve));
    sinceMs = performance.now();
  };
}
