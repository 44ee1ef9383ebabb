/** The requests of well-known controllers, in the order in which they send them. */
import type { RequestInit } from '../../../tools/control-plane/request.ts';

export const NAMESPACE = 'programs';
export type Write = RequestInit & { readonly path: string };

export const CUSTOM_KINDS = [
  ['keda.sh', 'ScaledObject'],
  ['db.example', 'Database'],
  ['cert-manager.io', 'Certificate'],
  ['cert-manager.io', 'CertificateRequest'],
  ['acme.cert-manager.io', 'Challenge'],
  ['external-secrets.io', 'ExternalSecret'],
] as const;
export const pluralOf = (kind: string): string => `${kind.toLowerCase()}s`;

const GROUPS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(CUSTOM_KINDS.map(([group, kind]) => [pluralOf(kind), group])),
  deployments: 'apps',
  horizontalpodautoscalers: 'autoscaling',
};

export function pathTo(target: string): string {
  const group = GROUPS[target.split('/')[0] ?? ''];
  return `${group === undefined ? '/api' : `/apis/${group}`}/v1/namespaces/${NAMESPACE}/${target}`;
}

export const create = (resource: string, metadata: object, content: object = {}): Write => ({
  method: 'POST',
  path: pathTo(resource),
  body: { metadata, ...content },
});
export const createCustom = (kind: string, name: string): Write =>
  create(pluralOf(kind), { name }, { apiVersion: `${GROUPS[pluralOf(kind)]}/v1`, kind, spec: {} });
export const patch = (target: string, body: object): Write => ({
  method: 'PATCH',
  path: pathTo(target),
  contentType: `application/${/^deployments\/\w+$/.test(target) ? 'strategic-' : ''}merge-patch+json`,
  body,
});
const remove = (target: string): Write => ({ method: 'DELETE', path: pathTo(target) });

export const POD = { spec: { containers: [{ name: 'main', image: 'app:1' }] } };
export const deployment = (name: string): Write =>
  create(
    'deployments',
    { name },
    {
      spec: { replicas: 0, selector: { matchLabels: { name } }, template: { metadata: { labels: { name } }, ...POD } },
    },
  );
export const container = (fields: object): Write =>
  patch('deployments/web', { spec: { template: { spec: { containers: [{ name: 'main', ...fields }] } } } });
export const scale = (replicas: number): Write => patch('deployments/web/scale', { spec: { replicas } });

const report = (target: string): Write => patch(`${target}/status`, { status: { message: 'reconciled' } });
const tls = (value: string) => ({ type: 'kubernetes.io/tls', stringData: { 'tls.crt': value, 'tls.key': value } });
const CLAIM = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } };
const SERVICE = { spec: { ports: [{ port: 80 }] } };
const TOKEN_SECRET = create(
  'secrets',
  { name: 'token', annotations: { 'kubernetes.io/service-account.name': 'default' } },
  { type: 'kubernetes.io/service-account-token' },
);
const OTHER_SECRET = patch('secrets/password', { stringData: { value: 'other' } });

/** The metadata that makes the one object of this kind the controller. */
export type OwnedBy = (kind: string) => object;

/** By the name of its ServiceAccount: what each needs, and what lies just beyond its exemption. */
export const CONTROLLERS = {
  'keda-operator': () => ({
    needs: [
      patch('scaledobjects/main', { metadata: { finalizers: ['finalizer.keda.sh'] } }),
      create(
        'horizontalpodautoscalers',
        { name: 'keda-hpa-idle' },
        { spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'idle' } } },
      ),
      report('scaledobjects/main'),
      scale(1),
      scale(0),
      patch('horizontalpodautoscalers/keda-hpa-idle', { spec: { maxReplicas: 5 } }),
      remove('horizontalpodautoscalers/keda-hpa-idle'),
    ],
    beyond: [patch('scaledobjects/main', { spec: { maxReplicaCount: 0 } }), create('pods', { name: 'own' }, POD)],
  }),
  // No profile knows this name.
  manager: (ownedBy) => ({
    needs: [
      create('persistentvolumeclaims', { name: 'db-2', ...ownedBy('Database') }, CLAIM),
      create('pods', { name: 'db-2', ...ownedBy('Database') }, POD),
      create('services', { name: 'db-rw', ...ownedBy('Database') }, SERVICE),
      patch('pods/db-2', { metadata: { labels: { role: 'primary' } } }),
      report('pods/db-2'),
      report('databases/main'),
      remove('pods/db-2'),
      remove('persistentvolumeclaims/db-2'),
    ],
    beyond: [
      OTHER_SECRET,
      patch('secrets/password', { metadata: ownedBy('Database') }),
      create('pods', { name: 'unowned' }, POD),
    ],
  }),
  'cert-manager': (ownedBy) => ({
    needs: [
      report('certificates/main'),
      create('secrets', { name: 'main-x7k2p', ...ownedBy('Certificate') }, { stringData: { 'tls.key': 'next' } }),
      createCustom('CertificateRequest', 'main-1'),
      createCustom('Challenge', 'main-1'),
      create('pods', { generateName: 'cm-acme-http-solver-' }, POD),
      create('services', { name: 'cm-acme-http-solver-b4x9z' }, SERVICE),
      report('challenges/main-1'),
      remove('services/cm-acme-http-solver-b4x9z'),
      create('secrets', { name: 'tls' }, tls('first')),
      remove('secrets/main-x7k2p'),
      patch('secrets/tls', tls('renewed')),
    ],
    beyond: [OTHER_SECRET, TOKEN_SECRET, remove('pods/db-1')],
  }),
  'external-secrets': (ownedBy) => ({
    needs: [
      create('secrets', { name: 'api', ...ownedBy('ExternalSecret') }, { stringData: { key: 'first' } }),
      report('externalsecrets/main'),
      patch('secrets/api', { stringData: { key: 'rotated' } }),
    ],
    beyond: [TOKEN_SECRET],
  }),
  reloader: () => ({
    needs: [
      container({ env: [{ name: 'STAKATER_API_SECRET', value: 'first' }] }),
      container({ env: [{ name: 'STAKATER_TLS_SECRET', value: 'first' }] }),
      container({ env: [{ name: 'STAKATER_API_SECRET', value: 'rotated' }] }),
      patch('deployments/web', {
        spec: { template: { metadata: { annotations: { 'reloader.stakater.com/last-reloaded-from': 'api' } } } },
      }),
    ],
    beyond: [container({ env: [{ name: 'LOG_LEVEL', value: 'debug' }] })],
  }),
  velero: () => ({
    needs: [
      create('configmaps', { name: 'restored' }),
      deployment('restored'),
      create('persistentvolumeclaims', { name: 'restored' }, CLAIM),
      patch('serviceaccounts/default', { imagePullSecrets: [{ name: 'registry' }] }),
    ],
    beyond: [OTHER_SECRET, remove('configmaps/restored')],
  }),
} satisfies Record<string, (ownedBy: OwnedBy) => { needs: readonly [Write, ...Write[]]; beyond: readonly Write[] }>;
