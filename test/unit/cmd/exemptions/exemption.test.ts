import { expect, test } from 'vitest';
import type { Site } from '../../../../src/review/cluster/survey.ts';
import type { Allowance } from '../../../../cmd/kubectl-chain/configuration/exemptions/arguments.ts';
import { exemptionOf } from '../../../../cmd/kubectl-chain/configuration/exemptions/exemption.ts';
import { withControllers } from '../../../../cmd/kubectl-chain/configuration/govern/choose-controllers.ts';
import { groupedSpec } from '../../../../src/governance/exemptions.ts';
import { policyMatches } from '../../../../src/governance/match.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import { HELM_RELEASE, RBAC_GROUP, TOKEN_SECRET } from '../../../../src/governance/rights.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { shopExcluding } from '../../governance/governed-namespace.ts';
import { alone, attributesOf } from '../../state-machine/test-chain.ts';
import { cleanUp, newWorld, terminalOf } from '../fake-terminal.ts';
import { account, siteOf } from './sites.ts';

cleanUp();

type Write = Partial<ChangeAttributes>;

const manager = account('manager');
const secret = (secretType: string): Write => ({ group: '', resource: 'secrets', secretType });
const role = { group: RBAC_GROUP, resource: 'roles' };
const crd = {
  group: 'apiextensions.k8s.io',
  resource: 'customresourcedefinitions',
  namespace: '',
  name: 'dbs.db.example',
  paths: ['/spec/versions'],
};

function exempting(
  rules: readonly string[],
  { user = manager, allowed = [] as readonly Allowance[] } = {},
): PolicySpec {
  return shopExcluding(exemptionOf(siteOf([{ user, rules }]), { user, allowed }).entries);
}

const passes = (spec: PolicySpec, write: Write): boolean =>
  !policyMatches(spec, attributesOf({ namespace: 'shop', user: manager, credential: 'token', ...write }));

const governed = (site: Site, exempt: readonly string[]): Promise<readonly PolicySpec[]> =>
  withControllers(terminalOf(newWorld()), [shopExcluding([])], [site], { exempt });

test.each<[readonly string[], Write, Write]>([
  [['apps:deployments:patch'], { name: 'tomorrow' }, { operation: 'DELETE' }],
  [['apps:deployments'], {}, { user: account('other') }],
  [['apps:deployments:update:web,db*'], {}, { name: 'db-1' }],
  [['apps:deployments,stateful*'], {}, { resource: 'statefulsets' }],
  [['apps:deployments:patch', 'apps:statefulsets:create'], {}, { resource: 'statefulsets' }],
  [['*:*/scale:update'], { subresource: 'scale', paths: ['/spec/replicas'] }, {}],
  [[`${RBAC_GROUP}:roles`, 'db.example:dbs/status'], { ...role, owner: 'Db.db.example' }, role],
  [[`${crd.group}:${crd.resource}:update:${crd.name}`], crd, { ...crd, name: 'queues.db.example' }],
])('P1 a copy of %j exempts %j, and not %j', (rules, inside, outside) => {
  expect([inside, outside].map((write) => passes(exempting(rules), write))).toEqual([true, false]);
});

test('P1 a copy of cluster-wide RBAC holds in one namespace', () => {
  expect(passes({ ...exempting(['*:*']), match: [{}] }, { namespace: 'bank' })).toBe(false);
});

test.each([':secrets', '*:*'])("P1 a copy of %s omits Helm's and token Secrets", (rule) => {
  const spec = exempting([rule]);
  expect(['Opaque', HELM_RELEASE, TOKEN_SECRET].filter((type) => passes(spec, secret(type)))).toEqual(['Opaque']);
});

test.each<[Allowance, Write]>([
  ['connections', { operation: 'CONNECT', group: '', resource: 'pods', subresource: 'exec' }],
  ['tokens', { operation: 'CREATE', group: '', resource: 'serviceaccounts', subresource: 'token' }],
  ['tokens', secret(TOKEN_SECRET)],
  ['roles', role],
  ['definitions', crd],
])('P1 only RBAC together with --allow %s exempts %j', (right, write) => {
  const allowed = [right];
  const specs = [exempting(['*:*'], { allowed }), exempting(['*:*']), exempting([':pods'], { allowed })];
  expect(specs.map((spec) => passes(spec, write))).toEqual([true, false, false]);
});

test.each<[string, readonly Allowance[], boolean]>([
  [manager, [], true],
  [manager, ['impersonation'], false],
  ['eks:network-policy', [], false],
])('P1 without a token, %s with the allowances %j needs votes: %s', (user, allowed, needsVotes) => {
  expect(
    policyMatches(exempting(['apps:deployments'], { user, allowed }), attributesOf({ namespace: 'shop', user })),
  ).toBe(needsVotes);
});

test.each<[string, string, Write]>([
  ['keda-operator', '*:*', { subresource: 'scale', paths: ['/spec/replicas'] }],
  [
    'reloader',
    'apps:deployments:patch',
    { paths: ['/spec/template/metadata/annotations/reloader.stakater.com~1last'] },
  ],
])('P1 %s with %s does its work, and sets no image', (name, rule, work) => {
  const user = account(name);
  expect([work, {}].map((write) => passes(exempting([rule], { user }), { ...write, user }))).toEqual([true, false]);
});

test.each([
  ['ops:argocd-controller', 'looks like a deployer'],
  ['ops:managr', 'did you mean ops:manager?'],
])('--exempt %s is refused: %s', async (name, reason) => {
  const site = siteOf([manager, account('argocd-controller')].map((user) => ({ user, rules: [':pods'] })));
  await expect(governed(site, [name])).rejects.toThrow(reason);
});

test('a refused release shows a deployer, whatever its name', () => {
  const writes = [attributesOf({ user: manager })];
  expect(() => exemptionOf(siteOf([]), { user: manager, allowed: [], writes })).toThrow('looks like a deployer');
});

/** Of the size and shape of a database operator's ClusterRole. */
const operatorRules = (group: string): readonly string[] => [
  ':configmaps,secrets,services',
  ':configmaps/status,secrets/status:get,patch,update',
  ':events:create,patch',
  ':persistentvolumeclaims,pods,pods/exec:create,delete,get,patch',
  ':serviceaccounts:create,get,patch,update',
  'admissionregistration.k8s.io:mutatingwebhookconfigurations,validatingwebhookconfigurations:get,patch',
  'apps:deployments',
  'batch:jobs:create,delete,get,patch',
  'coordination.k8s.io:leases',
  'monitoring.coreos.com:podmonitors',
  'policy:poddisruptionbudgets',
  `${RBAC_GROUP}:rolebindings,roles:create,get,patch,update`,
  'snapshot.storage.k8s.io:volumesnapshots:create,get,patch',
  ...['backups', 'clusters', 'databases', 'poolers', 'publications', 'scheduledbackups', 'subscriptions'].flatMap(
    (kind) => [`${group}:${kind}`, `${group}:${kind}/status,${kind}/finalizers:get,patch,update`],
  ),
];

test('the order of the rules makes no difference', () => {
  const rules = operatorRules('db.example');
  expect(exempting(rules.toReversed())).toEqual(exempting(rules));
});

test('a controller may have more kinds than one entry can list', () => {
  const spec = exempting(Array.from({ length: 100 }, (_, i) => `cloud.example:kind${i}`));
  expect(passes(spec, { group: 'cloud.example', resource: 'kind99' })).toBe(true);
});

test('twenty operators fit into one policy and one transaction', async () => {
  const grants = Array.from({ length: 20 }, (_, i) => ({
    user: account(`database-${i}-controller-manager`),
    rules: operatorRules(`database-${i}.example.com`),
  }));
  const users = grants.map(({ user }) => user);
  const spec = (await governed(siteOf(grants), users))[0]!;
  expect(users.filter((user) => !passes(spec, { user }))).toEqual([]);
  const put = { type: 'policy-put', name: 'shop', spec: groupedSpec(spec), replaces: null } as const;
  expect(alone().configure('alpha', [put])).toBe('DONE OK');
});

test('P9 with unlimited RBAC, a repetition keeps the narrow exemption in force', () => {
  const narrow = { resources: [{ group: '', resource: 'pods' }], namespaces: ['shop'], users: [manager] };
  const site = siteOf([{ user: manager, rules: ['*:*:*'] }]);
  const { entries } = exemptionOf(site, { user: manager, allowed: [], inForce: [narrow] });
  expect(entries).toEqual([{ ...narrow, credentials: ['token'] }]);
});
