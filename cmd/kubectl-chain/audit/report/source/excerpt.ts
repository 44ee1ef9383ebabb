// This file reads the part of the log that a report about some namespaces needs: their own records, and those of every
// topic (src/ledger/topics.ts). Both are linked, so the excerpt is proven complete, with one exception: the reports
// that a change was stored come from the node's index. Without one of those, the change counts as not seen.

import type { VerifiedRecord } from '../../../../../src/client/answer.ts';
import type { ChainedBy } from '../../../../../src/client/history.ts';
import type { LoggedRecord, LogRange } from '../../../../../src/client/log-range.ts';
import type { ChainReader } from '../../../../../src/client/reader.ts';
import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { KEY, topicKey } from '../../../../../src/execution/state-keys.ts';
import { changesOf } from '../../../../../src/ledger/audit-index.ts';
import { TOPICS, type Topic } from '../../../../../src/ledger/topics.ts';
import { namespaceKey, objectKey } from '../../../../../src/modules/admission/state-keys.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../../../../../src/review/chain/concurrency.ts';
import { readDocument } from '../../../../../src/review/chain/state-documents.ts';
import { auditKey } from '../../../../../src/schema/audit-keys.ts';
import type { ChangeAttributes } from '../../../../../src/types/change.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import type { Place } from '../places.ts';
import type { BlockPart, Excerpt } from './source.ts';

/** A node charges for the size of the page that is asked for, and most lists are short. */
const FIRST_PAGE = 100;
const PAGE = 500;
/** An excerpt is held in memory. A larger one is given up, because the whole log can be read as a stream. */
const BYTES_MAX = 16 * 1024 * 1024;
/** Links lead back from the newest record, so an old and short period can be cheaper to read whole. */
const RECORDS_MIN = 2_000;
/** To ask for a list costs about as much as so many records. */
const RECORDS_PER_LIST = 10;

interface List {
  readonly by: ChainedBy;
  readonly key: string;
  readonly latestKey: string;
}

/** Undefined if it is better, or necessary, to read the whole range. */
export async function excerptOf(
  reader: ChainReader,
  places: readonly Place[],
  range: LogRange,
): Promise<Excerpt | undefined> {
  const from = Math.max(range.from, (await readDocument(reader, KEY.topics))?.fromLeaf ?? Infinity);
  if (from >= range.to) return undefined;
  const walk = new Walk(reader, { from, to: range.to });
  await walk.follow([...TOPICS.map(topicList), ...places.map(namespaceList)]);
  // Retries and late decisions of such a change are ordinary records, which only the history of its object has.
  await walk.follow(objectLists(walk.records.filter(({ leaf }) => leaf.prev.topic !== undefined)));
  if (walk.isTooLong) return undefined;
  const { records } = walk;
  const times = await reader.times(records);
  const reports = records
    .flatMap(({ observations }) => observations)
    .filter((report) => report.index >= from && report.index < range.to && onlySaysStored(report));
  const all = new Map([...reports, ...records].map((record) => [record.index, record]));
  const sorted = [...all.values()].toSorted((a, b) => a.index - b.index);
  const blocks: BlockPart[] = [];
  for (const [height, ofBlock] of Map.groupBy(sorted, ({ leaf }) => leaf.height)) {
    // The time of a report that only says "stored" does not matter, so it gets that of the block before it.
    const timeMs = times.get(height) ?? blocks.at(-1)?.block.timeMs ?? 0;
    // Reports tell no later version from this one.
    blocks.push({ block: { timeMs, appVersion: SINCE_VERSION.topics }, records: ofBlock });
  }
  const proposals = sorted.flatMap(({ leaf: { result }, transaction: { payload } }) =>
    'proposal' in payload ? payload.proposal : result.decision === 'ADMITTED' ? (result.proposal ?? []) : [],
  );
  return { from, blocks, proposals };
}

/** A node can attach any record of the log. The others would get a false time, and those that matter have a topic. */
const onlySaysStored = ({ leaf, transaction }: LoggedRecord): boolean =>
  transaction.payload.kind === 'observation' && leaf.prev.topic === undefined;

const topicList = (topic: Topic): List => ({ by: 'topic', key: topic, latestKey: topicKey(topic) });

const namespaceList = (place: Place): List => ({
  by: 'namespace',
  key: auditKey.namespace(place.cluster, place.namespace),
  latestKey: namespaceKey(nativeBackend.sha256, place as ChangeAttributes),
});

/** The objects in these records that can reach into a namespace from outside. */
function objectLists(records: readonly LoggedRecord[]): readonly List[] {
  const changes = records
    .flatMap(({ transaction }) => changesOf(transaction.payload))
    .filter(({ namespace, resource }) => namespace === '' || resource === 'namespaces');
  const byKey = new Map(changes.map((change) => [auditKey.object(change), change]));
  return [...byKey].map(([key, change]) => ({ by: 'object', key, latestKey: objectKey(nativeBackend.sha256, change) }));
}

/** Collects the records of linked lists within a range, until they are too many. */
class Walk {
  readonly #reader: ChainReader;
  readonly #range: LogRange;
  readonly #found = new Map<number, VerifiedRecord>();
  #recordsLeft: number;
  #bytesLeft = BYTES_MAX;
  #isCut = false;

  constructor(reader: ChainReader, range: LogRange) {
    this.#reader = reader;
    this.#range = range;
    this.#recordsLeft = Math.max(RECORDS_MIN, (range.to - range.from) / 4);
  }

  get records(): readonly VerifiedRecord[] {
    return [...this.#found.values()];
  }

  get isTooLong(): boolean {
    return this.#isCut;
  }

  async follow(lists: readonly List[]): Promise<void> {
    await mapConcurrently(lists, READ_AT_ONCE_MAX, (list) => this.#followOne(list));
  }

  async #followOne({ by, key, latestKey }: List): Promise<void> {
    const { from, to } = this.#range;
    this.#recordsLeft -= RECORDS_PER_LIST;
    this.#isCut ||= !this.#hasRoom();
    if (this.#isCut) return;
    // The reader has refused any list in which an older record takes the place of one that a link names.
    const reachesStart = (read: readonly VerifiedRecord[]): boolean => (read.at(-1)?.index ?? from) < from;
    let counted = 0;
    const { records, isProvenComplete } = await this.#reader.history(by, key, latestKey, (read) => {
      for (const { bytes } of read.slice(counted)) {
        this.#recordsLeft -= 1;
        this.#bytesLeft -= bytes.length;
      }
      counted = read.length;
      if (read.length === 0) return FIRST_PAGE;
      return reachesStart(read) || !this.#hasRoom() ? read.length : read.length + PAGE;
    });
    this.#isCut ||= !isProvenComplete && !reachesStart(records);
    for (const record of records) if (record.index >= from && record.index < to) this.#found.set(record.index, record);
  }

  #hasRoom(): boolean {
    return this.#recordsLeft > 0 && this.#bytesLeft > 0;
  }
}
