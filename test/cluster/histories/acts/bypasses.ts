import { randomUUID } from 'node:crypto';
import { exclusionsFor, explainingExclusions, isExcludedWrite, isObservedOnly } from '../../../../src/change/index.ts';
import { folderOf, keyOf } from '../../../../src/etcd/admission/keys.ts';
import { EtcdClient, keyBytes } from '../../../../src/etcd/transfer/etcd-client.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { nodeAgents } from '../../../../tools/playground/full-control-plane.ts';
import type { NodeState } from '../../../../tools/playground/state.ts';
import { storeAddress } from '../../../../tools/playground/store.ts';
import type { KubeObject } from '../../harness/objects.ts';
import { isCustom, type Kind } from '../kinds/catalogue.ts';
import { word } from '../kinds/kind.ts';
import { only, type Act, type Actor } from './actor.ts';
import { hasFreeName, relabel } from './writes.ts';

/** On the store, bypasses use this node, so that every refusal at the API server's node is one of an honest write. */
export const BYPASSING_NODE = 3;

/** `Compare.CompareTarget.MOD` of etcd's API. */
const MOD_REVISION = 2;

const CONTROLLER_WRITES = explainingExclusions(exclusionsFor({ nodeAgents: nodeAgents('full') })).filter(
  ({ precondition }) => precondition === undefined,
);

/**
 * The documented limit (docs/internals/detectors.md): storage does not show who wrote, so a write that a listed controller could have made may pass.
 * Examples are the deletion of a Pod and a label on a Node. A new claim must also fit a StatefulSet, which none of these does.
 */
function couldBeOfController(kind: Kind, after: KubeObject | null, before: KubeObject | null): boolean {
  if (before === null && kind.kind === 'PersistentVolumeClaim') return false;
  const operation = before === null ? 'CREATE' : after === null ? 'DELETE' : 'UPDATE';
  const sides = JSON.parse(JSON.stringify([after, before])) as [JsonObject | null, JsonObject | null];
  return isExcludedWrite(CONTROLLER_WRITES, operation, { ...kind, version: 'v1' }, ...sides);
}

/** Writes the key of an object as an API server would. `change` gets the stored object, and returns null to delete it. */
async function writeAround(
  actor: Actor,
  how: string,
  change: (stored: KubeObject) => KubeObject | null,
  name = actor.subject.name,
): Promise<void> {
  const { playground, store, journal, bypasses } = actor.run;
  const { kind } = actor.subject;
  const node = playground.state.nodes[BYPASSING_NODE] as NodeState;
  const client = new EtcdClient(store === 'chain' ? storeAddress(playground.layout, node) : playground.cluster.etcd);
  const place = { folder: folderOf(kind), namespace: kind.namespaced ? actor.subject.namespace : '' };
  const key = keyBytes(keyOf({ ...place, name }));
  try {
    // A controller may write between the read and the transaction.
    for (;;) {
      const [stored] = (await client.call('Range', { key: keyBytes(keyOf({ ...place, name: actor.subject.name })) }))
        .kvs;
      const live = await actor.read(actor.pathOf(actor.subject.name, kind.versions[0]));
      // What is being deleted may disappear without another record.
      if (stored === undefined || live === undefined || 'deletionTimestamp' in (live.metadata ?? {})) return;
      // etcd has most built-in kinds as protobuf, but the API server also reads JSON.
      const text = stored.value.toString();
      const before = text.startsWith('{') ? (JSON.parse(text) as KubeObject) : live;
      const changed = change(before);
      if (couldBeOfController(kind, changed, name === actor.subject.name ? before : null))
        return journal.count('bypassesLeftOut');
      const value = changed && Buffer.from(JSON.stringify(withMetadata(changed, { resourceVersion: undefined })));
      const { succeeded, header } = await client.call('Txn', {
        compare: [{ key, target: MOD_REVISION, modRevision: name === actor.subject.name ? stored.modRevision : 0 }],
        success: [value ? { requestPut: { key, value } } : { requestDeleteRange: { key } }],
      });
      if (!succeeded) continue;
      journal.note(actor.subject.name, `${how}: stored at ${header.revision}`);
      // A finding about a deletion may name the last version that existed.
      bypasses.push({ how, resource: kind.resource, name, revision: value ? header.revision : stored.modRevision });
      if (store === 'chain') journal.fail(`bypass not refused: ${kind.resource}`, name, how);
      return;
    }
  } catch (error) {
    if (!String(error).includes('permission denied')) throw error;
    journal.note(actor.subject.name, `${how}: refused`);
    journal.count('bypassesRefused');
  } finally {
    client.close();
  }
}

const withMetadata = (object: KubeObject, more: object): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, ...more },
});

const labelsOf = (object: KubeObject | undefined): object | undefined =>
  (object?.metadata as { labels?: object } | undefined)?.labels;

function edit(
  name: string,
  isFor: NonNullable<Act['isFor']>,
  change: (stored: KubeObject, value: string) => KubeObject | null,
): Act {
  return {
    name,
    weight: 1,
    isFor,
    play: (actor) => writeAround(actor, name, (stored) => change(stored, word(actor.random))),
  };
}

/** Writes around the gate. Each is the last act on its object. */
export const BYPASSES: readonly Act[] = [
  edit(
    'bypass: label',
    () => true,
    (stored, forged) => withMetadata(stored, { labels: { ...labelsOf(stored), forged } }),
  ),
  edit(
    'bypass: delete',
    () => true,
    () => null,
  ),
  edit('bypass: data', only('ConfigMap', 'Secret'), (stored, value) => ({ ...stored, data: { key: btoa(value) } })),
  edit('bypass: open list', isCustom, (stored, run) => ({
    ...stored,
    spec: { ...(stored['spec'] as object), steps: [{ run }] },
  })),
  edit(
    'bypass: image',
    only('Pod', 'Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'ReplicationController', 'CronJob'),
    (stored, image) =>
      JSON.parse(JSON.stringify(stored, (key, value: unknown) => (key === 'image' ? image : value))) as KubeObject,
  ),
  {
    name: 'bypass: create',
    weight: 1,
    isFor: hasFreeName,
    play(actor) {
      const name = `${actor.subject.name}-copy`;
      return writeAround(actor, this.name, (stored) => withMetadata(stored, { name, uid: randomUUID() }), name);
    },
  },
  {
    name: 'bypass: take back an admitted change',
    weight: 1,
    isFor: ({ group }) => !isObservedOnly(group),
    async play(actor) {
      const labels = labelsOf(await actor.read());
      if ((await relabel(actor)).ok) await writeAround(actor, this.name, (stored) => withMetadata(stored, { labels }));
    },
  },
];
