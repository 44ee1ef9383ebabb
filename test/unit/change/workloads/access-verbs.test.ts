import { expect, test } from 'vitest';
import { verbOf } from '../../../../src/change/workloads/access-verbs.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { attributesOf } from '../../state-machine/test-chain.ts';

const SCALE = { paths: ['/spec/replicas'] };
const POD = { group: '', resource: 'pods' };

test.each<[string, string | undefined, Partial<ChangeAttributes>]>([
  ['other replicas', 'scale', SCALE],
  ['other replicas by the subresource', 'scale', { ...SCALE, subresource: 'scale' }],
  ['other replicas and another field', undefined, { paths: ['/spec/replicas', '/spec/template'] }],
  ['other replicas among paths that were cut', undefined, { ...SCALE, pathsTruncated: true }],
  ['another field', undefined, { paths: ['/spec/paused'] }],
  ['other replicas by another subresource', undefined, { ...SCALE, subresource: 'status' }],
  ['other replicas of a ReplicaSet', undefined, { ...SCALE, resource: 'replicasets' }],
  ['other replicas in another group', undefined, { ...SCALE, group: 'example.com' }],
  ['the deletion of a Deployment', undefined, { operation: 'DELETE' }],
  ['the deletion of a Pod, whatever its paths', 'delete-pod', { ...POD, operation: 'DELETE' }],
  ['the creation of a Pod', undefined, { ...POD, operation: 'CREATE' }],
  ['a shell', 'exec', { ...POD, operation: 'CONNECT', subresource: 'exec' }],
  ['a proxy', undefined, { ...POD, operation: 'CONNECT', subresource: 'proxy' }],
])('P1 %s: an access needs the verb %s', (_what, verb, request) => {
  expect(verbOf(attributesOf(request))).toBe(verb);
});
