import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { verifier } from '../../../vectors/go/verifier.ts';
import { decideBy } from '../../modules/committee/company.ts';
import { ballots, changeIn, FOUNDERS } from '../../modules/committee/two-teams.ts';
import { onCall, policyOn } from '../../modules/emergency/teams-on-call.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

test.each([
  ['the team', ['joy']],
  ['the team and the committee', ['joy', 'ann', 'bob']],
])("the report and both verifiers follow a team's incident until %s has ratified it", async (_who, ratifiers) => {
  const { chain, open, close, waiting } = onCall();
  if (ratifiers.length > 1) decideBy(chain, FOUNDERS, policyOn('all', '*'));
  const audited = new Audited(chain);
  const { world } = audited;
  const verified = async (record: number) => {
    const folder = join(world.home, `export-${chain.blocks.length}`);
    const exported = await world.run(
      'export',
      String(record),
      '--approvals',
      '--out',
      folder,
      '--key',
      keyFile(world, 'ann of alpha'),
    );
    expect(exported.code, exported.err).toBe(0);
    const { approval } = JSON.parse((await world.run('verify', '--bundle', folder, '--offline', '-o=json')).out);
    const inGo = JSON.parse(execFileSync(verifier(), [chain.app.genesisHash, folder]).toString());
    expect(inGo.approval).toMatchObject({ status: approval.status });
    return `${approval.status} ${approval.incident}`;
  };
  open('ian', 'pay', { incident: 'PAY-1', uses: 5 });
  open('sam', 'shop', { incident: 'SHOP-1', uses: 5 });
  const { leaf: record } = chain.review(changeIn('pay', 'ian'));
  expect(await verified(record)).toBe('NOT_RATIFIED PAY-1');

  chain.advance(60_000);
  close('sam', 'shop');
  const closedAt = new Date(chain.nowMs).toISOString();
  const incidents = async () => (await audited.report()).rows.filter(({ exception }) => exception === 'break-glass');
  const [pay, shop, change] = await incidents();
  expect([pay?.reason, pay!.until! > closedAt, shop?.until]).toEqual(['PAY-1', true, closedAt]);
  expect(change).toMatchObject({ record, reason: 'PAY-1', ratification: { state: 'not-opened' } });

  close('ian', 'pay');
  ballots(chain, waiting('pay').proposal, ratifiers);
  expect(await verified(record)).toBe('RATIFIED PAY-1');
  expect((await incidents()).at(-1)).toMatchObject({ record, ratification: { state: 'ratified' } });
});
