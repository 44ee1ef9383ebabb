import { expect, test } from 'vitest';
import type { Policy } from '../../../src/governance/policy.ts';
import { retentionMs } from '../../../src/views/retention.ts';
import { paramsOfNewChain } from '../../../src/operate/genesis-command.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import { changeOf } from '../state-machine/test-chain.ts';

const DAY_MS = 86_400_000;
const deployments = [{ group: 'apps', resource: 'deployments' }];
const spec = {
  clusters: ['*'],
  mode: 'warn',
  match: [{ resources: deployments, namespaces: ['shop'], operations: ['DELETE'], users: ['bob'] }],
  exclude: [{ users: ['reloader'] }],
};
const policies = [{ spec }] as unknown as Policy[];
const days = (params: Parameters<typeof retentionMs>[0], write: Partial<ChangeAttributes>): number =>
  retentionMs(params, policies, changeOf('', { ...deployments[0], namespace: 'shop', ...write }).attributes) / DAY_MS;

test.each<[string, Partial<ChangeAttributes>, number]>([
  ['another namespace', { namespace: 'tools' }, 30],
  ['another resource', { group: '', resource: 'configmaps' }, 30],
  ['an object of a policy, by any operation and user', {}, 400],
  ['an exempt controller', { user: 'reloader' }, 400],
  ['a subresource of such an object', { subresource: 'status' }, 400],
  [
    'a webhook',
    { group: 'admissionregistration.k8s.io', resource: 'mutatingwebhookconfigurations', namespace: '' },
    400,
  ],
])('a new chain keeps the contents of a write of %s', (_what, write, expected) => {
  expect(days(paramsOfNewChain(9), write)).toBe(expected);
});

test('P9: without the parameter, all contents are kept equally long', () => {
  expect(days(paramsOfNewChain(8), { namespace: 'tools' })).toBe(400);
});

test('ungoverned contents are never kept longer than others', () => {
  expect(days({ ...paramsOfNewChain(9), ungovernedBodyRetentionMs: 500 * DAY_MS }, { namespace: 'tools' })).toBe(400);
});
