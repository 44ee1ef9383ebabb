import { expect, test } from 'vitest';
import {
  accountsOf,
  exemptionChanges,
  surveyOfRelease,
} from '../../../../cmd/kubectl-chain/configuration/exemptions/of-release.ts';
import { obstacleTo, refusedWrites, type ReleaseSurvey } from '../../../../src/review/controllers/writer.ts';
import { refusedAnyway, refusedParts } from '../../../../src/review/controllers/refusal.ts';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { KubeApi } from '../../../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { matching, requestOf, type Probe } from '../../../../src/review/coverage/requests.ts';
import { writeRequest } from '../../../../cmd/kubectl-chain/core/prediction/predict-request.ts';
import { parseExemptions, parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { HELM_RELEASE, TOKEN_SECRET } from '../../../../src/governance/rights.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { withExemptions } from '../../../../src/modules/committee/exemptions.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { cleanUp, newWorld, terminalOf } from '../fake-terminal.ts';
import { afterVote } from './release-fixtures.ts';
import { account, siteOf } from './sites.ts';

cleanUp();

const KEYGEN = account('keygen');
const IN_SHOP = { user: KEYGEN, namespaces: ['shop'] };
const [SHOP, BANK] = [policyOf('shop'), policyOf('bank')];

function policyOf(name: string) {
  return { name, spec: parsePolicySpec(namespacePolicy(name, { approvals: 2 }).spec, APP_VERSION_NEWEST) };
}

const surveyOf = (rules: readonly string[], user = KEYGEN): ReleaseSurvey => ({
  ...siteOf([{ user, rules }]),
  cluster: { name: 'main' as ClusterId },
  policies: [SHOP, BANK],
});

test('accounts are found in hooks, workloads and custom resources', () => {
  const created = (kind: string, spec: JsonObject, annotations = {}) =>
    writeRequest(
      { username: 'alice', groups: [] },
      { resource: { group: '', version: 'v1', resource: '', kind, isNamespaced: true }, namespace: 'ops', old: null },
      { metadata: { name: 'one', annotations }, spec },
    );
  const pods = (serviceAccountName: string) => ({ template: { spec: { serviceAccountName, containers: [] } } });
  expect(
    accountsOf([
      created('Deployment', pods('')),
      created('CronJob', { jobTemplate: { spec: pods('cleaner') } }),
      created('Prometheus', { serviceAccountName: 'metrics' }),
      created('Service', { ports: [] }),
      created('Job', pods('keygen'), { 'helm.sh/hook': 'pre-install' }),
    ]).map(({ user, isHook }) => [user, isHook]),
  ).toEqual([
    [account('default'), false],
    [account('cleaner'), false],
    [account('metrics'), false],
    [KEYGEN, true],
  ]);
});

test('reading, events, leases, status reports and cluster-scoped objects are no reason for a warning', () => {
  const rules = [
    ':secrets:get,list',
    ':events,nodes',
    'coordination.k8s.io:leases',
    'networking.k8s.io:ingresses/status',
  ];
  expect(refusedWrites(surveyOf(rules), KEYGEN, 'shop', ['objects'])).toEqual([]);
});

test("the exemption admits the hook's Secrets in the release's namespace, nothing else, and is offered once", () => {
  const survey = surveyOf([':secrets,pods/exec:get,create']);
  const [change, ...others] = exemptionChanges([{ ...IN_SHOP, survey, allowed: [] }]);
  if (change?.type !== 'exemption-put') throw new Error('no exemption');
  expect([change.policy, others]).toEqual(['shop', []]);

  const spec = parsePolicySpec(
    withExemptions(SHOP.spec, parseExemptions(change, APP_VERSION_NEWEST)),
    APP_VERSION_NEWEST,
  );
  const after = { ...survey, policies: [{ ...SHOP, spec }, BANK] };
  const impersonated: Probe = {
    operation: 'CREATE',
    group: '',
    resource: 'secrets',
    secretType: 'Opaque',
    user: KEYGEN,
  };
  const own: Probe = { ...impersonated, credential: 'token' };
  const probes: readonly Probe[] = [
    own,
    impersonated,
    { ...own, operation: 'UPDATE' },
    { ...own, namespace: 'bank' },
    { ...own, secretType: TOKEN_SECRET },
    { ...own, secretType: HELM_RELEASE },
    { ...own, operation: 'CONNECT', resource: 'pods/exec' },
  ];
  expect(probes.filter((probe) => matching(after, requestOf(after, 'shop', probe)).length === 0)).toEqual([own]);
  expect(exemptionChanges([{ ...IN_SHOP, survey: after, allowed: [] }])).toEqual([]);
});

const OPERATOR_RULES = [
  ':secrets,pods/exec,serviceaccounts/token:create',
  'db.example:pools/status:update',
  'rbac.authorization.k8s.io:roles:create',
  'apiextensions.k8s.io:customresourcedefinitions:update',
];

test('each far-reaching right is a part of its own, and the limits of the plain exemption are named', () => {
  expect(refusedParts({ ...IN_SHOP, survey: surveyOf(OPERATOR_RULES) }).map(({ text }) => text)).toEqual([
    'writes secrets, roles of its own custom resources in shop, or the CA bundles of customresourcedefinitions',
    'enters or connects to Pods (pods/exec) in shop',
    'gets tokens of ServiceAccounts (serviceaccounts/token, secrets) in shop',
    'grants any permission that it has (roles) in shop',
    "changes or deletes any of the cluster's customresourcedefinitions",
  ]);
});

test.each([
  [[]],
  [['connections']],
  [['roles', 'definitions']],
  [['connections', 'tokens', 'roles', 'definitions']],
] as const)('after an exemption with the rights %j, exactly the other parts are refused', (allowed) => {
  const survey = surveyOf(OPERATOR_RULES);
  const after = afterVote(survey, exemptionChanges([{ ...IN_SHOP, survey, allowed }]));
  const accepted: readonly string[] = ['objects', ...allowed];
  expect(refusedParts({ ...IN_SHOP, survey: after })).toEqual(
    refusedParts({ ...IN_SHOP, survey }).filter(({ right }) => !accepted.includes(right)),
  );
});

test('of the webhooks that an operator may write, only the governed ones are named', () => {
  const survey = surveyOf(['admissionregistration.k8s.io:*']);
  expect(refusedAnyway({ ...IN_SHOP, survey })).toEqual(['mutatingwebhookconfigurations']);
});

test.each([
  ['argocd-secret-init', true, ':secrets', undefined],
  ['argocd-secret-init', true, '*:*', 'its RBAC allows nearly everything'],
  ['argocd-server', false, ':secrets', "it seems to be a deployment tool that applies other people's changes"],
  ['default', true, ':secrets', 'every Pod without an account of its own would get the exemption'],
])('the obstacle to exempting %s (hook: %s) with %s is: %s', (name, isHook, rule, obstacle) => {
  const user = account(name);
  expect(obstacleTo(surveyOf([rule], user), { user, isHook, workload: 'job/one', isNew: true }, ['shop'])).toBe(
    obstacle,
  );
});

test('a ClusterRole has the rules that the cluster will aggregate into it', async () => {
  const rbac = (kind: string, name: string, fields: JsonObject, labels = {}): JsonObject => ({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind,
    metadata: { name, labels },
    ...fields,
  });
  const creates = (resource: string) => ({ rules: [{ apiGroups: [''], resources: [resource], verbs: ['create'] }] });
  const world = newWorld();
  world.kubectl = () => ({ code: 0, stderr: '', stdout: Buffer.from('') });
  const survey = await surveyOfRelease(new KubeApi(terminalOf(world), {}), [
    rbac('ClusterRole', 'all', { aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: 'keygen' } }] } }),
    rbac('ClusterRole', 'part', creates('secrets'), { part: 'keygen' }),
    rbac('ClusterRole', 'other', creates('services'), { part: 'other' }),
    rbac('ClusterRoleBinding', 'all', {
      roleRef: { kind: 'ClusterRole', name: 'all' },
      subjects: [{ kind: 'User', name: KEYGEN }],
    }),
  ]);
  const refused = refusedWrites({ ...surveyOf([]), ...survey }, KEYGEN, 'shop', ['objects']);
  expect(refused.map(({ entry }) => entry.resources?.[0]?.resource)).toEqual(['secrets']);
});
