/** The Pod that a controller and the API server make of a template. Values that only they know are taken from the created Pod. */
import { APP_ARMOR, appArmorProfileOf, at, isTokenVolume, jsonEqual, listAt, textAt } from '../../../change/index.ts';
import type { Json, JsonObject } from '../../../types/json.ts';
import { expectedMetadata, fieldsAt, only, type Draft } from './content.ts';

const JOB_INDEX = 'batch.kubernetes.io/job-completion-index';
const TOKEN_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';
const TOPOLOGY = ['topology.kubernetes.io/region', 'topology.kubernetes.io/zone'];

const CONTROLLER_LABELS: Readonly<Record<string, readonly string[]>> = {
  DaemonSet: ['controller-revision-hash', 'pod-template-generation'],
  Job: [JOB_INDEX],
  StatefulSet: ['controller-revision-hash', 'statefulset.kubernetes.io/pod-name', 'apps.kubernetes.io/pod-index'],
};
const ANNOTATIONS = [
  JOB_INDEX,
  'batch.kubernetes.io/job-index-failure-count',
  'batch.kubernetes.io/job-index-ignored-failure-count',
  'kubernetes.io/limit-ranger',
];
/** Built-in admission fills these in where a template has none. */
const FILLED_IN = ['imagePullSecrets', 'overhead', 'preemptionPolicy', 'priority', 'priorityClassName'];
/** Controllers and built-in admission rewrite these. They choose a node, and the binding to a node needs no record anyway. */
const PLACEMENT = ['affinity', 'tolerations', 'topologySpreadConstraints'];

export interface PodSource {
  readonly owner: JsonObject;
  readonly template: JsonObject;
  /** Whether the ServiceAccount with this name lets its token be mounted. */
  readonly mountsToken: (account: string) => boolean;
}

export function expectedPod(source: PodSource, pod: JsonObject): Draft {
  const { owner, template } = source;
  const [asked, made] = [fieldsAt(template, 'spec'), fieldsAt(pod, 'spec')];
  const account = textAt(asked, 'serviceAccountName') || 'default';
  const hasToken = (asked['automountServiceAccountToken'] ?? source.mountsToken(account)) === true;
  const volumes = volumesOf(source, pod, hasToken);
  const token = hasToken ? volumes.find(hasTokenName) : undefined;
  const containers = (field: string): readonly Draft[] =>
    listAt(asked, field).map((container) => {
      const created = listAt(made, field).find((one) => textAt(one, 'name') === textAt(container, 'name'));
      return expectedContainer(source, fieldsAt(container), fieldsAt(created), token);
    });
  return {
    metadata: expectedMetadata(template, pod, {
      labels: [...(CONTROLLER_LABELS[textAt(owner, 'kind')] ?? []), ...TOPOLOGY],
      annotations: [...ANNOTATIONS, ...appArmorAnnotations(asked, pod)],
      finalizers: ['batch.kubernetes.io/job-tracking'],
    }),
    spec: {
      enableServiceLinks: true,
      ...only(made, FILLED_IN),
      // Both are absent if the API server runs without the ServiceAccount plugin.
      ...(made['serviceAccountName'] !== undefined && { serviceAccountName: account, serviceAccount: account }),
      ...asked,
      ...only(made, PLACEMENT),
      ...hostnameOf(owner, pod),
      nodeSelector: { ...fieldsAt(made, 'nodeSelector'), ...fieldsAt(asked, 'nodeSelector') },
      resources: asked['resources'] && resourcesOf(asked, made),
      volumes,
      containers: containers('containers'),
      initContainers: containers('initContainers'),
    },
  };
}

function expectedContainer(
  { owner, template }: PodSource,
  asked: JsonObject,
  made: JsonObject,
  token: Json | undefined,
): Draft {
  const appended = (field: string, key: string, additions: readonly Json[]): readonly Json[] => {
    const isNew = (added: Json): boolean => listAt(asked, field).every((one) => at(one, key) !== at(added, key));
    const isMade = (added: Json): boolean => listAt(made, field).some((one) => jsonEqual(one, added));
    return [...listAt(asked, field), ...additions.filter((added) => isNew(added) && isMade(added))];
  };
  const mounts = token === undefined ? [] : [{ name: textAt(token, 'name'), readOnly: true, mountPath: TOKEN_PATH }];
  const fieldRef = { apiVersion: 'v1', fieldPath: `metadata.labels['${JOB_INDEX}']` };
  const profile = textAt(template, 'metadata', 'annotations', APP_ARMOR + textAt(asked, 'name'));
  const isOnHost = at(template, 'spec', 'hostNetwork') === true;
  return {
    ...asked,
    // The plugin AlwaysPullImages.
    ...(made['imagePullPolicy'] === 'Always' && { imagePullPolicy: 'Always' }),
    resources: resourcesOf(asked, made),
    volumeMounts: appended('volumeMounts', 'mountPath', mounts),
    env: appended('env', 'name', isIndexed(owner) ? [{ name: 'JOB_COMPLETION_INDEX', valueFrom: { fieldRef } }] : []),
    ports: listAt(asked, 'ports').map((port) => ({
      ...(isOnHost && { hostPort: at(port, 'containerPort') }),
      ...fieldsAt(port),
    })),
    securityContext: {
      appArmorProfile: at(made, 'securityContext', 'appArmorProfile') && appArmorProfileOf(profile),
      ...fieldsAt(asked, 'securityContext'),
    },
  };
}

const hasTokenName = (volume: Json): boolean => textAt(volume, 'name').startsWith('kube-api-access-');
const isIndexed = (owner: JsonObject): boolean => at(owner, 'spec', 'completionMode') === 'Indexed';

function volumesOf({ owner, template }: PodSource, pod: JsonObject, hasToken: boolean): readonly Json[] {
  const claims = listAt(owner, 'spec', 'volumeClaimTemplates').map((claim) => textAt(claim, 'metadata', 'name'));
  const podName = textAt(pod, 'metadata', 'name');
  return [
    ...claims.map((name) => ({ name, persistentVolumeClaim: { claimName: `${name}-${podName}` } })),
    ...listAt(template, 'spec', 'volumes').filter((volume) => !claims.includes(textAt(volume, 'name'))),
    ...(hasToken && !listAt(template, 'spec', 'volumes').some(hasTokenName)
      ? listAt(pod, 'spec', 'volumes').filter(isTokenVolume).slice(0, 1)
      : []),
  ];
}

function hostnameOf(owner: JsonObject, pod: JsonObject): Draft {
  if (owner['kind'] === 'StatefulSet')
    return { hostname: textAt(pod, 'metadata', 'name'), subdomain: textAt(owner, 'spec', 'serviceName') || undefined };
  const index = textAt(pod, 'metadata', 'annotations', JOB_INDEX);
  return isIndexed(owner) ? { hostname: `${textAt(owner, 'metadata', 'name')}-${index}` } : {};
}

/** A LimitRange and the defaults add requests and limits, and change none. */
function resourcesOf(asked: JsonObject, made: JsonObject): Draft {
  const merged = (part: string): Draft => ({
    ...fieldsAt(made, 'resources', part),
    ...fieldsAt(asked, 'resources', part),
  });
  return { ...fieldsAt(asked, 'resources'), requests: merged('requests'), limits: merged('limits') };
}

/** Older API servers also copy the field into the annotation. */
function appArmorAnnotations(asked: JsonObject, pod: JsonObject): readonly string[] {
  const profileIn = (spec: Json): Json | undefined => at(spec, 'securityContext', 'appArmorProfile');
  return [...listAt(asked, 'initContainers'), ...listAt(asked, 'containers')].flatMap((container) => {
    const key = APP_ARMOR + textAt(container, 'name');
    const stated = appArmorProfileOf(textAt(pod, 'metadata', 'annotations', key));
    return stated !== undefined && jsonEqual(stated, profileIn(container) ?? profileIn(asked)) ? [key] : [];
  });
}
