import { beforeEach, expect, test } from 'vitest';
import type { OrgId } from '../../../../src/types/brand.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';
import { newChain, refused } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: ReturnType<typeof newChain>;
beforeEach(() => {
  world = newWorld();
  made = newChain();
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
});

const freeze = (key: string, ...words: string[]) =>
  world.run('keys', 'freeze', ...words, '--yes', '--key', keyFile(world, key));

test('a stolen key is frozen in one command from another machine, although the thief has replaced it', async () => {
  refused(made, 'v1', 'v2');
  const stolen = keyFile(world, 'bob of beta');
  await world.run('vote', '1', '--approve', '--yes', '--key', stolen);
  const { code } = await world.run(
    'keys',
    'rotate',
    '--yes',
    '--key',
    stolen,
    '--passphrase-file',
    keyFile(world, 'x'),
  );
  expect(code).toBe(0);

  expect(await freeze('bob of beta')).toMatchObject({
    code: 0,
    out: 'key/beta/bob frozen\n',
    err: expect.stringContaining('kubectl chain join INVITATION --me beta/bob') as string,
  });
  expect((await freeze('bob of beta')).err).toContain('the key of beta/bob is already frozen');
  expect((await world.run('members')).out).toMatch(/beta +bob +member +1 +[0-9a-f]{16} \(frozen\)/);
  expect((await world.run('show', 'proposal/1')).out).toContain('beta/bob: approve; does not count: the key is frozen');
  expect((await world.run('audit')).out).toMatch(/beta\/bob +beta +FREEZE +members +<none> +bob +DONE/);
});

test('a key that cannot be frozen is reported before anything is signed', async () => {
  expect((await freeze('bob of beta', 'alpha/ann')).err).toContain('only freeze keys of your organisation, beta');
  expect((await freeze('bob of beta', 'carl')).err).toContain('member/beta/carl was not found');
  expect((await freeze('a stranger')).err).toContain('[CLI_KEY_FOREIGN]');
  expect((await freeze('bob of beta', 'beta/ann')).err).toContain('GOVERNANCE_ROLE');
  expect((await world.run('keys', 'freeze', '--dry-run', '--key', keyFile(world, 'bob of beta'))).out).toBe(
    'key/beta/bob would be frozen by beta/bob (dry run)\n',
  );
  const { members = [] } = made.chain.app.organisation('beta' as OrgId) ?? {};
  expect(members.filter(({ frozen }) => frozen)).toEqual([]);
});
