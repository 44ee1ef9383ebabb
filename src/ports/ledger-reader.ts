import type {
  ChainParams,
  ClusterRecord,
  CometPosition,
  Joiner,
  Replicas,
  Organisation,
  Validator,
  ValidatorSet,
} from '../types/chain.ts';
import type { CometNode, EnginePeriod } from '../modules/engine/types.ts';
import type { Epoch } from '../modules/receipts/types.ts';
import type { ChangeAttestation, BindingMode, ChangeAttributes, AttestedChange } from '../types/change.ts';
import type { Hash, OrgId, PublicKeyHex, ValidatorId } from '../types/brand.ts';
import type { Brake, PlannedStop, TicketRequest, TicketUse } from '../modules/emergency/types.ts';
import type { ChangeUse, Proposal, ProposalDetails } from '../modules/proposals/types.ts';
import type { SpoolHead, SpoolTotals } from '../modules/admission/types.ts';
import type { PayloadKind, TxResult } from '../types/transaction.ts';
import type { ErrorCode } from '../errors/registry.ts';
import type { Count, Evaluation, LostRace, Sender, Warned } from './admission-ledger.ts';
import type { Policy } from '../types/policy.ts';
import type { Terms } from '../types/grant.ts';

/** An attestation of a change that no policy matches. */
export interface Receiptable {
  readonly epoch: number;
  readonly node: ValidatorId;
  readonly hook: string;
  /** Number of webhooks of the cluster: one equal attestation of each is needed. */
  readonly hooks: number;
  readonly pair: Hash;
  readonly cluster: string;
  readonly user: string;
  /** The block that it names. Until this block is executed here, its node can still replace the key that counts for it. */
  readonly height: number;
  /** The last block that may contain it. */
  readonly untilHeight: number;
}

/**
 * What the gate would answer to a request that arrived now. They go by the time that its block would have, not by that of the last block, and by the
 * state after the deadlines that have passed in between. They write nothing.
 */
export interface Predictions {
  evaluate(change: AttestedChange): Evaluation;
  /** Policies that only warn, and would match the change if they were enforced. */
  warnedBy(attributes: ChangeAttributes): readonly Warned[];
  /** A live proposal of somebody else that has yet to change the object of this request. */
  waitingProposal(attributes: ChangeAttributes): number | undefined;
  isDeployer(attributes: ChangeAttributes): boolean;
  userOf(proposal: number): string | undefined;
  senderOf(attributes: ChangeAttributes): Sender | undefined;
  isOneCompany(): boolean;
  /**
   * The answer to a repeated refusal, without a transaction: there is an open proposal, a standing rejection, or an approval for a later time or another
   * user, for exactly this change, and `code` says what it lacks. Null if a transaction could change anything.
   */
  refusedOpenProposal(
    change: AttestedChange,
  ): { readonly code: ErrorCode; readonly proposal: Proposal; readonly binding: BindingMode } | null;
  /** Whether people have done their part for this change, and it lacks only a report that nodes send by themselves. */
  awaitsReport(change: AttestedChange): boolean;
  /** The brake that stops this change, which votes would admit; null if none does. */
  brakeOn(change: AttestedChange): Brake | PlannedStop | null;
  /** The planned brake that would stop this change if a proposal with these terms were approved now. */
  plannedStop(attributes: ChangeAttributes, terms: Terms | undefined): PlannedStop | undefined;
  /** The newest approval that can still be used for such an operation on this object, with any change; null if there is none. */
  approvedFor(attributes: ChangeAttributes): number | null;
  /** For a refused request: the sender's proposal, or `previous`, that another change of this object has overtaken. */
  lostRace(attributes: ChangeAttributes, previous?: number): LostRace | undefined;
  /** The latest time until which an earlier request reserves the approval of this change (milliseconds); null if none does. */
  leaseOf(change: AttestedChange): number | null;
}

/** Synchronous reads of the committed state. All reads in one turn of the event loop belong to one state. */
export interface LedgerReader extends Predictions {
  readonly genesisHash: Hash;
  /** Names of the tickets that the node of an organisation has for a user. */
  ticketsFor(request: TicketRequest): readonly string[];
  /** Why that node may not admit a change with a ticket now, or may not make it ready; undefined if it may. */
  ticketProblem(request: TicketRequest, use: TicketUse, change?: ChangeAttributes): string | undefined;
  /** Computed from everything that is equal in the attestations of all witnesses of a change. */
  pairHash(attestation: ChangeAttestation): Hash;
  /** Organisations whose attestation of this change is in the log and waits for that of another webhook. */
  waitingOrgs(pair: Hash, nowMs: number): readonly OrgId[];
  proposal(id: number): Proposal | undefined;
  /** The current state of the vote, by policy. */
  countsOf(proposal: Proposal): readonly Count[];
  /** The previous proposal for the same change, while it is in the state. */
  previousProposal(proposal: Proposal): Proposal | null;
  /** Approved digests of the changes of a proposal, in order. */
  digestsOf(id: number): readonly Hash[];
  /** The use of one change; undefined while it is not in use. */
  use(id: number, index: number): ChangeUse | undefined;
  /** Checks that the body of a proposal matches the chain, under the current policies. Throws GOVERNANCE_DETAILS. */
  checkDetails(proposal: Proposal, details: ProposalDetails): void;
  /** The body of an open proposal, if the state has it, because several refused changes created it. */
  gatheredDetails(id: number): ProposalDetails | undefined;
  /** True if a vote has erased this body. */
  isErased(body: Hash): boolean;
  /** How many brakes, break-glasses and accesses are in effect, and how many uses of a break-glass wait for a decision, or have waited too long. */
  emergencies(): Readonly<Record<'brake' | 'breakglass' | 'access' | 'ratification' | 'overdue', number>>;
  /** For each organisation, when the oldest vote began that still needs its ballot; null if none does. */
  askedSince(): ReadonlyMap<OrgId, number | null>;
  /** Proposals that can still change, oldest first. */
  liveProposals(): readonly Proposal[];
  stateGet(key: string): Uint8Array | undefined;
  /** Proven against the state root of the last block. Only after the first block. */
  prove(key: string): { readonly bucket: Uint8Array; readonly siblings: readonly Uint8Array[] };
  /** Hashes of the 65,536 buckets of the state after the last block, 32 bytes each, as a copy. Only after the first block. */
  bucketHashes(): Uint8Array;
  /** The next change that happens only because of time. A node whose clock has passed it submits a tick. */
  nextDue(): { readonly dueMs: number; readonly id: string } | null;
  /** Kind of a transaction. Throws an error with the reason if it is none. */
  kindOf(tx: Uint8Array): PayloadKind;
  /** The earlier result of an identical transaction, as long as its natural key is stored. */
  recordedTx(tx: Uint8Array): { readonly leaf: number; readonly result: TxResult } | undefined;
  validators(): readonly Validator[];
  /** The validators of a height, up to the next one; empty below 1. */
  validatorsAt(height: number): readonly Validator[];
  /** The newest set. */
  validatorSet(): ValidatorSet;
  validatorSetNumber(n: number): ValidatorSet | undefined;
  /** Admitted by a vote, but not validators yet. */
  joiners(): readonly Joiner[];
  /** Undefined if the chain never had replicas. */
  replicas(): Replicas | undefined;
  /** Oldest first. The last one decides the next height. */
  enginePeriods(): readonly EnginePeriod[];
  /** For any height up to the next one; undefined if the embedded engine decides it. */
  cometAt(height: number): CometPosition | undefined;
  /** The set that votes at a height of CometBFT; undefined if that period does not exist, or began later. */
  setAtComet(position: CometPosition): ValidatorSet | undefined;
  /** What validators and joiners have reported. Their ids are not proven, and may repeat. */
  cometNodes(): ReadonlyMap<ValidatorId, CometNode>;
  /** The key whose receipts count now. On CometBFT it is the checkpoint key, because a remote signer signs only votes. A move ends the epoch. */
  receiptKey(validator: ValidatorId): PublicKeyHex | undefined;
  /** Null on a chain without receipts. */
  epoch(): Epoch | null;
  /** For an attestation that the mempool accepted: null if only a block can decide the change. */
  receiptable(tx: Uint8Array): Receiptable | null;
  params(): ChainParams;
  /** The policies in force. It is the same list until one of them changes. */
  policies(): readonly Policy[];
  organisation(name: OrgId): Organisation | undefined;
  cluster(name: string): ClusterRecord | undefined;
  clusterKeyId(cluster: string): Hash | undefined;
  /** Last observation sequence of a node for a cluster; -1 if there is none. */
  observationSequence(cluster: string, node: string): number;
  /** The position of a node's spool in the log; undefined before its first entry. */
  spoolHead(node: string, spool: string): SpoolHead | undefined;
  spoolTotals(node: string): SpoolTotals | undefined;
}
