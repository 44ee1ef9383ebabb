import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../../src/types/rules.ts';
import { ONLY_DRAINS } from '../../../src/governance/free-writes.ts';
import { expectedHooksKey } from '../../../src/modules/findings/state-keys.ts';
import { createMetrics } from '../../../src/replica/metrics.ts';
import { registerObserverGauges } from '../../../src/node/metrics/observer-gauges.ts';
import { ObserverService } from '../../../src/node/observer-service.ts';
import { realPorts } from '../../../src/node/ports.ts';
import type { ClusterId } from '../../../src/types/brand.ts';
import { changeOf } from '../state-machine/test-chain.ts';

const kubeconfig = (server: string): string =>
  `{apiVersion: v1, kind: Config, current-context: c, clusters: [{name: c, cluster: {server: "${server}"}}], users: [{name: u, user: {}}], contexts: [{name: c, context: {cluster: c, user: u}}]}`;

let folder = '';
let observers: readonly string[] = [];
let failClosed: 'all' | 'governed' = 'all';
let appVersion = APP_VERSION_NEWEST;
let metrics = createMetrics();
let service: ObserverService;
/** Documents of the state, by key. */
let state: Record<string, object> = {};
let said: unknown[] = [];
let duty = { isShared: false, isMine: true };
let validators: readonly string[] = [];
/** What the other replica answers. */
let isSeenByOther = false;

beforeEach(() => {
  [state, said] = [{}, []];
  folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-observer-'));
  observers = ['alpha'];
  [failClosed, appVersion] = ['all', APP_VERSION_NEWEST];
  [duty, validators, isSeenByOther] = [{ isShared: false, isMine: true }, ['alpha', 'alpha-replica-1'], false];
  metrics = createMetrics();
  const mesh = {
    connected: () => ['alpha-replica-1'],
    request: async () => Buffer.from(JSON.stringify({ sees: isSeenByOther })),
  };
  const app = {
    cluster: () => ({ name: 'main', hooks: [], observers, failClosed }),
    info: () => ({ appVersion, state: { logSize: 0 }, validators: validators.map((id) => ({ id, org: 'alpha' })) }),
    liveProposals: () => [],
    policies: () => [],
    stateGet: (key: string) => (state[key] === undefined ? undefined : Buffer.from(JSON.stringify(state[key]))),
    observationSequence: () => 4,
    validators: () => [],
  };
  const store = {
    gap: null,
    local: { text: () => undefined, json: () => undefined, save: () => undefined, within: () => ({}), names: () => [] },
  };
  const cluster = { name: 'main', kubeconfig: join(folder, 'config') };
  service = new ObserverService({
    ports: realPorts,
    config: { cluster },
    cluster,
    self: { id: 'alpha', org: 'alpha' },
    host: { app, store, mesh, catchingUpTo: null },
    duty,
    own: { submit: async (payload: unknown) => said.push(payload) },
    clusterKeys: { get: () => undefined },
    metrics,
    log: pino({ level: 'silent' }),
  } as unknown as ConstructorParameters<typeof ObserverService>[0]);
  registerObserverGauges(metrics, [service]);
});

afterEach(() => {
  vi.useRealTimers();
  service.stop();
  rmSync(folder, { recursive: true });
});

const looks = (): readonly string[] => (service.status()?.looks ?? []).map(({ name, reason }) => `${name} ${reason}`);

test('a node without its kubeconfig runs, reports this, and observes when the file is back (P4)', async () => {
  await service.start();
  expect(looks()).toEqual([expect.stringMatching(/^observer kubeconfig .*config: ENOENT/)]);
  expect(await metrics.registry.getSingleMetricAsString('kubectl_chain_observer_look_age_seconds')).toMatch(
    /\{detector="observer"\} \d+$/,
  );
  writeFileSync(join(folder, 'config'), kubeconfig('https://127.0.0.1:1'));
  await service.start();
  expect(looks()[0]).toBe('observer ');
  expect(looks().length).toBeGreaterThan(5);

  // The old kubeconfig still works, but the new one is invalid.
  writeFileSync(join(folder, 'config'), 'clusters: [');
  await service.start();
  expect(looks()[0]).toContain('observer kubeconfig');
  expect(looks().length).toBeGreaterThan(5);
});

test('P4 under old rules the observer waits for the vote, and then starts without a restart', async () => {
  appVersion = APP_VERSION_OLDEST_SERVED - 1;
  writeFileSync(join(folder, 'config'), kubeconfig('https://127.0.0.1:1'));
  await startWithFakeClock();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(looks()).toEqual([expect.stringMatching(/^observer .*kubectl chain propose upgrade$/)]);
  expect(service.problems()).toHaveLength(1);
  appVersion = APP_VERSION_OLDEST_SERVED;
  await vi.advanceTimersByTimeAsync(10_000);
  await vi.waitFor(() => expect(looks()[0]).toBe('observer '), { timeout: 20_000 });
  expect(looks().length).toBeGreaterThan(5);
});

test('a node that the chain does not name as an observer need not observe', async () => {
  observers = ['beta'];
  await service.start();
  expect(service.status()).toBeNull();
});

test.each([
  ['governed', true, ONLY_DRAINS],
  ['governed', false, undefined],
  ['all', true, undefined],
] as const)(
  'P1 without an observer, the route tells a drain: failClosed %s, closed route %s',
  async (zones, mustShowDrain, obstacle) => {
    failClosed = zones;
    const { attributes } = changeOf('eviction', { resource: 'pods', subresource: 'eviction' });
    expect(await service.evictionObstacle(attributes, { setsGracePeriod: false, mustShowDrain })).toBe(obstacle);
  },
);

/** Without its kubeconfig, so that it is blind. */
async function startWithFakeClock(): Promise<void> {
  const createdMs = performance.now();
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  // The false clock begins at 0.
  vi.advanceTimersByTime(createdMs);
  await service.start();
}

test('while the cluster has a release, the log says whether this observer sees it', async () => {
  await startWithFakeClock();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(said).toEqual([]);
  state['releases'] = [{ proposal: 1, cluster: 'main' }];
  await vi.advanceTimersByTimeAsync(10_000);
  const blind = { kind: 'observation', cluster: 'main', sequence: 5, results: [], sees: false };
  // The service reads its files meanwhile, which takes real time.
  const soon = { timeout: 20_000 };
  await vi.waitFor(() => expect(said).toEqual([blind]), soon);

  // Once is enough for ten minutes.
  state['observer/main/alpha'] = { sequence: 5, sight: { sees: false, atMs: Date.now() } };
  await vi.advanceTimersByTimeAsync(60_000);
  expect(said).toHaveLength(1);
  state['observer/main/alpha'] = { sequence: 5, sight: { sees: false, atMs: Date.now() - 600_001 } };
  await vi.advanceTimersByTimeAsync(10_000);
  await vi.waitFor(() => expect(said).toHaveLength(2), soon);
});

test.each([
  ['all', APP_VERSION_NEWEST, [{ sees: false }]],
  ['all', APP_VERSION_OLDEST_SERVED - 1, [{ sees: false }]],
  ['governed', APP_VERSION_NEWEST, []],
] as const)(
  'P4 without a release, a blind observer with failClosed %s under rules %i says %j',
  async (mode, rules, says) => {
    [failClosed, appVersion] = [mode, rules];
    state[expectedHooksKey('main' as ClusterId)] = { hooks: [] };
    await startWithFakeClock();
    await vi.advanceTimersByTimeAsync(30_000);
    expect(said.slice(0, 1)).toMatchObject(says);
  },
);

test('P4 a company with replicas is blind only if none of them sees the cluster', async () => {
  [duty.isShared, isSeenByOther] = [true, true];
  state[expectedHooksKey('main' as ClusterId)] = { hooks: [] };
  await startWithFakeClock();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(said).toEqual([]);
  isSeenByOther = false;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(said).toMatchObject([{ sees: false }]);
});

test('a replica that has not joined is no observer', async () => {
  [duty.isShared, validators] = [true, ['alpha-replica-1']];
  await service.start();
  expect(service.status()).toBeNull();
});

test('only a replica waits for its observer before it is ready, and not for ever', async () => {
  await startWithFakeClock();
  expect(service.notReadyReason).toBeUndefined();
  duty.isShared = true;
  expect(service.notReadyReason).toBe('its observer is starting');
  await vi.advanceTimersByTimeAsync(16_000);
  expect(service.notReadyReason).toBeUndefined();
});

test('without a release, an observer says once that it sees the cluster again', async () => {
  vi.spyOn(service, 'status').mockReturnValue({ ...service.status()!, looks: [] });
  state['observer/main/alpha'] = { sequence: 4, sight: { sees: false, atMs: Date.now() } };
  await startWithFakeClock();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(said).toMatchObject([{ sees: true }]);
  state['observer/main/alpha'] = { sequence: 5, sight: { sees: true, atMs: 0 } };
  await vi.advanceTimersByTimeAsync(60_000);
  expect(said).toHaveLength(1);
});
