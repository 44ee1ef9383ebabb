import type { ChainReader } from '../../client/reader.ts';
import { marks } from '../../client/upgrade-marks.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { nextAppVersion } from '../../execution/active-config.ts';
import { KEY, tombstoneKey } from '../../execution/state-keys.ts';
import { hasReceipts } from '../../modules/receipts/epoch.ts';
import { EPOCH_KEY } from '../../modules/receipts/state-keys.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { documentOf } from './state-documents.ts';
import type { StateKey } from '../../types/brand.ts';

/** The rules of a chain, proven. */
export interface Rules {
  readonly version: number;
  readonly hasReceipts: boolean;
  /** The version after these changes. It can be later than all that they name: the committee may have voted for that one before. */
  versionAfter(changes: readonly ConfigChange[]): number;
  /** What must still be voted for to reach a version. All in one proposal, no block runs under the versions between. The newest is first: lists show that one. */
  changesUpTo(version: number): readonly ConfigChange[];
}

export const RULES_KEYS = [KEY.meta, KEY.params, EPOCH_KEY, ...marks.map(({ body }) => tombstoneKey(body))];

export async function rulesOf(reader: Pick<ChainReader, 'state'>): Promise<Rules> {
  const { values } = await reader.state(RULES_KEYS);
  const docs = { get: <T>(key: StateKey<T>) => documentOf(values, key) };
  const inForce = nextAppVersion(docs, nativeBackend.sha256);
  const missing = marks.filter(({ version, body }) => version > inForce && docs.get(tombstoneKey(body)) === undefined);
  return {
    version: inForce,
    hasReceipts: hasReceipts(docs, inForce),
    versionAfter: (changes) => {
      const erased = changes.flatMap((change) => (change.type === 'tombstone' ? change.body : []));
      return (missing.find(({ body }) => !erased.includes(body))?.version ?? marks.length + 1) - 1;
    },
    changesUpTo: (target) =>
      missing
        .filter(({ version }) => version <= target)
        .toReversed()
        .map(({ body }) => ({ type: 'tombstone', body, replaces: null })),
  };
}

/** The current version of the chain's rules, proven. */
export async function appVersionInForce(reader: Pick<ChainReader, 'state'>): Promise<number> {
  return (await rulesOf(reader)).version;
}

/** Throws LEDGER_RULES if the chain must be upgraded first. */
export async function requireRules(reader: Pick<ChainReader, 'state'>, needed: number): Promise<void> {
  const appVersion = await appVersionInForce(reader);
  if (appVersion < needed) throw new ChainError('LEDGER_RULES', { needed, appVersion });
}
