import { expect, test } from 'vitest';
import { chosenRecoveryUsers } from '../../../../src/review/configuration/clusters/recovery-users.ts';
import type { MemberRole, UserBinding } from '../../../../src/types/chain.ts';

const ROLES: Record<string, MemberRole[]> = {
  alice: ['member'],
  bob: ['emergency'],
  carol: ['emergency'],
  bot: ['emergency'],
};
const USERS = { alice: 'a@acme', bob: 'b@acme', bot: 'system:serviceaccount:shop:bot' };
const people = {
  orgs: [{ name: 'acme', members: Object.entries(ROLES).map(([name, roles]) => ({ name, roles })) }],
  bindings: Object.entries(USERS).map(([member, user]) => ({ org: 'acme', member, user }) as UserBinding),
};
const cluster = { failClosed: 'governed', recoveryUsers: ['left@acme'] } as const;

test('members are added by name, and somebody who has left is removed by the user', () => {
  expect(chosenRecoveryUsers(cluster, people, { mayRepair: ['bob'] })).toEqual(['b@acme', 'left@acme']);
  expect(chosenRecoveryUsers(cluster, people, { revokeRepair: ['left@acme'] })).toEqual([]);
});

test.each([
  ['bbo', 'must name one of acme/alice'],
  ['alice', 'is not on call'],
  ['carol', 'has no Kubernetes user'],
  ['bot', 'other people can act under a name'],
])('--may-repair %s is refused: %s', (name, problem) => {
  expect(() => chosenRecoveryUsers(cluster, people, { mayRepair: [name] })).toThrow(problem);
});
