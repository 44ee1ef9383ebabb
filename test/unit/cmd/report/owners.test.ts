import { expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { ALPHA, company, decideBy, newestProposal } from '../../modules/committee/company.ts';
import { withRoles } from '../../modules/committee/member-keys.ts';
import { stepInForPay } from '../../modules/committee/step-ins.ts';
import {
  CLUSTER_WIDE,
  ballots,
  committee,
  FOUNDERS,
  owned,
  PAY,
  teamOfAlpha,
} from '../../modules/committee/two-teams.ts';
import { CLUSTER, persisted, sha256 } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited, gated } from './quarter.ts';

cleanUp();

const HOUR_MS = 3_600_000;
const BY_ANYBODY = { clusters: ['*'], match: [{ namespaces: ['pay'] }], require: { approvals: 1 } };

/** Any two members approve in pay, until `handOver` gives it to its team. */
function governed(founders?: readonly string[]) {
  const { genesis } = company([...FOUNDERS, ...PAY], { policies: [{ name: 'pay', spec: BY_ANYBODY }] });
  const orgs = genesis.orgs.map((org) => ({ ...org, ...(founders && { committee: founders }) }));
  const audited = new Audited(...gated({ ...genesis, orgs }));
  const { chain } = audited;
  const decide = (...config: readonly ConfigChange[]): void => {
    expect(decideBy(chain.advance(60_000), FOUNDERS, ...config)).toBe('EXECUTED');
    audited.later(60_000);
  };
  const release = (author: string, ...voters: readonly string[]): void => {
    const { change } = audited.written('pay', `${author}@alpha`);
    chain.advance(60_000).propose('alpha', [change], { member: author });
    ballots(chain, newestProposal(chain), voters);
    const { leaf, result } = chain.review(change);
    expect([result.decision, change.attributes.cluster]).toEqual(['ADMITTED', CLUSTER]);
    chain.observe('alpha', [persisted(leaf)]);
    audited.later(60_000);
  };
  const handOver = (): void => decide(teamOfAlpha(chain, 'pay', ...PAY), owned(chain, 'pay'), CLUSTER_WIDE);
  return { audited, chain, decide, release, handOver };
}

test('naming a committee and handing a namespace to a team leave the report green, and every form names the owner', async () => {
  const { audited, chain, decide, release, handOver } = governed();
  release('ann', 'ann', 'bob');
  decide(committee(chain, ...FOUNDERS));
  handOver();
  release('ian', 'ian', 'joy');
  const { summary, rows } = await audited.report();
  expect(summary.verdict.level).toBe('green');
  expect(summary.committees).toMatchObject([{ org: 'alpha', members: FOUNDERS, votesRequired: 2 }]);
  expect(summary.owners).toMatchObject([{ team: 'pay', namespaces: ['pay'], policy: 'pay', until: summary.until }]);
  expect(rows.find(({ object }) => object.includes('committee'))?.exception).toBeNull();
  const changes = rows.filter(({ type }) => type === 'change');
  expect(changes.map(({ team, secondPerson, exception }) => [team, secondPerson, exception])).toEqual([
    [undefined, true, null],
    ['pay', true, null],
  ]);
  const printed = async (format: string) => (await audited.world.run('report', `-o=${format}`)).out;
  expect(await printed('table')).toMatch(/^committee of alpha, from .*: ann, bob, cat\nowner of pay, from .*team pay/m);
  expect(await printed('csv')).toMatch(/,Agreed by,Team,Step-in,Signed with a passkey\r\n[^]*,pay,,\r\n/);
  expect(await printed('html')).toMatch(/id="access"[^]*In the committee[^]*id="owners"[^]*ian, joy/);
  expect((await audited.report('-n=shop')).summary.owners).toEqual([]);
});

test('the report of a team has the changes in its namespaces from the time when it owned them', async () => {
  const { audited, release, handOver } = governed(FOUNDERS);
  release('ann', 'ann', 'bob');
  handOver();
  release('ian', 'ian', 'joy');
  const { summary, rows } = await audited.report('--team=pay');
  expect(summary.team).toBe('pay');
  expect(rows.filter(({ type }) => type === 'change').map(({ author }) => author)).toEqual(['alpha/ian']);
  const run = (...flags: readonly string[]) => audited.world.run('report', '-o=csv', ...flags);
  expect((await run('--team=pay')).err).toMatch(/to verify it: .* --team pay /);
  expect((await run('--team=pya')).err).toContain('no such team (teams: pay)');
  expect((await run('--team=pay', '-n=shop')).err).toContain('did not own the namespace shop');
});

test("the report of a team leaves out the votes and brakes of another team, but not the committee's", async () => {
  const { audited, chain, decide, handOver } = governed(FOUNDERS);
  handOver();
  decide(teamOfAlpha(chain, 'shop', 'ann', 'bob'), owned(chain, 'shop'));
  const plan = { type: 'brake-plan', clusters: ['*'], match: [{ namespaces: ['shop'] }], reason: 'the sale' } as const;
  decide({ ...plan, fromMs: chain.nowMs, untilMs: chain.nowMs + HOUR_MS });
  const objectsOf = async (team: string): Promise<string> =>
    (await audited.report(`--team=${team}`)).rows.map(({ object }) => object).join('\n');
  expect(await objectsOf('pay')).toContain('cluster-wide');
  expect(await objectsOf('pay')).not.toMatch(/shop|brake/);
  expect(await objectsOf('shop')).toContain('planned brake');
});

function edited(change: ConfigChange, more: object): ConfigChange {
  if (change.type !== 'policy-put') throw new Error('not a policy');
  return { ...change, spec: { ...(change.spec as object), ...more } };
}

test('the report of a team shows that its namespace lost its policy in one of two clusters', async () => {
  const { audited, chain, decide, handOver } = governed(FOUNDERS);
  handOver();
  const { hooks, observers } = chain.genesis.clusters[0]!;
  decide({ type: 'cluster-put', cluster: { name: 'depot' as ClusterId, uid: '', hooks, observers }, replaces: null });
  const unenforced = async () => (await audited.report('--team=pay')).summary.unenforced;
  expect(await unenforced()).toEqual([]);
  decide(edited(owned(chain, 'pay'), { clusters: ['depot'] }));
  expect(await unenforced()).toHaveLength(1);
});

test('the report of a team lists a vote that takes a shared policy away from it and gives it to another team', async () => {
  const { audited, chain, decide, handOver } = governed(FOUNDERS);
  handOver();
  const spec = { ...BY_ANYBODY, match: [{ namespaces: ['pay'] }, { namespaces: ['shop'] }] };
  decide({ type: 'policy-put', name: 'shop', spec, replaces: null });
  decide(teamOfAlpha(chain, 'shop', 'ann', 'bob'), owned(chain, 'shop'));
  const { rows } = await audited.report('--team=pay');
  const ofVote = rows.filter(({ proposal }) => proposal === 3);
  expect(ofVote).toMatchObject([{ exception: 'weakened', object: expect.stringContaining('shop') }]);
});

test('the committee of the genesis is followed as members join and leave, and a new seat is an exception', async () => {
  const { audited, chain, decide } = governed(FOUNDERS);
  decide(committee(chain, ...FOUNDERS, 'ian', 'joy'));
  decide(withRoles(chain, 'alpha', 'ian', ['auditor']));
  const joy = chain.app.organisation(ALPHA)!.members.find(({ name }) => name === 'joy')!;
  const binding = { cluster: CLUSTER, user: 'joy@alpha', org: ALPHA, member: 'joy' };
  decide(
    { type: 'binding-delete', cluster: CLUSTER, user: binding.user, replaces: versionHash(sha256, binding) },
    { type: 'member-delete', org: ALPHA, name: 'joy', replaces: versionHash(sha256, joy) },
  );
  const { summary, rows } = await audited.report();
  expect(summary.committees.map(({ members }) => members.join())).toEqual([
    'ann,bob,cat',
    'ann,bob,cat,ian,joy',
    'ann,bob,cat,joy',
    'ann,bob,cat',
  ]);
  expect(rows.find(({ object }) => object.includes('committee'))).toMatchObject({
    exception: 'weakened',
    notes: [expect.stringMatching(/ian.*joy/)],
  });
});

test('a step-in is an exception until its real end, and so is each change that the committee approved for the team', async () => {
  const { audited, chain, release, handOver } = governed(FOUNDERS);
  handOver();
  const stepIn = stepInForPay(chain, 24 * HOUR_MS);
  release('ian', 'ian', 'bob');
  // Any author has a seat, so Ann does not act for the team here.
  release('ann', 'ann', 'joy');
  const end = stepInForPay(chain, 0);
  audited.later(HOUR_MS);
  const { out } = await audited.world.run('audit', '-n=pay', '-o=json');
  expect(JSON.parse(out)).toMatchObject({ items: [{ stepIn: null }, { stepIn: { team: 'pay', proposal: stepIn } }] });
  const { summary, rows } = await audited.report();
  const ended = rows.find(({ proposal }) => proposal === end);
  expect(rows.filter(({ exception }) => exception === 'step-in')).toMatchObject([
    { type: 'configuration', proposal: stepIn, team: 'pay', until: ended?.time },
    { type: 'change', stepIn, team: 'pay', author: 'alpha/ian', secondPerson: true },
  ]);
  expect(summary.occurrences.filter(({ category }) => category === 'step-in')).toMatchObject([
    { kind: 'step-in', count: 1 },
    { kind: 'stepped-in', count: 1 },
  ]);
  expect(summary.verdict.level).toBe('green');
});
