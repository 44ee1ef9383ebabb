/** The lists and files of people, with a page and a member without a terminal. */
import { expect, test } from 'vitest';
import { cleanUp } from '../fake-terminal.ts';
import { PAGE_URL, withPasskeys } from './with-page.ts';

cleanUp();

const DAVE = / {2}- name: dave\n( {4}.*\n)+/;

/** For the tests that change nothing. */
const unchanged = await withPasskeys();

test('members says who has a passkey, and its printed list proposes nothing', async () => {
  const { world, propose, file } = unchanged;
  const { items } = JSON.parse((await world.run('members', '-o=json')).out) as { items: Record<string, unknown>[] };
  expect(items.map(({ name, passkey, url, committee }) => [name, passkey ?? url, committee])).toEqual([
    ['ann', undefined, true],
    ['bob', 'yes', true],
    ['dave', 'only', false],
    ['eve', undefined, true],
    ['page', PAGE_URL, false],
  ]);
  const printed = file('members.yaml', (await world.run('members', '-o=yaml')).out);
  expect((await propose('member', '-f', printed)).err).toContain('CLI_NOTHING');
  expect((await propose('committee', '--add=dave')).err).toContain('dave has no terminal');
});

test('the review of a first terminal key says what its member gains', async () => {
  const { propose, descriptor } = unchanged;
  const { err } = await propose('member', '-f', await descriptor('dave'), '--dry-run');
  expect(err).toContain('dave gains the role member (proposes');
});

test('the exported file changes nothing, and can give such a member a team and a chat name', async () => {
  const { world, propose, decide, file, org } = await withPasskeys();
  const { out } = await world.run('members', 'export');
  expect((await propose('people', '-f', file('people.yaml', out))).out).toContain('the chain matches the file');
  const edited = out.replace('key: passkey', '$&\n    chat: U024BE7LH').replace(/teams:.*/, 'teams: {pay: [dave]}');
  await decide('people', '-f', file('people.yaml', edited));
  expect(org().members.find(({ name }) => name === 'dave')?.chat).toBe('U024BE7LH');
  expect((await world.run('members')).out).toMatch(/dave .* pay +only$/m);
});

test('a file from before an invitation removes nobody, unless it says so', async () => {
  const { world, propose, decide, file, org } = await withPasskeys();
  const older = (await world.run('members', 'export')).out.replace(DAVE, '');
  expect((await propose('people', '-f', file('people.yaml', older))).err).toContain('or write remove: [dave]');
  const removing = file('people.yaml', `${older}remove: [dave]\n`);
  await decide('people', '-f', removing);
  expect(org().members.map(({ name }) => name)).toEqual(['ann', 'bob', 'eve', 'page']);
  expect((await propose('people', '-f', removing, '--check')).code).toBe(0);
});

test.each([
  [DAVE, '  - {name: dave, key: passkey, roles: [member, operator]}\n', 'only the role member'],
  [DAVE, '$&  - {name: zoe, key: passkey}\n', 'invite zoe --link'],
  [DAVE, '$&  - {name: page, key: passkey}\n', 'does not belong in this file'],
  [/committee: \[/, '$&dave, ', 'cannot be in the committee'],
  [/$/, 'remove: [dave]\n', 'also listed under people'],
  [/(name: bob\s+key: )\S+/, '$1passkey', 'bob has another key'],
])('a file in which %s becomes %j is refused', async (pattern, text, message) => {
  const { world, propose, file } = unchanged;
  const edited = (await world.run('members', 'export')).out.replace(pattern, text);
  expect((await propose('people', '-f', file('people.yaml', edited))).err).toContain(message);
});

test('members sync never misses the page, and notices a leaver without a terminal by a mapped login', async () => {
  const { run, decide, file } = await withPasskeys();
  const sync = async () => (await run('members', 'sync', '-f', file('logins', 'ann@alpha\nbob@alpha\neve@alpha\n'), '--dry-run')).err; // prettier-ignore
  expect(await sync()).toMatch(/not checked: dave .*propose binding/);
  await decide('binding', '--kube-user=dave@alpha', '--member=dave');
  expect(await sync()).toContain('dave is not in the list, and would be frozen');
  expect(await sync()).not.toContain('page');
});
