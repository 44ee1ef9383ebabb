import type { NodeMetrics } from '../../replica/metrics.ts';
import type { ObserverService } from '../observer-service.ts';

/** Computed on request: with a stored value, a loop that hangs would still show the last one. */
export function registerObserverGauges(
  { detectorAges, meteredObjects, openZoneGap }: NodeMetrics,
  observers: readonly ObserverService[],
): void {
  meteredObjects.onScrape((gauge) => {
    gauge.reset();
    for (const { meteredObjects: count, metricLabels } of observers)
      if (count !== undefined) gauge.set(metricLabels, count);
  });
  openZoneGap.onScrape((gauge) => {
    gauge.reset();
    for (const observer of observers)
      gauge.set(observer.metricLabels, observer.status()?.openZoneProven === false ? 1 : 0);
  });
  detectorAges.onScrape((gauge) => {
    gauge.reset();
    for (const observer of observers)
      for (const { name, secondsAgo } of observer.status()?.looks ?? [])
        gauge.set({ detector: name, ...observer.metricLabels }, secondsAgo ?? Math.round(process.uptime()));
  });
}
