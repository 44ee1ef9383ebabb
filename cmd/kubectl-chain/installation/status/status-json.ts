import type { Problem } from '../../../../src/client/problems/problem.ts';
import type { StepInJson } from '../../../../src/client/sentences/step-in.ts';
import type { SpoolTotals } from '../../../../src/modules/admission/types.ts';
import type { FailClosed } from '../../../../src/types/chain.ts';
import type { EmergenciesJson } from '../../emergency/emergencies.ts';
import type { EngineJson } from '../../../../src/review/configuration/others/engine-state.ts';
import type { FindingJson } from '../../../../src/review/ratification/findings.ts';
import type { ReleaseJson } from '../../optional/releases/releases.ts';
import type { UnaskedJson } from './committee-health.ts';
import type { GapJson } from './gaps.ts';
import type { NodeJson } from './node-json.ts';
import type { RollbackJson } from './other-rollbacks.ts';
import type { ReplicasJson } from './replica-health.ts';
import type { StoreJson } from './store-health.ts';
import type { VotingJson } from './voting-times.ts';
import type { TaskJson } from '../../optional/tasks/tasks.ts';

export interface StatusJson extends EmergenciesJson {
  readonly chain: string;
  readonly genesisHash: string;
  /** Verified by the client. What `nodes` holds is reported by the nodes, without proof. */
  readonly height: number | null;
  readonly time: string | null;
  readonly logSize: number;
  readonly logRoot: string;
  readonly fresh: boolean;
  readonly freshTime: string | null;
  readonly freshReason: string;
  /** Version of the chain rules for the next block. */
  readonly appVersion: number;
  /** Before version 7 of the rules, and before the first block, it lists no validators. */
  readonly engine: EngineJson;
  /** Only if the chain keeps a cluster in place of etcd. */
  readonly store?: StoreJson;
  /** Only if the company runs replicas. Each is a validator, but `nodes` has one entry for all of them. */
  readonly replicas?: ReplicasJson;
  readonly validators: number;
  readonly quorum: number;
  /** Organisations whose node neither answers nor is connected to one that does. */
  readonly missing: readonly string[];
  /** Those that wait for votes. */
  readonly openProposals: number;
  /** Changes around the log that are neither repaired nor ratified. */
  readonly findings: readonly FindingJson[];
  /** The last times in which writes of an open zone may have been admitted without a record; for each cluster newest first. */
  readonly gaps: readonly GapJson[];
  /** Tasks of the last week, newest first. */
  readonly tasks: readonly TaskJson[];
  /** How fast each organisation votes, by the newest proposals. */
  readonly voting: readonly VotingJson[];
  /** Releases for several clusters that are voted on or in place. */
  readonly releases: readonly ReleaseJson[];
  /** Only if users have rolled back the releases of other companies in the last week; newest first. */
  readonly rollbacks?: readonly RollbackJson[];
  /** Only while the committee acts for teams. */
  readonly stepIns?: readonly StepInJson[];
  /** Writes of the control plane that each node recorded in the log, and how many it reports as lost. */
  readonly records: readonly ({ readonly node: string } & SpoolTotals)[];
  /** Validators for which the log has two conflicting signatures for one step; never removed. */
  readonly doubleSigners: readonly {
    readonly validator: string;
    readonly count: number;
    readonly signedHeight: number;
    readonly recordedHeight: number;
    readonly inStore?: true;
  }[];
  readonly clusters: readonly {
    readonly name: string;
    readonly hooks: number;
    readonly observers: number;
    /** Number of its operators, whose writes do not wait for the chain. */
    readonly operators: number;
    /** Namespaces that its gate covers; null: the whole cluster. */
    readonly namespaces: readonly string[] | null;
    /** As voted. `reasons` says what the installed gate still lacks. */
    readonly failClosed: FailClosed;
    /** False while a finding about its webhooks or their guard is open: see `alarms`. */
    readonly protected: boolean;
    /** Webhooks that the chain expects in the cluster; none before `kubectl chain install`. */
    readonly expectedHooks: readonly string[];
    /** Organisations whose observers report that they see everything that they must see. */
    readonly looking: readonly string[];
  }[];
  /**
   * `healthy`: all nodes and replicas are ready, and the webhooks of each cluster work; `degraded`: a quorum still decides; `unprotected`: a quorum decides, but
   * changes of a cluster may bypass it; `unavailable`: no quorum decides, in the main chain or in the store.
   */
  readonly health: 'healthy' | 'degraded' | 'unprotected' | 'unavailable';
  readonly healthy: boolean;
  /** Clusters that are not protected now, and what to do. People see these lines first. */
  readonly alarms: readonly string[];
  /** Why it is not healthy, besides the alarms. */
  readonly reasons: readonly string[];
  /** The reasons, and other things that an operator should know. */
  readonly warnings: readonly string[];
  /** Those of the warnings that are about the past, and need nobody. */
  readonly notes: readonly string[];
  /** The alarms and the warnings again, each with its kind. */
  readonly problems: readonly (Pick<Problem, 'kind' | 'severity'> & { readonly text: string })[];
  readonly liars: readonly { readonly endpoint: string; readonly code: string }[];
  readonly nodes: readonly NodeJson[];
  /** The validators that `nodes` does not have. */
  readonly unasked: readonly UnaskedJson[];
}
