import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { batchDelayMs } from '../../../src/replica/pool/mempool.ts';
import type { Cluster } from '../../../tools/control-plane/cluster.ts';
import { runKubectl } from '../../../tools/control-plane/kubectl.ts';
import { closedLoop, type LoopResult } from '../closed-loop.ts';
import { quantile } from '../figure.ts';
import { cpuMs } from '../process-usage.ts';
import { usageOf, usagePerCreate } from './node-usage.ts';
import type { Subject } from './subjects.ts';

/** A value of one run, under its name. */
export type Values = Readonly<Record<string, { readonly value: number; readonly unit: string }>>;

export interface Scenario {
  readonly controlPlane: 'api' | 'full';
  readonly rounds: number;
  /** `tag` is another one in each run, and a name for objects. */
  run(subject: Subject, tag: string): Promise<Values>;
}

const BURST_OBJECTS = 200;
/** Until the observer has reported the last approved change as stored. */
const CONFIRMED_MS = 1_500;
const EXEMPT_WRITES = 300;
const ROLLOUT_PODS = 300;
const waitMaxMs = 600_000;

const creates = (clients: number, calls: number, rounds: number): Scenario => ({
  controlPlane: 'api',
  rounds,
  run: (subject, tag) =>
    withUsage(subject, calls, batchDelayMs + 200, () => createConfigMaps(subject.cluster, tag, clients, calls)),
});

/** The nodes still work for `settleMs` after the last answer. That work belongs to this run, and must not slow down the next subject. */
async function withUsage(
  { cluster, playground }: Subject,
  calls: number,
  settleMs: number,
  loop: () => Promise<LoopResult>,
): Promise<Values> {
  if (playground === undefined) return timed(cluster, loop);
  const before = await usageOf(playground);
  const values = await timed(cluster, loop);
  await sleep(settleMs);
  return { ...values, ...usagePerCreate(before, await usageOf(playground), calls) };
}

async function timed(cluster: Cluster, loop: () => Promise<LoopResult>): Promise<Values> {
  const apiServer = cluster.processes.filter(({ name }) => name.includes('apiserver')).map(({ pid }) => pid);
  const beforeMs = cpuMs(apiServer);
  const { latenciesMs, perSecond } = await loop();
  return {
    p50: { value: quantile(latenciesMs, 0.5), unit: 'ms' },
    p99: { value: quantile(latenciesMs, 0.99), unit: 'ms' },
    rate: { value: perSecond, unit: '1/s' },
    'CPU time of the API server for each write': {
      value: (cpuMs(apiServer) - beforeMs) / latenciesMs.length,
      unit: 'ms',
    },
  };
}

const configMap = (name: string): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { value: 'x'.repeat(1_000) } });

export async function createConfigMaps(
  cluster: Cluster,
  tag: string,
  clients: number,
  calls: number,
  namespace = 'default',
): Promise<LoopResult> {
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  return closedLoop(clients, calls, async (index) => {
    const { status, text } = await cluster.request(path, { method: 'POST', body: configMap(`${tag}-${index}`) });
    if (status !== 201) throw new Error(`a create failed: ${status} ${text}`);
    return true;
  });
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  '1 client': creates(1, 150, 5),
  '16 clients': creates(16, 320, 5),
  'exempt writes': { controlPlane: 'api', rounds: 9, run: exemptWrites },
  'approved writes': approvedCreates(1, 100),
  'approved writes, 16 clients': approvedCreates(16, 192),
  'burst of 200': { controlPlane: 'api', rounds: 3, run: burst },
  'rollout of 300 pods': { controlPlane: 'full', rounds: 1, run: rollout },
};

/** One client renews a Lease, as kubelets and controllers do all day. No webhook is called, so the gate costs only its match conditions. */
async function exemptWrites({ cluster, playground }: Subject, tag: string): Promise<Values> {
  const leases = `/apis/coordination.k8s.io/v1/namespaces/${playground?.state.isCompany ? 'shop' : 'default'}/leases`;
  await cluster.request(leases, { method: 'POST', body: { metadata: { name: tag } } });
  const renew = async (index: number): Promise<boolean> => {
    const patch = { method: 'PATCH', contentType: 'application/merge-patch+json' } as const;
    const { status, text } = await cluster.request(`${leases}/${tag}`, {
      ...patch,
      body: { spec: { holderIdentity: `h${index}` } },
    });
    if (status !== 200) throw new Error(`a renewal failed: ${status} ${text}`);
    return true;
  };
  return timed(cluster, () => closedLoop(1, EXEMPT_WRITES, renew));
}

/** Creates ConfigMaps in `shop` that two members have approved. A peer without a chain just creates them, and several companies have no such namespace. */
function approvedCreates(clients: number, calls: number): Scenario {
  const run: Scenario['run'] = async (subject, tag) => {
    const { cluster, playground } = subject;
    if (playground === undefined) return timed(cluster, () => createConfigMaps(cluster, tag, clients, calls));
    if (!playground.state.isCompany) return {};
    const stdin = Array.from({ length: calls }, (_, index) => configMap(`${tag}-${index}`)).join('\n---\n');
    const plugin = async (member: string, args: string): Promise<string> => {
      const { code, stdout, shown } = await playground.chain(member, args.split(' '), { stdin, timeoutMs: waitMaxMs });
      if (code !== 0) throw new Error(`kubectl chain ${args}: ${shown}`);
      return stdout.trim();
    };
    const proposal = await plugin('alice', 'propose change -n shop -f - --yes -o name');
    for (const member of ['bob', 'carol']) await plugin(member, `approve ${proposal} --yes`);
    return withUsage(subject, calls, CONFIRMED_MS, () => createConfigMaps(cluster, tag, clients, calls, 'shop'));
  };
  return { controlPlane: 'api', rounds: 9, run };
}

/** `kubectl apply -k` of a folder with 200 ConfigMaps: one process that asks for and creates one after the other. */
async function burst({ cluster }: Subject, tag: string): Promise<Values> {
  const folder = join(cluster.dir, `burst-${tag}`);
  mkdirSync(folder);
  const objects = Array.from({ length: BURST_OBJECTS }, (_, index) => configMap(`${tag}-${index}`));
  writeFileSync(join(folder, 'objects.yaml'), objects.join('\n---\n'));
  writeFileSync(join(folder, 'kustomization.yaml'), 'namespace: default\nresources: [objects.yaml]\n');
  const startedMs = performance.now();
  const { code, stderr } = await runKubectl(cluster, ['apply', '-k', folder], { timeoutMs: waitMaxMs });
  if (code !== 0) throw new Error(`kubectl apply -k: exit ${code}: ${stderr}`);
  return { time: { value: performance.now() - startedMs, unit: 'ms' } };
}

/** From the creation of a Deployment until all of its pods are available: what its controllers, the scheduler and kwok write goes through the webhooks too. */
async function rollout({ cluster }: Subject, tag: string): Promise<Values> {
  const deployments = '/apis/apps/v1/namespaces/default/deployments';
  const labels = { app: tag };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'none', image: 'none' }] } };
  const startedMs = performance.now();
  const created = await cluster.request(deployments, {
    method: 'POST',
    body: {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: tag },
      spec: { replicas: ROLLOUT_PODS, selector: { matchLabels: labels }, template },
    },
  });
  if (created.status !== 201) throw new Error(`deployment: ${created.status} ${created.text}`);
  const available = async (): Promise<number> => {
    const answer = await cluster.request(`${deployments}/${tag}`);
    return answer.json<{ status?: { availableReplicas?: number } }>().status?.availableReplicas ?? 0;
  };
  await until(`${ROLLOUT_PODS} pods`, async () => (await available()) === ROLLOUT_PODS);
  const ms = performance.now() - startedMs;
  await cluster.request(`${deployments}/${tag}?propagationPolicy=Foreground`, { method: 'DELETE' });
  await until('the end of the pods', async () => (await podsOf(cluster, tag)) === 0);
  return { time: { value: ms, unit: 'ms' } };
}

async function podsOf(cluster: Cluster, tag: string): Promise<number> {
  const answer = await cluster.request(`/api/v1/namespaces/default/pods?labelSelector=app%3D${tag}`);
  return answer.json<{ items: readonly unknown[] }>().items.length;
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + waitMaxMs;
  while (!(await holds())) {
    if (performance.now() > deadlineMs) throw new Error(`waited too long for ${what}`);
    await sleep(100);
  }
}
