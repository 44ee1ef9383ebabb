import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Row } from '../../../../cmd/kubectl-chain/audit/report/row.ts';
import { whyEnded } from '../../../../src/review/context/rejections.ts';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import type { FoundObject } from '../../../../src/modules/findings/types.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { findingBy, found, ratify, replacesOf } from '../../modules/findings/findings.ts';
import { zonedGenesis } from '../../modules/gaps/reports.ts';
import { changeOf, CLUSTER, genesisOf } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, terminalOf } from '../fake-terminal.ts';
import { everyEvent } from './every-event.ts';
import { Audited, DAY_MS, gated, MARKUP } from './quarter.ts';

cleanUp();

const having = (text: string): string => expect.stringContaining(text) as string;
const now = ({ chain }: Audited): string => new Date(chain.nowMs).toISOString();
const newest = ({ chain }: Audited): number => chain.app.liveProposals().at(-1)?.id ?? 0;
const foundRows = async (audited: Audited, ...flags: string[]): Promise<readonly Row[]> =>
  (await audited.report(...flags)).rows.filter(({ bypass }) => bypass !== undefined);

/** Two observers confirm these objects. */
function find(audited: Audited, objects: readonly FoundObject[], more: Parameters<typeof findingBy>[1] = {}): void {
  const detail = '1 object does not match any admitted record';
  const finding = { finding: 'unattributed', subject: 'objects', detail, objects, objectCount: 1, ...more } as const;
  for (const org of ['beta', 'gamma'])
    expect(audited.chain.advance(1_000).verdict(findingBy(org, finding))).toBe('DONE OK');
  audited.later(10_000);
}

function repaired(audited: Audited, name = 'web', image = 'web:fix'): FoundObject {
  const snapshot = (one: string): Hash => audited.written('prod-web', 'observer', one).change.bodyHash;
  const snapshots = { before: snapshot('web:2'), after: snapshot(image) };
  return found(name, { group: 'apps', resource: 'deployments', reason: 'other-content', snapshots });
}

function proposeRatification(audited: Audited, finding = 1): number {
  const { chain } = audited;
  chain.configure('alpha', [
    { type: 'finding-ratify', cluster: CLUSTER, finding, replaces: replacesOf(chain, finding) },
  ]);
  return newest(audited);
}

function accept(audited: Audited, finding: number): void {
  const proposal = proposeRatification(audited, finding);
  for (const org of ['alpha', 'beta', 'gamma']) audited.chain.vote(org, proposal, { reason: 'INC-5' });
  expect(audited.chain.proposal(proposal).state).toBe('EXECUTED');
}

/** The cells of `audit` on a terminal, by the name of their column. */
async function auditRows({ world }: Audited, ...flags: string[]): Promise<readonly Record<string, string>[]> {
  const written = { out: '', err: '' };
  const terminal = { ...terminalOf(world, written), isStdoutTerminal: true, columns: 1_000 };
  expect(await main(terminal, ['audit', '--limit=1000', ...flags]), written.err).toBe(0);
  const [header = '', ...lines] = written.out.trimEnd().split('\n');
  const columns = [...header.matchAll(/\S+(?: \S+)*/g)];
  return lines
    .filter((line) => !line.startsWith(' '))
    .map((line) =>
      Object.fromEntries(columns.map((one, i) => [one[0], line.slice(one.index, columns[i + 1]?.index).trim()])),
    );
}

test('audit and the report list the same changes, with the same approvers and reasons', async () => {
  const { audited } = everyEvent();
  const { chain } = audited;
  const change = changeOf('prices', { name: 'prices', user: 'ann@alpha' });
  // A refusal opens the proposal, so only its voters give a reason. One of them is outvoted.
  const proposal = chain.review(change).result.proposal!;
  chain.held(proposal).vote('beta', proposal, { choice: 'reject', reason: 'not now' });
  for (const org of ['gamma', 'delta']) chain.vote(org, proposal, { reason: 'SHOP-7' });
  expect(chain.review(change).result.decision).toBe('ADMITTED');
  find(audited, [repaired(audited, 'night')], { episode: 2 });
  accept(audited, 3);
  audited.later(10_000);

  const { rows } = await audited.report('--since=2001-01-01');
  const changes = rows.filter(({ type }) => type === 'change');
  expect(new Set(changes.map(({ basis }) => basis))).toEqual(
    new Set(
      'approval repetition rollback baseline exemption access emergency warning no-quorum no-policy observed'.split(
        ' ',
      ),
    ),
  );
  const reported = changes.map(({ object, approvers, ratification, reason }) => ({
    name: /\/([^ ]*)/.exec(object)?.[1],
    people: (ratification?.approvers ?? approvers).map(({ member }) => member),
    reason,
  }));
  const listed = (await auditRows(audited, '-A'))
    .filter((row) => !row['OBJECT']?.startsWith('proposal/'))
    .filter((row) => row['APPROVED BY'] !== '' && !/^(?:refused|not decided)/.test(row['APPROVED BY'] ?? ''))
    .map((row) => ({
      name: row['OBJECT']?.split('/').at(-1),
      people: row['APPROVED BY']?.match(/\w+\/(?:ann|bob)/g) ?? [],
      reason: row['REASON'],
    }));
  const sorted = (list: readonly object[]): string[] => list.map((one) => JSON.stringify(one)).toSorted();
  expect(sorted(listed)).toEqual(sorted(reported));
  expect(listed).toContainEqual({ name: 'night', people: ['alpha/ann', 'beta/ann', 'gamma/ann'], reason: 'INC-5' });
  expect(listed).toContainEqual({ name: 'prices', people: ['gamma/ann', 'delta/ann'], reason: 'SHOP-7' });
});

describe('a repair during an outage', () => {
  test('has a row in every format, with its ratifiers, and its content in a page that verifies', async () => {
    const audited = Audited.found();
    const { world } = audited;
    find(audited, [repaired(audited), repaired(audited, '=other', MARKUP)]);
    accept(audited, 1);
    audited.later(10_000);
    const { summary, rows } = await audited.report();
    expect(rows.find(({ object }) => object === 'deployments.apps/web')).toMatchObject({
      ...{ type: 'change', namespace: 'prod-web', operation: 'UPDATE', author: 'unknown', secondPerson: false },
      ...{
        unresolved: false,
        reason: 'INC-5',
        finding: 1,
        ratification: { state: 'ratified', approvers: { length: 3 } },
      },
    });
    expect(summary).toMatchObject({ changes: 2, governed: 2, withoutSecondPerson: { bypass: 2 } });
    expect(summary.occurrences).toContainEqual({ kind: 'finding', category: 'finding', count: 1, unresolved: 0 });
    expect((await world.run('report')).out).toContain('2 bypassing the gate and ratified');
    expect((await world.run('report', '-o=csv')).out).toMatch(
      /,deployments.apps\/web,unknown,,INC-5,.*ratified on .* by alpha\/ann, beta\/ann, gamma\/ann .*,1,,,,,\r\n/,
    );

    const flags = [`--as-of=${now(audited)}`, '-o=html', `--key=${keyFile(world, 'ann of alpha')}`];
    const page = (await world.run('report', ...flags)).out;
    expect(page.match(/class="diff".*/g)).toEqual([having('web:fix'), having('onerror')]);
    expect(page).not.toContain('<img');
    const file = join(world.home, 'report.html');
    for (const [text, verdict] of [
      [page, 'MATCH'],
      [page.replace('web:fix', 'web:3'), 'DIFFERENT'],
    ] as const) {
      writeFileSync(file, text);
      expect((await world.run('report', ...flags, `--verify=${file}`)).out).toMatch(new RegExp(`^${verdict}`));
    }

    const feed = (await world.run('feed', '--since=1h')).out.split('\n').find((line) => line.includes('"CLOSE"'));
    expect(JSON.parse(feed ?? '')).toMatchObject({
      ratification: { approvers: { length: 3 } },
      changes: [{ object: 'deployments.apps/web', reason: 'INC-5' }, {}],
    });
    const folder = join(world.home, 'export');
    await world.run('export', '--since=1h', `--out=${folder}`);
    const offline = (await world.run('verify', `--bundle=${folder}`, '--offline', '--rows')).out.trimEnd().split('\n');
    expect(offline.map((line) => JSON.parse(line) as Row).filter(({ bypass }) => bypass)).toEqual(
      await foundRows(audited),
    );
  });

  test('belongs to its namespace and period, and is unresolved there if it was ratified later', async () => {
    const audited = Audited.found();
    find(audited, [repaired(audited), found('other', { namespace: 'prod-api' })]);
    const end = now(audited);
    audited.later(DAY_MS);
    ratify(audited.chain, 1);
    audited.later(10_000);
    expect(await foundRows(audited, '-n=prod-api')).toMatchObject([{ object: 'configmaps/other' }]);
    expect(await foundRows(audited, `--since=${end}`)).toEqual([]);
    const period = ['-n=prod-web', `--until=${end}`];
    expect(await foundRows(audited, ...period)).toMatchObject([
      { unresolved: true, ratification: { state: 'ratified' } },
    ]);
    expect(await foundRows(audited, ...period, `--as-of=${end}`)).toMatchObject([
      { unresolved: true, reason: '', ratification: { state: 'not-opened' } },
    ]);
    expect((await audited.world.run('report', ...period)).out).toContain('bypassing the gate and not ratified');
  });

  test('names who could have made it only as an inference', async () => {
    const genesis = genesisOf();
    const clusters = zonedGenesis().clusters.map((cluster) => ({ ...cluster, recoveryUsers: ['ann@alpha'] }));
    const audited = new Audited(...gated({ ...genesis, clusters }));
    find(audited, [found('fix')]);
    const [row] = await foundRows(audited);
    expect(row?.author).toBe('unknown');
    expect(row?.notes).toContainEqual(having('can only be inferred: only alpha/ann had the right to repair'));
  });

  test('keeps its row when voters reject it, and when it is undone', async () => {
    const audited = Audited.found();
    find(audited, [repaired(audited)]);
    const proposal = proposeRatification(audited);
    audited.later(10_000);
    expect(await foundRows(audited)).toMatchObject([{ ratification: { state: 'pending', proposal } }]);
    for (const org of ['beta', 'gamma']) audited.chain.vote(org, proposal, { choice: 'reject' });
    audited.later(10_000);
    expect(await foundRows(audited)).toMatchObject([{ unresolved: true, ratification: { state: 'rejected' } }]);
    find(audited, [], { holds: false, sequence: 2, objectCount: 0 });
    expect(await foundRows(audited)).toMatchObject([
      { unresolved: false, bypass: { state: 'repaired' }, ratification: { state: 'rejected' } },
    ]);
    expect(await auditRows(audited, '-n=prod-web')).toMatchObject([
      { 'APPROVED BY': `nobody; rejected (proposal/${proposal}); resolved since` },
    ]);
  });

  test('keeps its row when its content is erased or gone', async () => {
    const audited = Audited.found();
    const objects = [repaired(audited), repaired(audited, 'api', 'api:fix')];
    find(audited, objects);
    const [erased, expired] = objects.map(({ snapshots }) => snapshots?.after) as [Hash, Hash];
    expect(decide(audited.chain, [{ type: 'tombstone', body: erased, replaces: null }])).toBe('EXECUTED');
    audited.node.bodies.delete(expired);
    audited.later(10_000);
    expect(await foundRows(audited)).toMatchObject([{ erased: true }, { erased: false }]);
    const { out, err } = await audited.world.run(
      'report',
      '-o=html',
      `--key=${keyFile(audited.world, 'ann of alpha')}`,
    );
    expect(out).not.toContain(':fix');
    expect(err).toContain('no node provided the content of 1 change');
  });
});

describe('each object counts once', () => {
  test('however often it was written, and whichever findings name it', async () => {
    const audited = Audited.found();
    find(audited, [found('a')]);
    find(audited, [found('a', { resourceVersion: '8', reason: 'deleted' }), found('b')], { sequence: 2 });
    find(audited, [found('b', { reason: 'failed-open' })], {
      finding: 'failed-open',
      subject: 'hook-0',
      detail: 'passed',
    });
    ratify(audited.chain, 1);
    audited.later(10_000);
    const { summary, rows } = await audited.report();
    expect(summary.changes).toBe(2);
    expect(await foundRows(audited)).toMatchObject([
      { type: 'change', object: 'configmaps/a', operation: 'DELETE', notes: { 0: having('(2 writes)') } },
      { type: 'change', object: 'configmaps/b' },
      { type: 'event', object: 'configmaps/b', notes: { 1: having('the same change as in finding/1') } },
    ]);
    const finding = rows.find(({ object }) => object.startsWith('finding/1'));
    expect(finding?.reason).toBe('2 objects do not match any admitted record');
    expect(finding?.notes.filter((note) => note.startsWith('configmaps/'))).toHaveLength(2);
    expect(rows.find(({ type }) => type === 'configuration')?.notes).toContain(
      'it accepts 2 objects that bypassed the log',
    );
  });

  test('also beyond those that the state lists', async () => {
    const audited = Audited.found();
    for (const sequence of [1, 2])
      find(
        audited,
        Array.from({ length: 30 }, (_, i) => found(`map-${sequence}-${i}`)),
        { sequence, objectCount: 30 * sequence },
      );
    expect(await foundRows(audited)).toHaveLength(60);
    expect(await auditRows(audited, '-n=prod-web')).toHaveLength(60);
  });
});

test('an outvoted ballot is no rejection, in the report or in the review of a break-glass', async () => {
  const audited = Audited.found();
  const { chain, world } = audited;
  const { change } = audited.written('prod-web');
  chain.propose('alpha', [change]);
  chain.held(1).vote('beta', 1, { choice: 'reject', reason: 'not now' });
  for (const org of ['gamma', 'delta']) chain.vote(org, 1);
  expect(chain.review(change).result.decision).toBe('ADMITTED');
  const ratification = audited.breakGlass('INC-7');
  audited.later(10_000);
  for (const words of [['report'], ['show', `proposal/${ratification}`, `--key=${keyFile(world, 'ann of beta')}`]]) {
    const { out, err } = await world.run(...words);
    const text = (out + err).replaceAll(/\s+/g, ' ');
    expect(text).toContain(
      'beta/ann had voted against a change of this object in proposal/1, without stopping it: "not now"',
    );
    expect(text).not.toContain('rejected');
  }
});

test('an approval that its proposer withdraws is not called rejected for an outvoted ballot', () => {
  const audited = Audited.found();
  const { chain } = audited;
  chain.propose('alpha', [audited.written('prod-web').change]);
  chain.held(1).vote('beta', 1, { choice: 'reject' });
  for (const org of ['gamma', 'delta']) chain.vote(org, 1);
  expect(chain.withdraw('alpha', 1)).toBe('DONE OK');
  expect(whyEnded(chain.proposal(1))).not.toContain('rejected');
});

test('P9: a table of 0.5.0 with a finding is not called forged', async () => {
  const audited = Audited.found();
  find(audited, [found('fix')]);
  const file = join(audited.world.home, 'report.txt');
  const firstLines = ['0 governed changes: 0 with a second person', 'exceptions: 1 finding (1 unresolved)'];
  writeFileSync(
    file,
    `${firstLines.join('\n')}\nchanges that bypassed the log are not counted above: see the findings\n`,
  );
  const { out } = await audited.world.run('report', `--as-of=${now(audited)}`, `--verify=${file}`);
  expect(out).toMatch(/^UNPROVEN: .*0\.6\.0 or earlier/);
});

test('P9: a CSV of 0.5.0 still matches, and is not called forged if it lacks the row of a repair', async () => {
  const audited = Audited.found();
  const { world } = audited;
  const file = join(world.home, 'report.csv');
  const verdict = async (edit = (text: string) => text): Promise<string> => {
    const flags = [`--as-of=${now(audited)}`, '-o=csv'];
    const lines = (await world.run('report', ...flags)).out
      .split('\r\n')
      .filter((line) => !line.includes('configmaps/fix,'));
    const earlier = lines.map((line) =>
      line
        .split(/,(?=(?:[^"]*"[^"]*")*[^"]*$)/)
        .slice(0, 23)
        .join(','),
    );
    writeFileSync(file, edit(earlier.join('\r\n')));
    return (await world.run('report', ...flags, `--verify=${file}`)).out;
  };
  audited.approved();
  expect(await verdict()).toMatch(/^MATCH/);
  expect(await verdict((text) => text.replace('beta/bob', 'beta/eve'))).toMatch(/^DIFFERENT/);
  find(audited, [found('fix')]);
  expect(await verdict()).toMatch(/^UNPROVEN: .*0\.5\.0/);
});
