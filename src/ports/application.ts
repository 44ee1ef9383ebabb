import type {
  AppState,
  Block,
  BlockHeader,
  ChainParams,
  Certificate,
  CometPosition,
  Validator,
} from '../types/chain.ts';
import type { Hash, Height, PublicKeyHex, ValidatorId } from '../types/brand.ts';
import type { TxResult } from '../types/transaction.ts';
import type { ErrorCode } from '../errors/registry.ts';
import type { SignedBytes } from './crypto.ts';
import type { BlockWrites } from './state.ts';

/** Lanes of a batch. `reserved` is for transactions of the committee and of the nodes, so that they work under load. */
export type Lane = 'reserved' | 'normal';

/** One of several equal witnesses that a decision needs; `witnesses` of them are not in the log yet. A hint for batching, never a rule. */
export interface PairHint {
  readonly key: Hash;
  readonly witnesses: number;
}

export type CheckResult =
  | {
      readonly ok: true;
      readonly hash: Hash;
      readonly org: string;
      /** The Kubernetes user who requested the change: users share the places of their organisation. '' for transactions of the node itself. */
      readonly user: string;
      readonly lane: Lane;
      readonly bytes: number;
      /** Until when it may stay in the mempool. */
      readonly notAfterMs: number;
      readonly pair: PairHint | null;
      /** The nodes of all organisations send one like it at about the same time. */
      readonly isOneOfMany?: boolean;
      /** It is about this epoch, and no block takes it afterwards. */
      readonly epoch?: number;
    }
  | { readonly ok: false; readonly code: ErrorCode; readonly message: string };

/** One executed transaction, as the node reports it to its submitter. */
export interface ExecutedTx {
  readonly hash: Hash;
  readonly leaf: number;
  readonly result: TxResult;
}

/** A block that was executed here. It is plain data, and has no effect until `commit`. */
export interface ExecutedBlock {
  readonly block: Block;
  readonly blockId: Hash;
  readonly state: AppState;
  readonly writes: BlockWrites;
  readonly txs: readonly ExecutedTx[];
  /**
   * Decisions of this block about changes with all their witnesses: the hash of each witness transaction (of this block or an earlier one), with the
   * result and its leaf.
   */
  readonly decisions: readonly { readonly tx: Hash; readonly leaf: number; readonly result: TxResult }[];
  /** Proposals that changed in this block. */
  readonly proposals: readonly number[];
  /** Validators of the next height, in order. */
  readonly nextValidators: readonly Validator[];
  /** The rules of the next height. */
  readonly nextAppVersion: number;
  readonly params: ChainParams;
}

export interface ProposeInput {
  readonly height: Height;
  readonly proposer: ValidatorId;
  /** Already max(clock, last + 1 ms). */
  readonly timeMs: number;
  readonly previous: Hash;
  readonly lastCertificate: Certificate | null;
  readonly lastCertificateHash: Hash;
  /** In the preferred order of the batch. The application drops those that cannot be used. */
  readonly txs: readonly Uint8Array[];
}

export interface ApplicationInfo {
  readonly height: Height;
  /** The rules of the next height. */
  readonly appVersion: number;
  readonly blockId: Hash;
  readonly timeMs: number;
  readonly state: AppState;
  /** Of the next height, in order. */
  readonly validators: readonly Validator[];
  /** Validators of `height`: the next block contains their certificate. */
  readonly lastValidators: readonly Validator[];
  /** Where CometBFT decides the next height; undefined if the embedded engine does. */
  readonly comet?: CometPosition | undefined;
  /** The same for `height`. */
  readonly lastComet?: CometPosition | undefined;
  readonly params: ChainParams;
}

/**
 * The interface between the ordering of blocks and the state machine, similar to ABCI 2.0. It is synchronous and deterministic, and another engine
 * could use the same object. A proposer leaves out invalid transactions. In a received block, anything invalid or a different app hash makes the
 * whole block invalid.
 */
/** A block that gets its transactions one at a time. Do not use it after a commit. */
export interface BlockInProgress {
  /** Executes the transaction. Undefined if it is not allowed in this block, or does not fit; then nothing of it remains. */
  add(tx: Uint8Array): ExecutedTx | undefined;
  /** Completes the block, in steps. Call it once. */
  seal(): Generator<void, ExecutedBlock, void>;
}

export interface Application {
  /** The largest transaction of a block. Default: TX_BYTES_MAX. */
  readonly txBytesMax?: number;
  info(): ApplicationInfo;
  /**
   * Whether the mempool should accept it: form, signature, expiry at `nowMs`, and the result if it were executed now. Caches the decoded transaction
   * by hash.
   */
  checkTx(tx: Uint8Array, nowMs: number): CheckResult;
  /**
   * The signature that must be verified for a block with this transaction, if the current state has the signer; null if it does not, or if the bytes
   * are no transaction. Caches the decoded transaction by hash.
   */
  signatureOf(tx: Uint8Array): SignedBytes | null;
  /** This process has just signed the transaction with this key, so the signature need not be verified here. */
  signedHere(tx: Uint8Array, key: PublicKeyHex): void;
  prepareProposal(input: ProposeInput): ExecutedBlock;
  /** The same, for a caller that pauses between the steps. It must not continue after a commit. */
  readonly prepareInSteps?: ((input: ProposeInput) => Generator<void, ExecutedBlock, void>) | undefined;
  /** The same, for a caller that does not have all transactions yet. */
  readonly beginBlock?: (terms: Omit<ProposeInput, 'txs'>) => BlockInProgress;
  /** Executes a received block. It does not check whether the block is in time, because that only matters for prevotes. */
  processProposal(
    block: Block,
  ):
    | { readonly ok: true; readonly executed: ExecutedBlock }
    | { readonly ok: false; readonly code: ErrorCode; readonly message: string };
  /** Makes an executed block the current state for reads and the next execution. Its writes are already in the database. */
  commit(executed: ExecutedBlock): void;
  headerOf(height: Height): BlockHeader | undefined;
  /** The rules that the committee has activated and this binary does not know, so that it can execute no further block; null if it knows them. */
  outdated(): { readonly appVersion: number; readonly newest: number } | null;
}
