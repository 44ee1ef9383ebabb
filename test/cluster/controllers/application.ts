/** The manifests that people write. */
import { manifest } from '../harness/pipeline.ts';
import type { Queues } from './queues.ts';

export const NAMESPACE = 'depot';
export const WORKER_REPLICAS = 3;
const KEDA_VERSION = 'keda.sh/v1alpha1';

const named = (name: string) => ({ name, namespace: NAMESPACE });

export const settings = (level: string): object => manifest('v1', 'ConfigMap', named('settings'), { data: { level } });

export const password = (value: string): object =>
  manifest('v1', 'Secret', named('password'), { data: { value: btoa(value) } });

function workload(kind: string, name: string, image: string, more: object = {}): object {
  const labels = { app: name };
  const envFrom = [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'password' } }];
  const template = { metadata: { labels }, spec: { containers: [{ name, image, envFrom }] } };
  const metadata = { ...named(name), annotations: { 'reloader.stakater.com/auto': 'true' } };
  return manifest('apps/v1', kind, metadata, { spec: { selector: { matchLabels: labels }, template, ...more } });
}

export const web = (image: string): object => workload('Deployment', 'web', image);

/** What runs before the namespace is governed. */
export const APPLICATION: readonly object[] = [
  manifest('v1', 'Namespace', { name: NAMESPACE }),
  settings('info'),
  password('first'),
  web('web:1'),
  workload('Deployment', 'worker', 'worker:1', { replicas: WORKER_REPLICAS }),
  workload('DaemonSet', 'agent', 'agent:1'),
];

function polling({ port }: Queues, queue: keyof Queues['lengths']): object {
  const metadata = { url: `http://127.0.0.1:${port}`, valueLocation: queue, targetValue: '1' };
  return { pollingInterval: 2, triggers: [{ type: 'metrics-api', metadata }] };
}

export function scaledObject(queues: Queues, maxReplicaCount: number): object {
  const spec = {
    ...polling(queues, 'orders'),
    scaleTargetRef: { name: 'worker' },
    maxReplicaCount,
    cooldownPeriod: 1,
    advanced: { restoreToOriginalReplicaCount: true },
  };
  return manifest(KEDA_VERSION, 'ScaledObject', named('worker'), { spec });
}

export function scaledJob(queues: Queues): object {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'invoice:1' }] } };
  const spec = { ...polling(queues, 'invoices'), jobTargetRef: { template }, successfulJobsHistoryLimit: 1 };
  return manifest(KEDA_VERSION, 'ScaledJob', named('invoice'), { spec });
}
