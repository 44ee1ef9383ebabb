import type { Hash, ValidatorId } from './brand.ts';
import type { Validator } from './chain.ts';
import type { TxResult } from './transaction.ts';

/** Index of the previous leaf of the same object and of the same namespace; null if there is none. */
export interface Prev {
  readonly object: number | null;
  readonly namespace: number | null;
}

/** The line of one transaction in the log: RFC 8785 bytes, hashed as SHA-256(0x00 || bytes). */
export interface Leaf {
  readonly v: 1;
  readonly height: number;
  readonly index: number;
  readonly result: TxResult;
  /**
   * A transaction about many objects has one for each entry, in `entries`. If the previous record is an earlier entry of the same transaction, it
   * names this leaf itself.
   */
  readonly prev: Prev & {
    readonly entries?: readonly Prev[];
    /** Only in a record that has a topic: see `src/ledger/topics.ts`. From app version 12 on. */
    readonly topic?: number | null;
  };
  readonly tx: {
    readonly payload: string;
    readonly payloadType: string;
    readonly signatures: readonly { readonly keyid: string; readonly sig: string }[];
  };
}

/** The last leaf of each block. */
export interface BlockLeaf {
  readonly v: 1;
  readonly block: {
    readonly height: number;
    readonly timeMs: number;
    readonly appVersion: number;
    /** State root before the block leaf is appended, which is after the transactions of the block. */
    readonly stateRoot: Hash;
    readonly validatorsHash: Hash;
    readonly nextValidatorsHash: Hash;
    readonly paramsHash: Hash;
    readonly previous: Hash;
    /** The complete next set if this block changed it, so that a proof of this leaf also proves the next set. */
    readonly nextValidators?: readonly Validator[] | undefined;
    /** Instead of `nextValidators`, for a set that is too large to be listed. */
    readonly validatorChanges?: ValidatorChanges | undefined;
  };
}

/** How a validator set differs from the one before it. */
export interface ValidatorChanges {
  /** Each replaces the validator with its id, or comes last if there is none. */
  readonly put: readonly Validator[];
  readonly removed: readonly ValidatorId[];
}
