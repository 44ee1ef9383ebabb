import { expect, onTestFinished, test, vi } from 'vitest';
import { Decision, DECISION_LIFE_MS, type Decided } from '../../../../webhook/confirm/decision.ts';
import { unconfirmedAnswer } from '../../../../webhook/messages.ts';

const ALLOWED: Decided = { answer: { outcome: 'admitted' }, isUnguessable: false, isDeferred: false };
const SHARED: Decided = { ...ALLOWED, isShared: true };
const REFUSED: Decided = { answer: unconfirmedAnswer(), isUnguessable: false, isDeferred: false };

test('P2: a decision is handed out once, whether the other claims come before or after it', async () => {
  const decision = new Decision();
  const early = [decision.claim('proven'), decision.claim('proven')];
  decision.decide(ALLOWED);
  expect(await decision.claim('proven')).toBeUndefined();
  expect((await Promise.all(early)).filter(Boolean)).toEqual([ALLOWED]);
});

test.each([
  ['an allowance', ALLOWED, DECISION_LIFE_MS - 1, true],
  ['an allowance', ALLOWED, DECISION_LIFE_MS, false],
  ['a refusal', REFUSED, 1_999, true],
  ['a refusal', REFUSED, 2_000, false],
])('%s is kept only for a short time', async (_, decided, laterMs, isKept) => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const decision = new Decision();
  decision.decide(decided);
  now.mockReturnValue(laterMs);
  expect(await decision.claim('proven')).toEqual(isKept ? decided : undefined);
});

test.each([
  ['stranger', 'neighbour', 499, 'the later caller'],
  ['stranger', 'neighbour', 500, 'the earlier caller'],
  ['neighbour', 'proven', 24, 'the later caller'],
  ['neighbour', 'proven', 25, 'the earlier caller'],
] as const)('P1: if a %s claims a decision, and a %s caller does so %i ms later, %s gets it', async (...row) => {
  const [earlier, later, laterMs, winner] = row;
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const decision = new Decision();
  const first = decision.claim(earlier);
  decision.decide(ALLOWED);
  vi.advanceTimersByTime(laterMs);
  const expected = winner === 'the earlier caller' ? [ALLOWED, undefined] : [undefined, ALLOWED];
  expect(await Promise.all([first, decision.claim(later)])).toEqual(expected);
});

test.each([
  ['proven', 24, [undefined, SHARED]],
  ['neighbour', 24, [undefined, SHARED]],
  ['stranger', 24, [SHARED, SHARED]],
  ['proven', 499, [SHARED, SHARED]],
  ['stranger', 499, [SHARED, SHARED]],
  ['stranger', 500, [SHARED, undefined]],
] as const)('a stranger gets only a copy of a shared decision: a %s caller comes %i ms later', async (...row) => {
  const [later, laterMs, expected] = row;
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const decision = new Decision();
  const first = decision.claim('stranger');
  decision.decide(SHARED);
  vi.advanceTimersByTime(laterMs);
  const second = decision.claim(later);
  vi.advanceTimersByTime(1);
  expect(await Promise.all([first, second])).toEqual(expected);
});
