import { expect, test } from 'vitest';
import { PLATFORMS } from '../../../../cmd/kubectl-chain/configuration/cluster-records/platforms.ts';
import { suggestedRoles } from '../../../../cmd/kubectl-chain/configuration/govern/choose-roles.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { attributesOf, changeOf, CLUSTER } from '../../state-machine/test-chain.ts';
import { keys, newChain } from '../chain-fixtures.ts';
import { siteOf } from '../exemptions/sites.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

cleanUp();
const BINDING = { operation: 'CREATE', group: '', resource: 'pods', subresource: 'binding' } as const;

function begin() {
  const world = newWorld();
  const { chain, node } = newChain();
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const propose = (line: string) =>
    world.run('propose', ...line.split(' '), '--yes', '--key', keyFile(world, 'bob of alpha'));
  const decide = async (line: string) => {
    const { code, out, err } = await propose(`${line} -o=jsonpath={.proposal}`);
    expect(code, err).toBe(0);
    for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, Number(out));
    return chain.app.cluster(CLUSTER)?.operators?.map(({ role, user }) => `${role} ${user}`);
  };
  return { chain, propose, decide };
}

test('the platform, RBAC and the log suggest roles, but not for administrators or members', () => {
  const { rbac } = siteOf([
    { user: 'volcano', rules: [':pods/binding:create'] },
    { user: 'sizer', rules: ['autoscaling:horizontalpodautoscalers/status:update'] },
    { user: 'keda', rules: ['*:*/scale', 'autoscaling:horizontalpodautoscalers'] },
    { user: 'root', rules: ['*:*'] },
  ]);
  const writes = ['placer', 'alice', 'system:kube-scheduler', 'a;b'].map((user) => attributesOf({ ...BINDING, user }));
  const found = suggestedRoles({
    platform: PLATFORMS.find(({ name }) => name === 'aks'),
    rbac,
    writes,
    people: ['alice'],
  });
  expect(found.map(({ role, user }) => `${role} ${user}`)).toEqual([
    'scheduler aksService',
    'scheduler volcano',
    'scheduler placer',
    'autoscaler sizer',
  ]);
});

test('propose govern offers the scheduler of the log, and only --scheduler names it', async () => {
  const { chain, propose, decide } = begin();
  chain.review({ ...changeOf('binding', { ...BINDING, user: 'placer' }), keyId: keys.keyId });
  expect((await propose('govern shop --dry-run')).err).toContain('--scheduler placer');
  expect(await decide('govern shop')).toBeUndefined();
  expect(await decide('govern bank --scheduler placer')).toEqual(['scheduler placer']);
});

test('votes give and take roles', async () => {
  const { propose, decide } = begin();
  expect(await decide('cluster --platform aks --autoscaler aksService')).toEqual([
    'scheduler aksService',
    'autoscaler aksService',
  ]);
  expect(await decide('cluster --revoke-scheduler aksService')).toEqual(['autoscaler aksService']);
  expect((await propose('exemption --actor aksService -n shop --remove')).err).toContain(
    '--revoke-autoscaler aksService',
  );
  expect(await decide('exemption --actor aksService --remove')).toBeUndefined();
});

test.each([
  ['cluster --scheduler aks*', 'exact name'],
  ['cluster --scheduler kube-system:placer', 'system:serviceaccount:NAMESPACE:NAME'],
  ['cluster --revoke-autoscaler sizer', 'does not have the role autoscaler'],
])('propose %s is refused', async (line, problem) => {
  const { code, err } = await begin().propose(line);
  expect([code === 0, err]).toEqual([false, expect.stringContaining(problem)]);
});
