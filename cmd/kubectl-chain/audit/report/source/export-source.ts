import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { provenLeafSchema, verifyProvenLeaf } from '../../../../../src/client/approvals/approval-file.ts';
import { OPTIONAL_ACCOUNT, PERIOD, type Period, type TimedSet } from '../../../../../src/client/approvals/period.ts';
import { at, decodeProven, wrong } from '../../../../../src/client/bundle.ts';
import {
  blocksIn,
  type LoggedBlock,
  type LoggedRecord,
  type LogRange,
  type RawLeaf,
} from '../../../../../src/client/log-range.ts';
import type { StateValues } from '../../../../../src/client/state-values.ts';
import { decodeWith, parseJson } from '../../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { isLive } from '../../../../../src/governance/transitions.ts';
import { decodeArchived, verifyArchived } from '../../../../../src/ledger/archive.ts';
import { decodeLeaf, decodeTransaction, type LoadedGenesis } from '../../../../../src/ledger/index.ts';
import { parseDocument } from '../../../../../src/execution/documents.ts';
import { KEY } from '../../../../../src/execution/state-keys.ts';
import { breakGlassKey } from '../../../../../src/modules/emergency/state-keys.ts';
import { expectedHooksKey } from '../../../../../src/modules/findings/state-keys.ts';
import { proposalKey } from '../../../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import type { Json } from '../../../../../src/types/json.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import type { BlockEnd } from '../scope.ts';
import { DiskMap } from '../spool.ts';
import { linesIn } from './log-file.ts';
import { LISTED_KINDS, marksGap, type Sought, type Source } from './source.ts';

const { sha256 } = nativeBackend;
const LINE_BYTES_MAX = 16 * 1024 * 1024;
const LEAVES_PER_MARK = 256;

const refuse = (problem: string): Error => wrong(PERIOD.account, problem);

/** Where the export in this directory has its account, if it has one. */
export const accountPath = (folder: string): string =>
  join(folder, existsSync(join(folder, PERIOD.account)) ? PERIOD.account : OPTIONAL_ACCOUNT);

/** Answers from the files of an export. The account decides what it reads, so a sender can neither add nor omit anything. Its methods throw CLIENT_BUNDLE. */
export class ExportSource implements Source {
  readonly #folder: string;
  readonly #period: Period;
  /** Of `account.jsonl`: leaves by index, and values of the state by key. */
  readonly #proven = new DiskMap<number | string>();
  /** The end of the block at which each key is proven, with or without a value. */
  readonly #provenAt = new Map<string, number>();
  readonly #ends: BlockEnd[] = [];
  /** Some ends of blocks in `log.jsonl`, with the first byte of their line. */
  readonly #marks: (BlockEnd & { readonly start: number })[] = [];
  readonly #found = new Map<string, Set<number>>(['gap-marks', ...LISTED_KINDS].map((sought) => [sought, new Set()]));

  /** `checkLeaves` must have accepted the log. */
  static async with<T>(folder: string, period: Period, use: (source: ExportSource) => Promise<T>): Promise<T> {
    const source = new ExportSource(folder, period);
    try {
      await source.#readAccount();
      await source.#indexLog();
      return await use(source);
    } finally {
      source.#proven.close();
    }
  }

  private constructor(folder: string, period: Period) {
    this.#folder = folder;
    this.#period = period;
  }

  /** No such release knew rules 9. */
  get isEarlierExport(): boolean {
    const { leaf } = this.#period.last;
    const mayBe = leaf.kind === 'block' && leaf.leaf.block.appVersion < SINCE_VERSION.grants;
    return mayBe && !this.#provenAt.keys().some((key) => key.startsWith(expectedHooksKey('')));
  }

  async genesis(): Promise<LoadedGenesis> {
    return this.#period.genesis;
  }

  async validatorSets(): Promise<readonly TimedSet[]> {
    return this.#period.sets;
  }

  /** The last block up to this time. If a sender omits it, the account misses a leaf after the block that this returns instead. */
  async blockAt(timeMs: number): Promise<BlockEnd | undefined> {
    let found: BlockEnd | undefined = this.#marks.findLast((mark) => mark.timeMs <= timeMs);
    if (found === undefined) return this.#ends.findLast((end) => end.timeMs <= timeMs);
    for await (const { index, block } of this.blocks({ from: found.index + 1, to: Infinity })) {
      if (block.timeMs > timeMs) break;
      found = { index, ...block };
    }
    return found;
  }

  async sizeAt(timeMs: number): Promise<number> {
    return ((await this.blockAt(timeMs))?.index ?? -1) + 1;
  }

  blocks(range: LogRange): AsyncIterable<LoggedBlock> {
    return blocksIn(this.#leaves(range));
  }

  async record(index: number): Promise<LoggedRecord> {
    const tiles = this.#isInLog(index) ? this.#leaves({ from: index, to: index + 1 }) : [[this.#leaf(index)]];
    for await (const [leaf] of tiles) {
      const record = leaf && recordIn(leaf);
      if (record !== undefined) return record;
    }
    throw refuse(`log entry ${index} is not a record`);
  }

  async timeOf({ index, leaf }: LoggedRecord): Promise<number> {
    if (this.#isInLog(index))
      for await (const { block } of this.blocks({ from: index, to: Infinity })) return block.timeMs;
    const end = [...this.#marks.slice(0, 1), ...this.#ends].find(({ height }) => height === leaf.height);
    if (end === undefined) throw refuse(`the end of block ${leaf.height} is missing`);
    return end.timeMs;
  }

  async search(sought: Sought): Promise<readonly LoggedRecord[]> {
    const found: LoggedRecord[] = [];
    for (const index of [...(this.#found.get(sought) ?? [])].toSorted((a, b) => a - b))
      found.push(await this.record(index));
    return found;
  }

  async state(keys: readonly string[]): Promise<StateValues['values']> {
    const missing = keys.find((key) => !this.#provenAt.has(key));
    if (missing !== undefined) throw refuse(`the entry ${missing} is missing`);
    return new Map(keys.map((key) => [key, this.#proven.get(key)]));
  }

  async proposals(ids: readonly number[]): Promise<readonly Proposal[]> {
    return ids.flatMap((id) => this.#proven.get(proposalKey(id)) ?? []).map((bytes) => parseDocument<Proposal>(bytes));
  }

  #isInLog(index: number): boolean {
    return index >= this.#period.first.index && index <= this.#period.last.index;
  }

  #leaf(index: number): RawLeaf {
    const bytes = this.#proven.get(index);
    if (bytes === undefined) throw refuse(`leaf ${index} is missing`);
    return { index, bytes };
  }

  /** Up to the end of the log at most. */
  async *#leaves({ from, to }: LogRange): AsyncGenerator<readonly RawLeaf[]> {
    const first = this.#period.first.index;
    for (let index = from; index < Math.min(first, to); index++) yield [this.#leaf(index)];
    const mark = this.#marks.findLast(({ index }) => index <= from) ?? { index: first, start: 0 };
    for await (const leaves of linesIn(join(this.#folder, PERIOD.log), mark.index, mark)) {
      yield leaves.filter(({ index }) => index >= from && index < to);
      if (leaves.some(({ index }) => index >= to)) return;
    }
  }

  async #indexLog(): Promise<void> {
    let start = 0;
    for await (const { index, bytes, block, records } of this.blocks({
      from: this.#period.first.index,
      to: Infinity,
    })) {
      for (const record of records) {
        this.#note(record);
        start += record.bytes.length + 1;
      }
      if (index - (this.#marks.at(-1)?.index ?? -Infinity) >= LEAVES_PER_MARK)
        this.#marks.push({ index, start, height: block.height, timeMs: block.timeMs, appVersion: block.appVersion });
      start += bytes.length + 1;
    }
  }

  #note(record: LoggedRecord): void {
    this.#found.get(marksGap(record) ? 'gap-marks' : record.transaction.payload.kind)?.add(record.index);
  }

  async #readAccount(): Promise<void> {
    const limit = { bytesMax: LINE_BYTES_MAX };
    for await (const lines of linesIn(accountPath(this.#folder), 0, limit))
      for (const { bytes } of lines)
        at(PERIOD.account, () => {
          const json = parseJson(bytes, limit);
          return Object.hasOwn(Object(json) as object, 'entries') ? this.#addState(json) : this.#addLeaf(json);
        });
    this.#ends.sort((a, b) => a.index - b.index);
    // Otherwise the uses of a break-glass could be neither in its entry nor in a known proposal.
    for (const [key, leaf] of this.#provenAt)
      if (key.startsWith(breakGlassKey('')) && leaf > (this.#provenAt.get(KEY.meta) ?? leaf))
        throw refuse(`the entry ${KEY.meta} is older than ${key}`);
  }

  #addLeaf(json: Json): void {
    const proven = decodeWith(provenLeafSchema, json, 'leaf');
    const leaf = { index: proven.index, bytes: verifyProvenLeaf(proven, this.#period.log) };
    this.#proven.set(leaf.index, leaf.bytes);
    const decoded = decodeProven(PERIOD.account, () => decodeLeaf(leaf.bytes));
    if (decoded.kind !== 'block') return this.#note(decodeProven(PERIOD.account, () => recordIn(leaf)) as LoggedRecord);
    const { height, timeMs, appVersion } = decoded.leaf.block;
    this.#ends.push({ index: leaf.index, height, timeMs, appVersion });
  }

  #addState(json: Json): void {
    const state = decodeArchived(json);
    for (const [key, value] of verifyArchived(state, decodeLeaf(this.#leaf(state.leaf).bytes), sha256)) {
      if (this.#provenAt.has(key)) throw refuse(`the entry ${key} appears twice`);
      const hasEnded = /^proposal\/\d+$/.test(key) && value !== undefined && !isLive(parseDocument<Proposal>(value));
      if (state.leaf < this.#period.last.index && !hasEnded)
        throw refuse(`the entry ${key} is older than the end of ${PERIOD.log}`);
      this.#provenAt.set(key, state.leaf);
      if (value !== undefined) this.#proven.set(key, value);
    }
  }
}

function recordIn(leaf: RawLeaf): LoggedRecord | undefined {
  const decoded = decodeLeaf(leaf.bytes);
  return decoded.kind === 'block'
    ? undefined
    : { ...leaf, leaf: decoded.leaf, transaction: decodeTransaction(decoded.tx, sha256) };
}
