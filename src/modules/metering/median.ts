import type { OrgId } from '../../types/brand.ts';
import type { Interval, Measured, Tariff, Unpriced, WindowReadings } from './types.ts';
import { faultyMax } from '../../math/quorum.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../schema/limits.ts';
import { UNPRICED_MAX } from './formats.ts';
import { ascending, MILLION, millionths } from './money.ts';
import { itemsOf, unitOf } from './tariff.ts';

/** Bounds a statement, however often the committee changes in one period. If a large committee shrinks, those who are listed stay. */
const observersMax = (orgs: number, listed: number): number => Math.max(2 * EMBEDDED_VALIDATORS_MAX, 2 * orgs, listed);

/** 2f+1: then an honest reading is at or below the median, and one is at or above it. */
export const readingsNeeded = (validators: number): number => 2 * faultyMax(validators) + 1;

/** Of an even number, the lower one of the middle two: no average, so the result is one of the readings. */
export function lowerMedian(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[(values.length - 1) >> 1] ?? 0;
}

/** The organisations when a window closes. */
export interface Committee {
  readonly orgs: readonly string[];
  readonly observers: readonly OrgId[];
  readonly paidObservers: readonly OrgId[];
}

/** Adds a closed window. `readings` are of different observers, in any order. */
export function withWindow(
  before: Measured,
  tariff: Tariff,
  window: Interval,
  readings: WindowReadings,
  committee: Committee,
): Measured {
  const { orgs } = committee;
  if (readings.length < readingsNeeded(orgs.length))
    return { ...before, gaps: withGap(before.gaps, window), observers: withReports(before, committee, readings, []) };
  const items = itemsOf(tariff);
  const medians = items.map((_, i) => lowerMedian(readings.map(({ quantities }) => quantities[i] ?? 0)));
  // An organisation that has left can neither stop its Pods nor dispute a line.
  const added = items.map(({ account }, i) => (orgs.includes(account.payer) ? (medians[i] ?? 0) : 0));
  return {
    quantities: added.map((quantity, i) => String(BigInt(before.quantities[i] ?? 0) + BigInt(quantity))),
    gaps: before.gaps,
    observers: withReports(before, committee, readings, deviating(tariff, readings, medians)),
    unpriced: withUnpriced(before.unpriced, readings, faultyMax(orgs.length) + 1),
  };
}

function withGap(gaps: readonly Interval[], { fromMs, untilMs }: Interval): readonly Interval[] {
  const last = gaps.at(-1);
  return last?.untilMs === fromMs ? gaps.with(-1, { ...last, untilMs }) : [...gaps, { fromMs, untilMs }];
}

/** One second of a core, GiB or device is always tolerated: honest observers differ by moments, which can be most of a tiny line. */
function deviating(tariff: Tariff, readings: WindowReadings, medians: readonly number[]): WindowReadings {
  const tolerance = millionths(tariff.tolerancePercent);
  const limits = itemsOf(tariff).map(({ resource }, i) => {
    const relative = (BigInt(medians[i] ?? 0) * tolerance) / (100n * MILLION);
    return Math.max(Number(relative), Number(unitOf(resource).parts));
  });
  return readings.filter(({ quantities }) =>
    medians.some((median, i) => Math.abs((quantities[i] ?? 0) - median) > (limits[i] ?? 0)),
  );
}

function withReports(
  before: Measured,
  { orgs: all, observers, paidObservers }: Committee,
  readings: WindowReadings,
  deviations: WindowReadings,
): Measured['observers'] {
  const listed = before.observers.map(({ org }) => org);
  const orgs = [...new Set([...listed, ...observers])].slice(0, observersMax(all.length, listed.length));
  return orgs.sort().map((org) => {
    const isOwn = (one: { readonly org: string }): boolean => one.org === org;
    const { reported = 0, missed = 0, deviated = 0, paid = 0 } = before.observers.find(isOwn) ?? {};
    const hasReported = readings.some(isOwn);
    return {
      org,
      reported: reported + Number(hasReported),
      missed: missed + Number(!hasReported && observers.includes(org)),
      deviated: deviated + Number(deviations.some(isOwn)),
      paid: paid + Number(hasReported && paidObservers.includes(org)),
    };
  });
}

/** Only what `needed` readings name, so that no liar can write into a statement. */
function withUnpriced(before: readonly Unpriced[], readings: WindowReadings, needed: number): readonly Unpriced[] {
  const nameOf = ({ pool, resource }: Unpriced): string => `${pool} ${resource}`;
  const names = readings.map(({ unpriced }) => new Set(unpriced.map(nameOf)));
  const confirmed = readings
    .flatMap(({ unpriced }) => unpriced)
    .filter((one) => names.filter((named) => named.has(nameOf(one))).length >= needed)
    .sort((a, b) => ascending(nameOf(a), nameOf(b)));
  return [...new Map([...before, ...confirmed].map((one) => [nameOf(one), one])).values()].slice(0, UNPRICED_MAX);
}
