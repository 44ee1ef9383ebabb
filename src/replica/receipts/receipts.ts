import { ByteReader, ByteWriter } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { faultyMax } from '../../math/quorum.ts';
import type { Application, ExecutedBlock } from '../../ports/application.ts';
import type { Signer, VerifyEd25519 } from '../../ports/crypto.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { Hash, PublicKeyHex, ValidatorId } from '../../types/brand.ts';
import { whoCounts } from '../../modules/receipts/epoch.ts';
import type { Epoch, EpochPayload } from '../../modules/receipts/types.ts';
import type { Mempool } from '../pool/mempool.ts';
import type { Submitter } from '../pool/submitter.ts';
import type { TransactionGossip } from '../pool/transaction-gossip.ts';
import { ReceiptTimeout } from './receipt-timeout.ts';
import type { ReceiptCompleteness } from './completeness.ts';
import type { UncommittedReceipts } from './uncommitted-receipts.ts';
import { decodeReceipt, encodeReceipt, receiptBytes } from './receipt.ts';
import { ReceiptCounter } from './receipt-counter.ts';
import { ReceiptIssuer } from './receipt-issuer.ts';

const kindReceipt = 1;
const kindExpedite = 2;
/** After this time without a quorum of answers, the validators are asked again. */
const settleMs = 2_000;
/** How long a validator may take until all its receipts are committed. The next question covers newer receipts, so on a slow chain it would be late too. */
const answerMaxMs = 8_000;
const renewAgainMs = 60_000;

/** Whether a quorum has answered one question by now. */
type IsAnswered = () => boolean;

interface Deps {
  readonly chain: Hash;
  readonly self: ValidatorId;
  /** Undefined if this node does not have the private key. */
  readonly signer: (key: PublicKeyHex) => Signer | undefined;
  readonly verify: VerifyEd25519;
  readonly app: Application & LedgerReader;
  readonly mempool: Mempool;
  readonly gossip: Pick<TransactionGossip, 'pushSoon'>;
  readonly network: Pick<PeerNetwork, 'send' | 'broadcast' | 'request' | 'connected'>;
  readonly submitter: Submitter;
  readonly list: UncommittedReceipts;
  readonly completeness: ReceiptCompleteness;
  /** Whether this node signs at its present height and is not behind. */
  readonly isParticipating: () => boolean;
  /** Submits a transaction of this node, and resolves when it is in a block, or will not be. */
  readonly publish: (content: Pick<EpochPayload, 'kind' | 'epoch' | 'act'>) => Promise<unknown>;
  /** Changes that were allowed and are not in the log. */
  readonly onLost: (txs: readonly Hash[]) => void;
  /** The mempool may need a block earlier than before. */
  readonly onBlockNeeded: () => void;
  readonly fatal: (error: unknown) => void;
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
}

/**
 * Lets hooks answer before a block for changes that no policy holds back (README.md). This node gives receipts, counts those for its own hook, and closes an
 * epoch when the rules are to change.
 */
export class Receipts {
  readonly #deps: Deps;
  readonly #issuer: ReceiptIssuer;
  readonly #counter: ReceiptCounter;
  readonly #waiters = new Set<() => void>();
  readonly #recent: Hash[] = [];
  readonly #timeout = new ReceiptTimeout();
  #timeoutTimer: NodeJS.Timeout | undefined;
  #isPublishing = false;
  #renewedMs = -Infinity;
  #isStopped = false;
  /** Whether everything allowed was in the log, as the last question and the next one find out. */
  #answer: Promise<IsAnswered> = Promise.resolve(() => true);
  #nextAnswer: Promise<IsAnswered> | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    const { chain, self, app, mempool, list, submitter, verify } = deps;
    this.#issuer = new ReceiptIssuer({
      self,
      app,
      height: () => app.info().height,
      mempool,
      list,
      mayIssue: (epoch) => !this.#isStopped && this.#canVouchFor(epoch) && deps.isParticipating(),
      send: (...receipt) => this.#send(...receipt),
      fatal: (error) => (this.#isStopped ? undefined : deps.fatal(error)),
    });
    const answering = {
      awaitsReceipts: (tx: Hash) => submitter.awaitsReceipts(tx),
      receipted: (tx: Hash) => {
        this.#timeout.receipted(tx);
        submitter.receipted(tx);
      },
    };
    const onLost = (tx: Hash): void => deps.onLost([tx]);
    this.#counter = new ReceiptCounter({ chain, self, app, submitter: answering, verify, onLost });
    // The file may still have some that are in the log for long, and after a long absence nobody knows.
    const from = app.epoch()?.from ?? 0;
    list.take(({ untilHeight, epoch }) => untilHeight <= app.info().height || epoch < from);
    this.#restore();
  }

  get size(): number {
    return this.#deps.list.changes.length + this.#counter.size;
  }

  /** Whether this node is a validator of the epoch, and has forgotten its receipts. */
  get hasForgotten(): boolean {
    const epoch = this.#deps.app.epoch();
    return epoch !== null && this.#countsIn(epoch) && !this.#canVouchFor(epoch.from);
  }

  /** A transaction came into the mempool. */
  onTransaction(hash: Hash): void {
    if (this.#isStopped || this.#deps.app.epoch() === null) return;
    this.#issuer.consider(hash);
    this.#recent.push(hash);
    this.#timeoutTimer ??= setTimeout(() => this.#onTimeout([]), this.#timeout.ms);
  }

  /** `older`: transactions that came before the last call. */
  #onTimeout(older: readonly Hash[]): void {
    const waiting = older.filter((hash) => this.#deps.submitter.awaitsReceipts(hash));
    if (waiting.length > 0) this.#expedite(waiting);
    const recent = this.#recent.splice(0);
    this.#timeoutTimer = recent.length === 0 ? undefined : setTimeout(() => this.#onTimeout(recent), this.#timeout.ms);
  }

  /** A frame of the `control` channel. Returns false if it breaks the protocol. */
  onFrame(from: ValidatorId, frame: Uint8Array): boolean {
    const kind = new ByteReader(frame).u8();
    if (kind === kindExpedite) this.#requestBlock();
    else if (kind === kindReceipt) return this.#counter.onReceipt(from, decodeReceipt(frame.subarray(1)));
    return kind === kindExpedite;
  }

  /** A block is decided and durable here. */
  onCommitted(executed: ExecutedBlock): void {
    const { list, app } = this.#deps;
    const recorded = executed.txs.map(({ hash }) => hash);
    list.recorded(recorded);
    this.#timeout.recorded(recorded);
    this.#counter.onCommitted(executed);
    const epoch = app.epoch();
    const { height } = executed.block.header;
    // Newer blocks may be executed, but not durable yet.
    if (epoch === null || epoch.from > height) return;
    list.begun(epoch.from);
    // The rest was not allowed: a quorum closed its epoch, and shares an honest validator with each quorum of receipts.
    for (const { txs } of list.take((change) => change.epoch < epoch.from))
      for (const { hash } of txs) this.#deps.mempool.unpin(hash);
    const lost = list.take(({ untilHeight }) => untilHeight < height);
    if (lost.length > 0) this.#deps.onLost(lost.flatMap(({ txs }) => txs.map(({ hash }) => hash)));
    this.#issuer.onCommitted();
    for (const check of [...this.#waiters]) check();
    this.check();
  }

  /** Called each second too. */
  check(): void {
    const { app, list, completeness, isParticipating, self } = this.#deps;
    this.#counter.tidy();
    this.#restore();
    if (this.#isStopped || this.#isPublishing || !isParticipating()) return;
    const epoch = app.epoch();
    this.#whileBusy(async () => {
      await completeness.isParticipating(epoch?.from ?? -1);
      if (epoch === null || !this.#countsIn(epoch)) return;
      const { from } = epoch;
      if (!this.#canVouchFor(from)) {
        if (epoch.closing === null && this.#deps.now() > this.#renewedMs + renewAgainMs) {
          this.#renewedMs = this.#deps.now();
          await this.#deps.publish({ kind: 'epoch', epoch: from, act: 'renew' });
        }
        return;
      }
      const isDrained = list.changes.length === 0 && this.#issuer.pending === 0;
      if (epoch.closing === null || epoch.closed.includes(self)) return;
      if (!isDrained) return this.#requestBlock();
      // Durable before it is said: after a crash this node still gives no receipts in this epoch.
      if (list.closedEpoch !== from) await list.close(from);
      await this.#deps.publish({ kind: 'epoch', epoch: from, act: 'closed' });
    });
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timeoutTimer);
    for (const check of [...this.#waiters]) check();
  }

  /** Answers a node that asks whether all present receipts of this one are committed, with a height that has them. Throws NODE_NOT_READY. */
  async serve(): Promise<Uint8Array> {
    const { app, list, isParticipating } = this.#deps;
    const epoch = app.epoch();
    if (epoch === null || !this.#canVouchFor(epoch.from) || !isParticipating())
      throw new ChainError('NODE_NOT_READY', { reason: 'its list of uncommitted receipts may be incomplete' });
    const uncommitted = list.changes;
    if (uncommitted.length > 0) this.#requestBlock();
    const isSettled = await this.#until(() => !uncommitted.some((change) => list.contains(change)), answerMaxMs);
    if (!isSettled) throw new ChainError('NODE_NOT_READY', { reason: 'its receipts are not committed yet' });
    return new ByteWriter().u64(app.info().height).finish();
  }

  /**
   * Resolves to true when every change that was allowed before the call is in a block here: a quorum of the epoch has no uncommitted receipt of that time, and
   * shares an honest validator with each quorum of receipts. The next transaction of this node then comes after all of them.
   */
  async settled(limitMs = settleMs): Promise<boolean> {
    if (this.#deps.app.epoch() === null) return true;
    const questions: IsAnswered[] = [];
    const isSettled = (): boolean => questions.some((isAnswered) => isAnswered());
    const call = { isOver: false };
    // A block can take longer than one question lasts, as when its proposer is down.
    const ask = async (): Promise<void> => {
      while (!isSettled() && !call.isOver && !this.#isStopped) questions.push(await this.#nextQuestion());
      for (const check of [...this.#waiters]) check();
    };
    void ask();
    const wasSettled = await this.#until(isSettled, limitMs);
    call.isOver = true;
    return wasSettled || isSettled();
  }

  /** One new question at a time. Those who call meanwhile share the next one, which begins after their call. */
  #nextQuestion(): Promise<IsAnswered> {
    return (this.#nextAnswer ??= this.#answer.then(() => {
      this.#nextAnswer = undefined;
      return (this.#answer = this.#askAll());
    }));
  }

  async #askAll(): Promise<IsAnswered> {
    const { app, network, self } = this.#deps;
    const epoch = app.epoch();
    if (epoch === null) return () => true;
    /** By height, so that a false one delays nobody longer than no answer. */
    const heights = new Map<ValidatorId, number>();
    const answers = whoCounts(epoch, app.validators()).members.map(async (id) => {
      const answer = await (id === self ? this.serve() : network.request(id, 'settled', new Uint8Array(), answerMaxMs));
      heights.set(id, new ByteReader(answer).u64());
      for (const check of [...this.#waiters]) check();
    });
    for (const answer of answers) answer.catch(() => undefined);
    // A replica may leave, or the epoch may end, before the answers come. The changes of an epoch that has ended are all in the log.
    const isAnswered = (): boolean => {
      const { members, needed } = whoCounts(app.epoch() ?? epoch, app.validators());
      return members.filter((id) => (heights.get(id) ?? Infinity) <= app.info().height).length >= needed;
    };
    // A new epoch may have validators that were not asked.
    await this.#until(() => isAnswered() || app.epoch()?.from !== epoch.from, settleMs);
    return isAnswered;
  }

  #countsIn(epoch: Epoch): boolean {
    const { app, self } = this.#deps;
    return whoCounts(epoch, app.validators()).members.includes(self);
  }

  /**
   * Whether this node may give receipts in this epoch, report them as committed, and close it. Where a quorum is all validators, a lost list does not
   * matter: each other list has every allowed change, and no quorum could form without this node.
   */
  #canVouchFor(from: number): boolean {
    const { app, completeness } = this.#deps;
    if (completeness.isCompleteIn(from)) return true;
    const epoch = app.epoch();
    return epoch?.from === from && faultyMax(epoch.validators.length) === 0;
  }

  #whileBusy(work: () => Promise<void>): void {
    this.#isPublishing = true;
    work()
      .catch((error: unknown) => (this.#isStopped ? undefined : this.#deps.fatal(error)))
      .finally(() => (this.#isPublishing = false));
  }

  /** A receipted change is never missing from the pool of this node, so it is in the next block that this node proposes, whatever others leave out. */
  #restore(): void {
    const { list, mempool, app } = this.#deps;
    for (const { txs } of list.changes)
      for (const { hash, bytes } of txs) {
        if (mempool.isPinned(hash)) continue;
        const check = app.checkTx(bytes, Date.now());
        if (check.ok) {
          mempool.addPinned(check, bytes);
          this.#deps.gossip.pushSoon(hash);
          this.#deps.onBlockNeeded();
        }
        if (!check.ok && check.code === 'LEDGER_DUPLICATE') list.recorded([hash]);
      }
  }

  #send(epoch: number, txs: readonly Hash[], to: ReadonlySet<ValidatorId>): void {
    if (this.#isStopped) return;
    const { chain, app, network, self } = this.#deps;
    const key = app.receiptKey(self);
    const signer = key && this.#deps.signer(key);
    // After a move to another engine, the key of the present epoch is not that of an earlier one.
    if (signer === undefined || app.epoch()?.from !== epoch) return;
    if (to.has(self)) this.#counter.onOwnReceipt(epoch, txs);
    const others = [...to].filter((node) => node !== self);
    if (others.length === 0) return;
    const receipt = { epoch, txs, signature: signer.sign(receiptBytes(chain, epoch, txs)) };
    const frame = new ByteWriter().u8(kindReceipt).bytes(encodeReceipt(receipt)).finish();
    for (const node of others) network.send(node, 'control', frame);
  }

  #expedite(waiting: readonly Hash[]): void {
    if (this.#isStopped) return;
    this.#timeout.ended(waiting);
    this.#requestBlock();
    this.#deps.network.broadcast('control', new Uint8Array([kindExpedite]));
  }

  #requestBlock(): void {
    this.#deps.mempool.expedite();
    this.#deps.onBlockNeeded();
  }

  /** False after this time. */
  #until(condition: () => boolean, limitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (value: boolean): void => {
        clearTimeout(timer);
        this.#waiters.delete(check);
        resolve(value);
      };
      const check = (): void => {
        if (condition()) end(true);
        else if (this.#isStopped) end(false);
      };
      const timer = setTimeout(() => end(false), limitMs);
      this.#waiters.add(check);
      check();
    });
  }
}
