import { JSON_PATCH, STRATEGIC_PATCH } from '../../mutations/rows/manifests.ts';
import { isCustom, type Kind } from '../kinds/catalogue.ts';
import { maybe, text, word } from '../kinds/kind.ts';
import type { Act, Actor } from './actor.ts';

const APPLY_PATCH = 'application/apply-patch+yaml';
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

export const hasFreeName = ({ kind }: Kind): boolean =>
  !['APIService', 'CustomResourceDefinition', 'IPAddress'].includes(kind);

export const relabel = (actor: Actor) => actor.patch({ metadata: { labels: { team: word(actor.random) } } });

export function serverSideApply(actor: Actor, manifest = actor.manifest(), manager = 'pipeline', force = true) {
  return actor.send('PATCH', `${actor.path}?fieldManager=${manager}&force=${force}`, manifest, APPLY_PATCH);
}

/** Controllers still react to the first request when the second one removes only kubectl's annotation. */
export async function dropLastApplied(actor: Actor): Promise<void> {
  const content = actor.content();
  await actor.patch({ metadata: { annotations: { [LAST_APPLIED]: JSON.stringify(content) } }, ...content });
  await actor.patch({ metadata: { annotations: { [LAST_APPLIED]: null } } });
}

/** The ways to create, change and delete an object of any kind. */
export const WRITES: readonly Act[] = [
  { name: 'create, also what exists', weight: 2, creates: true, play: (actor) => actor.create() },
  {
    name: 'create with a generated name',
    weight: 3,
    isFor: hasFreeName,
    creates: true,
    async play(actor) {
      const { ok, object } = await actor.create({ name: undefined, generateName: `${actor.subject.name}-` });
      if (ok) await actor.send('DELETE', actor.pathOf(object?.metadata?.name));
    },
  },
  {
    name: 'replace',
    weight: 8,
    async play(actor) {
      const resourceVersion = (await actor.read())?.metadata?.resourceVersion;
      await actor.send('PUT', actor.path, actor.manifest({ resourceVersion }));
    },
  },
  {
    name: 'write back what was read',
    weight: 6,
    async play(actor) {
      const live = await actor.read();
      const metadata = { ...live?.metadata, ...maybe(actor.random, { labels: { edit: word(actor.random) } }) };
      await actor.send('PUT', actor.path, { ...live, metadata });
    },
  },
  { name: 'merge patch', weight: 12, play: (actor) => actor.patch(actor.manifest()) },
  {
    name: 'strategic merge patch',
    weight: 10,
    isFor: (kind) => !isCustom(kind),
    play: (actor) => actor.patch(actor.manifest(), STRATEGIC_PATCH),
  },
  {
    name: 'JSON patch',
    weight: 10,
    play(actor) {
      const fields = Object.entries({ ...actor.content(), 'metadata/labels': { patch: word(actor.random) } });
      const operations = fields.map(([field, value]) => ({ op: 'add', path: `/${field}`, value: value ?? null }));
      return actor.patch(operations, JSON_PATCH);
    },
  },
  { name: 'server-side apply', weight: 12, creates: true, play: (actor) => serverSideApply(actor) },
  {
    name: 'server-side apply by another manager',
    weight: 6,
    creates: true,
    play: (actor) =>
      serverSideApply(actor, actor.manifest(), actor.random.pick(['kubectl', 'helm']), actor.random.chance(0.8)),
  },
  {
    name: 'client-side apply',
    weight: 1,
    creates: true,
    play: (actor) => actor.kubectl(['apply', '--validate=false'], actor.manifest()),
  },
  {
    name: 'move to server-side apply',
    weight: 1,
    creates: true,
    async play(actor) {
      const flags = ['--server-side', '--force-conflicts', `--field-manager=${actor.random.pick(['kubectl', 'flux'])}`];
      await actor.kubectl(['apply', '--validate=false'], actor.manifest());
      await actor.kubectl(['apply', '--validate=false', ...flags], actor.manifest());
    },
  },
  { name: 'drop the last applied configuration', weight: 3, play: dropLastApplied },
  { name: 'reset managed fields', weight: 2, play: (actor) => actor.patch({ metadata: { managedFields: [{}] } }) },
  { name: 'label', weight: 6, play: relabel },
  {
    name: 'annotate',
    weight: 6,
    play: (actor) =>
      actor.patch({
        metadata: { annotations: { 'example.com/note': maybe(actor.random, text(actor.random)) ?? null } },
      }),
  },
  { name: 'two writers at once', weight: 3, play: (actor) => Promise.all([relabel(actor), serverSideApply(actor)]) },
  { name: 'dry run', weight: 2, play: (actor) => actor.send('PATCH', `${actor.path}?dryRun=All`, actor.manifest()) },
  {
    name: 'delete',
    weight: 5,
    play: (actor) =>
      actor.send('DELETE', actor.path, {
        propagationPolicy: actor.random.pick(['Background', 'Background', 'Foreground', 'Orphan']),
        gracePeriodSeconds: maybe(actor.random, 0, 0.2),
      }),
  },
  {
    name: 'delete as a collection',
    weight: 1,
    isFor: ({ kind }) => kind !== 'Namespace',
    play: (actor) => actor.send('DELETE', `${actor.pathOf()}?fieldSelector=metadata.name=${actor.subject.name}`),
  },
  {
    name: 'delete with a finalizer',
    weight: 2,
    async play(actor) {
      const finalizer = 'example.com/hold';
      const others = async (): Promise<readonly string[]> => {
        const { finalizers = [] } = ((await actor.read())?.metadata ?? {}) as { finalizers?: string[] };
        return finalizers.filter((one) => one !== finalizer);
      };
      await actor.patch({ metadata: { finalizers: [...(await others()), finalizer] } });
      await actor.send('DELETE', actor.path);
      await relabel(actor);
      await actor.patch({ metadata: { finalizers: await others() } });
    },
  },
];
