import { objectName } from '../../client/sentences/objects.ts';
import { allOf } from '../../codec/english.ts';
import type { Place } from '../diff/defaults.ts';

export { objectName };

/** For example "56 objects in shop". */
export function objectCount(places: readonly Place[]): string {
  const namespaces = new Set(places.map(({ namespace }) => namespace));
  const outside = namespaces.delete('') ? ['cluster-wide'] : [];
  const where = [...(namespaces.size === 0 ? [] : [`in ${[...namespaces].join(', ')}`]), ...outside];
  return `${new Set(places.map(objectName)).size} objects ${allOf(where)}`;
}
