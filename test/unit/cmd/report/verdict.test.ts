import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Verification } from '../../../../cmd/kubectl-chain/audit/evidence/verification.ts';
import { verdictText } from '../../../../cmd/kubectl-chain/audit/report/verdict.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { findingBy, found, ratify } from '../../modules/findings/findings.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Outages, specFor } from './outages.ts';

cleanUp();
const REPAIRERS = ['bob@delta'];
const REPAIR = { finding: 'unattributed', subject: 'objects' } as const;
const BINDING = found('admin', { group: 'rbac.authorization.k8s.io', resource: 'rolebindings' });
const now = ({ chain }: Outages): string => new Date(chain.nowMs).toISOString();

/** The flags for the time in which `body` runs. */
function during(cluster: Outages, body: () => unknown): string[] {
  const since = now(cluster);
  body();
  const until = now(cluster);
  cluster.later(1_000);
  return [`--since=${since}`, `--until=${until}`];
}

const verdictOn = async (cluster: Outages, flags: readonly string[], where = '-n=prod-web'): Promise<string> =>
  verdictText((await cluster.report(...flags, where)).summary.verdict);

function restart(cluster: Outages): void {
  cluster.outage();
  cluster.compare();
}

function night(cluster: Outages, object = found('fix')): void {
  cluster.outage();
  cluster.find(object);
  cluster.compare();
}

describe('an ordinary quarter', () => {
  test('is green in the terminal, the page, JSON and an export, and lists its restart and its ratified night', async () => {
    const cluster = new Outages(REPAIRERS);
    const flags = during(cluster, () => {
      restart(cluster);
      cluster.later(600_000);
      night(cluster);
      expect(ratify(cluster.chain, 1)).toBe('EXECUTED');
    });
    const { world } = cluster;
    const { summary, rows } = await cluster.report(...flags);
    expect(verdictText(summary.verdict)).toMatch(
      /^The controls held .*\(green\).*ran an exec.*would not show.*without a record/,
    );
    expect(rows.filter(({ exception }) => exception === 'gap').map(({ effect }) => effect?.why)).toEqual([
      expect.stringMatching(/repairs by bob@delta.*no difference/),
      expect.stringContaining('only finding/1, which was ratified'),
    ]);
    const table = await world.run('report', ...flags);
    expect(summary.byApproval['repair-ratified']).toBe(1);
    expect(table.out).toContain('Exceptions: 1 finding (handled), 2 gaps in the records (harmless)');
    expect(table.out).toContain(`${summary.verdict.title} (green).`);
    for (const note of summary.verdict.notes) expect(table.err).toContain(note);
    expect((await world.run('report', ...flags, '-o=html')).out).toMatch(/verdict green.*<h1>The controls held/);
    expect((await world.run('report', ...flags, '-o=csv')).out).toContain('"harmless: the gate stayed closed');
    const folder = mkdtempSync(join(world.home, 'export-'));
    await world.run('export', ...flags, `--out=${folder}`);
    const { out } = await world.run('verify', `--bundle=${folder}`, '--offline', '-o=json', ...flags);
    expect((JSON.parse(out) as Verification).account?.verdict).toEqual(summary.verdict);
  });

  test('does not call the recovery set closed, although a policy for all namespaces reaches it', async () => {
    const cluster = new Outages();
    decide(cluster.chain, [{ type: 'policy-put', name: 'all', spec: specFor('*'), replaces: null }]);
    cluster.confirmGate();
    const flags = during(cluster, () => restart(cluster));
    const whyIn = async (where: string): Promise<string | undefined> =>
      (await cluster.report(...flags, where)).rows.find(({ exception }) => exception === 'gap')?.effect?.why;
    expect(await whyIn('-A')).toContain('govern here, except for the recovery set;');
    expect(await whyIn('-n=prod-web')).toContain('govern here;');
  });

  test.each([11, 12])(
    'calls a gap harmless only if observers had to look for deleted objects: rules %i',
    async (appVersion) => {
      const cluster = new Outages([], { appVersion });
      const { summary, rows } = await cluster.report(...during(cluster, () => restart(cluster)));
      const why = rows.find(({ exception }) => exception === 'gap')?.effect?.why;
      expect(summary.verdict.level).toBe(appVersion === 12 ? 'green' : 'amber');
      expect(why?.includes('looked for deleted ones, and found no difference')).toBe(appVersion === 12);
      expect(verdictText(summary.verdict).includes('does not show that observers looked')).toBe(appVersion === 11);
    },
  );

  test('may begin in an outage', async () => {
    const cluster = new Outages();
    const since = new Date(cluster.chain.nowMs + 30_000).toISOString();
    const [, until = ''] = during(cluster, () => restart(cluster));
    expect(await verdictOn(cluster, [`--since=${since}`, until])).toContain('(green)');
  });

  test('may have a restart between an approved change and the report on it', async () => {
    const cluster = new Outages();
    const flags = during(cluster, () => {
      cluster.approved(null);
      restart(cluster);
      cluster.later(600_000);
    });
    const { summary } = await cluster.report(...flags);
    expect([summary.exceptions.unobserved, summary.verdict.level]).toEqual([1, 'green']);
  });
});

describe('a gap counts against a report', () => {
  test('until enough observers have compared the cluster after it, and a later comparison does not change the period', async () => {
    const cluster = new Outages();
    const flags = during(cluster, () => {
      cluster.compare();
      cluster.outage();
      cluster.compare(['beta']);
    });
    cluster.compare();
    expect(await verdictOn(cluster, flags)).toMatch(/\(amber\).*had not yet compared/);
    expect(await verdictOn(cluster, flags.slice(0, 1))).toContain('(green)');
  });

  test('if the comparison came over an hour later, and then explains no finding', async () => {
    const cluster = new Outages(REPAIRERS);
    const flags = during(cluster, () => {
      cluster.outage();
      cluster.later(3_600_000);
      cluster.find(found('fix'));
      cluster.compare();
      expect(ratify(cluster.chain, 1)).toBe('EXECUTED');
    });
    const { verdict } = (await cluster.report(...flags)).summary;
    expect(verdict).toMatchObject({ level: 'amber', causes: [{ kind: 'finding' }, { kind: 'gap' }] });
    expect(verdictText(verdict)).toContain('within an hour');
  });

  test('if its repair was undone without a vote', async () => {
    const cluster = new Outages(REPAIRERS);
    const flags = during(cluster, () => {
      night(cluster);
      for (const org of ['beta', 'gamma']) cluster.chain.run(findingBy(org, { ...REPAIR, sequence: 2, holds: false }));
    });
    expect(await verdictOn(cluster, flags)).toMatch(/\(amber\).*undone, but never ratified/);
  });

  const fifty = Array.from({ length: 50 }, (_, i) => found(`fix-${i}`));
  test.each([
    ['names a forbidden write after fifty repairs', [fifty, [BINDING]], 51, /\(amber\).*the gate had to refuse/],
    ['counts more objects than it names', [fifty], 51, /\(amber\).*known by name/],
    ['names no object', [[]], 0, /\(amber\).*known by name/],
    ['names 51 repairs: then it does not', [fifty, [found('last')]], 51, /\(green\)/],
  ])('if its finding %s', async (_, reports, objectCount, verdict) => {
    const cluster = new Outages(REPAIRERS);
    const flags = during(cluster, () => {
      cluster.outage();
      for (const [i, objects] of reports.entries())
        for (const org of ['beta', 'gamma'])
          cluster.chain.run(findingBy(org, { ...REPAIR, sequence: i + 1, objects, objectCount }));
      cluster.compare();
      expect(ratify(cluster.chain, 1)).toBe('EXECUTED');
    });
    expect(await verdictOn(cluster, flags)).toMatch(verdict);
  });

  test('while it lasts', async () => {
    const cluster = new Outages();
    const flags = during(cluster, () => {
      cluster.canaries([['unproven', cluster.chain.nowMs]]);
      cluster.compare();
    });
    expect(await verdictOn(cluster, flags)).toMatch(/\(red\).*had not ended/);
  });

  test('on a namespace that the gate of that time did not close, whatever was installed later', async () => {
    const cluster = new Outages();
    decide(cluster.chain, [{ type: 'policy-put', name: 'bank', spec: specFor('bank'), replaces: null }]);
    cluster.later(60_000);
    const flags = during(cluster, () => restart(cluster));
    cluster.confirmGate();
    for (const where of ['-n=bank', '-A'])
      expect(await verdictOn(cluster, flags, where)).toMatch(/\(amber\).*not confirmed to fail closed/);
    expect(await verdictOn(cluster, flags)).toContain('(green)');
  });

  test('if the gate was installed again meanwhile, even after a vote has accepted that', async () => {
    const cluster = new Outages();
    const coverage = { sinceMs: cluster.chain.nowMs, compared: 0 };
    const flags = during(cluster, () => {
      cluster.outage();
      for (const org of ['beta', 'gamma'])
        cluster.chain.run(findingBy(org, { finding: 'unasked', subject: 'gate', coverage }));
      cluster.compare();
      expect(ratify(cluster.chain, 1)).toBe('EXECUTED');
    });
    expect(await verdictOn(cluster, flags)).toMatch(/\(amber\).*gate was removed, changed or not asked \(finding\/1\)/);
  });

  test('while its repair is not ratified', async () => {
    const cluster = new Outages(REPAIRERS);
    const flags = during(cluster, () => night(cluster));
    ratify(cluster.chain, 1);
    expect(await verdictOn(cluster, flags)).toMatch(/\(red\).*neither ratified nor undone/);
  });

  test.each([
    ['nobody may repair', [], found('fix')],
    ['no repair may do that', REPAIRERS, BINDING],
  ])('if something changed in it although %s', async (_, repairers, object) => {
    const cluster = new Outages(repairers);
    const flags = during(cluster, () => {
      night(cluster, object);
      expect(ratify(cluster.chain, 1)).toBe('EXECUTED');
    });
    expect(await verdictOn(cluster, flags)).toMatch(/\(amber\).*the gate had to refuse/);
  });
});

test('a ratified bypass that no outage explains is amber', async () => {
  const cluster = new Outages(REPAIRERS);
  const flags = during(cluster, () => {
    restart(cluster);
    cluster.later(600_000);
    cluster.find(found('fix'));
    expect(ratify(cluster.chain, 1)).toBe('EXECUTED');
  });
  const { verdict } = (await cluster.report(...flags)).summary;
  expect(verdict).toMatchObject({ level: 'amber', causes: [{ kind: 'finding' }] });
});

test.each(['dev', 'staging'])('the report on %s says what it lacks, and that no control applied', async (namespace) => {
  const cluster = new Outages();
  cluster.change(namespace);
  cluster.later(1_000);
  const flags = during(cluster, () => cluster.outage());
  const text = await verdictOn(cluster, flags, `-n=${namespace}`);
  expect(text).toMatch(
    /^Approvals were not always enforced[^.]*\. During an outage, writes that need no votes may have gone through/,
  );
});

test('a report on a period that began a moment ago waits until some of it is proven', async () => {
  const cluster = new Outages();
  cluster.chain.advance(60_000);
  const since = `--since=${now(cluster)}`;
  cluster.chain.advance(2_000);
  cluster.world.onSleep = () => void cluster.chain.advance(5_000);
  expect(await verdictOn(cluster, [since])).toContain('(green)');
});
