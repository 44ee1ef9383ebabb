import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { userNameWarning } from '../../../../src/review/cluster/user-names.ts';
import type { Terms } from '../../../../cmd/kubectl-chain/installation/founding/exchange.ts';
import { peopleWarnings } from '../../../../cmd/kubectl-chain/installation/founding/people.ts';
import { utf8Encode } from '../../../../src/codec/index.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';
const ROLES = 'arn:aws:sts::111122223333:assumed-role';
const CHANGING = `${ROLES}/ops/botocore-session-1767340800`;
cleanUp();

/** Runs commands as alpha/ann, whose kube context has this user. */
function loggedInAs(username: string) {
  const world = newWorld();
  const { chain, node } = newChain();
  world.transport = new FakeTransport().add(ENDPOINT, node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [ENDPOINT]);
  const kubeconfig = join(world.home, 'kubeconfig');
  const clusters = [{ name: 'c', cluster: { server: 'https://kube.example' } }];
  writeFileSync(
    kubeconfig,
    JSON.stringify({ 'current-context': 'c', contexts: [{ name: 'c', context: { cluster: 'c' } }], clusters }),
  );
  world.kubectl = () => ({
    code: 0,
    stdout: utf8Encode(JSON.stringify({ status: { userInfo: { username } } })),
    stderr: '',
  });
  return (...words: string[]) =>
    world.run(...words, '--kubeconfig', kubeconfig, '--key', keyFile(world, 'ann of alpha'));
}

test.each([
  [CHANGING, /changes at each login.*role_session_name/],
  [`${ROLES}/ops/1767340800123456789`, /changes at each login/],
  [`${ROLES}/ci/GitLabRunner-12-345`, /changes at each login/],
  ['admin:aws-go-sdk-1767340800', /changes at each login/],
  [`${ROLES}/ops/EKSGetTokenAuth`, /shared.*role_session_name/],
  ['masterclient', /shared.*Entra ID/],
  ['kubernetes-admin', /shared.*a login of their own/],
])('%s gets a warning with a remedy', (user, expected) => {
  expect(userNameWarning(user)).toMatch(expected);
});

test.each([
  'dave@acme.example',
  '108234567890123456789',
  '6f1c2a3b-1111-2222-3333-444455556666',
  'arn:aws:iam::111122223333:user/dave',
  `${ROLES}/ops/dave`,
  `${ROLES}/AWSReservedSSO_Admin_0123456789abcdef/123456789`,
])('%s gets no warning', (user) => {
  expect(userNameWarning(user)).toBeUndefined();
});

test('the author and the voters of a mapping read the warning', async () => {
  const run = loggedInAs('ann@alpha');
  const map = (user: string) => run('propose', 'binding', '--kube-user', user, '--member=alpha/bob', '--yes');
  for (const { code, err } of [await map(CHANGING), await run('approve', '1', '--dry-run')])
    expect([code, err]).toEqual([0, expect.stringContaining('changes at each login')]);
  expect((await map(`${ROLES}/ops/bob`)).err).toContain('whoever may assume the role ops can choose this session name');
  expect(await map(`${ROLES}/ops/*`)).toMatchObject({
    code: 1,
    err: expect.stringContaining('a wildcard cannot') as string,
  });
});

test('whoami compares the login with the mapping, and offers to map only a name that lasts', async () => {
  const said = async (user: string) => (await loggedInAs(user)('whoami')).err.replaceAll(/\s+/g, ' ');
  expect(await said('ann@alpha')).not.toContain('Kubernetes user');
  expect(await said('Ann Lee')).toContain("kubectl chain propose binding --kube-user 'Ann Lee' --member alpha/ann");
  expect(await said(CHANGING)).toMatch(/is mapped to ann@alpha.*changes at each login/);
  for (const user of [CHANGING, 'ann@beta']) expect(await said(user)).not.toContain('propose binding');
});

test('init warns before it asks', () => {
  const terms = { orgs: [], clusters: [], bindings: [{ user: CHANGING, org: 'acme', member: 'dave' }] };
  expect(peopleWarnings(terms as unknown as Terms)[0]).toContain('changes at each login');
});
