/** All keys of one revision, from an etcd or a node, and into an etcd. */
import { ChainError } from '../../errors/chain-error.ts';
import type { Dump, DumpEntry } from '../ports.ts';
import { ALL_KEYS, keyBytes, type EtcdClient } from './etcd-client.ts';

/** A page is in memory at once, and a value may have 1.5 MiB. */
const PAGE_KEYS = 200;
/** Below etcd's defaults: 128 operations and 1.5 MiB for a transaction. */
const TXN_PUTS_MAX = 100;
const TXN_BYTES_MAX = 1024 * 1024;
/** Where API servers note the revision to compact next, which means nothing in another store. */
const COMPACTION_KEY = 'compact_rev_key';

export interface Source extends Dump {
  /** At least the number of entries. */
  readonly keys: number;
}

/**
 * The keys without a lease at one revision, by default the present one; those with one are events and the heartbeats of API servers. `serializable` reads the copy of
 * that one server, also without a quorum.
 */
export async function readKeys(client: EtcdClient, serializable: boolean, at?: number): Promise<Source> {
  const { header, count } = await client.call('Range', { ...ALL_KEYS, countOnly: true, serializable, revision: at });
  const revision = at ?? header.revision;
  async function* entries(): AsyncGenerator<DumpEntry> {
    for (let from = '\0', more = true; more;) {
      const request = { ...ALL_KEYS, key: keyBytes(from), limit: PAGE_KEYS, revision, serializable };
      const page = await client.call('Range', request);
      for (const { lease, ...stored } of page.kvs) {
        const key = stored.key.toString('latin1');
        from = `${key}\0`;
        if (lease === 0 && key !== COMPACTION_KEY) yield { ...stored, key };
      }
      more = page.more;
    }
  }
  return { revision, keys: count, entries: entries() };
}

/**
 * Fills an empty etcd, and returns the number of keys. Its history is then compacted, so that every client that resumes a watch lists again. After a
 * failure the keys are deleted, if the etcd still answers. Throws EXPORT_TARGET_NOT_EMPTY, EXPORT_TARGET_BEHIND, EXPORT_INCOMPLETE.
 */
export async function fillEtcd(client: EtcdClient, dump: Dump): Promise<number> {
  const { endpoint } = client;
  const { header, count } = await client.call('Range', { ...ALL_KEYS, countOnly: true });
  if (count > 0) throw new ChainError('EXPORT_TARGET_NOT_EMPTY', { endpoint, keys: count });
  if (header.revision < dump.revision)
    throw new ChainError('EXPORT_TARGET_BEHIND', { endpoint, revision: header.revision, needed: dump.revision });
  let keys = 0;
  try {
    let revision: number | undefined;
    for await (const batch of batchesOf(dump)) {
      const success = batch.map(({ key, value }) => ({ requestPut: { key: keyBytes(key), value } }));
      ({ revision } = (await client.call('Txn', { success })).header);
      keys += batch.length;
    }
    if (revision !== undefined) await client.call('Compact', { revision });
    return keys;
  } catch (cause) {
    const isEmpty = await client.call('DeleteRange', ALL_KEYS).then(
      () => true,
      () => false,
    );
    throw new ChainError('EXPORT_INCOMPLETE', { endpoint, isEmpty, reason: (cause as Error).message }, { cause });
  }
}

async function* batchesOf({ entries }: Dump): AsyncGenerator<DumpEntry[]> {
  let batch: DumpEntry[] = [];
  let bytes = 0;
  for await (const entry of entries) {
    const size = entry.key.length + entry.value.length;
    if (batch.length === TXN_PUTS_MAX || (batch.length > 0 && bytes + size > TXN_BYTES_MAX)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(entry);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
