import { expect, test } from 'vitest';
import { actingTeams } from '../../../../src/modules/committee/teams.ts';
import { committedDocuments } from '../../../../src/replica/state-document.ts';
import { Rbac } from '../../../../src/review/cluster/rbac.ts';
import type { Facts } from '../../../../src/review/who-can/facts.ts';
import { ownershipOf } from '../../../../src/review/who-can/ownership.ts';
import { pageAnswers } from '../../../../src/review/who-can/page-owners.ts';
import { readPages } from '../../../../src/review/who-can/page-places.ts';
import { abilitiesOf } from '../../../../src/review/who-can/abilities.ts';
import { whoCanChange } from '../../../../src/review/who-can/search.ts';
import { summaryLines } from '../../../../src/review/who-can/summary.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { ALPHA, decideBy, newestProposal } from '../../modules/committee/company.ts';
import { withPage } from '../../modules/committee/passkeys/company.ts';
import { ORIGIN } from '../../modules/committee/passkeys/page.ts';
import { ballots, FOUNDERS } from '../../modules/committee/two-teams.ts';
import { CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';
import { FACTS, rule } from './facts.ts';

const ingress = (name: string, host: string): JsonObject => ({
  metadata: { namespace: 'edge', name },
  spec: { rules: [{ host }] },
});
const CLUSTER_OBJECTS: Readonly<Record<string, readonly JsonObject[]>> = {
  services: [{ metadata: { namespace: 'chain', name: 'alpha-page' } }],
  ingresses: [ingress('vote', new URL(ORIGIN).hostname), ingress('blog', 'blog.alpha.example')],
};

/** Ian and the pipeline are also members, and so is Sam, whose vote counts in pay only as the author's. */
const GRANTS: readonly (readonly [user: string, namespace: string, rule: JsonObject])[] = [
  ['ian@alpha', 'chain', rule('patch', 'apps', 'deployments')],
  ['sam@alpha', 'chain', rule('patch', '', 'services', 'alpha-page')],
  ['ci@alpha', 'chain', rule('patch', '', 'secrets')],
  ['network', 'edge', rule('patch', 'networking.k8s.io', 'ingresses', 'vote')],
  ['blogger', 'edge', rule('patch', 'networking.k8s.io', 'ingresses', 'blog')],
  ['scanner', 'chain', rule('get', '', 'secrets')],
];

async function factsOf(chain: TestChain, objects = CLUSTER_OBJECTS): Promise<Facts> {
  const orgs = [chain.app.organisation(ALPHA)!];
  const bindings = ['ian', 'sam', 'ci'].map((member) => ({ user: `${member}@alpha`, org: ALPHA, member }));
  const rbac = new Rbac({
    roles: GRANTS.map(([name, namespace, one]) => ({ metadata: { name, namespace }, rules: [one] })),
    rolebindings: GRANTS.map(([name, namespace]) => ({
      metadata: { name, namespace },
      roleRef: { kind: 'Role', name },
      subjects: [{ kind: 'User', name }],
    })),
  });
  return {
    ...FACTS,
    rbac,
    rules: { cluster: { name: CLUSTER }, policies: chain.policies() },
    people: { orgs, electorate: orgs, bindings, teams: actingTeams(committedDocuments(chain.app)) },
    pages: await readPages(async (path) => objects[/(\w+)(?:\?.*)?$/.exec(path)?.[1] ?? ''] ?? [], orgs),
  };
}

const answers = (facts: Facts, namespace = 'pay') => pageAnswers(facts, abilitiesOf(facts), namespace);
const alone = (facts: Facts, namespace = 'pay'): readonly string[] =>
  whoCanChange(facts, namespace)
    .filter(({ way, otherWays }) => [way, ...otherWays].includes('page'))
    .map(({ subject }) => subject)
    .sort();

function withPolicy(spec: object): TestChain {
  const { chain } = withPage();
  const policy: ConfigChange = { type: 'policy-put', name: 'more', spec: { clusters: ['*'], ...spec }, replaces: null };
  expect(decideBy(chain, FOUNDERS, policy)).toBe('EXECUTED');
  return chain;
}

const OWNERS = ['Group system:masters', 'User ci@alpha', 'User ian@alpha', 'User network', 'User sam@alpha'];

test('with the cap 1, the owners of the page are named, and only those with a vote can act alone', async () => {
  const facts = await factsOf(withPage(1).chain);
  expect(answers(facts)).toMatchObject([{ url: ORIGIN, cap: 1, terminals: 1, keyReaders: ['User scanner'] }]);
  expect(answers(facts)[0]?.owners.toSorted()).toEqual(OWNERS);
  expect(alone(facts)).toEqual(['User ian@alpha', 'User sam@alpha']);
  expect(summaryLines(facts, ['pay']).join('\n')).toContain('together with 1 member who signs in a terminal');
});

test('with a cap that needs no terminal, every owner of the page can act alone', async () => {
  const facts = await factsOf(withPage(2).chain);
  expect(answers(facts)).toMatchObject([{ cap: 2, terminals: 0, needsAuthor: false }]);
  expect(alone(facts)).toEqual(OWNERS);
});

test('where the author must sign, the page and the key of a pipeline are enough', async () => {
  const require = { approvals: 1, excludeAuthor: 'none', signedAuthor: true, passkeys: 2 };
  const facts = await factsOf(withPolicy({ match: [{ namespaces: ['tools'] }], require }));
  expect(answers(facts, 'tools')).toMatchObject([{ terminals: 0, needsAuthor: true }]);
  expect(alone(facts, 'tools')).toEqual(['User ci@alpha', 'User ian@alpha', 'User sam@alpha']);
});

test('nothing is reported where passkeys are off, also if only a second policy turns them off', async () => {
  const facts = await factsOf(withPage(2).chain);
  expect([answers(facts, 'shop'), alone(facts, 'shop')]).toEqual([[], []]);
  const overruled = await factsOf(withPolicy({ match: [{ namespaces: ['*'] }], require: { approvals: 1 } }));
  expect([answers(overruled), alone(overruled)]).toEqual([[], []]);
});

test('a second policy for Secrets leaves the other changes to passkeys', async () => {
  const match = [{ namespaces: ['pay'], resources: [{ group: '', resource: 'secrets' }] }];
  expect(answers(await factsOf(withPolicy({ match, require: { approvals: 1 } })))).toMatchObject([{ cap: 1 }]);
});

test('a page on a host has no owners that the cluster shows', async () => {
  const facts = await factsOf(withPage(2).chain, {});
  expect(answers(facts)).toMatchObject([{ isInCluster: false, owners: [], terminals: 0 }]);
});

test('a member without a terminal cannot brake, and approves for a team only where passkeys are allowed', () => {
  const { chain, page } = withPage();
  page.propose([page.invitation(page.link('ann', { member: 'dave', teams: ['pay', 'shop'] }))]);
  ballots(chain, newestProposal(chain), ['ann', 'bob']);
  const teams = actingTeams(committedDocuments(chain.app));
  const company = { orgs: [page.own], teams, stepIns: [], policies: chain.policies(), bindings: [] };
  const powers = ['pay', 'shop'].map((namespace) => {
    const { approvers, brake } = ownershipOf(company, { cluster: CLUSTER, namespace }, [])!;
    return [approvers, brake].map((people) => people.includes('alpha/dave'));
  });
  expect(powers).toEqual([
    [true, false],
    [false, false],
  ]);
});
