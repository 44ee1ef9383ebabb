import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { withUnconfirmedSession } from '../../cmd/kubectl-chain/core/chain/session.ts';
import { KubeApi } from '../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { installedZone } from '../../cmd/kubectl-chain/core/installed-gate/planned-zone.ts';
import { gateEntries } from '../../cmd/kubectl-chain/core/installed-gate/settings.ts';
import { applyPlan } from '../../cmd/kubectl-chain/installation/gate/apply-plan.ts';
import { planInstall } from '../../cmd/kubectl-chain/installation/gate/install-plan.ts';
import type { Cluster } from '../control-plane/cluster.ts';
import { nodeAgents } from './full-control-plane.ts';
import type { PlaygroundLayout } from './layout.ts';
import { reviewsAnswered } from './node-process.ts';
import { mustRunPlugin, pipedTerminal } from './run-plugin.ts';
import type { HookState, NodeState, PlaygroundState } from './state.ts';

const ACTIVE_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 100;
/** Each probe is a TLS handshake. */
const STEADY_PROBES = { probeIntervalMs: 5_000, probeTimeoutMs: 4_000 };

export function failoverArguments(layout: PlaygroundLayout, hook: string): string[] {
  return [layout.chainNode, 'failover', '--config', layout.hookConfig(hook)];
}

export function hookUrl({ service, port, pathSecret }: Pick<HookState, 'service' | 'port' | 'pathSecret'>): string {
  return `https://${service ?? '127.0.0.1'}:${port}/admit${pathSecret === undefined ? '' : `/${pathSecret}`}`;
}

/** The configurations of the failovers, and the authorities of the webhooks of the nodes, any of which may answer. */
export function writeHookFiles(
  layout: PlaygroundLayout,
  hooks: readonly HookState[],
  nodes: readonly NodeState[],
  steady = false,
): void {
  for (const hook of hooks) writeHookConfig(layout, hook, nodes, steady);
  writeFileSync(layout.webhookCaFile, `${nodes.map((node) => caOf(layout, node)).join('\n')}\n`);
}

/** The failover calls those of `nodes` that belong to the webhook. */
export function writeHookConfig(
  layout: PlaygroundLayout,
  hook: HookState,
  nodes: readonly NodeState[],
  steady = false,
): void {
  const group = nodes.filter(({ org }) => hook.orgs.includes(org));
  const config = {
    listenHost: '127.0.0.1',
    listenPort: hook.port,
    ...(steady && STEADY_PROBES),
    backends: group.map((node) => ({
      host: '127.0.0.1',
      port: node.ports.webhook,
      probe: { url: `https://127.0.0.1:${node.ports.webhook}/readyz`, caPem: caOf(layout, node) },
    })),
  };
  writeFileSync(layout.hookConfig(hook.name), `${JSON.stringify(config, null, 2)}\n`);
}

function caOf(layout: PlaygroundLayout, { org }: NodeState): string {
  return readFileSync(`${layout.org(org).nodeDir}/tls/webhook-ca.crt`, 'utf8').trimEnd();
}

/** Arguments of `kubectl` (which accepts no flag before the name of a plugin) that install the webhooks in the API server. */
export function installArguments(
  layout: PlaygroundLayout,
  { hooks, controlPlane, isCompany }: PlaygroundState,
): string[] {
  const urls = hooks.flatMap((hook) => ['--hook', `${hook.name}=${hookUrl(hook)}`]);
  // kwok acts for every kubelet under a name that no production cluster excludes from the gate.
  const agents = nodeAgents(controlPlane).flatMap((user) => ['--node-agent', user]);
  if (isCompany) return ['chain', 'install', ...agents, '--yes'];
  return ['chain', 'install', ...urls, ...agents, '--webhook-ca', layout.webhookCaFile, '--mirrors', '--yes'];
}

/** Installs the webhooks in the API server. @throws Error if it refuses them. */
export async function installHooks(
  layout: PlaygroundLayout,
  cluster: Cluster,
  state: PlaygroundState,
  env: Readonly<Record<string, string>>,
): Promise<void> {
  const [, ...install] = installArguments(layout, state);
  await mustRunPlugin([...install, `--context=${cluster.adminContext}`], { env });
}

/** `install` refuses a chain on old rules. This writes the gate that such a chain has, with a single entry for each webhook. */
export async function installOldGate(
  layout: PlaygroundLayout,
  cluster: Cluster,
  state: PlaygroundState,
  env: Readonly<Record<string, string>>,
): Promise<void> {
  const { hooks, controlPlane } = state;
  const ignore = (): void => {};
  const terminal = pipedTerminal(env, ignore, ignore);
  const options = {
    context: cluster.adminContext,
    hook: hooks.map((hook) => `${hook.name}=${hookUrl(hook)}`),
    nodeAgent: nodeAgents(controlPlane),
    webhookCa: layout.webhookCaFile,
    mirrors: true,
  };
  const kube = new KubeApi(terminal, options);
  await withUnconfirmedSession(terminal, options, async (session) => {
    const plan = await planInstall(session, kube, options);
    const settings = { ...plan.settings, isConfirmed: false };
    const webhooks = gateEntries(plan.record, settings, installedZone(plan.gate));
    await applyPlan(session, kube, { ...plan, settings, gate: { ...plan.gate, webhooks } }, ignore);
  });
  await waitUntilHooked(cluster, state);
}

/**
 * Returns when a dry run has passed every webhook. The API server needs a moment to receive a new configuration, and until then it would admit
 * everything. The counters of the nodes show that they were called.
 * @throws Error with the last answer after half a minute.
 */
export async function waitUntilHooked(cluster: Cluster, state: PlaygroundState): Promise<void> {
  const counts = () =>
    Promise.all(
      state.hooks.map(async ({ orgs }) => {
        const group = state.nodes.filter(({ org }) => orgs.includes(org));
        const answered = await Promise.all(group.map((node) => reviewsAnswered(node).catch(() => 0)));
        return answered.reduce((sum, count) => sum + count, 0);
      }),
    );
  const before = await counts();
  const deadline = performance.now() + ACTIVE_TIMEOUT_MS;
  for (;;) {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'kubectl-chain-check' } };
    const dryRun = '/api/v1/namespaces/default/configmaps?dryRun=All';
    const { status, text } = await cluster.request(dryRun, { method: 'POST', body });
    const asked = (await counts()).every((count, i) => count > (before[i] ?? 0));
    if (status === 201 && asked) return;
    if (performance.now() > deadline) {
      throw new Error(
        `the change was not admitted through all hooks: ${asked ? '' : 'the API server did not call every hook; '}${status} ${text}`,
      );
    }
    await sleep(POLL_INTERVAL_MS);
  }
}
