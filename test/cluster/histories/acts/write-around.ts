import { exclusionsFor, explainingExclusions, isExcludedWrite } from '../../../../src/change/index.ts';
import { folderOf, keyOf } from '../../../../src/etcd/admission/keys.ts';
import { EtcdClient, keyBytes } from '../../../../src/etcd/transfer/etcd-client.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { nodeAgents } from '../../../../tools/playground/full-control-plane.ts';
import type { NodeState } from '../../../../tools/playground/state.ts';
import { storeAddress } from '../../../../tools/playground/store.ts';
import type { KubeObject } from '../../harness/objects.ts';
import { untilAnswered } from '../client.ts';
import type { Actor } from './actor.ts';

/** `Compare.CompareTarget.MOD` of etcd's API. */
const MOD_REVISION = 2;

const CONTROLLER_WRITES = explainingExclusions(exclusionsFor({ nodeAgents: nodeAgents('full') })).filter(
  ({ precondition }) => precondition === undefined,
);

/** The kinds for which docs/reference/store-writes.md lets a bypass of this generator pass. */
const OPEN_IN_STORE = {
  CREATE: ['Node', 'CSINode'],
  UPDATE: ['Node', 'CSINode', 'IPAddress'],
  DELETE: ['Pod', 'Job', 'Endpoints', 'VolumeAttachment', 'CertificateSigningRequest', 'IPAddress', 'APIService'],
};

/** Storage does not show who wrote, so some writes pass because a controller could have made them. */
function isKnownLimit({ run, subject: { kind } }: Actor, after: KubeObject | null, before: KubeObject | null): boolean {
  const operation = before === null ? 'CREATE' : after === null ? 'DELETE' : 'UPDATE';
  const isForgedChild = before === null && 'ownerReferences' in (after?.metadata ?? {});
  if (run.store === 'chain')
    return isForgedChild ? !run.enforcesTemplates : OPEN_IN_STORE[operation].includes(kind.kind);
  // Observers compare a child with its template, and a new claim must fit a StatefulSet.
  if (isForgedChild || (before === null && kind.kind === 'PersistentVolumeClaim')) return false;
  const sides = JSON.parse(JSON.stringify([after, before])) as [JsonObject | null, JsonObject | null];
  return isExcludedWrite(CONTROLLER_WRITES, operation, { ...kind, version: 'v1' }, ...sides);
}

/** Writes the key of an object as an API server would. `change` gets the stored object, and returns null to delete it. */
export async function writeAround(
  actor: Actor,
  how: string,
  change: (stored: KubeObject) => KubeObject | null,
  name = actor.subject.name,
): Promise<void> {
  const { playground, store, journal, bypasses, expectedRefusals } = actor.run;
  const { kind } = actor.subject;
  const node = playground.state.nodes.at(-1) as NodeState;
  const client = new EtcdClient(store === 'chain' ? storeAddress(playground.layout, node) : playground.cluster.etcd);
  const place = { folder: folderOf(kind), namespace: kind.namespaced ? actor.subject.namespace : '' };
  const key = keyBytes(keyOf({ ...place, name }));
  const source = keyBytes(keyOf({ ...place, name: actor.subject.name }));
  try {
    // A controller may write between the read and the transaction.
    for (;;) {
      const [stored] = (await untilAnswered(actor.run, () => client.call('Range', { key: source }))).kvs;
      const live = await actor.read(actor.pathOf(actor.subject.name, kind.versions[0]));
      // What is being deleted may disappear without another record.
      if (stored === undefined || live === undefined || 'deletionTimestamp' in (live.metadata ?? {})) return;
      // etcd has most built-in kinds as protobuf, but the API server also reads JSON.
      const text = stored.value.toString();
      const before = text.startsWith('{') ? (JSON.parse(text) as KubeObject) : live;
      const changed = change(before);
      if (isKnownLimit(actor, changed, name === actor.subject.name ? before : null))
        return journal.count('bypassesLeftOut');
      const value = changed && Buffer.from(JSON.stringify(withMetadata(changed, { resourceVersion: undefined })));
      const transaction = {
        compare: [{ key, target: MOD_REVISION, modRevision: name === actor.subject.name ? stored.modRevision : 0 }],
        success: [value ? { requestPut: { key, value } } : { requestDeleteRange: { key } }],
      };
      const { succeeded, header } = await untilAnswered(actor.run, () => client.call('Txn', transaction));
      if (!succeeded && name !== actor.subject.name)
        throw new Error(`${name} was stored by an attempt without an answer`);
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
    if (playground.state.nodes.length === 1) expectedRefusals.add(key.toString());
  } finally {
    client.close();
  }
}

export const withMetadata = (object: KubeObject, more: object): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, ...more },
});
