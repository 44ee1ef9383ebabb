import { describe, expect, test } from 'vitest';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { alone, changeOf, genesisOf, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, company, decideBy, newcomer, newestProposal } from './company.ts';
import { freeze, removal, votesRequired } from './member-keys.ts';
import { ballots, committee, FOUNDERS, SHOP, teamOfAlpha, twoTeams } from './two-teams.ts';

const seated = (chain: TestChain): readonly string[] | undefined => chain.app.organisation(ALPHA)?.committee;

function proposed(chain: TestChain, by: string, ...config: readonly ConfigChange[]): number {
  expect(chain.configure('alpha', config, by)).toBe('DONE OK');
  return newestProposal(chain);
}

describe('P1: the committee votes on the configuration', () => {
  test('two members of a team can propose to join another one, but cannot vote on it', () => {
    const chain = twoTeams();
    const id = proposed(chain, 'sam', teamOfAlpha(chain, 'pay', 'ian', 'joy', 'sam'));
    expect(ballots(chain, id, SHOP)).toEqual(['GOVERNANCE_BALLOT_COMMITTEE', 'GOVERNANCE_BALLOT_COMMITTEE']);
    ballots(chain, id, ['ann']);
    expect(chain.proposal(id).state).toBe('OPEN');
    ballots(chain, id, ['bob']);
    expect(chain.proposal(id).state).toBe('EXECUTED');
  });

  test('a later colleague joins it only by a vote, and inherits no seat from a leaver of the same name', () => {
    const chain = twoTeams();
    decideBy(chain, FOUNDERS, removal(chain, 'alpha', 'cat'));
    decideBy(chain, ['ann', 'bob'], newcomer('cat'));
    expect(seated(chain)).toEqual(['ann', 'bob']);
    expect(decideBy(chain, ['ann', 'cat'], newcomer('dan'))).toBe('OPEN');
    expect(decideBy(chain, ['ann', 'bob'], committee(chain, ...FOUNDERS))).toBe('EXECUTED');
    expect(decideBy(chain, ['ann', 'cat'], newcomer('eve'))).toBe('EXECUTED');
  });

  test('the ballot of somebody who has left it no longer counts', () => {
    const chain = twoTeams();
    const id = proposed(chain, 'cat', newcomer('dan'));
    ballots(chain, id, ['cat']);
    decideBy(chain, ['ann', 'bob'], committee(chain, 'ann', 'bob'));
    ballots(chain, id, ['ann']);
    expect(chain.proposal(id).state).toBe('OPEN');
  });

  test('naming the first one ends the open votes in which everybody has a ballot', () => {
    const chain = company([...FOUNDERS, ...SHOP]);
    const id = proposed(chain, 'sam', newcomer('dan'));
    expect(ballots(chain, id, ['sam'])).toEqual(['OK']);
    decideBy(chain, FOUNDERS, committee(chain, ...FOUNDERS));
    expect(chain.proposal(id).state).toBe('SUPERSEDED');
  });

  test('claims from outside it lower no threshold of its policy', () => {
    const chain = twoTeams();
    const require = { approvals: 1, committee: true, excludeAuthor: 'person' };
    const spec = { clusters: ['*'], match: [{ namespaces: ['core'] }], require };
    decideBy(chain, FOUNDERS, { type: 'policy-put', name: 'core', spec, replaces: null });
    const id = chain.review(changeOf('v2', { namespace: 'core' })).result.proposal ?? 0;
    chain.held(id, ['alpha']);
    for (const member of SHOP) expect(chain.claim('alpha', id, { member })).toBe('DONE OK');
    expect(ballots(chain, id, ['ian', 'ann'])).toEqual(['GOVERNANCE_BALLOT_COMMITTEE', 'OK']);
    expect(chain.proposal(id).state).toBe('OPEN');
    ballots(chain, id, ['bob']);
    expect(chain.proposal(id).state).toBe('APPROVED');
  });

  test('between companies, it casts the vote of its organisation', () => {
    const genesis = genesisOf();
    const chain = alone({ ...genesis, orgs: genesis.orgs.map((org) => ({ ...org, committee: ['ann'] })) });
    const id = proposed(chain, 'bob', newcomer('dan'));
    expect(chain.vote('beta', id, { member: 'bob' })).toContain('GOVERNANCE_BALLOT_COMMITTEE');
    for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, id);
    expect(chain.proposal(id).state).toBe('EXECUTED');
  });
});

describe('the committee stays able to vote', () => {
  test('no vote leaves it too small, however many other voters there are', () => {
    const chain = twoTeams();
    expect(decideBy(chain, FOUNDERS, committee(chain, 'ann'))).toContain('GOVERNANCE_CONFIG_INVALID');
    expect(decideBy(chain, FOUNDERS, votesRequired(chain, 'alpha', 4))).toContain('GOVERNANCE_CONFIG_INVALID');
    expect(decideBy(chain, FOUNDERS, committee(chain, 'ann', 'bob', 'ci'))).toContain('GOVERNANCE_CONFIG_INVALID');
  });

  test('no freeze leaves it too few keys', () => {
    const chain = twoTeams();
    expect(freeze(chain, 'alpha', 'cat', 'ann')).toBe('DONE OK');
    expect(freeze(chain, 'alpha', 'bob', 'ann')).toContain('GOVERNANCE_LAST_VOTERS');
  });

  test('nobody blocks the loss of their own seat, even if it usually needs all its members', () => {
    const chain = twoTeams({ votesRequired: 3 });
    const id = proposed(chain, 'ann', committee(chain, 'ann', 'bob', 'ian'), removal(chain, 'alpha', 'cat'));
    expect(ballots(chain, id, ['cat'], 'reject')).toEqual(['GOVERNANCE_BALLOT_RECUSED']);
    ballots(chain, id, ['ann', 'bob']);
    expect(seated(chain)).toEqual(['ann', 'bob', 'ian']);
  });

  test('it can propose although others have filled the queue of the company', () => {
    const chain = twoTeams();
    const flood = ['sam', 'sue', 'ian'].flatMap((member) =>
      Array.from({ length: 100 }, (_, i) =>
        chain.sign({ ...configProposal([newcomer(`guest-${i}`)], `flood-${i}`), org: ALPHA, member }),
      ),
    );
    chain.block(...flood);
    expect(chain.app.liveProposals()).toHaveLength(300);
    expect(decideBy(chain, FOUNDERS, teamOfAlpha(chain, 'data', 'ann'))).toBe('EXECUTED');
  });
});

test('P9: rules 11 know no committee', () => {
  const chain = company(FOUNDERS, { appVersion: 11 });
  expect(decideBy(chain, FOUNDERS, committee(chain, 'ann', 'bob'))).toContain('LEDGER_RULES');
});
