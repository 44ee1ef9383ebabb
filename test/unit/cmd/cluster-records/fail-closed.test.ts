import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { genesisOf, ORGS, type ChainOptions } from '../../state-machine/test-chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

cleanUp();

/** A chain whose nodes are pods in the namespace `ledger`. */
function newProposer(options: ChainOptions = {}, domain = 'svc') {
  const genesis = genesisOf({ ...options });
  const validators = genesis.validators.map((one) => ({ ...one, peerAddress: `${one.org}.ledger.${domain}:7000` }));
  const [world, { chain, node }] = [newWorld(), newChain({ ...genesis, validators })];
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const key = keyFile(world, 'ann of alpha');
  const propose = async (...args: string[]) =>
    (await world.run('propose', ...args, '--yes', '--key', key)).err.replace(/\s+/g, ' ');
  return { chain, propose, home: world.home };
}

test('reviews say what stays open and what can lock the cluster', async () => {
  const { chain, propose, home } = newProposer();
  expect(await propose('cluster', '--fail-closed=governed')).toContain(
    'Nodes, volumes and the namespaces kube-system, ledger need no votes',
  );
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, 1);
  expect(await propose('cluster', '--driver-namespace=calico', '--dry-run')).toContain(
    'writes to the namespaces calico need no votes',
  );
  expect(await propose('cluster', '--fail-closed=all', '--dry-run')).toContain('such as an uncordon');
  const file = join(home, 'policy.json');
  const spec = { clusters: ['*'], match: [{ namespaces: ['kube-*', 'ledger'] }], require: { approvals: 2 } };
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'ChangePolicy', metadata: { name: 'p' }, spec }),
  );
  const review = await propose('policy', '-f', file, '--dry-run');
  expect(review).toContain('the policy names the namespace ledger: cluster prod refuses');
  expect(review).toContain('the policy matches the namespace kube-system only by a wildcard');
});

test("the pods' namespace is found in fully qualified addresses too", async () => {
  const { propose } = newProposer({}, 'svc.cluster.local');
  expect(await propose('cluster', '--fail-closed=governed')).toContain('the namespaces kube-system, ledger');
});

test('the review of a second cluster warns if it takes a node from the first', async () => {
  const { chain, propose, home } = newProposer();
  const reviewWith = (orgs: readonly string[]): Promise<string> => {
    const [file, spec] = [join(home, 'depot.json'), { hooks: [{ name: 'a', orgs }], observers: ORGS }];
    const depot = { apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'Cluster', metadata: { name: 'depot' }, spec };
    writeFileSync(file, JSON.stringify(depot));
    return propose('cluster', '-f', file, '--dry-run');
  };
  const { hooks } = chain.genesis.clusters[0]!;
  expect(await reviewWith(hooks[0]!.orgs)).toContain('when it moves, governed changes in prod stop');
  const idle = ORGS.filter((org) => hooks.every(({ orgs }) => !orgs.some((one) => one === org)));
  expect(await reviewWith(idle)).toMatch(/^(?!.*when it moves).*depot/);
});

test.each<[string, ChainOptions, string]>([
  ['--fail-closed=some', {}, 'must be governed or all'],
  ['--fail-closed=all', {}, 'already has this configuration'],
  ['--may-repair=alpha/ann', {}, 'needs --fail-closed governed'],
  ['--revoke-repair=alpha/ann', {}, 'no right to repair. Users who have it: none'],
  ['--add-namespace=shop', {}, 'already covers the whole cluster'],
  ['--add-namespace=prod-*', { namespaces: ['prod-web'] }, 'must be an RFC 1123 label'],
])('propose cluster %s on the chain %j is refused: %s', async (flag, options, message) => {
  expect(await newProposer(options).propose('cluster', flag)).toContain(message);
});
