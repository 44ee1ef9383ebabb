import { beforeEach, describe, expect, test } from 'vitest';
import { FindingReporter, type FindingReportDraft } from '../../../../src/observer/report/finding-reporter.ts';
import { problemDefaults, type Detector, type Problem } from '../../../../src/observer/detectors/detector.ts';
import { DetectorHealth } from '../../../../src/observer/health.ts';
import type { ClusterId, LeafIndex, OrgId } from '../../../../src/types/brand.ts';
import type { Finding, FoundObject } from '../../../../src/modules/findings/types.ts';

const alpha = 'alpha' as OrgId;
const gone: Problem = { ...problemDefaults, kind: 'webhook', subject: 'east', detail: 'gone' };
const object = (name: string): FoundObject => ({
  group: '',
  resource: 'configmaps',
  namespace: 'prod',
  name,
  uid: name,
  resourceVersion: '7',
  reason: 'no-record',
});
const report = (org: string, holds = true, sequence = 1) => ({
  org: org as OrgId,
  leaf: 1 as LeafIndex,
  sequence,
  holds,
  value: '',
  objectCount: 0,
  throughVersion: '',
  coverage: null,
});
const finding = (more: Partial<Finding> = {}): Finding => ({
  v: 1, id: 1, cluster: 'main' as ClusterId, kind: 'webhook', subject: 'east', episode: 3, state: 'CONFIRMED', openedMs: 0, openedLeaf: 1 as LeafIndex,
  confirmedMs: null, closedMs: null, detail: '', reports: [report('beta')], objects: [], proposal: null, ...more,
}); // prettier-ignore

let problems: Problem[] = [];
let known: Finding[] = [];
let said: FindingReportDraft[] = [];
let isReady = true;
let isOnLog = true;
let isSettled = true;
let settledSince: number[] = [];
let needed = 1;
let isLost = false;
let nowMs = 0;
let reporter: FindingReporter;
let health: DetectorHealth;
/** A second detector, which can fail. */
let breaks = false;

beforeEach(() => {
  [problems, known, said, isReady, isSettled, isOnLog, nowMs] = [[], [], [], true, true, true, 0];
  [settledSince, needed, isLost, breaks] = [[], 1, false, false];
  health = new DetectorHealth(['webhooks', 'canaries', 'reports'], { now: () => nowMs, warn: () => undefined });
  const progress = () => ({ throughMs: nowMs, obstacle: '' });
  const broken: Detector = { name: 'canaries', progress, kinds: ['canary'], isReady: () => breaks, problems: () => { throw new Error('it broke'); }, reported: () => undefined };
  const detector = { name: 'webhooks' as const, progress, kinds: ['webhook', 'unattributed', 'failed-open'] as const, isReady: () => isReady, isSettled: (_: Finding, sinceMs: number) => (settledSince.push(sinceMs), isSettled), coverage: () => ({ sinceMs: 1, compared: 2 }), problems: () => problems, reported: () => undefined };
  reporter = new FindingReporter({
    org: alpha,
    detectors: [broken, detector],
    health,
    latest: (kind, subject) => known.find((one) => one.kind === kind && one.subject === subject),
    closed: (kind, subject) =>
      known.filter((one) => one.closedMs !== null && one.kind === kind && one.subject === subject),
    needed: () => needed,
    open: () => known.filter(({ state }) => state === 'SEEN' || state === 'CONFIRMED'),
    publish: async (draft) => {
      said.push(draft);
      // The log drops the report: there will never be an answer.
      if (isLost) await new Promise(() => undefined);
      return isOnLog;
    },
    now: () => nowMs,
    wallClock: () => nowMs,
  });
}); // prettier-ignore

describe('an observer keeps the log equal to what it sees (P4)', () => {
  test('opens the first episode, or the next one after a closed one', async () => {
    problems = [gone];
    await reporter.report();
    known = [finding({ state: 'REPAIRED' })];
    await reporter.report();
    expect(said.map(({ episode, sequence, holds }) => [episode, sequence, holds])).toEqual([
      [1, 1, true],
      [4, 1, true],
    ]);
  });

  test('signs a finding of another observer, once', async () => {
    problems = [gone];
    known = [finding()];
    await reporter.report();
    known = [finding({ reports: [report('alpha'), report('beta')] })];
    await reporter.report();
    expect(said).toMatchObject([{ episode: 3, sequence: 1, holds: true }]);
  });

  test('reports a repair when it does not see the problem any more, and nothing while it cannot check', async () => {
    known = [finding({ reports: [report('alpha'), report('beta')] })];
    isReady = false;
    await reporter.report();
    expect(said).toEqual([]);
    isReady = true;
    isSettled = false;
    await reporter.report();
    expect(said).toEqual([]);
    isSettled = true;
    await reporter.report();
    expect(said).toMatchObject([{ episode: 3, sequence: 2, holds: false }]);
  });

  test('never lowers its count of events', async () => {
    problems = [{ ...gone, kind: 'failed-open', objects: [object('later')], objectCount: 1 }];
    known = [finding({ kind: 'failed-open', reports: [{ ...report('alpha'), objectCount: 1_000 }] })];
    await reporter.report();
    expect(said).toMatchObject([{ objectCount: 1_000 }]);
  });

  test('never declares an event repaired', async () => {
    known = [finding({ kind: 'failed-open', reports: [report('alpha')] })];
    await reporter.report();
    expect(said).toEqual([]);
  });

  test('an event that others reported and people have closed is not opened again', async () => {
    const [over, later] = [object('over'), object('later')];
    problems = [{ ...gone, kind: 'failed-open', objects: [over], objectCount: 1 }];
    known = [
      finding({ kind: 'failed-open', state: 'RATIFIED', closedMs: 1, objects: [{ ...over, by: ['beta' as OrgId] }] }),
    ];
    await reporter.report();
    expect(said).toEqual([]);
    problems = [{ ...gone, kind: 'failed-open', objects: [over, later], objectCount: 2 }];
    await reporter.report();
    expect(said.map((draft) => draft.objects)).toEqual([[later]]);
  });

  test('the deletion of an object is reported although a vote has accepted its last version', async () => {
    const of = { kind: 'unattributed', subject: 'objects' } as const;
    const changed = object('changed');
    const deleted = { ...changed, reason: 'deleted' } as const;
    known = [
      finding({ ...of, state: 'RATIFIED', closedMs: 1, objects: [{ ...changed, by: ['alpha', 'beta'] as OrgId[] }] }),
    ];
    problems = [{ ...gone, ...of, objects: [changed, deleted], objectCount: 2 }];
    await reporter.report();
    expect(said.map((draft) => draft.objects)).toEqual([[deleted]]);
  });

  test('a slower observer does not reopen a finding that others saw repaired, whatever it reports now', async () => {
    const seen = object('forged');
    problems = [
      {
        ...gone,
        kind: 'unattributed',
        subject: 'objects',
        objects: [{ ...seen, reason: 'other-content' }],
        objectCount: 1,
      },
    ];
    known = [
      finding({
        kind: 'unattributed',
        subject: 'objects',
        state: 'REPAIRED',
        closedMs: 1,
        objects: [{ ...seen, by: ['beta' as OrgId] }],
      }),
    ];
    await reporter.report();
    expect(said).toEqual([]);
  });

  test('nor adds it to later findings of others', async () => {
    needed = 2;
    const [before, now] = [object('before'), object('now')];
    const both: readonly OrgId[] = ['beta' as OrgId, 'gamma' as OrgId];
    const of = { kind: 'unattributed', subject: 'objects' } as const;
    problems = [{ ...gone, ...of, objects: [before, now], objectCount: 2 }];
    known = [
      finding({ ...of, id: 2, episode: 4, objects: [{ ...now, by: both }] }),
      finding({ ...of, state: 'REPAIRED', closedMs: 1, objects: [{ ...before, by: both }] }),
    ];
    await reporter.report();
    expect(said.map((draft) => [draft.episode, draft.objects])).toEqual([[4, [now]]]);
  });

  test('an object named by too few organisations stays open: neither a vote nor a repair covered it', async () => {
    needed = 2;
    const [alone, agreed] = [object('alone'), object('agreed')];
    const of = { kind: 'unattributed', subject: 'objects' } as const;
    problems = [{ ...gone, ...of, objects: [alone, agreed], objectCount: 2 }];
    const named = (by: string) => [
      { ...alone, by: [by as OrgId] },
      { ...agreed, by: [by as OrgId, 'gamma' as OrgId] },
    ];
    known = [finding({ ...of, state: 'RATIFIED', closedMs: 1, objects: named('beta') })];
    await reporter.report();
    known = [finding({ ...of, episode: 4, state: 'RATIFIED', closedMs: 1, objects: named('alpha') })];
    nowMs += 10_000;
    await reporter.report();
    expect(said.map((draft) => draft.objects)).toEqual([[alone], [alone]]);
    // It does not open a finding again and again that others checked and did not see; it signs one that another observer opens.
    known = [finding({ ...of, episode: 5, state: 'REPAIRED', closedMs: 1, objects: named('alpha') })];
    nowMs += 10_000;
    await reporter.report();
    expect(said).toHaveLength(2);
    known = [finding({ ...of, id: 2, episode: 6, objects: [{ ...alone, by: ['beta' as OrgId] }] }), ...known];
    await reporter.report();
    expect(said.at(-1)).toMatchObject({ episode: 6, objects: [alone] });
  });

  test('a report that the log drops does not prevent other reports', async () => {
    isLost = true;
    const of = { kind: 'unattributed', subject: 'objects' } as const;
    known = [finding({ ...of, reports: [report('alpha'), report('beta')] })];
    void reporter.report();
    problems = [gone];
    void reporter.report();
    // Others closed it; the next episode is another finding.
    known = [finding({ ...of, state: 'REPAIRED', closedMs: 1 })];
    problems = [gone, { ...gone, ...of, objects: [object('next')], objectCount: 1 }];
    void reporter.report();
    expect(said.map(({ subject, episode, holds }) => [subject, episode, holds])).toEqual([
      ['objects', 3, false],
      ['east', 1, true],
      ['objects', 4, true],
    ]);
    void reporter.report();
    expect(said).toHaveLength(3);
  });

  test('the time without a finding starts at the first check that did not see it', async () => {
    isSettled = false;
    known = [finding()];
    nowMs = 1_000;
    await reporter.report();
    nowMs = 2_000;
    await reporter.report();
    problems = [gone];
    await reporter.report();
    problems = [];
    nowMs = 3_000;
    await reporter.report();
    expect(settledSince).toEqual([1_000, 1_000, 3_000]);
  });

  test('a repair names what was checked', async () => {
    known = [finding()];
    await reporter.report();
    expect(said).toMatchObject([{ holds: false, coverage: { sinceMs: 1, compared: 2 } }]);
  });

  test('a report made before a check was complete states no version, and is repeated at its end, with the full coverage', async () => {
    const of = { kind: 'unattributed', subject: 'objects' } as const;
    const first: Problem = { ...gone, ...of, objects: [object('first')], objectCount: 1, throughVersion: '7', coverage: { sinceMs: 5, compared: 1 }, isComplete: false };
    problems = [first];
    await reporter.report();
    known = [finding({ ...of, episode: 1, reports: [report('alpha')], objects: [{ ...object('first'), by: [alpha] }] })];
    await reporter.report();
    expect(said).toHaveLength(1);
    problems = [{ ...first, coverage: { sinceMs: 5, compared: 2_113 }, isComplete: true }];
    await reporter.report();
    known = [finding({ ...known[0], reports: [{ ...report('alpha', true, 2), throughVersion: '7' }] })];
    await reporter.report();
    expect(said.map(({ sequence, objects, throughVersion, coverage }) => [sequence, objects.length, throughVersion, coverage?.compared])).toEqual([[1, 1, '', 1], [2, 0, '7', 2_113]]);
  }); // prettier-ignore

  test.each([
    [5n, '4'],
    [7n, '6'],
    [8n, '7'],
  ])(
    'P4 while version %s waits to be compared, a vote accepts versions through %s',
    async (oldestWaiting, throughVersion) => {
      problems = [{ ...gone, kind: 'unattributed', objects: [object('first')], throughVersion: '7', oldestWaiting }];
      await reporter.report();
      expect(said).toMatchObject([{ throughVersion }]);
    },
  );

  test('P4 if a list needs two reports, only the second states a version', async () => {
    const objects = Array.from({ length: 45 }, (_, i) => object(String(i).padEnd(250, 'x')));
    problems = [{ ...gone, kind: 'unattributed', objects, throughVersion: '7' }];
    await reporter.report();
    known = [finding({ kind: 'unattributed', episode: 1, reports: [report('alpha')] })];
    await reporter.report();
    expect(said.map(({ throughVersion }) => throughVersion)).toEqual(['', '7']);
  });

  test('names each object once, at most 50 per report', async () => {
    const objects = Array.from({ length: 70 }, (_, i) => object(`o${i}`));
    problems = [{ ...gone, kind: 'unattributed', subject: 'objects', objects, objectCount: 70 }];
    await reporter.report();
    known = [finding({ kind: 'unattributed', subject: 'objects', episode: 1, reports: [report('alpha')] })];
    await reporter.report();
    known = [finding({ kind: 'unattributed', subject: 'objects', episode: 1, reports: [report('alpha', true, 2)] })];
    await reporter.report();
    expect(said.map((draft) => draft.objects.length)).toEqual([50, 20]);
    expect(new Set(said.flatMap((draft) => draft.objects.map(({ name }) => name))).size).toBe(70);
  });

  test('repeats a report that did not reach the log, but not in a loop', async () => {
    problems = [gone];
    isOnLog = false;
    await reporter.report();
    await reporter.report();
    nowMs = 6_000;
    await reporter.report();
    expect(said).toHaveLength(2);
  });

  test('one failing detector does not stop the others, and its failure is known', async () => {
    [breaks, problems] = [true, [gone]];
    await reporter.report();
    expect(said).toMatchObject([{ finding: 'webhook' }]);
    expect(health.status()[1]).toMatchObject({ name: 'canaries', reason: 'it broke' });
  });

  test('a finding that it cannot put on the log makes its heartbeat late', async () => {
    const isLate = (): boolean | undefined => health.status().find(({ name }) => name === 'reports')?.late;
    [problems, isOnLog] = [[gone], false];
    for (nowMs = 0; nowMs <= 60_000; nowMs += 10_000) await reporter.report();
    expect(isLate()).toBe(true);
    isOnLog = true;
    await reporter.report();
    await reporter.report();
    expect(isLate()).toBe(false);
  });
});
