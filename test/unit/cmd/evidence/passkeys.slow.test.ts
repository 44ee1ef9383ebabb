import { execFileSync } from 'node:child_process';
import { beforeAll, expect, test } from 'vitest';
import { verifier } from '../../../vectors/go/verifier.ts';
import { notPersisted, START_MS } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { PAGE, PasskeyCompany } from './passkey-company.ts';

cleanUp();
beforeAll(() => void verifier(), 300_000);

interface Found {
  readonly outcome: string;
  readonly reason: string;
  readonly approval?: { readonly status: string; readonly approvers: readonly string[] };
}

/** The verifier in Go must come to the same result. */
async function verified({ world, chain }: PasskeyCompany, folder: string): Promise<Found> {
  const found = JSON.parse((await world.run('verify', '--bundle', folder, '--offline', '-o=json')).out) as Found;
  const other = JSON.parse(execFileSync(verifier(), [chain.app.genesisHash, folder]).toString()) as Found;
  const gist = ({ outcome, approval }: Found) => [outcome, approval?.status, approval?.approvers];
  expect(gist(other), other.reason).toEqual(gist(found));
  return found;
}

test.each<[string, (acme: PasskeyCompany) => unknown]>([
  ['is still in use', () => {}],
  ['was replaced', (acme) => acme.enrol('bob', 'new telephone')],
  ['was lost', (acme) => acme.lose('bob')],
])('a ballot and its change are proven and marked when the passkey %s', async (_title, later) => {
  const acme = new PasskeyCompany();
  const passkey = acme.enrol('bob');
  const { touch, approve, apply } = acme.propose();
  const ballot = touch('bob', passkey);
  approve('cat');
  const record = apply();
  acme.stored(record);
  later(acme);

  const mark = { passkey: true, origin: PAGE };
  expect(await verified(acme, await acme.export(ballot))).toMatchObject({ outcome: 'MATCH', ...mark });
  const online = await acme.world.run('verify', '--record', String(ballot), '-o=json');
  expect([JSON.parse(online.out), online.err]).toMatchObject([{ outcome: 'VALID', ...mark }, '']);
  const change = await verified(acme, await acme.export(record, '--approvals'));
  expect(change).toMatchObject({
    outcome: 'MATCH',
    reason: expect.stringContaining(`alpha/bob approved with a passkey at ${PAGE}`) as string,
    approval: { status: 'APPROVED', ballots: [mark, expect.not.objectContaining({ passkey: true })] },
  });
});

test('a passkey that takes the place of a lost one does not exceed the cap', async () => {
  const acme = new PasskeyCompany();
  const [bob, dan] = [acme.enrol('bob'), acme.enrol('dan')];
  const { touch, approve, apply } = acme.propose();
  touch('bob', bob);
  acme.lose('bob');
  touch('dan', dan);
  approve('cat');
  expect((await verified(acme, await acme.export(apply(), '--approvals'))).approval).toMatchObject({
    status: 'APPROVED',
    approvers: ['alpha/dan', 'alpha/cat'],
  });
});

test('an approval keeps its mark if its member repeats it in a terminal after the change', async () => {
  const acme = new PasskeyCompany();
  const passkey = acme.enrol('bob');
  const { touch, approve, apply } = acme.propose();
  touch('bob', passkey);
  approve('cat');
  const record = apply();
  acme.stored(record, notPersisted);
  approve('bob', 2);
  acme.later(60_000);
  expect((await verified(acme, await acme.export(record, '--approvals'))).approval).toMatchObject({
    ballots: [{ member: 'bob', passkey: true }, { member: 'cat' }],
  });
  const { rows } = await acme.report();
  expect(rows.find((row) => row.record === record)?.approvers[0]).toMatchObject({ member: 'alpha/bob', passkey: true });
});

test('a period with an enrolment, an invitation and the ballot of the newcomer is proven offline', async () => {
  const acme = new PasskeyCompany();
  acme.enrol('bob');
  acme.lose('bob');
  const eve = acme.invite('eve', []);
  const { touch, approve, apply } = acme.propose();
  touch('eve', eve);
  approve('cat');
  acme.stored(apply());
  acme.later(60_000);
  const folder = await acme.export('--since', new Date(START_MS).toISOString());
  expect(await verified(acme, folder)).toMatchObject({
    outcome: 'MATCH',
    account: { passkeys: [{ policy: 'shop', cap: 1 }] },
  });
});
