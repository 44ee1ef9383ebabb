import { describe, expect, test } from 'vitest';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { namesOfReader, votersOnWrite } from '../../../../src/governance/members/readers.ts';
import type { TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, decideBy, newestProposal } from './company.ts';
import { teamOf } from './teams.ts';
import { CLUSTER_WIDE, ballots, changeIn, FOUNDERS, owned, PAY, SHOP, twoTeams } from './two-teams.ts';

const HOUR_MS = 3_600_000;
const NOT_NAMED = 'GOVERNANCE_BALLOT_NOT_NAMED';

function proposedInPay(chain: TestChain, member: string): number {
  expect(chain.propose('alpha', [changeIn('pay', member)], { member })).toBe('DONE OK');
  return newestProposal(chain);
}

/** The verdict on the proposal. All founders then approve it. */
function stepIn(chain: TestChain, forMs: number, reason = 'nobody answers'): string {
  const proposal = configProposal([{ type: 'step-in', team: 'pay', forMs }], `step in ${chain.nowMs}`, reason);
  const verdict = chain.verdict({ ...proposal, org: ALPHA, member: 'ann' });
  if (verdict === 'DONE OK') ballots(chain, newestProposal(chain), FOUNDERS);
  return verdict;
}

describe("P1: a change in a team's namespace needs two people", () => {
  test.each([
    ['an author of the team, and a colleague', 'ian', ['ian', 'joy']],
    ['an author from outside, and a member of the team', 'sam', ['sam', 'joy']],
    ['two members of the team, without the author', 'sam', ['ian', 'joy']],
    ['two members of the team, for a pipeline', 'ci', ['ian', 'joy']],
  ])('%s', (_who, author, [first = '', second = '']) => {
    const chain = twoTeams();
    const id = proposedInPay(chain, author);
    expect([...ballots(chain, id, [first]), chain.proposal(id).state]).toEqual(['OK', 'OPEN']);
    expect([...ballots(chain, id, [second]), chain.proposal(id).state]).toEqual(['OK', 'APPROVED']);
    expect(chain.review(changeIn('pay', author)).result.decision).toBe('ADMITTED');
  });

  test('neither another team nor the committee has a ballot, and a claim gives none', () => {
    const chain = twoTeams();
    const id = chain.review(changeIn('pay', 'sam')).result.proposal ?? 0;
    chain.held(id, ['alpha']).claim('alpha', id, { member: 'sue' });
    expect(ballots(chain, id, ['sam', 'sue', 'ann', 'bob'])).toEqual(['OK', NOT_NAMED, NOT_NAMED, NOT_NAMED]);
    expect(chain.proposal(id).state).toBe('OPEN');
  });

  test('two rejections of the team end it, although its author and a third member could still approve', () => {
    const chain = twoTeams();
    const id = proposedInPay(chain, 'sam');
    ballots(chain, id, ['ian'], 'reject');
    expect(chain.proposal(id).state).toBe('OPEN');
    ballots(chain, id, ['joy'], 'reject');
    expect(chain.proposal(id).state).toBe('REJECTED');
  });
});

describe("a team that names another team's change under its own policy", () => {
  const asShop = (chain: TestChain): string => {
    const policies = chain.policies().flatMap(({ name, digest }) => (name === 'shop' ? [digest] : []));
    return chain.propose('alpha', [changeIn('pay', 'flux')], { member: 'sam', policies });
  };

  test('does not replace its proposal', () => {
    const chain = twoTeams();
    const id = chain.review(changeIn('pay', 'flux')).result.proposal ?? 0;
    expect(asShop(chain)).toContain('GOVERNANCE_PROPOSAL_EXISTS');
    expect(chain.proposal(id).state).toBe('OPEN');
  });

  test.each(['approve', 'reject'] as const)('decides nothing if it votes to %s it', (choice) => {
    const chain = twoTeams();
    expect(asShop(chain)).toBe('DONE OK');
    expect(ballots(chain, newestProposal(chain), SHOP, choice)[0]).toBe('OK');
    const { decision, proposal } = chain.review(changeIn('pay', 'flux')).result;
    expect(decision).not.toBe('ADMITTED');
    expect(chain.proposal(proposal ?? 0)).toMatchObject({ state: 'OPEN', requirements: [{ team: 'pay' }] });
  });
});

test.each([
  ['another team, which added its own policy, lets a refusal ask again', SHOP, 'OPEN'],
  ['the team stands', PAY, 'REJECTED'],
])('a rejection by %s', (_who, people, state) => {
  const chain = twoTeams();
  const policies = chain.policies().map(({ digest }) => digest);
  expect(chain.propose('alpha', [changeIn('pay', 'flux')], { member: 'sam', policies })).toBe('DONE OK');
  const id = newestProposal(chain);
  ballots(chain, id, people, 'reject');
  expect(chain.proposal(id).state).toBe('REJECTED');
  expect(chain.proposal(chain.review(changeIn('pay', 'flux')).result.proposal ?? 0).state).toBe(state);
});

test('a team takes its change back from an outsider who proposes it again under a further policy', () => {
  const chain = twoTeams();
  const change = changeIn('pay', 'flux');
  const asOutsider = { member: 'sam', policies: chain.policies().map(({ digest }) => digest) };
  chain.propose('alpha', [change], asOutsider);
  ballots(chain, newestProposal(chain), PAY, 'reject');
  expect(chain.propose('alpha', [change], asOutsider)).toBe('DONE OK');
  expect(chain.propose('alpha', [change], { member: 'ian' })).toBe('DONE OK');
  ballots(chain, newestProposal(chain), ['ian', 'joy']);
  expect(chain.review(change).result.decision).toBe('ADMITTED');
});

test('a namespace has one owner', () => {
  const chain = twoTeams();
  expect(decideBy(chain, FOUNDERS, owned(chain, 'pay', 'shop', 'second'))).toContain('GOVERNANCE_NAMESPACE_OWNED');
  expect(decideBy(chain, FOUNDERS, owned(chain, 'pay', 'shop'))).toBe('EXECUTED');
});

describe('P1: what reaches into an owned namespace from outside stays governed', () => {
  const UNGUARDED = 'REFUSED GOVERNANCE_OWNER_UNGUARDED';
  const digestOf = (chain: TestChain, name: string) => chain.policies().find((one) => one.name === name)!.digest;
  const deletions = (chain: TestChain, ...names: readonly string[]): readonly ConfigChange[] =>
    names.map((name) => ({ type: 'policy-delete', name, replaces: digestOf(chain, name) }));

  test('cluster-wide can be deleted only with the last owned namespace, and the next owner needs it again', () => {
    const chain = twoTeams();
    expect(decideBy(chain, FOUNDERS, ...deletions(chain, 'cluster-wide', 'pay'))).toBe(UNGUARDED);
    expect(decideBy(chain, FOUNDERS, ...deletions(chain, 'cluster-wide', 'pay', 'shop'))).toBe('EXECUTED');
    expect(decideBy(chain, FOUNDERS, owned(chain, 'pay'))).toBe(UNGUARDED);
    expect(decideBy(chain, FOUNDERS, owned(chain, 'pay'), CLUSTER_WIDE)).toBe('EXECUTED');
  });

  test.each([{ mode: 'warn' }, { indirectChanges: false }, { clusters: ['prod'] }])(
    'an edit to %j is refused',
    (edit) => {
      const chain = twoTeams();
      const spec = { ...(CLUSTER_WIDE.spec as object), ...edit };
      const replaces = digestOf(chain, 'cluster-wide');
      expect(decideBy(chain, FOUNDERS, { ...CLUSTER_WIDE, spec, replaces })).toBe(UNGUARDED);
    },
  );

  test('an open vote that ends all policies fails if a team has got another namespace meanwhile', () => {
    const chain = twoTeams();
    expect(decideBy(chain, ['ann'], ...deletions(chain, 'cluster-wide', 'pay', 'shop'))).toBe('OPEN');
    const id = newestProposal(chain);
    expect(decideBy(chain, FOUNDERS, owned(chain, 'bank', 'pay'))).toBe('EXECUTED');
    ballots(chain, id, FOUNDERS);
    expect(chain.proposal(id)).toMatchObject({ state: 'FAILED', endCode: 'GOVERNANCE_OWNER_UNGUARDED' });
  });
});

test("P5: a team's contents are for the team and the committee, even if a policy for everybody warns of them", () => {
  const chain = twoTeams();
  const spec = { clusters: ['*'], match: [{ namespaces: ['*'] }], require: { approvals: 1 }, mode: 'warn' };
  expect(decideBy(chain, FOUNDERS, { type: 'policy-put', name: 'trial', spec, replaces: null })).toBe('EXECUTED');
  const org = chain.app.organisation(ALPHA) as Organisation;
  const teams = ['pay', 'shop'].flatMap((name) => teamOf(chain, name) ?? []);
  const readers = votersOnWrite(chain.policies(), changeIn('pay', 'flux').attributes);
  const reading = org.members.filter((one) => namesOfReader(org, one, teams).some((name) => readers.includes(name)));
  expect(reading.map(({ name }) => name)).toEqual([...FOUNDERS, ...PAY]);
});

describe('the committee steps in for a team', () => {
  test('two of its members then approve a change that was waiting, in that namespace only', () => {
    const chain = twoTeams();
    const id = proposedInPay(chain, 'ci');
    expect(stepIn(chain, HOUR_MS)).toBe('DONE OK');
    ballots(chain, id, ['ann', 'bob']);
    expect(chain.proposal(id).state).toBe('APPROVED');
    chain.propose('alpha', [changeIn('shop', 'ci')], { member: 'ci' });
    expect(ballots(chain, newestProposal(chain), ['ann'])).toEqual([NOT_NAMED]);
  });

  test.each([
    ['its time is over', (chain: TestChain) => chain.advance(HOUR_MS / 2).block()],
    ['a vote ends it', (chain: TestChain) => stepIn(chain, 0)],
  ])('its unused approvals end when %s', (_when, end) => {
    const chain = twoTeams();
    stepIn(chain, HOUR_MS / 2);
    const id = proposedInPay(chain, 'ci');
    expect(ballots(chain, id, ['ann', 'bob'])).toEqual(['OK', 'OK']);
    end(chain);
    expect(chain.review(changeIn('pay', 'ci')).result.decision).not.toBe('ADMITTED');
    expect(ballots(chain, newestProposal(chain), ['ann'])).toEqual([NOT_NAMED]);
  });

  test('only with a reason', () => {
    expect(stepIn(twoTeams(), HOUR_MS, ' ')).toContain('GOVERNANCE_CONFIG_INVALID');
  });
});

test.each([
  ['is still open', ['ian'], 'SUPERSEDED'],
  ['waits for its delay', ['ian', 'joy'], 'FAILED'],
])("a team's vote that %s ends when its namespace goes to another team", (_when, approvers, state) => {
  const chain = twoTeams();
  const removal = { type: 'exemption-put', policy: 'pay', added: [], removed: [{ users: ['keda'] }] } as const;
  chain.configure('alpha', [{ ...removal, delayMs: HOUR_MS }], 'ian');
  const id = newestProposal(chain);
  ballots(chain, id, approvers);
  decideBy(chain, FOUNDERS, owned(chain, 'pay', 'shop'));
  expect(chain.state(id)).toBe(state);
});
