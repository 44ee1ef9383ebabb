/**
 * Since edition 5, exclusions are data. The API server compiles all conditions again every ten minutes while all writes wait, and pays for each node
 * of an expression, but little for the length of a string. So a condition has one string of rows for each actor, and the code of each test that the
 * rows call, once. These are rows of `system:node:*`:
 *
 *     ; /nodes/ CREATE|group=system:nodes|own-node=; /pods/ DELETE|group=system:nodes|on-own-node.spec.nodeName=|had.metadata=deletionTimestamp
 *
 * Nothing that a requester chooses is searched for as a substring: the user is compared with whole actors, and names with whole arguments. Operation
 * and resource come from the API server's routes, and contain no separator.
 */
import { celTest, type CelTest } from '../exclusions/cel-test.ts';
import { usersOf, type Actor, type Exclusion } from '../exclusions/exclusion.ts';
import { plainName, type ConditionSyntax, type MatchCondition } from './condition-syntax.ts';
import { ANY, type TableLayout } from './table-layouts.ts';

/** Covers a write by the actor with one of the operations on one of the resources, if all tests hold. */
interface Row {
  /** A user, or a prefix and `*`. */
  readonly actor: string;
  readonly operations: readonly string[];
  /** `group/resource/subresource`, or `*`. */
  readonly resources: readonly string[];
  readonly tests: readonly CelTest[];
}

const SUBRESOURCE = `request.?subResource.orValue('')`;
const RESOURCE = `' %s/%s/%s '.format([request.resource.group, request.resource.resource, ${SUBRESOURCE}])`;

/** request.name and request.namespace are absent, not empty, if there is no value. */
const REQUEST_TESTS = {
  group: 'args[0] in request.userInfo.?groups.orValue([])',
  subresource: `${SUBRESOURCE} in args`,
  name: 'has(request.name) && request.name in args',
  prefix: 'has(request.name) && request.name.startsWith(args[0])',
  namespace: 'has(request.namespace) && request.namespace in args',
  unnamed: `!has(request.name) && has(request.namespace) && request.resource.resource != 'namespaces'`,
};

export const tableSyntax = (layout: TableLayout): ConditionSyntax => ({
  gate: (exclusions) => [{ name: 'not-excluded', expression: `!${anyRow(layout, exclusions.flatMap(rowsOf))}` }],
  record: (exclusions) => recordConditions(layout, exclusions),
  anyOf: (exclusions) =>
    anyRow(
      layout,
      exclusions.flatMap(rowsOf).sort((a, b) => (a.actor + rowText(a) < b.actor + rowText(b) ? -1 : 1)),
    ),
  mentions: (expression, exclusion) =>
    rowsOf(exclusion).every((row) =>
      layout.read(expression, row.actor).some((rows) => rows.split(';').includes(rowText(row))),
    ),
  writesOf: (expression, user) => layout.read(expression, user).flatMap((rows) => rows.split(';')),
  userPattern: layout.userPattern,
});

/** The record webhook classifies each write again, so its entry tests names and fields only where they tell `none` from `record`. */
function recordConditions(layout: TableLayout, exclusions: readonly Exclusion[]): readonly MatchCondition[] {
  const recorded = exclusions
    .filter((entry) => entry.class === 'record')
    .flatMap(rowsOf)
    .map((row) => ({ ...row, tests: [] }));
  const unrecorded = exclusions
    .filter((entry) => entry.class === 'none')
    .flatMap(rowsOf)
    // No connection is recorded without a decision.
    .filter(({ operations }) => !operations.includes('CONNECT'))
    .filter((row) => row.actor === ANY || recorded.some((other) => overlap(row, other)));
  return [
    { name: 'exclude-unrecorded', expression: `!${anyRow(layout, unrecorded)}` },
    { name: 'written-by-the-control-plane', expression: anyRow(layout, recorded) },
  ];
}

function overlap(a: Row, b: Row): boolean {
  const share = (field: 'operations' | 'resources'): boolean => a[field].some((one) => b[field].includes(one));
  return a.actor === b.actor && share('operations') && share('resources');
}

function rowsOf(exclusion: Exclusion): readonly Row[] {
  const { actor, operations, group, names, namePrefixes = [], namespaces, unnamed, where } = exclusion;
  const test = (name: keyof typeof REQUEST_TESTS, args: readonly string[] | undefined): readonly CelTest[] =>
    args === undefined ? [] : [celTest(name, REQUEST_TESTS[name], args)];
  const isWildcard = group === ANY && exclusion.resources.every((pattern) => pattern.startsWith(ANY));
  const resources = isWildcard
    ? [ANY]
    : exclusion.resources.map((one) => plainName(`${group}/${one}${one.includes('/') ? '' : '/'}`));
  const common = [
    ...test('subresource', isWildcard ? exclusion.resources.map((pattern) => pattern.slice('*/'.length)) : undefined),
    ...test('group', 'group' in actor ? [actor.group] : undefined),
    ...test('namespace', namespaces),
    ...test('unnamed', unnamed && []),
  ];
  const byName = [...test('name', names), ...namePrefixes.flatMap((prefix) => test('prefix', [prefix]))].map((one) => [
    ...common,
    one,
  ]);
  const alternatives = (byName.length === 0 ? [common] : byName).flatMap((ofRequest) =>
    (where?.alternatives ?? [[]]).map((ofFields) => [...ofRequest, ...ofFields]),
  );
  return keysOf(actor).flatMap((key) => alternatives.map((tests) => ({ actor: key, operations, resources, tests })));
}

function keysOf(actor: Actor): readonly string[] {
  if ('anyone' in actor) return [ANY];
  return 'userPrefix' in actor ? [plainName(actor.userPrefix) + ANY] : usersOf(actor).map(plainName);
}

function rowText({ operations, resources, tests }: Row): string {
  const calls = tests.map(
    ({ name, field, args }) => `|${field === undefined ? name : `${name}.${field}`}=${args.map(plainName).join(',')}`,
  );
  return ` ${[...resources, ...operations].join(' ')}${calls.join('')}`;
}

/**
 * Splitting an actor's rows at the resource leaves a piece that begins with the rest of each matching row; the first piece begins with an empty row,
 * which has no operation. `[value].all(name, ...)` binds a variable: Kubernetes has no `cel.bind`.
 */
function anyRow(layout: TableLayout, rows: readonly Row[]): string {
  const groups = Map.groupBy(rows, ({ actor }) => actor);
  const hasWildcard = rows.some(({ resources }) => resources.includes(ANY));
  const split = hasWildcard ? `replace(${RESOURCE}, ' ${ANY} ').split(' ${ANY} ')` : `split(${RESOURCE})`;
  const matches = matchesRow(rows.flatMap(({ tests }) => tests));
  return layout.write({
    byActor: new Map([...groups].map(([actor, own]) => [actor, `;${[...new Set(own.map(rowText))].join(';')}`])),
    resourcesOfAnyone: groups.get(ANY)?.flatMap(({ resources }) => resources) ?? [],
    search: (own) => [`${own}.${split}.exists(piece,`, ...matches, ')'].join('\n'),
  });
}

function matchesRow(tests: readonly CelTest[]): readonly string[] {
  const row = `piece.split(';')[0]`;
  const hasOperation = 'contains(request.operation)';
  if (tests.length === 0) return [`${row}.${hasOperation}`];
  return [
    `${row}.split('|').all(cell, !cell.contains('=') ? cell.${hasOperation} : [cell.split('=')[1].split(',')].all(args,`,
    ...dispatch(tests),
    '))',
  ];
}

/** Runs the test that `cell` calls. Long tests come last: for each call, the type checker copies all type variables that it has met so far. */
function dispatch(tests: readonly CelTest[]): readonly string[] {
  const branches = (some: readonly CelTest[], end: string): ReadonlySet<string> =>
    new Set(
      some
        .toSorted((a, b) => a.cel.length - b.cel.length)
        .map(({ name, cel }) => `cell.startsWith('${name}${end}') ? ${cel} :`),
    );
  const plain = branches(
    tests.filter(({ field }) => field === undefined),
    '=',
  );
  const ofFields = branches(
    tests.filter(({ field }) => field !== undefined),
    '.',
  );
  if (ofFields.size === 0) return [...plain, 'false'];
  return [
    ...plain,
    `[cell.split('=')[0].split('.')].all(path, [[object, oldObject].map(o, o == null ? [] : path[1] == '' ? o :`,
    `(size(path) == 2 ? o : o[path[1]])[?path[size(path) - 1]].orValue([]))].all(pair, [pair[0]].all(after, [pair[1]].all(before,`,
    ...ofFields,
    'false))))',
  ];
}
