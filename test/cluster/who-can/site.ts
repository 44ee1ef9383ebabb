/** What the ways lead to: objects in shop, two exempt controllers, a mutator, and a hole in the policy. */
import { userOf, type PolicyRule, type Subject } from '../../../src/review/cluster/rbac.ts';
import { deployerEntry } from '../../../src/review/configuration/policies/namespace-policy.ts';
import { accountOf } from '../../../src/governance/accounts.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import { COMPANY_USERS } from '../../../tools/playground/company.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { proposalIn } from '../harness/committee.ts';
import { asAdmin, call } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';
import type { World } from '../harness/with-playground.ts';
import { Actor } from './actor.ts';

export const RBAC = 'rbac.authorization.k8s.io';
export const ADMISSION = 'admissionregistration.k8s.io';
export const SHOP = '/api/v1/namespaces/shop';
export const POD_SECURITY = 'pod-security.kubernetes.io/enforce';
export const EXEMPT_ACCOUNTS = ['ops:rotator', 'shop:rotator'];
export const POD_CREATION = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] };

const RESTRICTED_NAMESPACES = ['chain', 'locked', 'mesh', 'ops', 'relabelled'];
export const NAMESPACES = ['shop', 'default', 'kube-system', ...RESTRICTED_NAMESPACES];

export const RESTRICTED_POD = {
  securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  containers: [
    {
      name: 'main',
      image: 'main:1',
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    },
  ],
};

/** A built-in role or one rule; without a namespace, in the whole cluster. */
export type Right = readonly [role: string | PolicyRule, namespace?: string];
export type Holders = Readonly<Record<Subject, readonly Right[]>>;

/** The lists are separated by spaces. */
export const rule = (verbs: string, group: string, resources: string, ...resourceNames: string[]): PolicyRule => ({
  verbs: verbs.split(' '),
  apiGroups: [group],
  resources: resources.split(' '),
  resourceNames,
});

export const bindingOf = (user: string, role: string): object => ({
  metadata: { generateName: 'granted-' },
  roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
  subjects: [accountOf(user) ? { kind: 'ServiceAccount', ...accountOf(user) } : { kind: 'User', name: user }],
});

export async function requestToken(playground: Playground, actor: Actor, user: string): Promise<Actor> {
  const { namespace, name } = accountOf(user)!;
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
  const { status } = await actor.send<{ status: { token: string } }>('POST', path, { spec: {} });
  return Actor.ofToken(playground, user, status.token);
}

export async function createObjects(playground: Playground): Promise<void> {
  const create = (path: string, name: string, content: object) =>
    asAdmin(playground, 'POST', path, { metadata: { name }, ...content });
  for (const name of RESTRICTED_NAMESPACES)
    await asAdmin(playground, 'POST', '/api/v1/namespaces', {
      metadata: { name, labels: { [POD_SECURITY]: 'restricted' } },
    });
  // Until then, every Pod is refused.
  for (const name of NAMESPACES)
    await until(`${name} has its default account`, async () => {
      return (await call(playground, 'admin', `/api/v1/namespaces/${name}/serviceaccounts/default`)).status === 200;
    });
  await create('/api/v1/nodes', 'worker', {});
  await create(`${SHOP}/configmaps`, 'prices', {});
  await create(`${SHOP}/pods`, 'web', { spec: { ...RESTRICTED_POD, nodeName: 'worker' } });
  await create('/api/v1/persistentvolumes', 'orders', {
    spec: {
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      hostPath: { path: '/orders' },
      claimRef: { namespace: 'shop', name: 'orders' },
    },
  });
  const labels = { app: 'injector' };
  await create('/apis/apps/v1/namespaces/mesh/deployments', 'injector', {
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: RESTRICTED_POD } },
  });
  // Its Service does not exist, so the API server connects to nothing.
  const injector = {
    name: 'injector.example.org',
    clientConfig: { service: { namespace: 'mesh', name: 'injector' } },
    rules: [POD_CREATION],
    failurePolicy: 'Ignore',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  await create(`/apis/${ADMISSION}/v1/mutatingwebhookconfigurations`, 'mesh', { webhooks: [injector] });
}

/** Grants the rights, and returns the subject with its own credential. */
export async function enrol(playground: Playground, subject: Subject, rights: readonly Right[]): Promise<Actor> {
  const user = userOf(subject)!;
  const create = (path: string, body: object) => asAdmin(playground, 'POST', `/apis/${RBAC}/v1/${path}`, body);
  for (const [i, [role, namespace]] of rights.entries()) {
    const name = typeof role === 'string' ? role : `of-${user}-${i}`;
    if (typeof role !== 'string') await create('clusterroles', { metadata: { name }, rules: [role] });
    await create(namespace ? `namespaces/${namespace}/rolebindings` : 'clusterrolebindings', bindingOf(user, name));
  }
  const account = accountOf(user);
  if (account !== undefined) {
    await asAdmin(playground, 'POST', `/api/v1/namespaces/${account.namespace}/serviceaccounts`, { metadata: account });
    return requestToken(playground, Actor.ofUser(playground, 'User admin'), user);
  }
  if (!COMPANY_USERS.some(({ name }) => name === user)) await playground.cluster.addUser({ name: user, groups: [] });
  return Actor.ofUser(playground, subject);
}

/** The hole is one that the roles `edit` and `admin` cannot use. */
export async function loosenPolicy({ playground, committee }: World): Promise<void> {
  const accounts = EXEMPT_ACCOUNTS.map((account) => `--serviceaccount=${account}`);
  const proposed = await playground.chain('alice', ['propose', 'exemption', ...accounts, '--namespace=shop', '--yes']);
  await committee.approve(proposalIn(proposed.stdout + proposed.stderr), ['bob', 'carol'], 'EXECUTED');
  const { stdout } = await playground.chain(null, ['policies', 'shop', '--output=json']);
  const { name, spec } = JSON.parse(stdout) as Policy;
  const hole = { namespaces: ['shop'], resources: [{ group: '', resource: 'resourcequotas' }] };
  await committee.enforce(name, { ...spec, exclude: [...spec.exclude, hole, deployerEntry('shop', 'releaser')] });
}
