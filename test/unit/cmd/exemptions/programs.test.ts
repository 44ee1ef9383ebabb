import { expect, test } from 'vitest';
import { rbacOf } from '../../../../cmd/kubectl-chain/cluster/rbac.ts';
import { standInsOf } from '../../../../cmd/kubectl-chain/cluster/stand-ins.ts';
import { exemptionsFor, programLines, programsIn } from '../../../../cmd/kubectl-chain/exemptions/programs.ts';
import { writesText } from '../../../../cmd/kubectl-chain/exemptions/selectors.ts';
import type { Survey } from '../../../../cmd/kubectl-chain/exemptions/survey.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { attributesOf } from '../../state-machine/test-chain.ts';

const account = (name: string): string => `system:serviceaccount:ops:${name}`;
const rule = (group: string, resource: string, verb = '*') => ({
  apiGroups: [group],
  resources: [resource],
  verbs: [verb],
});
const granted = (name: string, namespace: string, ...rules: readonly JsonObject[]): readonly JsonObject[] => [
  { kind: 'Role', metadata: { name, namespace }, rules },
  {
    kind: 'RoleBinding',
    metadata: { name, namespace },
    roleRef: { kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', namespace: 'ops', name }],
  },
];
const stored = (group: string, resource: string, metadata: JsonObject) => ({
  resource: { group, version: 'v1', resource, kind: 'Kind', isNamespaced: true },
  object: { metadata: { name: 'one', ...metadata } },
});
const managedBy = (manager: string, subresource = '') => ({
  manager,
  subresource,
  fieldsV1: { 'f:spec': { 'f:replicas': {} } },
});

const survey: Survey = {
  inventory: {
    namespace: 'prod-web',
    forbidden: [],
    errors: [],
    objects: [
      stored('', 'pods', {
        ownerReferences: [{ apiVersion: 'db.example/v1', kind: 'Db', name: 'db', uid: '1', controller: true }],
      }),
      stored('apps', 'deployments', {
        managedFields: [
          managedBy('keda', 'scale'),
          ...['argocd-controller', 'kubectl-edit', 'kube-controller-manager'].map((name) => managedBy(name)),
        ],
      }),
      stored('networking.k8s.io', 'ingresses', { managedFields: [managedBy('nginx', 'status')] }),
      stored('cert-manager.io', 'certificates', {}),
    ],
  },
  rbac: rbacOf([
    ...granted('manager', 'prod-web', rule('db.example', 'dbs/status'), rule('', 'pods')),
    ...['keda-operator', 'keda-webhook', 'cert-manager', 'edge'].flatMap((name) => granted(name, 'prod-web')),
  ]),
  logged: [
    { ...attributesOf({ user: account('manager') }), isRefused: true },
    attributesOf({ user: account('shipper') }),
    attributesOf({ user: account('keda-operator') }),
    attributesOf({ user: account('janitor'), operation: 'DELETE', group: '', resource: 'pods' }),
  ],
};

test('owners, field managers, custom resources and the log show the programs; a deployer gets no exemption', () => {
  expect(programsIn(survey).map(({ name, exemption: [first] }) => [name, first && writesText(first)])).toEqual([
    ['argocd-controller', undefined],
    ['field manager nginx', 'UPDATE ingresses.networking.k8s.io/status'],
    ['ops:cert-manager', expect.stringContaining('certificaterequests')],
    ['ops:janitor', 'DELETE pods in prod-web'],
    ['ops:keda-operator', 'UPDATE deployments.apps/scale, statefulsets.apps/scale, *.keda.sh/status in prod-web'],
    ['ops:manager', 'CREATE, UPDATE, DELETE pods, *.db.example owned by *.db.example in prod-web'],
    ['ops:shipper', undefined],
  ]);
  expect(programLines(survey).join('\n')).toMatch(
    /ops:manager \(seen: the log, controller of Db.db.example\)\n +would stop: replacing/,
  );
});

test('--exempt gives a known program only its profile, and refuses deployers and misspellings', () => {
  const texts = (name: string) => exemptionsFor([survey], [name]).flat().map(writesText).join();
  expect(texts('ops:keda-operator')).not.toContain('image');
  expect(texts('ops:edge')).toBe('UPDATE ingresses.networking.k8s.io/status in prod-web');
  expect(() => texts('ops:shipper')).toThrow('looks like a deployer');
  expect(() => texts('ops:managr')).toThrow('did you mean ops:manager?');
});

test('only rights in the namespace of an account, and for its name, let others act as it', () => {
  const token = rule('', 'serviceaccounts/token', 'create');
  const rbac = rbacOf([
    ...granted('minter', 'ops', { ...token, resourceNames: ['keda'] }),
    ...granted('other-name', 'ops', { ...token, resourceNames: ['other'] }),
    ...granted('elsewhere', 'dev', rule('*', '*')),
    ...granted('patcher', 'ops', rule('apps', 'deployments', 'patch')),
    ...granted('shell', 'ops', rule('', '*/exec', 'create')),
  ]);
  expect(standInsOf(rbac, account('keda'))).toEqual([
    { way: 'tokens', subjects: ['ServiceAccount ops:minter'] },
    { way: 'Pods', subjects: ['ServiceAccount ops:patcher', 'ServiceAccount ops:shell'] },
  ]);
});
