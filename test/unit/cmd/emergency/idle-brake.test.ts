import { expect, test } from 'vitest';
import type { StatusJson } from '../../../../cmd/kubectl-chain/installation/status/status-json.ts';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { planBrake, planOf } from '../../modules/emergency/acts.ts';
import { genesisOf } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { Audited, DAY_MS, gated } from '../report/quarter.ts';

cleanUp();

const require = { approvals: 2 };
const policy = (name: string, entry: object, more: object = {}) => ({
  name,
  spec: { clusters: ['*'], match: [entry], require, ...more },
});
const DEPLOYMENTS = [{ group: 'apps', resource: 'deployments' }];

function company(): Audited {
  const genesis = genesisOf({
    policies: [
      namespacePolicy('shop', require),
      policy('own', { namespaces: ['chain'] }),
      policy(
        'production',
        { resources: DEPLOYMENTS, namespaces: ['prod-*'] },
        { exclude: [{ namespaces: ['prod-test'] }] },
      ),
      policy('trial', { namespaces: ['staging'] }, { mode: 'warn' }),
      policy('shells', { operations: ['CONNECT'], namespaces: ['bank'] }),
    ],
  });
  const clusters = genesis.clusters.map((cluster) => ({ ...cluster, chainNamespace: 'chain' }));
  return new Audited(...gated({ ...genesis, clusters }));
}

test.each([
  ['', true, true],
  ['-n shop', true, true],
  ['-n sh*', true, true],
  ['-n prod-not-yet-created', true, true],
  ['deployment configmap -n shop -n prod-web', true, true],
  ['widgets.example.com -n shop', true, true],
  ['namespace/shop', true, true],
  ['crd', true, true],
  ['mutatingwebhookconfigurations', true, true],
  ['-n chain', false, true],
  ['-n bank', false, true],
  ['-n shpo', false, false],
  ['-n shop -n hr', false, false],
  ['-n dev-*', false, false],
  ['-n staging', false, false],
  ['-n prod-test', false, false],
  ['configmap -n prod-web', false, false],
  ['deployment configmap -n prod-web', false, false],
  ['pv', false, false],
])('a brake on "%s" can be planned: %s; it can be engaged: %s', async (scope, ...expected) => {
  const { world } = company();
  const key = keyFile(world, 'ann of alpha');
  for (const [i, command] of ['propose brake', 'brake'].entries()) {
    const { code, err } = await world.run(
      ...`${command} ${scope} --for=1h --reason=sale --yes`.split(/ +/),
      '--key',
      key,
    );
    expect([code === 0, /This chain governs .*shop.*CLI_IDLE_BRAKE/s.test(err)], err).toEqual([
      expected[i],
      !expected[i],
    ]);
  }
});

test('if its policy ends, the review of a proposed brake and the status of a planned one say that it stops nothing', async () => {
  const { chain, world } = company();
  planBrake(chain, DAY_MS, 2 * DAY_MS, ['shop']);
  chain.configure('alpha', [planOf(chain, DAY_MS, 2 * DAY_MS, ['shop'])]);
  const warned = async () => [
    (await world.run('show', 'proposal/2')).out.includes('stops nothing'),
    (JSON.parse((await world.run('status', '-o=json')).out) as StatusJson).problems.some(
      ({ kind }) => kind === 'brake-idle',
    ),
  ];
  expect(await warned()).toEqual([false, false]);
  const replaces = chain.policies().find(({ name }) => name === 'shop')!.digest;
  expect(decide(chain, [{ type: 'policy-delete', name: 'shop', replaces }])).toBe('EXECUTED');
  expect(await warned()).toEqual([true, true]);
});

test.each([
  ['a part', ['-n', 'shop', '-n', 'prod-web'], ['brake-idle', 'brake-runs-out'], true],
  ['all', ['-n', 'shop'], ['brake-idle'], false],
])('the warnings and the renewal of a weekly brake, if %s of it is idle', async (_name, scope, kinds, isRenewed) => {
  const { chain, world } = company();
  const propose = (...words: string[]) =>
    world.run('propose', 'brake', ...words, '--yes', '--key', keyFile(world, 'ann of alpha'));
  await propose(...scope, '--weekly=Fri 16:00 to Mon 08:00', '--time-zone=UTC', '--for=20d', '--reason=weekends');
  for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, 1);
  const replaces = chain.policies().find(({ name }) => name === 'shop')!.digest;
  expect(decide(chain, [{ type: 'policy-delete', name: 'shop', replaces }])).toBe('EXECUTED');
  const { problems } = JSON.parse((await world.run('status', '-o=json')).out) as StatusJson;
  const ofBrake = problems.filter(({ kind }) => kind.startsWith('brake'));
  expect(ofBrake.map(({ kind }) => kind)).toEqual(kinds);
  expect(ofBrake.some(({ text }) => text.includes('--release'))).toBe(!isRenewed);
  const { code, err } = await propose('--extend=1');
  expect([code === 0, err.includes('CLI_IDLE_BRAKE')], err).toEqual([isRenewed, !isRenewed]);
});
