/** 200 people in 40 teams, each of which approves the changes in its five namespaces. */
import { beforeAll, expect, test } from 'vitest';
import { namespacePolicy } from '../../../src/review/configuration/policies/namespace-policy.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import type { Genesis } from '../../../src/types/chain.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { NAMESPACES, namespacesOf, TEAMS } from '../governance/large-company.ts';
import { alone, changeOf, genesisOf, signerOf, type TestChain } from './test-chain.ts';
import { decideByAll, removal } from '../modules/committee/member-keys.ts';
import { team } from '../modules/committee/teams.ts';
import { CLUSTER_WIDE } from '../modules/committee/two-teams.ts';
import { withoutMutators } from '../../../src/review/configuration/policies/cluster-wide.ts';
import { standardSpec } from '../../../src/review/configuration/policies/standard-spec.ts';
import { teamRule } from '../../../src/governance/teams/owners.ts';

const org = 'alpha' as OrgId;
const { orgs: founders } = genesisOf({ orgs: [org], votesRequired: 2 });
const peopleOf = (name: string): readonly string[] => [1, 2, 3, 4, 5].map((i) => `${name}-${i}`);

function founded(appVersion: number): TestChain {
  const genesis: Genesis = genesisOf({ orgs: [org], policies: [], votesRequired: 2, appVersion });
  return alone(genesis).ready();
}

const joining = (name: string): ConfigChange => ({
  type: 'member-put',
  org,
  member: { name, key: signerOf(`${name} of ${org}`).publicKey, roles: ['member'] },
  replaces: null,
});

/** The outcomes of the votes that add the teams, eight at a time, with their people and policies. */
function grow(
  chain: TestChain,
  specOf: (namespace: string, owner: string) => object,
  votes = [0, 8, 16, 24, 32],
): readonly string[] {
  return votes.flatMap((first) => {
    const names = TEAMS.slice(first, first + 8);
    const people = names.flatMap((name) => [
      ...peopleOf(name).map(joining),
      team(chain, name, ...peopleOf(name).map((person) => `${org}/${person}`)),
    ]);
    const policies = names.flatMap((owner) =>
      namespacesOf(owner).map((name): ConfigChange => ({
        type: 'policy-put',
        name,
        spec: specOf(name, owner),
        replaces: null,
      })),
    );
    return [people, policies].map((changes) => decideByAll(chain, changes, [org]));
  });
}

const approvedByTeam = (namespace: string, owner: string): object =>
  namespacePolicy(namespace, { approvers: [{ teams: [owner], count: 2 }], excludeAuthor: 'none' }).spec;

/** As `propose govern --team` writes it. */
const ownedByTeam = (namespace: string, owner: string): object => ({
  ...withoutMutators(standardSpec(namespace, founders)),
  owner,
  require: teamRule(owner),
});

let chain: TestChain;

beforeAll(() => {
  chain = founded(12);
  expect(decideByAll(chain, [CLUSTER_WIDE], [org])).toBe('EXECUTED');
  expect(new Set(grow(chain, ownedByTeam))).toEqual(new Set(['EXECUTED']));
});

function proposed(changes: Parameters<TestChain['propose']>[1]): number {
  expect(chain.propose(org, changes, { targets: null })).toBe('DONE OK');
  const { id } = chain.app.liveProposals().at(-1)!;
  chain.held(id, [org]);
  return id;
}

function approve(id: number, teams: readonly string[]): string {
  const ballots = teams.flatMap((name) =>
    peopleOf(name)
      .slice(0, 2)
      .map((member) => chain.sign(chain.ballot(org, id, { member }))),
  );
  chain.block(...ballots);
  return chain.proposal(id).state;
}

test('a change in the last of 200 namespaces needs its team, and one elsewhere needs nobody', () => {
  const change = changeOf('v2', { namespace: NAMESPACES.at(-1)! });
  const id = proposed([change]);
  expect(chain.proposal(id).requirements.map(({ policy }) => policy)).toEqual(NAMESPACES.slice(-1));
  expect(approve(id, TEAMS.slice(-1))).toBe('APPROVED');
  expect(chain.review(change).result).toMatchObject({ decision: 'ADMITTED', proposal: id });
  expect(chain.review(changeOf('v2', { namespace: 'dev' })).result).toMatchObject({
    decision: 'ADMITTED',
    proposal: null,
  });
});

test('one proposal can change all 200 namespaces, and needs every team', () => {
  const changes = NAMESPACES.map((namespace) => changeOf('v4', { namespace, name: 'agent' }));
  const id = proposed(changes);
  expect(chain.proposal(id).requirements).toHaveLength(200);
  expect(approve(id, TEAMS.slice(1))).toBe('OPEN');
  expect(approve(id, TEAMS.slice(0, 1))).toBe('APPROVED');
  expect(chain.review(changes[150]!).result.decision).toBe('ADMITTED');
});

test('the list of policies stays the same object until a vote changes one, so that no write reads them again', () => {
  const before = chain.app.policies();
  chain.review(changeOf('v3', { namespace: 'dev' }));
  expect(decideByAll(chain, [removal(chain, org, peopleOf(TEAMS[0]!)[4]!)], [org])).toBe('EXECUTED');
  expect(chain.app.policies()).toBe(before);
  const { name, spec, digest } = before[100]!;
  const edit: ConfigChange = { type: 'policy-put', name, spec: { ...spec, binding: 'strict' }, replaces: digest };
  expect(decideByAll(chain, [edit], [org])).toBe('EXECUTED');
  expect(chain.app.policies()[100]?.spec.binding).toBe('strict');
});

test('rules 11 refuse the vote that would add the sixty-fifth policy', () => {
  const outcomes = grow(founded(11), approvedByTeam, [0, 8]);
  expect(outcomes).toEqual(['EXECUTED', 'EXECUTED', 'EXECUTED', 'REFUSED GOVERNANCE_TOO_MANY_POLICIES']);
});
