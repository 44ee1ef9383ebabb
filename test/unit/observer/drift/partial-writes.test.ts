import { beforeEach, describe, expect, test } from 'vitest';
import {
  attestRequest,
  deriveClusterKeys,
  exclusionsFor,
  textAt,
  type AttestContext,
  type AttestedChange,
} from '../../../../src/change/index.ts';
import { Attribution } from '../../../../src/observer/drift/attribution.ts';
import { opened, temporaryFolder } from '../../db/fixture.ts';
import { AcceptedContents } from '../../../../src/observer/drift/accepted-contents.ts';
import { Bypasses } from '../../../../src/observer/drift/bypasses.ts';
import type { ObjectName } from '../../../../src/observer/drift/tracked-object.ts';
import type { NodeDatabase } from '../../../../src/db/index.ts';
import { objectPairOf, requestOf } from '../../../../src/observer/watch/normalised-object.ts';
import type { ObservedDeps } from '../../../../src/observer/drift/observed-only.ts';
import type { RecheckDeps } from '../../../../src/observer/drift/recheck.ts';
import { ControllerWriteCheck } from '../../../../src/kube/controller-write-check.ts';
import type { ApiResource } from '../../../../src/kube/discovery.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ClusterId, LeafIndex } from '../../../../src/types/brand.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';

const { sha256, hmacSha256 } = nativeBackend;
const keys = deriveClusterKeys(new Uint8Array(32).fill(7), sha256, hmacSha256);
const context: AttestContext = {
  cluster: 'main' as ClusterId,
  keys,
  sha256,
  hmacSha256,
  appVersion: APP_VERSION_NEWEST,
};

/** A JSON merge patch. */
function merged(object: Json | undefined, patch: Json): Json {
  if (patch === null || typeof patch !== 'object' || Array.isArray(patch)) return patch;
  const result = { ...(object as JsonObject | undefined) } as Record<string, Json>;
  for (const [key, value] of Object.entries(patch as JsonObject))
    if (value === null) delete result[key];
    else result[key] = merged(result[key], value);
  return result;
}
const patched = (object: JsonObject, ...patches: readonly JsonObject[]): JsonObject =>
  patches.reduce<Json>(merged, object) as JsonObject;
const at = (version: number): JsonObject => ({ metadata: { resourceVersion: String(version) } });

function objectOf(
  apiVersion: string,
  kind: string,
  content: JsonObject,
  namespace: string | null = 'prod',
): JsonObject {
  const metadata = { name: kind === 'Namespace' ? 'prod' : 'x', namespace, uid: `uid of the ${kind}` };
  return patched({ apiVersion, kind }, { metadata }, at(20), content);
}

function resourceOf(apiVersion: string, kind: string): ApiResource {
  const [version = '', group = ''] = apiVersion.split('/').toReversed();
  const namespaced = !['Namespace', 'CustomResourceDefinition', 'CertificateSigningRequest'].includes(kind);
  return { group, version, resource: `${kind.toLowerCase()}s`, kind, namespaced };
}
const typeOf = (object: JsonObject): ApiResource => resourceOf(textAt(object, 'apiVersion'), textAt(object, 'kind'));

const containers = (image: string, more: JsonObject = {}): JsonObject => ({
  containers: [{ name: 'c', image, ...more }],
});
const deployment = objectOf('apps/v1', 'Deployment', { spec: { replicas: 1, template: { spec: containers('a') } } });
const pod = objectOf('v1', 'Pod', { spec: containers('a') });
const widget = objectOf('example.com/v1', 'Widget', { spec: { pool: { size: 1 }, limit: 9 } });
const held = objectOf('v1', 'ConfigMap', { metadata: { finalizers: ['b/b', 'a/a'] }, data: { key: 'a' } });
const secret = objectOf('v1', 'Secret', {
  metadata: { finalizers: ['a/a'], annotations: { a: '{}' } },
  data: { key: 'YQ==' },
});
const namespace = objectOf(
  'v1',
  'Namespace',
  { metadata: { finalizers: ['b/b', 'a/a'] }, spec: { finalizers: ['kubernetes'] } },
  null,
);
const definition = objectOf(
  'apiextensions.k8s.io/v1',
  'CustomResourceDefinition',
  { metadata: { name: 'widgets.example.com' } },
  null,
);
const request = objectOf('certificates.k8s.io/v1', 'CertificateSigningRequest', { spec: { signerName: 'a/b' } }, null);
const marks = (finalizers?: readonly string[]): JsonObject => ({
  metadata: {
    deletionTimestamp: '2026-01-01T00:00:00Z',
    deletionGracePeriodSeconds: 0,
    ...(finalizers && { finalizers }),
  },
});
const forged = { metadata: { labels: { forged: 'yes' } } };

let nowMs = 0;
let records: AttestedChange[] = [];
let live: JsonObject[] | Error = [];
let attribution: Attribution;

const unvoted = new WeakSet<AttestedChange>();
const snapshots = new Map<unknown, Uint8Array>();

function restart(recheck?: RecheckDeps, local?: NodeDatabase['local']): void {
  const read = {
    resourceOf,
    live: async ({ kind }: ApiResource) => {
      if (live instanceof Error) throw live;
      return live.find((object) => object['kind'] === kind);
    },
    now: () => nowMs,
  };
  const log = {
    records: ({ resource }: ObjectName) =>
      records
        .filter(({ attestation }) => attestation.attributes.resource === resource)
        .map((one, leaf) => ({ ...one, leaf: leaf as LeafIndex, height: 1, nodes: [], isUnvoted: unvoted.has(one) })),
    context: () => context,
    acceptedThrough: () => 10n,
    keepBody: async (hash: string, bytes: Uint8Array) => void snapshots.set(hash, bytes),
  };
  const contents = local && new AcceptedContents(local, log);
  attribution = new Attribution({
    ...read,
    ...log,
    ...(local && contents && { contents, bypasses: new Bypasses({ ...log, local, contents }) }),
    writeCheck: new ControllerWriteCheck(read),
    body: async ({ attestation }) => records.find((one) => one.attestation === attestation)?.body ?? 'withheld',
    observed: {} as ObservedDeps,
    exclusions: exclusionsFor(),
    operators: () => [],
    namespaces: () => undefined,
    isScaled: async () => false,
    isExcused: async () => false,
    caughtUp: async () => true,
    ...(recheck && { recheck }),
  });
}

beforeEach(() => {
  [nowMs, records, live] = [0, [], []];
  restart();
});

function admit(
  target: JsonObject,
  object: JsonObject | null,
  old: JsonObject | null,
  subResource = '',
  rules = context,
): void {
  const type = typeOf(target);
  const operation = object === null ? 'DELETE' : old === null ? 'CREATE' : 'UPDATE';
  const kind = { group: type.group, version: type.version, kind: textAt(object ?? old, 'kind') };
  const own = type.kind === 'Namespace' ? { namespace: 'prod' } : {};
  const review = { ...(requestOf(type, operation, object, old) as JsonObject), kind, subResource, ...own };
  records.unshift(attestRequest(review, rules));
}

/** Each of these admits a request for an object. */
type Request = (object: JsonObject) => void;
const deletion: Request = (object) => admit(object, null, object);
const through =
  (subresource: string, patch: JsonObject): Request =>
  (object) =>
    admit(object, patched(object, patch), object, subresource);
const about = (object: JsonObject, kind: string): JsonObject => {
  const { name = '', uid = '', resourceVersion = '' } = object['metadata'] as JsonObject;
  return { kind, metadata: { name, namespace: 'prod', ...(kind === 'Scale' && { uid, resourceVersion }) } };
};
const scale =
  (replicas: number): Request =>
  (object) => {
    const before = patched(about(object, 'Scale'), { spec: { replicas: 1 } });
    admit(object, patched(before, { spec: { replicas: replicas === 0 ? null : replicas } }), before, 'scale');
  };
const noted = { metadata: { annotations: { by: 'scheduler' } } };
const racked = (rack: string): JsonObject => patched(noted, { metadata: { labels: { rack } } });
const binding: Request = (object) =>
  admit(object, patched(about(object, 'Binding'), racked('a'), { target: { name: 'n' } }), null, 'binding');
const eviction: Request = (object) => admit(object, about(object, 'Eviction'), null, 'eviction');

async function found(): Promise<string[]> {
  for (let round = 0; round < 2; round += 1) {
    nowMs += 20_000;
    await attribution.evaluate();
    await new Promise(setImmediate);
  }
  return attribution.problems().map(({ reason, resourceVersion }) => `${reason} ${resourceVersion}`);
}
const watched = (object: JsonObject, isDeleted = false): void =>
  attribution.changed(typeOf(object), object, isDeleted, null);
const listed = (object: JsonObject): void => attribution.listed(typeOf(object), [object], 100n);
const restarted = (object: JsonObject): void => (restart(), listed(object));

async function create(object: JsonObject): Promise<void> {
  admit(object, patched(object, { metadata: { resourceVersion: null } }), null);
  watched(object);
  expect(await found()).toEqual([]);
}

const same = (subresource: string, patch: JsonObject): [Request, JsonObject] => [through(subresource, patch), patch];

describe.each([
  ['watches', watched],
  ['has to list again', listed],
  ['restarts', restarted],
])('P4 a record explains only what it says, to an observer that %s', (_how, show) => {
  describe.each<[string, JsonObject, Request, JsonObject]>([
    ['a scale', deployment, scale(3), { spec: { replicas: 3 } }],
    ['a scale to zero', deployment, scale(0), { spec: { replicas: 0 } }],
    ['a scale of a custom resource', widget, scale(3), { spec: { pool: { size: 3 } } }],
    ['the first scale of a custom resource', widget, scale(3), { spec: { more: { size: 3 } } }],
    ['a status of a custom resource', widget, ...same('status', { status: { ready: true } })],
    ['a status with an annotation', deployment, ...same('status', { ...noted, status: { replicas: 1 } })],
    ['an approval', request, ...same('approval', { ...noted, status: { conditions: [{ type: 'Approved' }] } })],
    ['an ephemeral container', pod, ...same('ephemeralcontainers', { spec: { ephemeralContainers: [{ name: 'd' }] } })],
    ['a resize', pod, ...same('resize', { spec: containers('a', { resources: { limits: { cpu: '1' } } }) })],
    ['a finalize', namespace, ...same('finalize', { spec: { finalizers: null } })],
    ['a binding', pod, binding, { ...racked('a'), spec: { nodeName: 'n' } }],
    [
      'the scheduler',
      pod,
      () => undefined,
      { metadata: { labels: { 'topology.kubernetes.io/zone': 'a' } }, spec: { nodeName: 'n' } },
    ],
    ['an eviction', pod, eviction, marks()],
    ['a graceful deletion', pod, deletion, marks()],
    ['a deletion that finalizers hold', held, deletion, marks()],
    ['a deletion of a Secret', secret, deletion, marks()],
    ['a deletion in the foreground', deployment, deletion, marks(['foregroundDeletion'])],
    ['a deletion that orphans', deployment, deletion, marks(['orphan'])],
    [
      'a deletion of a namespace',
      namespace,
      deletion,
      patched(marks(['a/a', 'orphan', 'b/b']), { spec: { finalizers: [] } }),
    ],
    ['a deletion of a CRD', definition, deletion, marks(['customresourcecleanup.apiextensions.k8s.io'])],
    ['a deletion of its namespace', held, () => deletion(namespace), marks()],
    ['a deletion of its kind', widget, () => deletion(definition), marks()],
  ])('%s', (_what, object, ask, effect) => {
    test.each([
      ['is accepted', {}, []],
      ['hides no other content', forged, ['other-content 30']],
    ])('%s', async (_does, more, findings) => {
      await create(object);
      ask(object);
      show(patched(object, effect, more, at(30)));
      expect(await found()).toEqual(findings);
    });
  });

  test.each<[string, JsonObject, Request, JsonObject]>([
    ['other replicas than a scale asked for', deployment, scale(3), { spec: { replicas: 30 } }],
    ['another field with the number of a scale', deployment, scale(3), { spec: { minReadySeconds: 3 } }],
    ['a second field with the number of a scale', widget, scale(3), { spec: { pool: { size: 3 }, limit: 3 } }],
    [
      'another image after a status that was never stored',
      deployment,
      through('status', noted),
      { spec: { template: { spec: containers('b') } } },
    ],
    ['another label than a binding had', pod, binding, { ...racked('b'), spec: { nodeName: 'n' } }],
    ['a finalizer on a pod without a node', pod, () => undefined, { metadata: { finalizers: ['a/a'] } }],
    ['a finalizer that comes with a deletion', pod, deletion, marks(['a/a'])],
  ])('%s is found', async (_what, object, ask, effect) => {
    await create(object);
    ask(object);
    show(patched(object, effect, at(30)));
    expect(await found()).toEqual(['other-content 30']);
  });

  test.each([
    [11, 'hunter2', []],
    [11, 'hunter3', ['other-content 30']],
    [12, 'hunter2', []],
    [12, 'hunter3', ['other-content 30']],
  ])('a Pod that rules %i admitted with the password hunter2 now has %s', async (appVersion, value, findings) => {
    const spec = (password: string): JsonObject => ({
      spec: containers('a', { env: [{ name: 'PGPASSWORD', value: password }] }),
    });
    const [client, rules] = [patched(pod, spec('hunter2')), { ...context, appVersion }];
    admit(client, patched(client, { metadata: { resourceVersion: null } }), null, '', rules);
    watched(client);
    expect(await found()).toEqual([]);
    admit(client, patched(client, noted), client, '', rules);
    show(patched(client, noted, spec(value), at(30)));
    expect(await found()).toEqual(findings);
  });
});

describe('P4 a terminating object', () => {
  const ending = patched(held, marks(), at(30));

  test('is compared until it is gone', async () => {
    await create(held);
    deletion(held);
    watched(ending);
    const released = patched(ending, { metadata: { finalizers: ['a/a'] } });
    admit(held, released, ending);
    watched(patched(released, at(31)));
    expect(await found()).toEqual([]);
    watched(patched(released, { data: { key: 'b' } }, at(32)));
    watched(patched(ending, { metadata: { finalizers: null }, data: { key: 'b' } }, at(33)));
    expect(await found()).toEqual(['other-content 32', 'other-content 33']);
  });

  test('may lose finalizers and owners during a gap in the watch', async () => {
    const owners = [{ apiVersion: 'v1', kind: 'Pod', name: 'gone', uid: 'gone' }];
    await create(patched(held, { metadata: { ownerReferences: owners } }));
    deletion(held);
    listed(patched(ending, { metadata: { finalizers: ['a/a'] } }));
    expect(await found()).toEqual([]);
  });

  test('that is older than the log, or whose owner is gone, is no finding after a restart, but one that appears like this is', async () => {
    const owners = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'gone', uid: 'gone', controller: true }];
    const owned = patched(pod, marks(), { metadata: { ownerReferences: owners } });
    deletion(namespace);
    for (const object of [owned, ending]) listed(object);
    expect([await found(), attribution.counts.uncompared]).toEqual([[], 2]);
    restart();
    for (const object of [owned, ending]) watched(object);
    expect((await found()).toSorted()).toEqual(['no-record 30', 'unjustified 20']);
  });

  test('that was listed just before the garbage collector removed it is no finding, but one that stays is', async () => {
    const owners = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'gone', uid: 'gone', controller: true }];
    const owned = patched(pod, { metadata: { ownerReferences: owners } });
    listed(owned);
    watched(patched(owned, at(31)), true);
    expect(await found()).toEqual([]);
    restart();
    listed(owned);
    expect(await found()).toEqual(['unjustified 20']);
  });

  test.for([
    [25n, []],
    [15n, ['unjustified 20']],
  ] as const)(
    'that came and went is no finding only if its owners were listed later: at %s',
    async ([listedAt, expected]) => {
      const owners = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'gone', uid: 'gone', controller: true }];
      const owned = patched(pod, { metadata: { ownerReferences: owners } });
      attribution.listed(resourceOf('batch/v1', 'Job'), [], listedAt, ['*']);
      watched(owned);
      watched(patched(owned, at(21)), true);
      expect(await found()).toEqual(expected);
    },
  );
});

describe('P4 a deletion', () => {
  test('that was admitted but never stored explains none of a later version', async () => {
    await create(held);
    deletion(held);
    admit(held, patched(held, noted), held);
    watched(patched(held, noted, at(30)));
    watched(patched(held, noted, at(31)), true);
    expect(await found()).toEqual(['deleted 31']);
  });

  test('in two steps is explained by the record of either, because a ticket keeps only the last', async () => {
    for (const version of [20, 30]) {
      records = [];
      restart();
      await create(held);
      deletion(patched(held, at(version)));
      watched(patched(held, marks(), at(30)));
      watched(patched(held, marks(), at(31)), true);
      expect(await found()).toEqual([]);
    }
  });

  const forbidden = new ChainError('CLUSTER_REQUEST', { path: '/', reason: 'HTTP 403' });
  test.each<[string, typeof live, string[]]>([
    ['is gone', [], []],
    ['is terminating', [patched(namespace, marks())], []],
    ['was created again afterwards', [patched(namespace, at(40))], []],
    ['cannot be read', forbidden, []],
    ['was there all the time', [namespace], ['deleted 30']],
  ])('in a namespace that has a DELETE in the log and %s', async (_how, there, findings) => {
    deletion(namespace);
    await create(held);
    live = there;
    watched(patched(held, at(30)), true);
    expect(await found()).toEqual(findings);
  });
});

describe('P4 a write to the status', () => {
  test('does not repair what was found in the rest of the object', async () => {
    await create(widget);
    const wrong = patched(widget, forged, at(30));
    watched(wrong);
    through('status', { status: { ready: true } })(wrong);
    watched(patched(wrong, { status: { ready: true } }, at(31)));
    expect(await found()).toEqual(['other-content 30']);
    attribution.reported(attribution.problems());
    expect(await found()).toEqual(['other-content 30']);
  });

  test('does not explain the version that it was made on', async () => {
    watched(deployment);
    through('status', { status: { replicas: 1 } })(deployment);
    expect(await found()).toEqual(['other-content 20']);
  });
});

test.each([
  ['a restart does not repair', {}, ['other-content 30']],
  ['a change with a restart repairs', { spec: { template: { spec: containers('a') } } }, []],
])('P4 %s an image that was written past the gate', async (_what, change, findings) => {
  const labelled = patched(deployment, { spec: { template: { metadata: { labels: { app: 'x' } } } } });
  await create(labelled);
  const wrong = patched(labelled, { spec: { template: { spec: containers('b') } } }, at(30));
  watched(wrong);
  const annotations = { 'kubectl.kubernetes.io/restartedAt': '2030-01-01T00:00:00Z' };
  const after = patched(wrong, { spec: { template: { metadata: { annotations } } } }, change);
  admit(wrong, after, wrong);
  watched(patched(after, at(31)));
  expect(await found()).toEqual(['other-content 30']);
  attribution.reported(attribution.problems());
  expect(await found()).toEqual(findings);
});

test('P4 a pod of a Job that was placed and has finished during a gap in the watch is no finding', async () => {
  await create(patched(pod, { metadata: { finalizers: ['batch.kubernetes.io/job-tracking'] } }));
  listed(patched(pod, { spec: { nodeName: 'n' } }, at(30)));
  expect(await found()).toEqual([]);
});

test('P4 an object that is older than the log and was only scaled is no finding after a restart', async () => {
  scale(3)(deployment);
  listed(patched(deployment, { spec: { replicas: 3 } }, at(30)));
  expect([await found(), attribution.counts.uncompared]).toEqual([[], 1]);
});

test.each([
  ['that an admitted change gave it', 'b', []],
  ['that neither its owner nor its record has', 'c', ['unjustified 30']],
])("P4 a controller's pod with an image %s", async (_what, image, findings) => {
  const set = objectOf('apps/v1', 'ReplicaSet', { ...at(9), spec: { template: { spec: containers('a') } } });
  const owners = [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'x', uid: 'uid of the ReplicaSet', controller: true },
  ];
  const owned = patched(pod, { metadata: { ownerReferences: owners } });
  live = [set];
  admit(owned, patched(owned, { spec: containers('b') }), owned);
  listed(patched(owned, noted, { spec: { ...containers(image), nodeName: 'n' } }, at(30)));
  expect(await found()).toEqual(findings);
});

function withDefaultTier(tier: string | null): JsonObject {
  const spec = { 'x-kubernetes-preserve-unknown-fields': true, properties: patched({}, { tier: { default: tier } }) };
  const versions = [{ name: 'v1', storage: true, schema: { openAPIV3Schema: { properties: { spec } } } }];
  return patched(definition, { spec: { group: 'example.com', versions } });
}

describe.each([
  ['upgraded', [patched(withDefaultTier(null), at(30))]],
  ['deleted', []],
])('P4 if a CRD is %s right after a write', (_how, definitions) => {
  test.each([
    ['its former default is no finding', 'gold', []],
    ['another value is one', 'silver', ['other-content 20']],
  ])('%s', async (_what, tier, findings) => {
    live = definitions;
    restart({
      readAt: async (_resource, _name, revision) => (revision < 30n ? withDefaultTier('gold') : undefined),
      firstOwner: async () => undefined,
      wasScaled: async () => false,
    });
    admit(widget, patched(widget, { metadata: { resourceVersion: null } }), null);
    watched(patched(widget, { spec: { tier } }));
    expect(await found()).toEqual(findings);
  });
});

describe('an image that was written past the gate', () => {
  const image = (name: string): JsonObject => ({ spec: { template: { spec: containers(name) } } });
  const wrong = patched(deployment, image('b'), at(30));
  let local: NodeDatabase['local'];
  beforeEach(async () => {
    ({ local } = await opened(temporaryFolder()));
    restart(undefined, local);
  });

  test.each([
    ['stays a finding after an exempt annotation', noted, true, 1],
    ['is repaired by an exempt write of the image', image('a'), true, 0],
    ['is repaired by a vote on the object', noted, false, 0],
  ])('P4 %s, also after a restart', async (_what, patch, isExempt, findings) => {
    await create(deployment);
    watched(wrong);
    expect(await found()).toEqual(['other-content 30']);
    through('', patch)(wrong);
    if (isExempt) unvoted.add(records[0]!);
    const after = patched(wrong, patch, at(31));
    watched(after);
    await found();
    attribution.reported(attribution.problems());
    expect(await found()).toHaveLength(findings);
    restart(undefined, local);
    listed(after);
    expect(await found()).toHaveLength(findings);
  });

  test('has both snapshots after a long outage, although the object is older than the log', async () => {
    listed(patched(deployment, at(5)));
    expect(await found()).toEqual([]);
    restart(undefined, local);
    listed(wrong);
    expect(await found()).toEqual(['no-record 30']);
    const { before, after } = attribution.problems()[0]!.snapshots!;
    expect([before, after].map((hash) => objectPairOf(snapshots.get(hash)!).new)).toMatchObject([
      image('a'),
      image('b'),
    ]);
  });
});

test.each([
  ['that its controller started is no finding', 'x-29990000', {}, []],
  ['with a name of its own is a finding', 'again', {}, ['no-record 20']],
  ['that kubectl has marked is a finding', 'x-1', { 'cronjob.kubernetes.io/instantiate': 'manual' }, ['no-record 20']],
])('P4 a Job of a CronJob %s', async (_what, name, annotations, findings) => {
  const spec = { template: { spec: containers('a') } };
  await create(objectOf('batch/v1', 'CronJob', { spec: { jobTemplate: { spec } } }));
  const owner = { apiVersion: 'batch/v1', kind: 'CronJob', name: 'x', uid: 'uid of the CronJob', controller: true };
  watched(objectOf('batch/v1', 'Job', { metadata: { name, annotations, ownerReferences: [owner] }, spec }));
  expect(await found()).toEqual(findings);
});
