/** `chain-node store import` and `export`. */
import { ChainError } from '../../errors/chain-error.ts';
import type { Dump, DumpEntry } from '../ports.ts';
import { fillEtcd, readKeys, type Source } from './copy.ts';
import { openDump, writeDump, type DumpSummary } from './dump-file.ts';
import { below, EtcdClient, type EtcdAccess } from './etcd-client.ts';

export interface Progress {
  readonly say: (line: string) => void;
  /** Ends the copy like any failure, so that no part of it stays. */
  readonly signal: AbortSignal;
}

const REGISTRY = '/registry/';
/** A running API server renews a key here every 10 s, with a lease of 15 s. */
const HEARTBEATS = [`${REGISTRY}masterleases/`, `${REGISTRY}peerserverleases/`];
/** Allocations of addresses and ports: kubectl cannot rewrite them, and no node has to read them. */
const ALLOCATIONS = `${REGISTRY}ranges/`;
const EXAMPLES_MAX = 5;
const PROGRESS_EVERY_MS = 1_000;

/**
 * Reads the etcd of a stopped cluster into the file that a store can start from. It changes nothing in that etcd. Throws IMPORT_SOURCE_IN_USE,
 * IMPORT_NO_CLUSTER, IMPORT_NOT_JSON, and the errors of `EtcdClient` and `writeDump`; then there is no file.
 */
export function importFromEtcd(
  access: EtcdAccess,
  file: string,
  progress: Progress,
  at?: number,
): Promise<DumpSummary> {
  return withClient(access, async (client) => {
    const { endpoint } = client;
    const count = async (prefix: string): Promise<number> =>
      (await client.call('Range', { ...below(prefix), countOnly: true })).count;
    const refuseIfInUse = async (): Promise<void> => {
      for (const prefix of HEARTBEATS)
        if ((await count(prefix)) > 0) throw new ChainError('IMPORT_SOURCE_IN_USE', { endpoint });
    };
    if ((await count(REGISTRY)) === 0) throw new ChainError('IMPORT_NO_CLUSTER', { endpoint });
    await refuseIfInUse();
    const { revision, entries } = withProgress(await readKeys(client, false, at), progress);
    async function* checked(): AsyncGenerator<DumpEntry> {
      const examples: string[] = [];
      let keys = 0;
      for await (const entry of entries) {
        const encoding = otherEncodingOf(entry);
        if (encoding === undefined) yield entry;
        else if ((keys += 1) <= EXAMPLES_MAX) examples.push(`${JSON.stringify(entry.key)} (${encoding})`);
      }
      if (keys > 0) throw new ChainError('IMPORT_NOT_JSON', { keys, examples });
      await refuseIfInUse();
    }
    return writeDump(file, { revision, entries: checked() });
  });
}

/** The copy of the own node, which needs no quorum. */
export function exportToFile(node: EtcdAccess, file: string, progress: Progress): Promise<DumpSummary> {
  return withClient(node, async (client) => writeDump(file, withProgress(await readKeys(client, true), progress)));
}

/** From the own node, or from the file of an earlier export. Returns the number of keys. */
export function exportToEtcd(from: EtcdAccess | string, target: EtcdAccess, progress: Progress): Promise<number> {
  const fill = (source: Source) => withClient(target, (client) => fillEtcd(client, withProgress(source, progress)));
  if (typeof from === 'string') return fill(openDump(from));
  return withClient(from, async (client) => fill(await readKeys(client, true)));
}

async function withClient<T>(access: EtcdAccess, use: (client: EtcdClient) => Promise<T>): Promise<T> {
  const client = new EtcdClient(access);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

function withProgress({ revision, keys, entries }: Source, { say, signal }: Progress): Dump {
  async function* counted(): AsyncGenerator<DumpEntry> {
    say(`reading up to ${keys} keys at revision ${revision}`);
    let done = 0;
    let saidAtMs = performance.now();
    for await (const entry of entries) {
      if (signal.aborted) throw new ChainError('TRANSFER_INTERRUPTED', { keys: done });
      yield entry;
      done += 1;
      if (performance.now() - saidAtMs < PROGRESS_EVERY_MS) continue;
      saidAtMs = performance.now();
      say(`${done} of ${keys} keys`);
    }
  }
  return { revision, entries: counted() };
}

/** Undefined if the nodes can read the value, or do not have to. */
function otherEncodingOf({ key, value }: DumpEntry): string | undefined {
  if (!key.startsWith(REGISTRY) || key.startsWith(ALLOCATIONS)) return undefined;
  const text = Buffer.from(value).toString('utf8');
  if (text.startsWith('k8s:enc:')) return 'encrypted';
  if (text.startsWith('k8s\0')) return 'protobuf';
  try {
    JSON.parse(text);
    return undefined;
  } catch {
    return 'unknown encoding';
  }
}
