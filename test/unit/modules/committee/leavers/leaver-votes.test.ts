/** A wrong list looks the same as a true one. Its victims must get their votes back, and real leavers must not. */
import { describe, expect, test } from 'vitest';
import { OBJECTION_PERIOD_MS } from '../../../../../src/governance/members/frozen-voters.ts';
import { UNDECIDED_MS } from '../../../../../src/governance/members/leavers.ts';
import type { ConfigChange } from '../../../../../src/types/config-change.ts';
import type { TestChain } from '../../../state-machine/test-chain.ts';
import { decideBy, newcomer, newestProposal, signers } from '../company.ts';
import { DIRECTORY, sync, thaw, withDirectory } from '../directory.ts';
import { removal } from '../member-keys.ts';
import { ballots, committee } from '../two-teams.ts';

const FROZEN = 'GOVERNANCE_KEY_FROZEN';
const COMMITTEE = ['ann', 'bob', 'cat', 'dan'];
const MISSING = ['cat', 'dan'];

/** Only ann and bob of the committee can still vote. Eve is a colleague outside it. */
function afterList(votesRequired = 2): TestChain {
  const chain = withDirectory([...COMMITTEE, 'eve'], { votesRequired });
  expect(decideBy(chain, COMMITTEE, committee(chain, ...COMMITTEE))).toBe('EXECUTED');
  expect(sync(chain, MISSING)).toBe('DONE OK');
  return chain;
}

function proposedBy(chain: TestChain, member: string, ...config: readonly ConfigChange[]): number {
  expect(chain.configure('alpha', config, member)).toBe('DONE OK');
  return newestProposal(chain);
}

const people = (chain: TestChain): readonly string[] => signers(chain).filter((name) => name !== DIRECTORY);

describe('P1 a hostile list does not lock the chain', () => {
  test('if it spares a leaver who rejects everything, the others remove him at once', () => {
    const chain = afterList();
    const thawing = proposedBy(chain, 'ann', thaw(chain, 'cat'));
    ballots(chain, thawing, ['bob'], 'reject');
    expect(ballots(chain, thawing, ['ann', 'dan'])).toEqual(['OK', FROZEN]);

    expect(decideBy(chain, ['ann', 'cat'], removal(chain, 'alpha', 'bob'))).toBe('EXECUTED');
    expect(people(chain)).toEqual(['ann', 'cat', 'eve']);
    expect(decideBy(chain, ['ann', 'cat'], thaw(chain, 'dan'), removal(chain, 'alpha', DIRECTORY))).toBe('EXECUTED');
  });

  test.each([
    ['the thaw of their own key', (chain: TestChain) => thaw(chain, 'cat')],
    ["the removal of the directory's key", (chain: TestChain) => removal(chain, 'alpha', DIRECTORY)],
  ])('if it spares a member who is away, its victims vote on %s, which takes a week', (_what, change) => {
    const chain = afterList();
    const id = proposedBy(chain, 'ann', change(chain));
    ballots(chain, id, ['ann', 'cat']);
    chain.advance(OBJECTION_PERIOD_MS - 60_000).block();
    expect(chain.state(id)).toBe('APPROVED');
    chain.advance(60_000).block();
    expect(chain.state(id)).toBe('EXECUTED');
  });

  test('if it spares only lost keys, its victims can propose a removal after 30 days', () => {
    const chain = afterList();
    expect(chain.configure('alpha', [removal(chain, 'alpha', 'ann')], 'cat')).toBe(FROZEN);
    chain.advance(UNDECIDED_MS);
    expect(chain.configure('alpha', [removal(chain, 'alpha', 'eve')], 'cat')).toBe(FROZEN);
    expect(decideBy(chain, MISSING, removal(chain, 'alpha', 'ann'))).toBe('APPROVED');
    chain.advance(OBJECTION_PERIOD_MS).block();
    expect(people(chain)).toEqual(['bob', 'cat', 'dan', 'eve']);
  });
});

describe('P1 two real leavers', () => {
  test.each([
    ['thaw one of them', (chain: TestChain) => [thaw(chain, 'cat')]],
    ['replace a colleague', (chain: TestChain) => [removal(chain, 'alpha', 'ann'), newcomer('zoe')]],
  ])('cannot propose to %s, and one rejection ends it if a friend does', (_what, config) => {
    const chain = afterList();
    expect(chain.configure('alpha', config(chain), 'cat')).toBe(FROZEN);
    const id = proposedBy(chain, 'eve', ...config(chain));
    ballots(chain, id, MISSING);
    ballots(chain, id, ['bob'], 'reject');
    chain.advance(OBJECTION_PERIOD_MS).block();
    expect([chain.state(id), people(chain)]).toEqual(['FAILED', ['ann', 'bob', 'eve']]);
  });

  test.each([
    ['a newcomer', () => [newcomer('zoe')]],
    ['the thaw of both', (chain: TestChain) => MISSING.map((name) => thaw(chain, name))],
  ])('have no ballot on %s', (_what, config) => {
    const chain = afterList();
    expect(ballots(chain, proposedBy(chain, 'eve', ...config(chain)), MISSING)).toEqual([FROZEN, FROZEN]);
  });

  test('have no ballot at all where one ballot decides', () => {
    const chain = afterList(1);
    expect(ballots(chain, proposedBy(chain, 'eve', thaw(chain, 'cat')), MISSING)).toEqual([FROZEN, FROZEN]);
  });

  test("neither block nor delay each other's removal", () => {
    const chain = afterList();
    const id = proposedBy(chain, DIRECTORY, removal(chain, 'alpha', 'cat'));
    expect(ballots(chain, id, MISSING, 'reject')).toEqual([FROZEN, FROZEN]);
    ballots(chain, id, ['dan', 'ann', 'bob']);
    expect([chain.state(id), people(chain)]).toEqual(['EXECUTED', ['ann', 'bob', 'eve']]);
  });

  test('are not thawed by a routine removal that the committee ignores', () => {
    const chain = afterList();
    sync(chain, ['eve']);
    const id = proposedBy(chain, DIRECTORY, removal(chain, 'alpha', 'eve'));
    ballots(chain, id, MISSING);
    chain.advance(OBJECTION_PERIOD_MS).block();
    expect([chain.state(id), people(chain)]).toEqual(['EXECUTED', ['ann', 'bob']]);
  });

  test('need a witness for the approvals that they gave before the freeze', () => {
    const chain = withDirectory(COMMITTEE);
    const id = proposedBy(chain, 'cat', removal(chain, 'alpha', 'ann'));
    ballots(chain, id, ['cat']);
    sync(chain, MISSING);
    ballots(chain, id, ['dan']);
    expect(chain.proposal(id)).toMatchObject({ state: 'APPROVED', hasObjectionPeriod: true });
  });
});
