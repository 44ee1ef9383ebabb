import { ByteReader, ByteWriter } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isQuorum } from '../../math/quorum.ts';
import type { Application, ExecutedBlock } from '../../ports/application.ts';
import type { Signer, VerifyEd25519 } from '../../ports/crypto.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { EpochPayload } from '../../types/validator.ts';
import type { Mempool } from '../pool/mempool.ts';
import type { Submitter } from '../pool/submitter.ts';
import type { TransactionGossip } from '../pool/transaction-gossip.ts';
import { HookPatience } from './hook-patience.ts';
import type { ReceiptMemory } from './memory.ts';
import type { OwedList } from './owed-list.ts';
import { decodeReceipt, encodeReceipt, receiptBytes } from './receipt.ts';
import { ReceiptCount } from './receipt-count.ts';
import { Receipting } from './receipting.ts';

const kindReceipt = 1;
const kindHurry = 2;
/** How long a validator may take until everything that it owed is in the log. */
const settleMs = 2_000;
const renewAgainMs = 60_000;

interface Deps {
  readonly chain: Hash;
  readonly self: ValidatorId;
  readonly vote: Signer;
  readonly verify: VerifyEd25519;
  readonly app: Application & LedgerReader;
  readonly mempool: Mempool;
  readonly gossip: Pick<TransactionGossip, 'pushSoon'>;
  readonly network: Pick<PeerNetwork, 'send' | 'broadcast' | 'request' | 'connected'>;
  readonly submitter: Submitter;
  readonly list: OwedList;
  readonly memory: ReceiptMemory;
  /** Whether this node signs at its present height and is not behind. */
  readonly takesPart: () => boolean;
  /** Submits a transaction of this node, and resolves when it is in a block, or will not be. */
  readonly publish: (content: Pick<EpochPayload, 'kind' | 'epoch' | 'act'>) => Promise<unknown>;
  /** Changes that were allowed and are not in the log. */
  readonly onLost: (txs: readonly Hash[]) => void;
  /** The mempool may need a block earlier than before. */
  readonly onHurried: () => void;
  readonly fatal: (error: unknown) => void;
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
}

/**
 * Lets hooks answer before a block for changes that no policy holds back (README.md). This node gives receipts, counts those for its own hook, and closes an
 * epoch when the rules are to change.
 */
export class Receipts {
  readonly #d: Deps;
  readonly #receipting: Receipting;
  readonly #count: ReceiptCount;
  readonly #waits = new Set<() => void>();
  readonly #recent: Hash[] = [];
  readonly #patience = new HookPatience();
  #patienceEnds: NodeJS.Timeout | undefined;
  #isPublishing = false;
  #renewedMs = -Infinity;
  #isStopped = false;
  /** Whether everything allowed was in the log, as the last question and the next one find out. */
  #answer: Promise<boolean> = Promise.resolve(true);
  #nextAnswer: Promise<boolean> | undefined;

  constructor(deps: Deps) {
    this.#d = deps;
    const { chain, self, app, mempool, list, memory, submitter, verify } = deps;
    this.#receipting = new Receipting({
      self,
      app,
      height: () => app.info().height,
      mempool,
      list,
      mayGive: (epoch) => !this.#isStopped && memory.knows(epoch) && deps.takesPart(),
      send: (...receipt) => this.#send(...receipt),
      fatal: (error) => (this.#isStopped ? undefined : deps.fatal(error)),
    });
    const answering = {
      awaitsReceipts: (tx: Hash) => submitter.awaitsReceipts(tx),
      receipted: (tx: Hash) => {
        this.#patience.receipted(tx);
        submitter.receipted(tx);
      },
    };
    const onLost = (tx: Hash): void => deps.onLost([tx]);
    this.#count = new ReceiptCount({ chain, self, app, submitter: answering, verify, onLost });
    // The file may still have some that are in the log for long, and after a long absence nobody knows.
    const from = app.epoch()?.from ?? 0;
    list.take(({ untilHeight, epoch }) => untilHeight <= app.info().height || epoch < from);
    this.#restore();
  }

  get size(): number {
    return this.#d.list.changes.length + this.#count.size;
  }

  /** A transaction came into the mempool. */
  onTransaction(hash: Hash): void {
    if (this.#isStopped || this.#d.app.epoch() === null) return;
    this.#receipting.consider(hash);
    this.#recent.push(hash);
    this.#patienceEnds ??= setTimeout(() => this.#endPatience([]), this.#patience.ms);
  }

  /** `older`: transactions that came before the last call. */
  #endPatience(older: readonly Hash[]): void {
    const waiting = older.filter((hash) => this.#d.submitter.awaitsReceipts(hash));
    if (waiting.length > 0) this.#hurry(waiting);
    const recent = this.#recent.splice(0);
    this.#patienceEnds =
      recent.length === 0 ? undefined : setTimeout(() => this.#endPatience(recent), this.#patience.ms);
  }

  /** A frame of the `control` channel. Returns false if it breaks the protocol. */
  onFrame(from: ValidatorId, frame: Uint8Array): boolean {
    const kind = new ByteReader(frame).u8();
    if (kind === kindHurry) this.#blockNow();
    else if (kind === kindReceipt) return this.#count.onReceipt(from, decodeReceipt(frame.subarray(1)));
    return kind === kindHurry;
  }

  /** A block is decided and durable here. */
  onCommitted(executed: ExecutedBlock): void {
    const { list, app } = this.#d;
    const recorded = executed.txs.map(({ hash }) => hash);
    list.recorded(recorded);
    this.#patience.recorded(recorded);
    this.#count.onCommitted(executed);
    const epoch = app.epoch();
    const { height } = executed.block.header;
    // Newer blocks may be executed, but not durable yet.
    if (epoch === null || epoch.from > height) return;
    list.begun(epoch.from);
    // The rest was not allowed: a quorum closed its epoch, and shares an honest validator with each quorum of receipts.
    for (const { txs } of list.take((change) => change.epoch < epoch.from))
      for (const { hash } of txs) this.#d.mempool.release(hash);
    const lost = list.take(({ untilHeight }) => untilHeight < height);
    if (lost.length > 0) this.#d.onLost(lost.flatMap(({ txs }) => txs.map(({ hash }) => hash)));
    this.#receipting.onCommitted();
    for (const look of [...this.#waits]) look();
    this.look();
  }

  /** Called each second too. */
  look(): void {
    const { app, list, memory, takesPart, self } = this.#d;
    this.#count.tidy();
    this.#restore();
    if (this.#isStopped || this.#isPublishing || !takesPart()) return;
    const epoch = app.epoch();
    this.#whileBusy(async () => {
      await memory.takesPart(epoch?.from ?? -1);
      if (epoch === null || !epoch.validators.includes(self)) return;
      const { from } = epoch;
      if (!memory.knows(from)) {
        if (epoch.closing === null && this.#d.now() > this.#renewedMs + renewAgainMs) {
          this.#renewedMs = this.#d.now();
          await this.#d.publish({ kind: 'epoch', epoch: from, act: 'renew' });
        }
        return;
      }
      const owesNothing = list.changes.length === 0 && this.#receipting.pending === 0;
      if (epoch.closing === null || epoch.closed.includes(self)) return;
      if (!owesNothing) return this.#blockNow();
      // Durable before it is said: after a crash this node still gives no receipts in this epoch.
      if (list.closedEpoch !== from) await list.close(from);
      await this.#d.publish({ kind: 'epoch', epoch: from, act: 'closed' });
    });
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#patienceEnds);
    for (const look of [...this.#waits]) look();
  }

  /** Answers a node that asks whether everything is in the log that this one owes now, with a height that has it. Throws NODE_NOT_READY. */
  async serve(): Promise<Uint8Array> {
    const { app, list, memory, takesPart } = this.#d;
    const epoch = app.epoch();
    if (epoch === null || !memory.knows(epoch.from) || !takesPart())
      throw new ChainError('NODE_NOT_READY', { reason: 'it does not know what it owes' });
    const owed = list.changes;
    if (owed.length > 0) this.#blockNow();
    const isSettled = await this.#until(() => !owed.some((change) => list.owes(change)), settleMs);
    if (!isSettled) throw new ChainError('NODE_NOT_READY', { reason: 'what it owes is not in the log yet' });
    return new ByteWriter().u64(app.info().height).finish();
  }

  /**
   * Resolves to true when every change that was allowed before the call is in a block here: a quorum of the epoch owes nothing of that time any more, and
   * shares an honest validator with each quorum of receipts. The next transaction of this node then comes after all of them.
   */
  async settled(limitMs = settleMs): Promise<boolean> {
    if (this.#d.app.epoch() === null) return true;
    // One question at a time. Those who call meanwhile share the next one, which begins after their call.
    this.#nextAnswer ??= this.#answer.then(() => {
      this.#nextAnswer = undefined;
      return (this.#answer = this.#askAll());
    });
    let isSettled: boolean | undefined;
    void this.#nextAnswer.then((found) => {
      isSettled = found;
      for (const look of [...this.#waits]) look();
    });
    await this.#until(() => isSettled !== undefined, Math.min(limitMs, settleMs));
    return isSettled === true;
  }

  #askAll(): Promise<boolean> {
    const { app, network, self } = this.#d;
    const epoch = app.epoch();
    if (epoch === null) return Promise.resolve(true);
    /** By height, so that a false one delays nobody longer than no answer. */
    const settled: number[] = [];
    const answers = epoch.validators.map(async (id) => {
      const answer = await (id === self ? this.serve() : network.request(id, 'settled', new Uint8Array(), settleMs));
      settled.push(new ByteReader(answer).u64());
      for (const look of [...this.#waits]) look();
    });
    for (const answer of answers) answer.catch(() => undefined);
    const here = (): number => settled.filter((height) => height <= app.info().height).length;
    return this.#until(() => isQuorum(here(), epoch.validators.length), settleMs);
  }

  #whileBusy(work: () => Promise<void>): void {
    this.#isPublishing = true;
    work()
      .catch((error: unknown) => (this.#isStopped ? undefined : this.#d.fatal(error)))
      .finally(() => (this.#isPublishing = false));
  }

  /** What is owed is never missing from the pool of this node, so it is in the next block that this node proposes, whatever others leave out. */
  #restore(): void {
    const { list, mempool, app } = this.#d;
    for (const { txs } of list.changes)
      for (const { hash, bytes } of txs) {
        if (mempool.isOwed(hash)) continue;
        const check = app.checkTx(bytes, Date.now());
        if (check.ok) {
          mempool.addOwed(check, bytes);
          this.#d.gossip.pushSoon(hash);
          this.#d.onHurried();
        }
        if (!check.ok && check.code === 'LEDGER_DUPLICATE') list.recorded([hash]);
      }
  }

  #send(epoch: number, txs: readonly Hash[], to: ReadonlySet<ValidatorId>): void {
    if (this.#isStopped) return;
    const { chain, vote, network, self } = this.#d;
    const receipt = { epoch, txs, signature: vote.sign(receiptBytes(chain, epoch, txs)) };
    const frame = new ByteWriter().u8(kindReceipt).bytes(encodeReceipt(receipt)).finish();
    for (const node of to) if (node !== self) network.send(node, 'control', frame);
    if (to.has(self)) this.#count.onReceipt(self, receipt);
  }

  #hurry(waiting: readonly Hash[]): void {
    if (this.#isStopped) return;
    this.#patience.ended(waiting);
    this.#blockNow();
    this.#d.network.broadcast('control', new Uint8Array([kindHurry]));
  }

  #blockNow(): void {
    this.#d.mempool.hurry();
    this.#d.onHurried();
  }

  /** False after this time. */
  #until(isSo: () => boolean, limitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (value: boolean): void => {
        clearTimeout(timer);
        this.#waits.delete(look);
        resolve(value);
      };
      const look = (): void => {
        if (isSo()) end(true);
        else if (this.#isStopped) end(false);
      };
      const timer = setTimeout(() => end(false), limitMs);
      this.#waits.add(look);
      look();
    });
  }
}
