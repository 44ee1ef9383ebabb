import { expect, test } from 'vitest';
import { at, decodeReview, replayRequest, verifyBody } from '../../../src/change/index.ts';
import { renderDiff } from '../../../src/review/terminal/diff.ts';
import { codeOf } from '../ledger/refusal.ts';
import {
  attestReview,
  bytesOf,
  configMapUpdate,
  deploymentDelete,
  deploymentUpdate,
  exec,
  review,
  sha256,
  type Plain,
} from './reviews.ts';

function bodyOf(sent: unknown) {
  const { body, attestation } = attestReview(bytesOf(sent));
  return verifyBody(body, attestation, sha256);
}

function withRequest(sent: Plain, fields: Plain): Plain {
  return { ...sent, request: { ...sent['request'], ...fields } };
}

test.each([
  { userInfo: { groups: 'admins' } },
  { userInfo: { groups: [7] } },
  { userInfo: { username: 7 } },
  { namespace: ['prod'] },
])('a review with %j is refused for its shape', (fields) => {
  expect(codeOf(() => decodeReview(bytesOf(withRequest(deploymentDelete(), fields))))).toBe('CHANGE_REVIEW_SHAPE');
});

test('the object of a subresource or of a connection may have another name than its target', () => {
  const object = { metadata: { name: 'other', uid: 'stated' } };
  const token = review(
    'CREATE',
    { resource: 'serviceaccounts', kind: 'TokenRequest', sub: 'token', name: 'ci' },
    { object },
  );
  const connect = review('CONNECT', { resource: 'pods', kind: 'PodProxyOptions', name: 'web' }, { object });
  expect([token, connect].map((sent) => bodyOf(sent).whole.operation)).toEqual(['CREATE', 'CONNECT']);
});

test('a connection is bound to all of its options, and names no uid whatever they say', () => {
  const object = { command: ['ls'], metadata: { uid: 'stated', generation: 1 }, args: [] };
  const sent = withRequest(exec([]), { object });
  expect(attestReview(bytesOf(sent)).attestation.attributes.uid).toBe('');
  expect(bodyOf(sent).whole.new).toMatchObject({ metadata: object.metadata, args: [] });
});

test('only an eviction is a dry run by a field of its object', () => {
  const sent = deploymentUpdate((object) => (object['deleteOptions'] = { dryRun: ['All'] }));
  expect(attestReview(bytesOf(sent)).dryRun).toBe(false);
});

test('the tool that sends an UPDATE is no part of the change', () => {
  expect(attestReview(bytesOf(deploymentUpdate())).attestation.attributes.options).toBe('');
});

test('the options of a deletion may have 4,096 characters', () => {
  const sent = (length: number): Plain =>
    deploymentDelete({ propagationPolicy: 'p'.repeat(length - '{"propagationPolicy":""}'.length) });
  expect([4_096, 4_097].map((length) => codeOf(() => attestReview(bytesOf(sent(length)))))).toEqual([
    'accepted',
    'CHANGE_LIMIT',
  ]);
});

test('a voter sees every digit of a large number', () => {
  const sent = JSON.stringify(configMapUpdate({}, { id: 'NUMBER' })).replace('"NUMBER"', '12345678901234567891');
  expect(renderDiff(bodyOf(sent))).toContain('+ 12345678901234567891');
});

test('an object is requested again with a name that only looks generated, and not at all with a hidden value in a list', () => {
  const created = (more: Plain) => {
    const object = { apiVersion: 'v1', metadata: { name: 'a*****' }, ...more };
    return replayRequest(
      bodyOf(review('CREATE', { resource: 'things', kind: 'Thing', name: 'a*****' }, { object })),
      undefined,
    );
  };
  expect(created({})).toMatchObject({ metadata: { name: 'a*****' } });
  expect(created({ keys: [`hmac-sha256:${'0'.repeat(64)}`] })).toBeUndefined();
});

test('a change is not requested again on a list that has lost the changed element', () => {
  const body = bodyOf(deploymentUpdate((object) => (object['spec'].template.spec.containers[0].image = 'nginx:next')));
  expect(replayRequest(body, { spec: { template: { spec: { containers: [null] } } } })).toBeUndefined();
});

test('what every JavaScript object inherits is no field', () => {
  expect(at({ spec: {} }, 'spec', 'constructor')).toBeUndefined();
});
