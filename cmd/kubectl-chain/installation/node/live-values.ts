/** Reads a node's settings from its objects. What runs counts more than `values.json`, so a manual edit becomes a setting. */
import { isDeepStrictEqual } from 'node:util';
import { parse } from 'yaml';
import type { NodeConfig } from '../../../../src/config/config.ts';
import type { ConfigMap, Container, Service, StatefulSet } from '../../../../src/kube/objects.ts';
import { isMap, mergePatch, omit, patchBetween, type Fields } from './merge.ts';
import { ownPriorityClassName } from './objects/disruption.ts';
import { nodeConfig } from './objects/node-config.ts';
import { CHECKSUM_ANNOTATION, HOOK_LABEL, MANAGER_LABEL, when } from './objects/parts.ts';
import { preferApart, REPLICA_ENV, replicasOf, requiresApart } from './objects/replicas.ts';
import { statefulSet } from './objects/stateful-set.ts';
import { refuse } from './refuse.ts';
import { imageValues, valueAt, withDefaults, type NodeValues } from './values.ts';

/** Written by tools, not by the user. */
const BOOKKEEPING = [
  CHECKSUM_ANNOTATION,
  'kubectl.kubernetes.io/restartedAt',
  'kubectl.kubernetes.io/last-applied-configuration',
  'meta.helm.sh/release-name',
  'meta.helm.sh/release-namespace',
];

const named = <T extends { readonly name?: string }>(items: readonly T[] | undefined, name: string): T | undefined =>
  items?.find((item) => item.name === name);

const nodeContainerOf = (set: StatefulSet): Container | undefined => named(set.spec?.template.spec?.containers, 'node');

export function liveValues(
  stored: unknown,
  set: StatefulSet,
  files: ConfigMap,
  service: Service | undefined,
): NodeValues {
  const config = documentIn(files, 'node.yaml') as Partial<NodeConfig> | undefined;
  const patches = [fromFiles(files), config && fromConfig(config), fromPod(set, config?.engine !== undefined, stored)];
  const values = withDefaults({
    ...(patches.reduce(mergePatch, stored) as Fields),
    ...verbatim(set),
    ...(service && { service: fromService(service) }),
  });
  // What is missing in the file is generated again.
  const added = mergePatch({}, patchBetween(nodeConfig({ ...values, config: {} }), config ?? {})) as Fields;
  // `job` follows from the number of replicas, which an interrupted `node scale` has changed in the file alone.
  const derived = ['job', ...when(hasGeneratedIncludes(values, config), 'include')];
  const backup = omit(isMap(added['backup']) ? added['backup'] : {}, derived);
  const edits = {
    ...omit(added, ['log', 'notify', 'observe', 'backup']),
    ...(Object.keys(backup).length > 0 && { backup }),
  };
  return withDefaults({ ...values, ...additions(set, values), config: edits });
}

/** A stored list may lack /notify. If that counted as a manual edit, an upgraded node would never back up its receivers. */
function hasGeneratedIncludes(values: NodeValues, config: unknown): boolean {
  const generated = valueAt(nodeConfig({ ...values, config: {} }), ['backup', 'include']) as string[] | undefined;
  const earlier = generated?.filter((dir) => dir !== '/notify');
  return isDeepStrictEqual(valueAt(config, ['backup', 'include']), earlier);
}

export function documentIn({ metadata: { name, namespace }, data }: ConfigMap, file: string): Fields | undefined {
  try {
    const document: unknown = parse(data?.[file] ?? '');
    return isMap(document) ? document : undefined;
  } catch (error) {
    return refuse(
      `${file} of the node ${name}: ${(error as Error).message}`,
      `Correct it with \`kubectl edit configmap ${name} -n ${namespace}\`.`,
    );
  }
}

export function fromFiles({ data = {} }: Pick<ConfigMap, 'data'>): Fields {
  const members = Object.entries(data).flatMap(([file, descriptor]) => {
    const name = /^member-(.+)\.json$/.exec(file)?.[1];
    return name === undefined ? [] : [[name, descriptor] as const];
  });
  return { genesis: data['genesis.json'], members: Object.fromEntries(members) };
}

const fromConfig = ({ org, joining, dataDir, cluster, engine, observe, notify, log }: Partial<NodeConfig>): Fields => ({
  org,
  joining: joining ?? false,
  storage: { folder: /^\/data\/(store[-a-z0-9]*)$/.exec(dataDir ?? '')?.[1] },
  cluster: cluster
    ? {
        name: cluster.name,
        observe: cluster.serviceAccount ?? false,
        podsRewritten: cluster.podsRewritten ?? false,
        apply: cluster.apply ?? false,
      }
    : { name: '' },
  engine: engine
    ? { cometbft: true, address: engine.address ?? '', sentries: engine.sentries ?? [] }
    : { cometbft: false },
  observe: { clusters: observe ?? [] },
  notify: { receivers: notify ?? [] },
  logLevel: log?.level ?? 'info',
});

function fromPod(set: StatefulSet, hasCometbft: boolean, stored: unknown): Fields {
  const { metadata, spec: pod } = set.spec?.template ?? {};
  const { image = '', imagePullPolicy, ports, volumeMounts } = nodeContainerOf(set) ?? {};
  const claim = set.spec?.volumeClaimTemplates?.[0]?.spec;
  const keygen = named(pod?.initContainers, 'keys')?.args;
  const flag = (name: string): string | undefined => keygen?.find((arg) => arg.startsWith(`--${name}=`))?.split('=')[1];
  const secretAt = (name: string, path: string): string =>
    named(volumeMounts, name)?.mountPath === path ? (named(pod?.volumes, name)?.secret?.secretName ?? '') : '';
  // The default Secret is mounted whether or not a setting names it.
  const notifySecret = secretAt('notify', '/notify');
  const isByDefault =
    notifySecret === `${set.metadata.name}-notify` &&
    named(pod?.volumes, 'notify')?.secret?.optional === true &&
    valueAt(stored, ['notify', 'secret']) !== notifySecret;
  return {
    replicas: replicasOf(set),
    image: { ...imageValues(image, hasCometbft), pullPolicy: imagePullPolicy },
    ...(keygen && { votesRequired: Number(flag('votes-required') ?? 1) }),
    peerAddress: flag('peer-address'),
    apiUrl: flag('api-url'),
    port: named(ports, 'peer')?.containerPort,
    webhookPort: named(ports, 'webhook')?.containerPort,
    cluster: { hook: metadata?.labels?.[HOOK_LABEL] ?? '' },
    keysSecret: secretAt('keys', '/secret'),
    notify: { secret: isByDefault ? '' : notifySecret },
    observe: { secret: secretAt('observe', '/observe') },
    storage: { size: claim?.resources?.requests?.['storage'], storageClassName: claim?.storageClassName ?? '' },
  };
}

/** The values that the pod has unchanged. */
function verbatim(set: StatefulSet): Fields {
  const { name, namespace = '' } = set.metadata;
  const { resources = {}, env } = nodeContainerOf(set) ?? {};
  const { imagePullSecrets, nodeSelector, tolerations, affinity, priorityClassName, securityContext } =
    set.spec?.template.spec ?? {};
  const isGenerated = requiresApart(set) || isDeepStrictEqual(affinity?.podAntiAffinity, preferApart({ name }));
  return {
    resources,
    env: env?.filter((variable) => variable.name !== REPLICA_ENV.name),
    imagePullSecrets,
    nodeSelector,
    tolerations,
    affinity: isGenerated ? omit(affinity ?? {}, ['podAntiAffinity']) : affinity,
    priorityClassName: priorityClassName === ownPriorityClassName(namespace, name) ? '' : priorityClassName,
    podSecurityContext: securityContext,
  };
}

const fromService = ({ metadata, spec }: Service): Fields => ({
  type: spec?.type,
  annotations: omit(metadata.annotations ?? {}, BOOKKEEPING),
  webhook: named(spec?.ports, 'webhook') !== undefined,
});

/** What the pod has beyond that which the other values generate. */
function additions(set: StatefulSet, values: NodeValues): Fields {
  const { name, namespace = '' } = set.metadata;
  const plain = statefulSet({
    name,
    namespace,
    values: { ...values, podLabels: {}, podAnnotations: {}, extraVolumes: [], extraVolumeMounts: [] },
    areApart: requiresApart(set),
  });
  const [live, generated] = [set, plain].map(({ spec }) => spec?.template);
  // The user may have a volume of another kind in the place of the default Secret for receivers.
  const hasNotifySecret =
    named(live?.spec?.volumes, 'notify')?.secret !== undefined &&
    named(nodeContainerOf(set)?.volumeMounts, 'notify')?.mountPath === '/notify';
  const isOurs = (one: { readonly name: string }): boolean => one.name !== 'notify' || hasNotifySecret;
  const volumes = generated?.spec?.volumes?.filter(isOurs);
  const paths = (nodeContainerOf(plain)?.volumeMounts ?? []).filter(isOurs).map(({ mountPath }) => mountPath);
  const annotations = live?.metadata?.annotations ?? {};
  const isGenerated = (key: string): boolean =>
    annotations[key] === generated?.metadata?.annotations?.[key] && values.podAnnotations[key] === undefined;
  return {
    podLabels: omit(live?.metadata?.labels ?? {}, [MANAGER_LABEL, ...Object.keys(generated?.metadata?.labels ?? {})]),
    podAnnotations: omit(annotations, [...BOOKKEEPING, ...Object.keys(annotations).filter(isGenerated)]),
    extraVolumes: live?.spec?.volumes?.filter((volume) => named(volumes, volume.name) === undefined),
    extraVolumeMounts: nodeContainerOf(set)?.volumeMounts?.filter(({ mountPath }) => !paths.includes(mountPath)),
  };
}
