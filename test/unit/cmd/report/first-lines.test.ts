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

/** The sentences after the verdict. The table and the page must have the same ones. */
async function firstLines({ world }: Audited): Promise<readonly string[]> {
  const [beginning = ''] = (await world.run('report', SINCE)).out.split('\n\n');
  const [verdict = '', ...lines] = beginning.trimEnd().replaceAll('\n  ', ' ').split('\n');
  const page = (await world.run('report', SINCE, '-o=html')).out;
  const answer = /id="answer".*?<\/section>/s.exec(page)?.[0].replaceAll(/<[^>]*>/g, '');
  for (const line of [verdict.replace(/ \(\w+\)\.$/, '.'), ...lines]) expect(answer).toContain(line.replace(/^- /, ''));
  return lines;
}

test('changes and incidents are counted apart, and each number says which it counts', async () => {
  const audited = Audited.found();
  audited.approved();
  audited.breakGlass('INC-1', 3);
  for (const namespace of ['prod-web', 'prod-web', 'dev']) audited.change(namespace);
  expect(await firstLines(audited)).toEqual([
    '4 changes: 1 by two people, 3 in an emergency and not ratified.',
    'Why it is not green:',
    expect.stringMatching(/^- 1 break-glass incident \(unresolved\)\. .*no vote had accepted/),
    'Also recorded: 1 write that needed no approval.',
  ]);
  for (const org of ['beta', 'gamma']) audited.chain.vote(org, 2);
  expect(await firstLines(audited)).toContain('4 changes: 1 by two people, 3 in an emergency and ratified.');
});

test('a change under an access that others approved has a second person', async () => {
  const spec = { clusters: ['*'], match: [{ namespaces: ['prod-web'] }], require: { approvals: 2 } };
  const audited = Audited.found({ policies: [{ name: 'shop', spec }] });
  grantAccess(audited.chain);
  const exec = { operation: 'CONNECT', group: '', resource: 'pods', subresource: 'exec', user: 'ann@alpha' } as const;
  audited.chain.review({ ...changeOf('exec', exec), keyId: keys.keyId });
  expect((await firstLines(audited)).join('\n')).toMatch(
    /^1 change: 1 under an access that two people approved\.[^]*1 grant of access/,
  );
});

test.each<[MemberRole[], string]>([
  [['member'], 'Exceptions: none.'],
  [['member', 'emergency'], 'Exceptions: 1 vote that weakened the rules.'],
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
  expect(await firstLines(audited)).toEqual([
    '1 change: 1 bypassing the gate and ratified.',
    'Why it is not green:',
    expect.stringMatching(/^- 1 finding\. /),
  ]);
});

test.each([
  ['dev', 'Exceptions: none.'],
  ['prod-web', '1 change: 1 let in during an outage.'],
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
  expect((await world.run('report', asOf, `--verify=${file}`)).out).toMatch(/^UNPROVEN: .*0\.6\.0 or earlier/);
});
