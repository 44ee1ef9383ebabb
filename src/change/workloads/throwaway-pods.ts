/** What a request shows of a Pod that somebody starts for a moment, with `kubectl run --rm` or `kubectl debug`. */
import type { ChangeAttributes } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { fitsGenerateName } from '../canonical/server-made.ts';
import { at, isList, isObject, listAt, mapAt, textAt, withMember } from '../json.ts';
import { CONTAINERS_MAX, NAME_CHARS_MAX } from '../limits.ts';
import type { Review } from '../review.ts';

type Target = Pick<ChangeAttributes, 'operation' | 'group' | 'resource' | 'subresource'>;
type Sides = readonly (JsonObject | null)[];

/** The names that `kubectl debug` draws for each run: of its container, and of the Pod that it puts on a node. */
const DRAWN_CONTAINER = /^debugger-[bcdfghjklmnpqrstvwxz2456789]{5}$/;
const DRAWN_POD = /^node-debugger-.+-[bcdfghjklmnpqrstvwxz2456789]{5}$/;
/** No valid name has an asterisk. */
const ANY_DEBUGGER = 'debugger-*****';

export const isPod = ({ group, resource }: Pick<Target, 'group' | 'resource'>): boolean =>
  group === '' && resource === 'pods';

export const isAttach = (target: Target): boolean =>
  isPod(target) && target.operation === 'CONNECT' && target.subresource === 'attach';

/** The list of the spec to which a request adds containers. */
function listOf(target: Target): 'containers' | 'ephemeralContainers' | undefined {
  if (!isPod(target)) return undefined;
  if (target.operation === 'CREATE' && target.subresource === '') return 'containers';
  return target.operation === 'UPDATE' && target.subresource === 'ephemeralcontainers'
    ? 'ephemeralContainers'
    : undefined;
}

const nameOf = (container: Json | undefined): string => textAt(container, 'name');

/** The containers of a new Pod, without its init containers, or the new ephemeral containers of an existing one. */
function addedContainers(target: Target, [old, changed]: Sides): readonly Json[] {
  const list = listOf(target);
  if (list === undefined) return [];
  const known = new Set(listAt(old, 'spec', list).map(nameOf));
  return listAt(changed, 'spec', list).filter((container) => !known.has(nameOf(container)));
}

/** The attribute `containers`. `sides`: the object before and after the change. */
export function containersOf(target: Target, sides: Sides): Pick<ChangeAttributes, 'containers'> {
  const object = sides[1] ?? undefined;
  const named = isAttach(target)
    ? [textAt(object, 'container')]
    : addedContainers(target, sides).flatMap((one) => (at(one, 'stdin') === true ? nameOf(one) : []));
  const containers = named.filter((name) => name !== '' && name.length <= NAME_CHARS_MAX).slice(-CONTAINERS_MAX);
  if (listOf(target) !== 'containers') return containers.length > 0 ? { containers } : {};
  // A Pod of a controller is no throwaway, and neither is one that takes no input and is meant to run for ever.
  const isOwned = listAt(object, 'metadata', 'ownerReferences').length > 0;
  const ends = ['Never', 'OnFailure'].includes(textAt(object, 'spec', 'restartPolicy'));
  return !isOwned && (ends || containers.length > 0) ? { containers } : {};
}

/** The request without the names that an interactive `kubectl debug` has drawn, so that its next run asks for the same change. */
export function withoutDrawnNames(review: Review): Review {
  const { operation, name, object, oldObject } = review;
  const last = listOf(review) && containersOf(review, [oldObject, object]).containers?.at(-1);
  if (last === undefined || object === null) return review;
  // Observers describe a stored Pod as a CREATE, and need its real names.
  if (operation === 'CREATE' && textAt(object, 'metadata', 'resourceVersion') !== '') return review;
  return {
    ...review,
    ...(DRAWN_CONTAINER.test(last) && { object: renamed(review, object, last, ANY_DEBUGGER) }),
    ...(operation === 'CREATE' && DRAWN_POD.test(name) && { hasDrawnName: true }),
  };
}

/** The new object of a body as it was sent: the attributes have the names that `withoutDrawnNames` took out. */
export function withDrawnNames(object: JsonObject, attributes: ChangeAttributes): JsonObject {
  const { name, generatedName, containers = [] } = attributes;
  const last = containers.at(-1);
  if (last === undefined) return object;
  // A name that the server has generated is masked in the stored Pod too.
  const isDrawn = generatedName && DRAWN_POD.test(name) && !fitsGenerateName(name, object);
  const named = isDrawn ? mapAt(object, ['metadata', 'name'], () => name) : object;
  return DRAWN_CONTAINER.test(last) ? renamed(attributes, named, ANY_DEBUGGER, last) : named;
}

function renamed(target: Target, pod: JsonObject, from: string, to: string): JsonObject {
  const list = listOf(target);
  if (list === undefined) return pod;
  const rename = (one: Json): Json => (isObject(one) && nameOf(one) === from ? withMember(one, 'name', to) : one);
  return mapAt(pod, ['spec', list], (all) => (isList(all) ? all.map(rename) : all));
}
