import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import {
  clusterOperators,
  deriveClusterKeys,
  EXCLUSIONS,
  hookEntryHash,
  hookEntryName,
  type AttestContext,
} from '../../../src/change/index.ts';
import type { FindingReportDraft } from '../../../src/observer/report/finding-reporter.ts';
import type { KubeHttp } from '../../../src/kube/kube-http.ts';
import { DetectorHealth } from '../../../src/observer/health.ts';
import type { ApiResource } from '../../../src/kube/discovery.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import {
  findingKey,
  findingOfKey,
  expectedHooksKey,
  openFindingsKey,
} from '../../../src/modules/findings/state-keys.ts';
import { BypassDetector } from '../../../src/observer/bypass-detector.ts';
import type { LedgerReader } from '../../../src/ports/ledger-reader.ts';
import type { NodeDatabase } from '../../../src/db/index.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import type { ClusterId, LeafIndex, OrgId } from '../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../src/types/chain.ts';
import type { Finding, FoundObject, FoundReason } from '../../../src/modules/findings/types.ts';
import type { Json, JsonObject } from '../../../src/types/json.ts';
import type { DetectorContext } from '../../../src/observer/context.ts';
import type { DriftDeps } from '../../../src/observer/drift/drift-detector.ts';
import type { ResourceWatch } from '../../../src/observer/watch/resource-watch.ts';
import { Turns } from '../../../src/observer/turns.ts';
import { ClusterFindings } from '../../../src/observer/log/cluster-findings.ts';

const { sha256, hmacSha256 } = nativeBackend;
const cluster = 'main' as ClusterId;
const alpha = 'alpha' as OrgId;
const beta = 'beta' as OrgId;
const gamma = 'gamma' as OrgId;
/** The promise of the product. */
const foundWithinMs = 5_000;
/** Slow: an idle machine commits in a tenth of this time. */
const commitMs = 1_000;
/** A report that the log dropped has no outcome, and its sender waits this long. */
const forgottenMs = 10_000;
const configMaps: ApiResource = {
  group: '',
  version: 'v1',
  resource: 'configmaps',
  kind: 'ConfigMap',
  namespaced: true,
};
const context: AttestContext = { cluster, keys: deriveClusterKeys(new Uint8Array(32).fill(7), sha256, hmacSha256), sha256, hmacSha256, appVersion: APP_VERSION_NEWEST }; // prettier-ignore
const record: ClusterRecord = { name: cluster, uid: '', hooks: [], observers: [alpha, beta, gamma] };
const configMap = (name: string, resourceVersion: number): JsonObject => ({
  metadata: { name, namespace: 'prod', uid: `uid of ${name}`, resourceVersion: String(resourceVersion) },
});

const entry = { name: hookEntryName('a') };
const configuration = { metadata: { name: 'kubectl-chain' }, webhooks: [entry] };

let state: Map<string, Json>;
let said: { readonly atMs: number; readonly report: FindingReportDraft }[];
let delays: [string, number, number, number][];
/** The watch of ConfigMaps, for the tests in which the observer looks for missing objects. */
let configMapWatch: ResourceWatch | undefined;
let isLost = false;
let isComplete = true;
let configurations: JsonObject[];
let tellConfigurations: (event: Json) => void;
/** What the node has stored, by name. */
let saved: Record<string, Json>;
let bodies: Map<string, Uint8Array>;
let bypass: BypassDetector;
let health: DetectorHealth;

beforeEach(() => {
  vi.useFakeTimers({ now: 1_800_000_000_000 });
  [delays, saved, bodies, configMapWatch] = [[], {}, new Map(), undefined];
  [said, isLost, isComplete, configurations] = [[], false, true, [configuration]];
  state = new Map([[expectedHooksKey(cluster), { v: 1, cluster, hooks: [{ name: 'a', hash: hookEntryHash(entry, sha256), announced: [] }], throughVersion: '10', sinceMs: 0, seen: [] }]]); // prettier-ignore
  startObserver();
});

function startObserver(): void {
  const http = {
    get: async (path: string) =>
      path.includes('/configmaps?') && configMapWatch !== undefined
        ? { metadata: { resourceVersion: '30' }, items: [] }
        : { metadata: { resourceVersion: '10' }, items: configurations },
    watch: (path: string, { onEvent }: { onEvent: (event: Json) => void }) => {
      if (path.includes('webhookconfigurations')) tellConfigurations = onEvent;
      return () => undefined;
    },
    send: async () => ({ status: 500, json: {} }),
    close: () => undefined,
  };
  const reader = {
    epoch: () => null,
    cluster: () => record,
    validators: () => [1, 2, 3, 4],
    isErased: () => false,
    policies: () => [],
    stateGet: (key: string) => {
      const value = state.get(key);
      return value === undefined ? undefined : new TextEncoder().encode(JSON.stringify(value));
    },
  };
  const commit = async (): Promise<void> => {
    if (isLost) await new Promise((resolve) => setTimeout(resolve, forgottenMs));
    else await new Promise((resolve) => setTimeout(resolve, commitMs));
  };
  health = new DetectorHealth(['webhooks', 'canaries', 'objects', 'reports'], {
    now: () => performance.now(),
    warn: () => undefined,
  });
  const log = {
    cluster,
    reader: reader as unknown as LedgerReader,
    store: { getBody: () => undefined, readLeaf: () => undefined, index: () => [] } as unknown as NodeDatabase,
    findBody: async (hash: string) => bodies.get(hash),
    connected: () => [],
    bodyOrgs: () => [],
    keepBody: async (hash: string, bytes: Uint8Array) => void bodies.set(hash, bytes),
  };
  const shared: DetectorContext = {
    org: alpha,
    settings: {},
    http: http as unknown as KubeHttp,
    watches: () => ({
      coverage: { watched: 1, synced: 1, isComplete, sinceMs: 1, lastContactMs: Infinity },
      isPlanned: configMapWatch !== undefined,
      closest: () => configMapWatch,
      allOf: () => [],
      kindOf: () => configMaps,
      resourceOf: () => configMaps,
    }),
    local: {
      names: (prefix: string) => Object.keys(saved).filter((name) => name.startsWith(prefix)),
      text: () => undefined,
      json: (name: string) => saved[name],
      save: () => undefined,
    } as unknown as NodeDatabase['local'],
    findings: new ClusterFindings(log.reader, cluster),
    turns: new Turns({ isShared: () => false, place: () => 0, now: () => performance.now() }),
    policies: () => [],
    governedIn: () => ['*'],
    exclusions: { settings: {}, list: EXCLUSIONS, operators: () => clusterOperators() },
    now: () => performance.now(),
    warn: () => undefined,
  };
  const drift: DriftDeps = {
    log,
    logSize: () => 0,
    attestContext: () => context,
    approvals: { of: async () => [], attest: () => undefined, isApproved: () => false },
    caughtUp: async () => {
      await new Promise((resolve) => setTimeout(resolve, commitMs));
      return true;
    },
    isCurrent: () => true,
    writeCheck: { isForged: async () => false },
    stored: () => undefined,
  };
  bypass = new BypassDetector(shared, drift, health, {
    publishFinding: async (report) => {
      const wasLost = isLost;
      await commit();
      if (wasLost) return false;
      said.push({ atMs: performance.now(), report });
      execute(report);
      return true;
    },
    publishScope: async () => undefined,
    publishHooks: async () => undefined,
    eventWritten: () => undefined,
    publishCanaries: async () => undefined,
    probePeers: () => [],
    otherReplicas: { haveQuorum: () => true, timelines: async () => [] },
    recordPassed: () => undefined,
    measured: () => undefined,
    delayed: (name, delay) => delays.push([name, delay.judgeMs + delay.reportMs, delay.logMs, delay.commitMs]),
  });
  bypass.start();
}

afterEach(() => {
  bypass.stop();
  vi.useRealTimers();
});

/** A finding in the log, as other observers reported it. */
function onLog(more: Partial<Finding>, reason: FoundReason = 'no-record'): void {
  const object = { group: '', resource: 'configmaps', namespace: 'prod', name: 'x', uid: 'uid of x', resourceVersion: '20', reason, by: [beta, gamma] };
  const finding: Finding = {
    v: 1, id: 1, cluster, kind: 'unattributed', subject: 'objects', episode: 1, state: 'CONFIRMED', openedMs: 0, openedLeaf: 1 as LeafIndex, confirmedMs: 0,
    closedMs: null, detail: '', reports: [], objects: [object], proposal: null, ...more,
  };
  state.set(findingKey(cluster, finding.id), finding as unknown as Json);
  state.set(findingOfKey(sha256, cluster, finding.kind, finding.subject), { id: finding.id, episode: finding.episode });
  const { last, open } = (state.get(openFindingsKey(cluster)) as { last: number; open: number[] } | undefined) ?? { last: 0, open: [] };
  state.set(openFindingsKey(cluster), { last: Math.max(last, finding.id), open: [...open.filter((id) => id !== finding.id), ...(finding.closedMs === null ? [finding.id] : [])] });
} // prettier-ignore

/** Like the state machine: adds this observer's report to those of the others. */
function execute({ finding: kind, subject, episode, sequence, holds, value, objects, objectCount, throughVersion, coverage }: FindingReportDraft): void {
  const of = findingOfKey(sha256, cluster, kind, subject);
  const id = (state.get(of) as { id: number } | undefined)?.id;
  const known = id === undefined ? undefined : (state.get(findingKey(cluster, id)) as unknown as Finding);
  const isOpen = known !== undefined && known.closedMs === null;
  const next = ((state.get(openFindingsKey(cluster)) as { last: number } | undefined)?.last ?? 0) + 1;
  if (!isOpen) onLog({ id: next, kind, subject, episode, state: 'SEEN', objects: [] });
  const finding = isOpen ? known : (state.get(findingKey(cluster, next)) as unknown as Finding);
  const reports = [...finding.reports.filter(({ org }) => org !== alpha), { org: alpha, leaf: 1 as LeafIndex, sequence, holds, value, objectCount, throughVersion, coverage }];
  const added = objects.map((object) => ({ ...object, by: [alpha] }));
  state.set(findingKey(cluster, finding.id), { ...finding, reports, objects: [...finding.objects, ...added] } as unknown as Json);
} // prettier-ignore

const about = (kind: string): { readonly atMs: number; readonly report: FindingReportDraft }[] =>
  said.filter(({ report }) => report.finding === kind);

async function delayOf(kind: string, plant: () => void): Promise<number> {
  await vi.advanceTimersByTimeAsync(1_237);
  const fromMs = performance.now();
  const before = about(kind).length;
  plant();
  await vi.advanceTimersByTimeAsync(60_000);
  return (about(kind)[before]?.atMs ?? Infinity) - fromMs;
}

describe('a bypass of the log is reported in the log within five seconds after it is visible, however long commits take (P4)', () => {
  test('an object without a record', async () => {
    const delayMs = await delayOf('unattributed', () => bypass.attribution.changed(configMaps, configMap('x', 20), false, null));
    expect(delayMs).toBeLessThanOrEqual(foundWithinMs);
    // An observer that is up to date still asks the log first, and does not report immediately.
    expect(delayMs).toBeGreaterThan(2 * commitMs);
    // Its metrics and its log show the time of each step.
    expect(delays).toEqual([['prod/x', delayMs - 2 * commitMs, commitMs, commitMs]]);
  });

  test('a deleted object without a record', async () => {
    const plant = (): void => {
      bypass.attribution.changed(configMaps, configMap('x', 20), false, null);
      bypass.attribution.changed(configMaps, configMap('x', 21), true, null);
    };
    expect(await delayOf('unattributed', plant)).toBeLessThanOrEqual(foundWithinMs);
  });

  test('a hook with an unexpected configuration', async () => {
    const plant = (): void => tellConfigurations({ type: 'DELETED', object: { metadata: { name: 'kubectl-chain' } } });
    expect(await delayOf('webhook', plant)).toBeLessThanOrEqual(foundWithinMs);
  });

  test('also while a report of this observer is left out of the log, because its finding was closed in the meantime', async () => {
    await vi.advanceTimersByTimeAsync(3_000);
    isLost = true;
    onLog({ kind: 'guard', subject: 'policy', objects: [] });
    tellConfigurations({ type: 'DELETED', object: { metadata: { name: 'kubectl-chain' } } });
    bypass.attribution.changed(configMaps, configMap('w', 19), false, null);
    await vi.advanceTimersByTimeAsync(3_000);
    isLost = false;
    // Others closed it; a new problem is the next finding.
    onLog({ state: 'REPAIRED', closedMs: 1, objects: [] });
    const delayMs = await delayOf('unattributed', () => bypass.attribution.changed(configMaps, configMap('x', 20), false, null));
    expect(delayMs).toBeLessThanOrEqual(foundWithinMs);
    expect(about('unattributed')[0]?.report.episode).toBe(2);
  });
}); // prettier-ignore

test('a finding attests the content of each object that was not deleted', async () => {
  bypass.attribution.changed(configMaps, configMap('x', 20), false, null);
  bypass.attribution.listed(configMaps, [configMap('x', 20), configMap('old', 5)], 20n);
  bypass.attribution.changed(configMaps, configMap('old', 21), true, null);
  await vi.advanceTimersByTimeAsync(20_000);
  const objects = about('unattributed').flatMap(({ report }) => report.objects);
  expect(objects.map(({ name, content }) => [name, content?.forms.length])).toEqual([['old', undefined], ['x', 1]]);
}); // prettier-ignore

test('P4 a gate that is missing at a restart is reported from its last sighting', async () => {
  const atMs = Date.now() - 86_400_000;
  bypass.stop();
  [configurations, saved] = [[], { 'gate/last-seen': { uids: ['first'], atMs, finding: 0 } }];
  startObserver();
  await vi.advanceTimersByTimeAsync(foundWithinMs);
  expect(about('webhook')).toMatchObject([{ report: { subject: 'a', holds: true, coverage: { sinceMs: atMs } } }]);
});

test('P4 the ratification of what a partly blind observer found accepts that, and no bypass that it has not seen', async () => {
  isComplete = false;
  bypass.attribution.listed(configMaps, [configMap('x', 20)], 20n);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(about('unattributed')).toMatchObject([{ report: { objects: [{ name: 'x' }], throughVersion: '' } }]);
  onLog({ state: 'RATIFIED', closedMs: 1 });
  isComplete = true;
  bypass.attribution.listed(configMaps, [configMap('x', 20), configMap('unseen', 15)], 20n);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(about('unattributed').slice(1)).toMatchObject([
    { report: { objects: [{ name: 'unseen' }], objectCount: 1, throughVersion: '15' } },
  ]);
});

describe('P4 a new observer takes a ratified repair from the log', () => {
  const deployments: ApiResource = { group: 'apps', version: 'v1', resource: 'deployments', kind: 'Deployment', namespaced: true };
  const deployment = (resourceVersion: number, image: string, metadata: JsonObject = {}): JsonObject => ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { ...(configMap('x', resourceVersion)['metadata'] as JsonObject), creationTimestamp: '2020-01-01T00:00:00Z', ...metadata },
    spec: { replicas: 1, template: { spec: { containers: [{ name: 'x', image }] } } },
    status: { observedGeneration: resourceVersion },
  });
  const writtenAt = (atMs: number): JsonObject => ({ managedFields: [{ manager: 'kubectl', time: new Date(atMs).toISOString() }] });

  /** Others have found version 20. Returns what a new observer reports, which first sees this object. */
  async function reportsOn(object: JsonObject, { by = [beta, gamma], hasContent = true, hasBody = true } = {}): Promise<readonly string[]> {
    bypass.attribution.changed(deployments, deployment(20, 'repaired'), false, null);
    await vi.advanceTimersByTimeAsync(20_000);
    bypass.stop();
    const { content, snapshots, ...found } = about('unattributed').flatMap(({ report }) => report.objects)[0] as FoundObject;
    const attested = { contents: [{ object: 0, content, by }], snapshots: [{ object: 0, side: 'after', body: snapshots?.after, by }] };
    const objects = [{ ...found, by: [beta, gamma], reportedMs: Date.now() }];
    onLog({ state: 'RATIFIED', closedMs: 1, objects, ...(hasContent && attested) } as Partial<Finding>);
    if (!hasBody) bodies.clear();
    said = [];
    startObserver();
    bypass.attribution.listed(deployments, [object], 30n);
    await vi.advanceTimersByTimeAsync(20_000);
    return about('unattributed').flatMap(({ report }) => report.objects.map(({ name }) => name));
  }

  test('although its status has changed since', async () => {
    expect(await reportsOn(deployment(25, 'repaired'), { hasBody: false })).toEqual([]);
  });

  test('and although its controller has written to it', async () => {
    expect(await reportsOn(deployment(25, 'repaired', { annotations: { 'deployment.kubernetes.io/revision': '2' } }))).toEqual([]);
  });

  test('but reports a later bypass', async () => {
    expect(await reportsOn(deployment(25, 'other'))).toEqual(['x']);
  });

  test('and another object with the same name and content', async () => {
    expect(await reportsOn(deployment(25, 'repaired', { uid: 'another' }))).toEqual(['x']);
  });

  test('and does not believe a content that only one organisation has attested', async () => {
    expect(await reportsOn(deployment(25, 'repaired', writtenAt(Date.now() + 60_000)), { by: [beta] })).toEqual(['x']);
  });

  test.each([[-1_000, []], [60_000, ['x']]])('before rules 10, by the time of its last write: %i ms', async (laterMs, reported) => {
    expect(await reportsOn(deployment(25, 'repaired', writtenAt(Date.now() + laterMs)), { hasContent: false })).toEqual(reported);
  });
}); // prettier-ignore

describe('only an observer that has checked everything reports a repair (P4)', () => {
  const repaired = (): number => about('unattributed').filter(({ report }) => !report.holds).length;

  test('not before it watches everything, nor while listed objects wait, nor before its own watch is recent enough', async () => {
    isComplete = false;
    onLog({});
    bypass.attribution.willWatch(configMaps);
    await vi.advanceTimersByTimeAsync(20_000);
    expect(repaired()).toBe(0);
    isComplete = true;
    await vi.advanceTimersByTimeAsync(20_000);
    expect(repaired()).toBe(0);
    bypass.attribution.listed(configMaps, [configMap('x', 20)], 20n);
    await vi.advanceTimersByTimeAsync(20_000);
    expect(about('unattributed').map(({ report }) => [report.holds, report.objects.length])).toEqual([[true, 1]]);
  });

  test('also for a finding that does not name its objects, since lists in findings are cut', async () => {
    onLog({ objects: [] });
    bypass.attribution.listed(configMaps, [configMap('x', 20)], 20n);
    await vi.advanceTimersByTimeAsync(20_000);
    expect(about('unattributed').map(({ report }) => [report.holds, report.objects.length])).toEqual([[true, 1]]);
  });

  test('it reports the repair once it has checked, with its coverage', async () => {
    onLog({});
    bypass.attribution.listed(configMaps, [configMap('y', 20)], 19n);
    bypass.attribution.changed(configMaps, configMap('y', 21), true, null);
    state.set(expectedHooksKey(cluster), {
      ...(state.get(expectedHooksKey(cluster)) as JsonObject),
      throughVersion: '21',
    });
    await vi.advanceTimersByTimeAsync(20_000);
    expect(about('unattributed')[0]?.report).toMatchObject({ holds: false, coverage: { sinceMs: 1, compared: 2 } });
  });

  test('not because a later finding was ratified', async () => {
    onLog({});
    state.set(expectedHooksKey(cluster), {
      ...(state.get(expectedHooksKey(cluster)) as JsonObject),
      throughVersion: '30',
    });
    bypass.attribution.listed(configMaps, [configMap('x', 20), configMap('ratified', 30)], 30n);
    await vi.advanceTimersByTimeAsync(20_000);
    expect(about('unattributed')).toMatchObject([
      { report: { holds: true, objects: [{ name: 'x' }], throughVersion: '20' } },
    ]);
  });

  test('never for a deletion that others saw, since the object is not restored', async () => {
    onLog({}, 'deleted');
    bypass.attribution.listed(configMaps, [], 30n);
    await vi.advanceTimersByTimeAsync(120_000);
    expect(repaired()).toBe(0);
  });

  test('objects that only a faulty observer names do not prevent the report forever', async () => {
    const object = { group: '', resource: 'configmaps', namespace: 'prod', name: 'y', uid: 'y', resourceVersion: '999999', reason: 'no-record' } as const;
    onLog({ state: 'SEEN', objects: [{ ...object, by: [beta] }] });
    bypass.attribution.listed(configMaps, [], 30n);
    await vi.advanceTimersByTimeAsync(25_000);
    expect(repaired()).toBe(0);
    await vi.advanceTimersByTimeAsync(15_000);
    expect(repaired()).toBeGreaterThan(0);
  }); // prettier-ignore
});

test('P4 an object that an earlier process knew is reported once the watch has read up to the present without it', async () => {
  const name = { group: '', resource: 'configmaps', namespace: 'prod', name: 'gone', uid: 'uid of gone' };
  saved['known/uid of gone'] = { ...name, resourceVersion: '5', ownerReferences: [] };
  const position = { resourceVersion: '20' };
  const watch = {
    resource: configMaps,
    isSynced: true,
    position,
    hasListed: () => true,
    requestBookmark: () => undefined,
  };
  configMapWatch = watch as unknown as ResourceWatch;
  bypass.attribution.listed(configMaps, [], 20n);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(about('unattributed')).toEqual([]);
  position.resourceVersion = '30';
  bypass.attribution.readTo(configMaps, 30n);
  await vi.advanceTimersByTimeAsync(6_000);
  expect(about('unattributed')[0]?.report).toMatchObject({
    objects: [{ ...name, reason: 'deleted', resourceVersion: '1' }],
    throughVersion: '30',
  });
});
