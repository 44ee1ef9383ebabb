import { difference, isRedacted, pathsOfChanges } from '../../../../src/change/index.ts';
import { isList, isObject, member } from '../../../../src/change/json.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { controlPlaneWrites, isWriteTo } from '../../../../src/review/records/latest-change.ts';

/** The API server copies the node and its topology into a pod that the scheduler binds. No webhook records that. */
const BINDING_PATHS = [
  '/spec/nodeName',
  '/metadata/labels/topology.kubernetes.io~1region',
  '/metadata/labels/topology.kubernetes.io~1zone',
];

type Write = Pick<ChangeAttributes, 'user' | 'paths'>;

/** The updates of the control plane to an object after a record. */
export function writesAfter(
  records: readonly VerifiedRecord[],
  index: number,
  object: ChangeAttributes,
): readonly Write[] {
  return records
    .filter((record) => record.index > index)
    .flatMap(controlPlaneWrites)
    .filter(isWriteTo(object))
    .filter(({ operation, paths }) => operation === 'UPDATE' && !paths.includes(''));
}

/**
 * The paths at which an object differs from its record, split by whether one of `writes` has changed them since. The log has the paths of such a
 * write, but not its values.
 */
export function explainDifference(
  recorded: JsonObject,
  now: JsonObject,
  writes: readonly Write[],
  comparesHidden: boolean,
): { readonly unexplained: readonly string[]; readonly paths: readonly string[]; readonly users: readonly string[] } {
  const form = (object: JsonObject): JsonObject => (comparesHidden ? object : (withoutHidden(object) as JsonObject));
  const differing = difference(form(recorded), form(now)).flatMap((change) => {
    const { paths, pathsTruncated } = pathsOfChanges([change]);
    return paths.map((path) => {
      const isWritten = (written: string): boolean =>
        isWithin(path, written) || (pathsTruncated && isWithin(written, path));
      return { path, by: [...writes, ...podBindingOf(recorded, now)].filter((write) => write.paths.some(isWritten)) };
    });
  });
  const unique = (texts: readonly string[]): readonly string[] => [...new Set(texts)].toSorted();
  return {
    unexplained: unique(differing.filter(({ by }) => by.length === 0).map(({ path }) => path)),
    paths: unique(differing.map(({ path }) => path)),
    users: unique(differing.flatMap(({ by }) => by.map(({ user }) => user))),
  };
}

const isWithin = (path: string, parent: string): boolean => path === parent || path.startsWith(`${parent}/`);

/** A pod gets its node only once. */
function podBindingOf(recorded: JsonObject, now: JsonObject): readonly Write[] {
  const hasNode = (pod: JsonObject): boolean => member(member(pod, 'spec'), 'nodeName') !== undefined;
  const isBound = now['apiVersion'] === 'v1' && now['kind'] === 'Pod' && hasNode(now) && !hasNode(recorded);
  return isBound ? [{ user: 'the scheduler', paths: BINDING_PATHS }] : [];
}

function withoutHidden(value: Json): Json {
  if (isRedacted(value)) return '<hidden>';
  if (isList(value)) return value.map(withoutHidden);
  return isObject(value)
    ? Object.fromEntries(Object.entries(value).map(([key, part]) => [key, withoutHidden(part)]))
    : value;
}
