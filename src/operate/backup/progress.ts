const LINE_EVERY_MS = 5_000;

export type Progress = (step: string, done: number, total: number) => void;

/** Prints a line when a step begins, and every few seconds while it lasts. The lines also keep proxies from closing the stream of `kubectl exec`. */
export function printedProgress(): Progress {
  let [current, startedMs, printedMs] = ['', 0, 0];
  return (step, done, total) => {
    const nowMs = performance.now();
    if (step !== current) {
      [current, startedMs, printedMs] = [step, nowMs, nowMs];
      return console.log(step);
    }
    if (nowMs - printedMs < LINE_EVERY_MS || done === 0) return;
    printedMs = nowMs;
    const leftSeconds = Math.ceil(((nowMs - startedMs) * (total - done)) / done / 1_000);
    const left = leftSeconds < 120 ? `${leftSeconds} s` : `${Math.round(leftSeconds / 60)} min`;
    console.log(`${step}: ${Math.floor((100 * done) / total)} %, about ${left} left`);
  };
}

export async function* counted(
  content: AsyncIterable<Buffer>,
  step: string,
  totalBytes: number,
  progress: Progress,
): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of content) {
    progress(step, bytes, totalBytes);
    bytes += chunk.length;
    yield chunk;
  }
}
