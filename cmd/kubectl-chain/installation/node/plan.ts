/** Compares the objects that a node's values generate with those in the cluster. */
import { isDeepStrictEqual } from 'node:util';
import { listAt, textAt } from '../../../../src/change/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { asList } from '../../../../src/review/cluster/objects.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import { CLEAR_UPLOAD, uploadsInClearUnasked } from '../production/clear-upload.ts';
import { getObjects, installedNodes, NODE_SELECTOR, type InstalledNode } from './installed.ts';
import { mergePatch, mergeThreeWay, omit, type Fields } from './merge.ts';
import { nodeObjects } from './objects/all.ts';
import { priorityClasses } from './objects/disruption.ts';
import { PROMETHEUS_API } from './objects/monitoring.ts';
import { hasPage, newPageSecret } from './objects/page.ts';
import { NODE_LABEL, when, type KubeObject } from './objects/parts.ts';
import { replicasOf } from './objects/replicas.ts';
import { disruptionBudget, hookObjects, newHookPath } from './objects/shared.ts';
import { refuse } from './refuse.ts';
import { haveSeparateMachines } from './replicas/machines.ts';
import { valueAt, type NodeSpec } from './values.ts';

/** Creates, replaces or deletes one object. With its sides swapped, it undoes itself. */
export interface Write {
  readonly before: KubeObject | undefined;
  readonly after: KubeObject | undefined;
  /** Other nodes may create or use the object too, so a rollback leaves it. */
  readonly isShared?: boolean;
}

export interface Plan {
  readonly writes: readonly Write[];
  readonly warnings: readonly string[];
}

/** These follow from other fields, whose edits are kept. */
const DERIVED =
  /^\.data\.(node\.yaml|values\.json)$|\/(configuration|version)$|\.(targetPort|replicas|image)$|\.updateStrategy\./;

export const titleOf = ({ kind, metadata }: KubeObject): string => `${kind.toLowerCase()}/${metadata.name}`;

const sameIn = (objects: readonly KubeObject[], object: KubeObject): KubeObject | undefined =>
  objects.find((one) => titleOf(one) === titleOf(object) && one.metadata.namespace === object.metadata.namespace);

export async function isOpenShift(kube: KubeApi): Promise<boolean> {
  return listAt(await kube.get('/apis'), 'groups').some((group) => textAt(group, 'name') === 'security.openshift.io');
}

/** The writes that bring the cluster to `node`, in their order. Throws CLI_NODE. */
export async function planNode(kube: KubeApi, node: NodeSpec, scale: { readonly replicas?: 0 } = {}): Promise<Plan> {
  const [installed] = await installedNodes(kube, node.namespace, node.name);
  const isAssigned = node.values.assignedIds === 'auto' && (await isOpenShift(kube));
  const isUnprotected = await lacksPriorityClass(kube, node, installed);
  const values = {
    ...node.values,
    ...(isAssigned && { assignedIds: true }),
    ...(isUnprotected && { doNotDisrupt: false }),
  };
  // Stopped replicas may start again with new volumes, and on fewer machines.
  const areApart = scale.replicas !== 0 && (await haveSeparateMachines(kube, node));
  const wanted = nodeObjects({ ...node, values, areApart }).map((object) =>
    titleOf(object) === `statefulset/${node.name}` ? (mergePatch(object, { spec: scale }) as KubeObject) : object,
  );
  const base = installed === undefined ? [] : nodeObjects(installed);
  const obsolete = base.filter(
    (object) =>
      sameIn(wanted, object) === undefined && titleOf(object) !== `persistentvolumeclaim/${values.backup.claim}`,
  );
  const { found, hidden } = await readLive(kube, await served(kube, obsolete, wanted));
  const live = found.map((one) => ({ ...one, metadata: omit(one.metadata, ['managedFields']) }) as KubeObject);
  const warnings = hidden
    .filter((object) => (sameIn(base, object) === undefined) !== (sameIn(wanted, object) === undefined))
    .map(
      (object) => `you are not allowed to manage ${titleOf(object)}, so a cluster administrator must take care of it`,
    );
  if (uploadsInClearUnasked(values))
    warnings.push(`${CLEAR_UPLOAD} \`kubectl chain check\` fails until you decide, and shows how.`);
  if (isUnprotected)
    warnings.push(
      'you are not allowed to create a PriorityClass, so the pod can be preempted. Ask a cluster administrator to run: kubectl chain node set doNotDisrupt=true',
    );
  const writes = [...obsolete, ...wanted]
    .filter((object) => !hidden.includes(object))
    .map((object): Write => {
      const [from, to, before] = [base, wanted, live].map((objects) => sameIn(objects, object));
      if (to === undefined || before === undefined) return { before, after: to };
      const after = mergeThreeWay(from, withLiveClaim(to, before), before, (path) => {
        // An earlier release generated other fields from the same settings, and nobody has edited those.
        const isEdited = editedFields(sameIn(found, object)).some((field) => path.endsWith(`.${field}`));
        if (from !== undefined && isEdited && !DERIVED.test(path))
          warnings.push(`${titleOf(object)}: this resets ${path}, which differs from the node's settings`);
      });
      return { before, after: after as KubeObject };
    });
  const all = [...(node.values.shared ? await sharedWrites(kube, node) : []), ...writes];
  return { writes: all.filter(({ before, after }) => !isDeepStrictEqual(before, after)), warnings };
}

const mayCreate = async (kube: KubeApi, resource: string): Promise<boolean> =>
  (await kube.attempt(['auth', 'can-i', 'create', resource])).code === 0;

/** Kubernetes refuses a pod whose PriorityClass does not exist. */
async function lacksPriorityClass(
  kube: KubeApi,
  node: NodeSpec,
  installed: InstalledNode | undefined,
): Promise<boolean> {
  const [own] = priorityClasses(node);
  if (own === undefined || installed?.statefulSet.spec?.template.spec?.priorityClassName === own.metadata.name)
    return false;
  return !(await mayCreate(kube, 'priorityclasses'));
}

/** Leaves out obsolete objects whose CRD is gone. */
async function served(
  kube: KubeApi,
  obsolete: readonly KubeObject[],
  wanted: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  const found = [];
  for (const object of [...obsolete, ...wanted]) {
    const { apiVersion, kind } = object;
    if (apiVersion !== PROMETHEUS_API || (await kube.resourceOf(apiVersion, kind)) !== undefined) found.push(object);
    else if (wanted.includes(object))
      refuse(
        `monitoring needs the Prometheus Operator, but the cluster does not serve the kind ${kind}`,
        'Install the operator. Or set monitoring.enabled=false monitoring.alerts=false, and scrape the port `metrics` of the pod.',
      );
  }
  return found;
}

/** The names, without their paths, of the fields that anybody but the plugin has written. */
function editedFields(object: KubeObject | undefined): readonly string[] {
  const entries = (valueAt(object, ['metadata', 'managedFields']) ?? []) as readonly Fields[];
  const edits = entries.filter((one) => one['manager'] !== 'kubectl-chain' && one['subresource'] !== 'status');
  return JSON.stringify(edits).match(/(?<="f:)[^"]+/g) ?? [];
}

async function getAll(kube: KubeApi, items: readonly KubeObject[], ...flags: string[]): Promise<readonly KubeObject[]> {
  const found = await getObjects(kube, ['--filename=-', ...flags], JSON.stringify(asList(items)));
  return found.map((object) => omit(object, ['status']) as KubeObject);
}

/** An organisation may have rights only in the chain's namespace. The chain creator has created its role bindings then. */
async function readLive(
  kube: KubeApi,
  objects: readonly KubeObject[],
): Promise<Record<'found' | 'hidden', readonly KubeObject[]>> {
  const hidden: KubeObject[] = [];
  for (const [suffix, resource] of Object.entries({
    RoleBinding: 'clusterrolebindings',
    PriorityClass: 'priorityclasses',
  })) {
    const found = objects.filter(({ kind }) => kind.endsWith(suffix));
    if (found.length > 0 && !(await mayCreate(kube, resource))) hidden.push(...found);
  }
  const visible = objects.filter((object) => !hidden.includes(object));
  return { found: await getAll(kube, visible, '--show-managed-fields'), hidden };
}

/** The claim template of a StatefulSet is immutable, and the API server has added defaults to it. */
function withLiveClaim(wanted: KubeObject, live: KubeObject): unknown {
  // The claim for uploads keeps its class when the node moves to another.
  if (wanted.kind === 'PersistentVolumeClaim')
    return mergePatch(wanted, { spec: { storageClassName: valueAt(live, ['spec', 'storageClassName']) ?? null } });
  if (wanted.kind !== 'StatefulSet') return wanted;
  const claimsOf = (set: KubeObject) => valueAt(set, ['spec', 'volumeClaimTemplates']) as readonly unknown[];
  const volumeClaimTemplates = claimsOf(live);
  const [claim] = volumeClaimTemplates;
  if (!isDeepStrictEqual(mergePatch(claim, claimsOf(wanted)[0]), claim))
    refuse(
      `Kubernetes cannot change the size or the storage class in ${titleOf(live)}`,
      live.metadata.name.endsWith('-broker')
        ? `To expand the volume, edit its claim: kubectl edit pvc data-${live.metadata.name}-0 -n ${live.metadata.namespace}`
        : 'Grow the volume in a separate command: kubectl chain node set --volume-size SIZE. For another class: kubectl chain node move --storage-class NAME',
    );
  return mergePatch(wanted, { spec: { volumeClaimTemplates } });
}

/** A webhook keeps its Service, which may lead to a failover, and its path. The page keeps its key. A budget that the user made is left alone. */
async function sharedWrites(kube: KubeApi, node: NodeSpec): Promise<readonly Write[]> {
  const { name, namespace, values } = node;
  const sets = await getObjects(kube, ['statefulsets', `--namespace=${namespace}`, NODE_SELECTOR]);
  const others = sets.filter(({ metadata }) => metadata.name !== name).reduce((sum, set) => sum + replicasOf(set), 0);
  const budget = disruptionBudget(node, others);
  const { hook } = values.cluster;
  const kept = [
    ...when(hook, ...hookObjects(namespace, hook, newHookPath())),
    ...when(hasPage(node), newPageSecret(node)),
  ];
  // For a user who may not read Secrets, the chain creator has created those of the webhooks.
  const live = (await ifPermitted(getAll(kube, [budget, ...kept]))) ?? [...(await getAll(kube, [budget])), ...kept];
  const before = sameIn(live, budget);
  const isOurs =
    before === undefined || Object.entries(NODE_LABEL).every(([key, value]) => before.metadata.labels?.[key] === value);
  const after = mergePatch(omit(before ?? {}, ['spec']), budget) as KubeObject;
  const absent = kept.filter((object) => sameIn(live, object) === undefined);
  const writes = [
    ...when(isOurs, { before, after }),
    ...absent.map((object) => ({ before: undefined, after: object })),
  ];
  return writes.map((write) => ({ ...write, isShared: true }));
}
