import { describe, expect, test } from 'vitest';
import { upgradeMark } from '../../../../src/ledger/app-version.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { changeOf, CLUSTER, sha256, type TestChain } from '../../state-machine/test-chain.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import { ALPHA, company, decideBy, newestProposal } from '../committee/company.ts';
import { freeze, withRoles } from '../committee/member-keys.ts';
import { CLUSTER_WIDE, ballots, committee, FOUNDERS, owned, teamOfAlpha, twoTeams } from '../committee/two-teams.ts';
import { engageBrake, HOUR_MS, planOf } from './acts.ts';
import { issue, use } from './tickets.ts';
import { deploymentsIn, onCall, policyOn } from './teams-on-call.ts';

const DONE = 'DONE OK';
const REFUSED = 'REFUSED GOVERNANCE_BREAK_GLASS_REFUSED';

function configure(chain: TestChain, ...config: readonly ConfigChange[]): void {
  expect(decideBy(chain, FOUNDERS, ...config)).toBe('EXECUTED');
}

/** The state of the proposal after each of these people has tried to approve it. */
const statesAfter = (chain: TestChain, id: number, ...people: readonly string[]): readonly string[] =>
  people.map((member) => {
    ballots(chain, id, [member]);
    return chain.state(id);
  });

describe("a team's break-glass", () => {
  test('is open beside those of another team and of the organisation, and each ends by itself', () => {
    const { chain, open, close, opened, write } = onCall();
    const verdicts = [
      open('ian', 'pay', { uses: 5 }),
      open('sam', 'shop', { forMs: 2 * HOUR_MS, uses: 5 }),
      open('ann'),
    ];
    expect([...verdicts, open('joy', 'pay')]).toEqual([DONE, DONE, DONE, REFUSED]);
    expect(chain.app.emergencies()).toMatchObject({ breakglass: 3 });
    expect([close('ann'), write('ian', 'pay'), write('sam', 'shop')]).toEqual([DONE, true, true]);
    chain.advance(HOUR_MS).block();
    expect(opened()).toMatchObject([{ team: 'shop' }]);
    chain.advance(HOUR_MS).block();
    expect(chain.app.emergencies()).toMatchObject({ breakglass: 0, ratification: 2 });
  });

  test('opens only for its members, and only for its own namespaces', () => {
    const { open } = onCall();
    const forIan = (...namespaces: string[]) => open('ian', 'pay', { match: deploymentsIn(...namespaces) });
    expect([
      open('sam', 'pay'),
      open('ann', 'pay'),
      open('sam', undefined, { match: deploymentsIn('pay') }),
      forIan('pay', 'shop'),
      forIan('pay', 'misc'),
      forIan('pa*'),
      forIan(),
    ]).toEqual(Array(7).fill(REFUSED));
  });

  test("is the only one that admits a change in the team's namespace", () => {
    const { chain, open, write } = onCall();
    configure(chain, policyOn('all', '*'));
    expect([open('ian'), write('ian', 'pay'), write('ian', 'shop'), write('ian', 'misc')]).toEqual([
      DONE,
      false,
      false,
      true,
    ]);
  });

  test('admits nothing more, not even a repeated request, once its member has left the team', () => {
    const { chain, open, write } = onCall();
    open('ian', 'pay', { uses: 5 });
    expect(write('ian', 'pay')).toBe(true);
    configure(chain, teamOfAlpha(chain, 'pay', 'joy', 'kim'));
    expect(write('ian', 'pay')).toBe(false);
  });

  test('never overrides a policy of the committee, and neither does that of the organisation', () => {
    const { chain, open, write } = onCall();
    const require = { approvals: 1, committee: true };
    configure(chain, policyOn('guard', 'pay', require), policyOn('tools', 'tools', require));
    expect([open('ian', 'pay'), open('sam'), write('ian', 'pay'), write('sam', 'tools')]).toEqual([
      DONE,
      DONE,
      false,
      false,
    ]);
  });

  test('is closed by the team, the committee or an operator, but not by another team', () => {
    const { chain, open, close } = onCall();
    configure(
      chain,
      withRoles(chain, 'alpha', 'sue', ['member', 'operator']),
      withRoles(chain, 'alpha', 'cat', ['member']),
    );
    const verdicts = ['joy', 'cat', 'sue', 'sam'].map((member) => open('ian', 'pay') && close(member, 'pay'));
    expect(verdicts).toEqual([DONE, DONE, DONE, REFUSED]);
  });

  test("ends when its member's key is frozen, as does each other one of that member", () => {
    const { chain, open, opened } = onCall();
    expect([open('ian', 'pay'), open('ian'), open('sam', 'shop'), freeze(chain, 'alpha', 'ian', 'ann')]).toEqual(
      Array(4).fill(DONE),
    );
    expect(opened()).toMatchObject([{ member: 'sam' }]);
  });

  test('opens for a member of the committee while it has stepped in', () => {
    const { chain, open, write } = onCall();
    const config = [{ type: 'step-in', team: 'pay', forMs: HOUR_MS / 2 }] as const;
    chain.run({ ...configProposal(config, 'step in', 'nobody answers'), org: ALPHA, member: 'ann' });
    ballots(chain, newestProposal(chain), ['ann', 'bob']);
    expect([open('ann', 'pay', { uses: 5 }), write('ann', 'pay')]).toEqual([DONE, true]);
    chain.advance(HOUR_MS / 2).block();
    expect(write('ann', 'pay')).toBe(false);
  });

  test('gets back a use that the store refused, while another team makes changes too', () => {
    const { chain, open, write, opened } = onCall(twoTeams({ hasStore: true }));
    expect([open('ian', 'pay'), open('sam', 'shop', { uses: 5 })]).toEqual([DONE, DONE]);
    const [pay] = opened();
    expect([write('ian', 'pay'), write('sam', 'shop')]).toEqual([true, true]);
    const record = onCall(chain).waiting('pay').uses[0]!;
    expect(chain.verdict({ kind: 'breakglass-refund', node: 'alpha' as ValidatorId, owner: ALPHA, record })).toBe(DONE);
    expect(opened()).toMatchObject([{ id: pay?.id, usesLeft: 1, policies: ['pay'] }, { usesLeft: 4 }]);
  });

  test('P9 gets into no block of rules 11', () => {
    expect(onCall(company(undefined, { appVersion: 11 })).open('ann', 'pay')).toBe('LEDGER_RULES');
  });
});

describe("a team's incident", () => {
  test('is ratified by one other member of the team, and by nobody else', () => {
    const { chain, night, all } = onCall();
    const id = night('ian', 'pay');
    expect(statesAfter(chain, id, 'ian', 'sam', 'sue', 'ann', 'bob', 'joy')).toEqual([
      ...Array(5).fill('OPEN'),
      'EXECUTED',
    ]);
    expect(all()).toEqual({ open: null, unratified: [] });
  });

  test('is not ratified by its actor when there are two organisations either', () => {
    const chain = company([...FOUNDERS, 'ian', 'joy'], { orgs: ['alpha', 'beta'] });
    chain.configure('alpha', [teamOfAlpha(chain, 'pay', 'ian', 'joy'), owned(chain, 'pay'), CLUSTER_WIDE]);
    ballots(chain, 1, ['ann', 'bob']);
    chain.vote('beta', 1);
    expect(statesAfter(chain, onCall(chain).night('ian', 'pay'), 'ian', 'joy')).toEqual(['OPEN', 'EXECUTED']);
  });

  test('blocks only that team when it is rejected, until the team accepts it', () => {
    const { chain, night, open, ratification } = onCall();
    const id = night('sam', 'shop');
    ballots(chain, id, ['sue'], 'reject');
    expect([chain.state(id), open('sue', 'shop'), open('ian', 'pay'), open('sam')]).toEqual([
      'REJECTED',
      REFUSED,
      DONE,
      DONE,
    ]);
    expect(decideBy(chain, ['sam', 'ian', 'joy', ...FOUNDERS], ratification('shop'))).toBe('OPEN');
    expect([...statesAfter(chain, newestProposal(chain), 'sue'), open('sue', 'shop')]).toEqual(['EXECUTED', DONE]);
  });

  test('counts towards the three that may wait, but only for its own team', () => {
    const { night, open } = onCall();
    for (const member of ['ian', 'joy', 'kim']) night(member, 'pay');
    expect([open('ian', 'pay'), open('sam', 'shop'), open('ian')]).toEqual([REFUSED, DONE, DONE]);
  });

  test.each<[string, (chain: TestChain) => unknown]>([
    ['a policy that the team does not own', (chain) => configure(chain, policyOn('all', '*'))],
    ["the committee's brake", (chain) => engageBrake(chain, 'alpha')],
    ["the committee's planned brake", (chain) => configure(chain, planOf(chain, 0, HOUR_MS, ['*']))],
  ])('needs the committee as well if it overrode %s, in each proposal', (_what, prepare) => {
    const { chain, night, ratification } = onCall();
    prepare(chain);
    const id = night('ian', 'pay');
    expect(statesAfter(chain, id, 'joy', 'sam', 'sue')).toEqual(['OPEN', 'OPEN', 'OPEN']);
    expect(decideBy(chain, ['joy', 'kim', 'sam'], ratification('pay'))).toBe('OPEN');
    expect(decideBy(chain, FOUNDERS, ratification('pay'))).toBe('OPEN');
    expect(statesAfter(chain, id, 'ann', 'bob')).toEqual(['OPEN', 'EXECUTED']);
  });

  test('still needs the committee after it was continued', () => {
    const { chain, night, open, close, waiting } = onCall();
    engageBrake(chain, 'alpha');
    night('ian', 'pay');
    const { id, incident } = waiting('pay');
    expect([open('ian', 'pay', { continues: id, incident }), close('ian', 'pay')]).toEqual([DONE, DONE]);
    expect(statesAfter(chain, waiting('pay').proposal, 'joy', 'ann', 'bob')).toEqual(['OPEN', 'OPEN', 'EXECUTED']);
  });

  test("goes to the committee if the only teammate's key is frozen", () => {
    const { chain, night } = onCall();
    expect(freeze(chain, 'alpha', 'sue', 'ann')).toBe(DONE);
    expect(statesAfter(chain, night('sam', 'shop'), 'ian', 'joy', 'ann', 'bob')).toEqual([
      'OPEN',
      'OPEN',
      'OPEN',
      'EXECUTED',
    ]);
  });

  test.each<[string, (chain: TestChain) => ConfigChange]>([
    ['the only teammate loses the vote', (chain) => withRoles(chain, 'alpha', 'sue', ['auditor'])],
    ['the namespace gets another owner', (chain) => owned(chain, 'shop', 'pay')],
  ])('goes to the committee, and is not overdue, if %s while it waits', (_what, change) => {
    const { chain, night, waiting } = onCall();
    night('sam', 'shop');
    configure(chain, change(chain));
    expect(waiting('shop').isOverdue).toBeUndefined();
    expect(statesAfter(chain, waiting('shop').proposal, 'ian', 'joy', 'ann', 'bob')).toEqual([
      'OPEN',
      'OPEN',
      'OPEN',
      'EXECUTED',
    ]);
  });
});

describe('an incident outside of the teams', () => {
  test('is ratified by any voters, but by the committee if it overrode named approvers', () => {
    const { chain, night } = onCall();
    configure(chain, policyOn('misc', 'misc'), policyOn('data', 'data', { approvers: [{ teams: ['pay'] }] }));
    expect(statesAfter(chain, night('sam', undefined), 'sam', 'sue', 'ian')).toEqual(['OPEN', 'OPEN', 'EXECUTED']);
    expect(statesAfter(chain, night('sam', undefined, 'data'), 'sue', 'ian', 'ann', 'bob')).toEqual([
      'OPEN',
      'OPEN',
      'OPEN',
      'EXECUTED',
    ]);
  });

  test('goes to the other voters if its actor is the whole committee', () => {
    const { chain, night } = onCall(twoTeams({ votesRequired: 1 }));
    configure(chain, policyOn('data', 'data', { approvers: [{ teams: ['pay'] }] }), committee(chain, 'ann'));
    expect(statesAfter(chain, night('ann', undefined, 'data'), 'ann', 'sam')).toEqual(['OPEN', 'EXECUTED']);
  });

  test('stops admitting when its namespace gets an owner, and is still ratified', () => {
    const { chain, open, write, close, waiting } = onCall();
    configure(chain, policyOn('misc', 'misc'));
    expect([open('sam', undefined, { uses: 5 }), write('sam', 'misc')]).toEqual([DONE, true]);
    configure(chain, owned(chain, 'misc', 'shop'));
    expect([write('sam', 'misc'), open('sam', 'shop', { match: deploymentsIn('misc') }), write('sam', 'misc')]).toEqual(
      [false, DONE, true],
    );
    close('sam');
    expect(statesAfter(chain, waiting().proposal, 'ann', 'bob')).toEqual(['OPEN', 'EXECUTED']);
  });

  test('P9 that is open or waiting at the upgrade goes on, and is ratified', () => {
    const spec = { clusters: ['*'], match: [{ namespaces: ['misc'] }], require: { approvals: 1 } };
    const { chain, night, open, write, all } = onCall(
      company(undefined, { appVersion: 11, policies: [{ name: 'misc', spec }] }),
    );
    night('cat', undefined);
    expect([open('cat', undefined, { uses: 2 }), write('cat', 'misc')]).toEqual([DONE, true]);
    configure(chain, { type: 'tombstone', body: upgradeMark(sha256, 12), replaces: null });
    configure(chain, committee(chain, 'ann', 'bob'));
    expect(write('cat', 'misc')).toBe(true);
    expect(all().unratified.map(({ proposal }) => statesAfter(chain, proposal, 'ann', 'bob')[1])).toEqual([
      'EXECUTED',
      'EXECUTED',
    ]);
  });
});

describe('a ticket', () => {
  /** Sam of team shop has tickets for all namespaces. */
  function ticketed() {
    const calls = onCall();
    const { chain } = calls;
    configure(chain, policyOn('misc', 'misc'));
    chain.configure('alpha', [issue({ member: 'sam', match: deploymentsIn() })]);
    const id = newestProposal(chain);
    ballots(chain, id, ['ann', 'bob']);
    const ticket = (number: number) => use(chain, { id, number, orgs: [ALPHA] }, 'sam of alpha');
    const change = (namespace: string) => changeOf('fix', { namespace, user: 'sam@alpha' });
    const request = () => ({ cluster: CLUSTER, user: 'sam@alpha', org: ALPHA, nowMs: chain.nowMs });
    return {
      ...calls,
      admits: (namespace?: string): boolean =>
        chain.app.ticketProblem(
          request(),
          ticket(2),
          namespace === undefined ? undefined : change(namespace).attributes,
        ) === undefined,
      record: (namespace: string): string => {
        const attestation = { ...change(namespace), admissionUid: 'review' };
        return chain.verdict({ kind: 'mutation', node: 'alpha' as ValidatorId, attestation, ticket: ticket(1) });
      },
    };
  }

  test("is neither issued for another team's namespace nor admitted there, nor under a policy of the committee", () => {
    const { chain, admits } = ticketed();
    configure(chain, policyOn('tools', 'tools', { approvals: 1, committee: true }));
    expect(['shop', 'misc', 'pay', 'tools'].map(admits)).toEqual([true, true, false, false]);
    const forPay = issue({ member: 'sam', match: deploymentsIn('pay') });
    expect(chain.configure('alpha', [forPay])).toContain('GOVERNANCE_CONFIG_INVALID');
  });

  test("is blocked by a rejected incident only in that incident's namespaces", () => {
    const { chain, night, admits } = ticketed();
    ballots(chain, night('sam', undefined), ['ann', 'bob'], 'reject');
    expect([undefined, 'shop', 'misc'].map(admits)).toEqual([true, true, false]);
    ballots(chain, night('sam', 'shop'), ['sue'], 'reject');
    expect([undefined, 'shop'].map(admits)).toEqual([false, false]);
  });

  test("that was used in a team's namespace is ratified by the team and the committee", () => {
    const { chain, record, waiting } = ticketed();
    expect(record('shop')).toBe('ADMITTED GOVERNANCE_BREAK_GLASS');
    expect(statesAfter(chain, waiting('shop').proposal, 'ann', 'bob', 'sue')).toEqual(['OPEN', 'OPEN', 'EXECUTED']);
  });

  test("that a node has admitted in another team's namespace still reaches the log, and goes to the committee", () => {
    const { chain, record, waiting } = ticketed();
    expect(record('pay')).toBe('ADMITTED GOVERNANCE_BREAK_GLASS');
    expect(statesAfter(chain, waiting().proposal, 'sue', 'ian', 'ann', 'bob')).toEqual([
      'OPEN',
      'OPEN',
      'OPEN',
      'EXECUTED',
    ]);
  });
});
