import { utf8Decode } from '../../codec/index.ts';
import { statusIn } from './api-status.ts';
import type { ClusterReader } from './reader.ts';

/** Each takes a request, and some clusters have a thousand. */
const RESOURCES_MAX = 100;
const TIMEOUT = '--request-timeout=5s';
/** No content leaves kubectl. The name is last, because that of a Role may contain a tab. */
const ROWS =
  '{range .items[*]}{.metadata.uid}{"\\t"}{.metadata.ownerReferences[*].uid}{"\\t"}{.kind}{"\\t"}{.metadata.name}{"\\n"}{end}';

export interface OwnedObject {
  readonly uid: string;
  readonly owners: readonly string[];
  readonly kind: string;
  readonly name: string;
}

/** Who owns whom in a namespace, or among cluster-scoped objects if it is empty. `gaps` says what is missing; it names the kinds that the user may not list only with `namesKinds`. Throws CLI_KUBECTL. */
export async function readOwnership(
  kube: ClusterReader,
  namespace: string,
  namesKinds: boolean,
): Promise<{ readonly objects: readonly OwnedObject[]; readonly gaps: readonly string[] }> {
  // Discovery would wait five times for a server that is out of reach.
  await kube.run(['get', TIMEOUT, '--raw', '/api']);
  const served = await kube.attempt([
    'api-resources',
    TIMEOUT,
    '--cached',
    '--verbs=list,delete',
    `--namespaced=${namespace !== ''}`,
    '--output=name',
  ]);
  const resources = linesOf(served.stdout)
    .filter((name) => !['events', 'events.events.k8s.io'].includes(name))
    .toSorted((a, b) => Number(isCustom(a)) - Number(isCustom(b)));
  const listed = await kube.attempt([
    'get',
    TIMEOUT,
    resources.slice(0, RESOURCES_MAX).join(','),
    `--namespace=${namespace}`,
    `--output=jsonpath=${ROWS}`,
  ]);
  const objects = linesOf(listed.stdout).map((line) => {
    const [uid = '', owners = '', kind = '', ...name] = line.split('\t');
    return { uid, owners: owners.split(' ').filter((one) => one !== ''), kind, name: name.join('\t') };
  });
  const forbidden = statusIn(listed.stderr).unlisted.map(({ resource }) => resource);
  const kinds = namesKinds || forbidden.length === 1 ? forbidden.join(', ') : `${forbidden.length} kinds (see --full)`;
  const failure =
    forbidden.length === 0
      ? 'some kinds cannot be listed'
      : `you may not list ${objects.length === 0 && !namesKinds ? 'its objects' : kinds}`;
  const gaps = [
    ...(served.code === 0 && listed.code === 0 ? [] : [failure]),
    ...(resources.length > RESOURCES_MAX ? [`only ${RESOURCES_MAX} of ${resources.length} kinds are searched`] : []),
  ];
  return { objects, gaps };
}

const linesOf = (output: Uint8Array): readonly string[] =>
  utf8Decode(output)
    .split('\n')
    .filter((line) => line !== '');

const isCustom = (resource: string): boolean => resource.split('.').length > 2 && !resource.endsWith('.k8s.io');

/** What the garbage collector deletes after these uids: each object that loses its last owner. An owner that is not listed may not exist, so it saves nothing. */
export function dependentsOf(objects: readonly OwnedObject[], deleted: readonly string[]): readonly OwnedObject[] {
  const listed = new Set(objects.map(({ uid }) => uid));
  const edges = objects.flatMap((object) => object.owners.map((owner) => ({ owner, object })));
  const byOwner = Map.groupBy(edges, ({ owner }) => owner);
  const gone = new Set(deleted);
  // The loop also visits what it adds.
  for (const uid of gone)
    for (const { object } of byOwner.get(uid) ?? [])
      if (object.owners.every((owner) => gone.has(owner) || !listed.has(owner))) gone.add(object.uid);
  return objects.filter(({ uid }) => gone.has(uid) && !deleted.includes(uid));
}
