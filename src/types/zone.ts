/** The requests that fit one glob of each list. */
export interface ZoneRule {
  readonly operations: readonly string[];
  /** `GROUP/RESOURCE/SUBRESOURCE`, always with both slashes: `apps/deployments/`, `/pods/exec`. */
  readonly resources: readonly string[];
  readonly namespaces: readonly string[];
  readonly names: readonly string[];
}

/** The requests for which the gate fails closed: those of `always`, and those of `governed` that are not in `recovery`. */
export interface Zone {
  /** What the enforced policies can reach. */
  readonly governed: readonly ZoneRule[];
  /** What brings the chain's own pods back. */
  readonly recovery: readonly ZoneRule[];
  /** What is closed even in the recovery set. */
  readonly always: readonly ZoneRule[];
  /** The users whose repairs count as part of `recovery`, sorted. Absent if there are none. */
  readonly recoveryUsers?: readonly string[];
  /** Their repairs leave out token Secrets and Helm's records. From app version 10 on, because earlier nodes would not recognise such a gate. */
  readonly guardsSecrets?: true;
}

/** What a gate covers. */
export interface GateScope {
  /** The only namespaces for which the API server calls it. Absent: the whole cluster. */
  readonly namespaces?: readonly string[];
  /** Absent: it fails closed for everything that it covers. */
  readonly zone?: Zone;
}

/** What an installed gate is compared with. */
export interface GateScopes {
  /** With which the cluster began. The hashes of the expected entries are over its namespaces. */
  readonly first: GateScope;
  /** The last one that f+1 observers saw installed. */
  readonly confirmed: GateScope;
  /** What the record and the policies ask for now. */
  readonly required: GateScope;
}
