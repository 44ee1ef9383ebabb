import { expect, test } from 'vitest';
import { dependentsOf } from '../../../../src/review/cluster/ownership.ts';

test.each<[string, Record<string, string[]>, string[]]>([
  ['dependents of dependents', { c: ['b'], b: ['a'], other: [] }, ['c', 'b']],
  ['nothing that keeps an owner', { b: ['a', 'other'], other: [] }, []],
  ['what loses all its owners', { c: ['a', 'b'], b: ['a'] }, ['c', 'b']],
  ['what has only an invented owner left', { b: ['a', 'invented'] }, ['b']],
  ['a cycle', { a: ['b'], b: ['a'] }, ['b']],
])('a deletion takes with it %s', (_what, graph, expected) => {
  const objects = Object.entries({ a: [], ...graph }).map(([uid, owners]) => ({ uid, owners, kind: 'Pod', name: uid }));
  expect(dependentsOf(objects, ['a']).map(({ uid }) => uid)).toEqual(expected);
});
