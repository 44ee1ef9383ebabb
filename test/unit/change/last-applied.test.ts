import { expect, test } from 'vitest';
import { lastAppliedChange } from '../../../src/change/last-applied.ts';
import type { Review } from '../../../src/change/review.ts';
import type { JsonObject } from '../../../src/types/json.ts';

const annotated = (content: JsonObject, file: JsonObject): JsonObject => ({
  apiVersion: 'v1',
  ...content,
  metadata: { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(file) } },
});

/** The object was as the file `before` says. Now it is `live`, and its annotation is the file `after`. */
function forgotten(before: JsonObject, after: JsonObject, live: JsonObject, old = before): string | undefined {
  const review = {
    operation: 'UPDATE',
    subresource: '',
    oldObject: annotated(old, before),
    object: annotated(live, after),
  };
  return lastAppliedChange(review as Review)?.forgotten;
}

const web = (container: JsonObject): JsonObject => ({ spec: { containers: [{ name: 'web', ...container }] } });
const DEBUG = { name: 'DEBUG', value: '1' };

test.each<[string, JsonObject, JsonObject, string]>([
  ['a key', { data: { a: '1', debug: '' } }, { data: { a: '1' } }, 'data.debug'],
  ['a key that is named like a defaulted field', { data: { path: '/' } }, { data: { path: null } }, 'data.path'],
  ['a variable', web({ env: [DEBUG] }), web({ env: [] }), 'spec.containers.web.env.DEBUG.name'],
  ['a list without keys', web({ args: ['--debug'] }), web({}), 'spec.containers.web.args'],
  ['the type of a Service', { spec: { type: 'NodePort' } }, { spec: {} }, 'spec.type'],
])('%s is forgotten if it leaves the annotation, unless it leaves the object too', (_what, before, after, path) => {
  expect([forgotten(before, after, before), forgotten(before, after, after)]).toEqual([path, undefined]);
});

test.each<[string, JsonObject, JsonObject]>([
  ['the replicas', { spec: { replicas: 1 } }, { spec: {} }],
  ['a protocol', web({ ports: [{ containerPort: 80, protocol: 'TCP' }] }), web({ ports: [{ containerPort: 80 }] })],
  ['the usual type of a Service', { spec: { type: 'ClusterIP' } }, { spec: {} }],
  ['a key that moves to stringData', { data: { a: 'MQ==' } }, { stringData: { a: '1' } }],
])('a file may drop %s, which the API server sets again', (_what, before, after) => {
  expect(forgotten(before, after, before)).toBeUndefined();
});

test('a file may drop a key of stringData, which kubectl leaves in the Secret', () => {
  const live = { data: { a: 'MQ==' } };
  expect(forgotten({ stringData: { a: '1' } }, {}, live, live)).toBeUndefined();
  expect(forgotten(live, {}, live, live)).toBe('data.a');
});

test('a new key must be listed, but not one that a controller has added before', () => {
  const [file, filled] = [{ data: { a: '2' } }, { data: { a: '2', b: '1' } }];
  expect(forgotten({ data: { a: '1' } }, file, filled)).toBe('data.b');
  expect(forgotten({ data: { a: '1' } }, file, filled, filled)).toBeUndefined();
});
