import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { canaryName, hookEntryName, openEntryName } from '../../../../src/change/index.ts';
import { CanaryDetector, type CanaryRound } from '../../../../src/observer/detectors/canary-detector.ts';
import { unconfirmedAnswer } from '../../../../webhook/messages.ts';

const refused = { status: 403, json: { message: `admission webhook "${hookEntryName('a')}" denied the request` } };
const silent = { status: 500, json: { message: `failed calling webhook "${hookEntryName('a')}": connection refused` } };
const passed = { status: 200, json: {} };
const forbidden = { status: 403, json: { message: 'configmaps is forbidden: User "observer" cannot patch resource' } };

interface Answer {
  readonly status: number;
  readonly json: object;
}

let answer: Answer = refused;
/** Other answers, by a part of the path. */
let special: Map<string, Answer>;
let zoned: readonly string[];
let namespace: string;
let rounds: CanaryRound[];
/** Every answer waits for this promise. */
let underway: Promise<void> | undefined;
let sent = 0;
let canary: CanaryDetector;

beforeEach(() => {
  vi.useFakeTimers();
  [answer, underway, sent] = [refused, undefined, 0];
  [special, zoned, namespace, rounds] = [new Map(), [], 'kube-system', []];
  let saved: string | undefined;
  canary = new CanaryDetector({
    http: {
      send: async (_method, path) => {
        sent += 1;
        const said = [...special].find(([part]) => path.includes(part))?.[1] ?? answer;
        await underway;
        return said as never;
      },
    },
    hooks: () => ['a'],
    zonedHooks: () => zoned,
    namespace: () => namespace,
    local: { text: () => saved, save: (_name, value) => (saved = value as string) },
    onRound: (round) => rounds.push(round),
    onChange: () => undefined,
    now: () => performance.now(),
  });
});
afterEach(() => {
  canary.stop();
  vi.useRealTimers();
});

/** The number of problems, and whether the detector may say that a finding of others is repaired. */
const says = (): readonly [number, boolean] => [
  canary.problems().length,
  canary.isSettled({ subject: 'a' }, -Infinity),
];

describe('a canary proves that a hook refuses (P4)', () => {
  test('before its first answer there is no result', async () => {
    expect(canary.isReady()).toBe(false);
    canary.start();
    await vi.advanceTimersByTimeAsync(0);
    expect([canary.isReady(), ...says()]).toEqual([true, 0, true]);
  });

  test('a hook that does not answer is found after a minute; until then it is neither found nor repaired', async () => {
    answer = silent;
    canary.start();
    await vi.advanceTimersByTimeAsync(0);
    expect(says()).toEqual([0, false]);
    await vi.advanceTimersByTimeAsync(55_000);
    expect(says()).toEqual([0, false]);
    await vi.advanceTimersByTimeAsync(7_000);
    expect(says()).toEqual([1, false]);
    answer = refused;
    await vi.advanceTimersByTimeAsync(2_000);
    expect(says()).toEqual([0, true]);
  });

  test.each([
    ['a refusal is a proof', 403, 'admission webhook "NAME" denied the request: canary', [0, true]],
    ['a failed call is silence', 500, 'Internal error occurred: failed calling webhook "NAME": EOF', [1, false]],
    ['a missing decision is silence', 503, `admission webhook "NAME" denied the request: ${unconfirmedAnswer().refusal?.message}`, [1, false]],
  ])('in the name of the confirming entry, %s', async (_what, status, message, expected) => {
    answer = { status, json: { message: message.replace('NAME', 'a.confirm.gate.kubectl-chain.dev') } };
    canary.start();
    await vi.advanceTimersByTimeAsync(62_000);
    expect([...says(), canary.progress().obstacle]).toEqual([...expected, '']);
    expect(rounds.at(-1)?.hasFailed).toBe(status !== 403);
  }); // prettier-ignore

  test('a hook that lets its canary pass is found at the third in a row', async () => {
    canary.start();
    await vi.advanceTimersByTimeAsync(0);
    answer = passed;
    await vi.advanceTimersByTimeAsync(30_000);
    expect(says()).toEqual([0, false]);
    await vi.advanceTimersByTimeAsync(3_000);
    expect(says()).toEqual([1, false]);
  });

  test('earlier refusals prove nothing about a hook that lets its canary pass', async () => {
    canary.start();
    await vi.advanceTimersByTimeAsync(0);
    expect(canary.proven()).toEqual([{ name: 'a', proven: true }]);
    answer = passed;
    await vi.advanceTimersByTimeAsync(34_000);
    expect(canary.proven()).toEqual([{ name: 'a', proven: false }]);
    answer = refused;
    await vi.advanceTimersByTimeAsync(2_000);
    expect(canary.proven()).toEqual([{ name: 'a', proven: true }]);
  });

  test('after a change of a configuration it is sent immediately', async () => {
    canary.start();
    await vi.advanceTimersByTimeAsync(0);
    answer = passed;
    canary.soon();
    await vi.advanceTimersByTimeAsync(4_600);
    expect(says()).toEqual([1, false]);
  });

  test('after a change while one is in progress it is sent again immediately', async () => {
    let answerIt = (): void => undefined;
    underway = new Promise((resolve) => (answerIt = resolve));
    canary.start();
    await vi.advanceTimersByTimeAsync(1_000);
    canary.soon();
    answerIt();
    await vi.advanceTimersByTimeAsync(2_000);
    expect(sent).toBe(2);
  });

  test.each([
    ['refusal', `admission webhook "${hookEntryName('b')}" denied the request`],
    ['words', `admission webhook "other" denied the request: admission webhook "${hookEntryName('a')}" denied the request`],
  ])('the %s of another webhook proves nothing about this one', async (_what, message) => {
    answer = { status: 403, json: { message } };
    canary.start();
    await vi.advanceTimersByTimeAsync(5_000);
    expect([canary.isReady(), canary.proven()]).toEqual([false, [{ name: 'a', proven: false }]]);
  }); // prettier-ignore

  test('a finding of others is repaired only by a canary that was refused later', async () => {
    canary.start();
    await vi.advanceTimersByTimeAsync(10_000);
    const sinceMs = performance.now();
    answer = forbidden;
    await vi.advanceTimersByTimeAsync(60_000);
    expect(canary.isSettled({ subject: 'a' }, sinceMs)).toBe(false);
    answer = refused;
    await vi.advanceTimersByTimeAsync(30_000);
    expect(canary.isSettled({ subject: 'a' }, sinceMs)).toBe(true);
  });

  test('without permission for canaries there is no result, and after a minute no hook counts as proven', async () => {
    canary.start();
    await vi.advanceTimersByTimeAsync(0);
    expect(canary.proven()).toEqual([{ name: 'a', proven: true }]);
    answer = forbidden;
    await vi.advanceTimersByTimeAsync(60_000);
    expect(canary.proven()).toEqual([{ name: 'a', proven: false }]);
    expect(canary.progress()).toEqual({
      throughMs: undefined,
      obstacle: expect.stringContaining('cannot patch') as string,
    });
  });
});

describe('with an open zone', () => {
  const open = openEntryName(hookEntryName('a'));
  const refusedByOpen = { status: 403, json: { message: `admission webhook "${open}" denied the request` } };
  const openAnswers = (said: Answer): void => void special.set(canaryName('a', 'open'), said);
  beforeEach(() => {
    zoned = ['a'];
    openAnswers(refusedByOpen);
  });

  test('one call that reaches nobody is a failure', async () => {
    openAnswers(passed);
    canary.start();
    openAnswers(refusedByOpen);
    await vi.advanceTimersByTimeAsync(0);
    expect(rounds).toMatchObject([{ hasFailed: true }]);
  });

  test.each([
    ['an open canary that passes', refused],
    ['a silent hook', silent],
  ])('%s is a gap, and never a finding', async (_what, closed) => {
    canary.start();
    await vi.advanceTimersByTimeAsync(0);
    expect(rounds).toEqual([{ hasOpenZone: true, hasFailed: false, proofAgeMs: 0 }]);
    answer = closed;
    openAnswers(passed);
    await vi.advanceTimersByTimeAsync(200_000);
    expect([canary.problems(), rounds.at(-1)?.hasFailed, canary.proven()[0]?.proven]).toEqual([[], true, false]);
  });

  test('a closed canary that is let through is still a finding', async () => {
    answer = passed;
    canary.start();
    await vi.advanceTimersByTimeAsync(3_000);
    expect(says()).toEqual([1, false]);
  });

  test('a refusal by the closed entry proves nothing about the open one', async () => {
    openAnswers(refused);
    canary.start();
    await vi.advanceTimersByTimeAsync(0);
    expect(rounds).toMatchObject([{ proofAgeMs: Infinity }]);
  });

  test('closing the gate while a canary is under way is no gap', async () => {
    openAnswers(passed);
    canary.start();
    zoned = [];
    await vi.advanceTimersByTimeAsync(2_000);
    expect(rounds).toEqual([{ hasOpenZone: false, hasFailed: false, proofAgeMs: 0 }]);
  });
});

test('after a vote for another namespace, canaries stay in the previous one until their Role has moved', async () => {
  canary.start();
  await vi.advanceTimersByTimeAsync(0);
  namespace = 'chain';
  for (const withoutRole of ['/chain/', '/kube-system/']) {
    special = new Map([[withoutRole, forbidden]]);
    await vi.advanceTimersByTimeAsync(200_000);
    expect([...says(), canary.proven()[0]?.proven, canary.progress().obstacle]).toEqual([0, true, true, '']);
  }
});

test('frequent changes do not postpone the canaries', async () => {
  canary.start();
  for (let i = 0; i < 5; i++) {
    await vi.advanceTimersByTimeAsync(1_000);
    canary.soon();
  }
  expect(sent).toBe(3);
});
