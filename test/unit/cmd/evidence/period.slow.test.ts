import { join } from 'node:path';
import { expect, test } from 'vitest';
import { approvalText } from '../../../../cmd/kubectl-chain/evidence/approval-text.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { fix, ticketed, use } from '../../modules/emergency/tickets.ts';
import { cleanUp, newWorld } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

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
  expect(out).toContain('covers nothing of the period');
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
  expect(text).toContain(String.raw`incident "INC-7\"; ratified by beta/bob"; no ratification`);
});
