import type { ApproverGroup } from './chain.ts';
import type { BindingMode, Operation, Trait } from './change.ts';
import type { Hash, OrgId } from './brand.ts';

/** What voters grant a controller separately. All but `objects` reach beyond the objects that a request names. */
export const RIGHTS = ['objects', 'connections', 'tokens', 'roles', 'definitions'] as const;
export type Right = (typeof RIGHTS)[number];

/** A resource as a policy names it: `deployments`, `deployments/scale`, `pods/*`; globs are allowed in each part. */
export interface ResourcePattern {
  readonly group: string;
  readonly resource: string;
}

/** What one entry of `match` or `exclude` asks for. An absent field asks for nothing; of a list, one entry must fit. */
export interface Selector {
  readonly operations?: readonly Operation[];
  readonly resources?: readonly ResourcePattern[];
  readonly namespaces?: readonly string[];
  readonly names?: readonly string[];
  readonly paths?: readonly string[];
  readonly users?: readonly string[];
  readonly groups?: readonly string[];
  /** Only Secrets, of these types. From app version 8 on, as are the fields below. */
  readonly secretTypes?: readonly string[];
  /** Only objects without a namespace, so the deletion of a namespace reaches none. */
  readonly scopes?: readonly 'Cluster'[];
  /** Only in `exclude`. */
  readonly traits?: readonly Trait[];
  /** Only in `exclude`: objects that a custom resource owns, by its `Kind.group`. */
  readonly owners?: readonly string[];
  /** Only in `exclude`: requests that need one of these rights, with all their indirect effects, as in RBAC. From app version 9 on, as is `credentials`. */
  readonly rights?: readonly Right[];
  /** Only in `exclude`: a ServiceAccount that nobody impersonates. */
  readonly credentials?: readonly 'token'[];
}

/** How a controller's object may differ from its template. */
export interface Mutations {
  readonly paths: readonly string[];
  /** Of containers that are added, or get another image. */
  readonly images?: readonly string[];
}

/** A user who writes Helm's Secrets without votes, rolls back and repairs drift. */
export interface Deployer {
  readonly user: string;
  /** Whoever impersonates this ServiceAccount counts too. */
  readonly impersonation?: true;
  /** It may also roll back what another company proposed. */
  readonly anyCompany?: true;
}

export type AuthorExclusion = 'org' | 'person' | 'none';

/** The canonical spec of a ChangePolicy: every default written out, so that two equal policies have equal bytes. */
export interface PolicySpec {
  readonly clusters: readonly string[];
  readonly match: readonly Selector[];
  readonly exclude: readonly Selector[];
  /** From app version 11 on. `deployersOf` also knows those of earlier policies. */
  readonly deployers?: readonly Deployer[];
  /** A condition in CEL on `object` and `oldObject`. The policy applies unless it is false. The nodes of the webhooks judge it, never a block. From app version 4 on. */
  readonly when?: string;
  /** The team that owns the namespaces which `match` names and covers as a whole. From app version 12 on. */
  readonly owner?: string;
  /**
   * It also matches the changes that reach into every namespace from outside: those of CRDs and APIServices, and `nodes/proxy`. A policy with an owner
   * leaves them to this one. From app version 12 on.
   */
  readonly indirectChanges?: true;
  readonly require: {
    /** Organisations. It can be 0 only with `approvers`. */
    readonly approvals: number;
    /** Only the committee of an organisation casts its vote. From app version 12 on. */
    readonly committee?: true;
    /** From app version 8 on. */
    readonly approvers?: readonly ApproverGroup[];
    readonly requiredOrgs: readonly OrgId[];
    readonly veto: readonly OrgId[];
    readonly excludeAuthor: AuthorExclusion;
    /** Unless true, a Kubernetes user name may name the author. False is written out only with `approvers`. From app version 7 on. */
    readonly signedAuthor?: boolean;
    /** A pattern that some part of a proposal's reason must match. From app version 11 on. */
    readonly reason?: string;
    /** How many approvals of a proposal may come from passkeys. Absent: none. From app version 12 on. */
    readonly passkeys?: number;
  };
  readonly binding: BindingMode;
  /** `warn`: a matching change is admitted, with a warning about the votes that it would need. Absent: the policy is enforced. From app version 2 on. */
  readonly mode?: 'warn';
  /** What exists when the policy is first enforced becomes the state to which a first release may roll back. From app version 8 on. */
  readonly baseline?: 'adopt';
  /** The store refuses what does not lead back to a template, in the namespaces that `match` covers as a whole. From app version 8 on. */
  readonly templates?: 'enforce';
  /** Only with `templates`. Absent: a governed mutator may change all but the images and command lines of a template. */
  readonly mutations?: Mutations;
  /** Durations as text with one unit: `24h`, `30m`, `90s`. `rollback` exists from app version 9 on; absent, it equals `execution`. */
  readonly deadlines: { readonly voting: string; readonly execution: string; readonly rollback?: string };
}

/** A policy in force. */
export interface Policy {
  readonly name: string;
  readonly spec: PolicySpec;
  readonly digest: Hash;
  /** Earlier versions, newest first, since which only exemptions or deployers were voted on. Their proposals stay valid. From app version 8 on. */
  readonly formerDigests?: readonly Hash[];
  /** The height at which it came into force; absent for a version that is not read from the policies in force. */
  readonly sinceHeight?: number;
  /** Since when it is enforced, if it has been edited under app version 9 or later. */
  readonly firstHeight?: number;
  /** The proposal with which it began to be enforced, under app version 11 or later. What was accepted before does not count under it. */
  readonly enforcedBy?: number;
  /** What it required before it changed its owner, newest first. What was accepted with those votes stays accepted. From app version 12 on. */
  readonly inherited?: readonly PolicySpec['require'][];
}
