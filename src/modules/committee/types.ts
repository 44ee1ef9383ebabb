import type { ClusterId, Hash, PublicKeyHex, ValidatorId, OrgId } from '../../types/brand.ts';
import type { MemberPayload, NodePayload } from '../../types/payload-base.ts';
import type {
  ClusterRecord,
  UserBinding,
  Member,
  ChainParams,
  ConfigPolicy,
  Team,
  Validator,
} from '../../types/chain.ts';
import type { Enrolment } from '../../types/passkey.ts';

export type NodeKeyPurpose = 'tx' | 'checkpoint' | 'tls';

/** The next key of a node for one purpose. Natural key (node, to). Signed with the current transaction key. */
export interface KeyRotationPayload extends NodePayload {
  readonly kind: 'key-rotation';
  readonly purpose: NodeKeyPurpose;
  readonly from: PublicKeyHex;
  readonly to: PublicKeyHex;
  /** Signatures of both keys over `rotationBytes`, standard base64: the old one agrees, and the new one proves that the node has it. */
  readonly proofs: { readonly from: string; readonly to: string };
}

/** The next key of a member. Natural key (org, member, to). Signed with the old one. */
export interface MemberKeyPayload extends MemberPayload {
  readonly kind: 'member-key';
  readonly to: PublicKeyHex;
  /** Signature of the new key over `rotationBytes`, standard base64. */
  readonly proof: string;
}

/** The page sends the passkey that was made with a member's own link. Natural key (org, key, notAfterMs). From app version 12 on. */
export interface PasskeyOfferPayload extends MemberPayload, Enrolment {
  readonly kind: 'passkey-offer';
  readonly key: PublicKeyHex;
}

/** The member's terminal key confirms the offered passkey. Natural key (org, member, notAfterMs). From app version 12 on. */
export interface PasskeyAddPayload extends MemberPayload {
  readonly kind: 'passkey-add';
  readonly key: PublicKeyHex;
}

/** Ends the signer's own passkey. Natural key (org, member, notAfterMs). From app version 12 on. */
export interface PasskeyRemovePayload extends MemberPayload {
  readonly kind: 'passkey-remove';
}

/**
 * Makes the key of a member worthless: `who` is the signer, or a colleague if the signer is an operator. Natural key (org, member, who, notAfterMs).
 */
export interface KeyFreezePayload extends MemberPayload {
  readonly kind: 'key-freeze';
  readonly who: string;
  /** Signs this. A member may freeze itself with a key that it had in the last 30 days, because a thief may have replaced it. */
  readonly key: PublicKeyHex;
}

/** A job has compared the members with the company's directory. Natural key (org, member, notAfterMs, leavers). From app version 12 on. */
export interface DirectoryReportPayload extends MemberPayload {
  readonly kind: 'directory-report';
  /** How many logins its list had. The chain cannot check that. */
  readonly listed: number;
  /** The members whom this freezes. */
  readonly leavers: readonly string[];
}

/** Two verified, conflicting signatures of one validator. Recorded once for each (validator, height, round, type). */
export interface EvidencePayload extends NodePayload {
  readonly kind: 'evidence';
  readonly validator: ValidatorId;
  /** The two signed byte strings and their signatures, standard base64. */
  readonly first: { readonly bytes: string; readonly signature: string };
  readonly second: { readonly bytes: string; readonly signature: string };
}

/**
 * The node of an admitted organisation has executed everything up to `height`: `appHash` is the value in the block of that height. Signed with the
 * transaction key of its descriptor. Natural key (node, height).
 */
export interface ValidatorJoinPayload extends NodePayload {
  readonly kind: 'validator-join';
  readonly height: number;
  readonly appHash: Hash;
}

export type ReplicaKeys = Pick<Validator, 'voteKey' | 'txKey' | 'tlsKey' | 'checkpointKey'>;

/** The keys of a replica that a vote asks for. Natural key (node, replica, vote). */
export interface ReplicaAdmitPayload extends NodePayload {
  readonly kind: 'replica-admit';
  readonly replica: number;
  readonly keys: ReplicaKeys;
  /** Signature of the vote key of replica 0 over `replicaBytes`, standard base64. */
  readonly proof: string;
  /** The proposal that asked for it. It only tells this admission from that after an earlier vote. */
  readonly vote: number;
}

/** A replica that the vote no longer asks for leaves the validator set. Natural key (node, replica, set). */
export interface ReplicaLeavePayload extends NodePayload {
  readonly kind: 'replica-leave';
  readonly replica: number;
  /** The number of the set that it leaves. */
  readonly set: number;
}

/** The checkpoint after the block that changed the validator set, signed by a quorum of the old set and one of the new set. Natural key (set). */
export interface HandoverPayload extends NodePayload {
  readonly kind: 'handover';
  /** Number of the new set. */
  readonly set: number;
  /** C2SP signed notes. */
  readonly before: string;
  readonly after: string;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    'key-rotation': KeyRotationPayload;
    'member-key': MemberKeyPayload;
    'key-freeze': KeyFreezePayload;
    'passkey-offer': PasskeyOfferPayload;
    'passkey-add': PasskeyAddPayload;
    'passkey-remove': PasskeyRemovePayload;
    'directory-report': DirectoryReportPayload;
    'validator-join': ValidatorJoinPayload;
    'replica-admit': ReplicaAdmitPayload;
    'replica-leave': ReplicaLeavePayload;
    handover: HandoverPayload;
    evidence: EvidencePayload;
  }
}

declare module '../../types/config-change.ts' {
  interface ConfigChanges {
    'policy-put': {
      readonly type: 'policy-put';
      readonly name: string;
      readonly spec: unknown;
      readonly replaces: Hash | null;
    };
    'policy-delete': { readonly type: 'policy-delete'; readonly name: string; readonly replaces: Hash };
    /** Adds and removes entries of a policy's `exclude` that name users. From app version 8 on. */
    'exemption-put': {
      readonly type: 'exemption-put';
      readonly policy: string;
      readonly added: readonly unknown[];
      readonly removed: readonly unknown[];
      /** Its proposal comes into force no sooner than this after the approval. It may then only take users out. From app version 11 on. */
      readonly delayMs?: number;
    };
    'cluster-put': { readonly type: 'cluster-put'; readonly cluster: ClusterRecord; readonly replaces: Hash | null };
    'binding-put': { readonly type: 'binding-put'; readonly binding: UserBinding; readonly replaces: Hash | null };
    'binding-delete': {
      readonly type: 'binding-delete';
      readonly cluster: ClusterId;
      readonly user: string;
      readonly replaces: Hash;
    };
    'member-put': {
      readonly type: 'member-put';
      readonly org: OrgId;
      readonly member: Member;
      readonly replaces: Hash | null;
      /** Only in a proposal of the page, for somebody without a terminal, who also joins the teams of the link. From app version 12 on. */
      readonly invitation?: Enrolment;
    };
    'member-delete': {
      readonly type: 'member-delete';
      readonly org: OrgId;
      readonly name: string;
      readonly replaces: Hash;
    };
    /** Makes a key valid again that only the directory has frozen. From app version 12 on. */
    'member-thaw': {
      readonly type: 'member-thaw';
      readonly org: OrgId;
      readonly name: string;
      readonly replaces: Hash;
    };
    /** How many of its members an organisation needs for its vote. `from` is the number in force. From app version 7 on. */
    'votes-required-put': {
      readonly type: 'votes-required-put';
      readonly org: OrgId;
      readonly from: number;
      readonly votesRequired: number;
    };
    /** From app version 8 on, like the next. */
    'team-put': Team & { readonly type: 'team-put'; readonly replaces: Hash | null };
    'team-delete': { readonly type: 'team-delete'; readonly name: string; readonly replaces: Hash };
    /** Who votes on the configuration for this organisation. From app version 12 on, like the next. */
    'committee-put': {
      readonly type: 'committee-put';
      readonly org: OrgId;
      readonly members: readonly string[];
      readonly replaces: Hash | null;
    };
    /** The committee's members count as members of the team for this long. 0 ends that. */
    'step-in': { readonly type: 'step-in'; readonly team: string; readonly forMs: number };
    'params-put': { readonly type: 'params-put'; readonly params: ChainParams; readonly replaces: Hash };
    'config-policy-put': {
      readonly type: 'config-policy-put';
      readonly configPolicy: ConfigPolicy;
      readonly replaces: Hash;
    };
    /**
     * Admits an organisation. `descriptor` is the line that the keys of its node signed. It becomes a validator when its node has proven that it is in
     * sync.
     */
    'validator-join': { readonly type: 'validator-join'; readonly descriptor: string; readonly replaces: null };
    /** Other keys or addresses of a validator, with the same power, for example because its old keys were lost. */
    'validator-replace': { readonly type: 'validator-replace'; readonly descriptor: string; readonly replaces: Hash };
    /** Also for an organisation that was admitted and is not a validator yet. */
    'validator-remove': { readonly type: 'validator-remove'; readonly org: OrgId; readonly replaces: Hash };
    /** The peer address of each replica, or none for a single node. From app version 11 on. */
    'replicas-put': {
      readonly type: 'replicas-put';
      readonly addresses: readonly string[];
      readonly replaces: Hash | null;
    };
  }
}
