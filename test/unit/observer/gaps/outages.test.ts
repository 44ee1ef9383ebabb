import { describe, expect, test } from 'vitest';
import { LocalTimeline } from '../../../../src/observer/gaps/local-timeline.ts';
import { Outages, type PeerNode } from '../../../../src/observer/gaps/outages.ts';

const START_MS = 100_000;
const STEP_MS = 500;
const REFUSED = { hasOpenZone: true, hasFailed: false, proofAgeMs: 0 };
const REPLICAS = ['alpha', 'alpha', 'alpha'];
const COMPANIES = ['beta', 'gamma', 'delta'];

/** A node of alpha, whose peers belong to these organisations. */
function node(orgs: readonly string[], webhooks = [['alpha']]) {
  const clock = { nowMs: START_MS };
  const peers: PeerNode[] = orgs.map((org) => ({ org, state: 'connected', restartedMs: 0, heardMs: START_MS }));
  const now = (): number => clock.nowMs;
  const outages = new Outages({ org: 'alpha', peers: () => peers, webhooks: () => webhooks, now, wallClock: now });
  const timeline = new LocalTimeline({
    saved: undefined,
    save: () => {},
    logged: () => undefined,
    lateAfterMs: 50_000,
  });
  const change = (i: number, fields: Partial<PeerNode>): void => void (peers[i] = { ...peers[i]!, ...fields });
  /** Lets time pass in which the `frozen` peers say nothing. Returns whether any check found an outage. */
  const run = (forMs: number, frozen: readonly number[] = [], stepMs = STEP_MS): boolean => {
    let hadOutage = false;
    for (let ms = 0; ms < forMs; ms += stepMs) {
      clock.nowMs += stepMs;
      for (const [i, { state }] of peers.entries())
        if (state === 'connected' && !frozen.includes(i)) change(i, { heardMs: now() });
      const check = outages.check();
      timeline.note(check);
      hadOutage ||= check.isOutage;
    }
    return hadOutage;
  };
  run(STEP_MS);
  return { now, run, change, timeline };
}

test.each([
  [2_500, false],
  [3_000, true],
])('P4: that a single node was paused for %i ms is an outage: %s', (pauseMs, isOutage) => {
  expect(node([]).run(pauseMs, [], pauseMs)).toBe(isOutage);
});

describe('P4: with replicas', () => {
  test('idle ones, and pauses that the API server waits for, are no outage', () => {
    const { run } = node(REPLICAS);
    expect([run(60_000), run(2_500, [0, 1, 2]), run(5_000)]).toEqual([false, false, false]);
  });

  test('a frozen one is an outage, even if it wakes between two checks', () => {
    const { now, run, change } = node(REPLICAS);
    const sinceMs = now();
    expect(run(2_500, [0])).toBe(false);
    change(0, { pause: { sinceMs, untilMs: sinceMs + 3_000 } });
    expect([run(STEP_MS), run(STEP_MS), run(3_000, [1])]).toEqual([true, false, true]);
  });

  test('an orderly restart of one is no outage, even if it starts slowly', () => {
    const { now, run, change } = node(REPLICAS);
    change(0, { state: 'closed' });
    expect(run(60_000)).toBe(false);
    change(0, { state: 'connected', restartedMs: now(), heardMs: now() });
    expect(run(4_000, [0])).toBe(false);
  });

  test('an orderly stop of two is an outage for as long as it lasts', () => {
    const { run, change } = node(REPLICAS);
    for (const i of [0, 1]) change(i, { state: 'closed' });
    run(600_000);
    expect(run(STEP_MS)).toBe(true);
  });

  test.each([
    ['broken', 15_000],
    ['silent', 150_000],
  ] as const)('a %s connection to one is an outage for %i ms, while it may still get calls', (state, forMs) => {
    const { run, change } = node(REPLICAS);
    change(0, { state });
    expect([run(STEP_MS), run(forMs - 3 * STEP_MS), run(STEP_MS), run(60_000)]).toEqual([true, true, true, false]);
  });

  test('a canary that was refused before the outage was noticed proves nothing', () => {
    const { now, run, timeline } = node(REPLICAS);
    timeline.add(REFUSED, now());
    run(10_000);
    const frozenMs = now();
    run(2_000, [0, 1]);
    timeline.add(REFUSED, now());
    expect(timeline.at(now()).throughMs).toBe(frozenMs);
    run(1_000, [0, 1]);
    expect(timeline.at(now()).transitions.at(-1)).toEqual({ atMs: frozenMs, state: 'unproven' });
  });
});

test.each([
  ['one node without a webhook', [2], false],
  ['one of the two nodes of a webhook', [0], false],
  ['so many nodes that there is no quorum', [0, 2], true],
])('P4: between companies, that %s (%j) froze is an outage: %s', (_who, frozen, isOutage) => {
  expect(node(COMPANIES, [['alpha'], ['beta', 'gamma']]).run(4_000, frozen)).toBe(isOutage);
});

test('P4: between companies, the others notice that the only node of a webhook froze', () => {
  expect(node(COMPANIES, [['beta']]).run(4_000, [0])).toBe(true);
});
