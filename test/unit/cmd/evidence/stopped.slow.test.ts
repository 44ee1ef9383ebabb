import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeDetails } from '../../../../src/modules/proposals/details.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { persisted } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

test('a change before a stop stays APPROVED in evidence and in the report', { timeout: 60_000 }, async () => {
  const audited = Audited.found({ appVersion: SINCE_VERSION.rights });
  const { chain, node, world } = audited;
  const changes = ['prod-web', 'prod-api'].map((namespace) => audited.written(namespace).change);
  chain.propose('alpha', changes);
  node.bodies.set(chain.proposal(1).details, encodeDetails(chain.details(changes)));
  chain.held(1);
  // With a sequence above 1, an export has all ballots of the proposal, also the later one.
  for (const org of ['beta', 'gamma']) chain.vote(org, 1, { sequence: 2 });
  const { leaf } = chain.review(changes[0]!);
  for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf)]);
  expect(chain.vote('gamma', 1, { choice: 'reject', sequence: 3 })).toBe('DONE OK');
  audited.later(120_000);

  const folder = join(world.home, 'period');
  await world.run('export', '--since=1h', `--out=${folder}`);
  const { code, out } = await world.run('verify', '--bundle', folder, '--offline', '--lines');
  expect([code, JSON.parse(out.split('\n')[0]!)]).toMatchObject([
    0,
    { record: leaf, approval: { status: 'APPROVED', approvers: ['beta/ann', 'gamma/ann'] } },
  ]);
  const { rows } = await audited.report('-A');
  expect(rows.find(({ record }) => record === leaf)?.approvers).toHaveLength(2);
  expect(rows.find(({ operation }) => operation === 'REJECT')?.notes).toEqual([
    'gamma/ann rejected it',
    'this ballot stopped the approval after its first use',
  ]);
});
