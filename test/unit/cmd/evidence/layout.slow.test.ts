import { appendFileSync, mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Recorder } from '../../../released/chains/recorder.ts';
import { COMMITTEE } from '../../../released/chains/scenes/committee.ts';
import { OVERSIGHT } from '../../../released/chains/scenes/oversight.ts';
import { cleanUp, type Ran } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();
const SINCE = '--since=2001-01-01';

async function exported({ world }: Audited, ...words: readonly string[]): Promise<Ran & { folder: string }> {
  const folder = mkdtempSync(join(world.home, 'export-'));
  return { folder, ...(await world.run('export', ...words, '--out', folder, '-o=json')) };
}

test.each([
  { rules: 7, flags: [], layout: 2, account: '.account.jsonl', plugin: '0.2.0 (2611a59)' },
  { rules: 8, flags: [], layout: 3, account: 'account.jsonl', plugin: '0.3.0' },
  { rules: 8, flags: ['--layout=2'], layout: 2, account: '.account.jsonl', plugin: '0.3.0' },
  { rules: 9, flags: [], layout: 3, account: 'account.jsonl', plugin: '0.4.0' },
  { rules: 10, flags: [], layout: 3, account: 'account.jsonl', plugin: '0.5.0' },
  { rules: 11, flags: [], layout: 3, account: 'account.jsonl', plugin: '0.6.0' },
])('P9 a period of rules $rules with $flags has layout $layout, and its account is checked', async (wanted) => {
  const { rules, flags, layout, account, plugin } = wanted;
  const audited = Audited.found({ appVersion: rules });
  audited.approved();
  const { folder, out, err } = await exported(audited, SINCE, ...flags);
  expect(JSON.parse(out)).toMatchObject({ layout, rules });
  expect(err).toContain(`kubectl-chain ${plugin} or later`);
  expect(readdirSync(folder).join(' ')).toBe(
    `${account} approvals first.tlog-proof genesis.json last.tlog-proof log.jsonl`,
  );
  const verdict = async (): Promise<unknown> =>
    JSON.parse((await audited.world.run('verify', '--bundle', folder, '--offline', '-o=json')).out);
  expect(await verdict()).toMatchObject({ outcome: 'MATCH', account: { provenComplete: true } });
  appendFileSync(join(folder, account), '{}\n');
  expect(await verdict()).toMatchObject({ outcome: 'TAMPERED' });
});

test.each([
  ['access for an incident', 'the access of proposal/'],
  ['teams and named approvers', 'the named approvers of proposal/'],
])('a period with %s does not fit layout 2, and leaves no file', async (scene, what) => {
  const chain = new Recorder(8);
  chain.ready();
  [...COMMITTEE, ...OVERSIGHT].find(({ name }) => name === scene)!.play(chain);
  const { code, err, folder } = await exported(new Audited(chain), SINCE, '--layout=2');
  expect([code, err, readdirSync(folder)]).toEqual([
    1,
    expect.stringContaining(`version 2 of the evidence bundle format cannot hold ${what}`),
    [],
  ]);
});

test.each([
  [[SINCE, '--layout=1'], 'version 1 of the evidence bundle format cannot hold a period: that needs --layout 2'],
  [['0', '--approvals', '--layout=1'], 'version 1 of the evidence bundle format cannot hold approvals'],
  [['0', '--layout=0.3'], 'must be a number from 1 to 3'],
  [['0', '--layout=4'], 'must be a number from 1 to 3'],
])('export %j is refused', async (words, problem) => {
  expect(await exported(Audited.found(), ...words)).toMatchObject({ code: 1, err: expect.stringContaining(problem) });
});
