import { expect, test } from 'vitest';
import { classOf, decodeReview, EXCLUSIONS } from '../../../../src/change/index.ts';
import { isExcludedWrite } from '../../../../src/change/exclusions/excluded-writes.ts';
import { bytesOf, review, type Loose, type Plain } from '../reviews.ts';

const GROUPS: Readonly<Record<string, string>> = {
  flowschemas: 'flowcontrol.apiserver.k8s.io',
  priorityclasses: 'scheduling.k8s.io',
};
const builtIn = { name: 'system:next', labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } };
const optedOut = { annotations: { 'rbac.authorization.kubernetes.io/autoupdate': 'false' } };
const account = { kind: 'ServiceAccount', namespace: 'kube-system', name: 'next' };
const mallory = { kind: 'User', name: 'mallory' };

const role = (verbs: readonly string[], metadata: Plain = {}): Plain => ({
  metadata: { ...builtIn, ...metadata },
  rules: verbs.length === 0 ? null : verbs.map((verb) => ({ verbs: [verb] })),
});
const binding = (subjects: readonly Plain[], name = builtIn.name): Plain => ({
  metadata: builtIn,
  roleRef: { name },
  subjects,
});
const schema = (isAutoUpdated: boolean): Plain => ({
  metadata: { name: 'next', annotations: { 'apf.kubernetes.io/autoupdate-spec': String(isAutoUpdated) } },
});

test.each<[expected: string, what: string, resource: string, before: Loose, after: Loose]>([
  ['record', 'creates a role of a future version', 'clusterroles', null, role(['get'])],
  ['record', 'adds a rule', 'clusterroles', role(['get']), role(['get', 'list'])],
  ['record', 'adds the first rule and the label', 'clusterroles', role([], { labels: {} }), role(['get'])],
  ['record', 'creates a role in kube-system', 'roles', null, role(['get'], { namespace: 'kube-system' })],
  ['record', 'binds a new controller', 'clusterrolebindings', null, binding([account])],
  ['record', 'keeps a subject that people added', 'clusterrolebindings', binding([mallory]), binding([mallory, account])],
  ['record', 'deletes a binding to change its role', 'clusterrolebindings', binding([account]), null],
  ['record', 'creates a FlowSchema', 'flowschemas', null, schema(true)],
  ['record', 'deletes an obsolete FlowSchema', 'flowschemas', schema(true), null],
  ['record', 'creates a system PriorityClass', 'priorityclasses', null, { metadata: { name: 'system-next' } }],
  ['gate', 'creates a role of another name', 'clusterroles', null, role(['get'], { name: 'mine' })],
  ['gate', 'creates a role without the label', 'clusterroles', null, role(['get'], { labels: {} })],
  ['gate', 'creates a role in another namespace', 'roles', null, role(['get'], { namespace: 'shop' })],
  ['gate', 'removes a rule', 'clusterroles', role(['get']), role(['list'])],
  ['gate', 'has a controller replace the rules', 'clusterroles', role(['get']), { ...role(['get']), aggregationRule: { clusterRoleSelectors: [] } }],
  ['gate', 'changes a role that has opted out', 'clusterroles', role([], optedOut), role(['get'])],
  ['gate', 'gives a role an owner', 'clusterroles', role([]), role([], { ownerReferences: [{ uid: 'none' }] })],
  ['gate', 'deletes a role', 'clusterroles', role(['get']), null],
  ['gate', 'binds a person', 'clusterrolebindings', binding([account]), binding([account, mallory])],
  ['gate', 'binds an account of another namespace', 'clusterrolebindings', null, binding([{ ...account, namespace: 'dev' }])],
  ['gate', 'binds that account as a user', 'clusterrolebindings', null, binding([{ kind: 'User', name: 'system:serviceaccount:dev:next' }])],
  ['gate', 'binds cluster-admin', 'clusterrolebindings', null, binding([account], 'cluster-admin')],
  ['gate', 'removes a subject', 'clusterrolebindings', binding([account]), binding([])],
  ['gate', 'takes over a FlowSchema of people', 'flowschemas', schema(false), schema(true)],
])('P1 P6 class %s: the API server %s; that alone justifies no stored object', (expected, _what, resource, oldObject, object) => {
  const operation = oldObject === null ? 'CREATE' : object === null ? 'DELETE' : 'UPDATE';
  const { name, namespace = '' } = (object ?? oldObject ?? {})['metadata'] as { name: string; namespace?: string };
  const served = { group: GROUPS[resource] ?? 'rbac.authorization.k8s.io', version: 'v1', resource, kind: 'Any', namespaced: namespace !== '' };
  const by = (username: string) => decodeReview(bytesOf(review(operation, { ...served, name, namespace }, { userInfo: { username }, object, oldObject })));
  expect(classOf(by('system:apiserver'), EXCLUSIONS)).toBe(expected);
  expect(classOf(by('alice'), EXCLUSIONS)).toBe('gate');
  expect(isExcludedWrite(EXCLUSIONS, operation, served, object, oldObject)).toBe(false);
}); // prettier-ignore
