import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { gapsOf, type Gap } from '../../../../src/modules/gaps/gaps.ts';
import { HEARTBEAT_MS } from '../../../../src/modules/gaps/timeline.ts';
import type { CanaryTimeline, Transition } from '../../../../src/modules/gaps/types.ts';
import type { CanaryRound } from '../../../../src/observer/detectors/canary-detector.ts';
import { LocalTimeline } from '../../../../src/observer/gaps/local-timeline.ts';
import { alone } from '../../state-machine/test-chain.ts';
import { reportBy, timelineAt, zonedGenesis } from '../../modules/gaps/reports.ts';

const REFUSED = { hasOpenZone: true, hasFailed: false, proofAgeMs: 100 };
const PASSED = { ...REFUSED, hasFailed: true };
const CLOSED = { ...REFUSED, hasOpenZone: false };

/** One observer, whose reports a real state machine must accept. */
class Observer {
  readonly chain = alone(zonedGenesis());
  readonly reports: (readonly Transition[])[] = [];
  disk: CanaryTimeline | undefined;
  clockErrorMs = 0;
  #timeline = this.#started();

  restart(): void {
    this.#timeline = this.#started();
  }

  /** Returns the time of the answer. */
  round(round: CanaryRound, afterMs = 30_000): number {
    this.#timeline.add(round, this.chain.advance(afterMs).nowMs + this.clockErrorMs);
    return this.chain.nowMs;
  }

  report(): void {
    const due = this.#timeline.dueReport(this.chain.nowMs);
    if (due === undefined) return;
    expect(this.chain.verdict({ ...reportBy(this.chain, 'alpha', []), ...due })).toBe('DONE OK');
    this.reports.push(due.transitions);
  }

  gaps(): readonly Gap[] {
    this.report();
    const { nowMs } = this.chain;
    const timeline = { transitions: this.reports.flat(), throughMs: nowMs };
    return gapsOf(new Map([['alpha', timeline]]), [{ fromMs: 0, observers: ['alpha'], needed: 1 }], nowMs);
  }

  #started(): LocalTimeline {
    return new LocalTimeline({
      saved: this.disk,
      save: (timeline) => (this.disk = timeline),
      logged: () => timelineAt(this.chain, 'alpha'),
      lateAfterMs: 50_000,
    });
  }
}

test('a restart between two canaries is unproven from the sending of the first to the answer to the second', () => {
  const observer = new Observer();
  observer.round(REFUSED);
  const sinceMs = observer.round(REFUSED) - REFUSED.proofAgeMs;
  observer.restart();
  const untilMs = observer.round(REFUSED, 2_000);
  expect(observer.gaps()).toEqual([{ sinceMs, untilMs }]);
});

test('an idle open zone costs one report an hour, and a closed gate none', () => {
  const observer = new Observer();
  const reportsAfter = (round: CanaryRound): number => {
    for (let ms = 0; ms < 2.5 * HEARTBEAT_MS; ms += 30_000) {
      observer.round(round);
      observer.report();
    }
    return observer.reports.length;
  };
  const silent = { ...CLOSED, hasFailed: true };
  expect([reportsAfter(CLOSED), reportsAfter(silent), observer.disk]).toEqual([0, 0, undefined]);
  expect([reportsAfter(REFUSED), reportsAfter(CLOSED)]).toEqual([3, 4]);
  observer.restart();
  expect([reportsAfter(silent), reportsAfter(CLOSED), observer.gaps()]).toEqual([4, 4, []]);
});

test('a new open entry may take a moment; if it takes longer, it was never proven', () => {
  const [quick, slow] = [new Observer(), new Observer()];
  quick.round(PASSED);
  quick.round(REFUSED, 1_500);
  const sinceMs = slow.round(PASSED);
  slow.round(PASSED, 6_000);
  expect([quick.gaps(), slow.gaps()]).toEqual([[], [{ sinceMs, untilMs: null }]]);
});

test('an observer reports again once its clock is corrected', () => {
  const observer = new Observer();
  const sinceMs = observer.round(REFUSED);
  observer.clockErrorMs = 86_400_000;
  observer.round(REFUSED);
  observer.clockErrorMs = 0;
  const untilMs = observer.round(REFUSED);
  expect(observer.gaps()).toEqual([{ sinceMs, untilMs }]);
});

test('P4 every outage is inside a gap, whatever happens to the volume and however rarely there is a quorum', async () => {
  const event = fc.constantFrom('works', 'report', 'backup', 'fails', 'flaps', 'hangs', 'restart', 'restore', 'loss');
  await fc.assert(
    fc.property(fc.array(event, { minLength: 5, maxLength: 20 }), (events) => {
      const observer = new Observer();
      observer.round(CLOSED);
      observer.round(REFUSED);
      observer.report();
      let backup = observer.disk;
      const outagesMs: number[] = [];
      for (const what of events.flatMap((one) => (one === 'flaps' ? Array<string>(20).fill('fails') : one))) {
        if (what === 'report') observer.report();
        else if (what === 'backup') backup = observer.disk;
        else if (what !== 'works') outagesMs.push(observer.chain.nowMs + 1);
        if (what === 'fails') observer.round(PASSED);
        if (what === 'hangs') observer.chain.advance(60_000);
        if (what === 'restore' || what === 'loss') observer.disk = what === 'restore' ? backup : undefined;
        if (['restart', 'restore', 'loss'].includes(what)) observer.restart();
        observer.round(REFUSED, 1_500);
      }
      const gaps = observer.gaps();
      const isShown = (atMs: number): boolean =>
        gaps.some(({ sinceMs, untilMs }) => sinceMs <= atMs && atMs < (untilMs ?? 0));
      expect(outagesMs.filter((atMs) => !isShown(atMs))).toEqual([]);
      expect(gaps.length).toBeLessThanOrEqual(outagesMs.length);
    }),
    { seed: 1, numRuns: 30 },
  );
});
