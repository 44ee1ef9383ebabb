/** Random writes on both sides of the border of an exclusion. The server's matcher only steers the search; the test compares each result. */
import { excludedBy } from '../../../src/change/exclusions/exclusion-match.ts';
import { usersOf, type Exclusion } from '../../../src/change/exclusions/exclusion.ts';
import type { DecodedAdmissionReview } from '../../../src/change/review.ts';
import type { Json, JsonObject } from '../../../src/types/json.ts';
import type { Prng } from '../../sim/world/prng.ts';

/** Both objects exist in a draft, whatever its operation. */
type Draft = Pick<
  DecodedAdmissionReview,
  'operation' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name' | 'unnamed' | 'user' | 'groups'
> & { readonly object: JsonObject; readonly oldObject: JsonObject };
type Field = readonly [path: readonly string[], value: Json | undefined];

const SEARCH_STEPS_MAX = 50_000;
const WALK_STEPS = 12;
const BLANK = { metadata: {}, spec: {}, status: {}, roleRef: { name: 'other' } };

/** `steps` times: a covered write, the same with one field of an object changed, and with one attribute of the request changed. */
export function* nearMisses(
  prng: Prng,
  exclusion: Exclusion,
  all: readonly Exclusion[],
  steps: number,
): Generator<DecodedAdmissionReview> {
  const isCovered = (draft: Draft): boolean => excludedBy(reviewOf(draft), [exclusion]) !== undefined;
  const own = wordsOf(exclusion);
  const edit = (draft: Draft): Draft => edited(prng, draft, prng.chance(0.8) ? own : wordsOf(prng.pick(all)));
  for (let step = 0; step < steps; step++) {
    let draft = draftFor(prng, exclusion);
    for (let i = 0; !isCovered(draft); i++) {
      if (i === SEARCH_STEPS_MAX) throw new Error(`randomField needs a value that satisfies "${exclusion.reason}"`);
      draft = edit({ ...draft, object: draft.oldObject });
    }
    let miss: Draft | undefined;
    for (let i = 0; i < WALK_STEPS * (exclusion.where === undefined ? 0 : 1 + step); i++) {
      const next = edit(draft);
      if (isCovered(next)) draft = next;
      else miss = next;
    }
    yield reviewOf(draft);
    if (miss !== undefined) yield reviewOf(miss);
    yield reviewOf({ ...draft, ...otherAttribute(prng, draft, draftFor(prng, prng.pick(all))) });
  }
}

function draftFor(prng: Prng, exclusion: Exclusion): Draft {
  const { actor, group, operations, resources, names = [], namePrefixes = [], namespaces = ['shop'] } = exclusion;
  const [resource = '', subresource = ''] = prng
    .pick(resources)
    .replace('*', prng.pick(['events', 'pods']))
    .split('/');
  const named = [...names, ...namePrefixes.map((prefix) => `${prefix}new`)];
  return {
    operation: prng.pick(operations),
    group: group.replace('*', prng.pick(['', 'example.com'])),
    resource,
    subresource,
    namespace: prng.pick(namespaces),
    name: named.length === 0 ? 'n1' : prng.pick(named),
    unnamed: exclusion.unnamed === true,
    user: 'anyone' in actor ? 'alice' : 'userPrefix' in actor ? `${actor.userPrefix}n1` : prng.pick(usersOf(actor)),
    groups: 'group' in actor ? ['other', actor.group] : [],
    object: BLANK,
    oldObject: BLANK,
  };
}

function otherAttribute(prng: Prng, draft: Draft, other: Draft): Partial<Draft> {
  const similar = (text: string): string => prng.pick([text.slice(1), text.slice(0, -1), `${text}s`, `x${text}`]);
  const separator = prng.pick([',', ';', '|', '=', ' ', '*', '\n', "'", '%s']);
  const odd = (text: string): string => prng.pick([similar(text), text + separator, separator + text, separator]);
  return prng.pick<Partial<Draft>>([
    { operation: prng.pick(['CREATE', 'UPDATE', 'DELETE', 'CONNECT'] as const) },
    { group: prng.pick([other.group, similar(draft.group)]) },
    { resource: prng.pick([similar(draft.resource), 'namespaces']) },
    { subresource: prng.pick(['', 'status', 'scale', similar(draft.subresource)]) },
    { group: other.group, resource: other.resource, subresource: other.subresource },
    { namespace: prng.pick(['', other.namespace, odd(draft.namespace)]) },
    { name: prng.pick([other.name, odd(draft.name)]) },
    { unnamed: !draft.unnamed },
    { user: odd(draft.user) },
    { user: other.user, groups: other.groups },
    { groups: prng.pick([[], draft.groups.map(odd)]) },
  ]);
}

/** The keys, kinds and names that a condition mentions. */
function wordsOf({ where }: Exclusion): readonly string[] {
  const tests = where?.alternatives.flat() ?? [];
  const quoted = [where?.cel, ...tests.map(({ cel }) => cel)]
    .join()
    .split("'")
    .filter((word, i) => i % 2 === 1 && word !== '');
  return [...new Set(['other', 'system:other', ...quoted, ...tests.flatMap(({ args }) => args)])];
}

function edited(prng: Prng, draft: Draft, words: readonly string[]): Draft {
  const field = randomField(prng, draft.name, words);
  const sides = prng.pick([['object'], ['oldObject'], ['object', 'oldObject']] as const);
  return { ...draft, ...Object.fromEntries(sides.map((side) => [side, withField(draft[side], field)])) };
}

/** Values have the types that the API server's validation enforces. */
function randomField(prng: Prng, name: string, words: readonly string[]): Field {
  const word = (): string => prng.pick(words);
  const maybe = (...values: readonly Json[]): Json | undefined => (prng.chance(0.25) ? undefined : prng.pick(values));
  const some = (item: () => Json): Json | undefined => maybe([item()], [item(), item()]);
  const mostly = (usual: string): string => (prng.chance(0.8) ? usual : word());
  const owner = (): Json => ({
    apiVersion: mostly('v1'),
    kind: prng.pick(['Node', word()]),
    name: mostly('a'),
    uid: mostly('u'),
    ...prng.pick<JsonObject>([{}, { controller: false }, { controller: true }]),
  });
  const subject = (): Json => ({
    name: prng.pick([word(), name, name.replace('system:controller:', '')]),
    ...prng.pick<JsonObject>([
      { kind: 'User' },
      { kind: 'Group' },
      { kind: 'ServiceAccount', namespace: mostly('kube-system') },
    ]),
  });
  return prng.pick<() => Field>([
    () => [['metadata', 'labels', word()], maybe('true', 'false')],
    () => [['metadata', 'annotations', word()], maybe('true', 'false')],
    () => [['metadata', 'finalizers'], some(word)],
    () => [['metadata', 'ownerReferences'], some(owner)],
    () => [['metadata', prng.pick(['deletionTimestamp', 'generateName', 'resourceVersion'])], maybe('1', '2')],
    () => [['spec', word()], maybe('a', 'b')],
    () => [['spec', prng.pick(['nodeName', 'providerID', 'signerName'])], maybe('n1', word())],
    () => [['spec', 'boundObjectRef'], maybe(null, { name: 'a' })],
    () => [['spec', 'service'], maybe({ name: 'a' })],
    () => [['spec', 'ttlSecondsAfterFinished'], maybe(0, 1)],
    () => [['status', 'conditions'], some(() => ({ type: mostly('Ready'), status: prng.pick(['True', 'Unknown']) }))],
    () => [[prng.pick(['type', 'path'])], maybe(word())],
    () => [[prng.pick(['aggregationRule', 'data'])], maybe({ a: 'a' }, { a: 'b' })],
    () => [['rules'], prng.chance(0.2) ? null : some(() => ({ verbs: [prng.pick(['get', 'list'])] }))],
    () => [['roleRef', 'name'], prng.pick([name, word()])],
    () => [['subjects'], some(subject)],
  ])();
}

function withField(object: JsonObject, [[key = '', ...rest], value]: Field): JsonObject {
  const { [key]: inner = {}, ...others } = object;
  const next = rest.length === 0 ? value : withField(inner as JsonObject, [rest, value]);
  return next === undefined ? others : { ...others, [key]: next };
}

function reviewOf(draft: Draft): DecodedAdmissionReview {
  const { operation, name } = draft;
  const named = (object: JsonObject): JsonObject => withField(object, [['metadata', 'name'], name]);
  return {
    ...draft,
    admissionUid: '',
    version: 'v1',
    kind: '',
    dryRun: false,
    options: null,
    unnamed: draft.unnamed && operation === 'DELETE',
    object: operation === 'DELETE' ? null : named(draft.object),
    oldObject: operation === 'UPDATE' || operation === 'DELETE' ? named(draft.oldObject) : null,
  };
}
