import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import { teamOfAlpha } from '../../modules/committee/two-teams.ts';
import { START_MS } from '../../state-machine/test-chain.ts';
import { PasskeyCompany, shopPolicy } from '../evidence/passkey-company.ts';
import { cleanUp, terminalOf } from '../fake-terminal.ts';

cleanUp();

/** Bob approves one change with his passkey, and rejects another. */
function voted() {
  const acme = new PasskeyCompany();
  const passkey = acme.enrol('bob');
  const { touch, approve, apply } = acme.propose();
  const ballot = touch('bob', passkey);
  approve('cat');
  const record = apply();
  acme.stored(record);
  const rejection = acme.propose().touch('bob', passkey, 'reject');
  acme.later(60_000);
  const printed = async (...args: readonly string[]): Promise<string> => (await acme.world.run(...args)).out;
  return { acme, ballot, record, rejection, printed };
}

test('audit marks the ballot of a passkey on a terminal, in a pipe and in JSON', async () => {
  const { acme, ballot, printed } = voted();
  const written = { out: '', err: '' };
  await main({ ...terminalOf(acme.world, written), isStdoutTerminal: true, columns: 200 }, ['audit', '-A']);
  await main({ ...terminalOf(acme.world, written), isStdoutTerminal: true, columns: 200 }, ['audit', `${ballot}`]);
  expect(written.out).toMatch(/bob \[passkey\], cat \(proposal\/2\)[^]*approve \[passkey\]/);
  expect(await printed('audit', '-A')).toMatch(/ PERSISTED +SIGNED-WITH [^]* alpha\/bob .* APPROVE .* passkey /);
  expect(await printed('audit', '-n=shop')).toContain(' alpha/bob[passkey],alpha/cat ');
  expect(JSON.parse(await printed('audit', `${ballot}`, '-o=json'))).toMatchObject({ passkey: true });
  expect(JSON.parse(await printed('audit', `${ballot + 2}`, '-o=json'))).not.toHaveProperty('passkey');
});

test('the feed marks the ballot of a passkey, and names its member on the change', async () => {
  const { ballot, record, printed } = voted();
  const lines = (await printed('feed'))
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { index: number });
  expect(lines.filter(({ index }) => index === ballot || index === record)).toMatchObject([
    { passkey: true },
    { approvers: ['alpha/bob', 'alpha/cat'], byPasskey: ['alpha/bob'] },
  ]);
});

test('an invitation that only its inviter approved is self-approved, because the page is nobody', async () => {
  const acme = new PasskeyCompany(1);
  acme.invite('eve', []);
  const row = (await acme.report()).rows.find(({ author }) => author === 'alpha/page');
  expect([row?.exception, row?.agreedBy]).toEqual(['self-approved', undefined]);
});

test('every form of the report marks approvals and rejections of passkeys, and --verify notices a removed mark', async () => {
  const { acme, record, rejection, printed } = voted();
  const { rows } = await acme.report();
  const change = rows.find((row) => row.record === record);
  expect([change?.secondPerson, change?.approvers.map(({ passkey }) => passkey)]).toEqual([true, [true, undefined]]);
  expect(rows.find((row) => row.record === rejection)).toMatchObject({ operation: 'REJECT', passkey: true });
  expect(await printed('report', '-o=csv')).toMatch(/,Step-in,Signed with a passkey\r\n([^]*,alpha\/bob\r\n){2}/);

  const now = new Date(acme.chain.nowMs - 1).toISOString();
  const period = [`--since=${new Date(START_MS).toISOString()}`, `--until=${now}`, `--as-of=${now}`];
  const file = join(acme.world.home, 'report');
  for (const format of ['table', 'csv', 'html']) {
    const text = await printed('report', ...period, `-o=${format}`);
    const verdictOn = (content: string): Promise<string> => {
      writeFileSync(file, content);
      return printed('report', ...period, `-o=${format}`, '--verify', file);
    };
    expect(await verdictOn(text)).toMatch(/^MATCH/);
    expect(await verdictOn(text.replace(/(?<=\d), with a passkey/, ''))).toMatch(/^DIFFERENT/);
  }
});

test('the report says under which policy passkeys were allowed, when, and with what cap', async () => {
  const { acme, printed } = voted();
  for (const cap of [2, undefined]) {
    const replaces = acme.chain.policies()[0]!.digest;
    acme.decide({ type: 'policy-put', name: 'shop', spec: shopPolicy(cap), replaces });
  }
  const { summary } = await acme.report();
  const [first, second] = summary.passkeys;
  expect(summary.passkeys).toMatchObject([
    { policy: 'shop', cap: 1, since: summary.since },
    { policy: 'shop', cap: 2, since: first?.until },
  ]);
  expect(second!.until < summary.until).toBe(true);
  for (const format of ['table', 'html'])
    expect(await printed('report', `-o=${format}`)).toMatch(/asskeys under policy shop, from .* at most 2 approvals/);
});

test('a new page and a lost passkey are exceptions, and an invited colleague joins the teams of the link', async () => {
  const { acme } = voted();
  acme.decide(teamOfAlpha(acme.chain, 'product', 'bob'));
  acme.invite('eve', ['product']);
  acme.decide(teamOfAlpha(acme.chain, 'product', 'eve'));
  acme.lose('bob');
  acme.later(60_000);
  const { rows, summary } = await acme.report();
  const rowOf = (proposal: number) => rows.find((row) => row.type === 'configuration' && row.proposal === proposal);
  expect(rowOf(1)?.exception).toBe('weakened');
  expect(rowOf(5)).toMatchObject({ exception: null, author: 'alpha/page' });
  expect(rowOf(5)?.notes.join()).toMatch(/invitation that alpha\/ann signed.*alpha\/eve joins team product/);
  expect(summary.access.rights.filter(({ member }) => member === 'alpha/eve')).toMatchObject([
    { right: 'role', name: 'member', givenBy: 5 },
    { right: 'team', name: 'product', givenBy: 5 },
  ]);
  expect(rowOf(6)?.diff).toContain('- members: [alpha/bob, alpha/eve]');
  expect(rows.filter(({ exception }) => exception === 'frozen-key')).toMatchObject([{ author: 'alpha/bob' }]);
});
