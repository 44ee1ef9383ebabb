import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { MemberRole } from '../../../../src/types/chain.ts';
import { grantAccess } from '../../modules/access/grants.ts';
import { spooled, written } from '../../modules/admission/spools.ts';
import { ALPHA } from '../../modules/committee/company.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { findingBy, found, ratify } from '../../modules/findings/findings.ts';
import { changeOf, signerOf, START_MS } from '../../state-machine/test-chain.ts';
import { keys } from '../chain-fixtures.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited } from './quarter.ts';

cleanUp();
const SINCE = `--since=${new Date(START_MS + 1).toISOString()}`;

/** The table and the page must begin alike. */
async function firstLines({ world }: Audited): Promise<readonly string[]> {
  const lines = (await world.run('report', SINCE)).out.split('\n\n')[0]?.trimEnd().split('\n') ?? [];
  const page = (await world.run('report', SINCE, '-o=html')).out.toLowerCase();
  for (const line of lines) expect(page).toContain(line);
  expect(page.includes('no exception was recorded')).toBe(lines.includes('exceptions: none'));
  return lines;
}

test('changes and incidents are counted apart, and each number says which it counts', async () => {
  const audited = Audited.found();
  audited.approved();
  audited.breakGlass('INC-1', 3);
  for (const namespace of ['prod-web', 'prod-web', 'dev']) audited.change(namespace);
  expect(await firstLines(audited)).toEqual([
    '4 governed changes: 1 with a second person, 3 without',
    'without a second person: 3 changes by break-glass',
    'exceptions: 1 break-glass incident (1 unresolved)',
    'also recorded: 1 write that needed no approval',
  ]);
  for (const org of ['beta', 'gamma']) audited.chain.vote(org, 2);
  expect(await firstLines(audited)).toContain(
    'without a second person: 3 changes by break-glass (ratified afterwards)',
  );
});

test('a change under an access that others approved has a second person', async () => {
  const spec = { clusters: ['*'], match: [{ namespaces: ['prod-web'] }], require: { approvals: 2 } };
  const audited = Audited.found({ policies: [{ name: 'shop', spec }] });
  grantAccess(audited.chain);
  const exec = { operation: 'CONNECT', group: '', resource: 'pods', subresource: 'exec', user: 'ann@alpha' } as const;
  audited.chain.review({ ...changeOf('exec', exec), keyId: keys.keyId });
  expect(await firstLines(audited)).toEqual([
    '1 governed change: 1 with a second person (1 of them under an approved access)',
    'exceptions: 1 grant of access for an incident',
  ]);
});

test.each<[MemberRole[], string]>([
  [['member'], 'exceptions: none'],
  [['member', 'emergency'], 'exceptions: 1 vote that weakened the rules'],
])('a new colleague with the roles %j gives "%s"', async (roles, line) => {
  const audited = Audited.found();
  const member = { name: 'dan', key: signerOf('dan of alpha').publicKey, roles };
  expect(decide(audited.chain, [{ type: 'member-put', org: ALPHA, member, replaces: null }])).toBe('EXECUTED');
  expect(await firstLines(audited)).toContain(line);
});

test('a ratified repair is one exception', async () => {
  const audited = Audited.found();
  const repair = { finding: 'unattributed', subject: 'objects', objects: [found('fix')], objectCount: 1 } as const;
  for (const org of ['beta', 'gamma']) audited.chain.run(findingBy(org, repair));
  expect(ratify(audited.chain, 1)).toBe('EXECUTED');
  expect(await firstLines(audited)).toContain('exceptions: 1 finding');
});

test.each([
  ['dev', 'exceptions: none'],
  ['prod-web', 'exceptions: 1 governed change let in during an outage'],
])('a write to %s during an outage gives "%s"', async (namespace, line) => {
  const audited = Audited.found();
  const write = written({ group: 'apps', resource: 'deployments', namespace, user: 'ann@alpha' });
  audited.chain.run(spooled(0, '', [{ ...write, undecided: 'NO_QUORUM' }], { keyId: keys.keyId }));
  expect(await firstLines(audited)).toContain(line);
  expect((await audited.report()).rows).toMatchObject([{ exception: 'no-quorum' }]);
});

test('P9: a table with the first lines of an earlier release is not called forged', async () => {
  const { world, chain } = Audited.found();
  chain.advance(1_000).block();
  const file = join(world.home, 'report.txt');
  writeFileSync(file, '0 governed changes: 0 with a second person\nexceptions: 1 gate-open\n');
  const asOf = `--as-of=${new Date(chain.nowMs).toISOString()}`;
  expect((await world.run('report', asOf, `--verify=${file}`)).out).toMatch(/^UNPROVEN: .*0\.4\.0/);
});
