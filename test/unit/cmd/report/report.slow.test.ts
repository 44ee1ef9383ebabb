import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { SpoolGap } from '../../../../src/modules/admission/types.ts';
import type { Hash, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { CLUSTER, notPersisted } from '../../state-machine/test-chain.ts';
import { FakeTransport, tampering } from '../../client/fake-node.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { fix, ticketed, use } from '../../modules/emergency/tickets.ts';
import { cleanUp, keyFile, type Ran } from '../fake-terminal.ts';
import { Audited, DAY_MS, ENDPOINT, eventfulPeriod, MARKUP } from './quarter.ts';

cleanUp();
const iso = (ms: number): string => new Date(ms).toISOString();

describe('a change', () => {
  test('has its author, approvers with times, reason, policy, user and result, also after its proposal is retired', async () => {
    const audited = Audited.found();
    const { record, proposal } = audited.approved();
    const [bob, ann] = audited.chain.proposal(proposal).votes.map(({ atMs }) => iso(atMs));
    const { rows, code } = await audited.report();
    expect([code, rows]).toMatchObject([
      0,
      [
        {
          ...{ record, object: 'deployments.apps/web', author: 'alpha/ann', reason: 'why', appliedBy: 'ci' },
          ...{ policies: ['production'], stored: 'yes' },
          approvers: [
            { member: 'beta/bob', time: bob },
            { member: 'gamma/ann', time: ann },
          ],
        },
      ],
    ]);
    audited.later(DAY_MS);
    expect(audited.chain.app.proposal(proposal)).toBeUndefined();
    expect((await audited.report()).rows).toEqual(rows);

    const hides = tampering('/v1/archive', (json: object) => ({ ...json, items: [] }));
    audited.world.transport = new FakeTransport().add(ENDPOINT, audited.node, hides);
    expect(await audited.report()).toMatchObject({
      code: 2,
      summary: { provenComplete: false },
      rows: [{ exception: 'incomplete' }, { record, approvers: [] }],
    });
  });

  test('that was not stored says so, and keeps the approver who has changed his mind since', async () => {
    const audited = Audited.found();
    const { proposal } = audited.approved(notPersisted);
    expect(audited.chain.vote('beta', proposal, { member: 'bob', choice: 'reject', sequence: 2 })).toBe('DONE OK');
    expect((await audited.report()).rows).toMatchObject([
      { stored: 'no', approvers: [{ member: 'beta/bob' }, { member: 'gamma/ann' }] },
      { operation: 'REJECT', author: 'beta/bob' },
    ]);
  });

  test('is not called lost because one observer says so', async () => {
    const audited = Audited.found();
    audited.chain.observe('beta', [notPersisted(audited.change('dev'))]);
    expect((await audited.report()).rows).toMatchObject([{ stored: 'unknown' }]);
  });

  test('whose content was erased stays, without a diff, even if a node still has it', async () => {
    const audited = Audited.found();
    const { bodyHash } = audited.approved();
    const page = async (): Promise<string> =>
      (await audited.world.run('report', '-o=html', '--key', keyFile(audited.world, 'ann of beta'))).out;
    expect(await page()).toContain('web:2');
    decide(audited.chain, [{ type: 'tombstone', body: bodyHash as Hash, replaces: null }]);
    expect((await audited.report()).rows).toMatchObject([{ exception: 'weakened' }, { erased: true }]);
    expect(await page()).not.toContain('web:2');
  });

  test('with a ticket is one row, also if the second node records it days later', async () => {
    const audited = new Audited(ticketed());
    const { chain } = audited;
    const ticket = use(chain);
    for (const node of ['alpha', 'gamma'] as ValidatorId[]) {
      chain.run({ kind: 'mutation', node, attestation: { ...fix(), admissionUid: 'review' }, ticket });
      audited.later(2 * DAY_MS);
    }
    expect((await audited.report()).rows.filter(({ type }) => type === 'change')).toMatchObject([
      { exception: 'ticket', reason: 'ticket 1.1', ratification: { state: 'overdue' } },
    ]);
    const changesIn = async (period: string): Promise<number> => (await audited.report(period)).summary.changes;
    expect([await changesIn('--until=3d'), await changesIn('--since=3d')]).toEqual([1, 0]);
  });

  test('under break-glass has its incident while that is open, and later the rejection', async () => {
    const audited = Audited.found();
    audited.breakGlass('INC-1', 2);
    const change = async (): Promise<unknown> => (await audited.report()).rows[1];
    expect(await change()).toMatchObject({ reason: 'INC-1', ratification: { state: 'not-opened' } });
    audited.chain.run({ kind: 'breakglass', org: 'alpha' as OrgId, member: 'ann', nonce: 'end', open: null });
    for (const org of ['beta', 'gamma']) audited.chain.vote(org, 1, { choice: 'reject' });
    expect(await change()).toMatchObject({ reason: 'INC-1', ratification: { state: 'rejected', proposal: 1 } });
  });
});

describe('the period', () => {
  test('includes both of its ends and nothing else, in one namespace or in all', async () => {
    const audited = Audited.found();
    const made = ['a', 'b', 'a', 'b'].map((namespace) => [audited.change(namespace), audited.chain.nowMs] as const);
    const period = ['--since', iso(made[1]![1]), '--until', iso(made[2]![1])];
    const records = async (flag: string): Promise<unknown> =>
      (await audited.report(...period, flag)).rows.map(({ record }) => record);
    expect(await records('-A')).toEqual([made[1]![0], made[2]![0]]);
    expect(await records('-n=a')).toEqual([made[2]![0]]);
  });

  test('is not complete for a namespace that the log had never seen, unlike for a quiet one', async () => {
    const audited = Audited.found();
    audited.change('shop');
    audited.later(DAY_MS);
    for (const quiet of ['-n=shop', '-n=staging'])
      expect(await audited.report(quiet, '--since=1h')).toMatchObject({ code: 0, rows: [] });
    const { code, summary, out, err } = await audited.report('-n=shopp');
    expect([code, summary.provenComplete, err]).toEqual([
      2,
      false,
      expect.stringContaining('never seen a namespace shopp'),
    ]);
    audited.change('shopp');
    expect((await audited.report('-n=shopp', `--as-of=${summary.asOf}`)).out).toBe(out);
  });

  test('is not complete beyond the last block unless a quorum confirms that there is no other', async () => {
    const audited = Audited.found();
    audited.change('dev');
    const until = `--until=${iso(audited.chain.nowMs + 60_000)}`;
    audited.chain.advance(DAY_MS);
    expect(await audited.report(until)).toMatchObject({ code: 0, summary: { provenComplete: true } });
    audited.node.cosignedAgo.set('alpha', 86_400).set('beta', 86_400);
    const stale = await audited.report(until);
    expect(stale).toMatchObject({ code: 2, rows: [{ exception: 'incomplete' }, { type: 'change' }] });
    expect(stale.err).toContain('NOT PROVEN COMPLETE');
  });

  test('shows a time in which all observers said that they did not see the cluster', async () => {
    const audited = Audited.found();
    const { chain } = audited;
    const says = (node: string, sequence: number, sees: boolean): number => {
      chain
        .advance(60_000)
        .run({ kind: 'observation', node: node as ValidatorId, cluster: CLUSTER, sequence, results: [], sees });
      return chain.nowMs;
    };
    says('beta', 1, true);
    says('gamma', 1, true);
    says('beta', 2, false);
    const blindMs = says('gamma', 2, false);
    says('beta', 3, true);
    expect((await audited.report()).rows).toMatchObject([{ exception: 'unobserved', time: iso(blindMs) }]);
  });

  test('P4 without a release, shows how long enough observers were blind, and expects no heartbeats afterwards', async () => {
    const audited = Audited.found();
    const { chain } = audited;
    const say = (sees: boolean, ...nodes: readonly string[]): number => {
      chain.advance(DAY_MS);
      for (const node of nodes) {
        const sequence = chain.app.observationSequence(CLUSTER, node) + 1;
        chain.run({ kind: 'observation', node: node as ValidatorId, cluster: CLUSTER, sequence, results: [], sees });
      }
      return chain.nowMs;
    };
    say(false, 'beta');
    say(true, 'beta');
    const blindMs = say(false, 'beta', 'gamma');
    say(true, 'beta', 'gamma');
    audited.later(DAY_MS);
    expect((await audited.report()).rows).toMatchObject([{ exception: 'unobserved', time: iso(blindMs) }]);
  });

  test('shows a gap in the records of the control plane by when it was, not by when it was recorded', async () => {
    const audited = Audited.found();
    const { chain } = audited;
    const startMs = chain.nowMs;
    const day = (n: number): number => startMs + n * DAY_MS;
    const { keyId } = audited.written('dev').change;
    const record = (spool: string, ...entries: SpoolGap[]): void => {
      const place = { spool: spool.repeat(32), first: 0, previous: '' } as const;
      chain.run({ kind: 'spooled-record', node: 'alpha' as ValidatorId, cluster: CLUSTER, keyId, ...place, entries });
    };
    const gapsOn = async (n: number): Promise<readonly string[]> =>
      (await audited.report(`--since=${iso(day(n))}`, `--until=${iso(day(n) + 60_000)}`)).rows.map(({ time }) => time);
    audited.later(5 * DAY_MS);
    record('a', { gap: 'open', atMs: day(1), count: 0 }, { gap: 'closed', atMs: day(3), count: 7 });
    audited.later(2 * DAY_MS);
    record('b', { gap: 'open', atMs: day(6), count: 0 });
    audited.later(3 * DAY_MS);
    for (const n of [1, 2]) expect(await gapsOn(n)).toEqual([iso(day(1)), iso(day(3))]);
    expect(await gapsOn(5)).toEqual([]);
    expect(await gapsOn(8)).toEqual([iso(day(6))]);
    record('c', { gap: 'closed', atMs: day(9), count: null });
    expect(await gapsOn(8)).toEqual([iso(day(6)), iso(day(9))]);
  });

  test('shows the vote for the store as a weakening', async () => {
    const audited = Audited.found({ hooks: 2 });
    expect(decide(audited.chain, [{ type: 'store-put', cluster: CLUSTER }])).toBe('EXECUTED');
    expect((await audited.report()).rows).toMatchObject([
      { exception: 'weakened', notes: expect.arrayContaining([expect.stringContaining('can read all Secrets')]) },
    ]);
  });

  test.each([
    ['--since=2026', 'ambiguous'],
    ['--until=2025-02-30', 'does not exist'],
    ['--since=2099-01-01', 'in the future'],
    ['--as-of=2099-01-01', 'prove the log only up to'],
    ['-n=prod-*', 'patterns and lists are not supported'],
    ['--cluster-name=prd', 'not registered'],
    ['-o=json', 'use table, csv, html or jsonl'],
    ['--max-diffs=all', 'whole number'],
    ['--verify=report.html', '--as-of'],
  ])('%s is an error', async (flag, message) => {
    const { code, out, err } = await Audited.found().world.run('report', flag);
    expect([code, out, err]).toEqual([1, '', expect.stringContaining(message)]);
  });
});

describe('a period with exceptions', () => {
  const audited = eventfulPeriod();
  const { world } = audited;

  test('has them first, and each change once', async () => {
    const { rows, summary } = await audited.report();
    expect(rows.slice(0, 11)).toMatchObject([
      { exception: 'break-glass', type: 'event' },
      {
        exception: 'break-glass',
        reason: 'INC-4711: checkout is down',
        policies: ['production'],
        ratification: { state: 'ratified' },
      },
      { exception: 'break-glass', type: 'event' },
      { exception: 'break-glass', reason: MARKUP, ratification: { state: 'pending' } },
      { exception: 'brake', author: 'delta/bob' },
      {
        exception: 'finding',
        notes: ['still open', 'confirmed by enough observers', expect.stringContaining('settings')],
      },
      { exception: 'finding', type: 'change', object: 'configmaps/settings', unresolved: true },
      { exception: 'warned', policies: ['staging'], author: 'beta/ann', appliedBy: 'ann@beta' },
      { exception: 'weakened', object: 'change policy production', notes: ['2 approvals -> 1'] },
      { exception: 'unobserved', notes: [expect.stringContaining('1 approved change')] },
      { exception: null },
    ]);
    const admitted = audited.chain.blocks.flatMap(({ txs }) =>
      txs.filter(({ result }) => result.decision === 'ADMITTED'),
    );
    const listed = rows.flatMap(({ type, record, bypass }) => (type === 'change' && !bypass ? [record ?? 0] : []));
    expect(listed.toSorted((a, b) => a - b)).toEqual(admitted.map(({ leaf }) => leaf));
    expect(summary).toMatchObject({ changes: admitted.length + 1, approved: 5, exceptional: 4, provenComplete: true });
  });

  test('still has a finding that was opened before it', async () => {
    expect((await audited.report('--since=2d')).summary.exceptions).toMatchObject({
      finding: 1,
      brake: 0,
      weakened: 0,
    });
  });

  test('as CSV has a byte order mark, and no cell that a spreadsheet would run', async () => {
    const { out } = await world.run('report', '-o=csv');
    expect(out).toMatch(/^\uFEFFException,Time \(UTC\),.*\r\n/);
    expect(out).toContain(`,"'=HYPERLINK(""https://x.example"");'+1",`);
    expect(out).toContain(`"${MARKUP.replaceAll('"', '""')}"`);
  });

  test('as a table with --all has a line for each row, after its headline', async () => {
    const [headline, table = ''] = (await world.run('report', '--all')).out.trimEnd().split('\n\n');
    const lines = table.split('\n');
    expect(headline).toMatch(/\n- 1 break-glass incident \(unresolved\)[^]*\n- 1 finding \(unresolved\)/);
    expect(lines).toHaveLength(1 + (await audited.report('--since=30d')).rows.length);
    expect(lines[2]).toMatch(/^break-glass .* alpha\/ann .* INC-4711: checkout is down; ratified on /);
  });
});

describe('the command on the page', async () => {
  const audited = eventfulPeriod();
  const { world, chain } = audited;
  const key = ['--key', keyFile(world, 'eve of beta')];
  const file = join(world.home, 'report.html');
  const { out: page } = await world.run('report', '--since=11d', '-o=html', ...key);
  const csv = await world.run('report', '-n=prod-web', '-o=csv');
  const verify = (content: string, ...more: string[]): Promise<Ran> => {
    writeFileSync(file, content);
    const words = /<pre id="command">kubectl chain (.*) report.html</.exec(page)?.[1] ?? '';
    return world.run(...words.split(' '), file, ...more);
  };
  // What happens afterwards must not make an honest page look false.
  const ratification = chain.app.liveProposals().at(-1)?.id ?? 0;
  for (const org of ['beta', 'gamma', 'delta']) chain.advance(60_000).vote(org, ratification);
  audited.change('dev');
  audited.later(DAY_MS);

  test('accepts the page, but only if it could check its diffs', async () => {
    expect(await verify(page, ...key)).toMatchObject({
      code: 0,
      out: expect.stringMatching(/^MATCH/) as string,
      err: '',
    });
    for (const content of [page, page.replace('web:9', 'web:99')])
      expect(await verify(content)).toMatchObject({
        code: 2,
        out: expect.stringMatching(/^UNPROVEN: \d+ diffs .* use --key/) as string,
      });
    expect((await verify(page.replaceAll(/^.*class="diff".*\n/gm, ''))).code).toBe(0);
  });

  test('P9 does not call the page of another release false, and names the release that verifies it', async () => {
    const { code, out } = await verify(page.replace(/(?<="kubectl-chain )[^"]+/, '0.2.0'), ...key);
    expect([code, out]).toEqual([2, expect.stringMatching(/^UNPROVEN: nothing was checked.*kubectl chain 0\.2\.0/)]);
  });

  test.each([
    ['a missing row', /<script type="application\/json">\["[^"]* warned".*\n.*\n/, ''],
    ['another approver', /beta\/bob \(/, 'delta/bob ('],
    ['another exception', /not ratified yet/, 'ratified'],
    ['another diff', /web:9/, 'web:99'],
    ['markup in the line of a diff', /(class="diff">.*)\n/, '$1</div><h1>No exceptions</h1>\n'],
    ['another script', /PAGE_ROWS = 100/, 'PAGE_ROWS = 1'],
    ['an addition', /$/, '<p>Signed off</p>\n'],
    ['a cut end', /<\/body><\/html>\n$/, ''],
  ])('refuses %s', async (_, from, to) => {
    expect(page).toMatch(from);
    expect(await verify(page.replace(from, to), ...key)).toMatchObject({
      code: 1,
      out: expect.stringMatching(/^DIFFERENT/) as string,
    });
  });

  test('has two more for a reader without a node, which prove who approved', async () => {
    const lines = /<pre>(kubectl chain export .*)\n(.*)<\/pre>/.exec(page)?.slice(1) ?? [];
    const folder = join(world.home, 'evidence');
    const ran: Ran[] = [];
    for (const line of lines)
      ran.push(
        await world.run(
          ...line
            .split(' ')
            .slice(2)
            .map((word) => (word === 'evidence' ? folder : word)),
        ),
      );
    expect(ran).toMatchObject([{ code: 0 }, { code: 0, out: expect.stringContaining('beta/bob') as string }]);
  });

  test('is also printed for a CSV file, and names a file that does not exist', async () => {
    const words = (/to verify it: kubectl chain (.*) FILE/.exec(csv.err)?.[1] ?? '').split(' ');
    writeFileSync(file, csv.out);
    expect((await world.run(...words, file)).out).toMatch(/^MATCH/);
    expect((await world.run(...words, `${file}.gone`)).err).toContain('it does not exist');
  });
});
