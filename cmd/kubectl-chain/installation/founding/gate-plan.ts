/** Where the gate of a new chain fails closed, and what its creator must know about that before agreeing. */
import { tell } from '../../core/terminal/tell.ts';
import { utf8Encode } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { loadGenesis } from '../../../../src/ledger/index.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import type { ClusterRecord, FailClosed, Genesis } from '../../../../src/types/chain.ts';
import { choosePlatform } from '../../configuration/cluster-records/choose-platform.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { blockedDrivers, describeDriver } from '../gate/driver-layer.ts';
import { detectDrivers, type Driver } from '../gate/drivers.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { genesisFile, homeFolder, readHomeConfig, readIfExists } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { refuse } from './exchange.ts';
import { namespaceOf } from './layout.ts';
import { chooseRoles, clusterRbac } from '../../configuration/govern/choose-roles.ts';
import { withRoles, type RoleOptions } from '../../../../src/review/configuration/clusters/roles.ts';

export interface GatePlanOptions extends SigningOptions, RoleOptions {
  readonly name: string;
  readonly govern?: readonly string[];
  readonly onlyProtected?: boolean;
  readonly full?: boolean;
  readonly failClosed?: FailClosed;
}

/** One company gets one screen. */
export const isBrief = (nodes: readonly unknown[], { full }: Pick<GatePlanOptions, 'full'>): boolean =>
  nodes.length === 1 && full !== true;

export type GateFields = Omit<ClusterRecord, 'name' | 'uid' | 'hooks' | 'observers'>;

/** Where each node of the committee runs. */
type Places = readonly ('pod' | 'host')[];

/** Reads the cluster, and prints the choice with its consequences. */
export async function planGate(terminal: Terminal, places: Places, options: GatePlanOptions): Promise<GateFields> {
  const covered = options.onlyProtected === true ? { namespaces: [...new Set(options.govern)] } : {};
  const [joined] = joinedGenesis(terminal, options)?.clusters ?? [];
  if (joined !== undefined) return { ...keptFields(joined, options), ...covered };

  const [usual, reason] = defaultMode(places);
  const { failClosed = usual } = options;
  const kube = new KubeApi(terminal, options);
  const drivers = await detectDrivers((path) => listOf(kube, path));
  const [{ platform }, rbac] = await Promise.all([choosePlatform(terminal, options), clusterRbac(kube)]);
  const cluster = {
    operators: await chooseRoles(terminal, options, platform?.operators ?? [], { rbac }),
    ...covered,
    failClosed,
    chainNamespace: namespaceOf(options),
  };
  const lines = [
    ...when(
      !isBrief(places, options),
      `--fail-closed ${failClosed}${options.failClosed === undefined ? `, because ${reason}` : ''}: ${describeMode(cluster)}.`,
    ),
    ...(drivers === undefined
      ? ['warning: you are not allowed to list workloads, so network and storage drivers were not checked']
      : []),
    ...when(platform?.note !== undefined, `note: ${platform?.note}`),
    ...(failClosed === 'all' ? lockWarnings(cluster, places, drivers ?? []) : []),
  ];
  tell(terminal, ...lines);
  return cluster;
}

export function describeMode({ failClosed, namespaces }: GateFields): string {
  return failClosed === 'governed'
    ? 'while the chain is down, writes that a policy could match are refused, and all other writes pass'
    : `while the chain is down, nobody can change anything in ${namespaces?.join(', ') ?? 'the cluster'}`;
}

function defaultMode(places: Places): readonly [FailClosed, reason: string] {
  if (places.includes('pod')) return ['governed', 'the chain runs in the cluster that it governs'];
  if (faultyMax(places.length) === 0) return ['governed', 'this chain stops as soon as one node fails'];
  return ['all', 'the nodes run outside the cluster and keep working if one of them fails'];
}

export function joinedGenesis(terminal: Terminal, options: GatePlanOptions): Genesis | undefined {
  const home = homeFolder(terminal.env);
  const chain = readHomeConfig(home).chains.find(({ name }) => name === (options.chain ?? options.name));
  const text = chain && readIfExists(genesisFile(home, chain.genesisHash));
  return text === undefined ? undefined : loadGenesis(utf8Encode(text), nativeBackend).genesis;
}

/** A repeated `init` must make the same genesis, also with a newer plugin or with other drivers in the cluster. */
function keptFields(record: ClusterRecord, options: GatePlanOptions): GateFields {
  const { name: _name, uid: _uid, hooks: _hooks, observers: _observers, namespaces: _namespaces, ...kept } = record;
  const { failClosed = 'all' } = kept;
  if ((options.failClosed ?? failClosed) !== failClosed)
    refuse(
      `the chain ${options.name} was created with --fail-closed ${failClosed}`,
      `Changing that needs a vote: \`kubectl chain propose cluster --fail-closed ${options.failClosed}\`.`,
    );
  const { operators = [] } = kept;
  const [added] = withRoles(operators, options).slice(operators.length);
  if (added !== undefined)
    refuse(
      `the chain ${options.name} was created without the ${added.role} ${added.user}`,
      `Adding it needs a vote: \`kubectl chain propose cluster --${added.role} ${added.user}\`.`,
    );
  return kept;
}

/** Even nodes on hosts are called through pods: those of the failovers. */
function lockWarnings(cluster: GateFields, places: Places, drivers: readonly Driver[]): readonly string[] {
  const pods = places.includes('pod') ? "the chain's pods" : 'the failover pods of a webhook';
  const blocked = blockedDrivers(drivers, cluster, cluster.operators);
  const warnings = [
    ...(cluster.namespaces === undefined
      ? [
          `warning: while ${pods} are down, \`kubectl uncordon\` and the changes that would bring them back are refused too`,
        ]
      : []),
    ...blocked.map(
      (driver) => `warning: ${describeDriver(driver)} can lock the cluster: ${pods} may need it in order to start`,
    ),
  ];
  const remedy =
    'To unlock a locked cluster, you must run `kubectl chain uninstall`. Use --fail-closed governed to avoid this risk.';
  return warnings.length === 0 ? [] : [...warnings, remedy];
}
