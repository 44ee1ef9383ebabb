import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { approvalText } from '../../../../cmd/kubectl-chain/audit/evidence/approval-text.ts';
import { toHex } from '../../../../src/codec/index.ts';
import { inclusionProof } from '../../../../src/ledger/index.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { sha256 } from '../../state-machine/test-chain.ts';
import { fix, ticketed, use } from '../../modules/emergency/tickets.ts';
import { cleanUp, newWorld } from '../fake-terminal.ts';
import { Audited, eventfulPeriod } from '../report/quarter.ts';

cleanUp();
const GENESIS = '149d213fc81be3a101def4903d4603de6c23c3fbf5827efb7a9ccf10bbd94fdd';
const world = newWorld();
const verify = (...flags: string[]) => {
  const folder = join(import.meta.dirname, '../../../vectors/evidence/period');
  return world.run('verify', '--bundle', folder, '--offline', '--genesis', GENESIS, ...flags);
};

test('an export that ends before the asked time does not prove that nothing happened in it', async () => {
  expect((await verify()).out).toContain('MATCH');
  const { out } = await verify('--since', '2099-01-01');
  expect(out).toContain('INCOMPLETE');
  expect(out).toContain('does not cover any of the period');
});

test('a change with a ticket counts once, also while only one node has recorded it', async () => {
  const { chain, world: audited } = new Audited(ticketed());
  const ticket = use(chain);
  const recordedBy = async (node: string): Promise<unknown> => {
    const attestation = { ...fix(), admissionUid: 'review' };
    chain.run({ kind: 'mutation', node: node as ValidatorId, attestation, ticket });
    const out = join(audited.home, node);
    const { code, err } = await audited.run('export', '--since', '2001-01-01', '--out', out);
    expect(code, err).toBe(0);
    return JSON.parse((await audited.run('verify', '--bundle', out, '--offline', '-o=json')).out);
  };
  expect(await recordedBy('alpha')).toMatchObject({
    reason: expect.stringContaining('1 more change made with a ticket'),
    period: { emergencies: 0, ticketsNotAdmitted: 1 },
  });
  expect(await recordedBy('gamma')).toMatchObject({ period: { emergencies: 1, ticketsNotAdmitted: 0 } });
});

test.each([['--since=3m', '--until=1m'], ['--until=2099-01-01']])(
  'export %s prints a command that verifies this period',
  async (...flags) => {
    const audited = Audited.found();
    audited.approved();
    const { err } = await audited.world.run('export', ...flags, '--out', join(audited.world.home, 'period'));
    const [, command = ''] = /anywhere: kubectl chain (.* --since \S+Z --until \S+Z)$/m.exec(err) ?? [];
    expect(await audited.world.run(...command.split(' '))).toMatchObject({
      code: 0,
      out: expect.stringContaining('MATCH'),
    });
  },
);

test('the bundle of a rejected break-glass change does not read like that of a pending one', async () => {
  const audited = Audited.found();
  const { chain, world: plugin } = audited;
  const proposal = audited.breakGlass('INC-1');
  const verdict = async (folder: string): Promise<string> => {
    const out = join(plugin.home, folder);
    await plugin.run('export', String(chain.proposal(proposal).openedLeaf), '--approvals', '--out', out);
    return (await plugin.run('verify', '--bundle', out, '--offline')).out;
  };
  expect(await verdict('pending')).toMatch(/not ratified as of \S+Z;/);
  for (const org of ['beta', 'gamma']) chain.vote(org, proposal, { choice: 'reject' });
  expect(await verdict('ended')).toContain('the voters rejected it');
});

test('an incident cannot close its quotes and claim a ratification', () => {
  const text = approvalText({
    status: 'NOT_RATIFIED',
    proposal: null,
    state: null,
    authors: [],
    reason: '',
    requirements: [],
    approvers: [],
    ballots: [],
    covers: null,
    incident: 'INC-7"; ratified by beta/bob',
    asOfMs: 0,
  });
  expect(text).toContain(String.raw`incident "INC-7\"; ratified by beta/bob"; not ratified`);
});

test('a state from before the votes is refused: in the account, among the approvals, and without an account', async () => {
  const { chain, world: sender } = Audited.found();
  const [early, late] = [join(sender.home, 'early'), join(sender.home, 'late')];
  chain.configure('alpha', [{ type: 'policy-delete', name: 'production', replaces: chain.policies()[0]!.digest }]);
  await sender.run('export', '--since=2001-01-01', '--out', early);
  for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, 1);
  await sender.run('export', '--since=2001-01-01', '--out', late);
  const pathOf = (index: number): string[] =>
    inclusionProof(sha256, index, chain.app.info().state.logSize, (level, at) => chain.source.readNode(level, at)).map(
      toHex,
    );
  const swap = (name: string): void => {
    const proven = /("index":(\d+),"leaf":"[^"]*","proof":)\[[^\]]*\]/g;
    const text = readFileSync(join(early, name), 'utf8');
    writeFileSync(
      join(late, name),
      text.replace(proven, (_, start: string, index) => start + JSON.stringify(pathOf(Number(index)))),
    );
  };
  const verdict = async (): Promise<string> => (await sender.run('verify', '--bundle', late, '--offline')).out;
  expect(await verdict()).toMatch(/remove policy production[^]*MATCH/);
  swap('approvals/proposal-1.json');
  expect(await verdict()).toMatch(/TAMPERED.*proposal-1.json.*older than the end/);
  swap('account.jsonl');
  expect(await verdict()).toMatch(/TAMPERED.*account.jsonl.*older than the end/);
  rmSync(join(late, 'account.jsonl'));
  expect(await verdict()).toMatch(/TAMPERED.*is missing the ballot/);
});

test('P9 under rules 7, an export without an account verifies, says so first, and shows the exceptions in its log', async () => {
  const { world: sender } = eventfulPeriod(1, { appVersion: 7 });
  const folder = join(sender.home, 'old');
  await sender.run('export', '--since=2001-01-01', '--out', folder);
  rmSync(join(folder, 'account.jsonl'));
  const { out } = await sender.run('verify', '--bundle', folder, '--offline');
  expect(out).toMatch(
    /only warns[^]*brake on[^]*configmaps\/settings[^]*MATCH +\S+ +without account.jsonl.*2 reports of findings/,
  );
});
