import type { Pod } from '../../../../../src/kube/objects.ts';
import { stringify } from '../../../core/output/yaml.ts';
import { refuse } from '../refuse.ts';
import type { NodeSpec, NodeValues } from '../values.ts';
import { PROMETHEUS_API } from './monitoring.ts';
import {
  checksum,
  CHECKSUM_ANNOTATION,
  containerSettings,
  metadataOf,
  networkPolicy,
  nonEmpty,
  podLabelsOf,
  podSettings,
  secretVolume,
  selectorOf,
  singleton,
  when,
  type KubeObject,
} from './parts.ts';

const PORTS = { https: 7004, metrics: 7005 };
/** The name of a StatefulSet and a hash must fit into a label. */
const NAME_LENGTH_MAX = 52;

export function brokerObjects(node: NodeSpec): readonly KubeObject[] {
  const { values } = node;
  const { broker, genesis, monitoring } = values;
  if (!broker.enabled || genesis === '') return [];
  const name = `${node.name}-broker`;
  if (name.length > NAME_LENGTH_MAX)
    refuse(
      `the name ${name} is longer than ${NAME_LENGTH_MAX} characters`,
      'Run the broker on a host: docs/optional/broker.md.',
    );
  if (broker.secret === '' || broker.nodesCa === '')
    refuse(
      'the broker needs its key, and the certificate authorities of the nodes',
      'Also give broker.secret=NAME and --set-file broker.nodesCa=FILE, as in docs/optional/broker.md.',
    );
  // Another name than the nodes have, so that their Services and their disruption budget do not count this pod.
  const selector = { ...selectorOf(node), 'app.kubernetes.io/name': 'kubectl-chain-broker' };
  const metadata = metadataOf(node, name, selector);
  const config = brokerConfig(values, `${name}.${node.namespace}.svc`);
  const data = { 'broker.yaml': stringify(config), 'genesis.json': genesis, 'nodes-ca': broker.nodesCa };
  const template = {
    metadata: {
      labels: { ...values.podLabels, ...podLabelsOf(node), ...selector },
      annotations: { [CHECKSUM_ANNOTATION]: checksum([config, genesis, broker.nodesCa]), ...values.podAnnotations },
    },
    spec: brokerPod(values, name),
  };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data },
    singleton(metadata, selector, { ...values.storage, size: broker.storageSize }, template),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { ...metadata, ...nonEmpty({ annotations: broker.service.annotations }) },
      spec: {
        type: broker.service.type,
        selector: { ...selector, 'statefulset.kubernetes.io/pod-name': `${name}-0` },
        ports: [{ name: 'https', port: PORTS.https, targetPort: 'https' }],
      },
    },
    ...when(values.networkPolicy.enabled, networkPolicy(metadata, selector, ['https'])),
    ...when(monitoring.enabled, {
      apiVersion: PROMETHEUS_API,
      kind: 'PodMonitor',
      metadata: { ...metadata, labels: { ...monitoring.labels, ...metadata.labels } },
      spec: {
        jobLabel: 'app.kubernetes.io/name',
        selector: { matchLabels: selector },
        podMetricsEndpoints: [{ port: 'metrics' }],
      },
    }),
  ];
}

const brokerConfig = ({ org, broker, logLevel }: NodeValues, host: string): object => ({
  apiVersion: 'kubectl-chain.dev/v1alpha1',
  kind: 'BrokerConfig',
  url: broker.url || `https://${host}:${PORTS.https}`,
  listen: `[::]:${PORTS.https}`,
  metrics: { listen: `[::]:${PORTS.metrics}` },
  dataDir: '/data/broker',
  genesisFile: 'genesis.json',
  member: { org, name: broker.member, key: '/secret/broker.pem', passphraseFile: '/secret/passphrase' },
  platform: { passwordFile: '/secret/platform.password' },
  nodes: { caFile: 'nodes-ca', ...nonEmpty({ endpoints: broker.endpoints }) },
  log: { level: logLevel },
  ...(broker.tlsSecret !== '' && { tls: { key: '/tls/tls.key', certificate: '/tls/tls.crt', ca: '/tls/ca.crt' } }),
});

function brokerPod(values: NodeValues, configMap: string): NonNullable<Pod['spec']> {
  const { secret, tlsSecret, resources } = values.broker;
  const mount = (name: string) => ({ name, mountPath: `/${name}` });
  const readOnly = ['config', 'secret', ...when(tlsSecret, 'tls')].map((name) => ({ ...mount(name), readOnly: true }));
  const container = {
    ...containerSettings(values, resources),
    volumeMounts: [mount('data'), mount('tmp'), ...readOnly],
  };
  const args = ['broker', '--config=/config/broker.yaml'];
  // Ready also without a quorum, because a revocation must reach it.
  const httpGet = { path: '/livez', port: 'https', scheme: 'HTTPS' };
  return {
    automountServiceAccountToken: false,
    ...podSettings(values),
    initContainers: [{ name: 'ca', args: [...args, '--print-ca'], ...container }],
    containers: [
      {
        name: 'broker',
        args,
        ports: Object.entries(PORTS).map(([name, containerPort]) => ({ name, containerPort })),
        readinessProbe: { httpGet, periodSeconds: 2, timeoutSeconds: 3 },
        livenessProbe: { httpGet, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 },
        ...container,
      },
    ],
    volumes: [
      { name: 'config', configMap: { name: configMap } },
      { name: 'tmp', emptyDir: {} },
      secretVolume('secret', secret),
      ...when(tlsSecret, secretVolume('tls', tlsSecret)),
    ],
  };
}
