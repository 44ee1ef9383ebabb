import { expect, test } from 'vitest';
import { standardSpec } from '../../../src/review/configuration/policies/standard-spec.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import { retentionMs } from '../../../src/views/retention.ts';
import { PARAMS_OF_NEW_CHAIN } from '../../../src/operate/genesis-command.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import { changeOf, genesisOf } from '../state-machine/test-chain.ts';

const DAY_MS = 86_400_000;
const deployments = [{ group: 'apps', resource: 'deployments' }];
const narrow = {
  clusters: ['*'],
  mode: 'warn',
  match: [{ resources: deployments, namespaces: ['shop'], operations: ['DELETE'], users: ['bob'] }],
  exclude: [{ users: ['reloader'] }],
};

/** Zero if the values are not kept. */
function days(params: Parameters<typeof retentionMs>[0], write: Partial<ChangeAttributes>, spec: object = narrow) {
  const { attributes } = changeOf('', { ...deployments[0], namespace: 'shop', ...write });
  return (retentionMs(params, [{ spec }] as unknown as Policy[], attributes) ?? 0) / DAY_MS;
}

test.each<[string, Partial<ChangeAttributes>, number]>([
  ['another namespace', { namespace: 'tools' }, 0],
  ['another resource', { group: '', resource: 'configmaps' }, 0],
  ['an object of a policy, by any operation and user', {}, 400],
  ['an exempt controller', { user: 'reloader' }, 400],
  ['a subresource of such an object', { subresource: 'status' }, 400],
  ['an autoscaler beside it', { group: 'autoscaling', resource: 'horizontalpodautoscalers' }, 30],
  ['a CRD', { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions', namespace: '' }, 30],
  [
    'a webhook',
    { group: 'admissionregistration.k8s.io', resource: 'mutatingwebhookconfigurations', namespace: '' },
    400,
  ],
])('P5: how long a new chain keeps the values of a write of %s', (_what, write, expected) => {
  expect(days(PARAMS_OF_NEW_CHAIN, write)).toBe(expected);
});

test.each([
  ['the policy of a namespace', standardSpec('shop', genesisOf().orgs)],
  ['an exclusion of the namespace', { clusters: ['*'], match: [{}], exclude: [{ namespaces: ['hr'] }] }],
  ['a policy for cluster-scoped objects', { clusters: ['*'], match: [{ scopes: ['Cluster'] }], exclude: [] }],
])('P5: no values of an ungoverned namespace are kept under %s', (_what, spec) => {
  expect(days(PARAMS_OF_NEW_CHAIN, { namespace: 'hr' }, spec)).toBe(0);
});

test('a vote keeps them in the namespaces that it names, and never longer than other values', () => {
  const params = { ...PARAMS_OF_NEW_CHAIN, valuesKeptIn: ['tool*'] };
  expect(['tools', 'hr'].map((namespace) => days(params, { namespace }))).toEqual([30, 0]);
  expect(days({ ...params, ungovernedBodyRetentionMs: 500 * DAY_MS }, { namespace: 'tools' })).toBe(400);
});
