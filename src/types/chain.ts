import type { ClusterId, Hash, Height, LeafIndex, OrgId, PublicKeyHex, Round, ValidatorId } from './brand.ts';
import type { Operation } from './change.ts';
import type { AddedPasskey } from './passkey.ts';

export type MemberRole = 'member' | 'proposer' | 'operator' | 'auditor' | 'emergency' | 'directory' | 'page';

/** A person of an organisation. `key` signs claims, proposals and ballots. If it is a passkey, it signs only ballots. */
export interface Member {
  readonly name: string;
  readonly key: PublicKeyHex;
  readonly roles: readonly MemberRole[];
  /** How notifications mention the member. Only a vote sets it, never a descriptor. From app version 12 on. */
  readonly chat?: string;
  /** Only for the role `page`: the origin of the voting page. From app version 12 on. */
  readonly url?: string;
  /** Nothing that the key signs counts, until a vote registers another one. Only in the state, never in a transaction. */
  readonly frozen?: true;
}

/** The node of an organisation, or one of its replicas: see `governance/replicas.ts`. It has one key for each purpose. Its power is always 1. */
export interface Validator {
  readonly id: ValidatorId;
  readonly org: OrgId;
  readonly voteKey: PublicKeyHex;
  readonly txKey: PublicKeyHex;
  readonly tlsKey: PublicKeyHex;
  readonly checkpointKey: PublicKeyHex;
  /** host:port of the peer mesh. */
  readonly peerAddress: string;
  /** Base URL of the query API; empty if not published. */
  readonly apiUrl: string;
}

/** A validator set and the heights that it decides, as stored in the state tree under `set/<n>`. Set 0 is that of the genesis. */
export interface ValidatorSet {
  readonly n: number;
  /** The first height that it decides. The previous block made the change. */
  readonly fromHeight: number;
  /** In consensus order: an index in a certificate of these heights is a position in this list. */
  readonly validators: readonly Validator[];
  /** The log after the block with the change. Quorums of the previous set and of this one sign it. Null until the next block. */
  readonly checkpoint: { readonly size: number; readonly root: Hash } | null;
  /** Leaf of the handover with both notes. Null until it is recorded; before that, the set cannot change again. */
  readonly handover: LeafIndex | null;
}

/** What the genesis or the last vote says about replicas. From app version 11 on. */
export interface Replicas {
  /** Where the replicas reach each other, by their number. Empty for a single node. */
  readonly addresses: readonly string[];
  /** The vote; 0 for the genesis. */
  readonly proposal: number;
}

/** A node that the committee has admitted and that is not a validator yet. Stored under `joiner/<id>`. */
export interface Joiner {
  readonly validator: Validator;
  readonly organisation: Organisation;
  readonly sinceHeight: number;
}

export interface Organisation {
  readonly name: OrgId;
  readonly members: readonly Member[];
  /** How many of the members must make the same choice before it counts as the vote of the organisation; 1 by default. */
  readonly votesRequired: number;
  /** The voters who vote on the configuration, sorted. Absent: all of them. From app version 12 on. */
  readonly committee?: readonly string[];
  /** The keys that are frozen on the word of one colleague. Never in a genesis; from app version 9 on. */
  readonly freezes?: readonly { readonly member: string; readonly by: string }[];
  /** The keys that only the directory has frozen. Never in a genesis; from app version 12 on, like the next two. */
  readonly leavers?: readonly MemberSince[];
  /** The last vote that lifted the directory's freeze, for each member who had one. */
  readonly thawed?: readonly MemberSince[];
  /** When the directory last reported. */
  readonly directoryRanMs?: number;
  /** They are not part of a `Member`, so adding one changes no version that a vote replaces. From app version 12 on. */
  readonly passkeys?: readonly AddedPasskey[];
  /** When the approvals of a member's passkey were last voided. The ballots of ended proposals are never marked, so their count needs this. */
  readonly voidedPasskeys?: readonly MemberSince[];
}

interface MemberSince {
  readonly member: string;
  readonly sinceMs: number;
}

/** `ORG/MEMBER` */
export const MEMBER_ID = /^[-a-z0-9]{1,63}\/.{1,253}$/s;

/** Voters of any organisations, whom policies can name together. From app version 8 on. */
export interface Team {
  readonly name: string;
  /** `ORG/MEMBER`, sorted. */
  readonly members: readonly string[];
}

/** One entry of a policy's `approvers`: `count` people who are in one of `teams`, or among `members` (`ORG/MEMBER`). */
export interface ApproverGroup {
  readonly teams: readonly string[];
  readonly members: readonly string[];
  /** The requester of the proposal counts too, if that is a voter. From app version 12 on. */
  readonly author?: true;
  readonly count: number;
}

/** Until then, the members of the committee count as members of the team. From app version 12 on. */
export interface StepIn {
  readonly team: string;
  readonly untilMs: number;
  readonly proposal: number;
}

/** One of the w webhook entries and the organisations whose nodes may serve it. No organisation is in two groups. */
export interface HookGroup {
  readonly name: string;
  readonly orgs: readonly OrgId[];
}

/** The built-in components that may also run under a user name of the platform's choice. */
export const CONTROL_PLANE_ROLES = ['scheduler', 'autoscaler'] as const;
export type ControlPlaneRole = (typeof CONTROL_PLANE_ROLES)[number];

/**
 * Writes of a component that the cluster needs but that is not part of Kubernetes: a network or storage driver, a cloud controller. They are recorded
 * like those of the control plane and need no decision, so they do not wait for the chain. All names are exact.
 */
export interface OperatorWrites {
  readonly user: string;
  readonly operations: readonly Operation[];
  readonly group: string;
  /** For example `ipamblocks` or `pods/status`. */
  readonly resources: readonly string[];
  /** Absent: any name. */
  readonly names?: readonly string[];
  /** Absent: any namespace, and objects without one. */
  readonly namespaces?: readonly string[];
  /** Only objects whose controller is of one of these kinds. Observers check that it exists. From app version 8 on. */
  readonly ownerKinds?: readonly string[];
  /** Not for somebody who impersonates the ServiceAccount. From app version 9 on. */
  readonly credential?: 'token';
  /**
   * The user has the exclusions of this built-in component, with their limits. The entry then states only the
   * component's main write, for readers that know no roles. From app version 10 on.
   */
  readonly role?: ControlPlaneRole;
  /** A reason for the voters. */
  readonly reason: string;
}

/** `governed`: only what an enforced policy can reach. */
export const FAIL_CLOSED_MODES = ['governed', 'all'] as const;
export type FailClosed = (typeof FAIL_CLOSED_MODES)[number];

/** A registered cluster. w is `hooks.length`. */
export interface ClusterRecord {
  readonly name: ClusterId;
  /** uid of the kube-system namespace, or empty while unknown. */
  readonly uid: string;
  readonly hooks: readonly HookGroup[];
  /** Organisations whose nodes sign observations. */
  readonly observers: readonly OrgId[];
  /** Absent if there are none. */
  readonly operators?: readonly OperatorWrites[];
  /** The only namespaces that the gate covers, in the order in which genesis and votes named them. Absent: the whole cluster. */
  readonly namespaces?: readonly string[];
  /** Which writes are refused while the chain cannot decide. Absent: `all`. This field and the next ones exist from version 8 on. */
  readonly failClosed?: FailClosed;
  /** Where the chain's pods run, and where observers send their canaries. Part of the recovery set. */
  readonly chainNamespace?: string;
  /** Where network and storage drivers run, other than `kube-system`. Part of the recovery set. */
  readonly driverNamespaces?: readonly string[];
  /** The Kubernetes users whose repairs are part of the recovery set, while their members are on call. From version 9 on. */
  readonly recoveryUsers?: readonly string[];
}

/** Maps a Kubernetes user to a member, or a service account (its full user name) to its organisation. */
export interface UserBinding {
  readonly cluster: ClusterId;
  readonly user: string;
  readonly org: OrgId;
  /** Name of the member; null for a service account that belongs to the organisation. */
  readonly member: string | null;
}

/** Parameters that the committee can change; their minimum and maximum values are in src/governance. Durations in milliseconds. */
export interface ChainParams {
  readonly timeoutProposeMs: number;
  readonly timeoutProposeDeltaMs: number;
  readonly timeoutVoteMs: number;
  readonly timeoutVoteDeltaMs: number;
  readonly timeoutMaxMs: number;
  readonly blockBytesMax: number;
  readonly blockTxsMax: number;
  readonly precisionMs: number;
  readonly messageDelayMs: number;
  /** How long a node keeps the body of a change or a proposal. Longer than any proposal can last. */
  readonly bodyRetentionMs: number;
  /** How long a node keeps the body of a write to an object that no policy concerns, if it keeps it at all and that is shorter. From version 9 on. */
  readonly ungovernedBodyRetentionMs?: number;
  /** Globs of the namespaces in which nodes keep such bodies, for auditors. From version 12 on. */
  readonly valuesKeptIn?: readonly string[];
  /** How long a proposal stays in the state after its end. Its records, and the archive of each node, keep it forever. */
  readonly proposalRetentionMs: number;
  /** Turns receipts on, permanently. A chain that ran under version 6 of the rules has them without this: see `hasReceipts`. */
  readonly receipts?: true;
}

/** How the committee decides on its own configuration. */
export interface ConfigPolicy {
  readonly rule: 'majority' | 'two-thirds' | 'all';
  readonly delayMs: number;
  readonly votingMs: number;
}

/** The cluster that the nodes keep in place of etcd. */
export interface StoreDefinition {
  readonly cluster: ClusterId;
  /** Of the file with its first objects. Absent: it starts empty. */
  readonly importSha256?: Hash;
}

export interface Genesis {
  readonly v: 1;
  readonly chainName: string;
  readonly createdMs: number;
  readonly appVersion: number;
  /** In consensus order. */
  readonly validators: readonly Validator[];
  readonly orgs: readonly Organisation[];
  readonly clusters: readonly ClusterRecord[];
  readonly bindings: readonly UserBinding[];
  /** Canonical specs, see src/governance/policy.ts. */
  readonly policies: readonly { readonly name: string; readonly spec: unknown }[];
  readonly configPolicy: ConfigPolicy;
  readonly params: ChainParams;
  /** From app version 7 on. */
  readonly store?: StoreDefinition;
  /** The peer addresses of the replicas, which join as after a vote. From app version 11 on. */
  readonly replicas?: readonly string[];
}

/** Its id is SHA-256(domain || RFC 8785 bytes); the id does not contain the round. */
export interface BlockHeader {
  readonly v: 1;
  readonly appVersion: number;
  readonly chain: Hash;
  readonly height: Height;
  /** Block id of height-1; the genesis hash at height 1. */
  readonly previous: Hash;
  /** RFC 6962 root over the transactions' hashes, in order. */
  readonly txRoot: Hash;
  /** H(version, log size, log root, state root) after this block. */
  readonly appHash: Hash;
  readonly validatorsHash: Hash;
  readonly nextValidatorsHash: Hash;
  readonly paramsHash: Hash;
  readonly proposer: ValidatorId;
  readonly timeMs: number;
  /** SHA-256 of the certificate of height-1 in this block; zeros at height 1. */
  readonly lastCertificateHash: Hash;
}

/** The three parts of the app hash. They are sent with a header so that a reader can check them. */
export interface AppState {
  readonly logSize: number;
  readonly logRoot: Hash;
  readonly stateRoot: Hash;
}

export type EngineName = 'embedded' | 'cometbft';

/** Where one of our heights is on CometBFT. */
export interface CometPosition {
  /** Our first height of this period on CometBFT. It is part of CometBFT's chain id. */
  readonly fromHeight: number;
  /** CometBFT's height: ours plus the number of its validator set. */
  readonly height: number;
}

/** Lowercase hexadecimal hashes. */
export interface CometBlockId {
  readonly hash: string;
  readonly partsTotal: number;
  readonly partsHash: string;
}

/** Since 1970. */
export interface CometTime {
  readonly seconds: number;
  readonly nanos: number;
}

/** What a verifier needs to rebuild CometBFT's precommits, and to see that they are for our block. */
export interface CometCommit extends CometPosition {
  readonly block: CometBlockId;
  /** SHA-256 of the transaction that holds our block. */
  readonly bodyHash: Hash;
  /** From the hash of the transactions to that of the block. */
  readonly path: readonly Hash[];
  /** One for each signature. */
  readonly times: readonly CometTime[];
}

/** q precommits for one block, sorted by validator index, each index once. */
export interface Certificate {
  readonly height: Height;
  readonly round: Round;
  readonly blockId: Hash;
  readonly signatures: readonly { readonly validator: number; readonly signature: Uint8Array }[];
  /** Present if CometBFT decided the block. */
  readonly comet?: CometCommit;
}

/** A block as it is sent and stored. */
export interface Block {
  readonly header: BlockHeader;
  /** Null at height 1. */
  readonly lastCertificate: Certificate | null;
  /** DSSE envelope lines, as bytes, in execution order. */
  readonly txs: readonly Uint8Array[];
}

export interface DecidedBlock {
  readonly block: Block;
  readonly certificate: Certificate;
}
