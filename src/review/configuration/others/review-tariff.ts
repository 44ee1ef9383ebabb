import { counted } from '../../../codec/english.ts';
import { singleUnitDuration } from '../../../files/duration.ts';
import { clusterKey, KEY } from '../../../execution/state-keys.ts';
import { faultyMax } from '../../../math/quorum.ts';
import { DAY_MS } from '../../../modules/metering/calendar.ts';
import { decimalOf, millionths } from '../../../modules/metering/money.ts';
import { loserOf } from '../../../modules/metering/remarks.ts';
import { remarksKey, tariffsKey } from '../../../modules/metering/state-keys.ts';
import { payersOf } from '../../../modules/metering/tariff.ts';
import type { Tariff } from '../../../modules/metering/types.ts';
import { when, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';
import { shortest } from './amounts.ts';

export async function reviewTariff(context: ReviewContext, change: ChangeOf<'tariff-put'>): Promise<PartialReview> {
  const { cluster, tariff } = change;
  const schedule = await context.document(tariffsKey(cluster));
  const review = await compare<Tariff>(context, change, {
    inForce: schedule?.at(-1)?.tariff ?? undefined,
    after: tariff ?? undefined,
    shown: specOf,
    async *candidates() {
      for await (const [earlier] of context.earlierChanges())
        if (earlier.type === 'tariff-put' && earlier.tariff !== null) yield earlier.tariff;
    },
    effects: (before) => ({
      weakenings: tariffWeakenings(before, tariff),
      notes: tariff === null ? [] : notesOn(before, tariff),
    }),
  });
  const few = tariff !== null && context.isPending ? await fewObservers(context, cluster) : [];
  return { ...review, warnings: [...(review.warnings ?? []), ...few] };
}

/** Providers need not approve, so they must see at once what they lose. */
export function tariffWeakenings(before: Tariff | undefined, after: Tariff | null): readonly string[] {
  if (after === null) return ['after the current billing period, no usage is measured, and no provider is paid'];
  if (before === undefined) return [];
  const reductions = dearerIn(before, after).map(({ what, price, other }) => `${what} falls: ${price} -> ${other}`);
  return [
    ...when(before.currency !== after.currency, `the currency changes: prices were in ${before.currency}`),
    ...reductions,
  ];
}

/** By provider, selector and resource: the name of a pool says nothing. */
const pricesOf = ({ pools }: Tariff): ReadonlyMap<string, string> =>
  new Map(
    pools.flatMap(({ provider, nodeLabel, storageClass, prices }) =>
      prices.map(({ resource, price }) => [
        `the price of ${provider} for ${resource} of ${nodeLabel ?? storageClass}`,
        price,
      ]),
    ),
  );

function notesOn(before: Tariff | undefined, tariff: Tariff): readonly string[] {
  const { currency, operatorFee, windowMs, periodMs, basis } = tariff;
  const rises = before === undefined ? [] : dearerIn(tariff, before);
  const monthlyFee = shortest(decimalOf((millionths(operatorFee) * BigInt(30 * DAY_MS)) / BigInt(windowMs), 6));
  return [
    `the tariff applies from the next billing period, and needs the approval of each of ${payersOf(tariff).join(', ')}`,
    `prices are in ${currency} per core-hour, GiB-hour or device-hour`,
    ...rises.map(({ what, price, other }) => `${what} rises: ${other} -> ${price}`),
    ...when(monthlyFee !== '0', `the payers pay each observer up to ${monthlyFee} ${currency} per 30 days`),
    ...when(basis === 'usage', "usage above a Pod's requests is billed as the provider's kubelets report it"),
    ...when(
      periodMs !== undefined,
      'billing periods are shorter than a month, and every node keeps each statement for ever',
    ),
  ];
}

/** The prices of `tariff` that are higher than in `compared`, where a missing one counts as 0. */
function dearerIn(tariff: Tariff, compared: Tariff): readonly Record<'what' | 'price' | 'other', string>[] {
  const others = pricesOf(compared);
  return [...pricesOf(tariff)]
    .map(([what, price]) => ({ what, price, other: others.get(what) ?? '0' }))
    .filter(({ price, other }) => millionths(price) > millionths(other));
}

async function fewObservers(context: ReviewContext, cluster: string): Promise<readonly string[]> {
  const { length } = (await context.document(clusterKey(cluster)))?.observers ?? [];
  const wanted = 3 * faultyMax((await context.document(KEY.orgs))?.length ?? 1) + 1;
  return when(
    length < wanted,
    `the cluster has ${counted(length, 'observer')}: with fewer than ${wanted}, faulty observers can prevent any usage from being billed by not reporting it`,
  );
}

export async function reviewCorrection(
  context: ReviewContext,
  { cluster, correction }: ChangeOf<'correction-put'>,
): Promise<PartialReview> {
  const { period, payer, provider, amount, currency } = correction;
  const remarks = await context.document(remarksKey(cluster, period));
  const earlier = (remarks?.corrections ?? []).filter(
    (other) => other.payer === payer && other.provider === provider && other.proposal !== context.proposal?.id,
  );
  const direction = amount.startsWith('-') ? 'less' : 'more';
  return {
    warnings: earlier.map(
      (other) =>
        `proposal/${other.proposal} has already corrected the amount between this payer and provider, by ${other.amount} ${other.currency}`,
    ),
    notes: [
      `in the next statement, ${payer} owes ${provider} ${amount.replace('-', '')} ${currency} ${direction}`,
      `the correction needs the approval of ${loserOf(correction)}`,
    ],
    diff: yamlDiff(undefined, correction),
  };
}

/** The `spec` of a file that gives this tariff. */
export function specOf({ pools, podMinimum, periodMs, windowMs, graceMs, ...same }: Tariff): object {
  return {
    ...same,
    pools: pools.map((pool) => ({
      ...pool,
      prices: Object.fromEntries(pool.prices.map(({ resource, price }) => [resource, price])),
    })),
    podMinimum: { cpu: `${podMinimum.millicores}m`, memory: `${podMinimum.mebibytes}Mi` },
    period: periodMs === undefined ? 'month' : singleUnitDuration(periodMs),
    window: singleUnitDuration(windowMs),
    grace: singleUnitDuration(graceMs),
  };
}
