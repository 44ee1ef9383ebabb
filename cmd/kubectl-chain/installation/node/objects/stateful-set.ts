import type { Container, StatefulSet } from '../../../../../src/kube/objects.ts';
import { hookName } from '../../../../../src/review/cluster/configurations.ts';
import type { NodeSpec } from '../values.ts';
import { autoscalerAnnotations, priorityClasses } from './disruption.ts';
import { configChecksum } from './node-config.ts';
import {
  CHECKSUM_ANNOTATION,
  cometbftPortFrom,
  containerSettings,
  HOOK_LABEL,
  hookHost,
  isObserver,
  metadataOf,
  NODE_LABEL,
  nonEmpty,
  notifySecretOf,
  podLabelsOf,
  podSettings,
  portsFrom,
  secretVolume,
  selectorOf,
  singleton,
  spreadOverMachines,
  webhookPortOf,
  when,
} from './parts.ts';
import { apartLabels, REPLICA_ENV, replicasApart, replicated } from './replicas.ts';
import { backupClaimOf, hasBackupJob, hasSchedule } from './upload.ts';

const MOUNTS = [
  { name: 'data', mountPath: '/data' },
  { name: 'config', mountPath: '/config', readOnly: true },
  { name: 'tmp', mountPath: '/tmp' },
];

function mountedSecrets(node: NodeSpec) {
  const { keysSecret, cluster, observe } = node.values;
  return [
    { name: 'keys', mountPath: '/secret', secret: keysSecret },
    { name: 'hook', mountPath: '/hook', secret: cluster.hook && hookName(cluster.hook) },
    { name: 'notify', mountPath: '/notify', secret: notifySecretOf(node), optional: true },
    { name: 'observe', mountPath: '/observe', secret: observe.secret },
  ].filter(({ secret }) => secret !== '');
}

/** A scheduled backup includes the name and namespace of its pod, so that a restore needs nothing else. */
function backupVolumes(node: NodeSpec) {
  const items = ['name', 'namespace'].map((path) => ({
    path,
    fieldRef: { apiVersion: 'v1', fieldPath: `metadata.${path}` },
  }));
  const claim = { name: 'backup', persistentVolumeClaim: { claimName: backupClaimOf(node) } };
  const volumes = [...when(!hasBackupJob(node.values), claim), { name: 'pod', downwardAPI: { items } }];
  return when(hasSchedule(node.values), ...volumes);
}

export function statefulSet(node: NodeSpec): StatefulSet {
  const { values } = node;
  const [ownClass] = priorityClasses(node);
  const isReplicated = values.replicas > 1;
  const set = singleton(metadataOf(node), selectorOf(node), values.storage, {
    metadata: {
      labels: {
        ...podLabelsOf(node),
        ...nonEmpty({ [HOOK_LABEL]: values.cluster.hook }),
        ...apartLabels(node),
        ...values.podLabels,
      },
      annotations: {
        [CHECKSUM_ANNOTATION]: configChecksum(values),
        ...autoscalerAnnotations(node),
        ...values.podAnnotations,
      },
    },
    spec: {
      serviceAccountName: node.name,
      // To check the token of the Job for backups, the node reads the cluster's public keys.
      automountServiceAccountToken: isObserver(values) || hasBackupJob(values),
      terminationGracePeriodSeconds: 40,
      ...podSettings(values),
      ...(ownClass && { priorityClassName: ownClass.metadata.name }),
      ...(isReplicated && { affinity: { podAntiAffinity: replicasApart(node), ...values.affinity } }),
      topologySpreadConstraints: spreadOverMachines(NODE_LABEL),
      ...(values.keysSecret === '' && { initContainers: [keysContainer(node)] }),
      containers: [nodeContainer(node)],
      volumes: [
        { name: 'config', configMap: { name: node.name } },
        { name: 'tmp', emptyDir: {} },
        // CometBFT reads the vote key from a file, which must not reach a disk.
        ...when(values.engine.cometbft, { name: 'engine', emptyDir: { medium: 'Memory', sizeLimit: '8Mi' } }),
        ...mountedSecrets(node).map(({ name, secret, optional }) => secretVolume(name, secret, optional)),
        ...backupVolumes(node),
        ...values.extraVolumes,
      ],
    },
  });
  return isReplicated ? replicated(set, values.replicas) : set;
}

/** Creates the keys on the volume: in a Secret, every observer could read them. Its log is the node's descriptor. */
function keysContainer(node: NodeSpec): Container {
  const { name, namespace, values } = node;
  const host = `${name}.${namespace}.svc`;
  const { peer, api } = portsFrom(values.port);
  const { hook } = values.cluster;
  const members = Object.keys(values.members).toSorted();
  return {
    name: 'keys',
    ...containerSettings(values),
    args: [
      ...['keygen', '--once', `--org=${values.org}`, '--dir=/data/node'],
      `--peer-address=${values.peerAddress || `${host}:${peer}`}`,
      `--api-url=${values.apiUrl || `https://${host}:${api}`}`,
      `--votes-required=${values.votesRequired}`,
      // With new keys or an empty log, a replica would take itself for the only validator.
      ...when(values.replicas > 1, `--wait-for-copy=${values.genesis === '' ? 'further' : 'all'}`),
      ...['--host', host, 'localhost', ...when(hook, hookHost(hook, namespace))],
      ...when(members.length > 0, '--member', ...members.map((member) => `/config/member-${member}.json`)),
    ],
    volumeMounts: MOUNTS,
    // The copy is restored in this container, which must see the files that node.yaml names.
    ...(values.replicas > 1 && { env: [REPLICA_ENV], volumeMounts: nodeMounts(node) }),
  };
}

function nodeContainer(node: NodeSpec): Container {
  const { values } = node;
  const { cluster, engine } = values;
  const env = [...when(values.replicas > 1, REPLICA_ENV), ...values.env];
  const { peer, api, metrics } = portsFrom(values.port);
  const ports = {
    peer,
    api,
    metrics,
    ...(cluster.hook !== '' && { webhook: webhookPortOf(values) }),
    ...(engine.cometbft && { cometbft: cometbftPortFrom(peer) }),
  };
  const live = { path: '/livez', port: 'metrics' };
  const ready = { path: '/readyz', port: cluster.hook === '' ? 'api' : 'webhook', scheme: 'HTTPS' };
  return {
    name: 'node',
    ...containerSettings(values),
    args: ['start', '--config=/config/node.yaml', '--wait-for-genesis'],
    ...nonEmpty({ env }),
    ports: Object.entries(ports).map(([name, containerPort]) => ({ name, containerPort })),
    // Allows time to wait for a genesis, and to open a large database.
    startupProbe: { httpGet: live, periodSeconds: 2, failureThreshold: 1800 },
    livenessProbe: { httpGet: live, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 },
    readinessProbe: { httpGet: ready, periodSeconds: 2, timeoutSeconds: 3 },
    // Time for the API server to learn that this pod is ending, before it stops.
    lifecycle: { preStop: { exec: { command: ['node', '-e', 'setTimeout(() => {}, 4000)'] } } },
    volumeMounts: nodeMounts(node),
  };
}

function nodeMounts(node: NodeSpec) {
  const { values } = node;
  return [
    ...MOUNTS,
    ...when(values.engine.cometbft, { name: 'engine', mountPath: '/run/engine' }),
    ...mountedSecrets(node).map(({ name, mountPath }) => ({ name, mountPath, readOnly: true })),
    ...backupVolumes(node).map(({ name }) => ({ name, mountPath: `/${name}` })),
    ...values.extraVolumeMounts,
  ];
}
