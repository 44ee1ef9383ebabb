import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { plainText } from '../../../../src/text/sentence.ts';
import { accountCover, backendCover, RBAC_COVER, volumeCover } from '../../../../src/review/coverage/covers.ts';
import { holeLines } from '../../../../src/review/coverage/hole-lines.ts';
import { coveredNamespaces, isCircumvented } from '../../../../src/review/coverage/holes.ts';
import { enforcer, requestOf, type Probe, type Rules } from '../../../../src/review/coverage/requests.ts';
import { reviewHoles } from '../../../../src/review/coverage/review-holes.ts';
import { workloadPolicy } from './workload-policy.ts';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { isClosed, requiredScope } from '../../../../src/governance/zone.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';

const cluster = { name: 'prod' as ClusterId, chainNamespace: 'chain' };
const rulesOf = (...specs: readonly object[]): Rules => ({
  cluster,
  policies: specs.map((spec, i) => ({
    name: `p${i}`,
    spec: parsePolicySpec({ clusters: ['*'], require: { approvals: 2 }, ...spec }, APP_VERSION_NEWEST),
  })),
});
const warned = (...specs: readonly object[]): string =>
  holeLines(rulesOf(...specs))
    .warnings.map(plainText)
    .join('\n');
const of = (resource: string, group = '') => ({ resources: [{ group, resource }] });
const governed = parsePolicySpec(namespacePolicy('shop', { approvals: 2 }).spec, APP_VERSION_NEWEST);
const excluding = (...exclude: readonly object[]): object => ({ ...governed, exclude });
const deployments = (more: object = {}): object => ({
  match: [{ ...of('deployments', 'apps'), namespaces: ['shop'], ...more }],
});
const protect = workloadPolicy(['a', 'b', 'c'], ['shop']).spec;

describe('what one person can still do', () => {
  test("ends with a command in which the proposer's namespace is one word", () => {
    expect(warned(deployments({ namespaces: ['a;$(id)'] }))).toMatch(/ propose govern 'a;\$\(id\)'$/);
  });

  test('is nothing in a governed namespace, whatever other policies leave out', () => {
    expect(warned(governed)).toBe('');
    expect(warned(deployments(), excluding(of('configmaps')), governed)).toBe('');
    expect(holeLines(rulesOf(governed)).notes).toEqual([
      expect.stringContaining('can evict pods'),
      expect.stringContaining('image tags can move'),
    ]);
  });

  test('is nothing under the sample policy of the manual', () => {
    const page = readFileSync(new URL('../../../../docs/guides/policies.md', import.meta.url), 'utf8');
    const { spec } = parse(/```yaml\n([^`]*)/.exec(page)![1]!) as { spec: object };
    expect([coveredNamespaces(rulesOf(spec)), warned(spec)]).toEqual([['prod-*'], '']);
  });

  test('under a policy for workloads only', () => {
    expect(warned(protect)).toMatchInlineSnapshot(`
      "in shop, one person can still change what runs: configmaps, secrets, controllerrevisions
      in shop, one person can still enter pods or act as them: pods/portforward, pods/proxy, services/proxy, serviceaccounts/token, token secrets, roles, rolebindings
      in shop, one person can still redirect traffic: services, endpoints, endpointslices, ingresses, networkpolicies, labels of pods
      in shop, one person can still stop or scale workloads: DELETE pods, pods/resize, horizontalpodautoscalers, serviceaccounts, resourcequotas, limitranges, poddisruptionbudgets
      in shop, one person can still delete data: persistentvolumeclaims, configmaps, secrets
      in shop, one person can still rewrite new pods: mutatingwebhookconfigurations, mutatingadmissionpolicies, mutatingadmissionpolicybindings, labels of the namespace
      to require votes for these, widen the policy, or run: kubectl chain propose govern shop"
    `);
  });

  test.each<[string, readonly object[], string]>([
    ['Deployments alone', [deployments()], 'change what runs: images of running pods, configmaps, secrets, templates of replicasets\n'],
    ['one Deployment', [deployments({ names: ['web'] })], 'secrets, templates of replicasets\n'],
    ['one field', [deployments({ operations: ['UPDATE'], paths: ['/**/image'] })], 'templates of deployments (in part)'],
    ['one user', [deployments({ users: ['eve'] })], 'templates of deployments (in part)'],
    ['no connections', [{ match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'] }] }], 'in any namespace, one person can still enter pods or act as them: pods/exec,'],
    ['an excluded operation', [excluding({ ...of('services'), operations: ['DELETE'] })], 'redirect traffic: DELETE services\n'],
    ["Helm's names without the type", [excluding({ ...of('secrets'), names: ['sh.helm.release.v1.*'] })], '(token secrets), delete data (secrets), under the name sh.helm.release.v1.*'],
    ['an excluded field', [excluding({ paths: ['/spec/template/**/image'], ...of('deployments', 'apps') })], '(templates of deployments), at /spec/template/spec/**/image'],
    ['an excluded person', [excluding({ users: ['eve'] })], 'whoever can act as eve can still change what runs, start'],
    ['an excluded owner', [excluding({ ...of('services'), users: ['eve'], owners: ['Db.x.io'] })], '(services), with an owner of the kind Db.x.io'],
    ['an excluded deployer', [excluding({ users: ['system:serviceaccount:argocd:controller'] })], 'argocd:controller can still change what runs'],
    ['an excluded group', [excluding({ groups: ['sre'], ...of('pods/exec') })], 'a member of sre can still enter pods or act as them (pods/exec)'],
    ['overlapping patterns', [{ match: [{ namespaces: ['prod-*'] }], exclude: [{ ...of('ingresses', '*'), namespaces: ['*-eu'] }] }], '(ingresses), in prod-*-eu'],
    ['exclusions that add up', [excluding({ users: ['eve'] }), excluding({ ...of('services'), names: ['web'] })], 'eve can still redirect traffic (services), under the name web'],
    ['a condition', [{ ...governed, when: 'has(object.data)' }], 'if `when` is false in policy p0'],
    ['a second policy that only warns', [protect, { ...governed, mode: 'warn' }], 'configmaps'],
    ['a second policy for another cluster', [protect, { ...governed, clusters: ['test'] }], 'configmaps'],
  ])('with %s', (_what, specs, said) => {
    expect(warned(...specs)).toContain(said);
  }); // prettier-ignore

  test.each<[string, object]>([
    ['a policy without workloads', { match: [of('orders', 'shop.example')] }],
    ['an excluded annotation', excluding({ paths: ['/metadata/annotations/stamp'] })],
    ['a namespace that is excluded as a whole', { match: [{}], exclude: [{ namespaces: ['dev'] }] }],
  ])('is not invented for %s', (_what, spec) => {
    expect(warned(spec)).toBe('');
  });

  test('as an exempt program is a note, from a policy or from the record', () => {
    const user = 'system:serviceaccount:db:operator';
    const operators = [{ user, operations: ['CREATE'], group: '', resources: ['pods'], reason: '' } as const];
    const rules = rulesOf(excluding({ users: [user], ...of('statefulsets/scale', 'apps') }));
    const { warnings, notes } = holeLines({ ...rules, cluster: { ...cluster, operators } });
    expect(warnings).toEqual([]);
    expect(notes[0]).toBe(
      `in shop, whoever can act as ${user} can still start other pods (pods), stop or scale workloads (statefulsets/scale)`,
    );
  });

  test('is in the review of a policy that only warns, and of a removal', () => {
    const first = (spec: object, name: string) =>
      reviewHoles([cluster], rulesOf(spec).policies, name, governed).warnings[0];
    expect(first({ ...protect, mode: 'warn' }, 'p0')).toMatch(/^once enforced: in shop, .*configmaps/);
    expect(first(protect, 'removed')).toMatch(/^in shop, .*configmaps/);
  });
});

test('a policy is circumvented only if it demands votes for what runs, and anybody can change that otherwise', () => {
  const specs = [
    protect,
    deployments(),
    governed,
    deployments({ operations: ['DELETE'] }),
    excluding({ users: ['eve'] }),
  ];
  expect(specs.map((spec) => isCircumvented(rulesOf(spec), 'shop'))).toEqual([true, true, false, false, false]);
});

test('P6: covering the ways in leaves the recovery set open, and the work of drivers free', () => {
  const places = ['kube-system', 'chain'].map((namespace) => ({ namespace, name: 'a' }));
  const covers = [
    ...accountCover(rulesOf(), places),
    ...backendCover(rulesOf(), places),
    ...volumeCover(['a']),
    RBAC_COVER,
  ];
  const rules = rulesOf({ ...governed, match: [...governed.match, ...covers] });
  const { zone } = requiredScope({ ...cluster, failClosed: 'governed' }, rules.policies);
  const verdict = (namespace: string, operation: Probe['operation'], resource: string, more: object = {}): string => {
    const request = requestOf(rules, namespace, { operation, group: '', resource, name: 'a', ...more });
    return isClosed(zone, request) ? 'closed' : enforcer(rules, request) ? 'votes' : 'free';
  };
  expect(coveredNamespaces(rules)).toEqual(['shop']);
  expect(verdict('chain', 'CREATE', 'pods')).toBe('votes');
  expect(verdict('kube-system', 'CREATE', 'serviceaccounts/token')).toBe('votes');
  expect(verdict('', 'DELETE', 'persistentvolumes')).toBe('votes');
  expect(verdict('kube-system', 'CREATE', 'serviceaccounts/token', { name: 'cni' })).toBe('free');
  expect(verdict('kube-system', 'UPDATE', 'pods/status', { paths: ['/metadata/annotations/ip'] })).toBe('free');
  expect(verdict('', 'UPDATE', 'persistentvolumes', { paths: ['/metadata/finalizers/0'] })).toBe('free');
  expect(verdict('dev', 'DELETE', 'namespaces', { name: 'dev' })).toBe('free');
});
