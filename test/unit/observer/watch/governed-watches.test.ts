import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { AttestContext } from '../../../../src/change/index.ts';
import { GovernedWatches } from '../../../../src/observer/watch/governed-watches.ts';
import { MemoryBudget } from '../../../../src/observer/watch/memory-budget.ts';
import type { KubeHttp } from '../../../../src/kube/kube-http.ts';
import type { ObjectSink } from '../../../../src/observer/watch/resource-watch.ts';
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
let nowMs: number;
let watches: GovernedWatches;

const nothing = (): void => undefined;
const http = {
  get: async (path: string) => {
    if (path === '/api') return {};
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
  watches = new GovernedWatches(
    {
      http,
      sink,
      memory: new MemoryBudget(2 ** 30),
      attestContext: () => ({}) as AttestContext,
      governing:
        () =>
        ({ resource }) =>
          governed.includes(resource) ? ['*'] : [],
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
