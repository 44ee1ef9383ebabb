import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withUsers } from '../../../../cmd/kubectl-chain/core/cluster/client-access.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';
cleanUp();

async function committee() {
  const world = newWorld();
  const { chain, node } = newChain();
  world.transport = new FakeTransport().add(ENDPOINT, node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [ENDPOINT]);
  const passphrase = join(world.home, 'passphrase');
  writeFileSync(passphrase, 'secret\n');
  const descriptor = async (name: string): Promise<string> => {
    const words = ['--org=alpha', `--passphrase-file=${passphrase}`, '-o=jsonpath={.descriptorFile}'];
    return (await world.run('keys', 'generate', name, ...words)).out.trim();
  };
  const propose = async (...words: string[]): Promise<string> =>
    (await world.run('propose', ...words, '--yes', '--key', keyFile(world, 'bob of alpha'))).err;
  return { world, descriptor, propose, newest: () => chain.app.liveProposals().at(-1)?.config };
}

test('a new key keeps the roles, a leaver loses her mapping, and a list may have spaces', async () => {
  const { descriptor, propose, newest } = await committee();
  await propose('member', '-f', await descriptor('eve'));
  expect(newest()).toMatchObject([{ member: { name: 'eve', roles: ['auditor'] } }]);
  await propose('member', '--delete', 'ann');
  expect(newest()).toMatchObject([{ type: 'member-delete' }, { type: 'binding-delete', user: 'ann@alpha' }]);
  await propose('team', 'database', '--add', 'beta/bob, delta/ann');
  expect(newest()).toMatchObject([{ members: ['beta/bob', 'delta/ann'] }]);
});

test('a descriptor may have comments, and the flags that describe its member are checked', async () => {
  const { world, descriptor, propose } = await committee();
  const file = await descriptor('dave');
  const line = readFileSync(file, 'utf8');
  for (const text of [`# Dave: new\r\n${line}`, `${line}# from Dave\n`]) {
    writeFileSync(file, text);
    expect(await propose('member', '-f', file, '--dry-run')).toContain('add member alpha/dave');
    expect((await world.run('keys', 'list')).out).toMatch(/dave +alpha/);
  }
  const problems = {
    '--kube-user=ann@alpha': 'this user is already mapped to alpha/ann',
    '--kube-user=ops/*': 'a wildcard cannot identify a person',
    '--kube-user=dave=dave': 'kubectl auth whoami',
    '--team=database': 'there is no such team (existing teams: none)',
    '--role=admin': 'must be one of',
    '--timeout=1m': 'needs --apply',
    '--delete=nobody': 'member/alpha/nobody',
  };
  for (const [flag, words] of Object.entries(problems))
    expect(await propose('member', '-f', file, flag)).toContain(words);
  expect(await propose('member', '--delete=ann', '--role=member')).toContain('exactly one');
});

test('a leaver loses every binding of the client role, and a newcomer joins only that of init', () => {
  const subjects = [{ kind: 'User', name: 'carol' }, { kind: 'Group', name: 'carol' }]; // prettier-ignore
  const after = (name: string, role: string): readonly string[] | undefined =>
    withUsers(
      { metadata: { name }, roleRef: { kind: 'Role', name: role }, subjects },
      { granted: ['dave'], revoked: ['carol'] },
    ).subjects?.map((one) => `${one.kind} ${one.name}`);
  expect(after('kubectl-chain-client', 'kubectl-chain-client')).toEqual(['Group carol', 'User dave']);
  expect(after('carol', 'kubectl-chain-client')).toEqual(['Group carol']);
  expect(after('other', 'other')).toEqual(['User carol', 'Group carol']);
});
