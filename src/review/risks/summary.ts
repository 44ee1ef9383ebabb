import type { VerifiedBody } from '../../change/index.ts';
import { at, jsonEqual } from '../../change/json.ts';
import { canonicalText } from '../../codec/index.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import type { ProposalJson } from '../proposal/proposal-json.ts';
import type { ObjectChange } from '../objects/object-change.ts';
import { factOf, type Fact, type Topic } from './fact.ts';
import { objectFacts } from './object-facts.ts';

const PINNED_IMAGE = /@sha(256:[0-9a-f]{64}|512:[0-9a-f]{128})$/;

export const isPinned = (image: string): boolean => PINNED_IMAGE.test(image);

/** An entry of `summary` in the JSON of a change. A review shows most of them among its risks. */
export interface Highlight {
  readonly topic: Topic;
  readonly object: string;
  readonly text: string;
  readonly movableTag?: true;
}

/** What a change gains or loses against its stated old object, and against the checked one if there is one: the stated one may be false. */
export function highlightsOf(
  { resource, subresource, namespace, name }: Pick<ChangeAttributes, 'resource' | 'subresource' | 'namespace' | 'name'>,
  { whole }: Pick<VerifiedBody, 'whole'>,
  base?: Pick<ObjectChange, 'checkedOld'>,
): readonly Highlight[] {
  const object = `${resource} ${namespace === '' || resource === 'namespaces' ? '' : `${namespace}/`}${name}`;
  if (whole.new === null) return [{ topic: 'deletion', object, text: '' }];
  if (subresource === 'eviction') return [{ topic: 'deletion', object, text: 'by eviction' }];
  const olds = base?.checkedOld === undefined ? [whole.old] : [whole.old, base.checkedOld];
  return factChanges(resource, olds, whole.new).map(({ fact: { topic, value }, text }) => ({
    topic,
    object,
    text,
    ...(topic === 'image' && !isPinned(value) && { movableTag: true as const }),
  }));
}

interface FactChange {
  readonly fact: Fact;
  readonly text: string;
}

/** The facts that an object gains, and the safeguards that it loses, against any of its old versions. */
export function factChanges(
  resource: string,
  olds: readonly (JsonObject | null)[],
  object: JsonObject,
): readonly FactChange[] {
  const after = objectFacts(resource, object);
  const changed = olds.flatMap((old) => [
    ...changedFacts(old === null ? [] : objectFacts(resource, old), after),
    ...(resource === 'secrets' ? replacedValues(old, object) : []),
  ]);
  return [...Map.groupBy(changed, ({ fact }) => identityOf(fact)).values()].flatMap((same) => same.slice(0, 1));
}

/** Those of each change of a proposal; null if its content cannot be read. */
export function proposalHighlights(
  { changes, followUps = [] }: Pick<ProposalJson, 'changes' | 'followUps'>,
  bodies: readonly (VerifiedBody | undefined)[],
  bases: readonly Pick<ObjectChange, 'checkedOld'>[],
): readonly (readonly Highlight[] | null)[] {
  return [...changes, ...followUps].map((change, i) =>
    bodies[i] === undefined ? null : highlightsOf(change, bodies[i], bases[i]),
  );
}

const identityOf = ({ subject, value, details = null }: Fact): string => canonicalText([subject, value, details]);

function missingIn(others: readonly Fact[], facts: readonly Fact[]): readonly Fact[] {
  const present = new Set(others.map(identityOf));
  return facts.filter((fact) => !present.has(identityOf(fact)));
}

function replacedValues(old: JsonObject | null, secret: JsonObject | null): FactChange[] {
  const keys = Object.keys(at(old, 'data') ?? {}).filter(
    (key) => !jsonEqual(at(old, 'data', key), at(secret, 'data', key)),
  );
  const fact = factOf('replaced-secret', 'replaces or removes the value of', keys.join(', '));
  return keys.length === 0 ? [] : [{ fact, text: `${fact.subject} ${fact.value}` }];
}

function changedFacts(before: readonly Fact[], after: readonly Fact[]): FactChange[] {
  const [lost, gained] = [missingIn(after, before), missingIn(before, after)];
  const oldImages = new Map(lost.flatMap(({ topic, subject, value }) => (topic === 'image' ? [[subject, value]] : [])));
  const from = ({ subject }: Fact): string => (oldImages.has(subject) ? `${oldImages.get(subject)} -> ` : '');
  return [
    ...gained
      .filter(({ isSafeguard }) => !isSafeguard)
      .map((fact) => ({ fact, text: `${fact.subject}: ${from(fact)}${fact.value}` })),
    ...lost
      .filter(({ isSafeguard }) => isSafeguard)
      .map((fact) => ({ fact, text: `${fact.subject}: no longer ${fact.value}` })),
  ];
}
