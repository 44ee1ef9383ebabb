/** The state keys of objects are hashes, and a lasting right can be older than any body that a node has. So the cluster names them. */
import { utf8Decode } from '../../codec/index.ts';
import { helmReleaseIn } from '../../governance/rights.ts';
import type { ObjectPlace } from '../../types/change.ts';
import type { ClusterReader } from '../cluster/reader.ts';

export interface NamespaceObjects {
  readonly objects: readonly Pick<ObjectPlace, 'group' | 'resource' | 'name'>[];
  /** The names of its Helm releases. */
  readonly releases: readonly string[];
  /** Some kind could not be listed. */
  readonly isPartial: boolean;
}

/** Numerous, and never approved. */
const IGNORED = ['events', 'leases'];
const ROW = String.raw`{.apiVersion}{"\t"}{.kind}{"\t"}{.metadata.name}{"\t"}{.metadata.annotations.meta\.helm\.sh/release-name}`;

const groupOf = (apiVersion: string): string => apiVersion.split('/').at(-2) ?? '';

/** kubectl prints only names, so no Secret reaches this process. */
export async function namespaceObjects(kube: ClusterReader, namespace: string): Promise<NamespaceObjects> {
  const served = await kube.attempt(['api-resources', '--namespaced', '--verbs=list,create', '--no-headers']);
  const types = rowsOf(served.stdout, /\s+/)
    .map((cells) => ({ resource: cells[0] ?? '', group: groupOf(cells.at(-3) ?? ''), kind: cells.at(-1) }))
    .filter(({ resource }) => !IGNORED.includes(resource));
  const { code, stdout } = await kube.attempt([
    ...['get', types.map(({ resource, group }) => `${resource}.${group}`).join(), `--namespace=${namespace}`],
    String.raw`--output=jsonpath={range .items[*]}${ROW}{"\n"}{end}`,
  ]);
  const rows = rowsOf(stdout, /\t/);
  const objects = rows.flatMap(([apiVersion = '', kind, name = '']) => {
    const type = types.find((one) => one.kind === kind && one.group === groupOf(apiVersion));
    return type === undefined ? [] : [{ group: type.group, resource: type.resource, name }];
  });
  // Whoever may write a release's Secrets can also delete them, but not the marks on its objects.
  const releases = new Set(rows.flatMap(([, , name = '', marked]) => marked || (helmReleaseIn(name) ?? [])));
  return { objects, releases: [...releases], isPartial: code !== 0 };
}

const rowsOf = (output: Uint8Array, separator: RegExp): readonly (readonly string[])[] =>
  utf8Decode(output)
    .split('\n')
    .filter(Boolean)
    .map((line) => line.split(separator));
