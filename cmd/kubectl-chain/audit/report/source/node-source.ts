import { recordOf } from '../../../../../src/client/answer.ts';
import type { TimedSet } from '../../../../../src/client/approvals/period.ts';
import { blocksIn, type LoggedBlock, type LoggedRecord, type LogRange } from '../../../../../src/client/log-range.ts';
import type { ArchivedState, ChainReader } from '../../../../../src/client/reader.ts';
import { documentOf, type StateValues } from '../../../../../src/client/state-values.ts';
import type { CertifiedHead, LoadedGenesis } from '../../../../../src/ledger/index.ts';
import { proposalKey } from '../../../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import { recordPages } from '../../../../../src/review/records/history.ts';
import type { Progress } from '../progress.ts';
import { GapCount } from './gap-count.ts';
import { documentsOf, marksGap, type Sought, type Source } from './source.ts';

const READ_AHEAD = 50;
const CACHED_MAX = 2_000;

export class NodeSource implements Source {
  /** A reader that follows the log may set a later one. */
  head: CertifiedHead;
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

  /** No index has them, so this reads the log up to the last one that the state counts. */
  async #gapMarks(): Promise<readonly LoggedRecord[]> {
    const count = await GapCount.of(this, this.head.header.timeMs);
    const head = (await this.reader.head()) ?? this.head;
    const found: LoggedRecord[] = [];
    for await (const { index, records } of blocksIn(this.reader.range(head, { from: 0, to: head.state.logSize }))) {
      for (const record of records.filter(marksGap)) {
        count.add(record);
        found.push(record);
      }
      if (count.isComplete) break;
      this.#progress?.show('the log, for gaps', index + 1, head.state.logSize);
    }
    return found;
  }
}
