/** Starts a real API server with a chain in front of it, or opens one that runs. */
import { resolve } from 'node:path';
import { attachCluster, type Cluster } from '../control-plane/cluster.ts';
import { withLock } from '../control-plane/lock.ts';
import { waitUntilDeployed } from './full-control-plane.ts';
import { waitUntilHooked } from './hooks.ts';
import { playgroundLayout, type PlaygroundLayout } from './layout.ts';
import { startPage } from './page.ts';
import { linkPrograms, readCredential, writeLaunchers } from './plugin.ts';
import { PortReservation } from './ports.ts';
import { engineOf, hasState, isRunning, readState, storeOf, type PlaygroundState } from './state.ts';
import type { PlaygroundOptions } from './options.ts';
import { handle, markReady, startPrograms, stopEverything, type Playground } from './handle.ts';
import { cometbftProgram, foundChain, foundCommittee, foundCompany } from './first-start.ts';

export type { Playground, StartOptions } from './handle.ts';
export type { CompanyOptions, PlaygroundOptions } from './options.ts';

/** A playground whose nodes do not wait for the API server. */
export interface EarlyPlayground {
  /** The chain runs; the API server may still have to be built. */
  readonly chain: Playground;
  /** The API server also runs, without webhooks: the caller installs them with `installArguments`. Rejects if it cannot be built or started. */
  readonly whole: Promise<Playground>;
}

const ATTEMPTS_MAX = 3;

/**
 * Starts everything and returns when a change passes the webhooks. If the directory has a stopped playground, that one continues with its data.
 * @throws Error if anything does not start; then nothing keeps running.
 */
export function startPlayground(options: PlaygroundOptions): Promise<Playground> {
  const layout = playgroundLayout(resolve(options.dir));
  // Two that start in the same directory would delete files of each other.
  return withLock(layout.startLockFile, async () => withPage(await start(layout, options), options));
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
  const programs = [...(state?.nodes ?? []), ...(state?.hooks ?? []), state?.page];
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

async function withPage(playground: Playground, options: PlaygroundOptions): Promise<Playground> {
  if (options.page !== true && playground.state.page === undefined) return playground;
  try {
    options.signal?.throwIfAborted();
    options.onProgress?.('starting the voting page');
    await startPage(playground);
    return playground;
  } catch (error) {
    await playground.stop();
    throw error;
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
