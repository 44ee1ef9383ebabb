import { ChainError } from '../../errors/chain-error.ts';
import { fenceKey, unboundedFence } from '../../replica/signing/signing-fence.ts';
import type { ValueCipher } from '../state/cipher.ts';
import { SetHash, valueHashOf, type StoredEntry } from '../state/state.ts';
import type { StoreDatabase } from './database.ts';
import type { ReplicaOptions } from './options.ts';

const chainKey = 'chain';
const entriesPerWrite = 1_000;

/**
 * Gives a new database the state before the first block: empty, or that of the import. It gets revision 0, and waits for a snapshot, if this node does
 * not have the import, or if the main log has a head of the store: nodes that have all lost their directories must not begin again with an empty cluster.
 * Throws STORE_OTHER_CHAIN, and the errors of reading.
 */
export async function prepareDatabase(
  database: StoreDatabase,
  cipher: ValueCipher,
  { dir, genesis, main, log }: ReplicaOptions,
): Promise<void> {
  const { chain, validators, imported } = genesis;
  if (database.head !== undefined) {
    const found = database.local.text(chainKey) ?? '';
    if (found !== chain) throw new ChainError('STORE_OTHER_CHAIN', { dir, expected: chain, found });
    if (database.head.counters.revision > 0) return;
  }
  await Promise.all([
    database.local.put(chainKey, Buffer.from(chain)),
    database.local.put(fenceKey, unboundedFence('empty')),
  ]);
  database.beginStaging();
  const sum = new SetHash();
  let floor = 0;
  const needsSnapshot = main.anchoredHeight() > 0 || (imported !== undefined && imported.read === undefined);
  if (!needsSnapshot && imported?.read !== undefined) {
    const dump = await imported.read();
    const staged: StoredEntry[] = [];
    for await (const { key, value, createRevision, modRevision, version } of dump.entries) {
      const position = sum.items;
      const encrypted = cipher.encryptImported(key, value, imported.hash, position);
      const [valueHash, bytes] = [valueHashOf(encrypted), key.length + encrypted.length];
      const entry = { key, createRevision, modRevision, version, lease: 0, org: '', valueHash, bytes, position };
      sum.entry(entry, 1);
      if (staged.push([entry, encrypted]) < entriesPerWrite) continue;
      await database.stage(staged.splice(0), []);
      log.info({ keys: sum.items }, 'importing into the store');
    }
    await database.stage(staged, []);
    floor = dump.revision;
  }
  const revision = needsSnapshot ? 0 : floor + 1;
  const counters = {
    revision,
    compacted: imported === undefined ? 0 : revision,
    lastLease: 0,
    mainHeight: 0,
    items: sum.items,
    bytes: sum.size,
    validators,
    validatorsSince: 1,
  };
  await database.adopt({ last: null, counters, sum: sum.bytes }, floor);
}
