import { describe, expect, test, vi } from 'vitest';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { SubmitOutcome } from '../../../../src/replica/pool/submitter.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { refusedAnswer } from '../../../../webhook/refusal/answer.ts';
import { decideByAll, removal } from '../../modules/committee/member-keys.ts';
import { emergencyGenesis, engageBrake } from '../../modules/emergency/acts.ts';
import { applied, chainOf, leading, SPEC } from '../../modules/admission/results/results.ts';
import { alone, changeOf, hashOf, ORGS, type TestChain } from '../../state-machine/test-chain.ts';
import { hookOf, type Deps } from './test-ledger.ts';

const tx = hashOf('tx');
const governed = leading({ to: 'v1' });
const free = leading({ to: 'v1' }, { namespace: 'dev' });
const newChain = (): TestChain => alone(emergencyGenesis()).ready();

test('a refusal names a near approval only while its own proposal is open', async () => {
  const chain = newChain();
  const { decide } = hookOf(chain, { nearApproval: () => ({ proposal: 9, paths: ['/spec'] }) });
  expect(await decide(free)).not.toHaveProperty('differences');
  applied(chain, governed);
  expect(await decide(leading({ to: 'v2' }))).toMatchObject({ otherApproved: 9, differences: ['/spec'] });
  engageBrake(chain, 'delta');
  expect(await decide(governed)).toMatchObject({ code: 'GOVERNANCE_BRAKE', otherApproved: null });
});

test.each([
  [false, null],
  [true, expect.any(Number) as number],
])('a node that is behind (%s) does not answer for a brake from its own state', async (isBehind, leaf) => {
  const chain = newChain();
  applied(chain, governed);
  engageBrake(chain, 'delta');
  expect(await hookOf(chain, { readBarrier: async () => !isBehind }).decide(governed)).toMatchObject({
    code: 'GOVERNANCE_BRAKE',
    leaf,
  });
});

test.each([
  [false, 1],
  [true, 0],
])('a repeated refusal stores its command line unless the node has it: %s', async (hasCommand, writes) => {
  const chain = newChain();
  chain.review(governed);
  const putBody = vi.fn<Deps['putBody']>(() => Promise.resolve());
  await hookOf(chain, { putBody, hasCommand: () => hasCommand }).decide(governed, ['ls']);
  expect(putBody).toHaveBeenCalledTimes(writes);
});

test.each([
  [5_000, 'admitted'],
  [5_001, 'overloaded'],
])('a change with 5 s left that would wait %i ms behind others is %s', async (ms, kind) => {
  expect((await hookOf(newChain(), { queuedMs: () => ms }).decide(free)).kind).toBe(kind);
});

test('P8 a change with receipts is not answered as admitted if its body could not be stored', async () => {
  const { decide } = hookOf(
    newChain(),
    { putBody: () => Promise.reject(new Error('disk')) },
    { kind: 'receipted', tx },
  );
  expect(await decide(free)).toEqual({ kind: 'unknown', tx, code: 'OUTCOME_UNKNOWN' });
});

describe('new refusals of one user', () => {
  /** The number of them that the node submits, of 601 at once. */
  async function submitted(outcome: SubmitOutcome, isWitnessed: boolean): Promise<number> {
    const { decide } = hookOf(newChain(), { witnessed: () => Promise.resolve(isWitnessed) }, outcome);
    let count = 0;
    while (count < 601 && !Object.values(await decide(governed)).includes('ADMISSION_REFUSED_OFTEN')) count += 1;
    return count;
  }

  test('are limited to 600 if another hook has accepted them', async () => {
    expect(await submitted({ kind: 'unknown', tx }, true)).toBe(600);
  });

  test('do not count if the node was too busy to record them', async () => {
    expect(await submitted({ kind: 'overloaded', code: 'MEMPOOL_FULL' }, false)).toBe(601);
  });
});

describe('without a quorum', () => {
  const notReadyReason = () => new ChainError('NO_QUORUM', { connected: 2, needed: 3 });
  const deskOf = (isReady: boolean): NonNullable<Deps['tickets']> => ({
    answer: (user) => `tickets of ${user}`,
    isReady: () => isReady,
    spend: () => Promise.resolve(undefined),
  });

  test.each([
    [false, 1],
    [true, 0],
  ])('a change waits for the peers unless a ticket is ready: %s', async (isReady, waits) => {
    const waitUntilReady = vi.fn<Deps['waitUntilReady']>(() => Promise.resolve());
    await hookOf(newChain(), { notReadyReason, waitUntilReady, tickets: deskOf(isReady) }).decide(governed);
    expect(waitUntilReady).toHaveBeenCalledTimes(waits);
  });

  test('a user can ask the hook for tickets', () => {
    expect(hookOf(newChain(), { notReadyReason, tickets: deskOf(false) }).ledger.ticketAnswer?.('ann', null)).toBe(
      'tickets of ann',
    );
  });
});

test('early requests and those of other users leave no record, and the first one in the window is admitted', async () => {
  const chain = chainOf([SPEC], 9);
  const notBeforeMs = chain.nowMs + 3_600_000;
  chain.propose('alpha', [governed], { body: { terms: { notBeforeMs, applier: 'ann@alpha' } } });
  chain.held(1).vote('beta', 1);
  chain.vote('gamma', 1);
  const { ledger, decide } = hookOf(chain);
  const blocks = chain.blocks.length;
  const refusalOf = async (change: ProposedChange): Promise<string | undefined> => {
    const outcome = await decide(change);
    return outcome.kind === 'refused'
      ? refusedAnswer({ ...change, admissionUid: '' }, outcome, chain.app.info()).refusal?.message
      : '';
  };
  expect(await refusalOf(governed)).toContain(
    `not before ${new Date(notBeforeMs).toISOString()} (GOVERNANCE_WINDOW_NOT_OPEN)`,
  );
  expect(ledger.evaluate(governed)).toMatchObject({ obstacle: 'GOVERNANCE_WINDOW_NOT_OPEN' });
  chain.advance(notBeforeMs - chain.nowMs);
  expect(await refusalOf(leading({ to: 'v1' }, { user: 'ci' }))).toContain(
    'only for user ann@alpha (GOVERNANCE_OTHER_APPLIER)',
  );
  expect(chain.blocks.length).toBe(blocks);
  expect(await decide(governed)).toMatchObject({ kind: 'admitted', proposal: 1 });
});

test('an applier who has left is told that the change needs a new proposal', async () => {
  const chain = chainOf([SPEC], APP_VERSION_NEWEST);
  const ofLeaver = leading({ to: 'v1' }, { user: 'ann@delta' });
  chain.propose('alpha', [ofLeaver], { body: { terms: { applier: 'ann@delta' } } });
  chain.held(1).vote('beta', 1);
  chain.vote('gamma', 1);
  expect(decideByAll(chain, [removal(chain, 'delta', 'ann')], ORGS.slice(0, 3))).toBe('EXECUTED');
  const outcome = await hookOf(chain).decide(ofLeaver);
  const answer =
    outcome.kind === 'refused' && refusedAnswer({ ...ofLeaver, admissionUid: '' }, outcome, chain.app.info());
  expect(answer && answer.refusal?.message).toContain(
    'needs a new proposal: user ann@delta has lost the right to apply it, because a member has left (GOVERNANCE_OTHER_APPLIER)',
  );
});

test('the gate of a chain on the first rules still decides, and its refusal names only the upgrade', async () => {
  const chain = alone({ appVersion: 1 }).ready();
  const { decide } = hookOf(chain);
  expect(await decide(changeOf('v1', { namespace: 'dev' }))).toMatchObject({ kind: 'admitted' });
  const change = changeOf('v1');
  const outcome = await decide(change);
  const answer =
    outcome.kind === 'refused' && refusedAnswer({ ...change, admissionUid: '' }, outcome, chain.app.info());
  expect(answer && answer.refusal?.message.match(/kubectl chain .*/g)).toEqual(['kubectl chain propose upgrade']);
});
