import type { ClusterId, OrgId } from '../../types/brand.ts';
import type { MemberPayload } from '../../types/payload-base.ts';
import type { Requirement, Vote } from '../proposals/types.ts';

export type AccessVerb = 'exec' | 'port-forward' | 'delete-pod' | 'restart' | 'scale';

/** What the voters grant. From app version 8 on. */
export interface AccessGrant {
  readonly type: 'access-grant';
  readonly org: OrgId;
  readonly member: string;
  readonly cluster: ClusterId;
  /** A Kubernetes user that is bound to the member. */
  readonly user: string;
  readonly namespaces: readonly string[];
  /** Globs of Pods and workloads. Absent: all. */
  readonly names?: readonly string[];
  readonly verbs: readonly AccessVerb[];
  /** Inclusive. Present exactly with the verb `scale`. */
  readonly replicas?: { readonly min: number; readonly max: number };
  /** Counted from the deciding vote. */
  readonly forMs: number;
}

export interface AccessUse {
  readonly record: number;
  readonly atMs: number;
  readonly title: string;
  /** See `repeatKeyOf`. */
  readonly repeatKey: string | null;
}

/** Stored under `access/<proposal>`, until an hour after its end. */
export interface Access {
  readonly proposal: number;
  readonly grant: AccessGrant;
  readonly reason: string;
  readonly requirements: readonly Pick<Requirement, 'policy' | 'policyDigest' | 'veto'>[];
  /** `teams`: those of its teams that a requirement names. */
  readonly approvers: readonly (Pick<Vote, 'org' | 'member' | 'passkey'> & { readonly teams: readonly string[] })[];
  readonly untilMs: number;
  /** Absent while it is open. `revoked`: a key, a role, a team, the user mapping or a policy that it rested on has changed. */
  readonly end?: 'expired' | 'closed' | 'revoked';
  readonly useCount: number;
  /** For notifications, which read only the state. The log has all uses. */
  readonly recentUses: readonly AccessUse[];
}

/** Ends an access early. Natural key (org, member, nonce). From app version 8 on. */
export interface AccessClosePayload extends MemberPayload {
  readonly kind: 'access-close';
  readonly nonce: string;
  readonly proposal: number;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    'access-close': AccessClosePayload;
  }
}

declare module '../../types/config-change.ts' {
  interface ConfigChanges {
    'access-grant': AccessGrant;
  }
}
