import { expect, test } from 'vitest';
import { changeWords } from '../../../../cmd/kubectl-chain/audit/history/log/change-words.ts';
import { difference } from '../../../../src/change/diff/difference.ts';
import { pathsOfChanges } from '../../../../src/change/diff/paths.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const web = (container: JsonObject, metadata: JsonObject = {}): JsonObject => ({
  spec: { template: { metadata, spec: { containers: [{ name: 'web', ...container }] } } },
});
const labels = (value: string): JsonObject => ({ labels: { 'a/b': value, c: value, d: value, e: value } });
const secret = (digit: string): JsonObject => ({ data: { token: `hmac-sha256:${digit.repeat(64)}` } });

test.each<[string, string, JsonObject, JsonObject]>([
  ['replicas 2 -> 6', 'replicas', { spec: { replicas: 2 } }, { spec: { replicas: 6 } }],
  ['image web:1 -> web:2', 'image', web({ image: 'r.example/web:1' }), web({ image: 'r.example/web:2' })],
  ['image a.example/web -> b.example/web', 'image', web({ image: 'a.example/web' }), web({ image: 'b.example/web' })],
  ['restart', 'restart', web({}), web({}, { annotations: { 'kubectl.kubernetes.io/restartedAt': 'now' } })],
  ['env LOG added', 'env LOG', web({}), web({ env: [{ name: 'LOG', value: 'debug' }] })],
  ['data.token', 'data.token', secret('1'), secret('2')],
  [
    'image a -> b; label a/b 1 -> 2; label c 1 -> 2; and 2 more',
    'image; label a/b; label c; and 2 more',
    web({ image: 'a' }, labels('1')),
    web({ image: 'b' }, labels('2')),
  ],
])('an update reads "%s", and without a key "%s"', (withKey, withoutKey, old, now) => {
  const changes = difference(old, now);
  const line = {
    operation: 'UPDATE',
    group: 'apps',
    resource: 'deployments',
    namespace: 'shop',
    name: 'web',
    subresource: '',
    paths: pathsOfChanges(changes).paths,
  };
  const whole = { v: 1, operation: 'UPDATE', options: '', old, new: now } as const;
  expect(changeWords(line, { whole, changes }).join('; ')).toBe(withKey);
  expect(changeWords(line, undefined).join('; ')).toBe(withoutKey);
});
