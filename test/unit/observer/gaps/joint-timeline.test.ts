import { describe, expect, test } from 'vitest';
import type { CanaryState, CanaryTimeline, LoggedTimeline } from '../../../../src/modules/gaps/types.ts';
import { jointTimeline } from '../../../../src/observer/gaps/joint-timeline.ts';
import { LocalTimeline } from '../../../../src/observer/gaps/local-timeline.ts';
import type { LeafIndex } from '../../../../src/types/brand.ts';

/** Proven from the first of these times, unproven from the second, and so on. */
const timeline = (throughMs: number, ...times: number[]): CanaryTimeline => ({
  transitions: [0, ...times].map((atMs, i) => ({ atMs, state: (i % 2 === 1 ? 'proven' : 'unproven') as CanaryState })),
  throughMs,
});

describe('P4: the joint timeline of replicas', () => {
  test('is proven throughout a rolling restart', () => {
    const restarted = [timeline(90, 10, 20, 40), timeline(80, 11, 45, 60), timeline(70, 12, 30, 50)];
    expect(jointTimeline(restarted)).toEqual(timeline(90, 10));
  });

  test('is unproven exactly while no replica has a proof', () => {
    expect(jointTimeline([timeline(90, 10, 20, 50), timeline(80, 10, 30, 60)])).toEqual(timeline(90, 10, 30, 50));
  });

  test('ends where the next canary of a replica may still prove the time', () => {
    expect(jointTimeline([timeline(90, 10, 20), timeline(30, 10)])).toEqual(timeline(30, 10));
  });

  test('ends a gap with the first canary that is refused', () => {
    expect(jointTimeline([timeline(90, 10, 20), timeline(80, 10, 20, 80)])).toEqual(timeline(80, 10, 20, 80));
  });
});

describe('P4: a replica that was down', () => {
  function restarted() {
    const log: { timeline: LoggedTimeline } = {
      timeline: { transitions: [{ atMs: 10, state: 'proven' }], throughMs: 10, leaf: 1 as LeafIndex },
    };
    const deps = { saved: timeline(20, 10), save: () => undefined, logged: () => log.timeline, lateAfterMs: 1_000 };
    const own = new LocalTimeline(deps);
    own.add({ hasOpenZone: true, hasFailed: false, proofAgeMs: 0 }, 50);
    return { own, log };
  }

  test('waits until another one has covered that time, puts that on the log, and then has nothing to report', () => {
    const { own, log } = restarted();
    expect(own.jointReport([timeline(30, 10)], 60)).toBeUndefined();
    expect(own.jointReport([timeline(55, 10)], 60)).toMatchObject({ transitions: [], throughMs: 55 });
    log.timeline = { ...log.timeline, throughMs: 55 };
    expect(own.dueReport(60)).toBeUndefined();
  });

  test('reports the time in which the others were down too', () => {
    expect(restarted().own.jointReport([timeline(55, 10, 25, 45)], 60)?.transitions).toEqual([
      { atMs: 25, state: 'unproven' },
      { atMs: 45, state: 'proven' },
    ]);
  });
});
