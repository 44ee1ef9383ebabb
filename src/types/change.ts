import type { ClusterId, Hash } from './brand.ts';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';
export type BindingMode = 'diff' | 'strict' | 'result';

/** What makes a change harmless. */
export type Trait =
  /** An eviction whose Pod comes back without votes, or has ended. */
  | 'replaced-pod'
  /** The creation of a Namespace that has only a name. */
  | 'empty-namespace'
  /** A CRD or APIService that stores nothing in a namespace. */
  | 'no-namespaced-objects'
  /** A write to `status` that changes no intent. From app version 9 on, as are the next ones. */
  | 'status-report'
  /** A `replaced-pod` that somebody evicts who may cordon Nodes. */
  | 'drain'
  /** A change of a mutator that makes no difference to any governed object. */
  | 'harmless-mutator';

/**
 * Those that a policy can name, and those that only the rules read. From app version 10 on, `adds-marks` is an update that only adds the marks with which
 * Helm, Argo CD or Flux claim an object, and `new-owners` one that changes the owners and leaves one: if none exists, the object is deleted.
 */
export type AttestedTrait = Trait | 'adds-marks' | 'new-owners';

/**
 * The complete list of attributes: everything that a policy may read of a change, and that validators see of it. Strings are empty, never absent, if
 * the admission request has no value.
 */
export interface ChangeAttributes {
  readonly cluster: ClusterId;
  readonly operation: Operation;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  /** uid of the target: before the change for UPDATE and DELETE, as it will be stored for CREATE. */
  readonly uid: string;
  /** resourceVersion before the change; empty for CREATE and CONNECT. */
  readonly resourceVersion: string;
  readonly user: string;
  readonly groups: readonly string[];
  /** True if the server made the name (generateName), or `kubectl debug` did. Such a change usually uses up its approval at admission. */
  readonly generatedName: boolean;
  /** DeleteOptions without dryRun and preconditions, canonical JSON text; empty otherwise. */
  readonly options: string;
  /** Changed paths as JSON pointers without secret parts, sorted; at most 256. */
  readonly paths: readonly string[];
  /** True if `paths` contains parents that stand for everything below them. */
  readonly pathsTruncated: boolean;
  /** Digests of the policies that do not apply because their condition (`when`) is false. Absent if there are none. From app version 4 on. */
  readonly unmet?: readonly Hash[];
  /** The `type` of a Secret. From app version 8 on, as is `trait`. */
  readonly secretType?: string;
  readonly trait?: AttestedTrait;
  /** `Kind.group` of the custom resource that owns the object, both before and after the change. From app version 8 on. */
  readonly owner?: string;
  /** The replicas that a write of the subresource `scale` asks for. From app version 8 on. */
  readonly scaleTo?: number;
  /** The user is a ServiceAccount with a uid, which a token has, and impersonation by name lacks. From app version 9 on. */
  readonly credential?: 'token';
  /**
   * The containers with `stdin` that a request adds, or the one that it attaches to. The creation of a Pod has this attribute only if the Pod has no
   * owner, and takes input or runs to an end. From app version 11 on.
   */
  readonly containers?: readonly string[];
  /** The deletion of a running Pod asks for another grace period than the Pod's own. In seconds. From app version 12 on. */
  readonly gracePeriod?: { readonly asked: number; readonly usual: number };
}

/** One hash for each approval scope. For CREATE and CONNECT `diff` and `strict` cover the same content. */
export interface PerBinding {
  readonly diff: Hash;
  readonly strict: Hash;
  /** Commitment to the object after the change. Absent before app version 3, and if only a change can be approved. */
  readonly result?: Hash;
}

/** The replicas that a change requests. People and autoscalers both set them, so the commitment to the result does not include them. */
export interface Replicas {
  readonly asked: number;
  /** Before the change; null if there was no value. */
  readonly was: number | null;
}

/** Parts of a request that are not in the object after the change. Only with `result`. */
export interface ResultMarks {
  /** For objects with replicas. */
  readonly replicas?: Replicas;
  /** It restarts the pods, like `kubectl rollout restart`. The time in it is different at each attempt. */
  readonly restart?: true;
  /** The object is a hook, which its tool deletes and creates again in each run. */
  readonly passing?: true;
  /** Paths that anybody may change without votes, which the commitments leave out; sorted. From app version 7 on. */
  readonly ignored?: readonly string[];
}

/** How a change gets to its result. From app version 7 on, and only with `result`. */
export interface Transition {
  /** The object before the change, in the same form as a result; null for a CREATE. */
  readonly base?: Hash | null;
  /** For an UPDATE: the difference from the base to the result, with the uid of the object. */
  readonly delta?: Hash;
  /** The `delta` of the UPDATE that takes this one back. */
  readonly undo?: Hash;
  /** The `delta` of a `kubectl rollout undo` after this UPDATE, if that is only a part of `undo`. From app version 11 on. */
  readonly rolloutUndo?: Hash;
  /** The result with its ignored paths, if it has any: approvals from before a policy excluded them name this one. */
  readonly exact?: Hash;
  /** The result without its status, if it has one: the base of the next change. */
  readonly next?: Hash;
}

/** The commitments that only the approval scope `result` has. */
export type ResultPart = 'result' | keyof Transition;

/** SHA-256(salt || content) for each approval scope, salt = HMAC-SHA-256(K_cluster, content). */
export interface Commitments extends PerBinding, ResultMarks, Transition {}

/** The name of an object of one cluster. */
export type ObjectPlace = Pick<ChangeAttributes, 'cluster' | 'group' | 'resource' | 'namespace' | 'name'>;

/** What observers attest of a stored object that no record explains, so that a vote can make it the accepted state. */
export interface AttestedContent {
  /** The commitments to its normal form in each served version; sorted. */
  readonly forms: readonly Hash[];
  /** Null without replicas, and if an autoscaler sets them. */
  readonly replicas: number | null;
  /** Paths that need no votes, which the commitments leave out. */
  readonly ignored?: readonly string[];
}

/** Everything that the digest of a result contains. */
export interface ResultParts
  extends
    ObjectPlace,
    Pick<ChangeAttributes, 'operation' | 'uid' | 'options' | 'gracePeriod'>,
    Pick<ResultMarks, 'replicas' | 'restart'> {
  readonly result: Hash;
}

/** The values that policies and approvals are compared with. */
export type AttestedChange = Pick<ChangeAttestation, 'attributes' | 'commitment' | 'digest'>;

/** What one node attests about one admission review. Everything except `admissionUid` must be byte-equal between witnesses. */
export interface ChangeAttestation {
  readonly attributes: ChangeAttributes;
  readonly commitment: Commitments;
  /** The value that is approved. It is computed only from attributes and commitment, so that anyone can compute it again. */
  readonly digest: PerBinding;
  /** SHA-256 of the bytes of the body. */
  readonly bodyHash: Hash;
  /** Id of the K_cluster used. */
  readonly keyId: Hash;
  /** request.uid of the AdmissionReview that this node received. */
  readonly admissionUid: string;
}

/** What a webhook knows of an eviction besides its attributes. */
export interface EvictionFacts {
  readonly setsGracePeriod: boolean;
  /** A policy frees only drains, and the request came through the closed entry. */
  readonly mustShowDrain: boolean;
}
