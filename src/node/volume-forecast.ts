/** When a volume will be full, from the sizes that the databases had. */
import { DAY_MS } from '../notify/conditions.ts';
import type { BytesByUser } from './top-writers.ts';

const SAMPLE_EVERY_MS = 3_600_000;
/** A whole week, so that weekends count as much as they last. */
const WINDOW_MS = 7 * DAY_MS;
const MEASURED_MS_MIN = 10_000;
const NOTICE_MS = 28 * DAY_MS;
/** A warning looks only this many times as far ahead as the measurement looks back, so the burst of an installation raises none. */
const REACH = 100;
/** Below both, the volume counts as nearly full at any rate. */
const LOW = { bytes: 2 ** 30, share: 0.1 };

export interface Sample {
  readonly timeMs: number;
  readonly bytes: number;
  readonly logSize: number;
  /** Since the sample before. Absent before 0.5.0. */
  readonly written?: BytesByUser;
}

export interface Forecast {
  /** Null at the very beginning. */
  readonly bytesPerDay: number | null;
  /** Null if the databases do not grow. */
  readonly fullInMs: number | null;
  readonly isFilling: boolean;
}

/** Oldest first. Samples in the future are those of a wrong clock. */
export function withSample(samples: readonly Sample[], now: Sample): readonly Sample[] {
  const kept = samples.filter(({ timeMs }) => timeMs <= now.timeMs && now.timeMs - timeMs <= WINDOW_MS);
  const isDue = now.timeMs - (kept.at(-1)?.timeMs ?? -Infinity) >= SAMPLE_EVERY_MS;
  return isDue ? [...kept, now] : kept;
}

export function forecast(
  samples: readonly Sample[],
  now: Sample,
  { totalBytes, freeBytes }: { readonly totalBytes: number; readonly freeBytes: number },
): Forecast {
  const isLow = freeBytes < Math.min(LOW.bytes, LOW.share * totalBytes);
  const measuredMs = now.timeMs - (samples[0] ?? now).timeMs;
  if (measuredMs < MEASURED_MS_MIN) return { bytesPerDay: null, fullInMs: null, isFilling: isLow };
  // An erasure or a restore compacts the file once, which says nothing about its growth.
  const grownBytes = samples.reduce((sum, { bytes }, i) => sum + Math.max(0, (samples[i + 1] ?? now).bytes - bytes), 0);
  const fullInMs = grownBytes === 0 ? null : Math.round((freeBytes * measuredMs) / grownBytes);
  const isSoon = fullInMs !== null && fullInMs <= Math.min(NOTICE_MS, REACH * measuredMs);
  return { bytesPerDay: Math.round((grownBytes * DAY_MS) / measuredMs), fullInMs, isFilling: isLow || isSoon };
}
