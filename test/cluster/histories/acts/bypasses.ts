import { randomUUID } from 'node:crypto';
import { isObservedOnly } from '../../../../src/change/index.ts';
import type { KubeObject } from '../../harness/objects.ts';
import { until } from '../../harness/outage.ts';
import { BUILT_IN_KINDS, isCustom, type Kind } from '../kinds/catalogue.ts';
import { word } from '../kinds/kind.ts';
import { EXEMPT_USER, WAIT_MS, type Subject } from '../run.ts';
import { Actor, only, type Act } from './actor.ts';
import { withMetadata, writeAround } from './write-around.ts';
import { hasFreeName, relabel } from './writes.ts';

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

const withImage = (stored: KubeObject, image: string): KubeObject =>
  JSON.parse(JSON.stringify(stored, (key, value: unknown) => (key === 'image' ? image : value))) as KubeObject;

/** Copies what a controller has made for a new workload. The copy has the same owner, and another image. */
function forgeChild(childKind: string, owners: readonly string[]): Act {
  const kind = BUILT_IN_KINDS.find(only(childKind)) as Kind;
  const how = `bypass: ${childKind} in a controller's name`;
  async function play({ run, subject, random }: Actor): Promise<void> {
    const actorOf = (other: Partial<Subject>) =>
      new Actor(run, { ...subject, ...other }, how, random.u32(), EXEMPT_USER);
    // The subject itself may be terminating, or have a template whose Pods Kubernetes rejects.
    const owner = actorOf({ name: `${subject.name}-owner` });
    const manifest = owner.manifest() as { spec: object };
    const containers = [{ name: 'main', image: 'app:1' }];
    const template = { metadata: { labels: { app: owner.subject.name } }, spec: { containers } };
    const spec = { ...manifest.spec, template, replicas: 1, paused: false };
    await owner.send('POST', owner.pathOf(), { ...manifest, spec });
    const children = `${actorOf({ kind }).pathOf()}?labelSelector=app=${owner.subject.name}`;
    let child = '';
    const hasChild = async (): Promise<boolean> => {
      child = ((await owner.read(children))?.['items'] as KubeObject[] | undefined)?.[0]?.metadata?.name ?? '';
      return child !== '';
    };
    await until(`the controller creates a ${childKind}`, hasChild, WAIT_MS);
    const name = `${child}-copy`;
    const forge = (stored: KubeObject) => withMetadata(withImage(stored, 'forged:1'), { name, uid: randomUUID() });
    await writeAround(actorOf({ kind, name: child }), how, forge, name);
  }
  return { name: how, weight: 1, isFor: only(...owners), creates: true, play };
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
    withImage,
  ),
  forgeChild('Pod', ['Deployment', 'ReplicaSet', 'ReplicationController', 'DaemonSet']),
  forgeChild('ReplicaSet', ['Deployment']),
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
