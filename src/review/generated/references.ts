/** Where the Pods of a workload read ConfigMaps and Secrets, and which of these references a change turns to another object. */
import { difference, type Change, type Segment, type VerifiedBody } from '../../change/index.ts';
import { at, isList, isObject, jsonEqual, listAt, textAt } from '../../change/json.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { CONTAINER_LISTS } from '../risks/pod-facts.ts';

/** A workload reads the object `to` in a place where it read `from`. */
export interface Switch {
  readonly resource: string;
  readonly from: string;
  readonly to: string;
}

interface Reference {
  readonly resource: string;
  readonly name: string;
  /** What the object is used for, such as one variable of one container. The entries of a list without keys share a slot. */
  readonly slot: string;
  /** The map that has the name. */
  readonly holder: JsonObject;
}

export const isSameSwitch = (a: Switch, b: Switch): boolean =>
  a.resource === b.resource && a.from === b.from && a.to === b.to;

export function switchesBetween(old: JsonObject, changed: JsonObject): readonly Switch[] {
  const after = Map.groupBy(referencesIn(changed), ({ slot }) => slot);
  const all = [...Map.groupBy(referencesIn(old), ({ slot }) => slot)].flatMap(([slot, before]) =>
    switchesInSlot(before, after.get(slot) ?? []),
  );
  return all.filter((one, i) => all.findIndex((other) => isSameSwitch(one, other)) === i);
}

function switchesInSlot(before: readonly Reference[], after: readonly Reference[]): readonly Switch[] {
  const [lost, gained] = [onlyIn(before, after), onlyIn(after, before)];
  return lost.flatMap(({ resource, name }, i) => {
    // If a list also grows or shrinks, the positions say nothing. The name then only chooses among the entries that really take its place.
    const [next, ...others] =
      lost.length === gained.length ? [gained[i]] : gained.filter((one) => stemOf(one.name) === stemOf(name));
    return next === undefined || others.length > 0 ? [] : [{ resource, from: name, to: next.name }];
  });
}

const onlyIn = (some: readonly Reference[], others: readonly Reference[]): readonly Reference[] =>
  some.filter(({ name }) => !others.some((other) => other.name === name));

const stemOf = (name: string): string => name.replace(/[-.][^-.]*$/, '');

function referencesIn(workload: JsonObject): readonly Reference[] {
  const spec = at(workload, 'spec');
  const pod = at(at(spec, 'jobTemplate', 'spec') ?? spec, 'template', 'spec') ?? spec;
  const volumes = new Map(listAt(pod, 'volumes').map((volume) => [textAt(volume, 'name'), volume]));
  const inContainer = (container: Json): readonly Reference[] => {
    const slot = (...use: string[]): string[] => ['container', textAt(container, 'name'), ...use];
    return [
      ...listAt(container, 'envFrom').flatMap((source) =>
        inSource(slot('envFrom'), source, 'configMapRef', 'secretRef'),
      ),
      ...listAt(container, 'env').flatMap((variable) =>
        inSource(slot('env', textAt(variable, 'name')), at(variable, 'valueFrom'), 'configMapKeyRef', 'secretKeyRef'),
      ),
      // Some charts rename the volume together with its object.
      ...listAt(container, 'volumeMounts').flatMap((mount) =>
        inVolume(slot('mount', textAt(mount, 'mountPath')), volumes.get(textAt(mount, 'name'))),
      ),
    ];
  };
  return [
    ...[...volumes].flatMap(([name, volume]) => inVolume(['volume', name], volume)),
    ...CONTAINER_LISTS.flatMap((list) => listAt(pod, list)).flatMap(inContainer),
    ...listAt(pod, 'imagePullSecrets').flatMap((secret) => reference('secrets', ['imagePullSecrets'], secret)),
  ];
}

const inVolume = (slot: readonly string[], volume: Json | undefined): readonly Reference[] =>
  [volume, ...listAt(volume, 'projected', 'sources')].flatMap((one) => inSource(slot, one, 'configMap', 'secret'));

const inSource = (slot: readonly string[], source: Json | undefined, configMap: string, secret: string) => [
  ...reference('configmaps', slot, at(source, configMap)),
  ...reference('secrets', slot, at(source, secret)),
];

function reference(resource: string, slot: readonly string[], holder: Json | undefined): Reference[] {
  if (!isObject(holder)) return [];
  const name = textAt(holder, nameField(holder));
  return name === '' ? [] : [{ resource, name, slot: JSON.stringify([resource, ...slot]), holder }];
}

const nameField = (holder: JsonObject): string => (Object.hasOwn(holder, 'secretName') ? 'secretName' : 'name');

/**
 * The changes of a workload that remain to be shown when the review says "B replaces A" for these switches. That sentence only tells the whole truth if
 * no reference to A is left, so otherwise the new names stay among the changes.
 */
export function changesBesides(switches: readonly Switch[], { whole, changes }: VerifiedBody): readonly Change[] {
  const { old, new: changed } = whole;
  if (old === null || changed === null || switches.length === 0) return changes;
  const after = referencesIn(changed);
  const newNames = new Map<Json, string>();
  for (const { resource, name, holder } of referencesIn(old)) {
    const [only, ...others] = switches.filter((one) => one.resource === resource && one.from === name);
    const isLeft = after.some((one) => one.resource === resource && one.name === name);
    if (only !== undefined && others.length === 0 && !isLeft) newNames.set(holder, only.to);
  }
  if (newNames.size === 0) return changes;
  const renamed = (value: Json): Json => {
    if (isList(value)) return value.map(renamed);
    if (!isObject(value)) return value;
    const name = newNames.get(value);
    if (name !== undefined) return { ...value, [nameField(value)]: name };
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, renamed(inner)]));
  };
  const rest = difference(renamed(old) as JsonObject, changed);
  return changes.filter(({ path }) => rest.some((other) => overlap(path, other.path)));
}

/** Whether one path leads through the other. */
const overlap = (a: readonly Segment[], b: readonly Segment[]): boolean =>
  a.slice(0, b.length).every((step, i) => jsonEqual(step, b[i]));
