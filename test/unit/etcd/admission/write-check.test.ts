import { describe, expect, test } from 'vitest';
import { BUILT_IN, folderOf, keyOf, parseKey } from '../../../../src/etcd/admission/keys.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { CLUSTER } from '../../state-machine/test-chain.ts';
import type { Plain } from '../../change/reviews.ts';
import { spooled } from '../../modules/admission/spools.ts';
import { objectOf, Signer, withMetadata, withSpec } from './signer.ts';
import { GRANT, grantAccess } from '../../modules/access/grants.ts';

const NO_RECORD = 'no admitted record';
const DELETING = { deletionTimestamp: '2025-10-09T09:00:00Z', deletionGracePeriodSeconds: 0 };
const policyOf = (group: string, resource: string, more: object = {}) => ({
  match: [{ resources: [{ group, resource }], ...more }],
});
const SHOP = policyOf('*', '*', { namespaces: ['shop'] });

const [MAP, WEB] = ['configmaps/shop/a', 'deployments/shop/web'];
const map = objectOf('v1', 'ConfigMap', 'shop/a', { data: { key: 'one' } });
const changed = { ...map, data: { key: 'two' } };
const template = (image: string) => ({
  template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image }] } },
});
const web = objectOf('apps/v1', 'Deployment', 'shop/web', { spec: { replicas: 1, ...template('web:1') } });
const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }: Plain) => ({
  ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
});

describe('every value must be where it says that it is', () => {
  test('also where no policy governs, and as Go reads it', async () => {
    const signer = await Signer.start([]);
    const text = JSON.stringify(map);
    const wrong: [key: string, value: Plain | string, reason: string][] = [
      ['configmaps/default/other', map, 'does not fit'],
      ['configmaps/shop/b', map, 'does not fit'],
      ['configmaps/default/a', map, 'does not fit'],
      [MAP, { ...map, apiVersion: '' }, 'does not fit'],
      ['configmaps', map, 'no object has such a key'],
      [MAP, '[]', 'no JSON object'],
      ['secrets/shop/a', map, 'does not fit'],
      [MAP, { ...map, apiVersion: 'other.io/v1' }, 'does not fit'],
      ['configmaps/a', objectOf('v1', 'ConfigMap', 'a'), 'does not fit'],
      ['configmaps/x/shop/a', map, 'no object has such a key'],
      ['configmaps//a', map, 'no object has such a key'],
      ['configmaps/shop/\xff', objectOf('v1', 'ConfigMap', 'shop/\ufffd'), 'no object has such a key'],
      ['example.com/widgets/shop/a', objectOf('example.com/v1', 'Widget', 'shop/a'), 'no resource'],
      [MAP, text.replace('"name":"a"', '"name":"b","n\\u0061me":"a"'), 'a field twice'],
      [MAP, { ...map, Kind: 'Secret' }, 'another spelling'],
      [MAP, { ...map, '\u212aind': 'Secret' }, 'another spelling'],
      [MAP, { ...map, 'apiver\u017fion': 'apps/v1' }, 'another spelling'],
      [MAP, `k8s\0${text}`, '--storage-media-type'],
    ];
    for (const [key, value, reason] of wrong) expect(await signer.verdict(key, value), key).toContain(reason);
    expect(await signer.verdict(MAP, map, { compare: null })).toContain('must compare');
    expect(await signer.verdict(MAP, map, { lease: 1 })).toContain('lease');
    expect(await signer.verdict(MAP, map)).toBe('free');
    expect(await signer.verdict('events/shop/a', objectOf('v1', 'Event', 'shop/a'), { lease: 1 })).toBe('free');
    expect(await signer.verdict('masterleases/10.0.0.1', 'anything', { lease: 1 })).toBe('free');
    expect(await signer.verdict('novelties/a', objectOf('new.k8s.io/v1', 'Novelty', 'a'))).toBe('free');
    expect(await signer.verdict('', 'anything', { key: '/elsewhere', compare: null })).toBe('free');
    const compaction = (value: string | null) => signer.verdict('', value, { key: 'compact_rev_key' });
    expect(await Promise.all(['5', '6', null].map(compaction))).toEqual([
      'free',
      expect.stringContaining('future'),
      expect.stringContaining('must stay'),
    ]);
  });

  test('and each built-in resource has one folder', () => {
    for (const [folder, resource] of BUILT_IN) {
      const key = { folder, namespace: resource.namespaced ? 'shop' : '', name: 'größe' };
      expect([folderOf(resource), parseKey(keyOf(key))]).toEqual([folder, key]);
    }
  });
});

describe('P1: a governed object', () => {
  test('changes only as an admitted record says: on its base, once, and within a minute', async () => {
    const signer = (await Signer.start([SHOP]))
      .has(MAP, map)
      .has('namespaces/shop', objectOf('v1', 'Namespace', 'shop'));
    expect(await signer.review('configmaps', map, changed)).toBe('REFUSED');
    const {
      attributes,
      commitment: { diff, strict },
    } = signer.change('configmaps', map, changed);
    const commitment = { diff, strict };
    expect(signer.chain.verdict(spooled(0, '', [{ attributes, commitment, owners: [], receivedMs: 1 }]))).toBe(
      'RECORDED OK',
    );
    await signer.follow();
    expect(await signer.verdict(MAP, changed)).toContain(NO_RECORD);
    await signer.admit('configmaps', map, changed);
    const verdict = await signer.ask(MAP, changed);
    const record = verdict.ok ? verdict.record : null;
    expect(record?.notAfterMs).toBe(signer.chain.nowMs + 60_000);
    expect(await signer.verdict(MAP, changed, { claimed: record })).toBe('recorded');
    expect(await signer.verdict(MAP, changed, { claimed: null })).toContain('does not name the record');
    expect(await signer.verdict(MAP, changed, { claimed: { id: '0', notAfterMs: 0 } })).toContain(NO_RECORD);
    expect(await signer.verdict(MAP, changed, { compare: { target: 'mod', equals: 6 } })).toContain(NO_RECORD);
    for (const other of [{ ...map, data: { key: 'three' } }, withMetadata(changed, { labels: { a: 'b' } }), null])
      expect(await signer.verdict(MAP, other)).toContain(NO_RECORD);
    expect(await signer.verdict(MAP, withMetadata(changed, { uid: 'other' }))).toContain('by another one');
    const older = withMetadata(changed, { creationTimestamp: '2020-01-01T00:00:00Z' });
    expect(await signer.verdict(MAP, older)).toContain('by another one');
    signer.used.add(record?.id ?? '');
    expect(await signer.verdict(MAP, changed)).toContain('was used before');
    signer.used.clear();
    signer.chain.advance(60_000);
    expect(await signer.verdict(MAP, changed)).toBe('recorded');
    signer.chain.advance(1);
    expect(await signer.verdict(MAP, changed)).toContain(NO_RECORD);
  });

  test('is created with the uid of its record, for which a signer that is behind waits', async () => {
    const signer = await Signer.start([SHOP], { waitMs: 60_000 });
    const waiting = signer.verdict(MAP, map);
    await signer.admit('configmaps', null, map);
    expect(await waiting).toBe('recorded');
    const impatient = await Signer.start([SHOP]);
    await impatient.admit('configmaps', null, map);
    expect(await impatient.verdict(MAP, withMetadata(map, { uid: 'other' }))).toContain(NO_RECORD);
  });

  test('is free before the gate is installed, in other namespaces, and under a policy for exec', async () => {
    expect(await (await Signer.start([SHOP], { isInstalled: false })).verdict(MAP, map)).toBe('free');
    const signer = await Signer.start([
      policyOf('', 'configmaps', { namespaces: ['other'] }),
      policyOf('', 'pods/exec'),
    ]);
    expect(await signer.verdict(MAP, map)).toBe('free');
    expect(await signer.verdict('pods/shop/a', objectOf('v1', 'Pod', 'shop/a'))).toBe('free');
    expect(await signer.verdict(MAP, map, { claimed: { id: '0', notAfterMs: 0 } })).toContain(NO_RECORD);
    signer.has('namespaces/other', objectOf('v1', 'Namespace', 'other'));
    expect(await signer.verdict('namespaces/other', null)).toContain(NO_RECORD);
  });

  test('needs the record that its batch names, even for a write that needs none', async () => {
    const signer = (await Signer.start([SHOP])).has(WEB, web);
    const reported = { ...web, status: { replicas: 1 } };
    expect(await signer.verdict(WEB, reported)).toBe('free');
    expect(await signer.verdict(WEB, reported, { claimed: { id: '0', notAfterMs: 0 } })).toContain(NO_RECORD);
  });

  test('does not replace a value that cannot be read, which any other object may', async () => {
    const signer = (await Signer.start([SHOP])).has(MAP, []).has('configmaps/other/a', []);
    expect(await signer.verdict(MAP, map)).toContain('cannot be compared');
    expect(await signer.verdict('configmaps/other/a', withMetadata(map, { namespace: 'other' }))).toBe('free');
  });

  test.each([
    ['v1beta1', 'free'],
    ['v2', 'another version'],
  ])('moves from %s to v1: %s', async (version, verdict) => {
    const KEY = 'novelties/shop/n';
    const novelty = (at: string) => objectOf(`new.k8s.io/${at}`, 'Novelty', 'shop/n');
    expect(await (await Signer.start([SHOP])).has(KEY, novelty(version)).verdict(KEY, novelty('v1'))).toContain(
      verdict,
    );
  });

  test('gets nothing from a made-up review that no policy holds back', async () => {
    const policy = policyOf('apps', 'deployments', { paths: ['/spec/template/**'] });
    const signer = (await Signer.start([policy]))
      .has(WEB, web)
      .has('namespaces/shop', objectOf('v1', 'Namespace', 'shop'));
    const evil = withSpec(web, template('evil'));
    const lies: Parameters<Signer['review']>[] = [
      ['deployments', evil, withSpec(evil, { replicas: 2 })],
      ['deployments', web, withSpec(evil, { replicas: 2 }), { subresource: 'status' }],
      ['deployments', web, withSpec(evil, { replicas: 2 }), { subresource: 'invented' }],
      ['deployments', web, withSpec(web, { replicas: 2 }), { version: 'v2' }],
      ['deployments', web, withMetadata(web, DELETING)],
    ];
    for (const lie of lies) expect(await signer.review(...lie)).toBe('ADMITTED');
    expect(await signer.verdict(WEB, withSpec(evil, { replicas: 2 }))).toContain(NO_RECORD);
    expect(await signer.verdict(WEB, withMetadata(web, DELETING))).toContain(NO_RECORD);
  });

  test("counts a user's break-glass or exemption only for the user's organisation", async () => {
    const signer = (await Signer.start([{ ...SHOP, exclude: [{ users: ['ann@beta'] }] }])).has(MAP, map);
    const match = [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['shop'] }];
    const open = { cluster: CLUSTER, match, incident: 'INC-7', forMs: 1_800_000, uses: 2 };
    signer.chain.run({ kind: 'breakglass', org: 'alpha' as OrgId, member: 'ann', nonce: 'open', open });
    for (const org of ['alpha', 'beta'] as OrgId[]) {
      const after = { ...map, data: { org } };
      expect(await signer.review('configmaps', map, after, { user: `ann@${org}` })).toBe('ADMITTED');
      expect(await signer.verdict(MAP, after)).toContain('not bound to gamma');
      expect(await signer.verdict(MAP, after, { sender: org })).toBe('recorded');
    }
  });

  test("counts an access only for the user's organisation", async () => {
    const signer = (await Signer.start([SHOP])).has(WEB, web);
    grantAccess(signer.chain, { ...GRANT, namespaces: ['shop'] });
    const after = withSpec(web, { replicas: 3 });
    expect(await signer.review('deployments', web, after, { user: GRANT.user })).toBe('ADMITTED');
    expect(await signer.verdict(WEB, after)).toContain('by the access of ann@alpha, who is not bound to gamma');
    expect(await signer.verdict(WEB, after, { sender: GRANT.org })).toBe('recorded');
  });

  test('is scaled by a record of exactly this number, or by its autoscaler', async () => {
    const signer = (await Signer.start([SHOP])).has(WEB, web);
    const scale = (spec: Plain) => objectOf('autoscaling/v1', 'Scale', 'shop/web', { spec, status: { replicas: 1 } });
    await signer.review('deployments', scale({ replicas: 1 }), scale({}), { group: 'apps', subresource: 'scale' });
    expect(await signer.verdict(WEB, withSpec(web, { replicas: 0 }))).toBe('recorded');
    expect(await signer.verdict(WEB, withSpec(web, { replicas: 9 }))).toContain(NO_RECORD);
    signer.has('horizontalpodautoscalers/shop/h', {
      spec: { maxReplicas: 9, scaleTargetRef: { kind: 'Deployment', name: 'web' } },
    });
    expect(await signer.verdict(WEB, withSpec(web, { replicas: 9 }))).toBe('free');
    expect(await signer.verdict(WEB, withSpec(web, { replicas: 10 }))).toContain(NO_RECORD);
    expect(await signer.verdict(WEB, withSpec(web, { replicas: 0, ...template('evil') }))).toContain(NO_RECORD);
  });

  test('gets nothing from an autoscaler, a namespace or a CRD that only a signer who is behind still sees', async () => {
    const autoscaler = (maxReplicas: number) => ({
      spec: { maxReplicas, scaleTargetRef: { kind: 'Deployment', name: 'web' } },
    });
    const namespace = (metadata: Plain) => objectOf('v1', 'Namespace', 'shop', { metadata });
    const names = { plural: 'widgets', kind: 'Widget' };
    const definition = (subresources: Plain) => ({
      spec: { group: 'example.com', scope: 'Namespaced', names, versions: [{ name: 'v1' }], subresources },
    });
    const [WIDGET, widget] = ['example.com/widgets/shop/w', objectOf('example.com/v1', 'Widget', 'shop/w')];
    const CRD = 'apiextensions.k8s.io/customresourcedefinitions/widgets.example.com';
    const cases: [other: string, old: Plain, present: Plain, key: string, value: Plain | null][] = [
      ['horizontalpodautoscalers/shop/h', autoscaler(9), autoscaler(2), WEB, withSpec(web, { replicas: 9 })],
      ['namespaces/shop', namespace(DELETING), namespace({}), WEB, null],
      [CRD, definition({ status: {} }), definition({}), WIDGET, { ...widget, status: { ready: true } }],
    ];
    const signer = (await Signer.start([SHOP])).has(WEB, web).has(WIDGET, widget);
    for (const [other, old, present, ...write] of cases) {
      expect(await signer.has(other, old).verdict(...write), other).toBe('free');
      signer.catchUp = () => signer.has(other, present, 6);
      expect(await signer.verdict(...write), other).toContain(NO_RECORD);
    }
  });

  test('is deleted by its record, with its namespace, or after its owner', async () => {
    const held = withMetadata(map, { finalizers: ['example.com/hold'] });
    const signer = (await Signer.start([SHOP]))
      .has(MAP, held)
      .has('namespaces/shop', objectOf('v1', 'Namespace', 'shop'));
    expect(await signer.verdict(MAP, withMetadata(held, DELETING))).toContain(NO_RECORD);
    await signer.admit('configmaps', held, null, { options: { propagationPolicy: 'Background' } });
    expect(await signer.verdict(MAP, withMetadata(held, DELETING))).toBe('recorded');
    expect(await signer.verdict(MAP, { ...withMetadata(held, DELETING), data: {} })).toContain('also changes');
    expect(await signer.verdict(MAP, null)).toBe('recorded');
    signer.has(MAP, withMetadata(held, DELETING));
    expect(await signer.verdict(MAP, held)).toContain('takes back');
    expect(await signer.verdict(MAP, { ...withMetadata(held, DELETING), data: {} })).toContain(NO_RECORD);
    expect(await signer.verdict(MAP, null)).toBe('free');

    signer.has(MAP, withMetadata(map, ownedBy(web))).has(WEB, web);
    expect(await signer.verdict(MAP, null)).toContain(NO_RECORD);
    expect(await signer.has(WEB, withMetadata(web, { uid: 'next' })).verdict(MAP, null)).toBe('free');
    expect(await signer.verdict(WEB, null)).toContain(NO_RECORD);
    signer.has('namespaces/shop', objectOf('v1', 'Namespace', 'shop', { metadata: DELETING }));
    expect(await signer.verdict(WEB, null)).toBe('free');
  });
});

test('a custom resource is compared as the API server reads it, and its status is free only as a subresource', async () => {
  const spec = {
    type: 'object',
    properties: { size: { type: 'integer' }, colour: { type: 'string', default: 'red' } },
  };
  const validation = {
    openAPIV3Schema: { type: 'object', properties: { spec, status: { 'x-kubernetes-preserve-unknown-fields': true } } },
  };
  const names = { plural: 'widgets', kind: 'Widget' };
  const versions = [{ name: 'v1', storage: true }, { name: 'v2' }];
  const definition = { spec: { group: 'example.com', scope: 'Namespaced', names, versions, validation } };
  const [CRD, KEY] = [
    'apiextensions.k8s.io/customresourcedefinitions/widgets.example.com',
    'example.com/widgets/shop/w',
  ];
  const widget = (more: Plain, version = 'v1') =>
    objectOf(`example.com/${version}`, 'Widget', 'shop/w', { spec: more });
  const signer = (await Signer.start([SHOP])).has(CRD, definition).has(KEY, widget({ size: 1, pruned: true }));
  const reported = { ...widget({ size: 1, colour: 'red' }), status: { ready: true } };
  expect(await signer.verdict(KEY, reported)).toContain(NO_RECORD);
  expect(await signer.verdict('example.com/widgets/w', objectOf('example.com/v1', 'Widget', 'w'))).toContain(
    'does not fit',
  );
  await signer.admit('widgets', widget({ size: 1, colour: 'red' }, 'v2'), widget({ size: 2, colour: 'red' }, 'v2'));
  expect(await signer.verdict(KEY, widget({ size: 2, colour: 'red' }))).toBe('recorded');
  expect(await signer.verdict(KEY, widget({ size: 3, colour: 'red' }))).toContain(NO_RECORD);

  const other = (await Signer.start([SHOP])).has(CRD, withSpec(definition, { subresources: { status: {} } }));
  expect(await other.has(KEY, widget({ size: 1 })).verdict(KEY, reported)).toBe('free');
});

test('an object that the API server converts is bound by its base, and cannot be moved into another version', async () => {
  const definition = (spec: Plain, version = 'v1beta1') =>
    objectOf(`apiextensions.k8s.io/${version}`, 'CustomResourceDefinition', 'widgets.example.com', { spec });
  const versions = [{ name: 'v1', storage: true }, { name: 'v2' }];
  const names = { plural: 'widgets', kind: 'Widget' };
  const spec = { group: 'example.com', scope: 'Namespaced', names, versions, conversion: { strategy: 'Webhook' } };
  const [CRD, KEY] = [
    'apiextensions.k8s.io/customresourcedefinitions/widgets.example.com',
    'example.com/widgets/shop/w',
  ];
  const widget = (version: string) => objectOf(`example.com/${version}`, 'Widget', 'shop/w');
  const signer = (await Signer.start([policyOf('example.com', 'widgets')]))
    .has(CRD, definition(spec))
    .has(KEY, widget('v1'));
  expect(await signer.verdict(KEY, widget('v2'))).toContain('another version');
  expect(await signer.verdict(CRD, definition(spec, 'v1'))).toContain('another version');
  const [shown, rewritten] = [definition(spec, 'v1'), definition({ ...spec, validation: {} })];
  expect(await signer.review('customresourcedefinitions', shown, { ...shown, harmless: true })).toBe('ADMITTED');
  expect(await signer.verdict(CRD, rewritten)).toContain(NO_RECORD);
  await signer.admit('customresourcedefinitions', shown, withSpec(shown, { other: 'form' }));
  expect(await signer.verdict(CRD, rewritten)).toBe('recorded');
});
