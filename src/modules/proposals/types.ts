import type { BindingMode, ChangeAttributes, Commitments, PerBinding, ResultParts } from '../../types/change.ts';
import type { ClusterId, Hash, LeafIndex, OrgId } from '../../types/brand.ts';
import type { ApproverGroup, Team } from '../../types/chain.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { FollowUpGrant, GrantList, Terms } from '../../types/grant.ts';
import type { MemberPayload, NodePayload } from '../../types/payload-base.ts';

/** One change in its canonical form. The body of a proposal lists these; the chain only has their digests. */
export interface ProposedChange {
  readonly attributes: ChangeAttributes;
  readonly commitment: Commitments;
  readonly digest: PerBinding;
  readonly bodyHash: Hash;
  readonly keyId: Hash;
}

/** What the voters see of a change that leads from an old object to a result: its commitments. */
export interface Review {
  /** Its position in the proposal. */
  readonly change: number;
  /** See `objectHash`. */
  readonly object: Hash;
  readonly base: Hash;
  readonly result: Hash;
  /** Absent for a deletion. */
  readonly delta?: Hash;
}

/** The object of one change, which its digest does not show. From app version 8 on. */
export interface Target extends Pick<Review, 'change' | 'object'> {
  readonly namespace: string;
  /** What the change needs of the object: the reviewed base of a result, its absence, its existence, its exact state, or the old values at these paths (`pathsHash`). */
  readonly needs: 'base' | 'absence' | 'existence' | 'state' | Hash;
  /** It creates a ConfigMap or Secret that is named after its content, and so serves only the other changes. */
  readonly generated?: true;
}

/** Reviews for which the transaction of their proposal has no room. Natural key (org, member, nonce). From app version 7 on. */
export interface ReviewsPayload extends MemberPayload {
  readonly kind: 'reviews';
  readonly nonce: string;
  readonly reviews: readonly Review[];
}

/** Where a proposal comes from, such as a pull request. Only its proposer says so. From app version 9 on. */
export interface ProposalSource {
  readonly url: string;
  readonly commit?: string;
}

/** Created by `kubectl chain propose`; signed by the key of a member. Natural key (org, member, nonce). */
export interface ProposalPayload extends MemberPayload {
  readonly kind: 'proposal';
  readonly nonce: string;
  readonly reason: string;
  readonly source?: ProposalSource;
  /** 1 to 500 changes of one cluster, or configuration changes that are executed together. Exactly one of `digests` and `config` is non-empty. */
  readonly cluster: ClusterId | '';
  /** Hash of the body that describes the changes (details.ts). Empty for a configuration, like title, digests and policies. */
  readonly details: Hash | '';
  /** The first change in words, so that a list of proposals needs no bodies. Every node with the body checks it, and so does every voter. */
  readonly title: string;
  /** The approved digest of each change, for its approval scope. */
  readonly digests: readonly Hash[];
  /**
   * Digests of the policies that match any of the changes, as the proposer states them. An approval is only valid for requests that match no other
   * policy, so a policy that was left out gives no advantage.
   */
  readonly policies: readonly Hash[];
  readonly config: readonly ConfigChange[];
  /**
   * Changes that another proposal contains, whose voters saw another object than there is now: this proposal replaces it
   * for them. The chain knows only digests, so the proposer shows what they are about. From app version 3 on.
   */
  readonly outdated?: readonly Omit<ResultParts, 'cluster'>[];
  /**
   * In the order of the changes; a hash stands for those of a `ReviewsPayload`. A result without a review is approved as a CREATE. From app version 7
   * on.
   */
  readonly reviews?: readonly (Review | Hash)[];
  /** Nobody checks them, because they admit nothing: they tell the chain when this proposal is overtaken. From app version 8 on. */
  readonly targets?: readonly Target[];
  /** As in `Proposal`. Nodes and voters compare it with the body. From app version 8 on. */
  readonly caller?: string;
  /** As in `Proposal`. Nodes and voters compute them again from the body. From app version 9 on. */
  readonly grants?: GrantList;
  /** The changes are the part of a release in one cluster. From app version 5 on. */
  readonly release?: {
    /** The parts in other clusters. The chain opens a proposal for each, with the next ids, and decides all together. */
    readonly also: readonly ReleasePart[];
    /** Proposals of earlier releases: what is left of them ends when this release is approved. */
    readonly replaces: readonly number[];
    /** Each part is the same Job, whose results are compared. */
    readonly task?: true;
  };
}

/** What differs between the proposals of one release. */
export type ReleasePart = Pick<
  ProposalPayload,
  'cluster' | 'details' | 'title' | 'digests' | 'policies' | 'outdated' | 'reviews' | 'targets' | 'grants'
>;

/** A node has the body of the proposal and those of all its changes, and has checked them. Natural key (node, proposal). */
export interface BodyHeldPayload extends NodePayload {
  readonly kind: 'body-held';
  readonly proposal: number;
  readonly details: Hash;
  /** For a proposal that refusals created: it may get more changes, and its node then repeats this report. From app version 3 on. */
  readonly gathered?: true;
}

export type ProposalState =
  'OPEN' | 'APPROVED' | 'REJECTED' | 'WITHDRAWN' | 'EXPIRED' | 'SUPERSEDED' | 'UNAVAILABLE' | 'EXECUTED' | 'FAILED';
export type ChangeState = 'OPEN' | 'READY' | 'RESERVED' | 'EXECUTED' | 'UNCERTAIN' | 'LAPSED' | 'REVOKED' | 'STALE';

/** One policy that must be satisfied. If several match, each must be. */
export interface Requirement {
  /** Policy name; `configuration` for the configuration of the chain. */
  readonly policy: string;
  readonly policyDigest: Hash;
  /** Organisations. It can be 0 only with `approvers`. */
  readonly approvals: number;
  /** People, each of whom counts for one group. From app version 8 on. */
  readonly approvers?: readonly ApproverGroup[];
  /** Only the committee of an organisation casts its vote. From app version 12 on, as is `team`. */
  readonly committee?: true;
  /** The owner of the policy. */
  readonly team?: string;
  readonly requiredOrgs: readonly OrgId[];
  readonly veto: readonly OrgId[];
  readonly excludeAuthor: 'org' | 'person' | 'none';
  /** A member must have signed the proposal or a claim; a Kubernetes user name is not enough. From app version 7 on. */
  readonly signedAuthor?: true;
  /** A pattern that the reason of the proposal must match. From app version 11 on. */
  readonly reason?: string;
  /** How many approvals may come from passkeys; the lowest of a proposal holds. From app version 12 on. */
  readonly passkeys?: number;
  /** Organisations that the proposal would remove: they do not count. */
  readonly excludedOrgs?: readonly OrgId[];
  /** The member (`ORG/NAME`) whom the proposal removes, demotes or gives another key. From app version 9 on, as are the next two. */
  readonly about?: string;
  /** Members who are a party to the vote, and have no ballot in it. */
  readonly recused?: readonly string[];
  /** Members of whom one may be a party, and who are too many to do without. Their organisation needs one more ballot. */
  readonly suspected?: readonly string[];
  readonly binding: BindingMode;
}

export interface Vote {
  readonly org: OrgId;
  readonly member: string;
  readonly choice: BallotChoice;
  readonly sequence: number;
  readonly reason: string;
  readonly atMs: number;
  readonly leaf: LeafIndex;
  /** It was signed on the page, by a passkey. From app version 12 on. */
  readonly passkey?: true;
  /** The ballot does not count: its key was frozen afterwards or, from app version 7 on, a vote took the key or the role away. */
  readonly frozen?: true;
}

/** A member has signed that it is an author: by proposing (sequence 0), or by a claim. */
export interface Claim {
  readonly org: OrgId;
  readonly member: string;
  readonly sequence: number;
  /** As for a ballot. The member still counts as an author, but has not consented. From app version 7 on. */
  readonly frozen?: true;
  /** Signed with the role `proposer`: it names an author, and is no consent. From app version 7 on. */
  readonly nonVoting?: true;
}

/** A comment as its proposal lists it. The text is in the log. */
export interface CommentEntry {
  /** Its number among all comments of the chain. */
  readonly id: number;
  readonly org: OrgId;
  readonly member: string;
  readonly atMs: number;
  readonly leaf: LeafIndex;
}

/** Under `comment/<id>`, for notifications, which read only the state. It leaves the state with its proposal. */
export interface CommentExcerpt extends Pick<CommentEntry, 'org' | 'member'> {
  readonly proposal: number;
  readonly excerpt: string;
}

/** The voters behind one name in `approvers`. A member who is named directly is a team of one. */
export interface RosterEntry extends Team {
  /** Those who left after the proposal was approved. They no longer count. */
  readonly former?: readonly string[];
}

/** The k-of-m rule of an organisation. */
export interface Threshold {
  readonly org: OrgId;
  readonly votesRequired: number;
  readonly voters: number;
}

/** An admitted request, and what observers have seen of it. */
export interface Attempt {
  /** Leaf of its admission. */
  readonly decision: LeafIndex;
  /** While RESERVED: block time at which its lease ends; else null. */
  readonly leaseMs: number | null;
  /** uid of its object. */
  readonly reservedUid: string;
  /** Organisations whose observers reported that it was stored, or that it was not. */
  readonly persistedBy: readonly OrgId[];
  readonly notPersistedBy: readonly OrgId[];
}

/**
 * The use of one approval, under `proposal/<id>/use/<index>`. The entry exists from the first reservation on, except while the approval is available.
 * So the admission of one change does not write a list of all.
 */
export interface ChangeUse extends Attempt {
  readonly state: Extract<ChangeState, 'RESERVED' | 'EXECUTED' | 'UNCERTAIN'>;
  /** State key of the reservations of its object. */
  readonly reservation: string;
  /** False once another change of the object was admitted: the reservation then allows no further review. */
  readonly reusable: boolean;
  /** The attribute of its last request. From app version 11 on. */
  readonly containers?: readonly string[];
  /** The last request, while only bystanders have sent one: see `takeover.ts`. From app version 10 on. */
  readonly bystander?: Pick<ChangeAttributes, 'user' | 'resourceVersion' | 'subresource' | 'generatedName'>;
  /** The bystander's request, after a deployer has taken over. It may have been stored too. */
  readonly displaced?: Attempt;
}

/** As stored in the state tree under `proposal/<id>`. Times are block times in milliseconds. */
export interface Proposal {
  readonly v: 1;
  readonly id: number;
  /** Number of this proposal among those with the same first digest, from 1. */
  readonly instance: number;
  readonly kind: 'change' | 'configuration';
  readonly origin: 'refusal' | 'propose';
  readonly state: ProposalState;
  readonly cluster: ClusterId | '';
  readonly openedMs: number;
  readonly openedHeight: number;
  readonly openedLeaf: LeafIndex;
  readonly nonce: string;
  readonly reason: string;
  readonly source?: ProposalSource;
  /** Who requested it: the Kubernetes user of the refused request, or the proposing member. */
  readonly requester: { readonly user: string; readonly org: OrgId | null; readonly member: string | null };
  /** Current claims. */
  readonly claims: readonly Claim[];
  /** Withdrawn claims, so that an older claim cannot be used again. */
  readonly withdrawnClaims: readonly Claim[];
  readonly requirements: readonly Requirement[];
  /** Organisations that may vote, fixed when the proposal is created. */
  readonly electors: readonly OrgId[];
  /**
   * Of each elector; they follow the configuration while the proposal is live. A proposal that has them is counted by the rules of app version 7:
   * it was opened under them, or was open at the upgrade.
   */
  readonly thresholds?: readonly Threshold[];
  /** Only if a requirement has `approvers` or `committee`. It follows the configuration while the proposal is open, and then only shrinks. */
  readonly roster?: readonly RosterEntry[];
  /** Its proposer has proposed one of these changes before, without success. From app version 7 on. */
  readonly repeated?: true;
  /** For a connection or a token: the only Kubernetes user whom the approval serves. Like the next three, from app version 8 on. */
  readonly caller?: string;
  /** Earlier proposals for its changes, or for their objects, that voters rejected. */
  readonly rejections?: readonly number[];
  /** Voters rejected it: until then, no refusal opens a proposal for one of its changes. */
  readonly rejectedUntilMs?: number;
  /** Indexes of the changes that a stored change of their object has overtaken, ascending. */
  readonly overtaken?: readonly number[];
  /** Indexes of the changes that a later refusal of the same user has replaced. From app version 12 on, as is `retries`. */
  readonly replaced?: readonly number[];
  /** How many proposals in a row were replaced before this one. */
  readonly retries?: number;
  /** The bystanders who have sent one of its changes in vain; see `takeover.ts`. From app version 10 on. */
  readonly missed?: readonly { readonly change: number; readonly user: string }[];
  /** Hash of the body that lists the changes (details.ts); empty for a configuration. */
  readonly details: Hash | '';
  /** The first change in words. */
  readonly title: string;
  /** Hash of its reviews. Absent if it is about a configuration, or was opened before app version 7. */
  readonly reviews?: Hash;
  /** All that its approval admits. Absent if it was opened before app version 9, or by a client of that time. */
  readonly grants?: GrantList;
  /** The deployer of its grants loses all rights when this member leaves. From app version 10 on. */
  readonly deployerMember?: { readonly org: OrgId; readonly member: string } | undefined;
  /** Their digests are stored once under `proposal/<id>/digests`. */
  readonly changeCount: number;
  /** State of every change that has no `ChangeUse`. */
  readonly unused: Exclude<ChangeState, ChangeUse['state']>;
  /** Indexes of the changes that are RESERVED, ascending, and how many are in each of the two final states. */
  readonly reserved: readonly number[];
  readonly executed: number;
  readonly uncertain: number;
  readonly config: readonly ConfigChange[];
  /** Its approval needs a frozen key, so colleagues can object until `deadlineExecutionMs`. From app version 9 on. */
  readonly hasObjectionPeriod?: true;
  /** Absent unless it is the part of a release in one cluster. */
  readonly release?: Release;
  /** Organisations whose nodes have the bodies. The vote starts when there are enough. */
  readonly bodyHeldBy: readonly OrgId[];
  readonly votingMs: number;
  readonly executionMs: number;
  /** Absent: as `executionMs`. From app version 9 on, as is `beginByMs`. */
  readonly rollbackMs?: number;
  /** Its deadline before that moved for a Helm command that began in time. */
  readonly beginByMs?: number;
  /** Null until the vote starts (change), or set at the beginning (configuration). */
  readonly deadlineVotingMs: number | null;
  readonly deadlineExecutionMs: number | null;
  readonly termsHash: Hash;
  readonly votes: readonly Vote[];
  /**
   * Rejections and abstentions after the first use, with excerpts of their reasons. They leave `votes` as it is,
   * because that is the evidence of each use. From app version 10 on, as is `stop`.
   */
  readonly laterVotes?: readonly Vote[];
  readonly stop?: Stop;
  /** Oldest first; absent if there is none. From app version 7 on. */
  readonly comments?: readonly CommentEntry[];
  /** Why it ended, as a code of the registry; empty while it is open. */
  readonly endCode: string;
  /** Only for a move to another engine that failed, because these validators were not ready. */
  readonly notReady?: readonly OrgId[];
}

export interface ProposalFilter {
  /** Empty: any. */
  readonly states: readonly string[];
  /** `ORG/MEMBER` who has opened or claimed it. */
  readonly author?: string | undefined;
}

export interface ProposalQuery extends ProposalFilter {
  /** Only lower ids. */
  readonly before: number;
  readonly limit: number;
}

/** The end of an approval that had begun. */
export interface Stop {
  readonly atMs: number;
  readonly code: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' | 'GOVERNANCE_WITHDRAWN';
  /** `ORG/MEMBER` of the deciding ballot or the withdrawal. Absent if earlier signatures no longer sufficed. */
  readonly by?: string;
}

/** One release for several clusters. */
export interface Release {
  /** Ids of its proposals, one for each cluster, ascending. All are approved at the same time, or none is. */
  readonly proposals: readonly number[];
  /** Proposals of earlier releases that end when it is approved. */
  readonly replaces: readonly number[];
}

/** One change of a proposal as listed in its body: everything that a policy reads, and the hash of the change's own body. */
export interface DetailedChange extends Omit<ChangeAttributes, 'cluster' | 'user' | 'groups'> {
  readonly commitment: Commitments;
  readonly bodyHash: Hash;
  /** Which of the two digests is approved: the stricter mode of the policies that match this change. */
  readonly binding: BindingMode;
  /** No rollback deletes the object. From app version 9 on. */
  readonly kept?: true;
}

/**
 * The body of a proposal. It is not on the chain, only its hash. It contains only metadata, like the later records of its changes, so anybody may
 * read it.
 */
export interface ProposalDetails {
  readonly v: 1;
  readonly alg: 'sha256';
  readonly cluster: ClusterId;
  readonly keyId: Hash;
  readonly user: string;
  readonly groups: readonly string[];
  readonly changes: readonly DetailedChange[];
  /** From app version 9 on, as is `followUps`. */
  readonly terms?: Terms;
  readonly followUps?: readonly (DetailedChange & { readonly grant: FollowUpGrant })[];
  /**
   * The changes of the same release that need no vote; `omitted` counts those that did not fit. Only the proposer
   * states them, and the approval neither admits nor prevents them. From app version 10 on.
   */
  readonly ungoverned?: { readonly changes: readonly DetailedChange[]; readonly omitted: number };
}

/** "I am the author." Natural key (proposal, org, member, sequence). The sequence increases with each claim or withdrawal. */
export interface ClaimPayload extends MemberPayload {
  readonly kind: 'claim';
  readonly proposal: number;
  readonly sequence: number;
  /** False withdraws the claim. */
  readonly claim: boolean;
  /** As in a ballot: a claim is consent, and more changes may join the proposal while the member reads it. From app version 7 on. */
  readonly termsHash?: Hash;
  /** Becomes the reason of the proposal, whose terms then have another hash than `termsHash`. From app version 11 on. */
  readonly reason?: string;
}

export type BallotChoice = 'approve' | 'reject' | 'abstain';

/** Natural key (proposal, org, member, sequence). */
export interface BallotPayload extends MemberPayload {
  readonly kind: 'ballot';
  readonly proposal: number;
  readonly sequence: number;
  readonly choice: BallotChoice;
  readonly reason: string;
  /** Hash of the unchangeable terms of the proposal (chain, cluster, id, instance, digests, body, requester, policies, nonce). */
  readonly termsHash: Hash;
}

export interface WithdrawalPayload extends MemberPayload {
  readonly kind: 'withdrawal';
  readonly proposal: number;
}

/** Natural key (org, member, nonce). It has no effect on the vote. From app version 7 on. */
export interface CommentPayload extends MemberPayload {
  readonly kind: 'comment';
  readonly nonce: string;
  readonly proposal: number;
  readonly text: string;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    proposal: ProposalPayload;
    reviews: ReviewsPayload;
    'body-held': BodyHeldPayload;
    claim: ClaimPayload;
    ballot: BallotPayload;
    withdrawal: WithdrawalPayload;
    comment: CommentPayload;
  }
}
