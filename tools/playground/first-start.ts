/** Creates a playground in an empty directory, for one company or for a committee. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { newHookPath } from '../../cmd/kubectl-chain/installation/node/objects/shared.ts';
import { JSON_STORAGE } from '../../src/etcd/transfer/setup.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../src/types/rules.ts';
import { ensureBinaries } from '../control-plane/build.ts';
import { startCluster, type Cluster, type ClusterOptions, type ClusterUser } from '../control-plane/cluster.ts';
import { COMPANY_USERS, createShop, runInit } from './company.ts';
import { engineSection, moveTo } from './engine.ts';
import { makeGenesis, makeKeys, runGenesisCommands, runKeyCommands, writePassphrase, writePlan } from './founding.ts';
import { addFakeNodes, nodeAgents, waitUntilDeployed } from './full-control-plane.ts';
import { failoverArguments, installOldGate, writeHookFiles } from './hooks.ts';
import type { PlaygroundLayout } from './layout.ts';
import { committeeValues, writeNodeConfig } from './node-config.ts';
import { nodeArguments } from './node-process.ts';
import { OBSERVERS_GROUP, observerUser, writeObserverKubeconfigs } from './observers.ts';
import {
  COMPANY,
  hookGroups,
  organisations,
  profileDefault,
  UNBOUND_USER,
  type HookGroup,
  type Organisation,
} from './organisations.ts';
import { linkPrograms, pinChain, readCredential, writeApiAuthorities, writeLaunchers } from './plugin.ts';
import { PortReservation } from './ports.ts';
import { peerAddresses, planReplicas, servicesArguments } from './replicas.ts';
import { writeState, type HookState, type NodeState, type PlaygroundState } from './state.ts';
import { setUpStore, storeAddress, storePlan, storeSection } from './store.ts';
import type { CompanyOptions, PlaygroundOptions } from './options.ts';
import { addReplicas, handle, markReady, startPrograms, stopEverything, type Playground } from './handle.ts';

export async function foundCompany(layout: PlaygroundLayout, options: CompanyOptions): Promise<Playground> {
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
      // The API server reads a static guard before it knows any Service.
      usesService: options.staticGuard !== true,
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

export async function foundCommittee(layout: PlaygroundLayout, options: PlaygroundOptions): Promise<Playground> {
  const { playground: early, starting } = await foundChain(layout, options, true);
  const { controlPlane } = early.state;
  try {
    const cluster = await starting;
    const playground = handle(layout, cluster);
    options.signal?.throwIfAborted();
    await addFakeNodes(cluster, controlPlane);
    await options.beforeInstall?.(playground);
    options.onProgress?.('installing the webhook configuration');
    const { appVersion = APP_VERSION_OLDEST_SERVED } = options;
    if (appVersion >= APP_VERSION_OLDEST_SERVED) await playground.installHooks();
    else await installOldGate(layout, cluster, playground.state, { ...playground.env, HOME: layout.dir });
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
export async function foundChain(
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

export async function cometbftProgram({ onProgress = () => {}, signal }: PlaygroundOptions): Promise<string> {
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

/** Prepares the directory for a new playground. Files that belong to no playground are kept. */
function reset(layout: PlaygroundLayout): void {
  const { envFile, stateFile, clusterDir, staticDir, orgsDir, hooksDir, chainHome, binDir } = layout;
  for (const path of [envFile, stateFile, clusterDir, staticDir, orgsDir, hooksDir, chainHome, binDir]) {
    rmSync(path, { recursive: true, force: true });
  }
  for (const dir of [layout.dir, orgsDir, hooksDir, staticDir]) mkdirSync(dir, { recursive: true, mode: 0o700 });
  writePassphrase(layout);
}
