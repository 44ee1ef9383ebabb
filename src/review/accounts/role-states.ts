/** The roles and bindings before and after a proposal. */
import { selectsLabels } from '../../change/index.ts';
import { at, listAt, textAt } from '../../change/json.ts';
import { RBAC_GROUP } from '../../governance/rights.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { nameOf, namespaceOf } from '../cluster/objects.ts';
import { RBAC_TYPES, subjectsOf, type PolicyRule, type RbacLists, type Subject } from '../cluster/rbac.ts';
import type { Place } from '../diff/defaults.ts';
import type { ObjectChange } from '../objects/object-change.ts';
import { AUTHENTICATION_READER, BUILT_IN_ROLES } from './built-in-roles.ts';

type Key = Pick<Place, 'resource' | 'namespace' | 'name'>;

/** One version of a role or binding. */
export interface Entry {
  readonly place: Key;
  readonly object: JsonObject;
  /** `stated`: no vote governs the change, so nobody checks it. `cluster`: the proposal does not contain this version. */
  readonly source: 'governed' | 'stated' | 'cluster';
}

export interface Binding extends Entry {
  readonly role: Key;
  readonly subjects: readonly Subject[];
}

export const isRbac = ({ group, resource, subresource }: Place): boolean =>
  group === RBAC_GROUP && subresource === '' && RBAC_TYPES.some((type) => type === resource);

/** The name comes last, because it can be any text. */
export const keyOf = ({ resource, namespace, name }: Key): string => `${resource}/${namespace}/${name}`;

/** Each version from which a change may start, with null if the object is new. The stated one may be false, so a gain against any of them counts. */
export function oldVersions({
  body,
  precedent,
  checkedOld,
  replaces = [],
}: ObjectChange): readonly (JsonObject | null)[] {
  const stated = body?.whole.old ?? null;
  if (precedent === undefined) return [stated, ...(checkedOld === undefined ? [] : [checkedOld]), ...replaces];
  const isKnown = precedent.isAccepted === true || precedent.isAlternative === true;
  return [precedent.body.whole.old, ...(isKnown ? [] : [stated]), ...replaces];
}

/** The roles and bindings of a cluster at one time. An object may have several versions, whose rights add up. */
export class RoleState {
  readonly bindings: readonly Binding[];
  readonly roles: ReadonlyMap<string, readonly Entry[]>;
  readonly #parts = new Map<string, readonly Entry[]>();

  constructor(entries: readonly Entry[]) {
    const { bindings = [], roles = [] } = Object.groupBy(entries, ({ place }) =>
      place.resource.endsWith('bindings') ? 'bindings' : 'roles',
    );
    this.roles = Map.groupBy(roles, ({ place }) => keyOf(place));
    this.bindings = bindings.map((entry) => {
      const { place, object } = entry;
      const name = textAt(object, 'roleRef', 'name');
      const role =
        textAt(object, 'roleRef', 'kind') === 'Role'
          ? { resource: 'roles', namespace: place.namespace, name }
          : { resource: 'clusterroles', namespace: '', name };
      return { ...entry, role, subjects: subjectsOf(object, place.namespace) };
    });
  }

  /** A role, and all that it aggregates. Empty if it is not known. */
  partsOf(role: Key): readonly Entry[] {
    const known = this.#parts.get(keyOf(role));
    if (known !== undefined) return known;
    const parts = new Set(this.roles.get(keyOf(role)));
    // The loop also visits the parts that it adds.
    for (const part of parts)
      for (const selector of selectorsOf(part))
        for (const other of [...this.roles.values()].flat())
          if (
            other.place.resource === 'clusterroles' &&
            selectsLabels(selector, at(other.object, 'metadata', 'labels'))
          )
            parts.add(other);
    this.#parts.set(keyOf(role), [...parts]);
    return [...parts];
  }
}

export const selectorsOf = ({ object }: Entry): readonly Json[] =>
  listAt(object, 'aggregationRule', 'clusterRoleSelectors');

/** No API server has validated a stated object, so its fields can have any type. */
export const rulesOf = ({ object }: Entry): readonly PolicyRule[] =>
  listAt(object, 'rules').map((rule) => {
    const texts = (field: string) => listAt(rule, field).filter((one) => typeof one === 'string');
    return {
      verbs: texts('verbs'),
      apiGroups: texts('apiGroups'),
      resources: texts('resources'),
      resourceNames: texts('resourceNames'),
    };
  });

/**
 * `after` also has the roles as the cluster has them now: a binding may be applied without the change that narrows its role. There are several states
 * `before` if the old version of an object is in doubt. `live`: what the reader could list.
 */
export function roleStates(
  changes: readonly ObjectChange[],
  live: RbacLists,
): { readonly before: readonly RoleState[]; readonly after: RoleState } {
  const steps = changes.filter(({ place, body }) => isRbac(place) && body !== undefined);
  const entryOf = ({ place, statedBy }: ObjectChange, object: JsonObject | null | undefined): readonly Entry[] =>
    object ? [{ place, object, source: statedBy === undefined ? 'governed' : 'stated' }] : [];
  const byObject = Map.groupBy(steps, ({ place }) => keyOf(place));
  const { touched = [], untouched = [] } = Object.groupBy(clusterEntries(live), ({ place }) =>
    byObject.has(keyOf(place)) ? 'touched' : 'untouched',
  );
  const olds = [...byObject.values()].map((same) => {
    // A step back starts from the result of the release.
    const forward = same.filter(({ role }) => role !== 'revert');
    return (forward.length > 0 ? forward : same).flatMap((step) => oldVersions(step).map((old) => entryOf(step, old)));
  });
  const count = Math.max(1, ...olds.map(({ length }) => length));
  return {
    before: Array.from(
      { length: count },
      (_, i) => new RoleState([...untouched, ...olds.flatMap((versions) => versions[i] ?? versions[0] ?? [])]),
    ),
    after: new RoleState([
      ...untouched,
      ...touched.filter(({ place }) => place.resource.endsWith('roles')),
      ...steps.flatMap((step) => entryOf(step, step.body?.whole.new)),
    ]),
  };
}

function clusterEntries(live: RbacLists): readonly Entry[] {
  const { clusterroles = [] } = live;
  const listed = new Set(clusterroles.map(nameOf));
  const lists = {
    ...live,
    roles: [...(live.roles ?? []), AUTHENTICATION_READER],
    clusterroles: [
      // The rules of an aggregated role are a copy of those of its parts, which the proposal may change.
      ...clusterroles.map((role) => (at(role, 'aggregationRule') ? { ...role, rules: [] } : role)),
      ...BUILT_IN_ROLES.filter((role) => !listed.has(nameOf(role))),
    ],
  };
  return RBAC_TYPES.flatMap((resource) =>
    (lists[resource] ?? []).map((object): Entry => ({
      place: { resource, namespace: namespaceOf(object), name: nameOf(object) },
      object,
      source: 'cluster',
    })),
  );
}
