import type { Hash, PublicKeyHex, OrgId, ValidatorId, StateKey } from '../types/brand.ts';
import type { Validator, AppState } from '../types/chain.ts';
import type { CryptoBackend, Sha256, VerifyEd25519 } from '../ports/crypto.ts';
import type { ExecutedBlock } from '../ports/application.ts';
import type { Person } from '../governance/author.ts';
import type { Policy } from '../governance/policy.ts';
import type { ChainError } from '../errors/chain-error.ts';
import type { Proposal, Requirement } from '../modules/proposals/types.ts';
import type { Leaf } from '../types/leaf.ts';
import type { TxResult } from '../types/transaction.ts';
import type { DecodedTransaction } from '../ledger/transaction.ts';
import type { Documents, Expiring, ExpiringByHeight, ReadDocuments } from './documents.ts';
import type { ChangeHashes } from './change-hashes.ts';
import type { ConfigChanges, ConfigChange } from '../types/config-change.ts';

/** Constant during the life of an application. */
export interface Chain {
  readonly hash: Hash;
  /** Name of the log in checkpoints. */
  readonly origin: string;
  readonly sha256: Sha256;
  readonly verifyEd25519: VerifyEd25519;
  readonly verifySshsig: CryptoBackend['verifySshsig'];
  readonly verifyPasskey: CryptoBackend['verifyPasskey'];
  readonly verifyZip215: VerifyEd25519;
  readonly isRegistrableKey: (key: PublicKeyHex) => boolean;
  /** Throws unless the envelope is signed with this key; each signature is computed once. */
  readonly verifyTx: (tx: DecodedTransaction, key: PublicKeyHex) => void;
  readonly changeHashes: ChangeHashes;
  /** A proposal executes the configuration changes of all modules, and most of them import `proposals`. */
  readonly configKinds: ConfigKinds;
}

export type FailureDetails = Pick<Proposal, 'notReady'>;

/** Who votes on a change of the configuration: the committee, all voters, or the team that owns these policies. */
export type Deciders = 'committee' | 'everybody' | readonly Policy[];

/** Enough to say who decides. The plugin builds it from proven state, and so asks the same rules as the chain. */
export interface ChainView {
  readonly docs: ReadDocuments;
  readonly chain: Pick<Chain, 'sha256' | 'configKinds'>;
}

/** The same, for the rules that also depend on their version and on the time. */
export type ChainMoment = ChainView & Pick<Execution, 'appVersion' | 'timeMs'>;

/** The rules of one type of configuration change. No rule has a default: each is a decision. */
export interface ConfigKind<C> {
  /** As in `Kind`. */
  readonly since: number | ((change: C) => number);
  /** `at-once`: it concerns an emergency, for which the delay of the configuration would be too long. `after-handover`: also after that of the last validator set. */
  readonly comesIntoForce: 'after-delay' | 'at-once' | 'after-handover';
  /** `all`: the committee's usual rule. Otherwise these organisations have no vote on the proposal. */
  readonly voters: 'all' | { readonly except: (x: Execution, change: C) => readonly OrgId[] };
  /** Absent: the committee. */
  readonly decidedBy?: (x: ChainView, change: C, proposer: Person) => Deciders;
  /** For a kind that is alone in its proposal: all its requirements, in place of those that the other rules give. */
  readonly requirements?: (x: Execution, change: C) => readonly Requirement[];
  /** Organisations whose yes it needs besides the usual votes, because it can cost them money. */
  readonly requiredOrgs: 'none' | ((x: Execution, change: C) => readonly OrgId[]);
  /** For a ratification: the members (`ORG/NAME`) who may have made the changes. See `partyTerms`. */
  readonly suspected?: (x: Execution, change: C) => readonly string[];
  /** Whether it must be the only change of its proposal. */
  readonly isAlone: boolean;
  /** Applies it if the current version is the one that was voted on (compare-and-swap). Throws GOVERNANCE_CONFIG_CONFLICT, GOVERNANCE_CONFIG_INVALID. */
  readonly apply: (x: Execution, change: C, proposal: number) => void;
  /** What a FAILED proposal keeps of an error of `apply`, besides its code. */
  readonly failureDetails?: (error: ChainError) => FailureDetails;
}

export type ConfigKinds = { readonly [T in keyof ConfigChanges]: ConfigKind<ConfigChanges[T]> };

export const configKindOf = (kinds: ConfigKinds, { type }: ConfigChange): ConfigKind<ConfigChange> =>
  kinds[type] as ConfigKind<ConfigChange>;

/** What is only known after a block: its state, and the validators that took part in it. */
export interface LastBlockFacts {
  readonly state: AppState;
  readonly seen: readonly ValidatorId[];
}

/** One block in execution. Handlers read and write only through this object. */
export interface Execution {
  readonly chain: Chain;
  readonly docs: Documents;
  readonly height: number;
  /** The rules of this block. */
  readonly appVersion: number;
  /** Block time, milliseconds. */
  readonly timeMs: number;
  readonly validators: readonly Validator[];
  /** Size of the log before this block. */
  readonly logSize: number;
  /** Policies in force, compiled; refreshed when one changes. */
  policies: readonly Policy[] | undefined;
  /** Proposals that other parts of the node must check again. The change of one of them may have been undone. */
  readonly changedProposals: Set<number>;
  readonly decisions: ExecutedBlock['decisions'][number][];
  /** Scheduled transitions that ran at the start of this block: a tick may request these. */
  readonly ranDue: Set<string>;
  /** Proposals that left the state at the start of this block. */
  readonly retired: number[];
  /** Expiring keys that this block wrote. */
  readonly expiring: (
    | (Expiring & { readonly key: StateKey<Partial<Expiring>> })
    | (ExpiringByHeight & { readonly key: StateKey<Partial<ExpiringByHeight>> })
  )[];
}

/** The result of a handler whose transaction had an effect. */
export interface Outcome {
  readonly result: TxResult;
  readonly prev: Leaf['prev'];
}

/**
 * Runs `body`. If it throws, everything that it did is undone, in the state and in this object. A proposer leaves out
 * failed transactions, so other nodes never see them: any trace of one would make their states differ.
 */
export function attempt<T>(x: Execution, body: () => T): T {
  const expiring = x.expiring.length;
  const decisions = x.decisions.length;
  try {
    return x.docs.atomically(body);
  } catch (error) {
    x.expiring.length = expiring;
    x.decisions.length = decisions;
    x.policies = undefined;
    throw error;
  }
}

export const NO_PREV = { object: null, namespace: null } as const;

export function done(proposal: number | null = null): Outcome {
  return { result: txResult('DONE', 'OK', { proposal }), prev: NO_PREV };
}

export function txResult(decision: TxResult['decision'], code: string, more: Partial<TxResult> = {}): TxResult {
  return {
    decision,
    code,
    proposal: null,
    witnesses: [],
    binding: null,
    original: null,
    ...more,
  };
}
