import { canonicalText } from '../../../../../src/codec/index.ts';
import type { ConfigMap } from '../../../../../src/kube/objects.ts';
import type { Json } from '../../../../../src/types/json.ts';
import { stringify } from '../../../core/output/yaml.ts';
import { mergePatch, omit } from '../merge.ts';
import type { Labels, NodeSpec, NodeValues } from '../values.ts';
import {
  checksum,
  cometbftPortFrom,
  metadataOf,
  mountsNotifySecret,
  nonEmpty,
  portsFrom,
  webhookPortOf,
  when,
} from './parts.ts';
import { hasBackupJob, hasSchedule } from './upload.ts';

/** Where archives only wait for their upload: the newest, and the one that may be on its way. */
const KEPT_FOR_UPLOAD = 2;

/** What differs between a pod and a host. */
export interface NodeLayout {
  readonly keysDir: string;
  readonly tlsDir: string;
  readonly dataDir: string;
  readonly pathSecretFile: string;
  readonly metricsHost: string;
  readonly access: { readonly kubeconfig: string } | { readonly serviceAccount: boolean };
  readonly runDir?: string;
}

const podLayout = ({ keysSecret, storage, cluster }: NodeValues): NodeLayout => ({
  keysDir: keysSecret === '' ? '/data/node/keys' : '/secret',
  tlsDir: keysSecret === '' ? '/data/node/tls' : '/secret',
  dataDir: `/data/${storage.folder}`,
  pathSecretFile: '/hook/path',
  metricsHost: '[::]',
  access: { serviceAccount: cluster.observe },
  runDir: '/run/engine',
});

/** For Go, this address includes IPv6 where there is any. */
const engineConfig = (peerPort: number): object => ({ listen: `0.0.0.0:${cometbftPortFrom(peerPort)}` });

/** The mounts of Secrets that a backup includes. It has the webhook's path in any case. */
export const backedUpSecrets = (values: NodeValues): readonly string[] => [
  ...when(values.keysSecret, '/secret'),
  ...when(mountsNotifySecret(values), '/notify'),
  ...when(values.observe.secret, '/observe'),
];

function backupConfig(values: NodeValues): object {
  const { every, claim, keep, recipients, upload } = values.backup;
  return {
    dir: '/backup',
    everyMs: every,
    keep: claim === '' ? KEPT_FOR_UPLOAD : keep,
    ...nonEmpty({ recipients }),
    ...(upload.to !== '' && { expectUpload: true }),
    ...(hasBackupJob(values) && { job: { serviceAccount: upload.serviceAccount, destination: upload.to || claim } }),
    include: ['/config', '/pod', ...backedUpSecrets(values)],
  };
}

/** The content of `node.yaml`. */
export function nodeConfig(values: NodeValues, layout = podLayout(values)): object {
  const { keysDir, tlsDir, dataDir, pathSecretFile, metricsHost, access, runDir = '' } = layout;
  const { name, hook, podsRewritten, apply } = values.cluster;
  const { cometbft, address, sentries } = values.engine;
  const ports = { ...portsFrom(values.port), webhook: webhookPortOf(values) };
  const server = (which: keyof typeof ports): object => ({
    listen: `[::]:${ports[which]}`,
    key: `${tlsDir}/${which}.key`,
    certificate: `${tlsDir}/${which}.crt`,
  });
  const generated = {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'NodeConfig',
    org: values.org,
    genesisFile: 'genesis.json',
    dataDir,
    joining: values.joining,
    keys: Object.fromEntries(['vote', 'tx', 'checkpoint'].map((key) => [key, `${keysDir}/${key}.pem`])),
    peer: server('peer'),
    api: server('api'),
    metrics: { listen: `${metricsHost}:${ports.metrics}` },
    ...(hook !== '' && { webhook: { ...server('webhook'), pathSecretFile } }),
    ...(name !== '' && { cluster: { name, podsRewritten, ...access, ...(apply && { apply }) } }),
    ...(cometbft && { engine: { ...engineConfig(values.port), ...nonEmpty({ runDir, address, sentries }) } }),
    ...nonEmpty({ observe: values.observe.clusters, notify: values.notify.receivers }),
    ...(hasSchedule(values) && { backup: backupConfig(values) }),
    ...(values.logLevel !== 'info' && { log: { level: values.logLevel } }),
  };
  return mergePatch(generated, values.config) as object;
}

const documents = ({ genesis, members }: NodeValues): Labels => ({
  ...nonEmpty({ 'genesis.json': genesis }),
  ...Object.fromEntries(Object.entries(members).map(([name, descriptor]) => [`member-${name}.json`, descriptor])),
});

/** Covers what the node reads only when it starts. It reloads its receivers while it runs. */
export function configChecksum(values: NodeValues): string {
  return checksum([omit(nodeConfig(values), ['notify']), values.genesis, values.members]);
}

export const configMap = (node: NodeSpec): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: metadataOf(node),
  data: {
    'node.yaml': stringify(nodeConfig(node.values)),
    'values.json': canonicalText(omit(node.values, ['genesis', 'members']) as Json),
    ...documents(node.values),
  },
});
