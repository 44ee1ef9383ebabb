import { expect, test } from 'vitest';
import type { Policy, Selector } from '../../../../src/governance/policy.ts';
import { governedBy } from '../../../../src/observer/governed-resources.ts';
import { planWatches, type WatchNeeds } from '../../../../src/observer/watch/watch-plan.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';

const FOUR = ['a', 'b', 'c', 'd'];
const core = (resource: string) => ({ group: '', version: 'v1', resource, kind: '', namespaced: resource !== 'nodes' });

test.each<[string, string, Partial<WatchNeeds>, string]>([
  ['a few namespaces are read one by one', 'services', { governed: ['a', 'b', 'c'] }, 'a:a b:b c:c'],
  ['more share one watch', 'services', { governed: FOUR }, 'all:a,b,c,d'],
  ['Secrets of named namespaces never do', 'secrets', { governed: FOUR }, 'a:a b:b c:c d:d'],
  ['a wildcard needs the watch of all', 'secrets', { governed: ['a', 'team-*'] }, 'all:team-*,a'],
  ['a running watch keeps its namespace', 'services', { governed: FOUR, running: ['a', 'z'] }, 'a:a all:b,c,d'],
  ['a gate for one namespace allows no other', 'secrets', { governed: ['*'], gated: ['a'] }, 'a:a'],
  ['it allows nothing without a namespace', 'nodes', { governed: ['*'], gated: ['a'] }, ''],
  ['a namespace that cannot exist gets no watch', 'secrets', { governed: ['a', '..', 'a/b'] }, 'a:a'],
  ['an awaited change is read, but not compared', 'secrets', { governed: ['a'], awaited: ['a', 'b'] }, 'a:a b:'],
  ['it keeps the watch that has its history', 'secrets', { awaited: ['b'], running: [''] }, 'all:'],
])('%s', (_title, resource, needs, expected) => {
  const plan = planWatches(core(resource), { governed: [], gated: undefined, awaited: [], running: [], ...needs });
  expect([...plan].map(([scope, compared]) => `${scope || 'all'}:${compared.join(',')}`).join(' ')).toBe(expected);
});

test.each([
  ['services', 'shop', true, 'shop'],
  ['services', 'shop', false, '*'],
  ['secrets', 'shop', false, 'shop'],
  ['secrets', 'team-*', false, '*'],
  ['nodes', 'shop', true, '*'],
])('an entry for %s in %s, with an open zone: %s, is compared in %s', (resource, glob, hasOpenZone, expected) => {
  const match: Selector[] = [{ resources: [{ group: '', resource }], namespaces: [glob] }];
  const policies = [{ spec: { clusters: ['*'], match } } as unknown as Policy];
  const governedIn = governedBy(() => ({ policies, cluster: 'main' as ClusterId, hasOpenZone }))();
  expect(governedIn(core(resource))).toEqual([expected]);
});
