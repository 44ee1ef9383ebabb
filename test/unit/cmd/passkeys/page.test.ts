import { expect, test } from 'vitest';
import { company } from '../committee/company.ts';
import { cleanUp } from '../fake-terminal.ts';
import { PAGE_URL, withPage, withPasskeys } from './with-page.ts';

cleanUp();

test("the review of a new page says what the page's owner can do", async () => {
  const { org, pageReview } = await withPage();
  expect(org().members.find(({ name }) => name === 'page')).toMatchObject({ roles: ['page'], url: PAGE_URL });
  expect(pageReview).toMatch(/! add the voting page at https:\/\/vote.alpha.example:[^]*can read all[^]*turn a touch/);
  expect(pageReview).toContain('no policy allows passkeys yet');
});

test('the review of a new host name says who must enrol again, and that of another port does not', async () => {
  const { propose, decide, world, run, invite, approve } = await withPasskeys();
  expect((await propose('page', `${PAGE_URL}:8443`, '--dry-run')).err).not.toContain('warning');
  const review = await decide('page', 'https://approve.alpha.example');
  expect(review).toMatch(/bob must enrol again[^]*dave cannot vote at the new host name/);
  expect((await world.run('members')).out).toMatch(/dave .* ended$/m);
  expect((await run('invite', 'dave', '--link', '--dry-run')).err).toContain('keys freeze dave');
  await run('keys', 'freeze', 'dave', '--yes');
  approve((await invite('dave')).id);
  expect((await world.run('members')).out).toMatch(/dave .* only$/m);
});

test('the review of its removal says who can no longer vote', async () => {
  const { decide, org } = await withPasskeys();
  expect(await decide('page', '--remove')).toMatch(/bob can then vote only in a terminal[^]*dave cannot vote at all/);
  expect(org().members.map(({ name }) => name)).not.toContain('page');
});

test('a frozen page makes no links, and returns only with a new key', async () => {
  const { run, propose, decide, descriptor, invite } = await withPasskeys();
  await invite('zoe');
  expect((await run('keys', 'freeze', 'page', '--yes')).err).toMatch(
    /all its passkeys[^]*kubectl chain reject 3\n[^]*keep their passkeys: dave[^]*propose page -f/,
  );
  expect((await run('keys', 'passkey', '--yes')).err).toContain('the key of the voting page is frozen');
  expect((await propose('page', 'https://other.example')).err).toContain('needs a new one');
  expect(await decide('page', '-f', await descriptor('page', '--role=page'))).toContain('turn a touch');
  expect((await run('keys', 'passkey', '--yes', '--no-wait')).out).toContain(`${PAGE_URL}/enrol#`);
});

test.each([
  [[], 'or give only --remove'],
  [[PAGE_URL, '--remove'], 'or give only --remove'],
  [['vote.example'], 'must be like'],
  [['http://vote.example'], 'must be like'],
  [['https://192.0.2.1'], 'must be like'],
  [['https://vote.example/chain'], 'must be like'],
  [['https://me@vote.example'], 'must be like'],
  [[PAGE_URL], 'give both its URL and -f'],
  [['--remove'], 'CLI_NOTHING'],
])('propose page %j proposes nothing', async (words, message) => {
  const { chain, propose } = company();
  expect((await propose('page', ...words)).err).toContain(message);
  expect(chain.app.liveProposals()).toEqual([]);
});

test('a colleague never becomes the page, and the page never a colleague', async () => {
  const { propose, descriptor } = await withPage();
  expect((await propose('page', '-f', await descriptor('zoe'))).err).toContain('not the descriptor of a page');
  expect((await propose('page', '-f', await descriptor('bob', '--role=page'))).err).toContain('another member');
  expect((await propose('page', '-f', await descriptor('vote', '--role=page'))).err).toContain('under that name');
  expect((await propose('member', '-f', await descriptor('page'))).err).toContain('use kubectl chain propose page');
});

test.each([
  ['propose', 'page', PAGE_URL],
  ['propose', 'govern', 'shop', '--passkeys=1'],
  ['keys', 'passkey'],
  ['invite', 'dave', '--link'],
])('on rules 11, %s %s asks for the upgrade', async (...words) => {
  expect((await company({ appVersion: 11 }).run(...words, '--yes')).err).toContain('kubectl chain propose upgrade');
});
