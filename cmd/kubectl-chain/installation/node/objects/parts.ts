/** Names, labels and pod settings that several objects have, as in the chart's `_helpers.tpl`. */
import { createHash } from 'node:crypto';
import { canonicalText } from '../../../../../src/codec/index.ts';
import type { StatefulSet } from '../../../../../src/kube/objects.ts';
import type { Genesis } from '../../../../../src/types/chain.ts';
import type { Json } from '../../../../../src/types/json.ts';
import type { ObjectMeta } from '../../../../../src/types/kubernetes.ts';
import { version } from '../../../../../src/version.ts';
import { hookName } from '../../../../../src/review/cluster/configurations.ts';
import { omit } from '../merge.ts';
import { defaultTag, type Labels, type NodeSpec, type NodeValues } from '../values.ts';

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
  readonly [field: string]: unknown;
}

export const NODE_LABEL = { 'app.kubernetes.io/name': 'kubectl-chain' };
export const HOOK_LABEL = 'kubectl-chain.dev/hook';
export const VERSION_LABEL = 'app.kubernetes.io/version';
export const MANAGER_LABEL = 'app.kubernetes.io/managed-by';
export const CHECKSUM_ANNOTATION = 'kubectl-chain.dev/configuration';
/** The kubelet's port, which the default firewalls of EKS and of private GKE clusters open to the control plane. */
export const podWebhookPort = 10250;

export const RESTRICTED = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

/** For a disruption budget. By default, a pod that cannot start blocks the drain of its machine. */
export const EVICT_UNHEALTHY = { unhealthyPodEvictionPolicy: 'AlwaysAllow' };

export const portsFrom = (peer: number): Readonly<Record<'peer' | 'api' | 'metrics' | 'webhook', number>> => ({
  peer,
  api: peer + 1,
  metrics: peer + 2,
  webhook: peer + 3,
});

/** The two before it are those of the broker and the store. */
export const cometbftPortFrom = (peer: number): number => peer + 6;

export const genesisOf = ({ genesis }: NodeValues): Partial<Genesis> => JSON.parse(genesis || '{}') as Partial<Genesis>;

export const webhookPortOf = (values: NodeValues): number => values.webhookPort || podWebhookPort;

/** The webhook's name is in the certificate of each node that answers it. */
export const hookHost = (hook: string, namespace: string): string => `${hookName(hook)}.${namespace}.svc`;

export const imageOf = ({ image: { repository, tag, digest }, engine }: NodeValues): string =>
  `${repository}:${tag || defaultTag(engine.cometbft)}${digest && `@${digest}`}`;

export const isObserver = ({ cluster }: NodeValues): boolean => cluster.name !== '' && cluster.observe;

export const selectorOf = ({ name }: Pick<NodeSpec, 'name'>): Labels => ({
  ...NODE_LABEL,
  'app.kubernetes.io/instance': name,
});

export const podLabelsOf = (node: NodeSpec): Labels => ({
  ...selectorOf(node),
  'kubectl-chain.dev/org': node.values.org,
  [VERSION_LABEL]: version,
});

export const metadataOf = (node: NodeSpec, name = node.name, labels: Labels = {}): ObjectMeta => ({
  name,
  namespace: node.namespace,
  labels: { ...podLabelsOf(node), [MANAGER_LABEL]: 'kubectl-chain', ...labels },
});

/** The fields that are not empty, like `with` in a template. */
export const nonEmpty = <T extends Readonly<Record<string, string | object>>>(fields: T): Partial<T> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => Object.keys(value).length > 0)) as Partial<T>;

/** The items if the condition is true, or a text that is not empty. */
export const when = <T>(condition: boolean | string, ...items: readonly T[]): readonly T[] => (condition ? items : []);

/** Equal to Helm's `toJson | sha256sum`, so that an adoption restarts no pod. */
export function checksum(content: object): string {
  const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const json = canonicalText(content as Json).replace(/[<>&\u2028\u2029]/g, escaped);
  return createHash('sha256').update(json).digest('hex');
}

/** OpenShift assigns ids from the range of the namespace, and refuses a pod that asks for others. Ids that the user chose stay. */
export function podSecurity({ podSecurityContext: context, assignedIds }: NodeValues): object {
  const defaultIds = ['runAsUser', 'runAsGroup', 'fsGroup'].filter((id) => context[id] === 65532);
  return assignedIds === true ? omit(context, defaultIds) : context;
}

export function podSettings(values: NodeValues): object {
  const { priorityClassName, imagePullSecrets, nodeSelector, tolerations, affinity } = values;
  return {
    enableServiceLinks: false,
    securityContext: podSecurity(values),
    ...nonEmpty({ priorityClassName, imagePullSecrets, nodeSelector, tolerations, affinity }),
  };
}

export const containerSettings = (values: NodeValues, resources = values.resources): object => ({
  image: imageOf(values),
  imagePullPolicy: values.image.pullPolicy,
  terminationMessagePolicy: 'FallbackToLogsOnError',
  securityContext: RESTRICTED,
  resources,
});

export const spreadOverMachines = (matchLabels: Labels) => [
  {
    maxSkew: 1,
    topologyKey: 'kubernetes.io/hostname',
    whenUnsatisfiable: 'ScheduleAnyway',
    labelSelector: { matchLabels },
  },
];

/** False only if a volume of the user's own is in the way. */
export const mountsNotifySecret = ({ notify, extraVolumes, extraVolumeMounts }: NodeValues): boolean =>
  notify.secret !== '' ||
  !(
    extraVolumes.some(({ name }) => name === 'notify') ||
    extraVolumeMounts.some(({ mountPath }) => `${mountPath}/`.startsWith('/notify/'))
  );

/** It is mounted even before it exists, so that the first receiver needs no restart. */
export const notifySecretOf = ({ name, values }: NodeSpec): string =>
  mountsNotifySecret(values) ? values.notify.secret || `${name}-notify` : '';

export const secretVolume = (name: string, secretName: string, optional = false) => ({
  name,
  secret: { secretName, defaultMode: 0o440, ...(optional && { optional }) },
});

/** One replica with a volume. Only `template` can change after the installation. */
export function singleton(
  metadata: ObjectMeta,
  matchLabels: Labels,
  { size, storageClassName }: NodeValues['storage'],
  template: NonNullable<StatefulSet['spec']>['template'],
): StatefulSet {
  const claim = {
    accessModes: ['ReadWriteOnce'],
    ...nonEmpty({ storageClassName }),
    resources: { requests: { storage: size } },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata,
    spec: {
      replicas: 1,
      // Otherwise a pod that is not ready would never be replaced.
      podManagementPolicy: 'Parallel',
      serviceName: metadata.name,
      selector: { matchLabels },
      template,
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  };
}

/** Opens the ports `open` to everybody, and those of `inCluster` to the Pods of the cluster. `webhookFrom` limits the port `webhook`, unless it is empty. */
export function networkPolicy(
  metadata: ObjectMeta,
  matchLabels: Labels,
  open: readonly string[],
  webhookFrom: readonly object[] = [],
  inCluster: readonly string[] = ['metrics'],
): KubeObject {
  const ports = (names: readonly string[]) => names.map((port) => ({ port, protocol: 'TCP' }));
  const isLimited = webhookFrom.length > 0;
  const ingress = [
    { ports: ports(open.filter((port) => !isLimited || port !== 'webhook')) },
    ...when(isLimited, { from: webhookFrom, ports: ports(['webhook']) }),
    { from: [{ namespaceSelector: {} }], ports: ports(inCluster) },
  ];
  const spec = { podSelector: { matchLabels }, policyTypes: ['Ingress'], ingress };
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec };
}
