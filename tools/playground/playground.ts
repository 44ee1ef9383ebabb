import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { newHookPath } from '../../cmd/kubectl-chain/installation/node/objects/shared.ts';
import { untilSettled } from '../../cmd/kubectl-chain/installation/node/replicas/membership.ts';
import { JSON_STORAGE } from '../../src/etcd/transfer/setup.ts';
import type { FailClosed } from '../../src/types/chain.ts';
import type { EngineName } from '../../src/types/chain.ts';
import { ensureBinaries } from '../control-plane/build.ts';
import {
  attachCluster,
  startCluster,
  type Cluster,
  type ClusterOptions,
  type ClusterUser,
} from '../control-plane/cluster.ts';
import { withLock } from '../control-plane/lock.ts';
import { isAlive, sendSignal, terminate, waitUntilGone } from '../control-plane/process.ts';
import { GO_ENVIRONMENT } from '../control-plane/running.ts';
import { COMPANY_USERS, createShop, runInit, type InitFlags } from './company.ts';
import { engineSection, moveTo } from './engine.ts';
import { writeEnv } from './env.ts';
import { makeGenesis, makeKeys, runGenesisCommands, runKeyCommands, writePassphrase, writePlan } from './founding.ts';
import { addFakeNodes, nodeAgents, waitUntilDeployed } from './full-control-plane.ts';
import { failoverArguments, installHooks, waitUntilHooked, writeHookConfig, writeHookFiles } from './hooks.ts';
import { filesOf, playgroundLayout, type PlaygroundLayout } from './layout.ts';
import { committeeValues, writeNodeConfig } from './node-config.ts';
import { endWithChildren, getApi, httpsGet, nodeArguments, startProgram, waitForProgram } from './node-process.ts';
import { OBSERVERS_GROUP, observerUser, writeObserverKubeconfigs } from './observers.ts';
import {
  COMPANY,
  hookGroups,
  organisations,
  profileDefault,
  UNBOUND_USER,
  type HookGroup,
  type Organisation,
  type Profile,
} from './organisations.ts';
import { linkPrograms, pinChain, readCredential, writeApiAuthorities, writeLaunchers } from './plugin.ts';
import { PortReservation } from './ports.ts';
import { fillReplicas, peerAddresses, planReplicas, servicesArguments, writeReplicaConfig } from './replicas.ts';
import { runCommand, type CommandOptions, type CommandResult, type Runner } from './run-command.ts';
import { pipedTerminal, runPlugin, type PluginOptions } from './run-plugin.ts';
import {
  engineOf,
  hasState,
  isRunning,
  membersOf,
  readState,
  storeOf,
  updateState,
  withHook,
  withNode,
  writeState,
  type ControlPlane,
  type HookState,
  type NodeState,
  type PlaygroundState,
  type Store,
} from './state.ts';
import { setUpStore, storeAddress, storePlan, storeSection, waitForStore } from './store.ts';

export interface PlaygroundOptions {
  /** The directory for everything. It is created if it does not exist. */
  readonly dir: string;
  /** One company, as `init` installs it with these additional flags. Only `CompanyOptions` apply to it. */
  readonly company?: InitFlags;
  /** Runs the company's node as this many replicas, behind stand-ins for their Services. With 1, it can grow later. Default: one node behind a failover. */
  readonly replicas?: number;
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

export interface StartOptions {
  /** False: returns as soon as the process exists. Default: true. */
  readonly isReady?: boolean;
  /** Arguments for Node.js that take the place of the binary `chain-node`, for this start only. */
  readonly program?: readonly string[];
  /** For this start only, the node treats callers on 127.0.0.1 like those from other Pods. */
  readonly needsKeys?: boolean;
}

/** A real API server with a chain in front of it. All paths are absolute. */
export interface Playground {
  readonly dir: string;
  readonly layout: PlaygroundLayout;
  readonly cluster: Cluster;
  /** The current state. */
  readonly state: PlaygroundState;
  /** kubectl as a user of the cluster (or `admin`), with the plugin in its PATH. */
  readonly kubectl: (user: string, args: readonly string[], options?: CommandOptions) => Promise<CommandResult>;
  /** The plugin in this process, see run-plugin.ts. With a member: with that member's key, and in a company also as that user. */
  readonly chain: (
    member: string | null,
    args: readonly string[],
    options?: Partial<PluginOptions>,
  ) => Promise<CommandResult>;
  /** Environment in which `kubectl` and `kubectl chain` use this playground. */
  readonly env: Readonly<Record<string, string>>;
  /** By index in `state.nodes`. Returns when the process has ended. */
  readonly kill: (index: number) => Promise<void>;
  /** SIGTERM; returns when the process has ended. Like a pod, a replica is first taken out of its Services. */
  readonly stopNode: (index: number) => Promise<void>;
  readonly pause: (index: number) => void;
  readonly resume: (index: number) => void;
  /** False if it has ended, or `pause` has stopped it. */
  readonly isRunning: (index: number) => boolean;
  /** Starts a node that is not running. */
  readonly startNode: (index: number, options?: StartOptions) => Promise<void>;
  readonly waitUntilReady: (index: number, timeoutMs?: number) => Promise<void>;
  readonly installHooks: () => Promise<void>;
  /** Returns when a dry run passes every webhook. After nodes were stopped, the failovers need a moment to notice that they are back. */
  readonly waitUntilHooked: () => Promise<void>;
  /** Restarts the failover of a webhook with only these nodes of its group. Returns when one of them answers through it. */
  readonly onlyAsk: (hookIndex: number, nodeIndexes: readonly number[]) => Promise<void>;
  /** Empties the data folder of a stopped replica, and restores a backup of a running one there. It does not start it. */
  readonly fill: (index: number, fromIndex: number) => Promise<void>;
  /**
   * Changes the number of replicas of a company that began with the option `replicas`. `vote` must have the members decide for these peer addresses.
   * Returns when the last handover is recorded, new replicas are ready, and those that have left are deleted.
   */
  readonly scale: (count: number, vote: (addresses: readonly string[]) => Promise<void>) => Promise<void>;
  /** Ends everything; the data stays. May be called more than once. */
  readonly stop: () => Promise<void>;
}

/** A playground whose nodes do not wait for the API server. */
export interface EarlyPlayground {
  /** The chain runs; the API server may still have to be built. */
  readonly chain: Playground;
  /** The API server also runs, without webhooks: the caller installs them with `installArguments`. Rejects if it cannot be built or started. */
  readonly whole: Promise<Playground>;
}

const READY_TIMEOUT_MS = 60_000;
const JOIN_TIMEOUT_MS = 180_000;
const STOP_GRACE_MS = 20_000;
/** A pod waits longer, because kube-proxy learns of its end later. Here only the handshakes in progress need time. */
const PRE_STOP_MS = 500;
const ATTEMPTS_MAX = 3;

/**
 * Starts everything and returns when a change passes the webhooks. If the directory has a stopped playground, that one continues with its data.
 * @throws Error if anything does not start; then nothing keeps running.
 */
export function startPlayground(options: PlaygroundOptions): Promise<Playground> {
  const layout = playgroundLayout(resolve(options.dir));
  // Two that start in the same directory would delete files of each other.
  return withLock(layout.startLockFile, () => start(layout, options));
}

/**
 * The same for a separate directory and until this process ends. It returns as soon as the nodes run, minutes before the API server if that must be
 * built.
 * @throws Error if a node does not start; then nothing keeps running.
 */
export async function startNodesFirst(
  options: Pick<PlaygroundOptions, 'dir' | 'onProgress' | 'run' | 'store' | 'cluster'>,
): Promise<EarlyPlayground> {
  const layout = playgroundLayout(resolve(options.dir));
  const { playground, starting } = await foundChain(layout, options, false);
  const whole = starting.then(async (cluster) => {
    const complete = handle(layout, cluster);
    await markReady(complete);
    return complete;
  });
  whole.catch(() => {});
  return { chain: playground, whole };
}

async function start(layout: PlaygroundLayout, options: PlaygroundOptions): Promise<Playground> {
  const state = hasState(layout) ? readState(layout) : undefined;
  const cluster = await attachCluster(layout.clusterDir).catch(() => undefined);
  const programs = [...(state?.nodes ?? []), ...(state?.hooks ?? [])];
  if (programs.some(isRunning) || cluster?.processes.some(({ running }) => running)) {
    throw new Error(`a playground is already running in ${layout.dir}; to stop it: down --dir ${layout.dir}`);
  }
  if (state?.ready === true && cluster !== undefined) return startAgain(layout, cluster, state, options);
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await (options.company ? foundCompany : foundCommittee)(layout, options);
    } catch (error) {
      // Another process may take a port between its release and the start of its server. Then everything starts again on other ports.
      const isTaken =
        error instanceof Error && /NODE_PORT_IN_USE|EADDRINUSE|address already in use/.test(error.message);
      if (!isTaken || attempt === ATTEMPTS_MAX) throw error;
      options.onProgress?.('another process uses one of the ports; starting again with other ports');
    }
  }
}

/** Opens a playground that another process started. @throws Error if the directory has none. */
export async function attachPlayground(dir: string): Promise<Playground> {
  const layout = playgroundLayout(resolve(dir));
  readState(layout);
  return handle(layout, await attachCluster(layout.clusterDir));
}

/** Stops everything of a playground that was started in the directory, also an incomplete one. It is no error if there is nothing. */
export async function stopPlayground(dir: string): Promise<void> {
  const layout = playgroundLayout(resolve(dir));
  await stopEverything(layout, await attachCluster(layout.clusterDir).catch(() => undefined));
}

async function foundCompany(layout: PlaygroundLayout, options: CompanyOptions): Promise<Playground> {
  const { onProgress: say = () => {}, detached = false, controlPlane = 'api', replicas, signal } = options;
  const profile = 'single';
  reset(layout);
  const ports = new PortReservation();
  let cluster: Cluster | undefined;
  try {
    const nodes = await (replicas === undefined
      ? planNodes(layout, [COMPANY], ports, false, false)
      : planReplicas(layout, 0, replicas, ports));
    const [apiPort] = await ports.take(replicas === undefined ? 0 : 1);
    const [failover] = await planHooks(layout, hookGroups([COMPANY], profile), ports);
    const [node, ...copies] = nodes;
    assert(node && failover);
    const hook = replicas === undefined ? failover : { ...failover, args: servicesArguments(layout) };
    await linkPrograms(layout);
    say('starting etcd and kube-apiserver');
    cluster = await startControlPlane(layout, options, { users: COMPANY_USERS });
    const playground = handle(layout, cluster);
    writeLaunchers(layout, cluster);
    await addFakeNodes(cluster, controlPlane);
    await createShop(cluster);
    await options.beforeInstall?.(playground);
    options.signal?.throwIfAborted();
    say(`running kubectl chain init ${COMPANY.name}`);
    await runInit(playground, {
      flags: options.company ?? {},
      encryptsKeys: detached,
      node,
      apiPort: apiPort ?? node.ports.api,
      replicaAddresses: peerAddresses(nodes),
      hook,
      nodeAgents: nodeAgents(controlPlane),
      canary: options.canary,
      start: async (chain) => {
        const state: PlaygroundState = {
          version: 1,
          ready: false,
          isCompany: true,
          detached,
          profile,
          controlPlane,
          ...(apiPort !== undefined && { apiPort }),
          ...chain,
        };
        writeState(layout, state);
        writeHookFiles(layout, state.hooks, state.nodes, options.steady);
        writeApiAuthorities(layout, state);
        await startPrograms(playground, ports, options);
      },
      startReplicas: async () => {
        say(`starting ${copies.length} more replicas from a copy of the first`);
        await addReplicas(playground, copies, ports, signal);
      },
    });
    await playground.waitUntilHooked();
    await waitUntilDeployed(cluster, controlPlane);
    await markReady(playground);
    return playground;
  } catch (error) {
    await stopEverything(layout, cluster);
    throw error;
  } finally {
    await ports.releaseAll();
  }
}

async function foundCommittee(layout: PlaygroundLayout, options: PlaygroundOptions): Promise<Playground> {
  const { playground: early, starting } = await foundChain(layout, options, true);
  const { controlPlane } = early.state;
  try {
    const cluster = await starting;
    const playground = handle(layout, cluster);
    options.signal?.throwIfAborted();
    await addFakeNodes(cluster, controlPlane);
    await options.beforeInstall?.(playground);
    options.onProgress?.('installing the webhook configuration');
    await playground.installHooks();
    if (options.engine === 'cometbft') {
      options.onProgress?.('voting for the move to CometBFT');
      await moveTo(playground, 'cometbft');
      await playground.waitUntilHooked();
    }
    await waitUntilDeployed(cluster, controlPlane);
    await markReady(playground);
    return playground;
  } catch (error) {
    await early.stop();
    throw error;
  }
}

/** The nodes of all organisations run. `waits`: they start when the control plane runs; otherwise that may take any time. */
async function foundChain(
  layout: PlaygroundLayout,
  options: PlaygroundOptions,
  waits: boolean,
): Promise<{ readonly playground: Playground; readonly starting: Promise<Cluster> }> {
  const { onProgress: say = () => {}, detached = false, controlPlane = 'api' } = options;
  const { orgs: wanted = 4 } = options;
  const orgs = typeof wanted === 'number' ? organisations(wanted) : wanted;
  const profile = options.profile ?? profileDefault(orgs.length);
  const groups = hookGroups(orgs, profile);
  const store = options.store === 'chain' ? storePlan(options) : undefined;
  const cometbft = options.engine === 'cometbft' ? await cometbftProgram(options) : undefined;
  reset(layout);
  const ports = new PortReservation();
  let cluster: Cluster | undefined;
  const storeServes = Promise.withResolvers<void>();
  storeServes.promise.catch(() => {});
  try {
    const nodes = await planNodes(layout, orgs, ports, store !== undefined, cometbft !== undefined);
    const [first] = nodes;
    const hooks = (await planHooks(layout, groups, ports)).map((hook) => ({
      ...hook,
      ...(options.secretPaths === true && { pathSecret: newHookPath() }),
    }));
    say(`generating the keys of ${orgs.length} organisations${store ? '' : '; starting etcd and kube-apiserver'}`);
    const configured = Promise.withResolvers<Cluster>();
    const starting = startControlPlane(layout, options, {
      users: committeeUsers(orgs),
      webhookHosts: hooks.map(({ port }) => `127.0.0.1:${port}`),
      ...(store &&
        first && { externalEtcd: { address: storeAddress(layout, first), ready: () => storeServes.promise } }),
      onConfigured: (files) => {
        writeObserverKubeconfigs(layout, files, orgs);
        configured.resolve(files);
      },
    });
    starting.catch(configured.reject);
    configured.promise.catch(() => {});
    // Both run to their end, so that a failure of one does not leave the other running unnoticed.
    const { run } = options;
    const linked = linkPrograms(layout);
    const keysOf = (node: NodeState): Promise<void> =>
      run === undefined ? makeKeys(layout, node) : linked.then(() => runKeyCommands(layout, node, run));
    const keys = await Promise.allSettled([linked, ...nodes.map(keysOf)]);
    cluster = await (waits && !store ? starting : configured.promise);
    options.signal?.throwIfAborted();
    for (const result of keys) if (result.status === 'rejected') throw result.reason;

    say('creating the genesis from the descriptors of all organisations');
    const chainName = 'playground';
    const { namespaces, failClosed, policies = [] } = options;
    writePlan(layout, { chainName, store, hooks: groups, orgs, namespaces, failClosed, policies });
    const genesisHash = await (run === undefined
      ? makeGenesis(layout, orgs, options)
      : runGenesisCommands(layout, orgs, run));
    const state: PlaygroundState = {
      version: 1,
      ready: false,
      detached,
      needsKeys: detached,
      profile,
      controlPlane,
      chainName,
      genesisHash,
      nodes,
      hooks,
    };
    writeState(layout, state);
    for (const node of nodes) {
      const auditLog = options.hasAuditLog === false ? undefined : cluster.auditLog;
      const { pathSecret } = hooks.find((hook) => hook.orgs.includes(node.org)) ?? {};
      if (pathSecret !== undefined) writeFileSync(layout.org(node.org).hookPath, pathSecret, { mode: 0o600 });
      const caller = pathSecret === undefined && { pathSecretFile: null, clientCa: cluster.webhookClientCaFile };
      writeNodeConfig(layout, node, committeeValues(node), {
        webhook: { ...caller, nodeAgents: nodeAgents(controlPlane) },
        cluster: { auditLog, canary: options.canary },
        store: store && storeSection(layout, node, nodes, options.importFile),
        engine: cometbft === undefined ? undefined : engineSection(cometbft, node.enginePort ?? 0),
      });
      if (store) await setUpStore(layout, node, run);
    }
    writeHookFiles(layout, hooks, nodes, options.steady);
    writeLaunchers(layout, cluster);
    await pinChain(layout, cluster, state);
    await readCredential(layout, state);

    const playground = handle(layout, cluster);
    await startPrograms(playground, ports, options);
    if (store) say('starting kube-apiserver on the store');
    storeServes.resolve();
    return { playground, starting };
  } catch (error) {
    storeServes.reject(error);
    await stopEverything(layout, cluster);
    throw error;
  } finally {
    await ports.releaseAll();
  }
}

async function startAgain(
  layout: PlaygroundLayout,
  cluster: Cluster,
  state: PlaygroundState,
  options: PlaygroundOptions,
): Promise<Playground> {
  const { onProgress: say = () => {}, detached = false } = options;
  const { orgs: wanted = state.nodes.length } = options;
  const orgs = typeof wanted === 'number' ? wanted : wanted.length;
  const profile = options.profile ?? state.profile;
  const controlPlane = options.controlPlane ?? state.controlPlane;
  const store = storeOf(state);
  const isSame = orgs === state.nodes.length && profile === state.profile && controlPlane === state.controlPlane;
  const engine = engineOf(state);
  const isOtherKind = state.isCompany ? options.orgs !== undefined : options.company !== undefined;
  const hasOtherReplicas = (options.replicas ?? state.nodes.length) !== state.nodes.length;
  if (
    !isSame ||
    isOtherKind ||
    hasOtherReplicas ||
    (options.store ?? store) !== store ||
    (options.engine ?? engine) !== engine
  ) {
    throw new Error(
      `${layout.dir} contains a playground with other options: start it without options, or delete the folder`,
    );
  }
  if (detached !== state.detached)
    throw new Error(`${layout.dir} contains a playground of another kind: delete the folder`);
  try {
    if (engine === 'cometbft') await cometbftProgram(options);
    say('restarting the control plane');
    if (store === 'etcd') await cluster.startAll();
    const playground = handle(layout, cluster);
    await linkPrograms(layout);
    writeLaunchers(layout, cluster);
    await readCredential(layout, state);
    await startPrograms(playground, new PortReservation(), options);
    if (store === 'chain') await cluster.startAll();
    await waitUntilHooked(cluster, playground.state);
    await waitUntilDeployed(cluster, controlPlane);
    await markReady(playground);
    return playground;
  } catch (error) {
    await stopEverything(layout, cluster);
    throw error;
  }
}

async function cometbftProgram({ onProgress = () => {}, signal }: PlaygroundOptions): Promise<string> {
  return (await ensureBinaries(['cometbft'], { onProgress, signal })).cometbft;
}

async function planNodes(
  layout: PlaygroundLayout,
  orgs: readonly Organisation[],
  ports: PortReservation,
  hasStore: boolean,
  hasCometbft: boolean,
): Promise<NodeState[]> {
  const nodes: NodeState[] = [];
  for (const { name, person } of orgs) {
    const [peer = 0, api = 0, metrics = 0, webhook = 0] = await ports.take(4);
    const args = nodeArguments(layout, name);
    const node = { org: name, person, ports: { peer, api, metrics, webhook }, args, logFile: layout.org(name).log };
    const [storeApi = 0, storePeer = 0] = await ports.take(hasStore ? 2 : 0);
    const [enginePort] = await ports.take(hasCometbft ? 1 : 0);
    nodes.push({
      ...node,
      ...(hasStore && { storePorts: { api: storeApi, peer: storePeer } }),
      ...(enginePort !== undefined && { enginePort }),
    });
  }
  return nodes;
}

async function planHooks(
  layout: PlaygroundLayout,
  groups: readonly HookGroup[],
  ports: PortReservation,
): Promise<HookState[]> {
  const taken = await ports.take(groups.length);
  return groups.map((group, i) => ({
    ...group,
    port: taken[i] ?? 0,
    args: failoverArguments(layout, group.name),
    logFile: layout.hookLog(group.name),
  }));
}

const committeeUsers = (orgs: readonly Organisation[]): readonly ClusterUser[] => [
  // Each has every right that RBAC can give: only the chain refuses changes.
  ...orgs.map(({ name, person }) => ({ name: person, groups: [name], role: 'cluster-admin' })),
  { name: UNBOUND_USER, groups: [], role: 'cluster-admin' },
  ...orgs.map(({ name }) => ({ name: observerUser(name), groups: [OBSERVERS_GROUP] })),
];

function startControlPlane(
  layout: PlaygroundLayout,
  options: PlaygroundOptions,
  forChain: Pick<ClusterOptions, 'users' | 'webhookHosts' | 'externalEtcd' | 'onConfigured'>,
): Promise<Cluster> {
  const { cluster: more = {}, detached = false, onProgress = () => {}, signal } = options;
  const { externalEtcd, users = [] } = forChain;
  return startCluster({
    ...forChain,
    dir: layout.clusterDir,
    detached,
    onProgress,
    signal,
    extraApiServerArgs: [...(externalEtcd ? [JSON_STORAGE] : []), ...(more.extraApiServerArgs ?? [])],
    components: options.controlPlane === 'full' ? ['controller-manager', 'scheduler', 'kwok'] : (more.components ?? []),
    extraControllerArgs: more.extraControllerArgs ?? [],
    schedulerUser: more.schedulerUser,
    release: more.release,
    mayDownload: more.mayDownload,
    leaderElection: more.leaderElection,
    ...(options.staticGuard
      ? {
          staticManifests: { webhooksDir: layout.staticDir },
          featureGates: { ManifestBasedAdmissionControlConfig: true },
        }
      : {}),
    users: [...users, ...(more.users ?? [])],
  });
}

async function startPrograms(
  playground: Playground,
  ports: PortReservation,
  { onProgress: say = () => {}, signal }: PlaygroundOptions,
): Promise<void> {
  const { layout } = playground;
  const { nodes, hooks } = playground.state;
  say(nodes.length === 1 ? 'starting the node' : `starting ${nodes.length} nodes`);
  for (const [i, node] of nodes.entries()) {
    signal?.throwIfAborted();
    await ports.release(...Object.values(node.ports), ...Object.values(node.storePorts ?? {}), node.enginePort ?? 0);
    await playground.startNode(i, { isReady: false });
  }
  await Promise.all(nodes.map((_, i) => playground.waitUntilReady(i)));
  for (const [i, hook] of hooks.entries()) {
    signal?.throwIfAborted();
    await ports.release(hook.port, playground.state.apiPort ?? 0);
    await startFailover(layout, i);
  }
}

/** Returns when they are ready. */
async function addReplicas(
  playground: Playground,
  added: readonly NodeState[],
  ports: PortReservation,
  signal?: AbortSignal,
): Promise<void> {
  const { layout } = playground;
  const [first] = playground.state.nodes;
  assert(first);
  for (const node of added) writeReplicaConfig(layout, node);
  await fillReplicas(layout, first, added);
  const { nodes } = await updateState(layout, (state) => ({ ...state, nodes: [...state.nodes, ...added] }));
  for (const node of added) {
    signal?.throwIfAborted();
    await ports.release(...Object.values(node.ports));
    await playground.startNode(nodes.indexOf(node), { isReady: false });
  }
  await Promise.all(nodes.map((_, i) => playground.waitUntilReady(i, JOIN_TIMEOUT_MS)));
}

/** Returns when a node answers through it. */
async function startFailover(layout: PlaygroundLayout, index: number): Promise<void> {
  const state = await updateState(layout, async (current) => {
    const hook = current.hooks[index];
    if (hook === undefined) throw new Error(`hook ${index} does not exist`);
    return withHook(current, index, { process: await startProgram(hook, current.detached) });
  });
  const started = state.hooks[index];
  if (started === undefined) return;
  // Through it to a node that is ready. On a busy machine the first probes may have been too late.
  const passes = async () =>
    (await httpsGet(`https://127.0.0.1:${started.port}/readyz`, layout.webhookCaFile)).status === 200;
  await waitForProgram(`the failover of hook ${started.name}`, started, passes, READY_TIMEOUT_MS);
}

async function markReady({ layout, cluster }: Playground): Promise<void> {
  writeEnv(layout, cluster, await updateState(layout, (state) => ({ ...state, ready: true })));
}

/** Prepares the directory for a new playground. Files that belong to no playground are kept. */
function reset(layout: PlaygroundLayout): void {
  const { envFile, stateFile, clusterDir, staticDir, orgsDir, hooksDir, chainHome, binDir } = layout;
  for (const path of [envFile, stateFile, clusterDir, staticDir, orgsDir, hooksDir, chainHome, binDir]) {
    rmSync(path, { recursive: true, force: true });
  }
  for (const dir of [layout.dir, orgsDir, hooksDir, staticDir]) mkdirSync(dir, { recursive: true, mode: 0o700 });
  writePassphrase(layout);
}

/** Only known processes, each identified by its pid and start time. */
async function stopEverything(layout: PlaygroundLayout, cluster: Cluster | undefined): Promise<void> {
  if (hasState(layout)) {
    const { nodes, hooks } = readState(layout);
    const programs = [...nodes, ...hooks].flatMap(({ process }) => process ?? []);
    await Promise.all(programs.map((process) => endWithChildren(process, () => terminate(process, STOP_GRACE_MS))));
  }
  await cluster?.stop();
}

function handle(layout: PlaygroundLayout, cluster: Cluster): Playground {
  const env = {
    ...GO_ENVIRONMENT,
    PATH: `${layout.binDir}:${process.env['PATH'] ?? ''}`,
    KUBECONFIG: cluster.kubeconfig,
    KUBECACHEDIR: cluster.kubectlCacheDir,
    KUBECTL_CHAIN_HOME: layout.chainHome,
    KUBECTL_CHAIN_PASSPHRASE_FILE: layout.passphraseFile,
  };
  // kubectl and its plugin have settings in the home directory of the user.
  const pluginEnv = { ...env, HOME: layout.dir };
  const withEnv = (options: CommandOptions): CommandOptions => ({ ...options, env: { ...env, ...options.env } });
  const nodeAt = (index: number): NodeState => {
    const node = readState(layout).nodes[index];
    if (node === undefined)
      throw new Error(`node ${index} does not exist: use 0 to ${readState(layout).nodes.length - 1}`);
    return node;
  };
  const paused = new Set<number>();
  const processOf = (index: number) => {
    const { process } = nodeAt(index);
    if (process === undefined) throw new Error(`node ${index} was never started`);
    return process;
  };
  const writeOut = (state: PlaygroundState): void => {
    if (state.ready) writeEnv(layout, cluster, state);
  };

  async function end(index: number, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const process = processOf(index);
    if (signal === 'SIGTERM' && nodeAt(index).replica !== undefined) {
      await updateState(layout, (state) => withNode(state, index, { isEnding: true }));
      await sleep(PRE_STOP_MS);
    }
    await endWithChildren(process, async () => {
      sendSignal(process, signal);
      // A stopped process would not receive SIGTERM.
      if (signal === 'SIGTERM') sendSignal(process, 'SIGCONT');
      if (!(await waitUntilGone(process, STOP_GRACE_MS)))
        throw new Error(`node ${index} is still running after ${signal}`);
    });
  }

  async function waitUntilReady(index: number, timeoutMs = READY_TIMEOUT_MS): Promise<void> {
    const node = nodeAt(index);
    const isReady = async () => {
      const { status, text } = await getApi(layout, node, '/readyz');
      if (status !== 200) throw new Error(`${status} ${text.slice(0, 300)}`);
      return true;
    };
    await waitForProgram(`node ${index} (${node.org})`, node, isReady, timeoutMs);
    if (node.storePorts !== undefined) await waitForStore(layout, node, timeoutMs);
  }

  async function startNode(index: number, { isReady = true, program, needsKeys }: StartOptions = {}): Promise<void> {
    nodeAt(index);
    const state = await updateState(layout, async (current) => {
      const node = current.nodes[index];
      if (node === undefined || isRunning(node)) return current;
      const args = program === undefined ? node.args : [...program, ...node.args.slice(1)];
      return withNode(current, index, {
        process: await startProgram({ ...node, args }, current.detached, needsKeys ?? current.needsKeys),
        isEnding: false,
      });
    });
    writeOut(state);
    if (isReady) await waitUntilReady(index);
  }

  async function scale(count: number, vote: (addresses: readonly string[]) => Promise<void>): Promise<void> {
    const { nodes, apiPort } = readState(layout);
    if (apiPort === undefined) throw new Error('only a company that began with the option `replicas` can scale');
    const ports = new PortReservation();
    try {
      const added = await planReplicas(layout, nodes.length, count, ports);
      await vote(peerAddresses([...nodes, ...added].slice(0, count)));
      if (added.length > 0) await addReplicas(playground, added, ports);
      const ignore = (): void => {};
      await untilSettled(pipedTerminal(pluginEnv, ignore, ignore), { context: COMPANY.person });
    } finally {
      await ports.releaseAll();
    }
    const leavers = nodes.slice(count);
    await Promise.all(leavers.map((_, i) => end(count + i, 'SIGTERM')));
    writeOut(await updateState(layout, (state) => ({ ...state, nodes: state.nodes.slice(0, count) })));
    for (const node of leavers) rmSync(filesOf(layout, node).dataDir, { recursive: true, force: true });
  }

  const playground: Playground = {
    dir: layout.dir,
    layout,
    cluster,
    get state() {
      return readState(layout);
    },
    env,
    kubectl: (user, args, options = {}) => {
      // kubectl accepts no flag before the name of a plugin.
      const before = args[0] === 'chain' ? ['chain'] : [];
      const all = [...before, `--context=${user}`, ...args.slice(before.length)];
      return runCommand(cluster.kubectl, all, withEnv(options));
    },
    chain: (member, args, options = {}) => {
      const state = readState(layout);
      const found = membersOf(state).find(({ person }) => person === member);
      if (member !== null && found === undefined) throw new Error(`member ${member} does not exist`);
      const key = found ? ['--key', layout.org(found.org).memberKey(found.person)] : [];
      const user = found && state.isCompany ? [`--context=${found.person}`] : [];
      return runPlugin([...user, ...args, ...key], { ...options, env: { ...pluginEnv, ...options.env } });
    },
    kill: (index) => end(index, 'SIGKILL'),
    stopNode: (index) => end(index, 'SIGTERM'),
    pause: (index) => {
      paused.add(processOf(index).pid);
      sendSignal(processOf(index), 'SIGSTOP');
    },
    resume: (index) => {
      paused.delete(processOf(index).pid);
      sendSignal(processOf(index), 'SIGCONT');
    },
    isRunning: (index) => {
      const { process } = readState(layout).nodes[index] ?? {};
      return process !== undefined && isAlive(process) && !paused.has(process.pid);
    },
    startNode,
    waitUntilReady,
    installHooks: async () => {
      await installHooks(layout, cluster, readState(layout), pluginEnv);
      await waitUntilHooked(cluster, readState(layout));
    },
    waitUntilHooked: () => waitUntilHooked(cluster, readState(layout)),
    onlyAsk: async (hookIndex, nodeIndexes) => {
      const { hooks, nodes } = readState(layout);
      const hook = hooks[hookIndex];
      if (hook?.process === undefined) throw new Error(`hook ${hookIndex} is not running`);
      writeHookConfig(
        layout,
        hook,
        nodes.filter((_, i) => nodeIndexes.includes(i)),
      );
      await updateState(layout, (state) => withHook(state, hookIndex, { only: nodeIndexes }));
      await terminate(hook.process, STOP_GRACE_MS);
      await startFailover(layout, hookIndex);
    },
    fill: async (index, fromIndex) => {
      if (isRunning(nodeAt(index))) throw new Error(`node ${index} is running: stop it first`);
      await fillReplicas(layout, nodeAt(fromIndex), [nodeAt(index)]);
    },
    scale,
    stop: () => stopEverything(layout, cluster),
  };
  return playground;
}
