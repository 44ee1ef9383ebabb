import { expect, test } from 'vitest';
import type { Plain } from '../../change/reviews.ts';
import { objectOf, Signer, withSpec } from './signer.ts';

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

test('an autoscaler may name its target in lower case, but does not scale it up from zero', async () => {
  const KEY = 'deployments/shop/web';
  const web = (replicas: number) => objectOf('apps/v1', 'Deployment', 'shop/web', { spec: { replicas } });
  const spec = { maxReplicas: 3, scaleTargetRef: { kind: 'deployment', name: 'web' } };
  const signer = (await Signer.start([SHOP])).has('horizontalpodautoscalers/shop/h', { spec });
  expect(await signer.has(KEY, web(1)).verdict(KEY, web(2))).toBe('free');
  expect(await signer.has(KEY, web(0)).verdict(KEY, web(2))).toContain(NO_RECORD);
});
