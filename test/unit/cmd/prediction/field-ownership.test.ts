import { expect, test } from 'vitest';
import {
  migratedEntries,
  withoutReleasedFields,
} from '../../../../cmd/kubectl-chain/core/prediction/field-ownership.ts';
import { conflictsIn } from '../../../../src/review/cluster/api-status.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';

const DEBUG = 'k:{"name":"DEBUG"}';
const ELEMENT = { '.': {}, 'f:name': {}, 'f:value': {} };
const NOTE = { 'f:metadata': { 'f:annotations': { 'f:kubectl.kubernetes.io/last-applied-configuration': {} } } };
const entry = (manager: string, operation: string, fieldsV1: Json): JsonObject => ({
  manager,
  operation,
  apiVersion: 'v1',
  fieldsType: 'FieldsV1',
  fieldsV1,
});
const [debug, other] = [{ name: 'DEBUG', value: '1' }, { name: 'OTHER' }];

test.each<[string, given: JsonObject, released: Json, kept: Json, left: JsonObject]>([
  ['a field that nobody else owns goes', { a: 1, b: 2 }, { 'f:a': {} }, {}, { b: 2 }],
  ['a shared field stays', { a: 1 }, { 'f:a': {} }, { 'f:a': {} }, { a: 1 }],
  [
    'an element goes, even if somebody else has changed its value',
    { env: [debug, other] },
    { 'f:env': { [DEBUG]: ELEMENT } },
    { 'f:env': { [DEBUG]: { 'f:value': {} } } },
    { env: [other] },
  ],
  [
    'a shared element loses only the fields that nobody else owns',
    { env: [debug] },
    { 'f:env': { [DEBUG]: ELEMENT } },
    { 'f:env': { [DEBUG]: { '.': {}, 'f:name': {} } } },
    { env: [{ name: 'DEBUG' }] },
  ],
  [
    'a set loses its values',
    { set: ['a', 'b'] },
    { 'f:set': { 'v:"a"': {} } },
    { 'f:set': { 'v:"b"': {} } },
    { set: ['b'] },
  ],
  [
    'the name stays when all owned metadata go',
    { metadata: { name: 'web', labels: { a: '1' } } },
    { 'f:metadata': { 'f:labels': { 'f:a': {} } } },
    {},
    { metadata: { name: 'web' } },
  ],
])('when a manager releases its fields, %s', (_title, given, released, kept, left) => {
  expect(withoutReleasedFields(given, [{ fieldsV1: released }], [{ fieldsV1: kept }])).toEqual(left);
});

test('a migration joins the fields of whoever wrote the last applied configuration with those of the new manager', () => {
  const scaler = entry('scaler', 'Update', { 'f:replicas': {} });
  const entries = [
    entry('kubectl-create', 'Update', { ...NOTE, 'f:data': { 'f:a': {} } }),
    entry('pipeline', 'Apply', { 'f:data': {} }),
    scaler,
  ];
  expect(migratedEntries(entries, 'pipeline', 'v1')).toEqual([
    entry('pipeline', 'Apply', { ...NOTE, 'f:data': { '.': {}, 'f:a': {} } }),
    scaler,
  ]);
});

test("with kubectl's own manager, a second entry keeps the last applied configuration", () => {
  expect(migratedEntries([entry('kubectl-client-side-apply', 'Update', NOTE)], 'kubectl', 'v1')).toEqual([
    entry('kubectl', 'Apply', NOTE),
    entry('kubectl-last-applied', 'Apply', NOTE),
  ]);
});

test('the owners of conflicting fields are read from both forms of the message', () => {
  const one =
    'error: Apply failed with 1 conflict: conflict with "kubectl" with subresource "scale" using apps/v1: .spec.replicas\nPlease review';
  expect(conflictsIn(one)).toEqual([{ manager: '"kubectl"', fields: ['.spec.replicas'] }]);
  const several =
    'error: Apply failed with 3 conflicts: conflicts with "a":\n- .data.x\n- .data.y\nconflicts with "b" using v1:\n- .data.z\nPlease review';
  expect(conflictsIn(several)).toEqual([
    { manager: '"a"', fields: ['.data.x', '.data.y'] },
    { manager: '"b"', fields: ['.data.z'] },
  ]);
});
