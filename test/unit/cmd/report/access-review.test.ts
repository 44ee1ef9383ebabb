import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Summary } from '../../../../cmd/kubectl-chain/audit/report/collect.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { ALPHA, company, decideBy } from '../../modules/committee/company.ts';
import { directoryKey, sync, thaw } from '../../modules/committee/directory.ts';
import { freeze, newKey, removal, withRoles } from '../../modules/committee/member-keys.ts';
import { CLUSTER_WIDE, committee, FOUNDERS, owned, PAY, SHOP, teamOfAlpha } from '../../modules/committee/two-teams.ts';
import { CLUSTER, sha256 } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited, gated } from './quarter.ts';

cleanUp();

const DAY_MS = 86_400_000;

/** Before the period, vote 1 names the committee and the teams, and Joy's key is frozen. In it, Ian goes on call (2), Kim leaves (3), and Joy gets a key (4). */
function quarter() {
  const { genesis } = company([...FOUNDERS, ...PAY, ...SHOP]);
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => ({ ...one, roles: ['member'] as const })),
  }));
  const audited = new Audited(...gated({ ...genesis, orgs }));
  const { chain } = audited;
  const decide = (...config: readonly ConfigChange[]): void => {
    expect(decideBy(chain.advance(60_000), ['ann', 'bob'], ...config)).toBe('EXECUTED');
    audited.later(DAY_MS);
  };
  const teams = [teamOfAlpha(chain, 'pay', ...PAY), teamOfAlpha(chain, 'shop', ...SHOP)];
  decide(committee(chain, ...FOUNDERS), ...teams, CLUSTER_WIDE, owned(chain, 'pay'), owned(chain, 'shop'));
  expect(freeze(chain, 'alpha', 'joy')).toBe('DONE OK');
  audited.later(DAY_MS);
  const since = `--since=${timeOf(chain.nowMs)}`;
  decide(withRoles(chain, 'alpha', 'ian', ['member', 'emergency']));
  const early = `--until=${timeOf(chain.nowMs - 1_000)}`;
  const kim = { cluster: CLUSTER, user: 'kim@alpha', org: ALPHA, member: 'kim' };
  decide(
    { type: 'binding-delete', cluster: CLUSTER, user: kim.user, replaces: versionHash(sha256, kim) },
    removal(chain, 'alpha', 'kim'),
  );
  decide(newKey(chain, 'alpha', 'joy', 'next'));
  return { audited, since, early };
}

const rightsOf = ({ access }: Summary, name: string): readonly string[] =>
  access.rights
    .filter(({ member }) => member === `alpha/${name}`)
    .map(
      ({ right, name: what, givenBy, endedBy, left }) => `${right} ${what} ${givenBy}-${endedBy}${left ? ' left' : ''}`,
    );

const peopleOf = ({ access }: Summary): readonly string[] => [
  ...new Set(access.rights.map(({ member }) => member.replace('alpha/', ''))),
];

test('each right that held in the period has its true beginning, its end, and the votes for both', async () => {
  const { audited, since } = quarter();
  const { summary } = await audited.report(since);
  expect(rightsOf(summary, 'ann')).toEqual(['role member null-null', 'committee alpha null-null']);
  expect(rightsOf(summary, 'ian')).toEqual(['role member null-null', 'team pay 1-null', 'role emergency 2-null']);
  expect(rightsOf(summary, 'kim')).toEqual(['role member null-3 left', 'team pay 1-3 left']);
  const { rights, votes, frozenKeys } = summary.access;
  expect(votes.map(({ proposal }) => proposal)).toEqual([1, 2, 3, 4]);
  expect(votes[1]).toMatchObject({
    author: 'alpha/ann',
    approvers: [{ member: 'alpha/ann' }, { member: 'alpha/bob' }],
  });
  expect(rights.find(({ right }) => right === 'team')?.since).toBe(votes[0]?.time);
  expect(frozenKeys).toMatchObject([{ member: 'alpha/joy', by: 'alpha/joy', until: votes[3]?.time, endedBy: 4 }]);
  expect(frozenKeys[0]!.since < summary.since).toBe(true);
  // Until a committee was named, every voter was in it.
  expect(rightsOf((await audited.report()).summary, 'sam')).toContain('committee alpha null-1');
});

test('the rights that come with a Kubernetes user are listed, and the right to repair ends with being on call', async () => {
  const spec = {
    clusters: ['*'],
    match: [{ namespaces: ['web'] }],
    require: { approvals: 1 },
    deployers: ['bob@alpha'],
  };
  const { genesis } = company(FOUNDERS, { policies: [{ name: 'web', spec }] });
  const zone = { failClosed: 'governed', recoveryUsers: ['cat@alpha'] } as const;
  const audited = new Audited(...gated({ ...genesis, clusters: [{ ...genesis.clusters[0]!, ...zone }] }));
  const { chain } = audited;
  expect(decideBy(chain.advance(60_000), ['ann', 'bob'], withRoles(chain, 'alpha', 'cat', ['member']))).toBe(
    'EXECUTED',
  );
  audited.later(60_000);
  const { summary } = await audited.report();
  expect(rightsOf(summary, 'bob')).toContain('deployer web null-null');
  expect(rightsOf(summary, 'cat')).toContain(`repair ${CLUSTER} null-1`);
});

test('a key that the directory froze is listed as that of a leaver, until a vote thaws it', async () => {
  const { audited } = quarter();
  const { chain } = audited;
  expect(decideBy(chain, ['ann', 'bob'], directoryKey())).toBe('EXECUTED');
  expect(sync(chain.advance(60_000), ['sam'])).toBe('DONE OK');
  expect(decideBy(chain.advance(60_000), ['ann', 'bob'], thaw(chain, 'sam'))).toBe('EXECUTED');
  audited.later(60_000);
  const { frozenKeys } = (await audited.report()).summary.access;
  expect(frozenKeys.at(-1)).toMatchObject({ member: 'alpha/sam', isLeaver: true, endedBy: 6 });
});

test('a report knows nothing of the votes after its period', async () => {
  const { audited, since, early } = quarter();
  const { summary } = await audited.report(since, early);
  expect(rightsOf(summary, 'kim')).toEqual(['role member null-null', 'team pay 1-null']);
  expect(summary.access.frozenKeys).toMatchObject([{ member: 'alpha/joy', until: null }]);
});

test('the report of a team or its namespace lists its people and the committee, and that of an unowned namespace everybody', async () => {
  const { audited, since } = quarter();
  for (const flag of ['--team=shop', '-n=shop']) {
    const { summary } = await audited.report(since, flag);
    expect(peopleOf(summary)).toEqual([...FOUNDERS, ...SHOP]);
    expect(summary.access.frozenKeys).toEqual([]);
  }
  expect(peopleOf((await audited.report(since, '-n=other')).summary)).toEqual([...FOUNDERS, ...PAY, ...SHOP]);
});

test("the report of a team also lists an outsider who may read the team's values", async () => {
  const { audited, since } = quarter();
  const auditor = withRoles(audited.chain, 'alpha', 'ian', ['member', 'auditor']);
  expect(decideBy(audited.chain.advance(60_000), ['ann', 'bob'], auditor)).toBe('EXECUTED');
  audited.later(DAY_MS);
  expect(rightsOf((await audited.report(since, '--team=shop')).summary, 'ian')).toContain('role auditor 5-null');
});

test('the page puts what was given in the period first, and an export gives the same review offline', async () => {
  const { audited, since } = quarter();
  const { world } = audited;
  const { out: page } = await world.run('report', since, '-o=html');
  const [, given, earlier] = /id="access".*?<\/section>/s.exec(page)![0].split('<h3');
  expect(given).toMatch(/>ian<.*break-glass.*proposal\/2 by ann, approved by ann and bob/s);
  expect(given).not.toContain('kim');
  expect(earlier).toMatch(/>kim<.*left.*founders.*proposal\/3/s);
  const folder = join(world.home, 'evidence');
  expect((await world.run('export', since, `--out=${folder}`)).code).toBe(0);
  const genesis = `--genesis=${audited.chain.app.genesisHash}`;
  const { out } = await world.run('verify', `--bundle=${folder}`, '--offline', genesis, '--rows');
  expect((JSON.parse(out.split('\n')[0]!) as Summary).access).toEqual((await audited.report(since)).summary.access);
});
