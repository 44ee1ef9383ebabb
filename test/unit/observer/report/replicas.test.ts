import { beforeEach, describe, expect, test } from 'vitest';
import type { Finding, FoundObject } from '../../../../src/modules/findings/types.ts';
import { problemDefaults, type Problem } from '../../../../src/observer/detectors/detector.ts';
import { FindingReporter } from '../../../../src/observer/report/finding-reporter.ts';
import { WitnessedFindings } from '../../../../src/observer/report/witnessed-findings.ts';
import { TURN_MS, Turns } from '../../../../src/observer/turns.ts';
import type { OrgId } from '../../../../src/types/brand.ts';

const org = 'acme' as OrgId;
const gone: Problem = { ...problemDefaults, kind: 'webhook', subject: 'acme', detail: 'gone' };
const object = (name: string): FoundObject => ({ group: '', resource: 'configmaps', namespace: 'shop', name, uid: name, resourceVersion: '7', reason: 'no-record' }); // prettier-ignore
const bypass = (...names: string[]): Problem => ({ ...problemDefaults, kind: 'unattributed', subject: 'objects', detail: '', objects: names.map(object), objectCount: names.length }); // prettier-ignore

let nowMs = 0;
let findings: Finding[];
/** Each report that was sent: the place of its replica, and what it says. */
let said: string[];

beforeEach(() => void ([nowMs, findings, said] = [0, [], []]));

/** `saved`: its node-local values, which a restart keeps. */
function replica(place: number, saved = new Map<string, unknown>()) {
  const view = { problems: [] as Problem[], heardMs: Infinity };
  const local = { json: (name: string) => saved.get(name), save: (name: string, text: string) => saved.set(name, JSON.parse(text)) };
  const progress = () => ({ throughMs: Math.min(nowMs, view.heardMs), obstacle: '' });
  const reporter = new FindingReporter({
    org,
    detectors: [{ name: 'webhooks', kinds: ['webhook', 'unattributed'], progress, isReady: () => true, problems: () => view.problems, reported: () => undefined }],
    latest: () => findings.at(-1),
    open: () => findings.filter(({ state }) => state === 'CONFIRMED'),
    closed: () => findings.filter(({ state }) => state !== 'CONFIRMED'),
    needed: () => 1,
    replicas: { turns: new Turns({ isShared: () => true, place: () => place, now: () => nowMs }), witnessed: new WitnessedFindings(local as never) },
    publish: async ({ finding: kind, subject, episode, objects, ...report }) => {
      said.push([place, report.holds ? 'found' : 'repaired', ...objects.map(({ name }) => name)].join(' '));
      const listed = [...(findings[episode - 1]?.objects ?? []), ...objects.map((one) => ({ ...one, by: [org] }))];
      findings[episode - 1] = { id: episode, kind, subject, episode, state: report.holds ? 'CONFIRMED' : 'REPAIRED', reports: [{ org, ...report }], objects: listed } as unknown as Finding;
      return true;
    },
    health: { update: () => undefined, failed: (_name, error) => expect.fail(String(error)) },
    now: () => nowMs,
    wallClock: () => nowMs,
  });
  return Object.assign(view, { saved, reporter });
} // prettier-ignore

async function run(ms: number, ...replicas: ReturnType<typeof replica>[]): Promise<void> {
  for (const untilMs = nowMs + ms; nowMs < untilMs; nowMs += 500)
    for (const { reporter } of replicas) await reporter.report();
}

describe('P4: the replicas of a company report as one observer', () => {
  test('each object of a bypass is named once, by the replica on duty', async () => {
    const all = [3, 2, 1, 0].map((place) => replica(place));
    for (const names of [['a'], ['a', 'b']]) {
      for (const one of all) one.problems = [bypass(...names)];
      await run(60_000, ...all);
    }
    expect(said).toEqual(['0 found a', '0 found b']);
  });

  test('and not again by a replica that gives another reason', async () => {
    const [first, late] = [replica(0), replica(1)];
    first.problems = [bypass('a')];
    late.problems = [{ ...bypass('a'), objects: [{ ...object('a'), reason: 'other-content' }] }];
    await run(60_000, first, late);
    expect(said).toEqual(['0 found a']);
  });

  test('the next replica reports what the one on duty does not see, which cannot call it repaired', async () => {
    const [blind, next, last] = [replica(0), replica(1), replica(2)];
    next.problems = last.problems = [bypass('a')];
    await run(TURN_MS, last, next, blind);
    expect(said).toEqual([]);
    await run(60_000, last, next, blind);
    expect(said).toEqual(['1 found a']);
  });

  test('a replica that saw the problem before its restart reports the repair', async () => {
    const [first, second] = [replica(0), replica(1)];
    first.problems = second.problems = [bypass('a')];
    await run(1_000, first, second);
    await run(60_000, replica(1, second.saved));
    expect(said).toEqual(['0 found a', '1 repaired']);
  });

  test('a missing webhook waits for no turn, but a replica that is no validator says nothing', async () => {
    const [outside, last] = [replica(Infinity), replica(3)];
    outside.problems = last.problems = [gone];
    await run(500, outside, last);
    expect(said).toEqual(['3 found']);
  });

  test('a replica whose watch hangs reopens a repaired finding only when it has heard from the cluster again', async () => {
    const [first, slow] = [replica(0), replica(1)];
    first.problems = slow.problems = [gone];
    await run(1_000, first, slow);
    [first.problems, slow.heardMs] = [[], 0];
    await run(60_000, first, slow);
    expect(said).toEqual(['0 found', '0 repaired']);
    slow.heardMs = Infinity;
    await run(500, first, slow);
    expect(said.at(-1)).toBe('1 found');
  });
});
