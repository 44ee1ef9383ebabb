import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { OBJECTION_PERIOD_MS } from '../../../../src/governance/members/frozen-voters.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { changeOf, CLUSTER, hashOf, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, company, decideBy, newcomer, newestProposal, signers } from './company.ts';
import { freeze, newKey, removal, votesRequired, withRoles } from './member-keys.ts';

const HOUR_MS = 3_600_000;
const FROZEN = 'GOVERNANCE_KEY_FROZEN';
const RECUSED = 'REFUSED GOVERNANCE_BALLOT_RECUSED';
const FOUR = ['ann', 'bob', 'cat', 'dan'];
const cat = (chain: TestChain): ConfigChange => removal(chain, 'alpha', 'cat');

describe('cat has frozen the key of bob', () => {
  const frozen = (people?: readonly string[], options?: ChainOptions): TestChain => {
    const chain = company(people, options);
    expect(freeze(chain, 'alpha', 'bob', 'cat')).toBe('DONE OK');
    return chain;
  };

  test('he still approves her removal, which lifts the freeze because nobody could vote otherwise', () => {
    const chain = frozen();
    expect([decideBy(chain, ['ann', 'bob'], cat(chain)), signers(chain)]).toEqual(['EXECUTED', ['ann', 'bob']]);
  });

  test('the freeze stays if a newcomer takes her place', () => {
    const chain = frozen();
    expect(decideBy(chain, ['ann', 'bob'], newcomer('dan'), cat(chain))).toBe('EXECUTED');
    expect(signers(chain)).toEqual(['ann', 'dan']);
  });

  test('he approves another key for her, which takes its day', () => {
    const chain = frozen();
    expect(decideBy(chain, ['ann', 'bob'], newKey(chain, 'alpha', 'cat', 'next'))).toBe('APPROVED');
    chain.advance(24 * HOUR_MS).block();
    expect([chain.state(1), signers(chain)]).toEqual(['EXECUTED', ['ann', 'cat']]);
  });

  test('his key proposes nothing, rejects nothing, approves only once, and nothing else', () => {
    const chain = frozen();
    const params = { type: 'binding-put', binding: { cluster: CLUSTER, user: 'x', org: ALPHA, member: null }, replaces: null } as const; // prettier-ignore
    expect(chain.configure('alpha', [cat(chain)], 'bob')).toBe(FROZEN);
    for (const config of [[cat(chain)], [params], [withRoles(chain, 'alpha', 'ann', ['member'])]])
      chain.configure('alpha', config);
    const bob = (id: number, more = {}): string => chain.vote('alpha', id, { member: 'bob', ...more });
    expect([bob(2), bob(3), bob(1, { choice: 'reject' }), bob(1), bob(1, { sequence: 2 })]).toEqual([FROZEN, FROZEN, FROZEN, 'DONE OK', FROZEN]); // prettier-ignore
    expect([chain.vote('alpha', 1, { member: 'cat' }), chain.state(1)]).toEqual([RECUSED, 'OPEN']);
  });

  test('a late ballot of his gets no record', () => {
    const chain = frozen();
    chain.configure('alpha', [cat(chain)]);
    const late = ['ann', 'bob'].map((member) =>
      chain.sign({ ...chain.ballot('alpha', 1, { member }), notAfterMs: chain.nowMs + 1_000 } as never),
    );
    const { txs } = chain.advance(2_000).block(...late);
    expect(txs.map(({ result }) => result.decision)).toEqual(['EXPIRED']);
  });

  test('where enough colleagues are left, they remove her at once, and the freeze stays', () => {
    const chain = frozen(FOUR);
    expect(decideBy(chain, ['ann', 'bob'], cat(chain))).toBe('APPROVED');
    chain.vote('alpha', 1, { member: 'dan' });
    expect([chain.state(1), signers(chain)]).toEqual(['EXECUTED', ['ann', 'dan']]);
  });

  test('a vote that the other organisations decide does not wait because of him', () => {
    const chain = frozen(FOUR, {
      orgs: ['alpha', 'beta', 'gamma', 'delta', 'omega'],
      configPolicy: { rule: 'majority' },
    });
    chain.configure('alpha', [cat(chain)]);
    chain.vote('alpha', 1, { member: 'bob' });
    for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, 1);
    expect([chain.state(1), signers(chain)]).toEqual(['EXECUTED', ['ann', 'dan']]);
  });

  test('a second operator makes the freeze hold for good, and she cannot', () => {
    const chain = frozen();
    chain.configure('alpha', [cat(chain)]);
    chain.vote('alpha', 1, { member: 'bob' });
    expect(['cat', 'ann'].map((by) => freeze(chain, 'alpha', 'bob', by))).toEqual([`REFUSED ${FROZEN}`, 'DONE OK']);
    expect([chain.vote('alpha', 1), chain.state(1)]).toEqual(['DONE OK', 'OPEN']);
    expect(chain.configure('alpha', [cat(chain)])).toBe('REFUSED GOVERNANCE_LAST_VOTERS');
  });

  test('other organisations can replace his key, so their vote on her does not thaw it', () => {
    const chain = frozen(undefined, { orgs: ['alpha', 'beta', 'gamma', 'delta'] });
    decideBy(chain, ['ann', 'bob'], cat(chain));
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect([chain.state(1), signers(chain)]).toEqual(['EXECUTED', ['ann']]);
  });
});

describe('cat has frozen bob and dan, who may be thieves, or ann may have lost her key', () => {
  function frozen(options?: ChainOptions): TestChain {
    const chain = company(FOUR, options);
    for (const who of ['bob', 'dan']) expect(freeze(chain, 'alpha', who, 'cat')).toBe('DONE OK');
    return chain;
  }
  function approved(): TestChain {
    const chain = frozen();
    expect(decideBy(chain, ['bob', 'dan'], cat(chain))).toBe('APPROVED');
    chain.advance(OBJECTION_PERIOD_MS - HOUR_MS).block();
    expect(chain.state(1)).toBe('APPROVED');
    return chain;
  }

  test('if ann stays silent for a week, cat is removed, and the two can vote without ann', () => {
    const chain = approved();
    chain.advance(HOUR_MS).block();
    expect([chain.state(1), decideBy(chain, ['bob', 'dan'], newcomer('eve'))]).toEqual(['EXECUTED', 'EXECUTED']);
  });

  test('her approval ends the wait', () => {
    const chain = approved();
    expect([chain.vote('alpha', 1), chain.state(1)]).toEqual(['DONE OK', 'EXECUTED']);
  });

  test.each<[string, (chain: TestChain) => unknown]>([
    ['her rejection', (chain) => chain.vote('alpha', 1, { choice: 'reject' })],
    ['a second freeze', (chain) => freeze(chain, 'alpha', 'bob', 'ann')],
    ['another key', (chain) => decideBy(chain, ['ann', 'cat'], newKey(chain, 'alpha', 'bob', 'next'))],
  ])('P1 %s stops them', (_, stop) => {
    const chain = approved();
    stop(chain);
    chain.advance(OBJECTION_PERIOD_MS).block();
    expect([chain.state(1), signers(chain).includes('cat'), signers(chain).includes('dan')]).toEqual(['FAILED', true, false]); // prettier-ignore
  });

  test('after her rejection they have no ballot', () => {
    const chain = frozen();
    chain.configure('alpha', [cat(chain)], 'bob');
    chain.vote('alpha', 1, { choice: 'reject' });
    expect(chain.vote('alpha', 1, { member: 'bob' })).toBe(FROZEN);
  });

  test('P1 they propose nothing but her removal, and that once', () => {
    const chain = frozen();
    const others = [[cat(chain), newcomer('puppet')], [removal(chain, 'alpha', 'ann')], [newKey(chain, 'alpha', 'cat', 'stolen')]]; // prettier-ignore
    expect([...others, [cat(chain)], [cat(chain)]].map((config) => chain.configure('alpha', config, 'bob'))).toEqual([FROZEN, FROZEN, FROZEN, 'DONE OK', FROZEN]); // prettier-ignore
  });

  test('a proposal of theirs that is refused gets no record', () => {
    const chain = frozen();
    const stale = { ...cat(chain), replaces: hashOf('another') } as ConfigChange;
    const tx = chain.sign({ ...configProposal([stale], 'n'), org: ALPHA, member: 'bob' });
    expect(chain.block(tx).txs).toEqual([]);
  });

  test('where one ballot decides, they propose nothing', () => {
    const chain = frozen({ votesRequired: 1 });
    expect(chain.configure('alpha', [cat(chain)], 'bob')).toBe(FROZEN);
  });
});

test('where one ballot decides, a thief does not outvote his freeze by a proposal about the operator', () => {
  const chain = company(['bob', 'cat'], { votesRequired: 1, configPolicy: { delayMs: HOUR_MS } });
  chain.configure('alpha', [cat(chain)], 'bob');
  expect(decideBy(chain, ['bob'], cat(chain))).toBe('APPROVED');
  freeze(chain, 'alpha', 'bob', 'cat');
  expect([chain.vote('alpha', 1, { member: 'bob' }), chain.state(2)]).toEqual([FROZEN, 'FAILED']);
});

test('one of two members cannot replace the other alone', () => {
  const chain = company(['ann', 'cat']);
  expect(decideBy(chain, ['ann'], newcomer('dan'), cat(chain))).toBe('OPEN');
  expect([chain.vote('alpha', 1, { member: 'cat' }), chain.state(1)]).toEqual(['DONE OK', 'EXECUTED']);
});

test('a company that needs all three does without the one whom it removes, but not in any other vote', () => {
  const chain = company(undefined, { votesRequired: 3 });
  expect(decideBy(chain, ['ann', 'bob'], votesRequired(chain, 'alpha', 2))).toBe('OPEN');
  expect(decideBy(chain, ['ann', 'bob'], newcomer('dan'), cat(chain))).toBe('EXECUTED');
});

test.each([
  [APP_VERSION_NEWEST, 'REFUSED GOVERNANCE_LAST_VOTERS'],
  [8, 'EXECUTED'],
])('under version %i, a removal that leaves only one key that is not frozen is %s', (appVersion, outcome) => {
  const chain = company(undefined, { appVersion });
  freeze(chain, 'alpha', 'bob');
  expect(decideBy(chain, ['ann', 'cat'], cat(chain))).toBe(outcome);
});

describe('the break-glass of bob', () => {
  function used(people?: readonly string[], options: ChainOptions = {}): TestChain {
    const match = [{ resources: [{ group: 'apps', resource: 'deployments' }] }];
    const policies = [{ name: 'production', spec: { clusters: ['*'], match, require: { approvals: 1 } } }];
    const chain = company(people, { policies, ...options });
    const open = { cluster: CLUSTER, match, incident: 'INC-7', forMs: HOUR_MS, uses: 1 };
    chain.verdict({ kind: 'breakglass', org: ALPHA, member: 'bob', nonce: 'n', open });
    chain.review(changeOf('fix', { user: 'bob@alpha' }));
    return chain;
  }
  /** The state after each ballot. */
  const states = (chain: TestChain, people: readonly string[], id = newestProposal(chain)): readonly string[] =>
    people.map((member) => (chain.vote('alpha', id, { member }) === RECUSED ? 'recused' : chain.state(id)));

  test('needs both colleagues; under version 8 his own vote counts', () => {
    expect(states(used(), ['bob', 'ann', 'cat'])).toEqual(['recused', 'OPEN', 'EXECUTED']);
    expect(states(used(undefined, { appVersion: 8 }), ['bob', 'ann'])).toEqual(['OPEN', 'EXECUTED']);
  });

  test('also if a colleague proposes it again, or he freezes one', () => {
    const chain = used();
    chain.configure('alpha', chain.proposal(1).config);
    freeze(chain, 'alpha', 'cat', 'bob');
    expect(states(chain, ['bob', 'ann'])).toEqual(['recused', 'OPEN']);
  });

  test.each([1, 2])('needs his only colleague, in a company that needs %i', (k) => {
    expect(states(used(['ann', 'bob'], { votesRequired: k }), ['bob', 'ann'])).toEqual(['recused', 'EXECUTED']);
  });

  test('is his to ratify if nobody else votes', () => {
    expect(states(used(['bob'], { votesRequired: 1 }), ['bob'])).toEqual(['EXECUTED']);
  });
});
