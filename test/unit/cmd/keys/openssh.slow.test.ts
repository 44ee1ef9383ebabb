import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { signingKey } from '../../../../cmd/kubectl-chain/core/chain/signing-key.ts';
import { ensurePackages } from '../../../install/machine/packages.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf } from '../fake-terminal.ts';
import { newChain, refused } from '../chain-fixtures.ts';

ensurePackages({ '/usr/bin/ssh-agent': 'openssh-client' });
cleanUp();

const world = newWorld();
const made = newChain();
world.transport = new FakeTransport().add('https://a.example', made.node);
world.nowMs = () => made.chain.nowMs;
pin(world, made.chain, ['https://a.example']);

const at = (name: string): string => join(world.home, name);
world.env['SSH_AUTH_SOCK'] = at('agent');
const agent = spawn('/usr/bin/ssh-agent', ['-D', '-a', at('agent')], { env: {}, stdio: ['ignore', 'pipe', 'inherit'] });
afterAll(() => void agent.kill());
// It prints its address when it listens.
await once(agent.stdout, 'data');

const openssh = (program: string, ...args: string[]): unknown =>
  execFileSync(`/usr/bin/${program}`, args, { env: world.env, stdio: 'pipe' });
for (const [name, ...type] of [
  ['zoe', 'ed25519'],
  ['other', 'ed25519'],
  ['absent', 'ed25519'],
  ['rsa', 'rsa', '-b', '1024'],
])
  // prettier-ignore
  openssh('ssh-keygen', '-q', '-t', ...type, '-N', '', '-C', 'the same comment', '-f', at(name ?? ''));
openssh('ssh-add', at('rsa'), at('other'), at('zoe'));

const importKey = (name: string, file: string) => world.run('keys', 'import', name, '--org=beta', '--ssh', at(file));

test('a key in the agent of OpenSSH becomes a member, and votes', async () => {
  expect(await importKey('zoe', 'zoe.pub')).toMatchObject({ code: 0, out: 'key/zoe imported\n' });
  expect((await importKey('zoe', 'other.pub')).err).toContain('nothing was overwritten');
  expect((await world.run('keys', 'list')).out).toMatch(/\nzoe +beta +ssh-agent +\w+ +true\nssh-agent:[^\n]+\n$/);
  expect((await world.run('__complete', 'vote', '--key', '')).out).toBe('zoe\n:4\n');
  expect((await world.run('whoami')).err).toContain('CLI_KEY_FOREIGN');
  const propose = (file: string) =>
    world.run('propose', 'member', '-f', at(file), '--yes', '--key', keyFile(world, 'ann of beta'));
  expect((await propose('zoe.pub')).err).toContain('kubectl chain keys import');
  await propose('chain/keys/zoe.descriptor.json');
  for (const org of ['alpha', 'beta', 'gamma']) made.chain.vote(org, 1);
  expect((await world.run('whoami')).out).toMatch(/\nbeta\/zoe +member .* ssh-agent:the same comment\n/);
  refused(made, 'v1', 'v2');
  expect((await world.run('approve', '2', '--yes')).out).toBe('proposal/2 voted\n');
  expect(made.chain.proposal(2).votes).toMatchObject([{ org: 'beta', member: 'zoe' }]);
  expect((await world.run('keys', 'rotate', '--yes')).err).toContain('--ssh NEW.pub');
});

writeFileSync(at('fido.pub'), 'sk-ssh-ed25519@openssh.com AAAAGnNr token\n');
writeFileSync(at('cut.pub'), readFileSync(at('zoe.pub'), 'utf8').slice(0, 60));
writeFileSync(at('two.pub'), readFileSync(at('zoe.pub'), 'utf8').repeat(2));

test.each([
  ['rsa.pub', ', not ssh-rsa'],
  ['fido.pub', 'corrupt'],
  ['other', 'this is a private key'],
  ['cut.pub', 'corrupt'],
  ['two.pub', 'must have one line'],
  ['absent.pub', 'does not have the key'],
  ['nothing.pub', 'CLI_FILE'],
])('%s is refused, and nothing is written: %s', async (file, reason) => {
  expect(await importKey('new', file)).toMatchObject({ code: 1, err: expect.stringContaining(reason) as string });
  expect(existsSync(at('chain/keys/new.pub'))).toBe(false);
});

test.each([undefined, at('ended')])('without an agent, it says how to start one: %#', async (socket) => {
  const other = newWorld();
  other.env['SSH_AUTH_SOCK'] = socket;
  expect((await other.run('keys', 'import', 'zoe', '--org=beta', '--ssh', at('zoe.pub'))).err).toContain(
    'Start ssh-agent',
  );
});

test('a request that is too long for OpenSSH is named as such', async () => {
  const key = await signingKey(terminalOf(world), world.home, '', { key: at('other.pub') });
  await expect(key.sign(new Uint8Array(200_000), 'ed25519', '')).resolves.toHaveLength(64);
  await expect(key.sign(new Uint8Array(300_000), 'ed25519', '')).rejects.toThrow('at most 256 KiB');
});
