import { RBAC_GROUP, TOKEN_SECRET } from '../../governance/rights.ts';
import type { Operation } from '../../types/change.ts';
import { BUILT_IN_WORKLOADS, startingOperations, TEMPLATED, type WorkloadKind } from '../cluster/workloads.ts';
import { ANY, type Probe } from './requests.ts';
import { WRITE } from './selectors.ts';

export { BUILT_IN_WORKLOADS, startingOperations, type WorkloadKind };

/** In the order in which they are reported. */
export const EFFECTS = {
  change: 'change what runs',
  start: 'start other pods',
  enter: 'enter pods or act as them',
  redirect: 'redirect traffic',
  stop: 'stop or scale workloads',
  erase: 'delete data',
  mutate: 'rewrite new pods',
} as const;

/** One way to affect a workload. */
export interface Act {
  readonly effect: keyof typeof EFFECTS;
  readonly title: string;
  readonly probes: readonly Probe[];
}

/** Most clusters do not have these, so they count only if a policy names their group. */
export const CUSTOM_WORKLOADS: readonly WorkloadKind[] = [
  { group: 'argoproj.io', resource: 'rollouts', ...TEMPLATED },
  { group: 'apps.openshift.io', resource: 'deploymentconfigs', ...TEMPLATED },
];

function act(
  effect: Act['effect'],
  operations: readonly Operation[],
  group: string,
  resource: string,
  { title = resource, ...more }: Partial<Probe> & { readonly title?: string } = {},
): Act {
  return { effect, title, probes: operations.map((operation) => ({ operation, group, resource, ...more })) };
}

const PUT: readonly Operation[] = ['CREATE', 'UPDATE'];
const DATA = { paths: ['/data/**'] };
const LABELS = { paths: ['/metadata/labels/*'] };

export const POD_ENTRIES: readonly Act[] = [
  ...['exec', 'attach', 'portforward', 'proxy'].map((stream) => act('enter', ['CONNECT'], '', `pods/${stream}`)),
  act('enter', ['UPDATE'], '', 'pods/ephemeralcontainers'),
];

/** What reaches any workload of a namespace without a write to that workload. */
export const ACTS: readonly Act[] = [
  act('change', ['UPDATE'], '', 'pods', { title: 'images of running pods', paths: ['/spec/containers/*/image'] }),
  act('change', PUT, '', 'configmaps', DATA),
  act('change', PUT, '', 'secrets', { ...DATA, secretType: ANY }),
  ...BUILT_IN_WORKLOADS.map(({ group, resource }) => act('start', ['CREATE'], group, resource)),
  ...POD_ENTRIES,
  act('enter', ['CONNECT'], '', 'services/proxy'),
  act('enter', ['CREATE'], '', 'serviceaccounts/token'),
  act('enter', ['CREATE'], '', 'secrets', { title: 'token secrets', secretType: TOKEN_SECRET }),
  act('enter', PUT, RBAC_GROUP, 'roles', { paths: ['/rules/**'] }),
  act('enter', PUT, RBAC_GROUP, 'rolebindings', { paths: ['/subjects/**'] }),
  act('redirect', WRITE, '', 'services'),
  act('redirect', PUT, '', 'endpoints', { paths: ['/subsets/**'] }),
  act('redirect', PUT, 'discovery.k8s.io', 'endpointslices', { paths: ['/endpoints/**'] }),
  act('redirect', WRITE, 'networking.k8s.io', 'ingresses'),
  act('redirect', WRITE, 'networking.k8s.io', 'networkpolicies'),
  act('redirect', ['UPDATE'], '', 'pods', { ...LABELS, title: 'labels of pods' }),
  act('stop', ['DELETE'], '', 'pods', { title: 'DELETE pods' }),
  act('stop', ['UPDATE'], '', 'pods/resize'),
  act('stop', WRITE, 'autoscaling', 'horizontalpodautoscalers'),
  act('stop', ['UPDATE', 'DELETE'], '', 'serviceaccounts', { paths: ['/imagePullSecrets/**'] }),
  act('stop', PUT, '', 'resourcequotas'),
  act('stop', PUT, '', 'limitranges'),
  act('stop', ['UPDATE', 'DELETE'], 'policy', 'poddisruptionbudgets'),
  act('erase', ['DELETE'], '', 'persistentvolumeclaims'),
  act('erase', ['DELETE'], '', 'configmaps'),
  act('erase', ['DELETE'], '', 'secrets', { secretType: ANY }),
  act('erase', ['DELETE'], '', 'namespaces', { title: 'the namespace' }),
  ...['mutatingwebhookconfigurations', 'mutatingadmissionpolicies', 'mutatingadmissionpolicybindings'].map((resource) =>
    act('mutate', PUT, 'admissionregistration.k8s.io', resource, { namespace: '' }),
  ),
  // Labels select the injectors and the Pod Security level.
  act('mutate', ['UPDATE'], '', 'namespaces', { ...LABELS, title: 'labels of the namespace' }),
];

/** The writes to the covered workloads of one kind and name, and to the objects between them and their Pods. */
export function ownActs({ group, resource, podSpec, isScaled }: WorkloadKind, name: string): readonly Act[] {
  if (resource === 'pods') return [];
  const update = (effect: Act['effect'], part: string, path: string): Act =>
    act(effect, ['UPDATE'], group, resource, { title: `${part} of ${resource}`, name, paths: [path] });
  const template = {
    title: 'templates of replicasets',
    name: name === ANY ? ANY : `${name}-*`,
    paths: [`${TEMPLATED.podSpec}/**`],
  };
  return [
    ...(podSpec === undefined ? [] : [update('change', 'templates', `${podSpec}/**`)]),
    ...(resource === 'deployments' ? [act('change', ['UPDATE'], 'apps', 'replicasets', template)] : []),
    ...(resource === 'statefulsets' ? [act('change', PUT, 'apps', 'controllerrevisions', DATA)] : []),
    act('stop', ['DELETE'], group, resource, { title: `DELETE ${resource}`, name }),
    ...(group === 'batch' ? [update('stop', 'suspension', '/spec/suspend')] : []),
    ...(isScaled
      ? [
          update('stop', 'replicas', '/spec/replicas'),
          act('stop', ['UPDATE'], group, `${resource}/scale`, { name, paths: ['/spec/replicas'] }),
        ]
      : []),
  ];
}

/** With the writes to built-in workloads of any name. */
export const ALL_ACTS: readonly Act[] = [...ACTS, ...BUILT_IN_WORKLOADS.flatMap((kind) => ownActs(kind, ANY))];
