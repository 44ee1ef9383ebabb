// This file fetches records from a node without trusting that node. Each answer comes with a head, which is a block
// header that a quorum has signed and that fixes the root of the log's Merkle tree. We verify the head (heads.ts), and
// then the proof that each record is a leaf of that tree. If an answer is invalid, the pool of endpoints asks the next
// node.

import { parseJson } from '../codec/index.ts';
import { decodeHeadJson, type CertifiedHead } from '../ledger/index.ts';
import {
  listOf,
  malformed,
  objectOf,
  recordOf,
  verifiedLeaf,
  verifiedLeaves,
  type VerifiedLeaf,
  type VerifiedRecord,
} from './answer.ts';
import type { EndpointPool } from './endpoint-pool.ts';
import type { Heads } from './heads.ts';
import { ChainWalk, checkMatchesQuery, type ChainedBy, type RecordQuery } from './history.ts';
import { provenTiles, type LogRange, type RawLeaf } from './log-range.ts';
import { statePath, stateValues } from './state-values.ts';

/** These limit the number of leaves in one request, and the number of records on one page. */
const leavesPerRequest = 200;
const recordsPerPage = 500;
/** The most block times that we cache. This limits the memory of a reader that follows the log for days. */
const timesMax = 100_000;

export interface RecordList {
  /** The head that the list was proven against. */
  readonly head: CertifiedHead;
  /** The records, newest first. */
  readonly records: readonly VerifiedRecord[];
  /** The value to pass as `before` to get the next page, or null if this is the last page. */
  readonly next: number | null;
  /** True only if it is proven that no record is missing between the head and the very first record. */
  readonly isProvenComplete: boolean;
}

/** Reads records and blocks. Each leaf is proven to be in the log of a head that a quorum certified. */
export class LogReader {
  protected readonly pool: EndpointPool;
  protected readonly heads: Heads;
  /** The times of the blocks that nodes have sent along with records, by height. */
  readonly #times = new Map<number, number>();

  constructor(pool: EndpointPool, heads: Heads) {
    this.pool = pool;
    this.heads = heads;
  }

  /** Returns the leaves with these indexes, in the requested order. */
  async leaves(indexes: readonly number[]): Promise<readonly VerifiedLeaf[]> {
    const found: VerifiedLeaf[] = [];
    for (let at = 0; at < indexes.length; at += leavesPerRequest) {
      const part = indexes.slice(at, at + leavesPerRequest);
      const path = `/v1/leaves?indexes=${part.join(',')}`;
      const page = await this.pool.ask(path, async (answer, endpoint) => {
        const json = objectOf(answer, path);
        const head = await this.heads.verified(json['head'] ?? null, endpoint);
        const leaves = listOf(json, 'leaves', path).map((item) => verifiedLeaf(head, item));
        if (leaves.length !== part.length || leaves.some((leaf, i) => leaf.index !== part[i])) {
          throw malformed(path, 'the answer contains different records from those requested');
        }
        return leaves;
      });
      found.push(...page);
    }
    return found;
  }

  /**
   * Returns one page of the records that match the query, newest first. A node could leave records out of it. Use
   * `history` if you need proof that none is missing.
   */
  records(query: RecordQuery): Promise<RecordList> {
    return this.pool.firstValid((endpoint) => this.#recordPage(query, endpoint));
  }

  /**
   * Returns the newest `limit` records of one object or namespace, and proves that there is no gap. The state points to
   * the newest record, under `latestKey`. Each record points to the previous one, and the first points to none. If
   * `limit` is a function, it is called again after each page.
   */
  history(
    by: ChainedBy,
    key: string,
    latestKey: string,
    limit: number | ((read: readonly VerifiedRecord[]) => number),
  ): Promise<RecordList> {
    const wanted = typeof limit === 'number' ? () => limit : limit;
    return this.pool.ask(statePath([latestKey]), async (answer, endpoint) => {
      // Read the state first. The pages that we then fetch from the same node can only be newer, so they must contain
      // the record that the state points to.
      const { head, values } = await stateValues(this.heads, [latestKey], answer, endpoint);
      const value = values.get(latestKey);
      const walk = new ChainWalk(by, key, value === undefined ? null : (parseJson(value) as { leaf: number }).leaf);
      const records: VerifiedRecord[] = [];
      let before: number | null = null;
      do {
        const size = Math.min(recordsPerPage, wanted(records) - records.length);
        const query: RecordQuery = {
          [by]: key,
          limit: String(size),
          blocks: '1',
          ...(before === null ? {} : { before: String(before) }),
        };
        const page: RecordList = await this.#recordPage(query, endpoint);
        for (const record of page.records) walk.step(record);
        records.push(...page.records);
        before = page.next;
      } while (before !== null && records.length < wanted(records));
      if (before === null) walk.end();
      return { head, records, next: before, isProvenComplete: before === null };
    });
  }

  /**
   * Yields every leaf in a range of this verified head's log, oldest first, using constant memory. Use `blocksIn` to
   * decode them.
   */
  range(head: CertifiedHead, range: LogRange): AsyncGenerator<readonly RawLeaf[]> {
    return provenTiles(this.pool, head, range);
  }

  /**
   * Returns the last block up to `head` whose time is `timeMs` or earlier, or undefined if there is none. Block times
   * only grow, so the records of a period are the leaves between the `logSize` values of two such blocks.
   */
  async blockAt(head: CertifiedHead, timeMs: number): Promise<CertifiedHead | undefined> {
    if (head.header.timeMs <= timeMs) return head;
    let found: CertifiedHead | undefined;
    for (let [low, high] = [0, Number(head.header.height)]; high - low > 1;) {
      const middle = Math.floor((low + high) / 2);
      const [block] = await this.blocks([middle]);
      if (block !== undefined && block.header.timeMs <= timeMs) [found, low] = [block, middle];
      else high = middle;
    }
    return found;
  }

  /** Returns the certified heads of earlier blocks, in the order of the requested heights. */
  async blocks(heights: readonly number[]): Promise<readonly (CertifiedHead & { readonly txCount: number })[]> {
    return Promise.all(
      heights.map((height) =>
        this.pool.ask(`/v1/blocks/${height}`, async (answer, endpoint) => {
          const { txCount, ...json } = objectOf(answer, 'block');
          const head = decodeHeadJson(json);
          await this.heads.verify(head, endpoint);
          if (head.header.height !== height || typeof txCount !== 'number')
            throw malformed('block', 'the answer contains a different block from the one requested');
          return { ...head, txCount };
        }),
      ),
    );
  }

  /**
   * Returns the times of the blocks that contain these records, in milliseconds, by height. A block's time is in its
   * last leaf. If the node did not send that leaf with the records, we try the leaf after the record, which is usually
   * the last one. Failing that, we fetch the block's certified header.
   */
  async times(
    records: readonly { readonly index: number; readonly leaf: { readonly height: number } }[],
  ): Promise<ReadonlyMap<number, number>> {
    const last = new Map<number, number>();
    const times = new Map<number, number>();
    for (const { index, leaf } of records) {
      const came = this.#times.get(leaf.height);
      if (came === undefined) last.set(leaf.height, Math.max(index, last.get(leaf.height) ?? 0));
      else times.set(leaf.height, came);
    }
    if (last.size > 0) noteTimes(await this.leaves([...last.values()].map((index) => index + 1)), times);
    const unknown = [...last.keys()].filter((height) => !times.has(height));
    for (const { header } of await this.blocks(unknown)) times.set(header.height, header.timeMs);
    return times;
  }

  async #recordPage(query: RecordQuery, endpoint: string): Promise<RecordList> {
    const path = `/v1/records?${new URLSearchParams(query).toString()}`;
    const json = objectOf(await this.pool.get(endpoint, `${path}&shared=1`), path);
    const head = await this.heads.verified(json['head'] ?? null, endpoint);
    const before = query['before'] === undefined ? head.state.logSize : Number(query['before']);
    const [items, reports] = [listOf(json, 'items', path), listOf(json, 'observations', path)];
    const leaves = verifiedLeaves(head, [...items, ...reports, ...listOf(json, 'blocks', path)], json['proof'] ?? null);
    const blocksFrom = items.length + reports.length;
    const observed = new Map<unknown, VerifiedRecord>(
      leaves.slice(items.length, blocksFrom).map((leaf) => [leaf.index, recordOf(leaf)]),
    );
    const records = leaves.slice(0, items.length).map((leaf, i) => {
      const about = items[i]?.['observations'];
      if (!Array.isArray(about)) throw malformed(path, 'observations is not a list');
      const observations = about.map((index) => {
        const observation = observed.get(index);
        if (observation === undefined) throw malformed(path, 'an observation is missing');
        return observation;
      });
      const record = recordOf(leaf, observations);
      checkMatchesQuery(record, query);
      return record;
    });
    const isInOrder = records.every(({ index }, i) => index < (records[i - 1]?.index ?? before));
    if (!isInOrder) throw malformed(path, 'the records are not in order');
    if (this.#times.size > timesMax) this.#times.clear();
    noteTimes(leaves.slice(blocksFrom), this.#times);
    const next = json['next'];
    if (next !== null && (typeof next !== 'number' || next !== records.at(-1)?.index))
      throw malformed(path, 'next is not the last record');
    return { head, records, next: next as number | null, isProvenComplete: false };
  }
}

/** Adds the time of each leaf that closes a block to `times`, by height. Other leaves are skipped. */
function noteTimes(leaves: readonly VerifiedLeaf[], times: Map<number, number>): void {
  for (const { decoded } of leaves)
    if (decoded.kind === 'block') times.set(decoded.leaf.block.height, decoded.leaf.block.timeMs);
}
