import type { JsonObject } from '../types/json.ts';
import type { Owner } from '../modules/admission/types.ts';
import { at, isList, textAt } from './json.ts';
import { NAME_CHARS_MAX, OBJECT_NAME_CHARS_MAX, OWNERS_MAX, UID_CHARS_MAX } from './limits.ts';
import type { Review } from './review.ts';

/**
 * The ownerReferences of the object, before a DELETE, otherwise after the change. They link an object that a controller made to the object that it
 * was made for. Controllers are first; references that the API server would refuse are omitted.
 */
export function ownersOf({ object, oldObject }: Pick<Review, 'object' | 'oldObject'>): readonly Owner[] {
  const references = at(object ?? oldObject ?? undefined, 'metadata', 'ownerReferences');
  if (!isList(references)) return [];
  const owners = references.map((reference): Owner => {
    const apiVersion = textAt(reference, 'apiVersion');
    return {
      group: apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '',
      kind: textAt(reference, 'kind'),
      name: textAt(reference, 'name'),
      uid: textAt(reference, 'uid'),
      controller: at(reference, 'controller') === true,
    };
  });
  return owners
    .filter(isBounded)
    .sort((a, b) => Number(b.controller) - Number(a.controller))
    .slice(0, OWNERS_MAX);
}

/** `Kind.group` of the first owner, if that is a custom resource and the change keeps it. So a controller cannot make an object its own by adopting it. */
export function customOwnerOf(sides: readonly (JsonObject | null)[]): string | undefined {
  const [first, ...others] = sides.flatMap((object) =>
    object === null ? [] : [ownersOf({ object, oldObject: null })[0]],
  );
  const title = (owner: Owner | undefined): string => `${owner?.kind}.${owner?.group}`;
  const isKept = others.every((other) => title(other) === title(first));
  const isCustom = first !== undefined && /^\w+$/.test(first.kind) && /^[-a-z0-9]+\.[-.a-z0-9]+$/.test(first.group);
  return isCustom && isKept && title(first).length <= NAME_CHARS_MAX ? title(first) : undefined;
}

function isBounded({ group, kind, name, uid }: Owner): boolean {
  return (
    kind !== '' &&
    name !== '' &&
    group.length <= NAME_CHARS_MAX &&
    kind.length <= NAME_CHARS_MAX &&
    name.length <= OBJECT_NAME_CHARS_MAX &&
    uid.length <= UID_CHARS_MAX
  );
}
