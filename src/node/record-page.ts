import { timeSlicer } from '../time-slicer.ts';
import { parseJson } from '../codec/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { auditKey } from '../schema/audit-keys.ts';
import { VALIDATORS_MAX } from '../schema/limits.ts';
import type { LogLeaf, RecordFilter, RecordPage, RecordQuery } from '../ports/api-backend.ts';
import type { ApplicationInfo } from '../ports/application.ts';
import type { NodeDatabase } from '../db/index.ts';
import type { ClusterId } from '../types/brand.ts';

const observationsOfRecordMax = VALIDATORS_MAX;
/** Size limit of a page, which stays in memory until the slowest reader has received it. */
const pageBytesMax = 4 * 1024 * 1024;

/** The records that a query finds. Throws API_BAD_PARAMETER. */
export async function recordPage(
  store: NodeDatabase,
  { height, state: { logSize } }: ApplicationInfo,
  query: RecordQuery,
): Promise<RecordPage> {
  const indexes = find(store, query, height, logSize);
  const leafAt = (index: number): LogLeaf | undefined => {
    const leaf = index < logSize ? store.readLeaf(index) : undefined;
    return leaf === undefined ? undefined : { index, leaf };
  };
  const items: RecordPage['items'][number][] = [];
  const observations = new Map<number, LogLeaf>();
  const blocks = new Map<number, LogLeaf>();
  const answer = (next: number | null): RecordPage => ({
    items,
    observations: [...observations.values()],
    blocks: [...blocks.values()],
    next,
  });
  /** The last leaf of the block that a record is in, by height. */
  const noteBlockOf = (index: number): void => {
    const blockHeight = store.heightOfLeaf(index);
    if (blockHeight === undefined || blocks.has(blockHeight)) return;
    const size = store.state(blockHeight)?.logSize;
    const leaf = size === undefined ? undefined : leafAt(size - 1);
    if (leaf !== undefined) blocks.set(blockHeight, leaf);
  };
  const yieldIfDue = timeSlicer();
  let bytes = 0;
  for (const index of indexes) {
    const item = leafAt(index);
    if (item === undefined) continue;
    const about = store.index('observation', String(index), { limit: observationsOfRecordMax });
    const found = about.flatMap((leaf) => observations.get(leaf) ?? leafAt(leaf) ?? []);
    const fresh = found.filter((observation) => !observations.has(observation.index));
    bytes += fresh.reduce((sum, { leaf }) => sum + leaf.length, item.leaf.length);
    const last = items.at(-1);
    if (last !== undefined && bytes > pageBytesMax) return answer(last.index);
    for (const observation of fresh) observations.set(observation.index, observation);
    items.push({ ...item, observations: found.map((observation) => observation.index) });
    if (query.withBlocks) noteBlockOf(index);
    await yieldIfDue();
  }
  return answer(indexes.length === query.limit ? (indexes.at(-1) ?? null) : null);
}

/** Leaf indexes, newest first; each filter is one index. */
function find(
  store: NodeDatabase,
  { filter, sinceMs, untilMs, before, limit }: RecordQuery,
  height: number,
  logSize: number,
): number[] {
  const from = sinceMs === null ? 0 : firstLeafAt(store, sinceMs, height);
  const until = untilMs === null ? logSize : firstLeafAt(store, untilMs + 1, height);
  const page = { before: Math.min(before ?? logSize, until, logSize), from, limit };
  if (page.before <= page.from) return [];
  if (filter.by === 'all') return transactionsBelow(store, page);
  return store.index(filter.by, keyOf(filter), page);
}

/** First leaf of the first block whose time is `timeMs` or later; the size of the log if there is none. */
function firstLeafAt(store: NodeDatabase, timeMs: number, height: number): number {
  let low = 1;
  let high = height + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    // The last leaf of a block has its time.
    const leaf = store.readLeaf((store.state(middle)?.logSize ?? 0) - 1);
    const { block } = (leaf === undefined ? {} : parseJson(leaf)) as { block?: { timeMs: number } };
    if (block !== undefined && block.timeMs >= timeMs) high = middle;
    else low = middle + 1;
  }
  return low === 1 ? 0 : (store.state(low - 1)?.logSize ?? 0);
}

/** All leaves except those of blocks, which have no record. */
function transactionsBelow(
  store: NodeDatabase,
  { before, from, limit }: { before: number; from: number; limit: number },
): number[] {
  const found: number[] = [];
  for (let index = before - 1; index >= from && found.length < limit; index -= 1) {
    const leaf = store.readLeaf(index);
    if (leaf !== undefined && 'tx' in (parseJson(leaf) as object)) found.push(index);
  }
  return found;
}

function keyOf(filter: Extract<RecordFilter, { key: string }>): string {
  const { by, key } = filter;
  const parts = key.split('/');
  switch (by) {
    case 'object': {
      const [cluster = '', group = '', resource = '', namespace = '', ...name] = parts;
      if (parts.length < 5)
        throw new ChainError('API_BAD_PARAMETER', {
          name: 'object',
          problem: 'must be cluster/group/resource/namespace/name',
        });
      return auditKey.object({ cluster: cluster as ClusterId, group, resource, namespace, name: name.join('/') });
    }
    case 'namespace': {
      if (parts.length !== 2)
        throw new ChainError('API_BAD_PARAMETER', { name: 'namespace', problem: 'must be cluster/namespace' });
      return key;
    }
    case 'proposal':
      if (!/^\d{1,15}$/.test(key))
        throw new ChainError('API_BAD_PARAMETER', { name: 'proposal', problem: 'must be a number' });
      return key;
    case 'actor':
    case 'decision':
    case 'operation':
    case 'kind':
    case 'topic':
    case 'admitted':
    case 'word':
      return key;
  }
}
