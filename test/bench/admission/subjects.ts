import { join } from 'node:path';
import { cacheDir } from '../../../tools/control-plane/build.ts';
import { startCluster, type Cluster } from '../../../tools/control-plane/cluster.ts';
import { guard, release } from '../../../tools/control-plane/guardian.ts';
import { addFakeNodes } from '../../../tools/playground/full-control-plane.ts';
import type { Profile } from '../../../tools/playground/organisations.ts';
import { NODE } from '../../../tools/playground/paths.ts';
import { attachPlayground, startPlayground, type Playground } from '../../../tools/playground/playground.ts';
import { mustRun } from '../../../tools/playground/run-command.ts';
import type { ControlPlane } from '../../../tools/playground/state.ts';
import { checkOut } from '../../released/check-out.ts';
import { startIdleWebhook } from '../idle-webhook.ts';
import { Committee } from '../../cluster/harness/committee.ts';
import { governMany, untilAdopted } from '../../cluster/harness/many-namespaces.ts';

/** A cluster to measure. Each has its own API server: in a shared one, the observers would report the writes of the peer as a bypass. */
export interface Subject {
  readonly name: string;
  readonly cluster: Cluster;
  readonly playground?: Playground;
  readonly stop: () => Promise<void>;
}

export interface Gate {
  /** `default`: the README's installation, which has one node. */
  readonly profile: Profile | 'default';
  /** Undefined: the working tree. */
  readonly commit: string | undefined;
}

export async function startWithoutWebhook(dir: string, controlPlane: ControlPlane): Promise<Subject> {
  const components = controlPlane === 'full' ? (['controller-manager', 'scheduler', 'kwok'] as const) : [];
  const cluster = await startCluster({ dir, components });
  await addFakeNodes(cluster, controlPlane);
  return { name: 'none', cluster, stop: () => cluster.stop() };
}

export async function startPeer(dir: string, controlPlane: ControlPlane): Promise<Subject> {
  const { cluster } = await startWithoutWebhook(dir, controlPlane);
  const idle = await startIdleWebhook();
  const path = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
  const { status, text } = await cluster.request(path, { method: 'POST', body: idle.configuration });
  if (status !== 201) throw new Error(`the idle webhook was not installed: ${text}`);
  return { name: 'idle-webhook', cluster, stop: () => cluster.stop().then(() => idle.close()) };
}

export async function startGate(dir: string, controlPlane: ControlPlane, gate: Gate): Promise<Subject> {
  const { profile, commit } = gate;
  const name = profile === 'default' ? profile : `${profile} with receipts`;
  if (commit !== undefined) {
    const layout = profile === 'default' ? ['--company'] : [`--profile=${profile}`, '--receipts'];
    const flags = [...layout, `--control-plane=${controlPlane}`];
    return { name: `${name} at ${commit}`, ...(await startCommit(dir, commit, flags)) };
  }
  const layout = profile === 'default' ? { company: {} } : { profile, receipts: true };
  const playground = await startPlayground({ dir, controlPlane, ...layout });
  return { name, cluster: playground.cluster, playground, stop: playground.stop };
}

/** The README's installation with `--replicas 4`. */
export async function startReplicas(dir: string, controlPlane: ControlPlane): Promise<Subject> {
  const playground = await startPlayground({ dir, controlPlane, company: {}, replicas: 4 });
  return { name: 'four replicas', cluster: playground.cluster, playground, stop: playground.stop };
}

/** The README's installation with 200 governed namespaces. */
export async function startLarge(dir: string, controlPlane: ControlPlane): Promise<Subject> {
  const playground = await startPlayground({ dir, controlPlane, company: {} });
  const committee = new Committee(playground);
  await governMany({ playground, committee });
  await untilAdopted(committee);
  committee.close();
  return { name: '200 namespaces', cluster: playground.cluster, playground, stop: playground.stop };
}

/** The commit's own playground, with its nodes, rules and webhook configuration. */
async function startCommit(dir: string, commit: string, flags: readonly string[]): Promise<Omit<Subject, 'name'>> {
  const cwd = join(dir, 'sources');
  await checkOut(commit, cwd);
  // The benchmark reads the nodes without a key.
  const env = { KUBECTL_CHAIN_BINARIES: cacheDir(), CHAIN_NODE_TRUST_LOOPBACK: 'true' };
  const options = { cwd, env, timeoutMs: 1_800_000 };
  await mustRun(NODE, ['tools/playground/main.ts', 'up', `--dir=${dir}`, ...flags], options);
  const playground = await attachPlayground(dir);
  const { cluster, state } = playground;
  const processes = [...cluster.processes, ...[...state.nodes, ...state.hooks].map(({ process }) => process)];
  // `up` detaches them, so they would survive an interrupted benchmark.
  const pids = processes.flatMap((one) => one?.pid ?? []);
  pids.forEach(guard);
  return { cluster, playground, stop: () => playground.stop().then(() => pids.forEach(release)) };
}
