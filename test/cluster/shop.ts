import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const labels = { app: 'shop' };
const template = (name: string, image: string): object => ({
  metadata: { labels: { app: name } },
  spec: { containers: [{ name, image, ports: [{ containerPort: 80 }] }] },
});

/** A release with what a web shop needs, in its first or second version. The second has a ConfigMap less. */
function objectsOf(namespace: string, version: number): readonly object[] {
  const object = (apiVersion: string, kind: string, name: string, content: object): object => ({
    apiVersion,
    kind,
    metadata: { name, namespace, labels },
    ...content,
  });
  return [
    object('v1', 'ServiceAccount', 'web', {}),
    object('v1', 'Secret', 'pass', { stringData: { word: 'open sesame' } }),
    object('v1', 'ConfigMap', 'settings', { data: { version: `${version}` } }),
    ...(version === 1 ? [object('v1', 'ConfigMap', 'former', { data: { a: '1' } })] : []),
    object('v1', 'PersistentVolumeClaim', 'data', {
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    }),
    object('rbac.authorization.k8s.io/v1', 'Role', 'web', {
      rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }],
    }),
    object('v1', 'Service', 'web', { spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] } }),
    object('apps/v1', 'Deployment', 'web', {
      spec: { replicas: 2, selector: { matchLabels: { app: 'web' } }, template: template('web', `web:${version}`) },
    }),
    object('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', {
      spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 5 },
    }),
  ];
}

/** Writes a chart whose folder `templates` holds nothing but the manifests, and a kustomization of them; returns its folder. */
export function writeRelease(parent: string, namespace: string, version: number): string {
  const folder = join(parent, `${namespace}-${version}`);
  mkdirSync(join(folder, 'templates'), { recursive: true });
  const write = (name: string, ...objects: readonly object[]): void =>
    writeFileSync(join(folder, name), objects.map((object) => JSON.stringify(object)).join('\n---\n'));
  write('Chart.yaml', { apiVersion: 'v2', name: 'shop', version: `${version}.0.0` });
  write('templates/shop.yaml', ...objectsOf(namespace, version));
  write('kustomization.yaml', {
    namespace,
    resources: ['templates/shop.yaml'],
    configMapGenerator: [{ name: 'generated', literals: [`version=${version}`], options: { labels } }],
  });
  return folder;
}

/** A chart with nothing but hooks: settings and an account that are deleted once the Job has run, and the Job, which stays until the next run. */
export function writeHooks(parent: string, namespace: string, version: number): string {
  const folder = join(parent, `${namespace}-hooks-${version}`);
  mkdirSync(join(folder, 'templates'), { recursive: true });
  const hook = (apiVersion: string, kind: string, weight: number, policy: string, content: object): object => ({
    apiVersion,
    kind,
    metadata: {
      name: 'migrate',
      namespace,
      annotations: {
        'helm.sh/hook': 'pre-install,pre-upgrade',
        'helm.sh/hook-weight': `${weight}`,
        'helm.sh/hook-delete-policy': policy,
      },
    },
    ...content,
  });
  const containers = [{ name: 'migrate', image: `migrate:${version}` }];
  const hooks = [
    hook('v1', 'ConfigMap', 1, 'before-hook-creation,hook-succeeded', { data: { version: `${version}` } }),
    hook('v1', 'ServiceAccount', 2, 'before-hook-creation,hook-succeeded', {}),
    hook('batch/v1', 'Job', 3, 'before-hook-creation', {
      spec: { template: { spec: { restartPolicy: 'Never', serviceAccountName: 'migrate', containers } } },
    }),
  ];
  writeFileSync(
    join(folder, 'Chart.yaml'),
    JSON.stringify({ apiVersion: 'v2', name: 'hooks', version: `${version}.0.0` }),
  );
  writeFileSync(join(folder, 'templates/hooks.yaml'), hooks.map((one) => JSON.stringify(one)).join('\n---\n'));
  return folder;
}
