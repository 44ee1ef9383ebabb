import { ungovernedRetentionMs } from '../../../ledger/index.ts';
import { KEY } from '../../../execution/state-keys.ts';
import type { ChainParams, ConfigPolicy } from '../../../types/chain.ts';
import { when, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';
import { exactDuration } from '../../../text/durations.ts';

const fromTo = (oldMs: number, nextMs: number): string => `${exactDuration(oldMs)} -> ${exactDuration(nextMs)}`;

export async function reviewParams(context: ReviewContext, change: ChangeOf<'params-put'>): Promise<PartialReview> {
  const { params } = change;
  const shown = ([name, value]: readonly [string, unknown]): readonly [string, unknown] => [
    name,
    name.endsWith('Ms') && Number(value) >= 1_000 ? `${Number(value)} (${exactDuration(Number(value))})` : value,
  ];
  return compare<ChainParams>(context, change, {
    inForce: await context.document(KEY.params),
    after: params,
    async *candidates() {
      yield (await context.sources.reader.genesis()).genesis.params;
      for await (const [earlier] of context.earlierChanges()) if (earlier.type === 'params-put') yield earlier.params;
    },
    shown: (document) => Object.fromEntries(Object.entries(document).map(shown)),
  });
}

const keptOnlyIn = ({ valuesKeptIn = [] }: ChainParams, other: ChainParams): string =>
  valuesKeptIn.filter((namespace) => other.valuesKeptIn?.includes(namespace) !== true).join(', ');

export function paramsWeakenings(before: ChainParams, params: ChainParams): readonly string[] {
  const [added, removed] = [keptOnlyIn(params, before), keptOnlyIn(before, params)];
  return [
    ...when(
      added !== '',
      `nodes keep the values of ungoverned writes in ${added} for ${exactDuration(ungovernedRetentionMs(params))}; auditors can read them even if RBAC forbids it, and other members cannot`,
    ),
    ...when(removed !== '', `nodes no longer keep the values of new ungoverned writes in ${removed}`),
    ...when(
      params.bodyRetentionMs < before.bodyRetentionMs,
      `nodes delete the contents of changes sooner: ${fromTo(before.bodyRetentionMs, params.bodyRetentionMs)}`,
    ),
    ...when(
      params.ungovernedBodyRetentionMs !== undefined && ungovernedRetentionMs(params) < ungovernedRetentionMs(before),
      `nodes delete the contents of ungoverned writes sooner: ${fromTo(ungovernedRetentionMs(before), ungovernedRetentionMs(params))}`,
    ),
    ...(['precisionMs', 'messageDelayMs'] as const).flatMap((name) =>
      when(
        params[name] > before[name],
        `timestamps in the log may be less accurate: ${name} ${fromTo(before[name], params[name])}`,
      ),
    ),
  ];
}

/** From the weakest to the strictest. */
const RULES: readonly ConfigPolicy['rule'][] = ['majority', 'two-thirds', 'all'];

export async function reviewConfigPolicy(
  context: ReviewContext,
  change: ChangeOf<'config-policy-put'>,
): Promise<PartialReview> {
  const { configPolicy: after } = change;
  return compare<ConfigPolicy>(context, change, {
    inForce: await context.document(KEY.configPolicy),
    after,
    async *candidates() {
      yield (await context.sources.reader.genesis()).genesis.configPolicy;
      for await (const [earlier] of context.earlierChanges())
        if (earlier.type === 'config-policy-put') yield earlier.configPolicy;
    },
    shown: ({ delayMs, votingMs, ...rest }) => ({
      ...rest,
      delay: exactDuration(delayMs),
      voting: exactDuration(votingMs),
    }),
  });
}

export function configPolicyWeakenings(
  before: ConfigPolicy,
  after: ConfigPolicy,
  ruleText = ({ rule }: ConfigPolicy): string => rule,
): readonly string[] {
  return [
    ...when(RULES.indexOf(after.rule) < RULES.indexOf(before.rule), `${ruleText(before)} -> ${ruleText(after)}`),
    ...when(after.delayMs < before.delayMs, `shorter delay after a vote: ${fromTo(before.delayMs, after.delayMs)}`),
    ...when(after.votingMs > before.votingMs, `longer voting period: ${fromTo(before.votingMs, after.votingMs)}`),
  ];
}
