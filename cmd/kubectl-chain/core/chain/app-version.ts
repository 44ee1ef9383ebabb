import { needsSshsig } from '../../../../src/codec/ssh-key.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { marks } from '../../../../src/client/upgrade-marks.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { nextAppVersion } from '../../../../src/execution/active-config.ts';
import { KEY, tombstoneKey } from '../../../../src/execution/state-keys.ts';
import { hasReceipts } from '../../../../src/modules/receipts/epoch.ts';
import { EPOCH_KEY } from '../../../../src/modules/receipts/state-keys.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Member } from '../../../../src/types/chain.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { usageError } from '../terminal/usage-error.ts';
import { documentOf } from './state-documents.ts';
import type { StateKey } from '../../../../src/types/brand.ts';

/** The rules of a chain, proven. */
export interface Rules {
  readonly version: number;
  readonly hasReceipts: boolean;
  /** The version after these changes. It can be later than all that they name: the committee may have voted for that one before. */
  versionAfter(changes: readonly ConfigChange[]): number;
  /** What must still be voted for to reach a version. All in one proposal, no block runs under the versions between. The newest is first: lists show that one. */
  changesUpTo(version: number): readonly ConfigChange[];
}

export async function rulesOf(reader: Pick<ChainReader, 'state'>): Promise<Rules> {
  const keys = [KEY.meta, KEY.params, EPOCH_KEY, ...marks.map(({ body }) => tombstoneKey(body))];
  const { values } = await reader.state(keys);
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

export async function acceptsSshsig(reader: Pick<ChainReader, 'state'>): Promise<boolean> {
  return (await appVersionInForce(reader)) >= SINCE_VERSION.sshSignatures;
}

/** Throws CLI_USAGE if the rules in force are older than `since`. `lack` completes "this chain". */
export async function requireRules(reader: Pick<ChainReader, 'state'>, since: number, lack: string): Promise<void> {
  if ((await appVersionInForce(reader)) < since)
    throw usageError(`this chain ${lack}: run \`kubectl chain propose upgrade\` first`);
}

/** Throws CLI_USAGE if the rules in force cannot register one of these keys. A node of an earlier release would only call it malformed. */
export async function checkKeyTypes(reader: Pick<ChainReader, 'state'>, members: readonly Member[]): Promise<void> {
  const member = members.find(({ key }) => needsSshsig(key));
  if (member !== undefined)
    await requireRules(reader, SINCE_VERSION.sshSignatures, `cannot register the FIDO or P-256 key of ${member.name}`);
}
