import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { loginsIn, presenceOf } from '../../../../cmd/kubectl-chain/configuration/committee/leavers/login-list.ts';
import { directoryLayers } from '../../../../cmd/kubectl-chain/installation/gate/people/directory-layer.ts';
import type { Member, Organisation } from '../../../../src/types/chain.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { ALPHA, newestProposal, signers } from '../../modules/committee/company.ts';
import { DIRECTORY, withDirectory } from '../../modules/committee/directory.ts';
import { freeze } from '../../modules/committee/member-keys.ts';
import { ballots } from '../../modules/committee/two-teams.ts';
import { CLUSTER, signerOf } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';
const DAY_MS = 86_400_000;
const PEOPLE = ['ann', 'bob', 'cat', 'dan', 'eve', 'fay'];
cleanUp();

const listWithout = (...names: readonly string[]): string =>
  PEOPLE.flatMap((name) => (names.includes(name) ? [] : `${name}@alpha\n`)).join('');

function company() {
  const [world, chain] = [newWorld(), withDirectory(PEOPLE)];
  world.transport = new FakeTransport().add(ENDPOINT, new FakeNode(chain));
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [ENDPOINT]);
  const as = (who: string, ...words: string[]) => world.run(...words, '--key', keyFile(world, `${who} of alpha`));
  const sync = (list: string | Uint8Array, ...flags: string[]) => {
    const file = join(world.home, 'logins.txt');
    writeFileSync(file, list);
    return as(DIRECTORY, 'members', 'sync', '-f', file, ...flags);
  };
  const frozen = (): readonly string[] => PEOPLE.filter((name) => !signers(chain).includes(name));
  const org = (): Organisation => chain.app.organisation(ALPHA) as Organisation;
  return { world, chain, as, sync, frozen, org };
}

describe('a list', () => {
  test("reads the same with PowerShell's encoding, quotes, blank lines and capitals", async () => {
    const { sync, frozen } = company();
    const text = `\uFEFF${listWithout('eve').toUpperCase().replaceAll(/.+/g, ' "$&" \r\n\r')}`;
    expect((await sync(Buffer.from(text, 'utf16le'))).code).toBe(0);
    expect(frozen()).toEqual(['eve']);
  });

  test.each([
    ['nothing', '\r\n\r\n', 'is empty'],
    ['an error after the logins', `${listWithout('eve')}Size limit exceeded (4)\n`, 'line 6'],
    ['an error of one word', 'Unauthorized\n', 'of no member'],
    ['JSON', '["ann@alpha"]', 'is not a login'],
    ['LDIF', 'mail: ann@alpha\n', 'is not a login'],
    ['UTF-16 without its mark', Buffer.from(listWithout(), 'utf16le'), 'is not a login'],
    ['four leavers', listWithout('cat', 'dan', 'eve', 'fay'), 'CLI_MANY_LEAVERS'],
  ])('with %s is refused, and counts as no run', async (_what, list, words) => {
    const { sync, frozen, org } = company();
    expect(await sync(list)).toMatchObject({ code: 1, err: expect.stringContaining(words) });
    expect([frozen(), org().directoryRanMs]).toEqual([[], undefined]);
  });

  test.each([
    ['oidc:joy@acme.example', 'listed'],
    ['https://login.acme.example/v2.0#Joy@Acme.example', 'listed'],
    ['arn:aws:sts::123456789012:assumed-role/ops/joy@acme.example', 'listed'],
    ['enjoy@acme.example', 'missing'],
    ['oidc:kim@acme.example', 'missing'],
    ['kubernetes-admin', 'unchecked'],
    ['https://token.actions.githubusercontent.com#repo:acme/shop:ref:refs/heads/main', 'unchecked'],
    ['system:serviceaccount:ci:deploy', 'unchecked'],
  ])('of addresses has the member with the user %s as %s', (user, kind) => {
    const member: Member = { name: 'joy', key: signerOf('joy').publicKey, roles: ['member'] };
    const logins = loginsIn('list', 'joy@acme.example\nian@acme.example\nNone\n');
    expect(presenceOf(member, [{ cluster: CLUSTER, user, org: ALPHA, member: 'joy' }], logins).kind).toBe(kind);
  });

  test('says nothing about a member without a user, or with a ServiceAccount', () => {
    const member: Member = { name: 'bot', key: signerOf('bot').publicKey, roles: ['member'] };
    const account = { cluster: CLUSTER, user: 'system:serviceaccount:ci:deploy', org: ALPHA, member: 'bot' };
    const kinds = [[], [account]].map((mappings) => presenceOf(member, mappings, loginsIn('list', 'joy')).kind);
    expect(kinds).toEqual(['unchecked', 'unchecked']);
  });
});

describe('members sync', () => {
  test('opens one proposal for each leaver, repeats nothing, and reopens one that has expired', async () => {
    const { chain, sync } = company();
    const live = () => chain.app.liveProposals().map(({ id }) => id);
    await sync(listWithout('eve', 'fay'));
    const [first, blocks] = [live(), chain.blocks.length];
    expect(first.map((id) => chain.proposal(id).config)).toMatchObject(
      ['eve', 'fay'].map((name) => [{ name }, { user: `${name}@alpha` }]),
    );
    expect((await sync(listWithout('eve', 'fay'))).code).toBe(0);
    expect([live(), chain.blocks.length]).toEqual([first, blocks]);
    chain.advance(chain.proposal(newestProposal(chain)).votingMs + 1).block();
    await sync(listWithout('eve', 'fay'));
    expect(live()).toEqual(first.map((id) => id + 2));
  });

  test('takes more leavers if told so, and exits with 2 for those whom the committee cannot spare', async () => {
    const { sync, frozen } = company();
    const { code, err } = await sync('ann@alpha\n', '--max-leavers=5');
    expect([code, frozen()]).toEqual([2, ['bob', 'cat', 'dan', 'eve']]);
    expect(err).toContain('propose member --delete fay');
  });

  test('leaves a skipped member alone, and says so', async () => {
    const { sync, frozen } = company();
    expect((await sync(listWithout('eve'), '--skip=eve')).err).toContain('not checked: eve');
    expect(frozen()).toEqual([]);
  });

  test('signs nothing in a dry run, which is all that a member may do', async () => {
    const { world, chain, as } = company();
    const blocks = chain.blocks.length;
    world.stdin = listWithout('eve');
    expect(await as('ann', 'members', 'sync', '-f', '-', '--dry-run')).toMatchObject({
      code: 0,
      err: expect.stringContaining('eve is not in the list, and would be frozen'),
    });
    expect((await as('ann', 'members', 'sync', '-f', '-')).err).toContain('role directory');
    expect(chain.blocks).toHaveLength(blocks);
  });

  test('thaws nobody who is listed again, but names the vote that does', async () => {
    const { chain, as, sync, frozen } = company();
    await sync(listWithout('eve', 'fay'));
    expect((await sync(listWithout('fay'))).err).toContain('propose member --thaw eve');
    expect(frozen()).toEqual(['eve', 'fay']);
    expect((await as('ann', 'propose', 'member', '--thaw=eve', '--yes')).code).toBe(0);
    ballots(chain, newestProposal(chain), ['ann', 'bob']);
    freeze(chain, 'alpha', 'fay', 'bob');
    expect((await as('ann', 'propose', 'member', '--thaw=fay', '--yes')).err).toContain('may be stolen');
    expect(frozen()).toEqual(['fay']);
  });

  test('waits for no leaver, although one can approve the thaw of their own key', async () => {
    const { chain, as, sync } = company();
    await sync(listWithout('eve', 'fay'));
    await as('ann', 'propose', 'member', '--thaw=eve', '--yes');
    const { code, err } = await as('eve', 'approve', String(newestProposal(chain)), '--yes');
    expect([code, err.includes('waiting for'), err.includes('fay')], err).toEqual([0, true, false]);
  });

  test('keeps check quiet for two days', async () => {
    const { chain, sync, org } = company();
    const kinds = (laterMs: number) =>
      directoryLayers([org()], chain.nowMs + laterMs).flatMap(({ problems = [] }) => problems.map(({ kind }) => kind));
    expect(kinds(0)).toEqual(['directory-silent']);
    await sync(listWithout());
    expect([kinds(2 * DAY_MS - 60_000), kinds(2 * DAY_MS + 60_000)]).toEqual([[], ['directory-silent']]);
    chain.advance(DAY_MS).block();
    await sync(listWithout());
    expect(kinds(2 * DAY_MS - 60_000)).toEqual([]);
  });
});
