import { describe, expect, test } from 'vitest';
import type { Plain } from '../../change/reviews.ts';
import { objectOf, Signer, withMetadata, withSpec } from './signer.ts';

const NO_RECORD = 'no admitted record';
const SHOP = { match: [{ resources: [{ group: '*', resource: '*' }], namespaces: ['shop*'] }] };

/** These signers do not wait, so the first question only makes them fetch the body. */
async function verdictOf(signer: Signer, key: string, value: Plain | null): Promise<string> {
  await signer.ask(key, value);
  await new Promise(setImmediate);
  return signer.verdict(key, value);
}

test('P1: after an upgrade of Kubernetes a record fits despite new defaults and review fields, but hides no other value', async () => {
  const KEY = 'statefulsets/shop/db';
  const set = (rollingUpdate: Plain) =>
    objectOf('apps/v1', 'StatefulSet', 'shop/db', { spec: { updateStrategy: { rollingUpdate } } });
  const signer = (await Signer.start([SHOP])).has(KEY, set({}));
  expect(await signer.verdict(KEY, { ...set({ maxUnavailable: 1 }), status: { replicas: 1 } })).toBe('free');
  for (const [maxUnavailable, verdict] of [
    [1, 'recorded'],
    [9, NO_RECORD],
  ] as const) {
    const after = withSpec(set({ maxUnavailable }), { minReadySeconds: maxUnavailable });
    await signer.admit('statefulsets', set({ maxUnavailable }), after, { unknown: { 'request.novel': true } });
    expect(await verdictOf(signer, KEY, after)).toContain(verdict);
    expect(await verdictOf(signer, KEY, withSpec(after, { replicas: 0 }))).toContain(NO_RECORD);
  }
});

test('P1: a custom resource that is reviewed in another version than it is stored in is bound to its content', async () => {
  const version = (name: string) => ({
    name,
    storage: name === 'v1',
    schema: { openAPIV3Schema: { properties: { spec: { properties: { size: {}, [name]: {} } } } } },
  });
  const spec = {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: ['v1', 'v2'].map(version),
  };
  const widget = (name: string, fields: Plain) => objectOf(`example.com/${name}`, 'Widget', 'shop/w', { spec: fields });
  const KEY = 'example.com/widgets/shop/w';
  const signer = (await Signer.start([SHOP]))
    .has('apiextensions.k8s.io/customresourcedefinitions/widgets.example.com', { spec })
    .has(KEY, widget('v1', { size: 1, v1: true }));
  await signer.admit('widgets', widget('v2', { size: 1 }), widget('v2', { size: 2, v2: true }));
  expect(await verdictOf(signer, KEY, widget('v1', { size: 2 }))).toBe('recorded');
  for (const other of [{ size: 3 }, { size: 1 }, { size: 1, v1: true, hidden: true }])
    expect(await verdictOf(signer, KEY, widget('v1', other))).toContain(NO_RECORD);
});

const namespace = (name: string) =>
  objectOf('v1', 'Namespace', name, {
    metadata: { generateName: 'shop-', labels: { 'kubernetes.io/metadata.name': name } },
  });

test('P1: a chosen suffix does not create the Namespace that a policy names', async () => {
  const signer = await Signer.start([{ match: [{ ...SHOP.match[0], namespaces: ['shop-pgdb2'] }] }]);
  expect(await signer.review('namespaces', null, namespace('shop-pgdb2'))).toBe('ADMITTED');
  expect(await verdictOf(signer, 'namespaces/shop-pgdb2', namespace('shop-pgdb2'))).toContain(NO_RECORD);
});

test('P1: a Namespace with a generated name needs the votes of its prefix, which then hold for another suffix', async () => {
  const signer = await Signer.start([SHOP]);
  expect(await signer.review('namespaces', null, namespace('shop-bbbbb'))).toBe('REFUSED');
  await signer.approve('namespaces', null, namespace('shop-bbbbb'));
  expect(await signer.review('namespaces', null, namespace('shop-ccccc'))).toBe('ADMITTED');
  expect(await verdictOf(signer, 'namespaces/shop-ccccc', namespace('shop-ccccc'))).toBe('recorded');
  expect(await verdictOf(signer, 'namespaces/shop-bbbbb', namespace('shop-bbbbb'))).toContain(NO_RECORD);
});

test('the generated name of any other object is not taken for a namespace', async () => {
  const signer = await Signer.start([SHOP, { match: [{ namespaces: ['bank'] }] }]);
  const map = objectOf('v1', 'ConfigMap', 'bank/shop-bbbbb', { metadata: { generateName: 'shop-' } });
  await signer.admit('configmaps', null, map);
  expect(await verdictOf(signer, 'configmaps/bank/shop-bbbbb', map)).toBe('recorded');
});

test('a signer that lacks the body of the claimed record does not accuse the sender', async () => {
  const signer = await Signer.start([{ ...SHOP, exclude: [{ users: ['ann@alpha'] }] }]);
  const map = objectOf('v1', 'ConfigMap', 'shop/a');
  const { leaf } = signer.chain.review(signer.change('configmaps', null, map, { unknown: { 'request.novel': true } }));
  await signer.follow();
  signer.bodies.clear();
  const claimed = { id: String(leaf), notAfterMs: 0 };
  await expect(signer.verdict('configmaps/shop/a', map, { claimed })).rejects.toMatchObject({ code: 'NODE_NOT_READY' });
});

test('an autoscaler may name its target in lower case, but does not scale it up from zero', async () => {
  const KEY = 'deployments/shop/web';
  const web = (replicas: number) => objectOf('apps/v1', 'Deployment', 'shop/web', { spec: { replicas } });
  const spec = { maxReplicas: 3, scaleTargetRef: { kind: 'deployment', name: 'web' } };
  const signer = (await Signer.start([SHOP])).has('horizontalpodautoscalers/shop/h', { spec });
  expect(await signer.has(KEY, web(1)).verdict(KEY, web(2))).toBe('free');
  expect(await signer.has(KEY, web(0)).verdict(KEY, web(2))).toContain(NO_RECORD);
});

test('P1: the record of a Binding gives a Pod its node and labels, and nothing else', async () => {
  const signer = await Signer.start([SHOP]);
  const bind = (name: string, resource: string, uid: string) =>
    [
      resource,
      null,
      objectOf('v1', 'Binding', `shop/${name}`, { metadata: { uid } }),
      { subresource: 'binding' },
    ] as const;
  const placed = (object: Plain) => withMetadata(withSpec(object, { nodeName: 'n' }), { labels: { zone: 'a' } });
  const [pod, replaced] = ['p', 'replaced'].map((name) => objectOf('v1', 'Pod', `shop/${name}`, { spec: {} })) as [
    Plain,
    Plain,
  ];
  const map = objectOf('v1', 'ConfigMap', 'shop/p');
  await signer.admit(...bind('p', 'pods', 'uid-p'));
  await signer.admit(...bind('replaced', 'pods', 'earlier'));
  expect(await signer.review(...bind('p', 'configmaps', 'uid-p'))).toBe('ADMITTED');
  const cases: [what: string, key: string, before: Plain, after: Plain, verdict: string][] = [
    ['a node and a label', 'pods/shop/p', pod, placed(pod), 'recorded'],
    ['another field too', 'pods/shop/p', pod, withSpec(placed(pod), { hostPID: true }), NO_RECORD],
    ['a label without a node', 'pods/shop/p', pod, withSpec(placed(pod), { nodeName: undefined }), NO_RECORD],
    ['another node', 'pods/shop/p', withSpec(pod, { nodeName: 'first' }), placed(pod), NO_RECORD],
    ['a later Pod of that name', 'pods/shop/replaced', replaced, placed(replaced), NO_RECORD],
    ['no Pod', 'configmaps/shop/p', map, placed(map), NO_RECORD],
  ];
  for (const [what, key, before, after, verdict] of cases)
    expect.soft(await signer.has(key, before).verdict(key, after), what).toContain(verdict);
});

test('P1: a certificate is approved only by a record of the subresource approval', async () => {
  const [resource, KEY] = ['certificatesigningrequests', 'certificatesigningrequests/r'];
  const policy = { match: [{ resources: [{ group: 'certificates.k8s.io', resource: `${resource}/approval` }] }] };
  const request = objectOf('certificates.k8s.io/v1', 'CertificateSigningRequest', 'r', { spec: {} });
  const approved = { ...request, status: { conditions: [{ type: 'Approved' }] } };
  const signer = (await Signer.start([policy])).has(KEY, request);
  expect(await signer.review(resource, request, approved, { subresource: 'status' })).toBe('ADMITTED');
  expect(await verdictOf(signer, KEY, approved)).toContain(NO_RECORD);
  await signer.admit(resource, request, approved, { subresource: 'approval' });
  expect(await verdictOf(signer, KEY, approved)).toBe('recorded');
});

describe('a custom resource', () => {
  const [CRD, KEY] = [
    'apiextensions.k8s.io/customresourcedefinitions/widgets.example.com',
    'example.com/widgets/shop/w',
  ];
  const definition = (more: Plain): Plain => ({
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [{ name: 'v1', storage: true }, { name: 'v2' }],
      ...more,
    },
  });
  const widget = (more: Plain = {}, version = 'v1') =>
    objectOf(`example.com/${version}`, 'Widget', 'shop/w', { spec: {}, ...more });
  const ready = widget({ status: { ready: true } });
  const policyFor = (resource: string, more = {}) => ({
    match: [{ resources: [{ group: 'example.com', resource }] }],
    ...more,
  });

  test('P1: gets a status that has a policy only by a record of that subresource', async () => {
    const signer = await Signer.start([policyFor('widgets/status')]);
    signer.has(CRD, definition({ subresources: { status: {} } })).has(KEY, widget());
    expect(await signer.review('widgets', widget(), ready)).toBe('ADMITTED');
    expect(await verdictOf(signer, KEY, ready)).toContain(NO_RECORD);
    await signer.admit('widgets', widget(), ready, { subresource: 'status' });
    expect(await verdictOf(signer, KEY, ready)).toBe('recorded');
    expect(await signer.review('widgets', widget(), widget({ spec: { size: 2 } }))).toBe('ADMITTED');
    expect(await verdictOf(signer, KEY, widget({ spec: { size: 2 } }))).toBe('recorded');
  });

  test('has no key under a CRD whose name and plural differ', async () => {
    const signer = (await Signer.start([])).has(CRD, definition({ names: { plural: 'gadgets', kind: 'Widget' } }));
    expect(await signer.verdict(KEY, widget())).toContain('no resource');
  });

  test('P1: gets nothing from the record of a subresource that it lacks', async () => {
    const signer = (await Signer.start([policyFor('widgets')])).has(CRD, definition({})).has(KEY, widget());
    expect(await signer.review('widgets', widget(), ready, { subresource: 'status' })).toBe('ADMITTED');
    expect(await verdictOf(signer, KEY, ready)).toContain(NO_RECORD);
  });

  test('that a webhook converts is created by its uid, and deleted on the reviewed revision', async () => {
    const signer = (await Signer.start([policyFor('widgets')])).has(
      CRD,
      definition({ conversion: { strategy: 'Webhook' } }),
    );
    signer.has('namespaces/shop', objectOf('v1', 'Namespace', 'shop'));
    const [shown, stored] = [widget({ spec: { width: 1 } }, 'v2'), widget({ spec: { size: 1 } })];
    await signer.admit('widgets', null, shown);
    expect(await verdictOf(signer, KEY, stored)).toBe('recorded');
    await signer.admit('widgets', shown, null);
    expect(await verdictOf(signer.has(KEY, stored), KEY, null)).toBe('recorded');
    expect(await verdictOf(signer.has(KEY, stored, 6), KEY, null)).toContain(NO_RECORD);
  });

  test('P1: does not escape the condition of a policy by a request that leaves out a default', async () => {
    const spec = { properties: { size: {}, public: { default: true } } };
    const signer = await Signer.start([
      policyFor('widgets', { when: 'has(object.spec.public) && object.spec.public' }),
    ]);
    signer.has(CRD, definition({ validation: { openAPIV3Schema: { properties: { spec } } } }));
    expect(await signer.review('widgets', null, widget())).toBe('ADMITTED');
    for (const stored of [widget(), widget({ spec: { public: true } })])
      expect(await verdictOf(signer, KEY, stored)).toContain(NO_RECORD);
    const complete = widget({ spec: { public: false } });
    expect(await signer.review('widgets', null, complete)).toBe('ADMITTED');
    expect(await verdictOf(signer, KEY, complete)).toBe('recorded');
  });
});

test.each([
  ['v2', 'recorded'],
  ['v1', NO_RECORD],
])(
  'an autoscaler that is stored in %s, with other content than the record of another version: %s',
  async (version, verdict) => {
    const autoscaler = (at: string, maxReplicas: number) =>
      objectOf(`autoscaling/${at}`, 'HorizontalPodAutoscaler', 'shop/h', { spec: { maxReplicas } });
    const signer = await Signer.start([SHOP]);
    await signer.admit('horizontalpodautoscalers', null, autoscaler(version === 'v2' ? 'v1' : 'v2', 2));
    expect(await verdictOf(signer, 'horizontalpodautoscalers/shop/h', autoscaler(version, 3))).toContain(verdict);
  },
);

test('P1: an autoscaler that is reviewed in its stored version is bound to its content', async () => {
  const autoscaler = (maxReplicas: number) =>
    objectOf('autoscaling/v2', 'HorizontalPodAutoscaler', 'shop/h', { spec: { maxReplicas } });
  const signer = await Signer.start([SHOP]);
  await signer.admit('horizontalpodautoscalers', null, autoscaler(2));
  expect(await verdictOf(signer, 'horizontalpodautoscalers/shop/h', autoscaler(3))).toContain(NO_RECORD);
});

test('the record of a resize changes the resources of each container, and nothing else', async () => {
  const pod = (more: Plain) =>
    objectOf('v1', 'Pod', 'shop/p', { spec: { containers: [{ name: 'main', image: 'v1', ...more }] } });
  const signer = (await Signer.start([{ match: [{ resources: [{ group: '', resource: 'pods' }] }] }])).has(
    'pods/shop/p',
    pod({}),
  );
  for (const [after, verdict] of [
    [pod({ resources: { limits: { cpu: '2' } } }), 'recorded'],
    [pod({ image: 'evil' }), NO_RECORD],
  ] as const) {
    expect(await signer.review('pods', pod({}), after, { subresource: 'resize' })).toBe('ADMITTED');
    expect(await verdictOf(signer, 'pods/shop/p', after)).toContain(verdict);
  }
});
