import { beforeEach, describe, expect, test } from 'vitest';
import { attestRequest, deriveClusterKeys, exclusionsFor, type AttestContext } from '../../../../src/change/index.ts';
import { AcceptedContents } from '../../../../src/observer/drift/accepted-contents.ts';
import type { StartVerdict } from '../../../../src/observer/drift/api-server-starts.ts';
import { requestOf } from '../../../../src/observer/watch/normalised-object.ts';
import { Attribution } from '../../../../src/observer/drift/attribution.ts';
import { KnownObjects } from '../../../../src/observer/vanished/known-objects.ts';
import type { ObservedDeps } from '../../../../src/observer/drift/observed-only.ts';
import { UnkeptValues } from '../../../../src/observer/log/unkept-values.ts';
import { OlderObjects } from '../../../../src/observer/drift/older-objects.ts';
import { ControllerWriteCheck } from '../../../../src/kube/controller-write-check.ts';
import type { ApiResource } from '../../../../src/kube/discovery.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ClusterId, LeafIndex } from '../../../../src/types/brand.ts';
import type { OperatorWrites } from '../../../../src/types/chain.ts';
import type { ChangeAttestation } from '../../../../src/types/change.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { serviceUpdate } from '../../change/reviews.ts';
import { opened, temporaryFolder } from '../../db/fixture.ts';

const { sha256, hmacSha256 } = nativeBackend;
const context: AttestContext = {
  cluster: 'main' as ClusterId,
  keys: deriveClusterKeys(new Uint8Array(32).fill(7), sha256, hmacSha256),
  sha256,
  hmacSha256,
  appVersion: APP_VERSION_NEWEST,
};
const configMaps: ApiResource = {
  group: '',
  version: 'v1',
  resource: 'configmaps',
  kind: 'ConfigMap',
  namespaced: true,
};

const pods: ApiResource = { group: '', version: 'v1', resource: 'pods', kind: 'Pod', namespaced: true };
const replicaSets: ApiResource = {
  group: 'apps',
  version: 'v1',
  resource: 'replicasets',
  kind: 'ReplicaSet',
  namespaced: true,
};
const deployments: ApiResource = { ...replicaSets, resource: 'deployments', kind: 'Deployment' };
const served = [configMaps, pods, replicaSets, deployments];

interface ObjectFields {
  readonly name?: string;
  readonly data?: JsonObject;
  readonly metadata?: JsonObject;
}

const configMap = (
  resourceVersion: number,
  { name = 'x', data = { key: 'a' }, metadata = {} }: ObjectFields = {},
): JsonObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'prod', uid: `uid of ${name}`, resourceVersion: String(resourceVersion), ...metadata },
  data,
});

/** Other tests cover kinds for which the API server calls no webhook. */
const unobserved = {} as ObservedDeps;

let nowMs = 0;
let accepted = 10n;
let records: { attestation: ChangeAttestation; body: Uint8Array }[] = [];
let isShown = true;
let held: Promise<void> | undefined;
let onBody: (() => void) | undefined;
let isCaughtUp = true;
let isLate = false;
/** Those that are open and ungoverned. */
let freeOperations: readonly string[] = [];
let startVerdict: StartVerdict;
let mayBeLate = false;
let isExcused = false;
let unexcusedAt: bigint | undefined;
let live: JsonObject[] = [];
let attribution: Attribution;
let inventory: KnownObjects | undefined;
let operators: readonly OperatorWrites[] = [];
let namespaces: readonly string[] | undefined;

const changed = (object: JsonObject, isDeleted = false, content: string | null = null): void =>
  attribution.changed(configMaps, object, isDeleted, content);

const listed = (objects: readonly JsonObject[], listVersion = 1_000): void =>
  attribution.listed(configMaps, objects, BigInt(listVersion));

/** Admits a change, as after a review by the webhook. */
function admit(
  operation: 'CREATE' | 'UPDATE' | 'DELETE',
  object: JsonObject | null,
  oldObject: JsonObject | null,
): void {
  const shown = (object ?? oldObject) as { metadata: { name: string } };
  const request: Json = {
    uid: `review-${records.length}`,
    kind: { group: '', version: 'v1', kind: 'ConfigMap' },
    resource: { group: '', version: 'v1', resource: 'configmaps' },
    name: shown.metadata.name,
    namespace: 'prod',
    operation,
    userInfo: { username: 'alice', groups: [] },
    object,
    oldObject,
    dryRun: false,
    options: null,
  };
  records.unshift(attestRequest(request, context));
}

async function check(afterMs = 2_500): Promise<string[]> {
  nowMs += afterMs;
  await attribution.evaluate();
  // The observer need not wait at the end of a round.
  await new Promise(setImmediate);
  return attribution.problems().map(({ name, reason, resourceVersion }) => `${name} ${reason} ${resourceVersion}`);
}

beforeEach(() => {
  nowMs = 1_000_000;
  accepted = 10n;
  records = [];
  isShown = true;
  held = undefined;
  onBody = undefined;
  isCaughtUp = true;
  isLate = false;
  freeOperations = [];
  mayBeLate = false;
  isExcused = false;
  unexcusedAt = undefined;
  live = [];
  operators = [];
  namespaces = undefined;
  inventory = undefined;
  attribution = withCaughtUp(async () => isCaughtUp);
});

function withCaughtUp(
  caughtUp: () => Promise<boolean>,
  contents?: AcceptedContents,
  older?: OlderObjects,
  more: Partial<ConstructorParameters<typeof Attribution>[0]> = {},
): Attribution {
  const read = {
    resourceOf: (apiVersion: string, kind: string) =>
      served.find((one) => one.kind === kind && apiVersion.endsWith(one.version)),
    live: async (_resource: ApiResource, { name }: { readonly name: string }) =>
      live.find((object) => (object['metadata'] as JsonObject)['name'] === name),
    now: () => nowMs,
  };
  return new Attribution({
    ...read,
    ...(contents && { contents }),
    ...(older && { older }),
    ...(inventory && { inventory }),
    writeCheck: new ControllerWriteCheck(read),
    records: ({ name }) =>
      records
        .filter(({ attestation }) => attestation.attributes.name === name)
        .map(({ attestation }, leaf) => ({ leaf: leaf as LeafIndex, height: 1, mayBeLate, attestation, nodes: [] })),
    body: async ({ attestation: { bodyHash } }) => {
      onBody?.();
      await held;
      return (
        (isShown ? records.find(({ attestation }) => attestation.bodyHash === bodyHash)?.body : undefined) ?? 'withheld'
      );
    },
    context: () => context,
    observed: unobserved,
    needsNoRecord: ({ operation }) => freeOperations.includes(operation),
    exclusions: exclusionsFor(),
    operators: () => operators,
    namespaces: () => namespaces,
    acceptedThrough: () => accepted,
    isScaled: async () => false,
    isExcused: async () => isExcused,
    verdicts: { unexcusedAt: () => unexcusedAt, forget: () => undefined },
    caughtUp,
    isLate: () => isLate,
    startVerdict: () => startVerdict,
    ...more,
  });
}

test('P4 a record without values excuses the content that the observer sees first, and no other after a restart', async () => {
  const { local } = await opened(temporaryFolder());
  admit('UPDATE', configMap(11), configMap(11, { data: { key: 'earlier' } }));
  const afterRestart = (object: JsonObject): Promise<string[]> => {
    const contents = new AcceptedContents(local, { context: () => context });
    const unkept = new UnkeptValues({ lacksValues: () => true, isConcerned: () => true }, contents);
    attribution = withCaughtUp(async () => true, contents, undefined, { unkept, body: async () => 'gone' });
    listed([object]);
    return check();
  };
  expect(await afterRestart(configMap(12))).toEqual([]);
  expect(await afterRestart(configMap(13))).toEqual([]);
  const bypassed = { data: { key: 'b' } };
  expect(await afterRestart(configMap(14, bypassed))).toEqual(['x no-record 14']);
  expect(await afterRestart(configMap(15, bypassed)), 'a restart repairs nothing').toEqual(['x no-record 15']);
});

describe('P4 an object that is gone after a long absence', () => {
  let known: KnownObjects;

  beforeEach(async () => {
    inventory = known = new KnownObjects((await opened(temporaryFolder())).local, exclusionsFor());
    attribution = withCaughtUp(async () => true);
  });

  /** A new process lists these, and finds none of the objects that the last one knew. */
  function afterAbsence(...objects: readonly JsonObject[]): Promise<string[]> {
    const gone = known.uids().flatMap((uid) => known.get(uid) ?? []);
    attribution = withCaughtUp(async () => true);
    listed(objects);
    for (const one of gone) attribution.missing(configMaps, { ...one, reportedAs: 1n }, 1_000n);
    return check();
  }

  test('is found by every process until it is reported', async () => {
    listed([configMap(9)]);
    expect(await afterAbsence()).toEqual(['x deleted 1']);
    expect(await afterAbsence()).toEqual(['x deleted 1']);
    attribution.reported(attribution.problems());
    expect(await afterAbsence()).toEqual([]);
  });

  test('is found although an admitted object has taken its name', async () => {
    listed([configMap(9)]);
    const successor = configMap(20, { metadata: { uid: 'another' } });
    admit('CREATE', successor, null);
    expect(await afterAbsence(successor)).toEqual(['x deleted 1']);
  });

  test('is not found if its deletion was admitted, or its owner is gone too', async () => {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'x', uid: 'uid of x' }];
    listed([configMap(9), configMap(9, { name: 'dependent', metadata: { ownerReferences } })]);
    admit('DELETE', null, configMap(9));
    expect(await afterAbsence()).toEqual([]);
    expect(known.uids()).toEqual([]);
  });

  test('is not looked for if the control plane may delete it', () => {
    const jobs = { group: 'batch', version: 'v1', resource: 'jobs', kind: 'Job', namespaced: true };
    const of = (uid: string, spec: JsonObject): JsonObject => ({
      metadata: { name: uid, namespace: 'prod', uid, resourceVersion: '9' },
      spec,
    });
    attribution.listed(jobs, [of('lasting', {}), of('expiring', { ttlSecondsAfterFinished: 1 })], 10n);
    attribution.listed(pods, [of('pod', {})], 10n);
    expect(known.uids()).toEqual(['lasting']);
  });
});

test('P4 an object that was accepted without a record stays accepted after a restart, until its content changes', async () => {
  const { local } = await opened(temporaryFolder());
  const afterRestart = (object: JsonObject): Promise<string[]> => {
    attribution = withCaughtUp(async () => true, new AcceptedContents(local, { context: () => context }));
    listed([object]);
    return check();
  };
  expect(await afterRestart(configMap(9))).toEqual([]);
  expect(await afterRestart(configMap(12))).toEqual([]);
  expect(await afterRestart(configMap(13, { data: { key: 'b' } }))).toEqual(['x no-record 13']);
  expect(await afterRestart(configMap(14))).toEqual(['x no-record 14']);
  accepted = 14n;
  expect(await afterRestart(configMap(15)), 'ratified').toEqual([]);
  expect(await afterRestart(configMap(15, { data: { key: 'a', newDefault: '' } })), 'same revision').toEqual([]);
});

test('P4 an object that was accepted without a record is found if it is written back after its deletion', async () => {
  const { local } = await opened(temporaryFolder());
  attribution = withCaughtUp(async () => true, new AcceptedContents(local, { context: () => context }));
  listed([configMap(9)], 10);
  admit('DELETE', null, configMap(9));
  changed(configMap(12), true);
  expect(await check()).toEqual([]);
  changed(configMap(13));
  expect(await check()).toEqual(['x no-record 13']);
});

test('P4 another status keeps the accepted intent, unless the object appears anew', async () => {
  const contents = new AcceptedContents((await opened(temporaryFolder())).local, { context: () => context });
  const versionAt = (revision: number, isNew = false) => {
    const object = { ...configMap(revision), status: { revision } };
    const seen = { previous: null, isNew, isDeleted: false, isOld: false, seenMs: 0 };
    return { ...seen, resourceVersion: BigInt(revision), objects: new Map([['v1', { resource: configMaps, object }]]) };
  };
  contents.save('uid', versionAt(9));
  expect(contents.matchesIntent('uid', versionAt(13))).toBe(true);
  expect(contents.matchesIntent('uid', versionAt(13, true))).toBe(false);
});

test('P4 an object that is older than the gate needs no record, but only when its namespace is first compared', async () => {
  const { local } = await opened(temporaryFolder());
  const [before, gate, time] = ['2020-01-01T00:00:00Z', '2021-01-01T00:00:00Z', '2022-01-01T00:00:00Z'];
  const old = (name: string, metadata: JsonObject = {}): JsonObject =>
    configMap(20, { name, metadata: { creationTimestamp: before, ...metadata } });
  const afterRestart = async (globs: readonly string[], ...objects: readonly JsonObject[]): Promise<string[]> => {
    const older = new OlderObjects(local, {
      gateSinceMs: () => Date.parse(gate),
      isFound: (uid) => uid === 'uid of found',
    });
    attribution = withCaughtUp(async () => true, new AcceptedContents(local, { context: () => context }), older);
    attribution.listed(configMaps, objects, 1_000n, globs);
    return (await check()).toSorted();
  };
  const running = old('running', { managedFields: [{ manager: 'operator', subresource: 'status', time }] });
  const edited = old('edited', { managedFields: [{ manager: 'kubectl', time }] });
  expect(
    await afterRestart(['prod'], running, edited, old('found'), old('newer', { creationTimestamp: time })),
  ).toEqual(['edited no-record 20', 'found no-record 20', 'newer no-record 20']);
  expect(await afterRestart(['prod', 'shop'], running, old('backdated'), old('web', { namespace: 'shop' }))).toEqual([
    'backdated no-record 20',
  ]);
});

describe('an object is equal to its admitted record (P4)', () => {
  test('a Service has the port that the server chose for an admitted change, and no other one', async () => {
    const services: ApiResource = { ...configMaps, resource: 'services', kind: 'Service' };
    const { request } = serviceUpdate(30_001) as { request: { object: JsonObject; oldObject: JsonObject } };
    const at = (object: JsonObject, resourceVersion: string): JsonObject => ({
      ...object,
      metadata: { ...(object['metadata'] as JsonObject), resourceVersion },
    });
    const [before, after] = [at(request.oldObject, '9'), at(request.object, '9')];
    records.unshift(attestRequest({ ...request, object: after, oldObject: before } as unknown as Json, context));
    attribution.listed(services, [before], 10n);
    attribution.changed(services, at(after, '12'), false, null);
    expect(await check()).toEqual([]);
    const ports = [{ port: 80, protocol: 'TCP', targetPort: 80, nodePort: 30_666 }];
    const forged = { ...after, spec: { ...(after['spec'] as JsonObject), ports } };
    attribution.changed(services, at(forged, '13'), false, null);
    expect(await check()).toEqual(['web other-content 13']);
  });

  test('a change that a ticket may have admitted without a quorum is found only when its record can no longer come', async () => {
    isLate = true;
    listed([configMap(9)]);
    changed(configMap(12, { data: { key: 'b' } }));
    expect(await check()).toEqual([]);
    expect(await check(60_000)).toEqual([]);
    isLate = false;
    expect(await check()).toEqual(['x no-record 12']);
  });

  test.each([
    { with: 'without receipts', isAny: false, found: ['x other-content 12'] },
    { with: 'with receipts', isAny: true, found: [] },
  ])('$with, a change whose record is before that of the creation: found $found', async ({ isAny, found }) => {
    mayBeLate = isAny;
    admit('UPDATE', configMap(11, { data: { key: 'b' } }), configMap(11));
    admit('CREATE', configMap(0), null);
    changed(configMap(12, { data: { key: 'b' } }));
    expect(await check()).toEqual(found);
  });

  test('a change that was admitted and then stored is accepted immediately', async () => {
    admit('CREATE', configMap(0, { metadata: { resourceVersion: '' } }), null);
    changed(configMap(11), false);
    expect(await check(0)).toEqual([]);
    expect(attribution.counts.compared).toBe(1);
  });

  test('an object without a record is found when the record had time to arrive, not before', async () => {
    changed(configMap(11), false);
    expect(await check(900)).toEqual([]);
    expect(await check(200)).toEqual(['x no-record 11']);
  });

  test('if the gate covers only some namespaces, nothing else is compared', async () => {
    namespaces = ['trial'];
    const nodes: ApiResource = { ...configMaps, resource: 'nodes', kind: 'Node', namespaced: false };
    listed([configMap(12)]);
    changed(configMap(13, { data: { key: 'b' } }));
    attribution.changed(nodes, { kind: 'Node', metadata: { name: 'n', uid: 'n', resourceVersion: '14' } }, false, null);
    const inside = { namespace: 'trial' };
    changed(configMap(15, { name: 'inside', metadata: inside }));
    expect(await check()).toEqual(['inside no-record 15']);
    expect(attribution.counts.followed).toBe(1);
  });

  test('an object that has not changed since it was accepted is not checked', async () => {
    listed([configMap(10), configMap(11, { name: 'y' })]);
    expect(await check()).toEqual(['y no-record 11']);
    accepted = 11n;
    expect(await check()).toEqual([]);
  });

  test.each<[string, ObjectFields]>([
    ['another value', { data: { key: 'b' } }],
    ['another key', { data: { key: 'a', more: '' } }],
    ['a label', { metadata: { labels: { a: 'b' } } }],
    ['a finalizer', { metadata: { finalizers: ['x/y'] } }],
  ])('%s than admitted is found', async (_what, other) => {
    admit('CREATE', configMap(0), null);
    changed(configMap(11, other), false);
    expect(await check()).toEqual(['x other-content 11']);
  });

  test('bookkeeping of the API server does not count as a difference', async () => {
    admit('CREATE', configMap(0), null);
    changed(configMap(11, { metadata: { generation: 3, managedFields: [], creationTimestamp: '2026-01-01T00:00:00Z' } }), false);
    expect(await check()).toEqual([]);
  }); // prettier-ignore

  test('a record of another object with the same name does not count', async () => {
    admit('CREATE', configMap(0, { metadata: { uid: 'another' } }), null);
    changed(configMap(11), false);
    expect(await check()).toEqual(['x no-record 11']);
  });

  test('an update is accepted on the version of its review; old content that is written again is not', async () => {
    admit('CREATE', configMap(0), null);
    changed(configMap(11), false);
    await check();
    admit('UPDATE', configMap(11, { data: { key: 'b' } }), configMap(11));
    changed(configMap(12, { data: { key: 'b' } }), false);
    expect(await check()).toEqual([]);
    changed(configMap(13), false);
    expect(await check()).toEqual(['x other-content 13']);
    // The next admitted change repairs it, and the earlier problem stays until it was reported.
    admit('UPDATE', configMap(13, { data: { key: 'c' } }), configMap(13));
    changed(configMap(14, { data: { key: 'c' } }), false);
    expect(await check()).toEqual(['x other-content 13']);
    attribution.reported(attribution.problems());
    expect(await check()).toEqual([]);
  });

  test('a dishonest node that sends no body for its attestation is found after a while', async () => {
    admit('CREATE', configMap(0), null);
    isShown = false;
    changed(configMap(11), false);
    expect(await check(19_000)).toEqual([]);
    expect(await check(2_000)).toEqual(['x content-withheld 11']);
  });

  test('an object that disappears without a record is found, until a vote accepts it', async () => {
    admit('CREATE', configMap(0), null);
    changed(configMap(11), false);
    await check();
    changed(configMap(12), true);
    expect(await check()).toEqual(['x deleted 12']);
    attribution.reported(attribution.problems());
    expect(await check()).toEqual(['x deleted 12']);
    accepted = 12n;
    expect(await check()).toEqual([]);
  });

  test('a recorded deletion is accepted, and so is that of an object with an owner', async () => {
    admit('CREATE', configMap(0), null);
    admit('DELETE', null, configMap(11));
    listed([configMap(9, { name: 'owned', metadata: { ownerReferences: [{ uid: 'u' }] } })]);
    changed(configMap(11), false);
    changed(configMap(12), true);
    await check();
    listed([]);
    expect(await check()).toEqual([]);
  });

  test('a write of the control plane with an exclusion is accepted, the use of its name elsewhere is not', async () => {
    listed([configMap(11, { name: 'kube-root-ca.crt' }), configMap(12, { name: 'kube-root-ca' })]);
    expect(await check()).toEqual(['kube-root-ca no-record 12']);
  });

  test('after an absence, all changes in the meantime are compared with the log', async () => {
    admit('CREATE', configMap(0), null);
    admit('UPDATE', configMap(11, { data: { key: 'b' } }), configMap(11));
    listed([configMap(20, { data: { key: 'b' } }), configMap(21, { name: 'a' }), configMap(22, { name: 'b' })]);
    expect(await check()).toEqual(['a no-record 21', 'b no-record 22']);
    expect([...attribution.problemVersions().values()].at(-1)).toBe(22n);
    expect(attribution.counts.compared).toBe(3);
  });
});

describe('an honest cluster causes no finding, however slow its parts are (P4)', () => {
  test('an observer that is behind the log waits for it', async () => {
    isCaughtUp = false;
    changed(configMap(11));
    expect(await check(600_000)).toEqual([]);
    expect(attribution.hasJudged(nowMs)).toBe(false);
    // Now this node executes the block that admitted it.
    admit('CREATE', configMap(0), null);
    isCaughtUp = true;
    expect(await check()).toEqual([]);
    expect(attribution.hasJudged(nowMs)).toBe(true);
  });

  test('objects that were seen after the request for the end of the log wait for the next answer', async () => {
    let answer: (isDone: boolean) => void = () => undefined;
    attribution = withCaughtUp(() => new Promise((resolve) => (answer = resolve)));
    changed(configMap(11));
    await check();
    changed(configMap(12, { name: 'y' }));
    answer(true);
    expect(await check(2_000)).toEqual(['x no-record 11']);
    answer(true);
    expect(await check(0)).toEqual(['x no-record 11', 'y no-record 12']);
  });

  test('a permanent error is reported, and does not stop the comparison of other objects', async () => {
    admit('CREATE', configMap(0), null);
    changed(configMap(11));
    changed(configMap(12, { name: 'y' }));
    held = Promise.reject(new ChainError('CLUSTER_REQUEST', { path: '/', reason: 'no answer' }));
    await check();
    expect([attribution.defect, await check()]).toEqual(['', ['y no-record 12']]);
    held = Promise.reject(new TypeError('x is not a function'));
    await check();
    expect([attribution.defect, attribution.hasJudged(nowMs)]).toEqual(['x is not a function', false]);
    expect(attribution.oldestWaiting).toBe(11n);
    held = undefined;
    await check();
    expect([attribution.defect, attribution.hasJudged(nowMs)]).toEqual(['', true]);
    expect(attribution.oldestWaiting).toBeUndefined();
  });

  test('it forgets a resource that is not watched any more', async () => {
    changed(configMap(11));
    expect(await check()).toEqual(['x no-record 11']);
    expect([attribution.hasProblem(configMaps), attribution.hasProblem(pods)]).toEqual([true, false]);
    // A vote accepts it.
    accepted = 11n;
    expect(attribution.hasProblem(configMaps)).toBe(false);
    changed(configMap(13, { name: 'y' }));
    const judging = attribution.evaluate();
    attribution.stopped(configMaps);
    await judging;
    expect([attribution.counts.followed, attribution.hasJudged(nowMs), await check()]).toEqual([0, true, []]);
  });

  test('records that arrive while an object is being judged were not checked', async () => {
    let answer: (isDone: boolean) => void = () => undefined;
    attribution = withCaughtUp(() => new Promise((resolve) => (answer = resolve)));
    admit('CREATE', configMap(0), null);
    changed(configMap(11, { data: { key: 'b' } }));
    expect(await check()).toEqual([]);
    // While the body of the known record is being fetched, the node executes newer blocks, and the log has another record.
    const shown = Promise.withResolvers<void>();
    held = shown.promise;
    const judging = attribution.evaluate();
    await new Promise(setImmediate);
    admit('CREATE', configMap(0, { data: { key: 'b' } }), null);
    answer(true);
    await new Promise(setImmediate);
    shown.resolve();
    await judging;
    expect(await check(0)).toEqual([]);
    expect(attribution.counts.compared).toBe(1);
  });

  test('it has judged the current state when everything from a list is judged, whatever arrives in the meantime', async () => {
    isCaughtUp = false;
    listed([configMap(11)]);
    const askedMs = nowMs;
    expect(await check(3_000)).toEqual([]);
    expect([attribution.isComplete, attribution.hasJudged(0)]).toEqual([false, false]);
    isCaughtUp = true;
    expect(await check()).toEqual(['x no-record 11']);
    changed(configMap(12, { name: 'y' }));
    await check(100);
    expect([attribution.isComplete, attribution.hasJudged(askedMs), attribution.hasJudged(nowMs)]).toEqual([true, true, false]);
  }); // prettier-ignore

  test('an object named by others is reached when it would have been found here too', async () => {
    const named = { group: '', resource: 'configmaps', namespace: 'prod', name: 'x', uid: 'uid of x', resourceVersion: '12', reason: 'no-record' } as const;
    expect(attribution.hasReached(named)).toBe(true);
    attribution.willWatch(configMaps);
    expect(attribution.hasReached(named)).toBe(false);
    // An invalid value from a dishonest node must not stop anybody.
    for (const resourceVersion of ['', 'x', '-1', '1e9', '0x10'])
      expect(attribution.hasReached({ ...named, resourceVersion })).toBe(true);
    listed([], 11);
    expect(attribution.hasReached(named)).toBe(false);
    attribution.interrupted(configMaps);
    expect(attribution.hasReached(named)).toBe(false);
    listed([configMap(12)], 12);
    expect(attribution.hasReached(named)).toBe(false);
    expect(await check()).toEqual(['x no-record 12']);
    expect(attribution.hasReached(named)).toBe(true);
  }); // prettier-ignore

  test('a hundred writes of its status during the request for a body hide no change of the object', async () => {
    admit('CREATE', configMap(0), null);
    isShown = false;
    changed(configMap(11), false, 'a');
    for (let version = 12; version < 112; version += 1) changed(configMap(version), false, 'a');
    expect(await check(10_000)).toEqual([]);
    isShown = true;
    admit('UPDATE', configMap(111, { data: { key: 'b' } }), configMap(111));
    changed(configMap(112, { data: { key: 'b' } }), false, 'b');
    expect(await check()).toEqual([]);
    // But a change that is written and reverted within that time is found.
    changed(configMap(113), false, 'a');
    changed(configMap(114, { data: { key: 'b' } }), false, 'b');
    expect(await check()).toEqual(['x other-content 113', 'x other-content 114']);
  });

  test('if too many changes wait, the object is judged as after an absence', async () => {
    admit('CREATE', configMap(0), null);
    isCaughtUp = false;
    for (let version = 11; version < 211; version += 1) {
      changed(configMap(version, { data: { key: String(version) } }), false, String(version));
      admit('UPDATE', configMap(version, { data: { key: String(version + 1) } }), configMap(version, { data: { key: String(version) } }));
    }
    isCaughtUp = true;
    expect(await check()).toEqual([]);
  }); // prettier-ignore

  test('a list that is older than an event does not make its object disappear', async () => {
    admit('CREATE', configMap(0), null);
    changed(configMap(50));
    listed([], 40);
    expect(await check()).toEqual([]);
    listed([], 60);
    expect(await check()).toEqual(['x deleted 50']);
  });

  test('it waits for a served version that is read later than another one, but not for an unreadable one', async () => {
    const beta = { ...configMaps, version: 'v1beta1' };
    attribution.willWatch(configMaps);
    attribution.willWatch(beta);
    admit('CREATE', configMap(0), null);
    const shown = { ...configMap(11), apiVersion: 'v1beta1' };
    attribution.changed(beta, shown, false, null);
    expect(await check(60_000)).toEqual([]);
    listed([configMap(11)], 12);
    expect(await check()).toEqual([]);
    expect(attribution.counts).toMatchObject({ compared: 1, uncompared: 0 });
    changed(configMap(13, { name: 'smuggled' }));
    expect(await check()).toEqual([]);
    attribution.interrupted(beta);
    expect(await check()).toEqual(['smuggled no-record 13']);
  });

  test('P4: a deletion that only a list shows is found, although another served version was listed earlier', async () => {
    const beta = { ...configMaps, version: 'v1beta1' };
    admit('CREATE', configMap(0), null);
    listed([configMap(11)], 12);
    attribution.listed(beta, [{ ...configMap(11), apiVersion: 'v1beta1' }], 12n);
    expect(await check()).toEqual([]);
    listed([], 60);
    attribution.listed(beta, [], 59n);
    expect(await check()).toEqual([]);
    expect(await check(15_000)).toEqual(['x deleted 11']);
    expect(attribution.isComplete).toBe(true);
  });

  test('P4: an edit that one served version shows is found, although the list of another one already lacks the object', async () => {
    admit('CREATE', configMap(0), null);
    listed([configMap(11)], 12);
    expect(await check()).toEqual([]);
    const edited = (version: number) => configMap(version, { data: { key: 'b' } });
    admit('DELETE', null, edited(30));
    attribution.listed({ ...configMaps, version: 'v1beta1' }, [], 60n);
    changed(edited(30));
    changed(edited(40), true);
    expect(await check(20_000)).toEqual(['x other-content 30']);
    expect(attribution.counts.followed).toBe(0);
  });

  test.each(['before', 'after'])(
    'P4: a deleted object is found if it is written back %s its deletion is judged',
    async (when) => {
      admit('CREATE', configMap(0), null);
      changed(configMap(11), false, 'a');
      expect(await check()).toEqual([]);
      admit('DELETE', null, configMap(11));
      changed(configMap(12), true, 'a');
      if (when === 'after') await check();
      changed(configMap(13), false, 'a');
      await check();
      expect(await check()).toEqual(['x no-record 13']);
    },
  );

  test('P4: so is one that is written back as the removal of its last finalizer left it', async () => {
    const ending = (version: number, more = {}) =>
      configMap(version, { metadata: { deletionTimestamp: '2020-01-01T00:00:00Z', ...more } });
    admit('DELETE', null, configMap(11));
    admit('UPDATE', ending(12), ending(12, { finalizers: ['example.com/hold'] }));
    changed(ending(14));
    expect(await check()).toEqual(['x no-record 14']);
  });

  test('a lagging served version that shows a deleted object again causes no finding', async () => {
    admit('CREATE', configMap(0), null);
    changed(configMap(11));
    // This one was never stored.
    admit('DELETE', null, configMap(11));
    admit('DELETE', null, configMap(12));
    attribution.listed({ ...configMaps, version: 'v1beta1' }, [], 60n);
    expect([await check(20_000), attribution.counts.followed]).toEqual([[], 0]);
    changed(configMap(12));
    changed(configMap(13), true);
    expect([await check(), attribution.counts.followed]).toEqual([[], 0]);
  });

  test("a controller's write beside an admitted change during an absence is accepted", async () => {
    const deployment = (resourceVersion: number, image: string, revision?: string): JsonObject => ({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace: 'prod', uid: 'u', resourceVersion: String(resourceVersion), ...(revision === undefined ? {} : { annotations: { 'deployment.kubernetes.io/revision': revision } }) },
      spec: { image },
    }); // prettier-ignore
    const admitted = (object: JsonObject, oldObject: JsonObject | null): void => {
      records.unshift(attestRequest({ uid: `review-${records.length}`, kind: { group: 'apps', version: 'v1', kind: 'Deployment' }, resource: { group: 'apps', version: 'v1', resource: 'deployments' }, name: 'web', namespace: 'prod', operation: oldObject === null ? 'CREATE' : 'UPDATE', userInfo: { username: 'alice', groups: [] }, object, oldObject, dryRun: false, options: null }, context));
    }; // prettier-ignore
    admitted(deployment(0, 'a'), null);
    attribution.changed(deployments, deployment(11, 'a'), false, null);
    await check();
    admitted(deployment(12, 'b'), deployment(12, 'a'));
    attribution.listed(deployments, [deployment(15, 'b', '2')], 20n);
    expect(await check()).toEqual([]);
    attribution.listed(deployments, [deployment(25, 'c', '2')], 30n);
    expect(await check()).toEqual(['web other-content 25']);
  });

  test('the instances of a deleted kind disappear with it', async () => {
    const widgets = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true };
    const widget = { ...configMap(9, { name: 'w' }), apiVersion: 'example.com/v1', kind: 'Widget' };
    attribution.listed(widgets, [widget], 9n);
    await check();
    attribution.listed(widgets, [], 20n);
    expect(await check()).toEqual(['w deleted 9']);
    admit('DELETE', null, configMap(12, { name: 'widgets.example.com' }));
    attribution.listed(
      widgets,
      [{ ...configMap(8, { name: 'v' }), apiVersion: 'example.com/v1', kind: 'Widget' }],
      25n,
    );
    await check();
    attribution.listed(widgets, [], 30n);
    expect(await check()).toEqual(['w deleted 9']);
  });
});

describe('objects of controllers lead back to an admitted change (P4)', () => {
  const made = ({ kind }: ApiResource, name: string, version: number, owner?: { kind: string; name: string; uid?: string }): JsonObject => ({
    apiVersion: kind === 'Pod' ? 'v1' : 'apps/v1',
    kind,
    metadata: {
      name,
      namespace: 'prod',
      uid: `uid of ${name}`,
      resourceVersion: String(version),
      ...(owner === undefined ? {} : { ownerReferences: [{ apiVersion: 'apps/v1', controller: true, uid: `uid of ${owner.name}`, ...owner }] }),
    },
    spec: kind === 'Pod' ? { containers: [{ name: 'c', image: 'i' }] } : { replicas: 1, template: { spec: { containers: [{ name: 'c', image: 'i' }] } } },
  }); // prettier-ignore
  const rs = { kind: 'ReplicaSet', name: 'rs' };
  const saw = (resource: ApiResource, object: JsonObject): void => attribution.changed(resource, object, false, null);

  test('a pod of a ReplicaSet of a recorded Deployment does, whether these are watched or not', async () => {
    admit('CREATE', made(deployments, 'web', 0), null);
    live = [made(replicaSets, 'rs', 12, { kind: 'Deployment', name: 'web' })];
    saw(pods, made(pods, 'pod', 13, rs));
    expect(await check()).toEqual([]);
    saw(replicaSets, made(replicaSets, 'rs', 12, { kind: 'Deployment', name: 'web' }));
    live = [];
    saw(pods, made(pods, 'pod-2', 14, rs));
    expect(await check()).toEqual([]);
    // Its ReplicaSet is judged in the same round.
    await check();
    expect(attribution.counts.compared).toBe(3);
  });

  test('a pod whose ReplicaSet was deleted since then does too', async () => {
    admit('CREATE', made(deployments, 'web', 0), null);
    saw(replicaSets, made(replicaSets, 'rs', 12, { kind: 'Deployment', name: 'web' }));
    await check();
    attribution.changed(replicaSets, made(replicaSets, 'rs', 13, { kind: 'Deployment', name: 'web' }), true, null);
    await check();
    saw(pods, made(pods, 'pod', 14, rs));
    expect(await check()).toEqual([]);
  });

  test('the controller of a ReplicaSet may scale it, but not change what runs in its pods', async () => {
    admit('CREATE', made(deployments, 'web', 0), null);
    const set = (version: number, replicas: number, image: string): JsonObject => ({
      ...made(replicaSets, 'rs', version, { kind: 'Deployment', name: 'web' }),
      spec: { replicas, template: { spec: { containers: [{ name: 'c', image }] } } },
    });
    saw(replicaSets, set(12, 1, 'i'));
    await check();
    saw(replicaSets, set(13, 2, 'i'));
    expect(await check(20_000)).toEqual([]);
    saw(replicaSets, set(14, 2, 'other'));
    await check(20_000);
    expect(await check(20_000)).toEqual([expect.stringMatching(/^rs \S+ 14$/)]);
  });

  test('a pod whose ReplicaSet has no admitted Deployment does not', async () => {
    live = [made(replicaSets, 'rs', 12, { kind: 'Deployment', name: 'web' }), made(deployments, 'web', 11)];
    saw(pods, made(pods, 'pod', 13, rs));
    expect(await check()).toEqual(['pod unjustified 13']);
  });

  test('a pod that names a controller that never existed is found after a while', async () => {
    saw(pods, made(pods, 'pod', 13, { ...rs, uid: 'invented' }));
    live = [made(replicaSets, 'rs', 12)];
    expect(await check(10_000)).toEqual([]);
    expect(await check(10_000)).toEqual(['pod unjustified 13']);
  });

  test('an object given to a controller that never existed is found, even if it is deleted immediately; an adopted one is not', async () => {
    const bare = (name: string, version: number) => made(pods, name, version);
    attribution.listed(pods, [bare('lost', 8), bare('found', 9)], 10n);
    live = [made(replicaSets, 'rs', 9)];
    await check();
    saw(pods, made(pods, 'found', 12, rs));
    saw(pods, made(pods, 'lost', 13, { ...rs, uid: 'invented' }));
    attribution.changed(pods, made(pods, 'lost', 14, { ...rs, uid: 'invented' }), true, null);
    expect(await check(10_000)).toEqual([]);
    expect(await check(10_000)).toEqual(['lost unjustified 13']);
  }); // prettier-ignore

  test('objects from before the first expected hook are accepted as origin', async () => {
    live = [made(replicaSets, 'rs', 9)];
    saw(pods, made(pods, 'pod', 13, rs));
    expect(await check()).toEqual([]);
  });

  const podOf = (spec: JsonObject, name = 'pod', version = 13, owner = rs): JsonObject => ({
    ...made(pods, name, version, owner),
    spec,
  });
  const container = { name: 'c', image: 'i' };
  const root = { securityContext: { privileged: true } };
  const [hostPath, mount] = [
    { name: 'h', hostPath: { path: '/' } },
    { name: 'h', mountPath: '/h' },
  ];

  test.each<[string, JsonObject]>([
    ['another image', { containers: [{ ...container, image: 'evil' }] }],
    ['another command', { containers: [{ ...container, command: ['sh'] }] }],
    ['more rights', { containers: [{ ...container, ...root }] }],
    ['one container more', { containers: [container, { name: 'd', image: 'i' }] }],
    ['an init container', { containers: [container], initContainers: [{ name: 'd', image: 'i' }] }],
    ['the network of its node', { containers: [container], hostNetwork: true }],
    ['a folder of its node', { containers: [{ ...container, volumeMounts: [mount] }], volumes: [hostPath] }],
    ['a volume that is only called like that of a token', { containers: [container], volumes: [{ name: 'kube-api-access-bcdfg', hostPath: { path: '/' } }] }],
    ['another service account', { containers: [container], serviceAccountName: 'root' }],
  ])('a pod that names an approved ReplicaSet, but has %s, is found', async (_what, spec) => {
    live = [made(replicaSets, 'rs', 9)];
    saw(pods, podOf(spec));
    expect(await check()).toEqual(['pod unjustified 13']);
  }); // prettier-ignore

  test('fields from plugins of the API server and the scheduler are not a difference', async () => {
    live = [made(replicaSets, 'rs', 9)];
    const sources = [
      { serviceAccountToken: { expirationSeconds: 3_607, path: 'token' } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      { downwardAPI: { items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }] } },
    ];
    const token = { name: 'kube-api-access-bcdfg', projected: { sources, defaultMode: 420 } };
    const tokenMount = { name: token.name, readOnly: true, mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' };
    const resources = { requests: { cpu: '1' } };
    const more = { nodeName: 'n', priority: 0, tolerations: [{ key: 'k' }], serviceAccountName: 'default', volumes: [token] };
    saw(pods, podOf({ containers: [{ ...container, resources, imagePullPolicy: 'Always', volumeMounts: [tokenMount] }], ...more }));
    expect(await check()).toEqual([]);
    expect(attribution.counts.compared).toBe(1);
  }); // prettier-ignore

  test('a pod that a mutator excuses is not found', async () => {
    live = [made(replicaSets, 'rs', 9)];
    isExcused = true;
    saw(pods, podOf({ containers: [container, { name: 'proxy', image: 'p' }] }));
    expect(await check()).toEqual([]);
  });

  test('P4 an admitted label does not repair a pod that runs another image, also after a restart', async () => {
    live = [made(replicaSets, 'rs', 9)];
    const wrong = podOf({ containers: [{ ...container, image: 'evil' }] });
    const labelled = {
      ...wrong,
      metadata: { ...(wrong['metadata'] as JsonObject), resourceVersion: '14', labels: { a: 'b' } },
    };
    saw(pods, wrong);
    await check();
    unexcusedAt = 13n;
    records.unshift(attestRequest(requestOf(pods, 'UPDATE', labelled, wrong), context));
    saw(pods, labelled);
    await check();
    attribution.reported(attribution.problems());
    expect(await check()).toEqual(['pod unjustified 13']);
    attribution = withCaughtUp(async () => true);
    attribution.listed(pods, [labelled], 20n);
    expect(await check()).toEqual(['pod unjustified 14']);
  });

  test('a ReplicaSet with a template that its Deployment never had is found', async () => {
    const owner = { kind: 'Deployment', name: 'web' };
    const withImage = (object: JsonObject, image: string): JsonObject => ({
      ...object,
      spec: { replicas: 1, template: { spec: { containers: [{ name: 'c', image }] } } },
    });
    const web = (version: number, image: string) => withImage(made(deployments, 'web', version), image);
    live = [web(11, 'first')];
    admit('CREATE', web(0, 'first'), null);
    saw(deployments, web(11, 'first'));
    await check();
    admit('UPDATE', web(12, 'second'), web(11, 'first'));
    saw(replicaSets, withImage(made(replicaSets, 'rs-2', 13, owner), 'second'));
    expect(await check()).toEqual([]);
    saw(replicaSets, withImage(made(replicaSets, 'rs-3', 14, owner), 'evil'));
    expect(await check()).toEqual(['rs-3 unjustified 14']);
  });

  test('a write to a Deployment from before its policy, which has no values, excuses no new ReplicaSet', async () => {
    attribution = withCaughtUp(async () => true, undefined, undefined, {
      body: async () => 'gone',
      isConcerned: () => true,
    });
    const withImage = (object: JsonObject, image: string): JsonObject => ({
      ...object,
      spec: { template: { spec: { containers: [{ name: 'c', image }] } } },
    });
    live = [withImage(made(deployments, 'web', 11), 'first')];
    admit('CREATE', withImage(made(deployments, 'web', 0), 'first'), null);
    const forged = withImage(made(replicaSets, 'rs-2', 13, { kind: 'Deployment', name: 'web' }), 'evil');
    saw(replicaSets, forged);
    expect(await check()).toEqual(['rs-2 unjustified 13']);
  });

  test('missing data about a Deployment causes no finding', async () => {
    const owner = { kind: 'Deployment', name: 'web' };
    const evil = { template: { spec: { containers: [{ name: 'c', image: 'old' }] } } };
    live = [made(deployments, 'web', 20)];
    admit('UPDATE', made(deployments, 'web', 20), made(deployments, 'web', 11));
    isShown = false;
    saw(replicaSets, { ...made(replicaSets, 'rs-2', 13, owner), spec: evil });
    expect(await check()).toEqual([]);
  });

  test('a name with permission to change a pod still cannot change what runs in it', async () => {
    live = [made(replicaSets, 'rs', 9)];
    saw(pods, made(pods, 'pod', 13, rs));
    await check();
    const other = made(pods, 'pod', 14, rs);
    saw(pods, { ...other, spec: { containers: [{ name: 'c', image: 'another' }] } });
    expect(await check()).toEqual(['pod no-record 14']);
  });
});

describe('P4 a deletion in the name of the garbage collector', () => {
  const owner = configMap(11, { name: 'owner' });
  const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: 'uid of owner' };
  const owned = (version: number, metadata: JsonObject = {}): JsonObject =>
    configMap(version, { metadata: { ownerReferences: [reference], ...metadata } });
  const ending = { deletionTimestamp: '2026-01-01T00:00:00Z' };
  const withOwner = (metadata: JsonObject): JsonObject => configMap(12, { name: 'owner', metadata });

  test('is found if the owner still exists', async () => {
    live = [owner];
    listed([owned(9)], 10);
    changed(owned(12), true);
    expect(await check()).toEqual(['x deleted 12']);
  });

  test.each<[string, JsonObject[]]>([
    ['is gone', []],
    ['is being deleted', [withOwner(ending)]],
    ['is another one of its name', [withOwner({ uid: 'of a new one' })]],
  ])('is accepted if its owner %s', async (_what, there) => {
    live = there;
    listed([owned(9)], 10);
    changed(owned(12), true);
    expect(await check()).toEqual([]);
  });

  test('is accepted if the deletion was admitted, or had begun before any hook was expected', async () => {
    live = [owner];
    admit('DELETE', null, owned(9));
    listed([owned(9), owned(8, { name: 'y', uid: 'uid of y', ...ending })], 10);
    changed(owned(12), true);
    changed(owned(13, { name: 'y', uid: 'uid of y', ...ending }), true);
    expect(await check()).toEqual([]);
  });
});

describe('a write that is exempted for operators', () => {
  const volumes: OperatorWrites = { user: 'csi', operations: ['CREATE', 'UPDATE'], group: '', resources: ['pods'], namespaces: ['prod'], reason: 'r' };
  const pod = (resourceVersion: number, image: string): JsonObject => ({
    apiVersion: 'v1', kind: 'Pod',
    metadata: { name: 'share', namespace: 'prod', uid: 'u', resourceVersion: String(resourceVersion), ownerReferences: [{ apiVersion: 'x.io/v1', kind: 'Volume', name: 'v', uid: 'v', controller: true }] },
    spec: { containers: [{ name: 'share', image }] },
  });
  const plant = async (): Promise<string[]> => {
    attribution.changed(pods, pod(12, 'one'), false, null);
    await check();
    attribution.changed(pods, pod(13, 'two'), false, null);
    await check(20_000);
    return check();
  };

  test('is not a finding, whatever its origin, while its record waits in a spool', async () => {
    operators = [volumes];
    expect(await plant()).toEqual([]);
  });

  test.each([[2, 'one', 0], [2, 'two', 1]])('`scale` explains %i replicas, and with the image %s leaves %i findings', async (replicas, image, found) => {
    operators = [{ ...volumes, group: 'apps', resources: ['deployments/scale'] }];
    const version = (resourceVersion: string, spec: JsonObject): JsonObject => ({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'worker', namespace: 'prod', uid: 'w', resourceVersion }, spec });
    attribution.listed(deployments, [version('5', { replicas: 0, template: { image: 'one' } })], 10n);
    await check();
    attribution.changed(deployments, version('12', { replicas, template: { image } }), false, null);
    await check(20_000);
    expect(await check()).toHaveLength(found);
  });

  test.each<[string, Partial<OperatorWrites>]>([
    ['nothing was', {}],
    ['it was in another namespace', { namespaces: ['storage'] }],
    ['it was for owned objects, and the owner does not exist', { ownerKinds: ['Volume'] }],
    ['it was not to change it', { operations: ['CREATE'] }],
  ])('is found if %s', async (what, change) => {
    operators = what.startsWith('nothing') ? [] : [{ ...volumes, ...change }];
    expect(await plant()).not.toEqual([]);
  });
}); // prettier-ignore

test.each([
  [['CREATE', 'UPDATE', 'DELETE'], []],
  [['UPDATE', 'DELETE'], ['x no-record 20']],
  [['CREATE', 'DELETE'], ['x no-record 21']],
  [['CREATE', 'UPDATE'], ['x deleted 23']],
])('P4 if %j are open and ungoverned, a life without records gives %j', async (operations, expected) => {
  freeOperations = operations;
  const data = { key: 'b' };
  const metadata = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 30 };
  changed(configMap(20));
  changed(configMap(21, { data }));
  changed(configMap(22, { data, metadata }));
  changed(configMap(23, { data, metadata }), true);
  expect(await check()).toEqual(expected);
});

describe('P4 a built-in role without a record', () => {
  const roles: ApiResource = {
    group: 'rbac.authorization.k8s.io',
    version: 'v1',
    resource: 'clusterroles',
    kind: 'ClusterRole',
    namespaced: false,
  };
  const role = (resourceVersion: string, ...verbs: string[]): JsonObject => ({
    metadata: {
      name: 'system:node',
      uid: 'role',
      resourceVersion,
      labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' },
    },
    rules: verbs.map((verb) => ({ verbs: [verb] })),
  });

  test.each([
    ['explained', []],
    ['pending', []],
    ['unexplained', ['system:node no-record 12']],
  ] as const)('that changed while the observer was down, %s by a start: found %j', async (verdict, found) => {
    startVerdict = verdict;
    attribution.listed(roles, [role('12', 'get', '*')], 12n);
    expect(await check()).toEqual(found);
  });

  test('may gain a rule during a start, but not lose one', async () => {
    startVerdict = 'explained';
    attribution.listed(roles, [role('9', 'get')], 10n);
    attribution.changed(roles, role('12', 'get', 'list'), false, null);
    expect(await check()).toEqual([]);
    attribution.changed(roles, role('13', 'list'), false, null);
    expect(await check()).toEqual(['system:node no-record 13']);
  });
});

test('an upgrade to Kubernetes 1.34, which drops the null timestamps of templates, changes no object', async () => {
  const web = (resourceVersion: string, template: JsonObject, revision = '1'): JsonObject => ({
    metadata: {
      name: 'web',
      namespace: 'prod',
      uid: 'web',
      resourceVersion,
      annotations: { 'deployment.kubernetes.io/revision': revision },
    },
    spec: { template: { metadata: template } },
  });
  attribution.listed(deployments, [web('9', { creationTimestamp: null })], 10n);
  attribution.changed(deployments, web('11', {}), false, null);
  // During the rollout, API servers of both versions answer.
  attribution.changed(deployments, web('12', { creationTimestamp: null }, '2'), false, null);
  expect(await check()).toEqual([]);
  attribution.changed(deployments, web('13', { creationTimestamp: '2026-01-01T00:00:00Z' }, '2'), false, null);
  expect(await check()).toEqual(['web no-record 13']);
});

test("a controller's write after a move to server-side apply is no finding", async () => {
  const revision = 'deployment.kubernetes.io/revision';
  const web = (resourceVersion: string, annotations: JsonObject): JsonObject => ({
    metadata: { name: 'web', namespace: 'prod', uid: 'web', resourceVersion, annotations },
  });
  const lastApplied = { 'kubectl.kubernetes.io/last-applied-configuration': '{}' };
  attribution.listed(deployments, [web('9', { [revision]: '1', ...lastApplied })], 10n);
  attribution.changed(deployments, web('11', { [revision]: '2', ...lastApplied }), false, 'second');
  attribution.changed(deployments, web('12', { [revision]: '2' }), false, 'second');
  attribution.changed(deployments, web('13', { [revision]: '3' }), false, 'third');
  expect(await check()).toEqual([]);
  attribution.changed(deployments, web('14', { [revision]: '4', other: 'x' }), false, 'fourth');
  expect(await check()).toEqual(['web no-record 14']);
});

test('P4 an object is found although each round of comparisons lasts until the next is asked for', async () => {
  listed([]);
  admit('CREATE', configMap(1_001), null);
  changed(configMap(1_001, { data: { key: 'other' } }));
  let calls = 0;
  onBody = () => void (++calls < 50 && attribution.evaluate());
  expect(await check()).toEqual(['x other-content 1001']);
  expect(calls).toBeLessThan(50);
});

test('a long round of comparisons does not block the event loop, and judges every object', async () => {
  const objects = Array.from({ length: 200 }, (_, i) => configMap(1_001 + i, { name: `map-${i}` }));
  listed([]);
  for (const object of objects) {
    admit('CREATE', object, null);
    changed(object);
  }
  onBody = () => void (nowMs += 1);
  const atNextTurn = new Promise(setImmediate).then(() => attribution.counts.compared);
  expect(await check()).toEqual([]);
  expect(await atNextTurn).toBeLessThan(50);
  expect(attribution.counts.compared).toBe(200);
});

test.each([
  ['its resource is no longer watched', () => attribution.stopped(configMaps)],
  ['the observer has stopped', () => attribution.close()],
])('a round stores nothing about an object after %s', async (_when, interrupt) => {
  const { local } = await opened(temporaryFolder());
  attribution = withCaughtUp(async () => true, new AcceptedContents(local, { context: () => context }));
  listed(Array.from({ length: 100 }, (_, i) => configMap(9, { name: `map-${i}` })));
  const round = attribution.evaluate();
  interrupt();
  await round;
  expect(local.text('accepted/uid of map-0')).toBeDefined();
  expect(local.text('accepted/uid of map-99')).toBeUndefined();
});

test('P4 an object is found again if its watch stopped while a later version was being accepted', async () => {
  const { local } = await opened(temporaryFolder());
  attribution = withCaughtUp(async () => true, new AcceptedContents(local, { context: () => context }));
  listed([]);
  changed(configMap(1_001));
  expect(await check()).toEqual(['x no-record 1001']);

  freeOperations = ['UPDATE'];
  const updated = configMap(1_002, { data: { key: 'b' } });
  // Seen before the last catch-up, so that one round decides.
  nowMs -= 1;
  changed(updated);
  nowMs += 2_500;
  const round = attribution.evaluate();
  attribution.stopped(configMaps);
  await round;

  attribution = withCaughtUp(async () => true, new AcceptedContents(local, { context: () => context }));
  listed([updated], 1_002);
  expect(await check()).toEqual(['x no-record 1002']);
});

describe('P4: with a watch for each namespace', () => {
  beforeEach(async () => {
    attribution.listed(configMaps, [configMap(5)], 10n, ['prod'], 'prod');
    await check();
  });

  test.each(['dev', ''])('the list of the scope "%s" deletes nothing in another', async (scope) => {
    attribution.listed(configMaps, [], 20n, ['*'], scope);
    attribution.readTo(configMaps, 20n, 'prod');
    expect(await check()).toEqual([]);
    attribution.listed(configMaps, [], 20n, ['prod'], 'prod');
    expect(await check()).toEqual(['x deleted 5']);
  });

  test('a quiet namespace delays no finding in another, and its end hides none', async () => {
    attribution.willWatch(configMaps, 'dev');
    changed(configMap(11, { data: { key: 'b' } }));
    expect(['prod', 'dev'].map((scope) => attribution.isReported(configMaps, scope))).toEqual([false, true]);
    expect(await check()).toEqual(['x no-record 11']);
    expect(['prod', 'dev'].map((scope) => attribution.hasProblem(configMaps, scope))).toEqual([true, false]);
    attribution.stopped(configMaps, 'dev');
    expect(attribution.counts.followed).toBe(1);
  });

  test('a busy namespace does not count as progress in another', () => {
    const named = { group: '', resource: 'configmaps', namespace: 'prod', name: 'y', uid: 'y', resourceVersion: '15' };
    attribution.listed(configMaps, [], 20n, ['dev'], 'dev');
    expect(attribution.hasReached(named)).toBe(false);
  });
});
