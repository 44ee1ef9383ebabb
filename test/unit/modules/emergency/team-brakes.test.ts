import { describe, expect, test } from 'vitest';
import type { Brake } from '../../../../src/modules/emergency/types.ts';
import { PLANNED_BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { changeOf, CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, company, decideBy, newestProposal } from '../committee/company.ts';
import { withRoles } from '../committee/member-keys.ts';
import {
  CLUSTER_WIDE,
  ballots,
  changeIn,
  FOUNDERS,
  owned,
  PAY,
  SHOP,
  twoTeams,
  whoDecides,
} from '../committee/two-teams.ts';
import { brakeUntil, HOUR_MS, weeklyPlanOf } from './acts.ts';

const TOO_FAR = 'GOVERNANCE_BRAKE_REACH';
type Reach = Pick<Brake, 'clusters' | 'match' | 'team'>;

const on = (...namespaces: readonly string[]): Reach => ({ clusters: [CLUSTER], match: [{ namespaces }] });
const EVERYTHING: Reach = { clusters: [CLUSTER], match: [{}] };
const OF_PAY: Reach = { ...on('pay'), team: 'pay' };

function engage(chain: TestChain, member: string, reach: Reach): string {
  const brake = { kind: 'brake', org: ALPHA, member, nonce: `n${chain.blocks.length}`, reason: 'odd' } as const;
  return (
    chain
      .verdict({ ...brake, ...reach, forMs: HOUR_MS })
      .split(' ')
      .at(-1) ?? ''
  );
}

const plan =
  (reach: Reach) =>
  ({ nowMs }: TestChain): ConfigChange => ({
    type: 'brake-plan',
    ...reach,
    reason: 'the sale',
    fromMs: nowMs,
    untilMs: nowMs + 48 * HOUR_MS,
  });

/** Returns the number of the brake. */
function planned(chain: TestChain, reach: Reach): number {
  chain.configure('alpha', [plan(reach)(chain)], 'ian');
  const id = newestProposal(chain);
  ballots(chain, id, [...PAY, ...FOUNDERS]);
  expect(chain.state(id)).toBe('EXECUTED');
  return id;
}

/** Returns the proposal. */
function approvedIn(chain: TestChain, namespace: string, people: readonly string[]): number {
  chain.propose('alpha', [changeIn(namespace, 'ci')], { member: 'ci' });
  const id = newestProposal(chain);
  ballots(chain, id, people.slice(0, 2));
  return id;
}

const isBraked = (chain: TestChain, change = changeIn('pay', 'ci')): boolean =>
  chain.app.evaluate(change).kind === 'braked';

describe('engaging a brake', () => {
  test.each<[string, string, Reach, string]>([
    ['a member of the team, in its namespace', 'ian', OF_PAY, 'OK'],
    ['a member of the team, in its namespace of all clusters', 'ian', { ...OF_PAY, clusters: ['*'] }, 'OK'],
    ['any member, in a namespace without a team', 'sam', on('tools'), 'OK'],
    ["a member of the committee, in a team's namespace", 'ann', on('pay'), 'OK'],
    ['a member of the committee, everywhere', 'ann', EVERYTHING, 'OK'],
    ["another team, in the team's namespace", 'sam', on('pay'), TOO_FAR],
    ['another team, in all clusters', 'sam', { ...on('pay'), clusters: ['*'] }, TOO_FAR],
    ["another team, in the team's name", 'sam', OF_PAY, TOO_FAR],
    ['another team, in its own name', 'sam', { ...OF_PAY, team: 'shop' }, TOO_FAR],
    ['a team, together with a namespace that it does not own', 'ian', { ...on('pay', 'tools'), team: 'pay' }, TOO_FAR],
    ['a member outside the committee, with a pattern', 'sam', on('p*'), TOO_FAR],
    ['a member outside the committee, everywhere', 'sam', EVERYTHING, TOO_FAR],
  ])('%s', (_who, member, reach, code) => {
    expect(engage(twoTeams(), member, reach)).toBe(code);
  });

  test('an operator outside the committee can stop everything', () => {
    const chain = twoTeams();
    decideBy(chain, FOUNDERS, withRoles(chain, 'alpha', 'sam', ['member', 'operator']));
    expect(engage(chain, 'sam', EVERYTHING)).toBe('OK');
  });

  test("with several organisations, a team's brake does not use up that of its organisation", () => {
    const chain = company(['ann', 'ian', 'joy'], { orgs: ['alpha', 'beta'] });
    const pay: ConfigChange = { type: 'team-put', name: 'pay', members: ['alpha/ian', 'alpha/joy'], replaces: null };
    chain.configure('alpha', [pay, owned(chain, 'pay'), CLUSTER_WIDE]);
    ballots(chain, 1, ['ian', 'joy']);
    chain.vote('beta', 1);
    const asked = [['ian', OF_PAY] as const, ['ian', EVERYTHING] as const, ['ann', EVERYTHING] as const];
    expect(asked.map(([member, reach]) => engage(chain, member, reach))).toEqual([
      'OK',
      'GOVERNANCE_BRAKE_AGAIN',
      'OK',
    ]);
  });

  test("rules 11 know no team's brake", () => {
    expect(engage(company(undefined, { appVersion: 11 }), 'ann', OF_PAY)).toBe('LEDGER_RULES');
  });
});

describe("a team's brake", () => {
  test('does not stop the deletion of a CRD, as that of the committee does', () => {
    const crd = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions', name: 'apps.shop.example' };
    const deletion = changeOf('gone', { ...crd, operation: 'DELETE', namespace: '' });
    const chain = twoTeams();
    chain.propose('alpha', [deletion], { member: 'ci' });
    ballots(chain, newestProposal(chain), FOUNDERS);
    engage(chain, 'ian', OF_PAY);
    planned(chain, OF_PAY);
    expect(isBraked(chain, deletion)).toBe(false);
    engage(chain, 'ann', on('pay'));
    expect(isBraked(chain, deletion)).toBe(true);
  });

  test.each([
    ['engaged', (chain: TestChain) => engage(chain, 'ian', OF_PAY)],
    ['planned', (chain: TestChain) => planned(chain, OF_PAY)],
  ])('that is %s holds until another team gets the namespace', (_how, begin) => {
    const chain = twoTeams();
    approvedIn(chain, 'pay', PAY);
    begin(chain);
    expect(isBraked(chain)).toBe(true);
    expect(decideBy(chain, FOUNDERS, owned(chain, 'pay', 'shop'))).toBe('EXECUTED');
    approvedIn(chain, 'pay', SHOP);
    expect(chain.app.evaluate(changeIn('pay', 'ci')).kind).toBe('approved');
  });

  test.each<[string, string, Reach, readonly boolean[]]>([
    ["a team's brake", 'ian', OF_PAY, [true, false]],
    ['a brake in a namespace without a team', 'ian', on('tools'), [false, false]],
    ['a brake for everything', 'ann', EVERYTHING, [true, true]],
  ])('%s moves the deadlines only where it holds', (_brake, member, reach, moved) => {
    for (const isApprovedFirst of [true, false]) {
      const chain = twoTeams();
      if (!isApprovedFirst) engage(chain, member, reach);
      const ids = [approvedIn(chain, 'pay', PAY), approvedIn(chain, 'shop', SHOP)];
      if (isApprovedFirst) engage(chain, member, reach);
      const proposals = ids.map((id) => chain.proposal(id));
      expect(proposals.map((one) => one.deadlineExecutionMs! > chain.nowMs + one.executionMs)).toEqual(moved);
    }
  });
});

describe('who votes', () => {
  test.each<[string, Reach, readonly string[]]>([
    ["a team's own", OF_PAY, ['pay']],
    ["the committee's, in a team's namespace", on('pay'), ['committee']],
    ["a team's, in the namespace of another", { ...OF_PAY, team: 'shop' }, []],
    ["a team's, for everything", { ...EVERYTHING, team: 'pay' }, []],
  ])('on a planned brake that is %s', (_whose, reach, deciders) => {
    expect(whoDecides(twoTeams, plan(reach))).toEqual(deciders);
  });

  test("on a skipped period of a team's weekly brake", () => {
    const weekly = (): TestChain => {
      const chain = twoTeams();
      const periods = [1, 3].map((hours) => [hours * HOUR_MS, (hours + 1) * HOUR_MS] as const);
      expect(decideBy(chain, PAY, { ...weeklyPlanOf(chain, periods), ...OF_PAY })).toBe('EXECUTED');
      return chain;
    };
    const skip = (chain: TestChain): ConfigChange => {
      const { id, weekly: voted } = stateDocument(chain.app, PLANNED_BRAKES_KEY)![0]!;
      const [untilMs, resumesMs] = voted!.periods[0]!;
      return { type: 'brake-end', brake: id, untilMs, resumesMs };
    };
    expect(whoDecides(weekly, skip)).toEqual(['pay', 'committee']);
  });

  describe.each<[string, string, Reach, readonly string[]]>([
    ['a team', 'ian', OF_PAY, ['pay', 'committee']],
    ['the committee', 'ann', on('pay'), ['committee']],
  ])('on a brake of %s', (_whose, member, reach, deciders) => {
    test.each([0, 2 * HOUR_MS])('that is engaged, to move its end to %i', (ms) => {
      const engaged = (): TestChain => {
        const chain = twoTeams();
        engage(chain, member, reach);
        return chain;
      };
      expect(whoDecides(engaged, (chain) => brakeUntil(chain, 'alpha', ms && chain.nowMs + ms))).toEqual(deciders);
    });

    test('that is planned, to end it', () => {
      const end = (chain: TestChain): ConfigChange => ({ type: 'brake-end', brake: planned(chain, reach), untilMs: 0 });
      expect(whoDecides(twoTeams, end)).toEqual(deciders);
    });
  });

  test.each<[string, readonly Reach[], readonly string[]]>([
    ["the team's brake", [OF_PAY], ['APPROVED', 'APPROVED']],
    ["the committee's brake", [on('pay')], ['OPEN', 'APPROVED']],
    ['a brake of each', [OF_PAY, on('pay')], ['OPEN', 'APPROVED']],
  ])('on a change that passes %s', (_brakes, reaches, states) => {
    const chain = twoTeams();
    const passesBrakes = reaches.map((reach) => planned(chain, reach));
    chain.propose('alpha', [changeIn('pay', 'ci')], { member: 'ci', body: { terms: { passesBrakes } } });
    const id = newestProposal(chain);
    const stateAfter = (people: readonly string[]): string => ballots(chain, id, people) && chain.proposal(id).state;
    expect([stateAfter([...SHOP, ...PAY]), stateAfter(FOUNDERS)]).toEqual(states);
    expect(chain.review(changeIn('pay', 'ci')).result.decision).toBe('ADMITTED');
  });

  test("another team cannot let its proposal pass the team's brake", () => {
    const chain = twoTeams();
    const passesBrakes = [planned(chain, OF_PAY)];
    chain.propose('alpha', [changeIn('shop', 'ci')], { member: 'ci', body: { terms: { passesBrakes } } });
    ballots(chain, newestProposal(chain), SHOP);
    expect(chain.proposal(newestProposal(chain)).state).toBe('OPEN');
  });
});

test('a team can plan five brakes, which take no room from others', () => {
  const chain = twoTeams();
  for (let n = 0; n < 5; n += 1) planned(chain, OF_PAY);
  expect(decideBy(chain, PAY, plan(OF_PAY)(chain))).toContain('GOVERNANCE_CONFIG_INVALID');
  expect(decideBy(chain, SHOP, plan({ ...on('shop'), team: 'shop' })(chain))).toBe('EXECUTED');
});
