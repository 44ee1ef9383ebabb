/** Cat is honest here: the keys that she froze are stolen. */
import { describe, expect, test } from 'vitest';
import { awaitsVoteOf } from '../../../../src/review/proposal/proposal.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { OBJECTION_PERIOD_MS } from '../../../../src/governance/members/frozen-voters.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { noticeOf } from '../../../../src/notify/notices.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { CLUSTER, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, company, decideBy, signers } from './company.ts';
import { freeze, removal, withRoles } from './member-keys.ts';
import { partsOf } from '../../../../src/text/sentence.ts';

const HOUR_MS = 3_600_000;
const FROZEN = 'GOVERNANCE_KEY_FROZEN';
const FOUR = ['ann', 'bob', 'cat', 'dan'];
const DELAYED = { configPolicy: { delayMs: HOUR_MS } };
const cat = (chain: TestChain): ConfigChange => removal(chain, 'alpha', 'cat');

function withFrozen(stolen: readonly string[], people = FOUR, options?: ChainOptions): TestChain {
  const chain = company(people, options);
  for (const who of stolen) expect(freeze(chain, 'alpha', who, 'cat')).toBe('DONE OK');
  return chain;
}

function after(ms: number, chain: TestChain): string {
  chain.advance(ms).block();
  return `${chain.state(1)}: ${signers(chain).join(' ')}`;
}

test('P1 keys that are frozen after their approval wait for objections too', () => {
  const chain = company([...FOUR, 'eve'], DELAYED);
  expect(decideBy(chain, ['ann', 'bob'], cat(chain))).toBe('APPROVED');
  for (const who of ['ann', 'bob']) freeze(chain, 'alpha', who, 'cat');
  expect(after(HOUR_MS, chain)).toBe('APPROVED: cat dan eve');
  chain.vote('alpha', 1, { member: 'dan', choice: 'reject' });
  expect(after(OBJECTION_PERIOD_MS, chain)).toBe('FAILED: cat dan eve');
});

test('P1 the wait begins again if a colleague takes his approval back', () => {
  const chain = withFrozen(['bob'], FOUR, DELAYED);
  decideBy(chain, ['ann', 'bob', 'dan'], cat(chain));
  chain.vote('alpha', 1, { member: 'dan', choice: 'abstain', sequence: 2 });
  expect(after(HOUR_MS, chain)).toBe('APPROVED: ann cat dan');
});

test('P1 an abstention shows that a key is not lost, so the freeze stays', () => {
  const chain = withFrozen(['bob']);
  decideBy(chain, ['ann', 'bob'], cat(chain));
  chain.vote('alpha', 1, { member: 'dan', choice: 'abstain' });
  expect(after(OBJECTION_PERIOD_MS, chain)).toBe('EXECUTED: ann dan');
});

test('P1 an abstention neither ends the wait nor begins it again', () => {
  const chain = withFrozen(['bob']);
  decideBy(chain, ['ann', 'bob'], cat(chain));
  const { deadlineExecutionMs } = chain.proposal(1);
  chain.advance(HOUR_MS).vote('alpha', 1, { member: 'dan', choice: 'abstain' });
  expect(chain.proposal(1)).toMatchObject({ state: 'APPROVED', deadlineExecutionMs });
});

test('a later ballot begins no wait where no key is frozen', () => {
  const chain = company(FOUR, DELAYED);
  decideBy(chain, ['ann', 'bob'], cat(chain));
  expect(chain.vote('alpha', 1, { member: 'dan', choice: 'abstain' })).toBe('DONE OK');
  expect(after(HOUR_MS, chain)).toBe('EXECUTED: ann bob dan');
});

test('P1 silence thaws no key while she remains a voter', () => {
  const chain = withFrozen(['bob']);
  decideBy(chain, ['ann', 'bob'], withRoles(chain, 'alpha', 'cat', ['member']));
  expect(after(OBJECTION_PERIOD_MS, chain)).toBe('EXECUTED: ann cat dan');
});

test('colleagues are asked to object, with the date', () => {
  const chain = withFrozen(['bob']);
  decideBy(chain, ['ann', 'bob'], cat(chain));
  const notice = noticeOf(chain.app, 'proposal/1', ALPHA, chain.nowMs);
  const date = new Date(chain.proposal(1).deadlineExecutionMs ?? 0).toJSON();
  expect(notice?.eventType).toBe('unopposed');
  expect(partsOf(notice?.message().text ?? '')).toContainEqual({ type: 'time', value: date });
  expect(notice?.message().awaited).toEqual([{ org: ALPHA, member: 'dan' }]);
  expect(['ann', 'cat', 'dan'].filter((member) => awaitsVoteOf(chain.proposal(1), { org: ALPHA, member }))).toEqual(['dan']); // prettier-ignore
});

describe('the thief also has the key of ann, and freezes dan with it', () => {
  function approved(): TestChain {
    const chain = withFrozen(['bob']);
    expect(freeze(chain, 'alpha', 'dan', 'ann')).toBe('DONE OK');
    expect(decideBy(chain, ['ann', 'bob'], cat(chain))).toBe('APPROVED');
    return chain;
  }

  test('P1 dan can still reject, and nothing else', () => {
    const chain = approved();
    const ballots = (['approve', 'abstain', 'reject', 'reject'] as const).map((choice, i) =>
      chain.vote('alpha', 1, { member: 'dan', choice, sequence: i + 1 }),
    );
    expect(ballots).toEqual([FROZEN, FROZEN, 'DONE OK', FROZEN]);
    expect(after(OBJECTION_PERIOD_MS, chain)).toBe('FAILED: ann cat');
  });

  test('his silence counts like that of any colleague', () => {
    expect(after(OBJECTION_PERIOD_MS, approved())).toBe('EXECUTED: ann bob');
  });
});

test('a key that another operator froze rejects no vote that does without frozen keys', () => {
  const chain = withFrozen(['bob'], [...FOUR, 'eve'], DELAYED);
  freeze(chain, 'alpha', 'dan', 'ann');
  decideBy(chain, ['ann', 'eve'], cat(chain));
  expect(chain.vote('alpha', 1, { member: 'dan', choice: 'reject' })).toBe(FROZEN);
});

test('where no colleague is left to object, other organisations decide at once, and no key is thawed', () => {
  const chain = withFrozen(['ann', 'bob'], ['ann', 'bob', 'cat'], { orgs: ['alpha', 'beta', 'gamma', 'delta'] });
  decideBy(chain, ['ann', 'bob'], cat(chain));
  for (const org of ['beta', 'gamma']) chain.vote(org, 1);
  expect([chain.state(1), signers(chain)]).toEqual(['EXECUTED', []]);
});

test('P1 a frozen key proposes to delete no user mapping but hers', () => {
  const chain = withFrozen(['bob', 'dan']);
  const propose = (member: string): string => {
    const binding = { cluster: CLUSTER, user: `${member}@alpha`, org: ALPHA, member };
    const replaces = versionHash(nativeBackend.sha256, binding);
    return chain.configure('alpha', [{ type: 'binding-delete', cluster: CLUSTER, user: binding.user, replaces }, cat(chain)], 'bob'); // prettier-ignore
  };
  expect(['ann', 'cat'].map(propose)).toEqual([FROZEN, 'DONE OK']);
});
