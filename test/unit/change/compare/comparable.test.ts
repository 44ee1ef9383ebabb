import { expect, test } from 'vitest';
import { comparedForm } from '../../../../cmd/kubectl-chain/audit/evidence/as-recorded.ts';
import { comparableSides, CustomResource, jsonEqual } from '../../../../src/change/index.ts';
import { attestReview, bytesOf, context, secret, secretUpdate, type Plain } from '../reviews.ts';

const of =
  (apiVersion: string, kind: string) =>
  (spec: Plain, metadata: Plain = {}): Plain => ({ apiVersion, kind, metadata, spec });
const [job, deployment, service] = [of('batch/v1', 'Job'), of('apps/v1', 'Deployment'), of('v1', 'Service')];
const labelled = { template: { metadata: { labels: { app: 'x' } } } };
const scaler = (version: string, note?: string) =>
  of(`autoscaling/${version}`, 'HorizontalPodAutoscaler')(
    {},
    note === undefined ? {} : { annotations: { [`autoscaling.alpha.kubernetes.io/${note}`]: '[]' } },
  );
const set = (rollingUpdate: Plain) => of('apps/v1', 'StatefulSet')({ updateStrategy: { rollingUpdate } });
const using = (memory: string, more = {}) => ({ resources: { requests: { memory } }, ...more });
const pod = (requests: Plain) =>
  of(
    'v1',
    'Pod',
  )({
    resources: { limits: { cpu: '1' }, requests: { cpu: '1', ...requests } },
    initContainers: [using('256Mi', { restartPolicy: 'Always' }), using('768Mi')],
    containers: [using('512Mi')],
  });

test.each<[string, boolean, read: Plain, admitted: Plain]>([
  ['a Job gets the labels of its template', true, job(labelled, { labels: { app: 'x' } }), job(labelled)],
  ['a Job gets no other labels', false, job(labelled, { labels: { app: 'y' } }), job(labelled)],
  ['a Job loses no label', false, job(labelled), job(labelled, { labels: { app: 'y' } })],
  ['a Deployment gets no labels', false, deployment(labelled, { labels: { app: 'x' } }), deployment(labelled)],
  ['autoscaling/v1 shows conditions as an annotation', true, scaler('v1', 'conditions'), scaler('v1')],
  ['the metrics of autoscaling/v1 are content', false, scaler('v1', 'metrics'), scaler('v1')],
  ['every annotation of autoscaling/v2 is content', false, scaler('v2', 'conditions'), scaler('v2')],
  ['an ExternalName has no traffic policy', true, service({ type: 'ExternalName' }), service({ type: 'ExternalName', internalTrafficPolicy: 'Local' })],
  ['any other Service keeps its traffic policy', false, service({ type: 'ClusterIP' }), service({ type: 'ClusterIP', internalTrafficPolicy: 'Local' })],
  ['an upgrade adds a default', true, set({ maxUnavailable: 1 }), set({})],
  ['an upgrade adds no other value', false, set({ maxUnavailable: 2 }), set({})],
  ['a Pod requests the peak of its containers', true, pod({ memory: '1Gi' }), pod({})],
  ['a Pod requests no other amount', false, pod({ memory: '768Mi' }), pod({})],
])('on read, %s', (_what, isSame, read, admitted) => {
  expect(jsonEqual(...comparableSides(read, admitted))).toBe(isSame);
}); // prettier-ignore

test('a key of a Secret without a value is the same as the empty one that is read back', () => {
  const review = secretUpdate(secret({ key: '' }), secret({ key: null }));
  expect(attestReview(bytesOf(review), context).empty).toBe(true);
});

test('verify compares a record in which an apply has removed the last annotation', () => {
  expect(comparedForm({ metadata: { name: 'x', annotations: null } })).toEqual({ metadata: { name: 'x' } });
});

const OPEN = { 'x-kubernetes-preserve-unknown-fields': true };

test.each<[string, boolean, properties: Plain, later: Plain, earlier: Plain]>([
  ['gets a new default', true, { a: { default: {}, properties: { b: { default: 1 } } } }, { a: { b: 1 } }, {}],
  ['gets no other value', false, { a: { default: 1 } }, { a: 2 }, {}],
  ['loses a field with its schema', true, {}, {}, { a: 1 }],
  ['cannot gain a field that pruning hides', false, {}, { a: 1 }, {}],
  ['loses a null that is no longer allowed', true, { a: {}, b: { default: 1 } }, { b: 1 }, { a: null, b: null }],
  ['keeps an allowed null', false, { a: { nullable: true, default: 1 } }, { a: 1 }, { a: null }],
  ['keeps the items of an open list', false, { a: { ...OPEN, items: { items: {} } } }, { a: [[{}]] }, { a: [[{ b: 1 }]] }],
  ['is pruned again below a known field', true, { a: { ...OPEN, properties: { b: {} } } }, { a: { b: {}, c: 1 } }, { a: { b: { x: 1 }, c: 1 } }],
  ['loses empty fields of embedded metadata', true, { a: { 'x-kubernetes-embedded-resource': true } }, { a: { metadata: {} } }, { a: { metadata: { labels: {} } } }],
  ['has empty embedded metadata where an apply left null', true, { a: { 'x-kubernetes-embedded-resource': true } }, { a: { metadata: {} } }, { a: { metadata: null } }],
  ['keeps the metadata of an embedded resource', false, { a: { 'x-kubernetes-embedded-resource': true } }, { a: {} }, { a: { metadata: {} } }],
])('a custom resource %s', (_what, isSame, properties, later, earlier) => {
  const versions = [{ name: 'v1', storage: true, schema: { openAPIV3Schema: { properties: { spec: { properties } } } } }];
  const custom = new CustomResource({ spec: { group: 'example.com', versions } });
  const widget = of('example.com/v1', 'Widget');
  expect(jsonEqual(...comparableSides(widget(later), widget(earlier), custom))).toBe(isSame);
}); // prettier-ignore

test('a custom resource may have what a former edition of its CRD stored, but nothing of a version that it never passed', () => {
  const version = (name: string, properties: Plain) => ({
    name,
    storage: name === 'v1',
    schema: { openAPIV3Schema: { properties: { spec: { properties } } } },
  });
  const edition = (properties: Plain) => ({
    spec: { group: 'example.com', versions: [version('v1', properties), version('v2', { tier: { default: 'v2' } })] },
  });
  const custom = new CustomResource(edition({ kept: {}, lost: {}, tier: { default: 'new' } }), [
    edition({ kept: {}, tier: { default: 'old' } }),
  ]);
  const widget = of('example.com/v1', 'Widget');
  const follows = (spec: Plain) => jsonEqual(...comparableSides(widget(spec), widget({ kept: 1, lost: 1 }), custom));
  expect(
    [
      { kept: 1, tier: 'old' },
      { kept: 1, lost: 1, tier: 'new' },
    ].map(follows),
  ).toEqual([true, true]);
  expect([{ kept: 1, tier: 'v2' }, { tier: 'new' }, { kept: 1, lost: 2 }].map(follows)).toEqual([false, false, false]);
});

test.each([
  { served: true, keepsFields: false, mayVanish: true },
  { served: true, keepsFields: true, mayVanish: false },
  { served: false, keepsFields: false, mayVanish: false },
])(
  'a field may vanish through a version that lacks it only if that is served, and fields need not stay: %o',
  ({ served, keepsFields, mayVanish }) => {
    const schemaWith = (properties: Plain) => ({ openAPIV3Schema: { properties: { spec: { properties } } } });
    const versions = [
      { name: 'v1', served: true, storage: true, schema: schemaWith({ size: {}, legacy: {} }) },
      { name: 'v2', served, schema: schemaWith({ size: {} }) },
    ];
    const custom = new CustomResource({ spec: { group: 'shop.example', versions } }, [], { keepsFields });
    const order = of('shop.example/v1', 'Order');
    const isSame = (spec: Plain): boolean =>
      jsonEqual(...comparableSides(order(spec), order({ size: 1, legacy: 2 }), custom));
    expect([isSame({ size: 1 }), isSame({ legacy: 2 }), isSame({ size: 1, legacy: 3 })]).toEqual([
      mayVanish,
      false,
      false,
    ]);
  },
);
