import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { job, manifest, type Pipeline } from '../harness/pipeline.ts';

// Templates of one chart. Two releases share the namespace, so each name begins with the release's.

const named = (name: string, hook?: string): object => ({
  name: `{{ .Release.Name }}-${name}`,
  ...(hook !== undefined && { annotations: { 'helm.sh/hook': hook } }),
});

export function writeChart(pipeline: Pipeline, ...templates: readonly (object | string)[]): void {
  rmSync(join(pipeline.dir, 'chart'), { recursive: true, force: true });
  pipeline.write('chart/Chart.yaml', { apiVersion: 'v2', name: 'web', version: '1.0.0' });
  templates.forEach((template, i) => pipeline.write(`chart/templates/${i}.yaml`, template));
}

export const configMap = (name: string, value = '1', hook?: string): object =>
  manifest('v1', 'ConfigMap', named(name, hook), { data: { value } });

export function web(image: string, pod: object = {}): object {
  const labels = { app: '{{ .Release.Name }}' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image }], ...pod } };
  const spec = { replicas: 1, strategy: { type: 'Recreate' }, selector: { matchLabels: labels }, template };
  return manifest('apps/v1', 'Deployment', named('web'), { spec });
}

/** Such Pods never become ready. */
export const STUCK = { nodeSelector: { pool: 'none' } };

/** No volume is ever bound. */
export const CLAIM = manifest('v1', 'PersistentVolumeClaim', named('data'), {
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
});

export const KEPT = manifest('v1', 'ConfigMap', {
  ...named('kept'),
  annotations: { 'helm.sh/resource-policy': 'keep' },
});

/** No earlier approval admits their creation. */
export const unrestorable = (nodePort: number): readonly object[] => [
  job(named('seed'), 'seed:1'),
  manifest('v1', 'Service', named('door'), { spec: { type: 'NodePort', ports: [{ port: 80, nodePort }] } }),
];

/** In each version. */
export const COMMON = [
  manifest('v1', 'ServiceAccount', named('tester')),
  manifest('v1', 'Secret', named('db'), { stringData: { password: '{{ .Values.password }}' } }),
  `{{ if .Capabilities.APIVersions.Has "policy/v1/PodDisruptionBudget" }}\n${JSON.stringify(configMap('capable'))}\n{{ end }}`,
];

export const tests = (image: string): readonly object[] => [
  job(named('check', 'test'), image),
  manifest('v1', 'Pod', named('probe', 'test'), {
    spec: {
      serviceAccountName: '{{ .Release.Name }}-tester',
      restartPolicy: 'Never',
      containers: [{ name: 'main', image }],
    },
  }),
];
