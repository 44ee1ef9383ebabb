/** What a caller can ask of a new playground. */
import type { EngineName, FailClosed } from '../../src/types/chain.ts';
import type { ClusterOptions } from '../control-plane/cluster.ts';
import type { InitFlags } from './company.ts';
import type { Playground } from './handle.ts';
import type { Organisation, Profile } from './organisations.ts';
import type { Runner } from './run-command.ts';
import type { ControlPlane, Store } from './state.ts';

export interface PlaygroundOptions {
  /** The directory for everything. It is created if it does not exist. */
  readonly dir: string;
  /** One company, as `init` installs it with these additional flags. Only `CompanyOptions` apply to it. */
  readonly company?: InitFlags;
  /** Runs the company's node as this many replicas, behind stand-ins for their Services. With 1, it can grow later. Default: one node behind a failover. */
  readonly replicas?: number;
  /** True: the company also runs its voting page, for which the members have voted. Default: false. */
  readonly page?: boolean;
  /** Their number, or who they are, sorted by name. Default: 4. */
  readonly orgs?: number | readonly Organisation[];
  /** Default: witnessed if there are at least four organisations. */
  readonly profile?: Profile;
  /** Default: api, which is only etcd and the API server. */
  readonly controlPlane?: ControlPlane;
  /** Default: etcd. With `chain` there is none: the API server is that of the first organisation, and uses its node. */
  readonly store?: Store;
  /** The file of `chain-node store import` that the store begins with. */
  readonly importFile?: string;
  /** Default: embedded. With `cometbft`, the members vote for the move: that is proposal 1. */
  readonly engine?: EngineName;
  /** In addition to what the playground gives its control plane. */
  readonly cluster?: Pick<
    ClusterOptions,
    | 'components'
    | 'users'
    | 'extraApiServerArgs'
    | 'extraControllerArgs'
    | 'release'
    | 'mayDownload'
    | 'leaderElection'
    | 'schedulerUser'
  >;
  /** Fills the cluster before the gate is installed. */
  readonly beforeInstall?: (playground: Playground) => Promise<void>;
  /** False: the observers get no audit log, as in a managed cluster. Default: true. */
  readonly hasAuditLog?: boolean;
  /** True: everything continues after this process. Default: false, everything ends with it, for whatever reason. */
  readonly detached?: boolean;
  /** Lines about long steps. Default: none. */
  readonly onProgress?: (line: string) => void;
  /** How often the observers test the webhooks, and how long a webhook may be silent. Default: as in production. */
  readonly canary?: { readonly everyMs?: number; readonly silentAfterMs?: number };
  /** True: no node hangs, and a failover may need seconds to notice one that is back, so it looks at them rarely. Default: false. */
  readonly steady?: boolean;
  /** True: the API server reads static webhook configurations from `layout.staticDir`, which is empty at first. */
  readonly staticGuard?: boolean;
  /** The only namespaces that the gate covers; `default` must be one of them. Default: the whole cluster. */
  readonly namespaces?: readonly string[];
  /** True: the nodes know the API server by secret paths, as after `init`. Default: by its client certificate. */
  readonly secretPaths?: boolean;
  /** Default: `all`. */
  readonly failClosed?: FailClosed;
  /** The version of the rules in the genesis. Default, and always with `run`: the newest. */
  readonly appVersion?: number;
  /** Default: false, like a stored chain that has not voted for them. With `run`, the chain always has receipts. */
  readonly receipts?: boolean;
  /** Those of the genesis. Default: none. */
  readonly policies?: readonly { readonly name: string; readonly spec: unknown }[];
  /** The bootstrap runs the real commands with this. Default: this process does the same work itself, in a tenth of the time. */
  readonly run?: Runner;
  /** Ends the start: everything that was started is stopped, and the promise rejects with the reason of the signal. */
  readonly signal?: AbortSignal;
}

/** `init` decides the rest. */
export type CompanyOptions = Pick<
  PlaygroundOptions,
  | 'dir'
  | 'company'
  | 'replicas'
  | 'page'
  | 'controlPlane'
  | 'cluster'
  | 'beforeInstall'
  | 'detached'
  | 'onProgress'
  | 'canary'
  | 'steady'
  | 'staticGuard'
  | 'signal'
>;
