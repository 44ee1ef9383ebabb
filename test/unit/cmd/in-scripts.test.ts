import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { caBundleOf } from '../../../cmd/kubectl-chain/core/chain/session.ts';
import { readHomeConfig, writeHomeConfig } from '../../../cmd/kubectl-chain/core/terminal/home.ts';
import { signMemberDescriptor } from '../../../src/client/descriptor.ts';
import { genesisBytes } from '../../../src/ledger/index.ts';
import { keygen } from '../../../src/operate/keygen.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import { FakeTransport } from '../client/fake-node.ts';
import { signerOf } from '../ledger/fixtures.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from './fake-terminal.ts';
import { newChain, refused } from './chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
beforeEach(() => {
  world = newWorld();
});

/** A chain with two refused changes, whose proposals are open. */
function beside(): ReturnType<typeof newChain> {
  const made = newChain();
  refused(made, 'v1', 'v2');
  refused(made, 'v1', 'v3');
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  return made;
}

test('an empty flag, as of an unset variable, is absent', async () => {
  beside();
  const plain = await world.run('audit');
  expect(plain.out).toContain('deployments.apps');
  expect(await world.run('audit', '-n', '', '--actor', '', '--kubeconfig', '')).toEqual(plain);
  expect(await world.run('trust', 'add', 'x', '--genesis', '')).toMatchObject({ code: 1 });
  // A flag with a default has it, and no other key signs than the one that was meant.
  const asked: string[] = [];
  world.kubectl = (args) => {
    asked.push(...args);
    return { code: 0, stdout: new Uint8Array(), stderr: '' };
  };
  await world.run('uninstall', '--dry-run', '--name', '');
  expect(asked).toContain('validatingwebhookconfiguration/kubectl-chain');
  world.env['KUBECTL_CHAIN_KEY'] = keyFile(world, 'ann of beta');
  const voted = await world.run('vote', '1', '--approve', '--yes', '--key', '');
  expect(voted).toMatchObject({ code: 1, err: expect.stringContaining('[CLI_NO_KEY]') });
});

test('only a terminal gets colours, and YAML documents can follow each other', async () => {
  beside();
  world.replies = [];
  const { out } = await world.run('show', 'proposal/1', '--no-pager', '--key', keyFile(world, 'ann of beta'));
  expect(out).toContain('image');
  expect(out).not.toContain('\u001b');
  const { out: yaml } = await world.run('audit', '--output=yaml');
  expect(parseAllDocuments(yaml + yaml)).toHaveLength(2);
});

test('audit accepts the values of its own output, and refuses a second record', async () => {
  beside();
  const [name = ''] = (await world.run('audit', '--output=name')).out.split('\n');
  expect(name).toMatch(/^record\/\d+$/);
  expect(await world.run('audit', name)).toMatchObject({ code: 0, out: expect.stringContaining('deployments.apps') });
  expect(await world.run('audit', 'clusters')).toMatchObject({ code: 0 });
  expect(await world.run('audit', name, name)).toMatchObject({ code: 1, err: expect.stringContaining('CLI_USAGE') });
});

test('organisations with names that are no text in YAML 1.1 get quotes', async () => {
  expect(await world.run('init', 'no', '42', 'y', '--dir', world.home)).toMatchObject({ code: 0 });
  const read = (name: string): unknown => parse(readFileSync(join(world.home, name), 'utf8'), { version: '1.1' });
  expect(read('no.values.yaml')).toMatchObject({ org: 'no' });
  expect(read('plan.yaml')).toMatchObject({ clusters: [{ observers: ['no', '42', 'y'] }] });
});

test('a key is complete or not there, and an SSH agent that has ended hides no file', async () => {
  const empty = join(world.home, 'passphrase');
  writeFileSync(empty, '\n');
  const generate = ['keys', 'generate', 'ann', '--org', 'alpha', '--passphrase-file'];
  expect(await world.run(...generate, empty)).toMatchObject({ code: 1 });
  writeFileSync(empty, 'long enough\n');
  expect(await world.run(...generate, empty)).toMatchObject({ code: 0 });
  world.env['SSH_AUTH_SOCK'] = join(world.home, 'ended');
  const listed = await world.run('keys', 'list');
  expect(listed).toMatchObject({ code: 0, out: expect.stringContaining('ann') });
  expect(listed.err).toContain('the keys in ssh-agent are not listed');
});

test('a kube context is used for the chain that got it last, and the cluster of a chain is kept', async () => {
  const add = (name: string, created: number, ...more: string[]): ReturnType<World['run']> => {
    const file = join(world.home, `${name}.json`);
    const { genesis } = newChain().chain;
    writeFileSync(file, genesisBytes({ ...genesis, createdMs: genesis.createdMs - created }));
    return world.run('trust', 'add', name, '--genesis', file, '--endpoint', endpoint, ...more);
  };
  expect(await add('old', 1, '--kube-context', 'kind', '--cluster-name', 'main')).toMatchObject({ code: 0 });
  expect(await add('new', 2, '--kube-context', 'kind')).toMatchObject({ code: 0 });
  // A new certificate changes neither the context nor the cluster.
  expect(await add('old', 1)).toMatchObject({ code: 0 });
  expect(await add('new', 2)).toMatchObject({ code: 0 });
  const { items } = JSON.parse((await world.run('trust', 'list', '--output=json')).out) as { items: object[] };
  expect(items).toMatchObject([
    { name: 'new', kubeContexts: ['kind'] },
    { name: 'old', kubeContexts: ['kind'], cluster: 'main' },
  ]);
});

test('the endpoints of a chain are kept, each with its own authority, when something else of it changes', async () => {
  const { genesis } = newChain().chain;
  const file = join(world.home, 'genesis.json');
  writeFileSync(file, genesisBytes(genesis));
  const add = (...more: string[]): ReturnType<World['run']> =>
    world.run('trust', 'add', 'kept', '--genesis', file, ...more);
  expect(await add('--endpoint', endpoint)).toMatchObject({ code: 0 });
  const home = join(world.home, 'chain');
  const config = readHomeConfig(home);
  const chains = config.chains.map((chain) => ({ ...chain, caBundles: { [endpoint]: 'own.crt' } }));
  writeHomeConfig(home, { ...config, chains });
  expect(await add('--kube-context', 'kind')).toMatchObject({ code: 0 });
  const kept = { endpoints: [endpoint], caBundles: { [endpoint]: 'own.crt' } };
  expect(readHomeConfig(home).chains).toMatchObject([
    { ...kept, kubeContexts: ['kind'] },
    { ...kept, kubeContexts: [] },
  ]);
});

test('a further kube context takes neither the chain nor the cluster from the earlier ones', async () => {
  const file = join(world.home, 'genesis.json');
  writeFileSync(file, genesisBytes(newChain().chain.genesis));
  for (const flags of ['a --cluster-name=main', 'b', 'depot --cluster-name=depot', 'depot --cluster-name=depot'])
    await world.run(
      'trust',
      'add',
      'ours',
      '--genesis',
      file,
      '--endpoint',
      endpoint,
      '--kube-context',
      ...flags.split(' '),
    );
  expect(readHomeConfig(join(world.home, 'chain')).chains).toMatchObject([
    { name: 'ours-depot', kubeContexts: ['depot'], cluster: 'depot' },
    { name: 'ours', kubeContexts: ['b', 'a'], cluster: 'main' },
  ]);
});

test('certificates that cat joined without a line break are still two', () => {
  const file = join(world.home, 'both.pem');
  const pem = '-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----';
  writeFileSync(file, pem + pem);
  expect(caBundleOf(file)).toBe(`${pem}\n${pem}`);
});

test.each([
  ['chain.alpha.example', 'https://chain.alpha.example:7001'],
  ['chain.alpha.example:7000', 'http://chain.alpha.example:7001'],
  ['chain.alpha.example:7000', '10.0.0.1:7001'],
])('keygen refuses %s with %s, which the genesis would, before there is any key', async (peerAddress, apiUrl) => {
  const member = join(world.home, 'ann.descriptor.json');
  const key = signerOf('ann of alpha');
  const ann = { name: 'ann', key: key.publicKey, roles: ['member'] as const };
  writeFileSync(member, signMemberDescriptor({ org: 'alpha' as OrgId, member: ann }, key));
  const dir = join(world.home, 'node');
  const made = keygen({
    org: 'alpha' as OrgId,
    dir,
    peerAddress,
    apiUrl,
    hosts: [],
    memberFiles: [member],
    votesRequired: 1,
    passphrase: null,
  });
  await expect(made).rejects.toMatchObject({ code: 'DESCRIPTOR_INVALID' });
  expect(existsSync(dir) ? readdirSync(dir) : []).toEqual([]);
});
