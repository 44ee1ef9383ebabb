import type { OrgId, PublicKeyHex, LeafIndex } from '../types/brand.ts';
import type { ReadDocuments } from './documents.ts';
import type { Validator } from '../types/chain.ts';
import type { LastBlockFacts, ConfigKinds, Execution, Outcome } from './execution.ts';
import type { Lane } from '../ports/application.ts';
import type { DecodedTransaction } from '../ledger/transaction.ts';
import type { PayloadKind, Payloads } from '../types/transaction.ts';

/** Who signed a transaction, as the state has registered it. */
export interface TxSigner {
  readonly org: OrgId;
  readonly key: PublicKeyHex;
  /** The key of the directory or the page, a passkey, or a frozen key that is heard all the same. Its late and refused transactions get no record. */
  readonly isRestricted?: true;
}

export interface SignerRule<P> {
  /** The refusal of a member's transaction is recorded, so that it can be shown. That of a node only leaves it out of the block. */
  readonly isMember: boolean;
  /** Throws LEDGER_SIGNER_UNKNOWN, GOVERNANCE_KEY_FROZEN. */
  readonly find: (docs: ReadDocuments, validators: readonly Validator[], payload: P) => TxSigner;
}

/** What the mempool knows beyond the state. */
export interface MempoolCheck {
  readonly nowMs: number;
  readonly last: LastBlockFacts;
  /** Executes the transaction; nothing of it is kept. */
  readonly execute: () => void;
}

/** The rules of one kind of transaction. No field has a default: each is a decision. */
export interface Kind<P> {
  /**
   * The first version of the rules whose binaries can read it. No earlier block may contain it, not even as REFUSED or EXPIRED: these binaries would
   * stop.
   */
  readonly since: number | ((payload: P, configKinds: ConfigKinds) => number);
  readonly signer: SignerRule<P>;
  /** The reserved lane lets the committee act even under load. */
  readonly lane: Lane | ((payload: P) => Lane);
  /** All nodes send one like it at about the same time, so a proposer waits a moment for the others. */
  readonly isSentByAllNodes: boolean;
  /** Two transactions with the same natural key are the same act: the second is a duplicate if its bytes are identical, otherwise a conflict. */
  readonly naturalKey: (payload: P) => readonly (string | number)[] | 'transaction-hash';
  /** Throws unless the mempool should accept it. A block executes it again. */
  readonly check: 'execute' | ((x: Execution, payload: P, mempool: MempoolCheck) => void);
  /** Throws a ChainError if it is refused; then the caller undoes its writes. */
  readonly execute: (x: Execution, payload: P, leaf: LeafIndex, tx: DecodedTransaction) => Outcome;
}

export type Kinds = { readonly [K in PayloadKind]: Kind<Payloads[K]> };

/** By the first part of the id of a `Due`. */
export type DueRules = Readonly<Record<string, (x: Execution, ...idParts: string[]) => void>>;
