/** Editions 1 to 4 spell out each exclusion as an expression. They are generated only to recognise installed entries, so the output never changes. */
import { chunksOf } from '../../math/chunks.ts';
import { CLOUD_USERS } from '../exclusions/cloud-controllers.ts';
import { usersOf, type Actor, type Exclusion } from '../exclusions/exclusion.ts';
import { EXCLUSIONS } from '../exclusions/exclusion-list.ts';
import { plainName, type ConditionSyntax, type MatchCondition } from './condition-syntax.ts';
import { textsBetween } from './table-layouts.ts';

const USER = 'request.userInfo.username';
/**
 * The API server checks the types of each condition when it starts and when the configuration changes, in a time that grows with the square of the
 * condition's length. So the record webhook has several short conditions since this edition.
 */
const SPLIT_SINCE = 3;
const ACTORS_IN_PART = 5;

export const inlineSyntax: ConditionSyntax = {
  gate: matchConditions,
  record: recordConditions,
  anyOf: (exclusions) => [...new Set(exclusions.map((exclusion) => anyEntry([exclusion])))].sort().join(' ||\n'),
  mentions: (expression, exclusion) => expression.includes(anyEntry([exclusion])),
  writesOf: (expression, user) => textsBetween(expression, `(${oneOf(USER, [user])} && (\n`, '\n))'),
  userPattern: /username == '([^']+)'/g,
};

/** Conditions of the gate: one CEL condition for each actor; the webhook is called if all are true. */
function matchConditions(exclusions: readonly Exclusion[]): readonly MatchCondition[] {
  return [...groupedByActor(exclusions)].map(([name, entries]) => ({ name, expression: `!${anyEntry(entries)}` }));
}

/** Conditions of the record webhook: writes that an entry of class `record` covers, without those of class `none`. */
function recordConditions(exclusions: readonly Exclusion[], edition: number): readonly MatchCondition[] {
  const recorded = [...groupedByActor(exclusions.filter((exclusion) => exclusion.class === 'record')).values()];
  const parted = edition < SPLIT_SINCE ? [] : recorded.filter(hasOwnName);
  const others = recorded.filter((entries) => !parted.includes(entries)).map(anyEntry);
  const expressions = parted.length === 0 ? others : [oneOf(USER, namesOf(parted)), ...others];
  return [
    ...partsOf(parted),
    ...matchConditions(exclusions.filter((exclusion) => exclusion.class === 'none')),
    { name: 'written-by-the-control-plane', expression: expressions.join(' ||\n') },
  ];
}

/**
 * True for a built-in actor whose writes no other entry covers: no cloud controller, and no operator has its name. A committee may have exempted an
 * actor of a later edition as an operator before.
 */
function hasOwnName([entry]: readonly Exclusion[]): boolean {
  if (entry === undefined || !('user' in entry.actor) || entry.since !== undefined) return false;
  return EXCLUSIONS.includes(entry) && !CLOUD_USERS.has(entry.actor.user);
}

/** Each condition is true for a write by any other actor. */
function partsOf(byActor: readonly (readonly Exclusion[])[]): readonly MatchCondition[] {
  return chunksOf(byActor, ACTORS_IN_PART).map((part, i) => ({
    name: `written-by-controllers-${i + 1}`,
    expression: [`!(${oneOf(USER, namesOf(part))})`, ...part.map(anyEntry)].join(' ||\n'),
  }));
}

function namesOf(byActor: readonly (readonly Exclusion[])[]): readonly string[] {
  return byActor.flatMap(([entry]) => (entry === undefined ? [] : usersOf(entry.actor)));
}

function groupedByActor(exclusions: readonly Exclusion[]): ReadonlyMap<string, readonly Exclusion[]> {
  const byActor = new Map<string, Exclusion[]>();
  for (const exclusion of exclusions) {
    const name = conditionName(exclusion.actor);
    byActor.set(name, [...(byActor.get(name) ?? []), exclusion]);
  }
  return byActor;
}

/** True if some entry covers the admission request. All entries have the same actor, which is checked first. */
function anyEntry(entries: readonly Exclusion[]): string {
  const actor = entries[0] === undefined ? undefined : actorExpression(entries[0].actor);
  const triples = entries.map((entry) => `  ${tripleExpression(entry)}`).join(' ||\n');
  return actor === undefined ? `(\n${triples}\n)` : `(${actor} && (\n${triples}\n))`;
}

function conditionName(actor: Actor): string {
  if ('anyone' in actor) return 'exclude-for-anyone';
  const text = 'user' in actor ? actor.user : 'users' in actor ? actor.name : actor.group;
  return `exclude-${text.replace('system:serviceaccount:', '').replace(/[^A-Za-z0-9]+/g, '-')}`
    .slice(0, 63)
    .replace(/-+$/, '');
}

function actorExpression(actor: Actor): string | undefined {
  if ('anyone' in actor) return undefined;
  if (!('userPrefix' in actor)) return oneOf(USER, usersOf(actor));
  return `request.userInfo.username.startsWith(${literal(actor.userPrefix)}) && has(request.userInfo.groups) && ${literal(actor.group)} in request.userInfo.groups`;
}

/** request.subResource, request.name and request.namespace are absent, not empty, if there is no value. */
function tripleExpression(exclusion: Exclusion): string {
  const { names = [], namePrefixes = [], namespaces, unnamed, where } = exclusion;
  const parts = [oneOf('request.operation', exclusion.operations)];
  if (exclusion.group !== '*') parts.push(`request.resource.group == ${literal(exclusion.group)}`);
  parts.push(resourcesExpression(exclusion.resources));
  const named = [
    ...(names.length > 0 ? [oneOf('request.name', names)] : []),
    ...namePrefixes.map((prefix) => `request.name.startsWith(${literal(prefix)})`),
  ];
  if (named.length > 0) parts.push('has(request.name)', `(${named.join(' || ')})`);
  if (namespaces !== undefined) parts.push('has(request.namespace)', oneOf('request.namespace', namespaces));
  if (unnamed) {
    parts.push('(!has(request.name) || request.name == "")', 'has(request.namespace)', `request.namespace != ""`);
    parts.push(`request.resource.resource != 'namespaces'`);
  }
  if (where?.cel !== undefined) parts.push(where.cel);
  return `(${parts.join(' && ')})`;
}

function resourcesExpression(resources: readonly string[]): string {
  const alternatives = resources.map((pattern) => {
    const slash = pattern.indexOf('/');
    const resource = slash < 0 ? pattern : pattern.slice(0, slash);
    const parts = resource === '*' ? [] : [`request.resource.resource == ${literal(resource)}`];
    if (slash < 0) parts.push('!has(request.subResource)');
    else parts.push('has(request.subResource)', `request.subResource == ${literal(pattern.slice(slash + 1))}`);
    return `(${parts.join(' && ')})`;
  });
  return alternatives.length === 1 ? (alternatives[0] ?? '') : `(${alternatives.join(' || ')})`;
}

function literal(name: string): string {
  return `'${plainName(name)}'`;
}

function oneOf(subject: string, values: readonly string[]): string {
  if (values.length === 1) return `${subject} == ${literal(values[0] ?? '')}`;
  return `${subject} in [${values.map(literal).join(', ')}]`;
}
