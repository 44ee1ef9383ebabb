import type { OrgId } from '../../types/brand.ts';
import type { Account, Decimal, Pool, ScheduledTariff, Tariff } from './types.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { tariffsKey } from './state-keys.ts';

/** One price for one account: a number in each reading, and a line of the statement unless that number is 0. */
export interface Item {
  readonly account: Account;
  readonly pool: Pool;
  readonly resource: string;
  readonly price: Decimal;
}

export function itemsOf({ accounts, pools }: Tariff): readonly Item[] {
  return accounts.flatMap((account) =>
    pools.flatMap((pool) => pool.prices.map(({ resource, price }) => ({ account, pool, resource, price }))),
  );
}

/** A price is for one hour of `name`. Readings count seconds of smaller parts: millicores, MiB, or whole devices. */
export interface Unit {
  readonly name: 'core' | 'GiB' | 'device';
  readonly parts: bigint;
}

export function unitOf(resource: string): Unit {
  if (resource === 'cpu') return { name: 'core', parts: 1_000n };
  const isBytes = /^(?:memory|storage|ephemeral-storage|hugepages-[^/]+)$/.test(resource);
  return isBytes ? { name: 'GiB', parts: 1_024n } : { name: 'device', parts: 1n };
}

/** Payers and sponsors, by name. */
export function payersOf({ accounts, subsidies }: Tariff): readonly OrgId[] {
  return [...new Set([...accounts.map(({ payer }) => payer), ...subsidies.map(({ sponsor }) => sponsor)])].sort();
}

export function partiesOf(tariff: Tariff): readonly OrgId[] {
  return [...new Set([...payersOf(tariff), ...tariff.pools.map(({ provider }) => provider)])].sort();
}

export function scheduleOf(docs: ReadDocuments, cluster: string): readonly ScheduledTariff[] {
  return docs.get(tariffsKey(cluster)) ?? [];
}

/** An entry of the schedule that does not end the metering. */
export type TariffInForce = { readonly [K in keyof ScheduledTariff]: NonNullable<ScheduledTariff[K]> };

export const hasTariff = (entry: ScheduledTariff | undefined): entry is TariffInForce =>
  entry !== undefined && entry.tariff !== null;

/** Undefined if nothing is metered at this time. */
export function tariffAt(schedule: readonly ScheduledTariff[], ms: number): TariffInForce | undefined {
  const entry = schedule.findLast(({ fromMs }) => fromMs <= ms);
  return hasTariff(entry) ? entry : undefined;
}

/** The tariff at this time, or else the next one. */
export function tariffFrom(schedule: readonly ScheduledTariff[], ms: number): TariffInForce | undefined {
  return tariffAt(schedule, ms) ?? schedule.filter(hasTariff).find(({ fromMs }) => fromMs > ms);
}
