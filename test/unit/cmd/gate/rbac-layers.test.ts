import { beforeEach, describe, expect, test } from 'vitest';
import { Rbac } from '../../../../src/review/cluster/rbac.ts';
import { CREDENTIAL_ROUTES } from '../../../../cmd/kubectl-chain/installation/gate/credential-routes.ts';
import type { Layer } from '../../../../cmd/kubectl-chain/installation/gate/layer.ts';
import { rbacLayers } from '../../../../cmd/kubectl-chain/installation/gate/rbac-layers.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { policyOf } from '../../governance/policy-fixtures.ts';

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const role = (name: string, verbs: string[], resources: string[], apiGroups = ['']): JsonObject => ({ metadata: { name }, rules: [{ verbs, resources, apiGroups }] }); // prettier-ignore
const bound = (kind: string, name: string, subject: JsonObject, namespace = ''): JsonObject => ({ metadata: { name, namespace }, roleRef: { kind, name }, subjects: [subject] }); // prettier-ignore
const user = (name: string): JsonObject => ({ kind: 'User', name });

const BOUND = ['bob', 'dave', 'system:serviceaccount:dev:ci'];

let lists: Record<string, JsonObject[]>;
beforeEach(() => {
  const controller = { kind: 'ServiceAccount', namespace: 'kube-system', name: 'replicaset-controller' };
  lists = {
    clusterroles: [role('deployer', ['patch'], ['deployments'], ['apps']), role('runner', ['create'], ['pods']), role('reader', ['get'], ['*'])],
    clusterrolebindings: [bound('ClusterRole', 'deployer', user('ci')), bound('ClusterRole', 'runner', controller), bound('ClusterRole', 'reader', user('bob'))],
    rolebindings: [bound('Role', 'minter', user('ann'), 'kube-system'), bound('Role', 'minter', user('eve'), 'dev')],
    roles: [{ ...role('minter', ['create', 'impersonate'], ['serviceaccounts/token', 'serviceaccounts']), metadata: { name: 'minter', namespace: 'kube-system' } }],
  };
}); // prettier-ignore

async function layer(name: string, ...policies: readonly Policy[]): Promise<Layer | undefined> {
  const list = async (path: string): Promise<readonly JsonObject[] | undefined> => lists[path.slice(RBAC.length + 1)];
  return rbacLayers(await Rbac.read(list), 'prod' as ClusterId, policies, BOUND).find((one) => one.layer === name);
}

/** All permissions that give access to a name of the control plane. */
const all = {
  match: [
    { namespaces: ['kube-system'], resources: CREDENTIAL_ROUTES.map(({ group, resource }) => ({ group, resource })) },
    { resources: [{ group: 'certificates.k8s.io', resource: 'certificatesigningrequests' }] },
  ],
};

describe('check: access to the credentials of the control plane (P4)', () => {
  test('names resources without required votes, and everybody who may request them besides the control plane', async () => {
    expect(await layer('control-plane credentials', policyOf())).toMatchObject({
      state: 'missing',
      found: `no policy governs serviceaccounts/token, secrets, pods, replicationcontrollers, daemonsets.apps, deployments.apps, replicasets.apps, statefulsets.apps, cronjobs.batch, jobs.batch, certificatesigningrequests.certificates.k8s.io in kube-system for all users; may request these: User ann, User ci`,
    });
  });

  test('passes if a policy requires votes for all of them', async () => {
    expect(await layer('control-plane credentials', policyOf(all))).toMatchObject({
      state: 'ok',
      found:
        'votes are required for every token and Pod in kube-system, and for certificates; may request these: User ann, User ci',
    });
  });

  test.each([
    ['another cluster', { ...all, clusters: ['test'] }, 'serviceaccounts/token, secrets'],
    ['some controllers only', { ...all, exclude: [{ names: ['job-controller'] }] }, 'serviceaccounts/token in'],
    ['what is made, not what is changed', { match: [{ ...all.match[0], operations: ['CREATE'] }] }, 'secrets, replicationcontrollers'],
    ['other fields', { match: [{ ...all.match[0], paths: ['/spec/replicas'] }] }, 'secrets, replicationcontrollers'],
  ])('fails if the policy is about %s', async (_what, policy, open) => {
    expect((await layer('control-plane credentials', policyOf(policy)))?.found).toContain(`governs ${open}`);
  }); // prettier-ignore

  test('fails if the policy only warns', async () => {
    const policy = policyOf(all);
    const warning = { ...policy, spec: { ...policy.spec, mode: 'warn' as const } };
    expect((await layer('control-plane credentials', warning))?.state).toBe('missing');
  });

  test('reports missing permission to read RBAC', async () => {
    lists = {};
    expect((await layer('control-plane credentials', policyOf(all)))?.found).toContain('RBAC cannot be read');
  });
});

describe('check: names that are useful to impersonate (P1)', () => {
  test('includes a permission for ServiceAccounts from a Role in kube-system', async () => {
    expect((await layer('impersonation'))?.found).toBe('may impersonate: User ann');
  });

  test('lists users and groups that policies treat differently', async () => {
    const policy = policyOf({ match: [{ groups: ['dev'] }], exclude: [{ users: ['ci'] }] });
    expect((await layer('impersonation', policy))?.found).toBe(
      'may impersonate: User ann; policies recognise ci, dev only by name',
    );
  });
});

describe('check: who can impersonate a mapped user (P1)', () => {
  beforeEach(() => {
    const sudo = { verbs: ['impersonate'], resources: ['users'], apiGroups: [''] };
    lists['clusterroles'] = [{ metadata: { name: 'some' }, rules: [{ ...sudo, resourceNames: ['dave', 'zoe'] }] }, role('any', ['*'], ['*'])];
    lists['clusterrolebindings'] = [bound('ClusterRole', 'some', user('bob')), bound('ClusterRole', 'some', user('dave')), bound('ClusterRole', 'any', user('root'))];
    lists['roles'] = [{ ...role('minter', ['impersonate'], ['users', 'serviceaccounts']), metadata: { name: 'minter', namespace: 'dev' } }];
  }); // prettier-ignore

  test('each with the users, by name and namespace', async () => {
    expect(await layer('authors', policyOf())).toMatchObject({
      state: 'missing',
      found: expect.stringMatching(
        /^may impersonate a mapped user: User bob \(dave\), User eve \(system:serviceaccount:dev:ci\), User root \(all\); without require.signedAuthor/,
      ) as string,
    });
  });

  test('which does no harm if policies demand a signed author', async () => {
    const policy = policyOf();
    const spec = { ...policy.spec, require: { ...policy.spec.require, signedAuthor: true as const } };
    expect((await layer('authors', { ...policy, spec }))?.state).toBe('ok');
  });
});

test.each(['impersonation', 'authors', 'webhook rights'])(
  'check: without a role binding, %s is unknown, because another authorizer may exist',
  async (name) => {
    lists['rolebindings'] = [];
    expect(await layer(name, policyOf())).toMatchObject({
      state: 'unknown',
      found: expect.stringContaining('another authorizer') as string,
    });
  },
);
