/**
 * The repeated tasks of an observer, each with a heartbeat. `observer`: it runs, with its current kubeconfig; `api-server`: the API server answers
 * and allows it to read; `approvals`, `never-stored`: it checks whether admitted changes were stored; `tasks`: it reads the
 * results of tasks; `releases`: it applies approved releases; `new-hooks`: it looks for webhooks that the chain does not expect yet; `reports`: its reports reach the log;
 * `gaps`, only with an open zone: the results of its canaries reach the log; `baselines`: it attests what new policies adopt;
 * `meter`, `usage`, `readings`, only with a tariff: it counts requests, samples usage, and its readings reach the log; the others are detectors.
 */
export type CheckName =
  | 'observer'
  | 'api-server'
  | 'webhooks'
  | 'canaries'
  | 'guard-policy'
  | 'certificates'
  | 'objects'
  | 'audit-log'
  | 'unasked-writes'
  | 'approvals'
  | 'never-stored'
  | 'tasks'
  | 'releases'
  | 'new-hooks'
  | 'reports'
  | 'gaps'
  | 'baselines'
  | 'meter'
  | 'usage'
  | 'readings';

/** The last time when a task saw everything that it must see. */
export interface CheckStatus {
  readonly name: CheckName;
  /** Null if there was none since the observer started. */
  readonly secondsAgo: number | null;
  /** True if that is too long ago, so that current events may be missed. */
  readonly late: boolean;
  /** The reason why it cannot look; empty if there is none, or if it is unknown. */
  readonly reason: string;
}

/** What an observer follows, and what it has compared with the log since it started. */
export interface ObserverCoverage {
  /** Number of resources with policies, and how many of them it currently follows completely. */
  readonly resources: number;
  readonly synced: number;
  /** Since when it follows all of them without a gap; 0 if there are none. */
  readonly sinceMs: number;
  /** Versions of objects. For some it could only check that their record exists. */
  readonly compared: number;
  readonly comparedByRecord: number;
}

/** Whether the governed objects fit in a node's memory. The sizes are those of all clusters that it observes. */
export interface ObserverMemory {
  /** An estimate of what the governed objects take, and the most that the node will hold. */
  readonly governedBytes: number;
  readonly governedBytesMax: number;
  /** The node's memory limit, and the least with which they fit. */
  readonly limitBytes: number;
  readonly neededLimitBytes: number;
  /** What is not compared with the log because it does not fit, such as `secrets in shop`. */
  readonly uncompared: readonly string[];
}

/** What an observer knows of mutators, and of the objects that differ from the template of their owner. */
export interface MutatorStatus {
  /** Each present object of a mutator, with the patterns of the namespaces for which it is neither approved nor adopted. */
  readonly objects: readonly { readonly hash: string; readonly unapprovedIn: readonly string[] }[];
  /** Uids of the oldest such objects. */
  readonly excused: readonly string[];
  readonly unexcused: readonly string[];
}

/** The status that an observer reports. */
export interface ObserverStatus {
  readonly looks: readonly CheckStatus[];
  /** Null until it has started, and for nodes that do not report it. */
  readonly coverage: ObserverCoverage | null;
  /** Absent until it has started, and for nodes that do not report it. */
  readonly memory?: ObserverMemory;
  /** Webhooks that the chain expects and a canary can test: true if the last canary was refused recently. */
  readonly hooks: readonly { readonly name: string; readonly proven: boolean }[];
  /** Whether its canaries prove that all webhooks receive the writes of the open zone. Absent without an open zone. */
  readonly openZoneProven?: boolean;
  /** False if the installed webhooks exempt other writes of operators than the committee voted. */
  readonly operatorsInstalled: boolean;
  /** The users in the recovery set whom the installed webhooks do not have yet. Absent if there are none. */
  readonly recoveryUsersMissing?: readonly string[];
  /** How the installed gate differs from the votes, in phrases that continue "the gate". Absent if it does not. */
  readonly gateLag?: readonly string[];
  /** When the first CA certificate in the installed webhooks expires. Absent without one. */
  readonly authoritiesEndMs?: number;
  /** False if the node is configured not to compare objects of controllers with the templates of their owners. */
  readonly templatesCompared: boolean;
  /** Absent until it has read them, and for nodes that do not report them. */
  readonly mutators?: MutatorStatus;
  /** Approved changes of releases that the cluster refuses, each with the reason. Absent if this node applies none. */
  readonly notApplied?: readonly string[];
}
