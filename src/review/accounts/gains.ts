/** Joins roles and bindings: who can do what after a proposal, and could not before it. */
import { groupsOf, type RbacLists, type Subject } from '../cluster/rbac.ts';
import type { ObjectChange } from '../objects/object-change.ts';
import { USER_ROLES } from './built-in-roles.ts';
import { otherWrites, type Write } from './other-writes.ts';
import { ANYTHING, reachOf, WRITE_DEFINITIONS, type Power, type Reach } from './powers.ts';
import { keyOf, roleStates, rulesOf, selectorsOf, type Binding, type Entry, type RoleState } from './role-states.ts';

/** A subject, or a role whose holders are not known. */
export type Holder = { readonly subject: Subject } | { readonly role: Entry['place']; readonly isUnbound: boolean };

/** `unseen`: neither the proposal nor the reader's cluster shows the role. `stated`: only the proposer does. `aggregated`: it may have unseen parts. */
export type Doubt = 'unseen' | 'stated' | 'aggregated';

export interface Gain {
  readonly holder: Holder;
  /** Empty for the whole cluster. */
  readonly namespace: string;
  readonly role: Entry['place'];
  readonly reach: readonly Reach[];
  readonly writes: readonly Write[];
  /** Why the role may give more than `reach` and `writes`. */
  readonly doubt?: Doubt | undefined;
  /** The binding, if the proposal adds the subject to it. */
  readonly addedTo?: Entry['place'];
}

interface GainsInput {
  readonly changes: readonly ObjectChange[];
  readonly live: RbacLists;
  readonly powers: readonly Power[];
  /** The accounts under which the proposal starts to run Pods. These Pods gain all that the account has. */
  readonly newlyUsed: readonly Subject[];
}

/** A role in a namespace, or in the whole cluster. */
type Held = Pick<Gain, 'role' | 'namespace'>;

const heldBy = ({ role, place }: Binding): Held => ({ role, namespace: place.namespace });

export function gainsOf({ changes, live, powers, newlyUsed }: GainsInput): readonly Gain[] {
  const { before, after } = roleStates(changes, live);
  const definitions = changes.filter(({ place }) => place.resource === 'customresourcedefinitions');
  const kindsOf = (some: readonly ObjectChange[]) => new Set(some.map(({ place }) => place.name));
  const [allKinds, governedKinds] = [
    kindsOf(definitions),
    kindsOf(definitions.filter(({ statedBy }) => statedBy === undefined)),
  ];
  const compare = (old: RoleState, { role, namespace }: Held, had: readonly Held[]) => {
    const rules = after.partsOf(role).flatMap(rulesOf);
    const oldRules = had.flatMap((one) => old.partsOf(one.role).flatMap(rulesOf));
    // A CRD that only the proposer states must not hide what a governed role can write.
    const ownKinds = after.partsOf(role).some(({ source }) => source === 'governed') ? governedKinds : allKinds;
    // An operator that maintains only the CRDs of its own chart redefines nobody else's kinds.
    const all = reachOf(powers, rules, namespace).filter(
      ({ power, name }) => power !== WRITE_DEFINITIONS || name === undefined || !ownKinds.has(name),
    );
    const known = reachOf(powers, oldRules, namespace);
    const named = all.map(({ power }) => power);
    return {
      reach: all.filter((one) => !known.some((other) => includes(other, one))),
      writes: named.includes(ANYTHING) ? [] : otherWrites(rules, oldRules, named, ownKinds),
    };
  };
  const doubtOf = (role: Entry['place']): Doubt | undefined => {
    const parts = after.partsOf(role);
    const aggregates = parts.some((part) => part.source !== 'cluster' && selectorsOf(part).length > 0);
    if (parts.length === 0) return 'unseen';
    return aggregates && live.clusterroles === undefined ? 'aggregated' : undefined;
  };
  // The cluster may have another role of that name, which is what the vote would give away.
  const isOnlyStated = ({ source, role }: Binding): boolean =>
    source === 'governed' &&
    live[role.resource === 'roles' ? 'roles' : 'clusterroles'] === undefined &&
    after.roles.get(keyOf(role))?.every((one) => one.source === 'stated') === true;

  return before.flatMap((old) => {
    // Many subjects share one role.
    const compared = new Map<string, ReturnType<typeof compare>>();
    const gained = (held: Held, had: readonly Held[]) => {
      const key = JSON.stringify([held, ...had].map(({ role, namespace }) => [keyOf(role), namespace]));
      const found = compared.get(key) ?? compare(old, held, had);
      compared.set(key, found);
      return found;
    };
    const newDoubt = (role: Entry['place']): Doubt | undefined =>
      selectorsText(old, role) === selectorsText(after, role) ? undefined : doubtOf(role);
    const oldBindings = Map.groupBy(
      old.bindings
        .filter((one) => isTouched(old, one))
        .flatMap((one) => one.subjects.map((subject) => ({ subject, one }))),
      ({ subject }) => subject,
    );

    const ofSubjects = after.bindings
      .filter((binding) => isTouched(after, binding))
      .flatMap((binding) =>
        binding.subjects.map((subject): Gain => {
          const { place, role, source } = binding;
          const earlier = (oldBindings.get(subject) ?? []).map(({ one }) => one);
          // An untouched binding gave its role before, even if that role had no touched part then.
          const had = [
            ...(source === 'cluster' ? [binding] : []),
            ...earlier.filter((one) => mayExcuse(old, one, after, binding)),
          ];
          const isAdded = !had.some((one) => keyOf(one.role) === keyOf(role));
          return {
            ...heldBy(binding),
            holder: { subject },
            ...gained(heldBy(binding), had.map(heldBy)),
            doubt: isAdded ? (doubtOf(role) ?? (isOnlyStated(binding) ? 'stated' : undefined)) : newDoubt(role),
            ...(isAdded && { addedTo: place }),
          };
        }),
      );

    const ofNewPods = newlyUsed.flatMap((subject) => {
      const groups = groupsOf(subject);
      return after.bindings.flatMap((binding): readonly Gain[] => {
        const isOwn = binding.subjects.includes(subject);
        if (!isOwn && !binding.subjects.some((one) => groups.includes(one))) return [];
        const { reach, writes } = gained(heldBy(binding), []);
        // What every account may write says nothing about this one.
        return [
          {
            ...heldBy(binding),
            holder: { subject },
            reach,
            writes: isOwn ? writes : [],
            doubt: isOwn ? doubtOf(binding.role) : undefined,
          },
        ];
      });
    });

    const ofRoles = [...after.roles.values()].flatMap(([first]): readonly Gain[] => {
      const { place: role } = first as Entry;
      if (after.partsOf(role).every(({ source }) => source === 'cluster')) return [];
      const holder = unknownHolder(old, after, role, live);
      if (holder === undefined) return [];
      const held = { role, namespace: role.namespace };
      return [{ ...held, holder, ...gained(held, [held]), doubt: newDoubt(role) }];
    });
    return [...ofSubjects, ...ofNewPods, ...ofRoles];
  });
}

/** Whether whoever has `one` has `other` too. */
export const includes = (one: Reach, other: Reach): boolean =>
  one.power === ANYTHING || (one.power === other.power && (one.name === undefined || one.name === other.name));

const sourcesOf = (state: RoleState, binding: Binding): readonly Entry['source'][] =>
  [binding, ...state.partsOf(binding.role)].map(({ source }) => source);

const isTouched = (state: RoleState, binding: Binding): boolean =>
  sourcesOf(state, binding).some((source) => source !== 'cluster');

/** A right that moves from one role to another is no gain. But the proposer's word on what an account had must not hide what the vote gives it. */
function mayExcuse(old: RoleState, earlier: Binding, after: RoleState, binding: Binding): boolean {
  if (earlier.place.namespace !== '' && earlier.place.namespace !== binding.place.namespace) return false;
  if (keyOf(earlier.place) === keyOf(binding.place) && keyOf(earlier.role) === keyOf(binding.role)) return true;
  return !sourcesOf(after, binding).includes('governed') || !sourcesOf(old, earlier).includes('stated');
}

const selectorsText = (state: RoleState, role: Entry['place']): string =>
  JSON.stringify([
    ...new Set(
      state
        .partsOf(role)
        .flatMap(selectorsOf)
        .map((one) => JSON.stringify(one)),
    ),
  ]);

/** Undefined if the known bindings, or a role that aggregates this one, say who has it. */
function unknownHolder(old: RoleState, after: RoleState, role: Entry['place'], live: RbacLists): Holder | undefined {
  const key = keyOf(role);
  if (role.resource === 'clusterroles' && USER_ROLES.includes(role.name)) return { role, isUnbound: false };
  const bindings = after.bindings.filter((one) => keyOf(one.role) === key && one.subjects.length > 0);
  const isListed = live[role.resource === 'roles' ? 'rolebindings' : 'clusterrolebindings'] !== undefined;
  const mayHaveOthers = !isListed && old.roles.has(key);
  if (bindings.some(({ place }) => !mayHaveOthers || place.namespace === role.namespace)) return undefined;
  const isPart = [...after.roles].some(
    ([other, [entry]]) =>
      other !== key &&
      entry !== undefined &&
      after.partsOf(entry.place).some(({ place }) => keyOf(place) === key) &&
      // Two roles that aggregate each other must not excuse each other.
      !after.partsOf(role).some(({ place }) => keyOf(place) === other),
  );
  return isPart && !mayHaveOthers ? undefined : { role, isUnbound: !mayHaveOthers };
}
