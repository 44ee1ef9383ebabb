import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { AttestContext } from '../../../../src/change/index.ts';
import { GovernedWatches } from '../../../../src/observer/watch/governed-watches.ts';
import { MemoryBudget } from '../../../../src/observer/watch/memory-budget.ts';
import type { KubeHttp } from '../../../../src/kube/kube-http.ts';
import type { ObjectSink, WatchPosition } from '../../../../src/observer/watch/resource-watch.ts';
import type { ApiResource } from '../../../../src/kube/discovery.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';

/** By group: resources that the API server serves as v1. */
let served: Record<string, readonly string[]>;
let governed: string[];
let problems: string[];
/** Resources with a change that is not compared yet. */
let uncompared: string[];
let stopped: string[];
let open: string[];
let namespaces: readonly string[];
let lists: string[];
let positions: Map<string, WatchPosition>;
let nowMs: number;
let watches: GovernedWatches;

const nothing = (): void => undefined;
const http = {
  get: async (path: string) => {
    if (path === '/api') return {};
    lists.push(path);
    if (path !== '/apis') return { metadata: { resourceVersion: '5' }, items: [] };
    const items = Object.entries(served).map(([name, resources]) => ({
      metadata: { name },
      versions: [
        {
          version: 'v1',
          resources: resources.map((resource) => ({
            resource,
            responseKind: { kind: resource },
            scope: 'Namespaced',
            verbs: ['list', 'watch'],
          })),
        },
      ],
    }));
    return { kind: 'APIGroupDiscoveryList', items };
  },
  watch: (path: string) => {
    const name = path.replace(/.*\/(\w+)\?.*/, '$1');
    open.push(name);
    return () => (open = open.filter((other) => other !== name));
  },
} as unknown as KubeHttp;
const sink = {
  willWatch: nothing,
  readTo: nothing,
  interrupted: nothing,
  listed: nothing,
  isReported: ({ resource }: ApiResource) => !uncompared.includes(resource),
  hasProblem: ({ resource }: ApiResource) => problems.includes(resource),
  stopped: ({ resource }: ApiResource) => stopped.push(resource),
} as unknown as ObjectSink;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] });
  served = {
    'shop.example.com': ['orders', 'carts'],
    'admissionregistration.k8s.io': ['validatingwebhookconfigurations'],
  };
  governed = ['orders', 'carts', 'validatingwebhookconfigurations'];
  [problems, uncompared, stopped, open, nowMs] = [[], [], [], [], 0];
  [namespaces, lists, positions] = [['*'], [], new Map()];
  watches = new GovernedWatches(
    {
      http,
      sink,
      memory: new MemoryBudget(2 ** 30),
      positions: {
        load: (key) => positions.get(key),
        save: (key, position) => positions.set(key, position),
        delete: (key) => positions.delete(key),
        namespacesOf: (key) =>
          [...positions.keys()].filter((one) => one.startsWith(`${key}/`)).map((one) => one.slice(key.length + 1)),
      },
      attestContext: () => ({}) as AttestContext,
      governing:
        () =>
        ({ resource }) =>
          governed.includes(resource) ? namespaces : [],
      now: () => nowMs,
      warn: nothing,
    },
    nothing,
  );
});

afterEach(() => {
  watches.stop();
  vi.useRealTimers();
});

/** The resources that are watched after one more pass. */
async function follow(...awaited: readonly string[]): Promise<readonly string[]> {
  nowMs += 60_000;
  const changes = awaited.map((resource) => ({
    group: 'shop.example.com',
    version: 'v1',
    resource,
    namespace: 'shop',
  }));
  await watches.follow(changes as unknown as readonly ChangeAttributes[]);
  await expect.poll(() => watches.coverage.synced, { timeout: 20_000 }).toBe(watches.coverage.watched);
  expect([...open].sort()).toEqual(watches.followed.map(({ resource }) => resource).sort());
  return [...open].sort();
}

test('a resource is watched while a policy governs it, a change of it waits for its outcome or comparison, or it has a problem', async () => {
  expect(await follow()).toEqual(['carts', 'orders', 'validatingwebhookconfigurations']);
  governed = ['orders', 'validatingwebhookconfigurations'];
  expect(await follow('carts')).toContain('carts');
  problems = ['carts'];
  expect(await follow()).toContain('carts');
  [problems, uncompared] = [[], ['carts']];
  expect(await follow()).toContain('carts');
  expect(stopped).toEqual([]);
  uncompared = [];
  expect(await follow()).toEqual(['orders', 'validatingwebhookconfigurations']);
  expect(stopped).toEqual(['carts']);
});

test('the watch of a deleted kind ends, and the observer still watches everything that it must', async () => {
  await follow();
  const before = served;
  // An API server that has just started.
  served = {};
  expect(await follow()).toHaveLength(3);
  served = { ...before, 'shop.example.com': ['carts'] };
  expect(await follow()).toHaveLength(3);
  vi.advanceTimersByTime(60_001);
  expect(await follow()).toEqual(['carts', 'validatingwebhookconfigurations']);
  expect([stopped, watches.coverage]).toMatchObject([['orders'], { isComplete: true, watched: 2 }]);
});

test('changes without a record are followed without a policy too, or the next policy would find them', async () => {
  await follow();
  governed = [];
  expect(await follow()).toEqual(['validatingwebhookconfigurations']);
});

const ORDERS = { group: 'shop.example.com', version: 'v1', resource: 'orders' };

/** The scopes of the watches of orders, after a pass with a policy for these namespaces. */
async function scopesFor(...globs: readonly string[]): Promise<readonly string[]> {
  [governed, namespaces] = [['orders'], globs];
  await watches.follow([]);
  await expect.poll(() => watches.coverage.isComplete, { timeout: 20_000 }).toBe(true);
  return watches.allOf(ORDERS).map(({ scope }) => scope || 'all');
}

test('P4: a namespace that is not read has no history, which would show its writes as never stored', async () => {
  await scopesFor('shop');
  expect(watches.closest({ ...ORDERS, namespace: 'shop' })?.scope).toBe('shop');
  expect(watches.closest({ ...ORDERS, namespace: 'dev' })).toBeUndefined();
});

test('P4, P9: a namespace resumes where an earlier release had read the whole cluster, but not one that is governed later', async () => {
  positions.set('shop.example.com/v1/orders', { resourceVersion: '3', atMs: 0, sinceMs: 0 });
  await scopesFor('shop');
  await scopesFor('shop', 'bank');
  expect(lists.filter((path) => path.includes('orders'))).toEqual([
    expect.stringMatching(/shop\/orders.*resourceVersion=3&/),
    expect.stringMatching(/bank\/orders\?limit=\d+$/),
  ]);
  await scopesFor('bank');
  expect([...positions.keys()]).toEqual([]);
});

test('P4: between names and wildcards, no version of a namespace is skipped', async () => {
  await scopesFor('shop');
  expect(await scopesFor('*')).toEqual(['shop', 'all']);
  expect(await scopesFor('team-*')).toEqual(['shop', 'all']);
  await scopesFor('team-a');
  expect(await scopesFor('team-a')).toEqual(['team-a']);
  expect(lists.at(-1)).toMatch(/team-a\/orders.*resourceVersion=5&/);
});

test.each([[['*']], [['shop', 'bank', 'c', 'd']]])(
  'P4: a node that returns to a policy for %j resumes where the watches of single namespaces were',
  async (globs) => {
    const key = 'shop.example.com/v1/orders';
    positions.set(`${key}/shop`, { resourceVersion: '4', atMs: 40, sinceMs: 20 });
    positions.set(`${key}/bank`, { resourceVersion: '3', atMs: 30, sinceMs: 10 });
    expect(await scopesFor(...globs)).toEqual(['all']);
    expect(lists.at(-1)).toMatch(/v1\/orders.*resourceVersion=3&/);
    expect([...positions]).toEqual([[key, { resourceVersion: '3', atMs: 30, sinceMs: 20 }]]);
  },
);
