import { describe, expect, test } from 'vitest';
import { writesAfter } from '../../../../cmd/kubectl-chain/audit/evidence/controller-writes.ts';
import { lossOf } from '../../../../cmd/kubectl-chain/audit/evidence/lost-writes.ts';
import {
  afterDeletion,
  deletionIn,
  madeByControlPlane,
  latestChange,
  undecidedSince,
} from '../../../../src/review/records/latest-change.ts';
import { LAST_APPLIED_PATH } from '../../../../src/change/index.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import type { Decision } from '../../../../src/types/transaction.ts';
import type { SpoolEntry } from '../../../../src/modules/admission/types.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { changeOf, CLUSTER } from '../../state-machine/test-chain.ts';
import { pod, spooled, written } from '../../modules/admission/spools.ts';

const object = { cluster: CLUSTER, group: '', resource: 'pods', namespace: 'prod-web', name: 'web-1-a' };
const is = { group: '', resource: 'pods', name: 'web-1-a', uid: 'uid-web-1-a' } as const;

const recordOf = (index: number, payload: object, decision: Decision): VerifiedRecord =>
  ({ index, leaf: { result: { decision } }, transaction: { payload } }) as unknown as VerifiedRecord;
const mutation = (index: number, decision: Decision = 'ADMITTED'): VerifiedRecord =>
  recordOf(index, { kind: 'mutation', attestation: changeOf('pod', { ...is, operation: 'UPDATE' }) }, decision);
const record = (index: number, ...entries: readonly SpoolEntry[]): VerifiedRecord =>
  recordOf(index, spooled(0, '', entries), 'RECORDED');

describe('P4 the latest change of an object', () => {
  test('is the newest admitted change, whatever was refused later', () => {
    const word = latestChange([mutation(3, 'REFUSED'), mutation(2), mutation(1)], object);
    expect(word).toMatchObject({ record: { index: 2 }, attestation: { attributes: { name: 'web-1-a' } } });
  });

  test('is a later deletion by the control plane', () => {
    const word = latestChange([record(5, written({ ...is, operation: 'DELETE' })), mutation(2)], object);
    expect(word).toMatchObject({ record: { index: 5 }, attributes: { operation: 'DELETE' }, attestation: undefined });
  });

  test('within a record with many entries is the last one about it', () => {
    const gone = written({ ...is, operation: 'DELETE' });
    expect(latestChange([record(5, gone, pod(), pod('web-1-b'))], object)?.attributes.operation).toBe('CREATE');
    expect(latestChange([record(5, pod(), gone, pod('web-1-b'))], object)?.attributes.operation).toBe('DELETE');
  });

  test('is not an update by the control plane, a subresource, another object or a gap', () => {
    const others = [
      written({ ...is, operation: 'UPDATE' }),
      written({ ...is, operation: 'CREATE', subresource: 'binding' }),
      written({ ...is, operation: 'DELETE', name: 'web-1-b' }),
      { gap: 'open', atMs: 1, count: null } as unknown as SpoolEntry,
    ];
    expect(latestChange([record(5, ...others), mutation(2)], object)?.record.index).toBe(2);
    expect(latestChange([record(5, ...others)], object)).toBeUndefined();
  });

  test('is not a stream, a token or an eviction, which do not change the object or have a later record', () => {
    const asked = ([operation, subresource]: readonly ['CONNECT' | 'CREATE', string]): VerifiedRecord =>
      recordOf(3, { kind: 'mutation', attestation: changeOf('x', { ...is, operation, subresource }) }, 'ADMITTED');
    for (const one of [
      ['CONNECT', 'exec'],
      ['CREATE', 'token'],
      ['CREATE', 'eviction'],
    ] as const)
      expect(latestChange([asked(one), mutation(2)], object)?.record.index).toBe(2);
  });

  test('for a deleted object is an earlier deletion: finalizers held it, or it was evicted', () => {
    const deleted = (attributes: object): VerifiedRecord =>
      recordOf(3, { kind: 'mutation', attestation: changeOf('x', { ...is, ...attributes }) }, 'ADMITTED');
    expect(deletionIn([mutation(4), deleted({ operation: 'DELETE' })], object)?.user).toBeDefined();
    expect(deletionIn([deleted({ operation: 'CREATE', subresource: 'eviction' })], object)).toBeDefined();
    expect(deletionIn([record(5, written({ ...is, operation: 'DELETE' })), mutation(4)], object)).toBeDefined();
    expect(
      deletionIn([mutation(4), deleted({ operation: 'CREATE' }), deleted({ operation: 'DELETE' })], object),
    ).toBeUndefined();
  });
});

describe('the object in the cluster', () => {
  const live = (metadata: JsonObject): JsonObject => ({ metadata });

  test('after a recorded deletion does not exist, or waits for its finalizers', () => {
    expect(afterDeletion(undefined, { user: 'gc' })[0]).toBe('MATCH');
    expect(afterDeletion(live({ deletionTimestamp: '2026-01-01T00:00:00Z' }), { user: 'gc' })[0]).toBe('MATCH');
    expect(afterDeletion(live({ uid: 'uid-other' }), { user: 'gc' })[0]).toBe('DRIFT');
  });

  test('created by the control plane is that object or another one', () => {
    expect(madeByControlPlane(live({ uid: 'uid-web-1-a' }), pod().attributes)[0]).toBe('BODY_UNAVAILABLE');
    expect(madeByControlPlane(live({ uid: 'uid-other' }), pod().attributes)[0]).toBe('DRIFT');
  });
});

test('P4 a write without a quorum is named, but explains nothing about an object', () => {
  const operations = ['CREATE', 'UPDATE', 'DELETE'] as const;
  const entries = operations.map((operation) => ({ ...written({ ...is, operation }), undecided: 'NO_QUORUM' }));
  const records = [record(5, ...entries), mutation(2)];
  expect(latestChange(records, object)?.record.index).toBe(2);
  expect(deletionIn(records, object)).toBeUndefined();
  expect(writesAfter(records, 2, pod().attributes)).toEqual([]);
  expect(undecidedSince(records, object, 2)).toContain('without a quorum: kubectl chain show 5.2');
  expect(undecidedSince(records, object, 6)).toBe('');
});

test('P4 a new last-applied-configuration explains no drift', () => {
  const { attributes } = changeOf('pod', { ...is, ...object });
  const explaining = (path: string) =>
    writesAfter([record(5, written({ ...is, operation: 'UPDATE', paths: [path] }))], 2, attributes);
  expect(explaining('/metadata/annotations/other')).toHaveLength(1);
  expect(explaining(LAST_APPLIED_PATH)).toEqual([]);
});

test.each([
  ['a creation of an object that existed', { operation: 'CREATE', uid: 'other' }, '', 'certain'],
  ['the creation of this object', { operation: 'CREATE' }, '', undefined],
  ['an update whose base is still current', { resourceVersion: '9' }, '', 'certain'],
  ['an update whose base a controller also wrote', { resourceVersion: '7' }, '7', 'possible'],
  ['the only update of its base', { resourceVersion: '7' }, '8', undefined],
] as const)('P4 whether an admitted change was lost: %s', (_title, change, rivalBase, loss) => {
  const update = { ...is, resource: 'services', operation: 'UPDATE' } as const;
  const attestation = changeOf('x', { ...update, ...change });
  const own = recordOf(2, { kind: 'mutation', attestation }, 'ADMITTED');
  const records = [record(3, written({ ...update, resourceVersion: rivalBase })), own];
  const live = { metadata: { uid: is.uid, resourceVersion: '9' } };
  expect(lossOf({ record: own, attributes: attestation.attributes, attestation: undefined }, live, records)).toBe(loss);
});
