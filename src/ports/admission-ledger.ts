import type { BindingMode, ChangeAttestation, ChangeAttributes, AttestedChange } from '../types/change.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import type { UsedGrant } from '../types/grant.ts';
import type { Json } from '../types/json.ts';
import type {
  Brake,
  EndedBreakGlass,
  Holder,
  Obstacle,
  OpenBreakGlass,
  PlannedStop,
  TicketUse,
} from '../modules/emergency/types.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { ErrorCode } from '../errors/registry.ts';
import type { Progress } from '../types/progress.ts';

/** The state of the vote for one policy, as the state machine counts it. */
export interface Count {
  readonly policy: string;
  /** Organisations that the policy requires, and those that count as approving. */
  readonly approvals: number;
  readonly approvedBy: number;
  /** Required organisations that have not consented. */
  readonly missingOrgs: readonly OrgId[];
  readonly progress: Progress;
}

/** What a node without a quorum knows about the ways out. */
export interface Outage {
  /** Validators to which it is not connected. */
  readonly missing: readonly string[];
  /** Webhooks of the cluster that have only such nodes. */
  readonly missingHooks: readonly { readonly name: string; readonly orgs: readonly OrgId[] }[];
  /** It has an unused ticket of the user. */
  readonly hasTicket: boolean;
}

/** An unused approval for another change of the same object. */
export interface NearApproval {
  readonly proposal: number;
  /** Where the approved object and the requested one differ; absent if they could not be compared. */
  readonly paths?: readonly string[];
}

/** The proposal `lost` no longer counts for an object, because the change in record `leaf` came first. */
export interface LostRace {
  readonly lost: number;
  readonly leaf: number;
  /** The proposal of that change; null if it had none, or if the node did not find it. */
  readonly first: Proposal | null;
}

/** The result for the API server, before the webhook makes a message of it. */
export type AdmissionOutcome =
  | {
      readonly kind: 'admitted';
      /** Null if a quorum has receipted the change: one of the next blocks has its record. */
      readonly height: number | null;
      readonly leaf: number | null;
      readonly proposal: number | null;
      readonly tx: Hash;
      readonly byBreakGlass?: true;
    }
  | {
      readonly kind: 'refused';
      readonly code: ErrorCode;
      readonly proposal: Proposal | null;
      /** Of the proposal, by policy. */
      readonly counts: readonly Count[];
      /** An approval that waits for another change of the same object. */
      readonly otherApproved: number | null;
      /** Where that change differs from this one, if this node could compare them. */
      readonly differences?: NearApproval['paths'];
      /** The proposal for the same change before this one: its author must learn that it was rejected, or expired unused. */
      readonly previous?: Proposal | null;
      readonly lostRace?: LostRace | undefined;
      /** An organisation or a planned brake has stopped the change, although votes would admit it. */
      readonly brake?: Brake | PlannedStop | null;
      /** The change lacks votes, and this brake would stop it even with them. */
      readonly plannedStop?: PlannedStop | undefined;
      /** The mode of the digest that counts; null if no policy matches. */
      readonly binding: BindingMode | null;
      /** The latest time until which an earlier request reserves the approval (block time in milliseconds); null if none does. */
      readonly leaseMs: number | null;
      readonly height: number | null;
      readonly leaf: number | null;
    }
  /** Submitted, but without a decision in time. It may still be recorded until notAfterMs. */
  | { readonly kind: 'unknown'; readonly tx: Hash; readonly code: ErrorCode }
  /** Certainly not recorded, because it was not submitted, for example without a quorum. */
  | { readonly kind: 'unavailable'; readonly code: ErrorCode; readonly outage?: Outage }
  | { readonly kind: 'overloaded'; readonly code: ErrorCode }
  /** There is no quorum, and the user has made this ticket ready: it admits the change, unless it has a problem. */
  | { readonly kind: 'ticket'; readonly ticket: string; readonly problem: string | null };

export type Refused = Extract<AdmissionOutcome, { kind: 'refused' }>;

/** The member whose Kubernetes user sent a request. It only chooses the advice of a refusal. */
export interface Sender {
  readonly org: OrgId;
  readonly member: string;
  readonly isOnCall: boolean;
  /** Has the role member or proposer. */
  readonly mayPropose: boolean;
  /** The member's break-glass in this cluster, if it is open or has ended lately. */
  readonly breakGlass?: OwnBreakGlass | undefined;
  /** Why the member can neither open nor continue break-glass now. */
  readonly obstacle?: Obstacle | undefined;
  /** Why no break-glass of this member could admit the request: another team owns the namespace, or a policy allows none. */
  readonly outOfReach?: { readonly team: string; readonly onCall: readonly string[] } | { readonly policy: string };
}

export interface OwnBreakGlass extends Pick<OpenBreakGlass, 'incident' | 'usesLeft'> {
  readonly state: 'open' | EndedBreakGlass['cause'];
  readonly leftMs: number;
  /** Its incident has had all the changes that one may have. */
  readonly isAtLimit: boolean;
}

export type Evaluation =
  | { readonly kind: 'unmatched' }
  | { readonly kind: 'approved'; readonly proposal: number; readonly grant?: UsedGrant }
  /** This proposal has granted the user access for an incident. */
  | { readonly kind: 'access'; readonly proposal: number }
  /** It leads to a baseline. */
  | { readonly kind: 'adopted' }
  | { readonly kind: 'braked'; readonly brake: Brake | PlannedStop }
  /** The user has opened the break-glass of this holder. */
  | ({ readonly kind: 'emergency' } & Holder)
  | {
      readonly kind: 'needs-votes';
      readonly policies: readonly string[];
      readonly approvals: number;
      readonly proposal: Proposal | null;
      /** The proposal has its votes, but for a later time or another user. */
      readonly obstacle?: ErrorCode;
    };

/** A policy that only warns, and the votes that it would require. */
export interface Warned {
  readonly policy: string;
  readonly approvals: number;
  /** Whom it names, in words. */
  readonly approvers?: string;
}

/** The ledger, as the webhook uses it. */
export interface AdmissionLedger {
  /**
   * Stores the body, signs and submits the attestation, and waits for the decision until `deadlineMs` (epoch). Never rejects. `command` is the
   * command line that the body does not show: only voters on the change may read it.
   */
  decide(
    attestation: ChangeAttestation,
    body: Uint8Array,
    deadlineMs: number,
    command?: Json,
    imperative?: string,
  ): Promise<AdmissionOutcome>;
  /** Resolves to true when every block that was decided before the call is applied here, and to false if nobody knows after this time. */
  readBarrier(limitMs: number): Promise<boolean>;
  /** Resolves when the state here has the writes of this object that were allowed before the call, and after this time at the latest. */
  awaitEarlierWrites(object: ChangeAttributes, limitMs: number): Promise<void>;
  /** What the real request would get now. It records nothing. */
  evaluate(change: AttestedChange): Evaluation;
  /** Policies that only warn, and would match the change if they were enforced. */
  warnedBy(attributes: ChangeAttributes): readonly Warned[];
  /** A live proposal of somebody else that has yet to change the object of this request. */
  waitingProposal(attributes: ChangeAttributes): number | undefined;
  /** Whether the user of this request is a deployer of its object, which is governed. */
  isDeployer(attributes: ChangeAttributes): boolean;
  /** The applier of a proposal, or else the user who made it. */
  userOf(proposal: number): string | undefined;
  senderOf(attributes: ChangeAttributes): Sender | undefined;
  /** Then an answer names people without their organisation. */
  isOneCompany(): boolean;
  /** Whether it is a port-forward to the pod of one of the chain's nodes. */
  isNodeConnection?(attributes: ChangeAttributes): boolean;
  /** Key of the cluster with its id, or undefined while the node does not have it. Without it the node serves no webhook. */
  clusterKey(): { readonly keyId: Hash; readonly key: Uint8Array } | undefined;
  /** The version of the rules, which defines what is attested about a change. */
  appVersion(): number;
  /** Tells a user which tickets this node has, or makes one ready. */
  ticketAnswer?(user: string, use: TicketUse | null): string;
}

/** The chain cannot decide on a write of the open zone, which is admitted all the same. */
export interface Undecided {
  readonly kind: 'undecided';
  readonly code: ErrorCode;
}

/** The ledger, as the open route of the webhook uses it. */
export interface OpenZoneLedger {
  /** By the state of this node, whichever entry the API server has called. */
  contains(
    request: Pick<ChangeAttributes, 'operation' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name'> & {
      readonly user?: string;
    },
  ): boolean;
  /** As `AdmissionLedger.decide`, but spends no ticket. Undefined if a governed write has no outcome by the deadline. */
  decide(...change: Parameters<AdmissionLedger['decide']>): Promise<AdmissionOutcome | Undecided | undefined>;
}
