/** What well-known controllers write, for `--profile`, and for those whose RBAC is unknown or unlimited. */
import type { Selector } from '../../governance/policy.ts';
import { inGroup, WRITE } from '../coverage/selectors.ts';

export interface Profile {
  readonly name: string;
  /** Of its ServiceAccount. */
  readonly pattern: RegExp;
  /** API groups whose objects it reconciles. */
  readonly groups: readonly string[];
  readonly writes: readonly Selector[];
  /** Updates that its RBAC allows, and that it makes only to these paths. */
  readonly limits?: readonly Selector[];
  /** Further writes, by the resource whose use causes them. */
  readonly features?: Readonly<Record<string, Selector>>;
}

const SECRETS = inGroup('', 'secrets');
const TLS = 'kubernetes.io/tls';
/** Neither tokens of ServiceAccounts nor Helm's releases. */
export const PLAIN_SECRETS = [
  'Opaque',
  TLS,
  'kubernetes.io/docker*',
  'kubernetes.io/basic-auth',
  'kubernetes.io/ssh-auth',
];
const SCALE: Selector = {
  operations: ['UPDATE'],
  resources: inGroup('apps', 'deployments/scale', 'statefulsets/scale'),
};

const RELOAD = {
  operations: ['UPDATE'],
  resources: inGroup('apps', 'daemonsets', 'deployments', 'statefulsets'),
  paths: [
    '/spec/template/spec/containers/*/env/[name=STAKATER_*]/**',
    '/spec/template/metadata/annotations/reloader.stakater.com~1*',
    // The API server raises it with each change of a DaemonSet's template.
    '/metadata/annotations/deprecated.daemonset.template.generation',
  ],
} as const;

/** Its groups and writes follow from what it owns. */
export const OPERATOR: Profile = {
  name: 'operator',
  pattern: /cnpg|cloudnative-pg|strimzi/i,
  groups: [],
  writes: [],
};

export const PROFILES: readonly Profile[] = [
  {
    name: 'keda',
    pattern: /\bkeda\b/i,
    groups: ['keda.sh'],
    writes: [SCALE, { operations: WRITE, resources: inGroup('autoscaling', 'horizontalpodautoscalers') }],
    features: { scaledjobs: { operations: WRITE, resources: inGroup('batch', 'jobs'), owners: ['ScaledJob.keda.sh'] } },
  },
  { name: 'autoscaler', pattern: /(^|:)autoscaler$/, groups: [], writes: [SCALE] },
  OPERATOR,
  {
    name: 'cert-manager',
    pattern: /cert-manager/i,
    groups: ['cert-manager.io', 'acme.cert-manager.io'],
    writes: [
      {
        operations: WRITE,
        resources: [
          ...inGroup('cert-manager.io', 'certificates', 'certificaterequests'),
          ...inGroup('acme.cert-manager.io', 'orders', 'challenges'),
        ],
      },
      { operations: WRITE, resources: SECRETS, secretTypes: [TLS] },
      // The key of an ACME account, and the next private key of a certificate.
      { operations: ['CREATE'], resources: SECRETS, secretTypes: ['Opaque'] },
      { operations: ['UPDATE', 'DELETE'], resources: SECRETS, owners: ['Certificate.cert-manager.io'] },
      {
        operations: WRITE,
        resources: [
          ...inGroup('', 'pods', 'services'),
          ...inGroup('networking.k8s.io', 'ingresses'),
          ...inGroup('gateway.networking.k8s.io', 'httproutes'),
        ],
        names: ['cm-acme-http-solver-*'],
      },
    ],
  },
  {
    name: 'external-secrets',
    pattern: /external-secrets/i,
    groups: ['external-secrets.io'],
    writes: [
      { operations: WRITE, resources: SECRETS, secretTypes: PLAIN_SECRETS },
      { operations: WRITE, resources: inGroup('generators.external-secrets.io', 'generatorstates/*') },
    ],
  },
  {
    name: 'reloader',
    pattern: /reloader/i,
    groups: [],
    writes: [RELOAD],
    limits: [
      { ...RELOAD, paths: [...RELOAD.paths, '/spec/paused', '/metadata/annotations/*reloader.stakater.com~1*'] },
    ],
  },
  {
    name: 'velero',
    pattern: /velero/i,
    groups: [],
    writes: [
      { operations: ['CREATE'], resources: inGroup('*', '*') },
      { operations: ['UPDATE'], resources: inGroup('*', '*'), paths: ['/metadata/labels/velero.io~1*'] },
      // A restore merges into accounts that exist.
      { operations: ['UPDATE'], resources: inGroup('', 'serviceaccounts') },
      { operations: ['UPDATE', 'DELETE'], resources: inGroup('snapshot.storage.k8s.io', 'volumesnapshots') },
    ],
  },
];

/** Installed beside these controllers, under similar names. */
const COMPANION = /cainjector|webhook|metrics|cert-controller|startupapicheck|:default$/;

/** The namespace of an account does not count: other controllers run there too. */
export function profileNamed(name: string): Profile | undefined {
  return COMPANION.test(name) ? undefined : PROFILES.find(({ pattern }) => pattern.test(name.replace(/^.*:/, '')));
}

/** What operators make for their custom resources. */
export const DEPENDENTS = [
  ...inGroup(
    '',
    'pods',
    'pods/status',
    'persistentvolumeclaims',
    'services',
    'endpoints',
    'configmaps',
    'secrets',
    'serviceaccounts',
  ),
  ...inGroup('apps', 'deployments', 'replicasets', 'statefulsets'),
  ...inGroup('batch', 'cronjobs', 'jobs'),
  ...inGroup('policy', 'poddisruptionbudgets'),
  ...inGroup('networking.k8s.io', 'networkpolicies'),
  ...inGroup('rbac.authorization.k8s.io', 'rolebindings', 'roles'),
];
