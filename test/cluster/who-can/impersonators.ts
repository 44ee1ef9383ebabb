/** Roles for impersonation. Each name that they try has a way, so `who-can` must list exactly those whom the API server lets write. */
import type { PolicyRule } from '../../../src/review/cluster/rbac.ts';
import { ACCOUNT_PREFIX } from '../../../src/governance/accounts.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { asAdmin } from '../harness/objects.ts';
import { Actor, Refusal } from './actor.ts';
import { rule, type Right } from './site.ts';

const AUTHENTICATION = 'authentication.k8s.io';
const CONTROLLER = 'replicaset-controller';
const NAMES: readonly Readonly<Record<string, string>>[] = [
  { 'impersonate-user': 'quota-setter' },
  { 'impersonate-user': `${ACCOUNT_PREFIX}kube-system:${CONTROLLER}` },
  { 'impersonate-user': 'system:node:worker' },
  { 'impersonate-user': 'guest', 'impersonate-group': 'system:nodes' },
];

const as = (mode: string, resource: string, ...names: string[]): PolicyRule =>
  rule(`impersonate:${mode}`, AUTHENTICATION, resource, ...names);
const on = (mode: string, verb = 'create'): Right => [
  rule(`impersonate-on:${mode}:${verb}`, '', 'configmaps'),
  'default',
];
const AS_USER: Right = [as('user-info', 'users', 'quota-setter')];
const AS_CONTROLLER = as('serviceaccount', 'serviceaccounts', CONTROLLER);

/** By the name of a ServiceAccount of ops. Each right is a role of its own. */
const ROLES: Readonly<Record<string, readonly [mayWrite: boolean, ...Right[]]>> = {
  'plain-verb': [true, [rule('impersonate', '', 'users', 'quota-setter')]],
  'as-user': [true, AS_USER, on('user-info')],
  'any-verb': [true, AS_USER, [rule('*', '', 'configmaps'), 'default']],
  'as-group': [true, [as('user-info', 'users groups', 'guest', 'system:nodes')], on('user-info')],
  'as-account': [true, [AS_CONTROLLER, 'kube-system'], on('serviceaccount')],
  'as-node': [true, [as('arbitrary-node', 'nodes', 'worker')], on('arbitrary-node')],
  'as-own-node': [true, [as('associated-node', 'nodes')], on('associated-node')],
  'only-name': [false, AS_USER],
  'only-request': [false, on('user-info')],
  'only-reads': [false, AS_USER, on('user-info', 'get'), on('user-info', 'list')],
  'other-mode': [false, AS_USER, on('serviceaccount')],
  'wrong-mode': [false, [as('user-info', 'serviceaccounts nodes')], on('user-info')],
  'core-group': [false, [rule('impersonate:user-info', '', 'users')], on('user-info')],
  'partial-wildcard': [false, AS_USER, on('user-info', '*')],
  'bound-in-namespace': [false, [as('user-info', 'users'), 'kube-system'], on('user-info')],
  'other-namespace': [false, [AS_CONTROLLER, 'locked'], on('serviceaccount')],
  'named-own-node': [false, [as('associated-node', 'nodes', 'worker')], on('associated-node')],
};

export const IMPERSONATORS = Object.entries(ROLES).map(([name, [mayWrite, ...rights]]) => ({
  name,
  subject: `ServiceAccount ops:${name}`,
  mayWrite,
  rights,
}));

/** Whether the API server accepts one of the names for a write. The token is bound to a Node, like that of a Pod. */
export async function writesUnderAnotherName(playground: Playground, name: string): Promise<boolean> {
  const user = `${ACCOUNT_PREFIX}ops:${name}`;
  const spec = { boundObjectRef: { apiVersion: 'v1', kind: 'Node', name: 'worker' } };
  const path = `/api/v1/namespaces/ops/serviceaccounts/${name}/token`;
  const { status } = (await asAdmin(playground, 'POST', path, { spec })) as { status: { token: string } };
  const verdicts = NAMES.map((headers) =>
    Actor.ofToken(playground, user, status.token)
      .withHeaders(headers)
      .send('POST', '/api/v1/namespaces/default/configmaps?dryRun=All', { metadata: { name } })
      .then(
        () => true,
        (error: unknown) => {
          if (!(error instanceof Refusal)) throw error;
          // Once the impersonation is accepted, a refusal is about the other name.
          return !error.message.includes('impersonat');
        },
      ),
  );
  return (await Promise.all(verdicts)).includes(true);
}
