import { statfs } from 'node:fs/promises';
import type { NodeMetrics } from '../../replica/metrics.ts';

/** A node stops when its disk is full, so the chart has an alert on this metric. */
export function registerFreeSpace({ freeSpace }: Pick<NodeMetrics, 'freeSpace'>, dataDir: string): void {
  freeSpace.onScrape(async (gauge) => {
    // An error would take all other metrics away, too.
    const free = await statfs(dataDir).then(
      ({ bavail, bsize }) => bavail * bsize,
      () => Number.NaN,
    );
    gauge.set(free);
  });
}
