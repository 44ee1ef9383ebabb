import {
  containersOf,
  difference,
  followsTemplate,
  pathsOfChanges,
  workloadPair,
} from '../../../../src/change/index.ts';
import { at, listAt, mapAt, member, textAt } from '../../../../src/change/json.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import type { ObjectName } from '../../../../src/review/records/latest-change.ts';

const served = (group: string, kind: string): ServedResource => ({
  group,
  version: 'v1',
  resource: `${kind.toLowerCase()}s`,
  kind,
  isNamespaced: true,
});
const PODS = served('', 'Pod');
const REVISIONS = served('apps', 'ControllerRevision');

/** For each workload, the objects that hold its present and earlier templates; null if it has only its own. */
const TEMPLATES_IN: Readonly<Record<string, ServedResource | null>> = {
  'apps/deployments': served('apps', 'ReplicaSet'),
  'batch/cronjobs': served('batch', 'Job'),
  'apps/statefulsets': REVISIONS,
  'apps/daemonsets': REVISIONS,
  'apps/replicasets': null,
  'batch/jobs': null,
  '/replicationcontrollers': null,
};

/** An object that does not follow the present template of its owner. */
export interface Deviation {
  readonly resource: ServedResource;
  readonly object: JsonObject;
  readonly owner: JsonObject;
  /** It may follow an earlier one, as during a rollout. */
  readonly mayBeEarlier: boolean;
}

export interface DifferingPod {
  readonly name: string;
  readonly differences: readonly string[];
  /** Of the Pod, of the ReplicaSet or Job that made it, or of both. */
  readonly deviations: readonly Deviation[];
}

/** The unfinished Pods of a workload that do not run its template; none for other objects. Throws CLI_KUBECTL. */
export async function differingPods(
  kube: KubeApi,
  { group, resource, namespace, name }: ObjectName,
): Promise<readonly DifferingPod[]> {
  const between = TEMPLATES_IN[`${group}/${resource}`];
  if (between === undefined) return [];
  const list = async (of: ServedResource | null): Promise<readonly JsonObject[]> =>
    of === null ? [] : [...(await kube.list(of, namespace)).values()];
  // Pods are read first, so that none is newer than the templates.
  const pods = (await list(PODS)).filter((pod) => !['Succeeded', 'Failed'].includes(textAt(pod, 'status', 'phase')));
  if (pods.length === 0) return [];
  const [workload, all] = await Promise.all([
    kube.get(pathOf({ group, version: 'v1', resource }, namespace, name)),
    list(between),
  ]);
  if (workload === undefined) return [];
  const owned = all.filter((one) => isControlledBy(one, workload));
  const revisions = (between === REVISIONS ? owned : []).map((revision) =>
    mapAt(workload, ['spec', 'template'], () => at(revision, 'data', 'spec', 'template') ?? {}),
  );
  return pods.flatMap((pod) => {
    const owner = [workload, ...owned].find((one) => isControlledBy(pod, one));
    if (owner === undefined) return [];
    // Whether a variable is the index of a Job depends on the direct owner.
    const asked = owner['kind'] === 'Job' && followsTemplate(owner, workload) ? owner : workload;
    if (followsTemplate(pod, asked)) return [];
    const deviations = [
      { resource: PODS, object: pod, owner, mayBeEarlier: revisions.some((one) => followsTemplate(pod, one)) },
      ...(owner === workload || between === null
        ? []
        : [{ resource: between, object: owner, owner: workload, mayBeEarlier: true }]),
    ].filter((one) => !followsTemplate(one.object, one.owner));
    return [{ name: textAt(pod, 'metadata', 'name'), differences: differencesOf(pod, asked), deviations }];
  });
}

function isControlledBy(object: JsonObject, owner: JsonObject): boolean {
  return listAt(object, 'metadata', 'ownerReferences').some(
    (reference) =>
      member(reference, 'controller') === true && textAt(reference, 'uid') === textAt(owner, 'metadata', 'uid'),
  );
}

/** Images by their values, and the other fields by their paths. */
function differencesOf(pod: JsonObject, workload: JsonObject): readonly string[] {
  const asked = new Map(containersOf(workload).map((one) => [textAt(one, 'name'), textAt(one, 'image')]));
  const images = containersOf(pod).flatMap((container) => {
    const [name, image] = [textAt(container, 'name'), textAt(container, 'image')];
    if (!asked.has(name)) return [`added container ${name} runs ${image}`];
    return asked.get(name) === image ? [] : [`container ${name} runs ${image} instead of ${asked.get(name)}`];
  });
  const others = difference(...workloadPair(pod, workload)).flatMap((change) => {
    const [list, , field] = change.path;
    const isOfContainer = list === 'containers' || list === 'initContainers';
    const isNamed = isOfContainer && (field === 'image' || (change.path.length === 2 && !('old' in change)));
    return isNamed || 'added' in change ? [] : pathsOfChanges([{ path: change.path, new: null }]).paths;
  });
  return [...images, ...others.map((path) => `/spec${path}`)];
}
