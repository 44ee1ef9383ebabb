import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { decideByAll, freeze, newKey, verdict } from '../committee/member-keys.ts';
import { decide } from '../committee/set-changes.ts';
import { alone, changeOf, type TestChain } from '../../state-machine/test-chain.ts';

const change = changeOf('v2');
const newChain = (appVersion = APP_VERSION_NEWEST): TestChain => alone({ appVersion }).ready();

/** Proposal 1 is that of a user whom nobody answers for. */
function refused(appVersion = APP_VERSION_NEWEST): TestChain {
  const chain = newChain(appVersion);
  chain.review(change);
  return chain.held(1);
}

describe('a claim', () => {
  test('belongs to one member, not to the organisation', () => {
    const chain = refused();
    chain.claim('alpha', 1);
    expect(chain.claim('alpha', 1, { member: 'bob', claim: false, sequence: 2 })).toBe(
      'REFUSED GOVERNANCE_CLAIM_MISSING',
    );
    expect(chain.claim('alpha', 1, { member: 'bob' })).toBe('DONE OK');
    expect(chain.proposal(1).claims.map(({ member }) => member)).toEqual(['ann', 'bob']);
  });

  test('P9 needs no terms from an organisation that no policy requires, as earlier plugins send it', () => {
    const claim = {
      kind: 'claim',
      org: 'alpha' as OrgId,
      member: 'ann',
      proposal: 1,
      sequence: 1,
      claim: true,
    } as const;
    expect(refused().verdict(claim)).toBe('DONE OK');
  });

  test('on the proposal of a frozen key is open to several members', () => {
    const chain = newChain();
    chain.propose('alpha', [change]);
    expect(chain.claim('beta', 1)).toBe('REFUSED GOVERNANCE_CLAIM_NOT_POSSIBLE');
    freeze(chain, 'alpha', 'ann');
    expect([chain.claim('beta', 1, { sequence: 2 }), chain.claim('gamma', 1)]).toEqual(['DONE OK', 'DONE OK']);
  });

  test('of a thief does not use up the numbers of the owner', () => {
    const chain = newChain();
    chain.propose('delta', [change]);
    freeze(chain, 'delta', 'ann');
    chain.claim('beta', 1, { member: 'bob', sequence: 99 });
    freeze(chain, 'beta', 'bob');
    expect(decide(chain, [newKey(chain, 'beta', 'bob', 'next')])).toBe('EXECUTED');
    const claim = {
      kind: 'claim',
      org: 'beta' as OrgId,
      member: 'bob',
      proposal: 1,
      sequence: 1,
      claim: true,
    } as const;
    expect(verdict(chain, claim, 'next')).toBe('DONE OK');
  });
});

describe.each([5, APP_VERSION_NEWEST])('under version %i, freezing a key', (appVersion) => {
  test('voids no ballot of a colleague', () => {
    const chain = refused(appVersion);
    chain.claim('alpha', 1);
    chain.vote('beta', 1);
    freeze(chain, 'beta', 'bob');
    chain.vote('gamma', 1);
    expect(chain.state(1)).toBe('APPROVED READY');
  });

  test('leaves its member named as the author of an approved change', () => {
    const chain = refused(appVersion);
    chain.claim('alpha', 1);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    freeze(chain, 'alpha', 'ann');
    expect(chain.proposal(1).claims).toMatchObject([{ org: 'alpha', member: 'ann' }]);
  });

  test('leaves its member named as the author of its own proposal', () => {
    const chain = newChain(appVersion);
    chain.propose('alpha', [change]);
    freeze(chain, 'alpha', 'ann');
    expect(chain.proposal(1).claims).toMatchObject([{ org: 'alpha', member: 'ann' }]);
  });
});

describe('a member who proposes a change again', () => {
  function again(chain: TestChain): boolean {
    expect(chain.propose('alpha', [change])).toBe('DONE OK');
    return chain.app.liveProposals().at(-1)?.repeated === true;
  }

  function repeated(): TestChain {
    const chain = newChain();
    again(chain);
    chain.withdraw('alpha', 1);
    expect(again(chain)).toBe(true);
    return chain;
  }

  test('after withdrawing it gives way to another member', () => {
    const chain = repeated();
    expect([chain.propose('beta', [change]), chain.proposal(2).endCode]).toEqual([
      'DONE OK',
      'GOVERNANCE_PROPOSED_BY_PERSON',
    ]);
  });

  test('does not give way to somebody who has failed with it too', () => {
    const chain = repeated();
    expect(chain.propose('alpha', [change])).toBe('REFUSED GOVERNANCE_PROPOSAL_EXISTS');
  });

  test('starts afresh once it was approved', () => {
    const chain = repeated().held(2);
    for (const org of ['beta', 'gamma']) chain.vote(org, 2);
    chain.advance(2 * 3_600_000).block();
    expect(again(chain)).toBe(false);
  });

  test('has not failed if a stricter policy ended the first proposal', () => {
    const chain = newChain();
    again(chain);
    const { name, spec, digest } = chain.policies()[0]!;
    const stricter = {
      type: 'policy-put',
      name,
      spec: { ...spec, require: { approvals: 3 } },
      replaces: digest,
    } as const;
    decideByAll(chain, [stricter], ['alpha', 'beta', 'gamma']);
    expect([chain.proposal(1).state, again(chain)]).toEqual(['SUPERSEDED', false]);
  });
});

test.each([5, APP_VERSION_NEWEST])(
  "under version %i, an approved change does not give way to a member's proposal",
  (appVersion) => {
    const chain = newChain(appVersion);
    chain.review(changeOf('v2', { user: 'ann@alpha' }));
    chain.held(1);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect([chain.propose('alpha', [change]), chain.state(1)]).toEqual([
      'REFUSED GOVERNANCE_PROPOSAL_EXISTS',
      'APPROVED READY',
    ]);
  },
);

test.each([
  [5, 'DONE OK'],
  [APP_VERSION_NEWEST, 'REFUSED GOVERNANCE_PROPOSAL_EXISTS'],
])('under version %i, proposing a refused change that has a ballot is %s', (appVersion, answer) => {
  const chain = refused(appVersion);
  chain.vote('beta', 1);
  expect(chain.propose('alpha', [change])).toBe(answer);
});

test('in a sole organisation, the approval of a colleague stops the withdrawal of a vote on oneself', () => {
  const chain = alone({ orgs: ['alpha'], policies: [], votesRequired: 2 });
  chain.configure('alpha', [{ type: 'votes-required-put', org: 'alpha' as OrgId, from: 2, votesRequired: 1 }]);
  chain.vote('alpha', 1, { member: 'bob' });
  expect(chain.withdraw('alpha', 1)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
});

test('a key can be frozen while a change that it approved is in use and the others have lapsed', () => {
  const chain = newChain();
  chain.propose('alpha', [change, changeOf('v2', { name: 'api' })]);
  chain.held(1);
  for (const org of ['beta', 'gamma']) chain.vote(org, 1);
  chain.nowMs = chain.proposal(1).deadlineExecutionMs! - 1_000;
  chain.review(change);
  expect([freeze(chain.advance(2_000), 'beta', 'ann'), chain.proposal(1).unused]).toEqual(['DONE OK', 'LAPSED']);
});
