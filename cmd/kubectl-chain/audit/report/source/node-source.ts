import { recordOf } from '../../../../../src/client/answer.ts';
import type { TimedSet } from '../../../../../src/client/approvals/period.ts';
import { blocksIn, type LoggedBlock, type LoggedRecord, type LogRange } from '../../../../../src/client/log-range.ts';
import type { ArchivedState, ChainReader } from '../../../../../src/client/reader.ts';
import { documentOf, type StateValues } from '../../../../../src/client/state-values.ts';
import { KEY, topicKey } from '../../../../../src/execution/state-keys.ts';
import type { CertifiedHead, LoadedGenesis } from '../../../../../src/ledger/index.ts';
import { proposalKey } from '../../../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import { readDocument } from '../../../../../src/review/chain/state-documents.ts';
import { recordPages } from '../../../../../src/review/records/history.ts';
import { listedProposals } from '../../../../../src/review/records/topics.ts';
import type { Progress } from '../progress.ts';
import { excerptOf } from './excerpt.ts';
import { GapCount } from './gap-count.ts';
import { documentsOf, marksGap, type Shortcuts, type Sought, type Source } from './source.ts';

const READ_AHEAD = 50;
const CACHED_MAX = 2_000;

export class NodeSource implements Source {
  /** A reader that follows the log may set a later one. */
  head: CertifiedHead;
  readonly shortcuts: Shortcuts | undefined = {
    unusualProposals: () => listedProposals(this.reader, ['general', 'troubled']),
    excerpt: (places, range) => excerptOf(this.reader, places, range),
  };
  protected readonly reader: ChainReader;
  readonly #progress: Progress | undefined;
  readonly #sets: TimedSet[] = [];
  readonly #records = new Map<number, LoggedRecord>();

  constructor(reader: ChainReader, head: CertifiedHead, progress?: Progress) {
    this.reader = reader;
    this.head = head;
    this.#progress = progress;
  }

  genesis(): Promise<LoadedGenesis> {
    return this.reader.genesis();
  }

  async validatorSets(): Promise<readonly TimedSet[]> {
    for (const { fromHeight, validators } of (await this.reader.validatorSets()).slice(this.#sets.length)) {
      const [chosenBy] = await this.reader.blocks(fromHeight > 1 ? [fromHeight - 1] : []);
      this.#sets.push({ fromMs: chosenBy?.header.timeMs ?? 0, validators });
    }
    return [...this.#sets];
  }

  async sizeAt(timeMs: number): Promise<number> {
    // Most reports begin with the chain, and then the first block spares them a search through all heights.
    const [first] = await this.reader.blocks(timeMs < (await this.genesis()).genesis.createdMs ? [1] : []);
    if (first !== undefined && first.header.timeMs > timeMs) return 0;
    return (await this.reader.blockAt(this.head, timeMs))?.state.logSize ?? 0;
  }

  blocks({ from, to }: LogRange): AsyncIterable<LoggedBlock> {
    return blocksIn(this.reader.range(this.head, { from, to: Math.min(to, this.head.state.logSize) }));
  }

  async record(index: number, object?: string): Promise<LoggedRecord> {
    if (this.#records.size > CACHED_MAX) this.#records.clear();
    if (!this.#records.has(index) && object !== undefined) {
      const { records } = await this.reader.records({ object, before: String(index + 1), limit: String(READ_AHEAD) });
      for (const record of records) this.#records.set(record.index, record);
    }
    if (!this.#records.has(index))
      for (const leaf of await this.reader.leaves([index])) this.#records.set(index, recordOf(leaf));
    return this.#records.get(index) as LoggedRecord;
  }

  async timeOf(record: LoggedRecord): Promise<number> {
    return (await this.reader.times([record])).get(record.leaf.height) as number;
  }

  async state(keys: readonly string[]): Promise<StateValues['values']> {
    return (await this.reader.state(keys)).values;
  }

  async proposals(ids: readonly number[]): Promise<readonly Proposal[]> {
    const inState = await documentsOf(this, ids.map(proposalKey));
    const retired = await this.archived(ids.filter((_, i) => inState[i] === undefined));
    return [...inState, ...retired.map(({ values, proposal }) => documentOf(values, proposalKey(proposal)))]
      .filter((one) => one !== undefined)
      .toSorted((a, b) => a.id - b.id);
  }

  protected archived(ids: readonly number[]): Promise<readonly ArchivedState[]> {
    return this.reader.archived(ids);
  }

  search(sought: Sought): Promise<readonly LoggedRecord[]> {
    return sought === 'gap-marks' ? this.#gapMarks() : this.#listed(sought);
  }

  async #listed(kind: string): Promise<readonly LoggedRecord[]> {
    const query = { kind, before: String(this.head.state.logSize) };
    const pages = await Array.fromAsync(recordPages(this.reader, query));
    return pages.flatMap(({ records }) => records).toReversed();
  }

  /** The marks from before the chain had topics are in no index, so this reads the log up to the last one that the state counts. */
  async #gapMarks(): Promise<readonly LoggedRecord[]> {
    const count = await GapCount.of(this, this.head.header.timeMs);
    const hasTopics = (await readDocument(this.reader, KEY.topics)) !== undefined;
    const linked = hasTopics ? await this.reader.history('topic', 'gaps', topicKey('gaps'), Infinity) : undefined;
    const listed = linked?.records.toReversed() ?? [];
    if (count.isCompletedBy(listed)) return listed;
    const head = (await this.reader.head()) ?? this.head;
    const found: LoggedRecord[] = [];
    for await (const { index, records } of blocksIn(this.reader.range(head, { from: 0, to: head.state.logSize }))) {
      const marks = records.filter(marksGap);
      this.#progress?.show('the log, for gaps', index + 1, head.state.logSize);
      if (marks.length === 0) continue;
      found.push(...marks);
      for (const mark of marks) count.add(mark);
      const later = listed.filter((one) => one.index > index);
      if (count.isCompletedBy(later)) return [...found, ...later];
    }
    return found;
  }
}
