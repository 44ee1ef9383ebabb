import { at, isList, jsonEqual, listAt, member, textAt, withMember } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';

/** A new object in the form that the API server stores, after the earlier objects of the source are applied. */
export interface EarlierObject {
  readonly resource: ServedResource;
  readonly namespace: string;
  readonly object: JsonObject;
}

/** A request that the API server can answer before the other objects exist, and the way to complete its answer. */
interface DryRunSubstitute {
  readonly request: JsonObject;
  readonly complete: (answer: JsonObject) => JsonObject;
}

/** How the API server uses other objects to complete, or refuse, new ones: plugin/pkg/admission of Kubernetes. */
function stepsFor({ group, resource }: ServedResource): readonly Step[] {
  if (group === '' && resource === 'pods') return [account, priority, runtime, limits];
  const classDefault = CLASS_DEFAULTS[`${group}/${resource}`];
  return classDefault === undefined ? [] : [defaultClass(classDefault)];
}

export const isMutatedByPlugins = (resource: ServedResource): boolean => stepsFor(resource).length > 0;

/**
 * A dry run only sees objects in the cluster, but `kubectl apply` creates the objects of a file one after the other. So
 * references to earlier objects of the file are removed from the request, and the answer is completed as the admission
 * plugins of the API server would do it.
 */
export function dryRunSubstitute(
  object: JsonObject,
  resource: ServedResource,
  namespace: string,
  all: readonly EarlierObject[],
): DryRunSubstitute {
  const find: Find = (group, plural, name) =>
    all.find(
      (one) =>
        one.resource.group === group &&
        one.resource.resource === plural &&
        (one.namespace === '' || one.namespace === namespace) &&
        (typeof name === 'string' ? nameOf(one.object) === name : name(one.object)),
    )?.object;
  const made: DryRunSubstitute[] = [];
  let request = object;
  for (const step of stepsFor(resource)) {
    const next = step(request, find);
    if (next === undefined) continue;
    made.push(next);
    ({ request } = next);
  }
  return { request, complete: (answer) => made.reduceRight((result, { complete }) => complete(result), answer) };
}

type Find = (group: string, plural: string, name: string | ((object: JsonObject) => boolean)) => JsonObject | undefined;
/** Undefined if no object of the source matters for this step. */
type Step = (object: JsonObject, find: Find) => DryRunSubstitute | undefined;

const specOf = (object: JsonObject): JsonObject => (member(object, 'spec') ?? {}) as JsonObject;
const withSpec = (object: JsonObject, fields: Readonly<Record<string, Json | undefined>>): JsonObject => {
  const spec = Object.entries(fields).reduce((all, [key, value]) => withMember(all, key, value), specOf(object));
  return { ...object, spec };
};
const filled = (list: Json | undefined): Json | undefined => (isList(list) && list.length > 0 ? list : undefined);

/** Placeholders in the request: the account that every namespace has, and a pull secret for pods without one. */
const ANY_ACCOUNT = 'default';
const NO_SECRETS: Json = [{ name: 'kubectl-chain-none' }];

/** ServiceAccount: its token is mounted, and its pull secrets are copied. */
const account: Step = (pod, find) => {
  const spec = specOf(pod);
  const name = textAt(spec, 'serviceAccountName') || textAt(spec, 'serviceAccount') || ANY_ACCOUNT;
  const earlier = find('', 'serviceaccounts', name);
  if (earlier === undefined) return undefined;
  const mounts = 'automountServiceAccountToken';
  return {
    request: withSpec(pod, {
      serviceAccount: undefined,
      serviceAccountName: ANY_ACCOUNT,
      [mounts]: spec[mounts] ?? earlier[mounts] ?? true,
      imagePullSecrets: filled(spec['imagePullSecrets']) ?? filled(earlier['imagePullSecrets']) ?? NO_SECRETS,
    }),
    complete: (answer) => {
      const { serviceAccount, imagePullSecrets } = specOf(answer);
      return withSpec(answer, {
        serviceAccountName: name,
        serviceAccount: serviceAccount === undefined ? undefined : name,
        [mounts]: spec[mounts] ?? undefined,
        imagePullSecrets: jsonEqual(imagePullSecrets, NO_SECRETS) ? undefined : imagePullSecrets,
      });
    },
  };
};

/** Priority: the class with the given name, or the default class. */
const priority: Step = (pod, find) => {
  const name = textAt(specOf(pod), 'priorityClassName');
  const earlier = find(
    'scheduling.k8s.io',
    'priorityclasses',
    name === '' ? (one) => one['globalDefault'] === true : name,
  );
  if (earlier === undefined) return undefined;
  const { value, preemptionPolicy } = earlier;
  return {
    request: withSpec(pod, { priorityClassName: undefined, priority: undefined, preemptionPolicy: undefined }),
    complete: (answer) => withSpec(answer, { priorityClassName: nameOf(earlier), priority: value, preemptionPolicy }),
  };
};

/** RuntimeClass: the overhead of a pod in addition to its containers, and the nodes where it may run. */
const runtime: Step = (pod, find) => {
  const name = textAt(specOf(pod), 'runtimeClassName');
  const earlier = name === '' ? undefined : find('node.k8s.io', 'runtimeclasses', name);
  if (earlier === undefined) return undefined;
  const selector = at(earlier, 'scheduling', 'nodeSelector') as JsonObject | undefined;
  const added = listAt(earlier, 'scheduling', 'tolerations');
  return {
    request: withSpec(pod, { runtimeClassName: undefined, overhead: undefined }),
    complete: (answer) => {
      const { nodeSelector } = specOf(answer);
      const own = listAt(answer, 'spec', 'tolerations');
      const more = added.filter((one) => !own.some((other) => jsonEqual(one, other)));
      return withSpec(answer, {
        runtimeClassName: name,
        overhead: at(earlier, 'overhead', 'podFixed'),
        nodeSelector: selector === undefined ? nodeSelector : { ...(nodeSelector as JsonObject), ...selector },
        tolerations: filled([...own, ...more]),
      });
    },
  };
};

/** LimitRanger: requests and limits of containers that have none, and an annotation about that. */
const limits: Step = (pod, find) => {
  const range = find('', 'limitranges', () => true);
  const ofContainers = listAt(range, 'spec', 'limits').filter((item) => textAt(item, 'type') === 'Container');
  if (ofContainers.length === 0) return undefined;
  const defaults = (field: string): JsonObject => Object.assign({}, ...ofContainers.map((item) => member(item, field)));
  return {
    request: pod,
    complete: (answer) => {
      const notes: string[] = [];
      const withLimits = (what: string, containers: Json | undefined): Json | undefined =>
        isList(containers)
          ? containers.map((one) => limited(one as JsonObject, what, defaults, (note) => notes.push(note)))
          : containers;
      const { containers, initContainers } = specOf(answer);
      const result = withSpec(answer, {
        containers: withLimits('container', containers),
        initContainers: withLimits('init container', initContainers),
      });
      if (notes.length === 0) return result;
      const metadata = (member(result, 'metadata') ?? {}) as JsonObject;
      const annotations = (member(metadata, 'annotations') ?? {}) as JsonObject;
      const note = { 'kubernetes.io/limit-ranger': `LimitRanger plugin set: ${notes.join('; ')}` };
      return { ...result, metadata: { ...metadata, annotations: { ...annotations, ...note } } };
    },
  };
};

function limited(
  container: JsonObject,
  what: string,
  defaults: (field: string) => JsonObject,
  note: (text: string) => void,
): JsonObject {
  let resources = (member(container, 'resources') ?? {}) as JsonObject;
  for (const [field, by] of [
    ['requests', 'defaultRequest'],
    ['limits', 'default'],
  ] as const) {
    const given = (member(resources, field) ?? {}) as JsonObject;
    const set = Object.keys(defaults(by)).filter((key) => !Object.hasOwn(given, key));
    if (set.length === 0) continue;
    resources = { ...resources, [field]: { ...defaults(by), ...given } };
    note(`${set.toSorted().join(', ')} ${field.slice(0, -1)} for ${what} ${textAt(container, 'name')}`);
  }
  return { ...container, resources };
}

interface ClassDefault {
  readonly field: string;
  readonly group: string;
  readonly classes: string;
  /** Annotation of the default class. */
  readonly mark: string;
  /** Older annotation that names a class if the field does not. */
  readonly older: string;
}
const CLASS_DEFAULTS: Readonly<Record<string, ClassDefault>> = {
  'networking.k8s.io/ingresses': {
    field: 'ingressClassName',
    group: 'networking.k8s.io',
    classes: 'ingressclasses',
    mark: 'ingressclass.kubernetes.io/is-default-class',
    older: 'kubernetes.io/ingress.class',
  },
  '/persistentvolumeclaims': {
    field: 'storageClassName',
    group: 'storage.k8s.io',
    classes: 'storageclasses',
    mark: 'storageclass.kubernetes.io/is-default-class',
    older: 'volume.beta.kubernetes.io/storage-class',
  },
};

/** DefaultStorageClass and DefaultIngressClass: an object without a class gets the newest default class. */
const defaultClass =
  ({ field, group, classes, mark, older }: ClassDefault): Step =>
  (object, find) => {
    const isNamed =
      (member(specOf(object), field) ?? null) !== null || at(object, 'metadata', 'annotations', older) !== undefined;
    const isDefault = (one: JsonObject): boolean => textAt(one, 'metadata', 'annotations', mark) === 'true';
    const earlier = isNamed ? undefined : find(group, classes, isDefault);
    if (earlier === undefined) return undefined;
    return {
      request: object,
      complete: (answer) => withSpec(answer, { [field]: nameOf(earlier) }),
    };
  };
