import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { PLATFORMS } from '../../cmd/kubectl-chain/configuration/cluster-records/platforms.ts';
import { workloadPolicy } from '../unit/cmd/policies/workload-policy.ts';
import { webhookConfiguration } from '../../src/change/index.ts';
import { parsePolicySpec } from '../../src/governance/policy-parse.ts';
import { requiredScope } from '../../src/governance/zone.ts';
import { SINCE_VERSION } from '../../src/types/rules.ts';
import type { ClusterId } from '../../src/types/brand.ts';
import type { Zone } from '../../src/types/zone.ts';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import type { RequestInit } from '../../tools/control-plane/request.ts';
import { print } from './figure.ts';
import { startIdleWebhook } from './idle-webhook.ts';
import { cpuMs } from './process-usage.ts';

const CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
const CORE = '/api/v1/namespaces/default';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
const PEER = 'edition 4';
const COMPILES_PER_ROUND = 3;
/** For the API server's informer to see a changed configuration. */
const INFORMER_MS = 100;

type Call = readonly [path: string, init: RequestInit];

const post = (path: string, body: object, headers = {}): Call => [path, { method: 'POST', body, headers }];
const patch = (path: string, body: object, headers = {}): Call => [
  path,
  { method: 'PATCH', body, headers, contentType: 'application/merge-patch+json' },
];
const as = (user: string) => ({ 'impersonate-user': user, 'impersonate-group': ['system:masters', 'system:nodes'] });
const pod = (name: string): object => ({
  metadata: {
    name,
    labels: { app: 'web' },
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'web', controller: true }],
  },
  spec: { nodeName: 'n1', containers: [{ name: 'web', image: 'web' }] },
});

const WRITES = {
  lease: (id) => patch(`${LEASES}/beat`, { spec: { holderIdentity: id } }, as('system:node:n1')),
  'pod status': (id) => patch(`${CORE}/pods/web/status`, { status: { message: id } }, as('system:node:n1')),
  'recorded pod': (id) => post(`${CORE}/pods`, pod(id), as('system:serviceaccount:kube-system:replicaset-controller')),
  'gated configmap': (id) => post(`${CORE}/configmaps`, { metadata: { name: id } }),
} satisfies Record<string, (id: string) => Call>;

function zoneOf(spec: object): Zone | undefined {
  const cluster = { name: 'bench' as ClusterId, failClosed: 'governed', chainNamespace: 'kubectl-chain' } as const;
  return requiredScope(cluster, [{ spec: parsePolicySpec(spec, SINCE_VERSION.zones) }]).zone;
}

const { spec } = workloadPolicy(['a', 'b', 'c', 'd'], ['shop']);
const SUBJECTS: Readonly<Record<string, { readonly edition?: number; readonly zone?: Zone | undefined }>> = {
  [PEER]: { edition: 4 },
  all: {},
  'governed, workloads': { zone: zoneOf(spec) },
  'governed, namespace': { zone: zoneOf({ ...spec, match: [{ namespaces: ['shop'] }] }) },
};

/** CPU time of a real API server for the match conditions of two hooks and the record entry. The webhook behind them does nothing. */
export async function benchConditions(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      rounds: { type: 'string', default: '5' },
      writes: { type: 'string', default: '200' },
      platform: { type: 'string' },
    },
  });
  const platform = PLATFORMS.find(({ name }) => name === values.platform);
  if (values.platform !== undefined && platform === undefined)
    throw new Error(`--platform must be one of ${PLATFORMS.map(({ name }) => name).join(', ')}`);
  const rounds = Number(values.rounds);
  const dir = mkdtempSync(join(tmpdir(), 'bench-conditions-'));
  const idle = await startIdleWebhook();
  const cluster = await startCluster({ dir });
  try {
    await send(cluster, post(`${CORE}/serviceaccounts`, { metadata: { name: 'default' } }));
    await send(cluster, post(`${CORE}/pods`, pod('web')));
    await send(cluster, post(LEASES, { metadata: { name: 'beat' } }));
    const hook = (name: string) => ({ name, ...idle.clientConfig });
    const meansMs: Record<string, Record<string, number>> = {};
    for (let round = 0; round < rounds; round++) {
      for (const [subject, { zone, ...edition }] of Object.entries(SUBJECTS)) {
        const exclusions = { ...edition, operators: platform?.operators ?? [] };
        const options = { name: 'bench', hooks: ['east', 'west'].map(hook), record: hook('record'), exclusions, zone };
        await send(cluster, post(CONFIGURATIONS, webhookConfiguration(options)));
        for await (const [metric, ms] of measure(cluster, Number(values.writes))) {
          const bySubject = (meansMs[metric] ??= {});
          bySubject[subject] = (bySubject[subject] ?? 0) + ms / rounds;
        }
        await send(cluster, [`${CONFIGURATIONS}/bench`, { method: 'DELETE' }]);
      }
    }
    for (const [metric, bySubject] of Object.entries(meansMs)) {
      for (const [subject, value] of Object.entries(bySubject)) {
        const ratioTo = { subject: PEER, ratio: value / (bySubject[PEER] ?? Number.NaN) };
        print({ bench: 'conditions', subject, metric, value, unit: 'ms', ...(subject !== PEER && { ratioTo }) });
      }
    }
  } finally {
    await cluster.stop();
    await idle.close();
    rmSync(dir, { recursive: true, force: true });
  }
}

let serial = 0;
const nextId = (): string => `id-${serial++}`;

/** Means, not medians: they include the garbage collector, and are finer than a clock tick. */
async function* measure(cluster: Cluster, writes: number): AsyncGenerator<readonly [metric: string, ms: number]> {
  const pids = cluster.processes.flatMap(({ name, pid }) => (name === 'kube-apiserver' ? [pid] : []));
  const nextWriteMs = async (): Promise<number> => {
    const fromMs = cpuMs(pids);
    await sleep(INFORMER_MS);
    await send(cluster, WRITES.lease(nextId()));
    return cpuMs(pids) - fromMs;
  };
  let compilingMs = 0;
  for (let i = 0; i < COMPILES_PER_ROUND; i++) {
    // Like a resync, this drops the compiled conditions. The next write compiles them again, the one after it does not.
    await send(cluster, patch(`${CONFIGURATIONS}/bench`, { metadata: { annotations: { resync: nextId() } } }));
    compilingMs += (await nextWriteMs()) - (await nextWriteMs());
  }
  yield ['compile', compilingMs / COMPILES_PER_ROUND];
  if (writes === 0) return;
  for (const [metric, write] of Object.entries(WRITES)) {
    const fromMs = cpuMs(pids);
    for (let i = 0; i < writes; i++) await send(cluster, write(nextId()));
    yield [metric, (cpuMs(pids) - fromMs) / writes];
  }
}

async function send(cluster: Cluster, [path, init]: Call): Promise<void> {
  const { status, text } = await cluster.request(path, init);
  if (status >= 300) throw new Error(`${path}: ${text}`);
}
