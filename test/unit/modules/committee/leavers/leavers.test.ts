/** What the directory's key can do, and what its freeze ends. `leaver-votes.test.ts` has the votes of frozen keys. */
import { describe, expect, test } from 'vitest';
import { LEAVERS_MAX, REPORT_INTERVAL_MS, THAW_HOLDS_MS } from '../../../../../src/governance/members/leavers.ts';
import { versionHash } from '../../../../../src/ledger/version-hash.ts';
import { accessKey } from '../../../../../src/modules/access/state-keys.ts';
import { stateDocument } from '../../../../../src/replica/state-document.ts';
import { memberSchema } from '../../../../../src/schema/chain.ts';
import type { ConfigChange } from '../../../../../src/types/config-change.ts';
import { changeOf, CLUSTER, sha256, signerOf, type TestChain } from '../../../state-machine/test-chain.ts';
import { requestAccess } from '../../access/grants.ts';
import { SPEC } from '../../admission/results/results.ts';
import { brakesIn, engageBrake, openBreakGlass } from '../../emergency/acts.ts';
import { ALPHA, company, decideBy, newcomer, newestProposal, signers } from '../company.ts';
import { DIRECTORY, directoryKey, sync, thaw, withDirectory } from '../directory.ts';
import { freeze, memberOf, newKey, removal, rotate, withRoles } from '../member-keys.ts';
import { ballots } from '../two-teams.ts';

const OK = 'DONE OK';
const NOT_ITS_JOB = 'GOVERNANCE_DIRECTORY_KEY';
const LIMIT = 'GOVERNANCE_DIRECTORY_LIMIT';
const FOUR = ['ann', 'bob', 'cat', 'dan'];
const STAYING = ['bob', 'cat'];
const HOUR_MS = 3_600_000;

function unmapping(member: string): ConfigChange {
  const binding = { cluster: CLUSTER, user: `${member}@alpha`, org: ALPHA, member };
  return { type: 'binding-delete', cluster: CLUSTER, user: binding.user, replaces: versionHash(sha256, binding) };
}

describe('the key of the directory', () => {
  test('freezes a leaver and proposes the removal, which the committee approves', () => {
    const chain = withDirectory(FOUR);
    expect(sync(chain, ['ann'])).toBe(OK);
    expect(chain.configure('alpha', [newcomer('zoe')], 'ann')).toBe('GOVERNANCE_KEY_FROZEN');
    expect(chain.configure('alpha', [removal(chain, 'alpha', 'ann'), unmapping('ann')], DIRECTORY)).toBe(OK);
    ballots(chain, newestProposal(chain), STAYING);
    expect(chain.app.organisation(ALPHA)).toMatchObject({ leavers: [], members: { length: 4 } });
  });

  test.each<[string, (chain: TestChain) => readonly ConfigChange[]]>([
    ['a newcomer', () => [newcomer('zoe')]],
    ['a newcomer in place of a leaver', (chain) => [removal(chain, 'alpha', 'ann'), newcomer('zoe')]],
    ['the removal of somebody who is not frozen', (chain) => [removal(chain, 'alpha', 'bob')]],
    ['two removals', (chain) => ['ann', 'dan'].map((name) => removal(chain, 'alpha', name))],
    ["the deletion of a colleague's user", (chain) => [removal(chain, 'alpha', 'ann'), unmapping('bob')]],
    ['a thaw', (chain) => [thaw(chain, 'ann')]],
  ])('cannot propose %s, and the attempt leaves no record', (_what, config) => {
    const chain = withDirectory(FOUR);
    sync(chain, ['ann', 'dan']);
    expect(chain.configure('alpha', config(chain), DIRECTORY)).toBe(NOT_ITS_JOB);
  });

  test('has one proposal for each leaver, and can repeat one that has expired', () => {
    const chain = withDirectory(FOUR);
    sync(chain, ['ann']);
    const propose = (): string => chain.configure('alpha', [removal(chain, 'alpha', 'ann')], DIRECTORY);
    expect([propose(), propose()]).toEqual([OK, NOT_ITS_JOB]);
    chain.advance(chain.proposal(newestProposal(chain)).votingMs + 1).block();
    expect(propose()).toBe(OK);
  });

  test('signs nothing else', () => {
    const chain = withDirectory(FOUR);
    sync(chain, ['ann']);
    chain.configure('alpha', [removal(chain, 'alpha', 'ann')], DIRECTORY);
    const id = newestProposal(chain);
    const verdicts = [
      chain.vote('alpha', id, { member: DIRECTORY }),
      chain.withdraw('alpha', id, DIRECTORY),
      chain.claim('alpha', id, { member: DIRECTORY }),
      freeze(chain, 'alpha', 'bob', DIRECTORY),
      freeze(chain, 'alpha', DIRECTORY),
    ];
    expect(new Set(verdicts)).toEqual(new Set([NOT_ITS_JOB]));
    expect(rotate(chain, 'alpha', DIRECTORY, 'next')).toBe('DROPPED');
  });

  test('is the only one that can report, and an operator can stop it', () => {
    const chain = withDirectory(FOUR);
    expect(sync(chain, ['ann'], 'alpha', 'bob')).toBe('GOVERNANCE_ROLE');
    expect(freeze(chain, 'alpha', DIRECTORY, 'bob')).toBe(OK);
    expect(sync(chain, ['ann'])).toBe('GOVERNANCE_KEY_FROZEN');
  });

  test('has no other role, and does not exist under the rules of the last release', () => {
    const member = { name: DIRECTORY, key: signerOf('any').publicKey };
    const isValid = (...roles: string[]): boolean => memberSchema.safeParse({ ...member, roles }).success;
    expect([isValid('directory'), isValid('directory', 'member')]).toEqual([true, false]);
    expect(company(FOUR, { appVersion: 11 }).configure('alpha', [directoryKey()])).toBe('LEDGER_RULES');
  });

  test('records twice a day at most that nobody has left', () => {
    const chain = withDirectory(FOUR);
    expect([sync(chain, []), sync(chain.advance(HOUR_MS), [])]).toEqual([OK, 'GOVERNANCE_DIRECTORY_REPORTED']);
    expect(sync(chain, ['ann'])).toBe(OK);
    expect(sync(chain.advance(REPORT_INTERVAL_MS), [])).toBe(OK);
    expect(chain.nowMs - (chain.app.organisation(ALPHA)?.directoryRanMs ?? 0)).toBeLessThan(HOUR_MS);
  });
});

describe('the chain bounds a hostile list', () => {
  test.each([
    [1, 2],
    [2, 2],
    [3, 3],
  ])('where %i must approve, %i of the committee stay unfrozen', (votesRequired, left) => {
    const chain = withDirectory(FOUR, { votesRequired });
    expect(sync(chain, FOUR)).toBe(LIMIT);
    expect(signers(chain)).toHaveLength(FOUR.length + 1);
    expect(FOUR.filter((name) => sync(chain, [name]) === LIMIT)).toHaveLength(left);
  });

  test('ten members at most are frozen, until the committee has decided about one', () => {
    const many = Array.from({ length: LEAVERS_MAX }, (_, i) => `dev${i}`);
    const chain = withDirectory([...FOUR, ...many]);
    expect([sync(chain, many), sync(chain.advance(THAW_HOLDS_MS), ['ann'])]).toEqual([OK, LIMIT]);
    expect(decideBy(chain, STAYING, removal(chain, 'alpha', 'dev0'))).toBe('EXECUTED');
    expect(sync(chain, ['ann'])).toBe(OK);
  });

  test('it freezes neither a pipeline nor itself', () => {
    const chain = withDirectory(FOUR);
    decideBy(chain, STAYING, withRoles(chain, 'alpha', 'dan', ['proposer']));
    expect([sync(chain, ['dan']), sync(chain, [DIRECTORY])]).toEqual([LIMIT, LIMIT]);
  });

  test('one vote thaws its victims with the same keys, and it cannot freeze them again for 30 days', () => {
    const chain = withDirectory(FOUR);
    const before = memberOf(chain, 'alpha', 'ann');
    sync(chain, ['ann', 'dan']);
    chain.configure('alpha', [removal(chain, 'alpha', 'ann')], DIRECTORY);
    const proposed = newestProposal(chain);
    expect(decideBy(chain, STAYING, thaw(chain, 'ann'), thaw(chain, 'dan'))).toBe('EXECUTED');
    expect([memberOf(chain, 'alpha', 'ann'), chain.state(proposed)]).toEqual([before, 'SUPERSEDED']);
    expect(sync(chain.advance(THAW_HOLDS_MS - HOUR_MS), ['ann'])).toBe(LIMIT);
    expect(sync(chain.advance(HOUR_MS), ['ann'])).toBe(OK);
  });

  test('its freezes can still be thawed after its key has been removed', () => {
    const chain = withDirectory(FOUR);
    sync(chain, ['ann']);
    expect(decideBy(chain, STAYING, removal(chain, 'alpha', DIRECTORY))).toBe('EXECUTED');
    expect(decideBy(chain, STAYING, thaw(chain, 'ann'))).toBe('EXECUTED');
  });

  test("an operator's freeze on top is a first word, which needs a new key", () => {
    const chain = withDirectory(FOUR);
    sync(chain, ['ann']);
    expect(freeze(chain, 'alpha', 'ann', 'bob')).toBe(OK);
    expect(chain.app.organisation(ALPHA)).toMatchObject({ leavers: [], freezes: [{ member: 'ann', by: 'bob' }] });
    expect(decideBy(chain, STAYING, thaw(chain, 'ann'))).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
  });

  test('it does not spare another key for its victim the day of waiting', () => {
    const chain = withDirectory(FOUR);
    sync(chain, ['ann']);
    expect(decideBy(chain, STAYING, newKey(chain, 'alpha', 'ann', 'another'))).toBe('APPROVED');
    chain.advance(24 * HOUR_MS).block();
    expect([signers(chain).includes('ann'), chain.app.organisation(ALPHA)?.leavers]).toEqual([true, []]);
  });
});

describe("the directory's freeze", () => {
  const change = changeOf('v2', { user: 'dan@alpha' });
  const governed = (): TestChain => {
    const spec = { ...SPEC, require: { approvals: 1 } };
    return withDirectory(FOUR, { policies: [{ name: 'production', spec }] });
  };
  function proposed(chain: TestChain): number {
    expect(chain.propose('alpha', [change], { member: 'dan' })).toBe(OK);
    return newestProposal(chain);
  }

  test('voids an approval on an open proposal, and one that is not used yet', () => {
    const open = governed();
    ballots(open, proposed(open), ['ann']);
    sync(open, ['ann']);
    ballots(open, newestProposal(open), ['bob']);
    expect(open.state(newestProposal(open))).toMatch(/^OPEN/);

    const approved = governed();
    ballots(approved, proposed(approved), ['ann', 'bob']);
    sync(approved, ['ann']);
    expect(approved.review(change).result.decision).toBe('REFUSED');
  });

  test('erases no objection', () => {
    const chain = governed();
    const id = proposed(chain);
    ballots(chain, id, ['ann'], 'reject');
    sync(chain, ['ann']);
    ballots(chain, id, ['bob'], 'reject');
    expect(chain.proposal(id).state).toBe('REJECTED');
  });

  test('does not stop an approved vote during its delay, such as the one that removes its key', () => {
    const chain = withDirectory(FOUR, { configPolicy: { delayMs: HOUR_MS } });
    const both = [removal(chain, 'alpha', DIRECTORY), withRoles(chain, 'alpha', 'dan', ['member'])];
    expect(decideBy(chain, STAYING, ...both)).toBe('APPROVED');
    const id = newestProposal(chain);
    expect(sync(chain, STAYING)).toBe(OK);
    chain.advance(HOUR_MS).block();
    expect(chain.state(id)).toBe('EXECUTED');
  });

  test("ends the leaver's break-glass, but not the leaver's brake", () => {
    const chain = governed();
    expect([engageBrake(chain, 'alpha'), openBreakGlass(chain, 5)]).toEqual([OK, OK]);
    const isAdmitted = (content: string): boolean =>
      chain.review(changeOf(content, { user: 'ann@alpha' })).result.decision === 'ADMITTED';
    expect(isAdmitted('before')).toBe(true);
    sync(chain, ['ann']);
    expect([isAdmitted('after'), brakesIn(chain).length]).toEqual([false, 1]);
  });

  test.each([
    ['ends the access of a leaver', 'ann', 'revoked'],
    ['leaves an access that a leaver only approved', 'bob', undefined],
  ])('%s', (_what, leaver, end) => {
    const chain = governed();
    expect(requestAccess(chain)).toBe(OK);
    const id = newestProposal(chain);
    ballots(chain, id, STAYING);
    sync(chain, [leaver]);
    expect(stateDocument(chain.app, accessKey(id))).toSatisfy((access) => access !== undefined && access.end === end);
  });
});
