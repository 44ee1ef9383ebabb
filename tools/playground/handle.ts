/** Starts, stops and calls the programs of a playground whose files exist. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { untilSettled } from '../../cmd/kubectl-chain/installation/node/replicas/membership.ts';
import type { Cluster } from '../control-plane/cluster.ts';
import { isAlive, sendSignal, terminate, waitUntilGone } from '../control-plane/process.ts';
import { GO_ENVIRONMENT } from '../control-plane/running.ts';
import { writeEnv } from './env.ts';
import { installHooks, waitUntilHooked, writeHookConfig } from './hooks.ts';
import { filesOf, type PlaygroundLayout } from './layout.ts';
import { endWithChildren, getApi, httpsGet, startProgram, waitForProgram } from './node-process.ts';
import { COMPANY } from './organisations.ts';
import { PortReservation } from './ports.ts';
import { fillReplicas, peerAddresses, planReplicas, writeReplicaConfig } from './replicas.ts';
import { runCommand, type CommandOptions, type CommandResult } from './run-command.ts';
import { pipedTerminal, runPlugin, type PluginOptions } from './run-plugin.ts';
import {
  hasState,
  isRunning,
  membersOf,
  readState,
  updateState,
  withHook,
  withNode,
  type NodeState,
  type PlaygroundState,
} from './state.ts';
import { waitForStore } from './store.ts';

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

const READY_TIMEOUT_MS = 60_000;
const JOIN_TIMEOUT_MS = 180_000;
const STOP_GRACE_MS = 20_000;
/** A pod waits longer, because kube-proxy learns of its end later. Here only the handshakes in progress need time. */
const PRE_STOP_MS = 500;

export function handle(layout: PlaygroundLayout, cluster: Cluster): Playground {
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
      const all = [...before, ...unlessGiven(args, '--context', user), ...args.slice(before.length)];
      return runCommand(cluster.kubectl, all, withEnv(options));
    },
    chain: (member, args, options = {}) => {
      const state = readState(layout);
      const found = membersOf(state).find(({ person }) => person === member);
      if (member !== null && found === undefined) throw new Error(`member ${member} does not exist`);
      const key = found ? unlessGiven(args, '--key', layout.org(found.org).memberKey(found.person)) : [];
      const user = found && state.isCompany ? unlessGiven(args, '--context', found.person) : [];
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

export async function startPrograms(
  playground: Playground,
  ports: PortReservation,
  {
    onProgress: say = () => {},
    signal,
  }: { readonly onProgress?: (line: string) => void; readonly signal?: AbortSignal },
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
export async function addReplicas(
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

export async function markReady({ layout, cluster }: Playground): Promise<void> {
  writeEnv(layout, cluster, await updateState(layout, (state) => ({ ...state, ready: true })));
}

/** Only known processes, each identified by its pid and start time. */
export async function stopEverything(layout: PlaygroundLayout, cluster: Cluster | undefined): Promise<void> {
  if (hasState(layout)) {
    const { nodes, hooks, page } = readState(layout);
    const programs = [...nodes, ...hooks, page].flatMap((program) => program?.process ?? []);
    await Promise.all(programs.map((process) => endWithChildren(process, () => terminate(process, STOP_GRACE_MS))));
  }
  await cluster?.stop();
}

/** A default for a flag. The plugin refuses one that is given twice. */
const unlessGiven = (args: readonly string[], flag: string, value: string): readonly string[] =>
  args.some((word) => word === flag || word.startsWith(`${flag}=`)) ? [] : [`${flag}=${value}`];
