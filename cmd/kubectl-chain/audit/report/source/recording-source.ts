import type { SignedLog } from '../../../../../src/client/approvals/approval-file.ts';
import { blocksIn, type LoggedBlock, type LoggedRecord, type LogRange } from '../../../../../src/client/log-range.ts';
import type { ArchivedState, ChainReader } from '../../../../../src/client/reader.ts';
import type { StateValues } from '../../../../../src/client/state-values.ts';
import { canonicalText } from '../../../../../src/codec/index.ts';
import type { Archived } from '../../../../../src/ledger/archive.ts';
import type { CertifiedHead } from '../../../../../src/ledger/index.ts';
import { proposalKey } from '../../../../../src/modules/proposals/state-keys.ts';
import { Spool } from '../spool.ts';
import { linesIn } from './log-file.ts';
import { NodeSource } from './node-source.ts';
import type { Sought } from './source.ts';

const PER_REQUEST = 100;

/** Keeps the proofs of all that the account reads beside an export's log, so that `ExportSource` can give the same answers. */
export class RecordingSource extends NodeSource {
  /** Whoever verifies the export reads everything. */
  override readonly shortcuts = undefined;
  readonly #log: string;
  readonly #first: number;
  readonly #leaves = new Set<number>();
  readonly #keys = new Set<string>();
  readonly #states = new Spool<Archived>();

  /** The file `log` has the leaves from `first` to the end of `head`. */
  constructor(reader: ChainReader, head: CertifiedHead, log: string, first: number) {
    super(reader, head);
    this.#log = log;
    this.#first = first;
  }

  override async *blocks({ from, to }: LogRange): AsyncGenerator<LoggedBlock> {
    const isEarlier = from < this.#first;
    for await (const block of isEarlier ? super.blocks({ from, to: this.#first + 1 }) : []) {
      for (const { index } of [...block.records, block]) this.#keepLeaf(index);
      yield block;
    }
    for await (const block of blocksIn(linesIn(this.#log, this.#first)))
      if (block.index >= (isEarlier ? this.#first + 1 : from) && block.index < to) yield block;
  }

  override async sizeAt(timeMs: number): Promise<number> {
    const size = await super.sizeAt(timeMs);
    // The end of that block, and all that follow it, prove that no later one has this time.
    for (let index = Math.max(0, size - 1); index < this.#first; index++) this.#leaves.add(index);
    return size;
  }

  override record(index: number, object?: string): Promise<LoggedRecord> {
    this.#keepLeaf(index);
    return super.record(index, object);
  }

  override async timeOf({ leaf }: LoggedRecord): Promise<number> {
    const { state, header } = (await this.reader.blocks([leaf.height]))[0] as CertifiedHead;
    this.#keepLeaf(state.logSize - 1);
    return header.timeMs;
  }

  override async search(sought: Sought): Promise<readonly LoggedRecord[]> {
    const found = await super.search(sought);
    for (const { index } of found) this.#keepLeaf(index);
    return found;
  }

  override async state(keys: readonly string[]): Promise<StateValues['values']> {
    const all = new Map<string, Uint8Array | undefined>();
    for (let at = 0; at < keys.length; at += PER_REQUEST) {
      const { archived, values } = await this.reader.approvals().state(keys.slice(at, at + PER_REQUEST));
      for (const [key, value] of values) {
        all.set(key, value);
        // A retired proposal is kept from the archive.
        if (value !== undefined || !key.startsWith('proposal/')) this.#keepEntry(archived, key);
      }
    }
    return all;
  }

  protected override async archived(ids: readonly number[]): Promise<readonly ArchivedState[]> {
    const found = await super.archived(ids);
    for (const { archived, proposal } of found) this.#keepEntry(archived, proposalKey(proposal));
    return found;
  }

  /** The lines of `account.jsonl`. The log must contain everything that was read. */
  async *lines(log: SignedLog): AsyncGenerator<string> {
    const indexes = [...this.#leaves].toSorted((a, b) => a - b);
    for (let at = 0; at < indexes.length; at += PER_REQUEST)
      for (const leaf of await this.reader.approvals().leaves(indexes.slice(at, at + PER_REQUEST), log))
        yield `${canonicalText(leaf)}\n`;
    for (const state of this.#states) yield `${canonicalText(state)}\n`;
  }

  close(): void {
    this.#states.close();
  }

  #keepLeaf(index: number): void {
    if (index < this.#first || index >= this.head.state.logSize) this.#leaves.add(index);
  }

  #keepEntry(state: Archived, key: string): void {
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    this.#leaves.add(state.leaf);
    this.#states.add({ ...state, entries: state.entries.filter((entry) => entry.key === key) });
  }
}
