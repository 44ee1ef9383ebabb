import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { FindingKind, FoundObject } from '../../../../src/modules/findings/types.ts';
import { problemDefaults, type Problem } from '../../../../src/observer/detectors/detector.ts';
import { ClusterFindings } from '../../../../src/observer/log/cluster-findings.ts';
import { FindingReporter } from '../../../../src/observer/report/finding-reporter.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { alone, CLUSTER, hashOf, type TestChain } from '../../state-machine/test-chain.ts';
import { findingAt, findingBy, found, openAt, ratify } from '../../modules/findings/findings.ts';

const TEN_MINUTES = 600_000;
const at = (name: string, version: number): FoundObject => found(name, { resourceVersion: String(version) });
const [first, second] = [at('first', 20), at('second', 500)];
const many = Array.from({ length: 70 }, (_, i) => at(`o${i}`, 20 + i));

const describeObjects: NonNullable<Problem['describe']> = (objects) => ({
  detail: `${objects.length} objects`,
  throughVersion: String(Math.max(...objects.map(({ resourceVersion }) => Number(resourceVersion)))),
});

function guarded(appVersion = APP_VERSION_NEWEST): TestChain {
  const chain = alone({ appVersion });
  const hooks = [{ name: 'hook-0', hash: hashOf('entry'), client: hashOf('client') }];
  for (const node of ['alpha', 'beta'] as ValidatorId[])
    chain.run({ kind: 'guard-seen', node, cluster: CLUSTER, sequence: 0, hooks, throughVersion: '10' });
  return chain;
}

/** The observers of two organisations start, see these objects, and report until the log has them. */
async function observe(
  chain: TestChain,
  objects: readonly FoundObject[],
  kind: FindingKind = 'unattributed',
): Promise<void> {
  const findings = new ClusterFindings(chain.app, CLUSTER);
  const versions =
    kind === 'unattributed' ? { ...describeObjects(objects), describe: describeObjects } : { detail: '' };
  const problem = { ...problemDefaults, ...versions, kind, subject: 'objects', objects, objectCount: objects.length };
  const progress = () => ({ throughMs: 0, obstacle: '' });
  for (const org of ['alpha', 'beta'] as OrgId[]) {
    const reporter = new FindingReporter({
      org,
      detectors: [
        { name: 'objects', kinds: [kind], progress, isReady: () => true, problems: () => [problem], reported() {} },
      ],
      latest: (...of) => findings.latest(...of),
      open: () => findings.open(),
      closed: (...of) => findings.closed(...of),
      needed: () => findings.needed(),
      publish: async (report) => {
        expect(chain.verdict(findingBy(org, report))).toBe('DONE OK');
        return true;
      },
      health: { update() {}, failed: (_, error) => expect.unreachable(String(error)) },
      now: () => 0,
      wallClock: () => chain.nowMs,
    });
    await reporter.report();
    await reporter.report();
  }
}

async function twoBypasses(chain: TestChain, apartMs = TEN_MINUTES, kind?: FindingKind): Promise<TestChain> {
  await observe(chain, [first], kind);
  await observe(chain.advance(apartMs), [first, second], kind);
  return chain;
}

const open = (chain: TestChain): readonly string[] =>
  openAt(chain)
    .flatMap((id) => findingAt(chain, id) ?? [])
    .map(({ state, objects }) => `${state} ${objects.map(({ name }) => name).join()}`);

describe('unrelated bypasses keep their own objects and times (P4)', () => {
  test.each(['unattributed', 'impersonation', 'failed-open'] as const)(
    '%s: ten minutes apart, they are two findings',
    async (kind) => {
      const chain = await twoBypasses(guarded(), TEN_MINUTES, kind);
      expect(open(chain)).toEqual(['CONFIRMED first', 'CONFIRMED second']);
      const [earlier, later] = [findingAt(chain, 1)!, findingAt(chain, 2)!];
      expect(later.openedMs - earlier.openedMs).toBeGreaterThanOrEqual(TEN_MINUTES);
      expect(later.reports).toMatchObject([{ objectCount: 1 }, { objectCount: 1 }]);
    },
  );

  test('seconds apart, they are one finding with two times', async () => {
    const chain = await twoBypasses(guarded(), 20_000);
    expect(open(chain)).toEqual(['CONFIRMED first,second']);
    const [a = 0, b = 0] = findingAt(chain, 1)!.objects.map(({ reportedMs }) => reportedMs);
    expect(b - a).toBeGreaterThanOrEqual(20_000);
  });

  test('everything that passes one removed webhook is one finding', async () => {
    const chain = guarded();
    for (const org of ['alpha', 'beta']) chain.run(findingBy(org));
    expect(open(await twoBypasses(chain))).toEqual(['CONFIRMED ', 'CONFIRMED first,second']);
  });

  test('each is repaired alone, and a further write of an object is no repair', async () => {
    const chain = await twoBypasses(guarded());
    await observe(chain.advance(TEN_MINUTES), [at('first', 900)]);
    expect(open(chain)).toEqual(['CONFIRMED first,first']);
    expect(findingAt(chain, 2)?.state).toBe('REPAIRED');
  });

  test('the ratification of the later one does not accept the earlier one', async () => {
    const chain = await twoBypasses(guarded());
    const findings = new ClusterFindings(chain.app, CLUSTER);
    const accepted = () => [first, second].map(({ uid }) => findings.acceptedThrough(uid));
    chain.run(findingBy('delta', { finding: 'unattributed', subject: 'a lie', objects: [second] }));
    expect(ratify(chain, 2)).toBe('EXECUTED');
    expect(accepted()).toEqual([19n, 500n]);
    expect(ratify(chain, 1)).toBe('EXECUTED');
    expect(accepted()).toEqual([500n, 500n]);
  });

  test('objects beyond a full list stay in their finding, which must be closed first', async () => {
    const chain = guarded();
    await observe(chain, many);
    await observe(chain.advance(TEN_MINUTES), [...many, second]);
    expect(open(chain).slice(1)).toEqual(['CONFIRMED second']);
    expect([2, 1, 2].map((id) => ratify(chain, id))).toEqual([
      'REFUSED GOVERNANCE_CONFIG_INVALID',
      'EXECUTED',
      'EXECUTED',
    ]);
  });

  test('a further write of an earlier object lets no vote accept what a later finding cannot list', async () => {
    const chain = guarded();
    await observe(chain, [first]);
    await observe(chain.advance(TEN_MINUTES), [...many, at('first', 900)]);
    expect(ratify(chain, 1)).toBe('EXECUTED');
    expect(new ClusterFindings(chain.app, CLUSTER).acceptedThrough(many.at(-1)?.uid)).toBe(10n);
  });

  test('observers who disagree about the end of an incident follow the first report', async () => {
    const chain = guarded();
    await observe(chain, [first]);
    const report = { finding: 'unattributed', subject: 'objects', objects: [second], sequence: 9 } as const;
    expect(chain.verdict(findingBy('gamma', { ...report, episode: 2 }))).toBe('DONE OK');
    for (const episode of [1, 3])
      expect(chain.verdict(findingBy('beta', { ...report, episode }))).toContain('LEDGER_FINDING_EPISODE');
    await observe(chain, [first, second]);
    expect(open(chain)).toEqual(['CONFIRMED first', 'CONFIRMED second']);
  });

  test('a recurring bypass fills 16 findings, and is still reported afterwards', async () => {
    const chain = guarded();
    for (let count = 1; count <= 17; count += 1) await observe(chain.advance(TEN_MINUTES), many.slice(0, count));
    expect(open(chain).slice(15)).toEqual(['CONFIRMED o15,o16']);
    const another = findingBy('delta', { finding: 'unattributed', subject: 'objects', episode: 17, objects: [second] });
    expect(chain.verdict(another)).toContain('LEDGER_FINDING_EPISODE');
  });

  test('P9: rules 7 keep one finding, without times', async () => {
    const chain = await twoBypasses(guarded(7));
    expect(findingAt(chain, 1)?.objects).toEqual(
      [first, second].map((object) => ({ ...object, by: ['alpha', 'beta'] })),
    );
    const another = findingBy('delta', {
      finding: 'unattributed',
      subject: 'objects',
      episode: 2,
      objects: [at('third', 600)],
    });
    expect(chain.verdict(another)).toContain('LEDGER_FINDING_EPISODE');
  });
});
