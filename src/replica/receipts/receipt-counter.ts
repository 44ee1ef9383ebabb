import { isQuorum } from '../../math/quorum.ts';
import { whoCounts } from '../../modules/receipts/epoch.ts';
import type { ExecutedBlock } from '../../ports/application.ts';
import type { VerifyEd25519 } from '../../ports/crypto.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { Submitter } from '../pool/submitter.ts';
import { receiptBytes, type Receipt } from './receipt.ts';

/** Changes that were allowed by receipts and are not in a block yet; more than may be uncommitted. */
const allowedMax = 20_000;

interface Deps {
  readonly chain: Hash;
  readonly self: ValidatorId;
  readonly app: Pick<LedgerReader, 'epoch' | 'validators' | 'receiptKey'>;
  readonly submitter: Pick<Submitter, 'awaitsReceipts' | 'receipted'>;
  readonly verify: VerifyEd25519;
  /** A block did not admit a change that a quorum had receipted: this must never happen. */
  readonly onLost: (tx: Hash) => void;
}

/** Counts the receipts for the attestations of this node. */
export class ReceiptCounter {
  readonly #deps: Deps;
  readonly #counts = new Map<Hash, { readonly epoch: number; readonly by: Set<ValidatorId> }>();
  readonly #allowed = new Set<Hash>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#counts.size + this.#allowed.size;
  }

  /** It needs no signature, because nobody else sees it. */
  onOwnReceipt(epoch: number, txs: readonly Hash[]): void {
    this.onReceipt(this.#deps.self, { epoch, txs, signature: new Uint8Array() });
  }

  /** False if its signature proves that the sender is faulty. */
  onReceipt(from: ValidatorId, { epoch, txs, signature }: Receipt): boolean {
    const { chain, self, app, submitter, verify } = this.#deps;
    const present = app.epoch();
    const wanted = txs.filter((tx) => submitter.awaitsReceipts(tx));
    // Receipts count only in the epoch of this node's own state, with the validators of that epoch. Otherwise a block decides.
    if (wanted.length === 0 || present?.from !== epoch) return true;
    if (!whoCounts(present, app.validators()).members.includes(from)) return true;
    const key = app.receiptKey(from);
    const isSigned = from === self || (key !== undefined && verify(key, receiptBytes(chain, epoch, txs), signature));
    // A checkpoint key can be replaced within an epoch, so an honest peer may have signed with the last or the next one.
    if (!isSigned) return app.validators().some(({ checkpointKey }) => checkpointKey === key);
    for (const tx of wanted) {
      const known = this.#counts.get(tx);
      const by = known?.epoch === epoch ? known.by : new Set<ValidatorId>();
      this.#counts.set(tx, { epoch, by: by.add(from) });
      // A whole quorum must have stored the change, also after a replica has left.
      if (!isQuorum(by.size, present.validators.length)) continue;
      this.#counts.delete(tx);
      this.#allowed.add(tx);
      submitter.receipted(tx);
    }
    return true;
  }

  onCommitted({ decisions }: ExecutedBlock): void {
    for (const { tx, result } of decisions)
      if (this.#allowed.delete(tx) && result.decision !== 'ADMITTED') this.#deps.onLost(tx);
  }

  /** Called each second. */
  tidy(): void {
    for (const tx of this.#counts.keys()) if (!this.#deps.submitter.awaitsReceipts(tx)) this.#counts.delete(tx);
    for (const tx of this.#allowed) {
      if (this.#allowed.size <= allowedMax) return;
      this.#allowed.delete(tx);
    }
  }
}
