import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** Each half of the young generation. Twice as much saves 3 % of the CPU time of a write, and costs 16 MB and the buffers that die with it. */
const halfBytesMax = 8 * 1024 * 1024;
/** The same for a thread, which reads a large admission request in one go. */
const threadHalfMegabytes = 16;
/**
 * The next collection of the old generation starts when it has grown by this percentage since the last one. At 50, an eighth of the throughput is
 * lost; without a limit, a flood of refused writes takes a node beyond 400 MB.
 */
const growingPercent = 100;

/**
 * For whatever starts a node, because glibc reads it before any script runs. By default each thread allocates from an arena of its own. V8's four
 * compiler threads then keep about 40 MB that they needed only while the node warmed up.
 */
export const HEAP_ENVIRONMENT = { MALLOC_ARENA_MAX: '1' } as const;

/**
 * Limits the garbage in memory. V8's limits depend on the memory of the machine: with 24 GB it keeps about 300 MB of garbage in a process with 110 MB
 * of live data, and every node under load reaches that. Call it once, early. The young generation may grow to its limit; it shrinks automatically
 * when there is little to do, and grows again.
 */
export function limitHeapGrowth(): void {
  setFlagsFromString(`--heap-growing-percent=${growingPercent}`);
  // The setting is for the whole process: the young generation of the thread that reads large admission requests has its maximum size from the start.
  setFlagsFromString(`--min-semi-space-size=${threadHalfMegabytes}`);
  setFlagsFromString(`--max-semi-space-size=${threadHalfMegabytes}`);
  let grows: boolean | undefined;
  const check = (): void => {
    // It grows by doubling, so it may grow only while it is at most half of its limit.
    const mayGrow = halfBytes() <= halfBytesMax / 2;
    if (mayGrow === grows) return;
    grows = mayGrow;
    setFlagsFromString(`--semi-space-growth-factor=${grows ? 2 : 1}`);
  };
  check();
  new PerformanceObserver(check).observe({ entryTypes: ['gc'] });
}

/**
 * Stops the growth of the young generation until `limitHeapGrowth`. Call it before large imports: they run in one turn of the event loop, in which
 * nothing could enforce the limit.
 */
export function holdYoungGeneration(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
}

function halfBytes(): number {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
  return young === undefined ? 0 : young.space_used_size + young.space_available_size;
}
