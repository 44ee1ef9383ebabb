/** The admission request of a Namespace has the object's name as its namespace, except that of a creation with `generateName`, which has none. */
import { digestName } from '../../codec/change-digest.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { mapAt } from '../json.ts';
import type { Review } from '../review.ts';
import { hasGeneratedName, stableName } from './server-made.ts';

type Place = Pick<ChangeAttributes, 'group' | 'resource' | 'namespace' | 'name'>;

const isNamespace = ({ group, resource }: Place): boolean => group === '' && resource === 'namespaces';

/** With `prod-*****` as the namespace and in the name label: a policy for `prod-*` then applies, and an approval fits the next attempt. */
export function withGeneratedNamespace(review: Review): Review {
  if (!isNamespace(review) || review.namespace !== '' || review.object === null || !hasGeneratedName(review))
    return review;
  const namespace = stableName(review);
  const object = mapAt(review.object, ['metadata', 'labels', 'kubernetes.io/metadata.name'], () => namespace);
  return { ...review, namespace, object };
}

/** Where else the log may have the creation of this object, if its name was generated: from app version 8 on, and before. */
export function generatedPlaces<T extends Place>(place: T): readonly T[] {
  if (!isNamespace(place)) return [];
  return [digestName({ name: place.name, generatedName: true }), ''].map((namespace) => ({ ...place, namespace }));
}
