import { decodeQR } from 'qr/decode.js';
import { describe, expect, test } from 'vitest';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { company } from '../committee/company.ts';
import { cleanUp, terminalOf, keyFile } from '../fake-terminal.ts';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import { withPage, withPasskeys } from './with-page.ts';

cleanUp();

/** For the tests that change nothing. */
const unchanged = await withPasskeys();

/** Reads the half blocks of a terminal with light text on a dark background, as a camera would. */
function scan(screen: string): string {
  const SCALE = 4;
  const rows = screen
    .match(/[█▀▄][█▀▄ ]+/g)!
    .flatMap((row) => ['█▀', '█▄'].map((lit) => row.split('').map((glyph) => (lit.includes(glyph) ? 255 : 0))));
  const pixels = rows.flatMap((row) => Array(SCALE).fill(row.flatMap((value) => Array(SCALE).fill([value, value, value, 255]))) as number[][][]); // prettier-ignore
  return decodeQR({ width: pixels[0]!.length, height: pixels.length, data: Uint8Array.from(pixels.flat(2)) });
}

describe('keys passkey', () => {
  test('shows a QR code, waits until it is used, and prints the code that the telephone shows', async () => {
    const { world, enrol, run } = await withPage();
    const written = { out: '', err: '' };
    let code = '';
    world.replies = ['y'];
    world.onSleep = () => (code = enrol(scan(written.err), 'telephone'));
    const words = ['keys', 'passkey', '--key', keyFile(world, 'ann of alpha')];
    expect(await main(terminalOf(world, written), words)).toBe(0);
    expect(written.out).toBe(`passkey/ann added, with the code ${code}\n`);
    expect((await run('whoami')).err).toContain(code);
  });

  test('adds no passkey that its member has not confirmed', async () => {
    const { world, enrol, run, org } = await withPage();
    const written = { out: '', err: '' };
    expect((await run('keys', 'passkey', '--yes', '--code=0000')).err).toContain('no passkey is waiting');
    world.replies = ['n'];
    world.onSleep = () => enrol(scan(written.err), 'thief');
    await main(terminalOf(world, written), ['keys', 'passkey', '--key', keyFile(world, 'ann of alpha')]);
    expect(written.err).toContain('CLI_DECLINED');
    expect((await run('keys', 'passkey', '--yes', '--code=0000')).err).toContain('CLI_PASSKEY_CODE');
    expect(org().passkeys ?? []).toEqual([]);
  });

  test('ignores the passkey of an earlier link, and ends when its own link expires', async () => {
    const { world, chain, as, enrol } = await withPasskeys();
    enrol((await as('bob', 'keys', 'passkey', '--no-wait')).out, 'thief');
    chain.advance(1_000).block();
    world.onSleep = () => chain.advance(240_000).block();
    const { code, out, err } = await as('bob', 'keys', 'passkey', '--yes');
    expect([code, out]).toEqual([1, '']);
    expect(err).toMatch(/replaces your present one[^]*the link has expired[^]*again for a new link/);
    expect(err).not.toContain('█');
  });

  test('keys rotate says that it ends the passkey, and only to a member who has one', async () => {
    const rotate = async (who: string) => (await unchanged.as(who, 'keys', 'rotate', '--dry-run')).err;
    expect(await rotate('bob')).toContain('your passkey ends');
    expect(await rotate('ann')).not.toContain('passkey');
  });

  test('--lost removes it', async () => {
    const { as, org } = await withPasskeys();
    expect((await as('bob', 'keys', 'passkey', '--lost', '--dry-run')).out).toContain('would be removed');
    expect((await as('bob', 'keys', 'passkey', '--lost', '--yes')).out).toBe('passkey/bob removed\n');
    expect(org().passkeys).toEqual([]);
    expect((await as('bob', 'keys', 'passkey', '--lost', '--yes')).err).toContain('bob has no passkey');
  });
});

test.each([
  ['keys', 'passkey'],
  ['invite', 'zoe', '--link'],
])('%s %s signs no link without a page, without consent, or in a dry run', async (...words) => {
  expect((await company().run(...words, '--yes')).err).toContain('no voting page is registered');
  const { run } = unchanged;
  const [unasked, dry] = [await run(...words), await run(...words, '--dry-run')];
  expect([unasked.code, dry.code]).toEqual([1, 0]);
  expect(JSON.stringify([unasked, dry])).not.toContain('/enrol');
});

describe('an invitation', () => {
  test.each([
    [['bob', '--link'], 'the name bob is taken'],
    [['page', '--link'], 'the name page is taken'],
    [['dave', '--link'], 'keys freeze dave'],
    [['Zoe', '--link'], 'only lowercase letters'],
    [['zoe', 'kim', '--link'], 'invites one person'],
    [['zoe', '--link', '--team=nobody'], 'there is no such team'],
    [['zoe', '--team=nobody'], '--team needs --link'],
  ])('is not signed for %j', async (words, message) => {
    const { run } = unchanged;
    expect(await run('invite', ...words, '--yes')).toMatchObject({ out: '', err: expect.stringContaining(message) });
  });

  test('has a review that names the inviter and the limits, and never the code', async () => {
    const { decide, invite, run } = await withPage();
    const teams = ['a', 'b'];
    for (const team of teams) await decide('team', team, '--add=ann');
    const { id, code } = await invite('dave', [`--team=${teams.join()}`]);
    const { out } = await run('show', `proposal/${id}`);
    expect(out).toMatch(
      /add member dave with a passkey, for teams a, b[^]*dave joins team b[^]*ann signed this invitation[^]*cannot propose/,
    );
    expect(out).not.toContain('engages the brake');
    for (const flag of ['--full', '-o=json'])
      expect((await run('show', `proposal/${id}`, flag)).out).not.toContain(code);
  });

  test("has a review that warns once the inviter's key is frozen", async () => {
    const { invite, as } = await withPage();
    const { id } = await invite('dave');
    const warns = async () => (await as('bob', 'approve', `${id}`, '--dry-run')).err.includes('has since been frozen');
    expect(await warns()).toBe(false);
    await as('bob', 'keys', 'freeze', 'ann', '--yes');
    expect(await warns()).toBe(true);
  });

  test('is approved only with its code, which --yes does not skip', async () => {
    const { chain, world, invite, as, run, org } = await withPage();
    const { id, code } = await invite('dave');
    for (const flags of [[], ['--code=0000-0000-0000'], ['--code=']])
      expect((await run('approve', `${id}`, '--yes', ...flags)).err).toContain('CLI_PASSKEY_CODE');
    world.replies = ['a', '0000', ''];
    expect((await run('vote')).err).toContain('CLI_PASSKEY_CODE');
    expect(chain.proposal(id).votes).toEqual([]);

    world.replies = ['typo', code.toLowerCase()];
    expect((await run('approve', `${id}`, '--yes')).code).toBe(0);
    world.replies = undefined;
    expect((await as('bob', 'vote', `${id}`, '--approve', '--yes', `--code=${code}`)).code).toBe(0);
    chain.advance(1_000).block();
    const dave = org().members.find(({ name }) => name === 'dave');
    expect((await world.run('members')).out).toContain(keyIdOf(dave!.key).slice(0, 16));
  });

  test('is rejected without a code, and a code approves no other proposal', async () => {
    const { invite, run, propose } = await withPage();
    const { id, code } = await invite('dave');
    expect((await run('reject', `${id}`, '--yes', '-m=who is this?')).code).toBe(0);
    await propose('team', 'pay', '--add=ann');
    expect((await run('approve', `${id + 1}`, '--yes', `--code=${code}`)).err).toContain('only for an invitation');
  });

  test('gives a member who has lost the telephone a new passkey, after a freeze', async () => {
    const { run, invite, approve, world } = await withPasskeys();
    expect((await run('keys', 'freeze', 'dave', '--yes')).err).toContain('kubectl chain invite dave --link');
    const { id } = await invite('dave', [], 'new telephone');
    expect((await run('show', `proposal/${id}`)).out).toContain('give member dave a new passkey');
    approve(id);
    expect((await world.run('members')).out).toMatch(/dave .* only$/m);
  });
});
