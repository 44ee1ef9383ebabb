import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** Each half of the young generation. */
const halfMegabytes = 16;
const youngBytesMax = 2 * halfMegabytes * 1024 * 1024;
/**
 * The next collection of the old generation starts when it has grown by this percentage since the last one. At 50, an eighth of the throughput is
 * lost; without a limit, a flood of refused writes takes a node beyond 400 MB.
 */
const growingPercent = 100;

/**
 * Limits the garbage in memory. V8's limits depend on the memory of the machine: with 24 GB it keeps about 300 MB of garbage in a process with 110 MB
 * of live data, and every node under load reaches that. Call it once, early. The young generation may grow to its limit; it shrinks automatically
 * when there is little to do, and grows again.
 */
export function limitHeapGrowth(): void {
  setFlagsFromString(`--heap-growing-percent=${growingPercent}`);
  // The setting is for the whole process: the young generation of the thread that reads large admission requests has its maximum size from the start.
  setFlagsFromString(`--min-semi-space-size=${halfMegabytes}`);
  setFlagsFromString(`--max-semi-space-size=${halfMegabytes}`);
  let grows = true;
  const check = (): void => {
    // It grows by doubling, so it may grow only while it is at most half of its limit.
    const mayGrow = youngBytes() <= youngBytesMax / 2;
    if (mayGrow === grows) return;
    grows = mayGrow;
    setFlagsFromString(`--semi-space-growth-factor=${grows ? 2 : 1}`);
  };
  check();
  new PerformanceObserver(check).observe({ entryTypes: ['gc'] });
}

function youngBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0;
}
