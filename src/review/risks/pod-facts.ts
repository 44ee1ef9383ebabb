import { APP_ARMOR } from '../../change/index.ts';
import { at, isList, isObject, listAt, textAt } from '../../change/json.ts';
import type { Json } from '../../types/json.ts';
import { factIfSet, factOf, leavesOf, type Fact } from './fact.ts';
import type { RiskKind } from './risk.ts';

export const CONTAINER_LISTS = ['initContainers', 'containers', 'ephemeralContainers'];
export const HOST_NAMESPACES = ['hostPID', 'hostIPC', 'hostNetwork'];
const POD_PRIVILEGES = [
  ['shareProcessNamespace', 'pod-privilege'],
  ['serviceAccountName', 'service-account'],
  ['runtimeClassName', 'pod-privilege'],
] as const;
const POD_OPT_OUTS = ['automountServiceAccountToken', 'hostUsers'];

/** The fields of a securityContext, as `path=value`; the first match counts. Any other setting is a privilege, even one of a later Kubernetes. */
const SETTINGS: readonly (readonly [RegExp, RiskKind])[] = [
  [/^privileged=/, 'privileged-container'],
  [/^windowsOptions\.hostProcess=/, 'host-process'],
  [/^capabilities\.add=(CAP_)?NET_BIND_SERVICE$/i, 'pod-privilege'],
  // Container runtimes accept these names in any case.
  [/^capabilities\.add=(CAP_)?(ALL|BPF|DAC_READ_SEARCH|SYS_(ADMIN|BOOT|MODULE|PTRACE|RAWIO))$/i, 'host-capability'],
  [/^capabilities\.add=/, 'added-capability'],
  [/^(seccomp|appArmor)Profile\.type=Unconfined$/, 'unconfined'],
  [/^(procMount=Unmasked|seLinuxOptions\.type=(spc|unconfined)_t)$/, 'unconfined'],
  [/^(runAsNonRoot|readOnlyRootFilesystem)=true$/, 'lost-safeguard'],
  [/^(allowPrivilegeEscalation=false$|runAs(User|Group)=[1-9]|capabilities\.drop=)/, 'lost-safeguard'],
  [/^(seccomp|appArmor)Profile\.type=(RuntimeDefault|Localhost)$/, 'lost-safeguard'],
];
const HARMLESS =
  /^((privileged|windowsOptions\.hostProcess)=false$|procMount=Default$|fsGroup=[1-9]|fsGroupChangePolicy=)/;

const SECCOMP = /^(container\.)?seccomp\.security\.alpha\.kubernetes\.io\//;

/** How the volume types name a Secret. */
const VOLUME_SECRET = /(^|\.)(secretName|secret\.name|(secretRef|nodePublishSecretRef)\.name|secretProviderClass)$/;

/** The facts of every PodSpec and image field in `value`, at any depth, because custom workloads embed them too. */
export function podFacts(value: Json | undefined, path: string): Fact[] {
  if (isList(value)) return value.flatMap((element) => podFacts(element, path));
  if (!isObject(value)) return [];
  const others = Object.entries(value).flatMap(([key, inner]) => {
    if (key === 'metadata') return profileFacts(inner);
    if (CONTAINER_LISTS.includes(key) && isList(inner)) return [];
    if (key === 'image' && (at(inner, 'repository') ?? at(inner, 'tag')) !== undefined)
      return factIfSet('new-image', `${path}.image`, chartImage(inner));
    const isImage = typeof inner === 'string' && (key === 'image' || (key === 'reference' && path.endsWith('.image')));
    return isImage ? factIfSet('new-image', `${path}.${key}`, inner) : podFacts(inner, `${path}.${key}`);
  });
  const containers = CONTAINER_LISTS.flatMap((list) => listAt(value, list));
  if (containers.length === 0) return others;
  return [...containers.flatMap((container) => containerFacts(container, value)), ...podLevelFacts(value), ...others];
}

/** The annotations of a Pod that choose its AppArmor or seccomp profile, as its `securityContext` does. */
export function profileFacts(metadata: Json | undefined): Fact[] {
  return leavesOf(at(metadata, 'annotations')).flatMap(([key, value]): Fact[] => {
    if (!key.startsWith(APP_ARMOR) && !SECCOMP.test(key)) return [];
    const subject = key.startsWith(APP_ARMOR) ? `container ${key.slice(APP_ARMOR.length)} AppArmor` : key;
    if (value === 'runtime/default' || value === 'docker/default') return [factOf('lost-safeguard', subject, value)];
    return [factOf(value === 'unconfined' ? 'unconfined' : 'pod-privilege', subject, value)];
  });
}

/** The convention of Helm values, as in a HelmRelease. */
function chartImage(image: Json): string {
  const joined = (separator: string, ...parts: string[]): string => parts.filter(Boolean).join(separator);
  const repository = joined('/', textAt(image, 'registry'), textAt(image, 'repository'));
  return joined('@', joined(':', repository, textAt(image, 'tag')), textAt(image, 'digest'));
}

function podLevelFacts(pod: Json): Fact[] {
  const mounts = CONTAINER_LISTS.flatMap((list) => listAt(pod, list)).flatMap((one) => listAt(one, 'volumeMounts'));
  // A sidecar that a webhook adds, or a debug container, can mount these later.
  const unmounted = listAt(pod, 'volumes').filter(
    (one) => !mounts.some((mount) => at(mount, 'name') === at(one, 'name')),
  );
  return [
    ...unmounted.flatMap((volume) =>
      factIfSet('host-path', 'has an unmounted hostPath', at(volume, 'hostPath', 'path')),
    ),
    ...HOST_NAMESPACES.flatMap((field) => factIfSet('host-namespace', field, at(pod, field))),
    ...POD_PRIVILEGES.flatMap(([field, kind]) => factIfSet(kind, field, at(pod, field))),
    ...POD_OPT_OUTS.filter((field) => at(pod, field) === false).map((field) =>
      factOf('lost-safeguard', field, 'false'),
    ),
    ...securityFacts(at(pod, 'securityContext'), 'pod'),
    ...listAt(pod, 'imagePullSecrets').flatMap((secret) => factIfSet('uses-secret', 'pulls with', at(secret, 'name'))),
  ];
}

function containerFacts(container: Json, pod: Json): Fact[] {
  const name = `container ${textAt(container, 'name')}`;
  const secrets = [
    ...listAt(container, 'envFrom').map((source) => textAt(source, 'secretRef', 'name')),
    ...listAt(container, 'env')
      .map((variable) => at(variable, 'valueFrom', 'secretKeyRef'))
      .map((ref) => ref && `${textAt(ref, 'name')}, key ${textAt(ref, 'key')}`),
  ];
  const volumes = new Map(listAt(pod, 'volumes').map((volume) => [textAt(volume, 'name'), volume]));
  return [
    ...factIfSet('new-image', name, at(container, 'image')).map((fact): Fact => ({ ...fact, isOfContainer: true })),
    ...securityFacts(at(container, 'securityContext'), name),
    ...listAt(container, 'ports').flatMap((port) =>
      factIfSet('exposed-port', `${name} hostPort`, at(port, 'hostPort')),
    ),
    ...secrets.flatMap((secret) => factIfSet('uses-secret', `${name} reads`, secret)),
    ...listAt(container, 'volumeMounts').flatMap((mount) =>
      mountFacts(name, mount, volumes.get(textAt(mount, 'name'))),
    ),
  ];
}

function mountFacts(container: string, mount: Json, volume: Json | undefined): Fact[] {
  // `subPath`, `mountPropagation` and `items` decide how much of the volume is reached.
  const details = [mount, volume ?? null];
  const mode = at(mount, 'readOnly') === true ? 'read-only' : 'writable';
  return [
    ...factIfSet('host-path', `${container} mounts a ${mode} hostPath`, at(volume, 'hostPath', 'path')),
    ...leavesOf(volume).flatMap(([path, secret]) =>
      VOLUME_SECRET.test(path) ? factIfSet('uses-secret', `${container} mounts`, secret) : [],
    ),
  ].map((fact) => ({ ...fact, details }));
}

export function securityFacts(context: Json | undefined, name: string): Fact[] {
  return leavesOf(context)
    .filter(([path, value]) => !HARMLESS.test(`${path}=${value}`))
    .map(([path, value]) => {
      const [, kind = 'pod-privilege'] = SETTINGS.find(([setting]) => setting.test(`${path}=${value}`)) ?? [];
      return factOf(kind, `${name} ${path}`, value);
    });
}
