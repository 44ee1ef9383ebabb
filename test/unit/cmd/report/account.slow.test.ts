import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Verification } from '../../../../cmd/kubectl-chain/audit/evidence/verification.ts';
import { BASIS_TEXT, EXCEPTIONS, type RowBasis, type Row } from '../../../../cmd/kubectl-chain/audit/report/row.ts';
import { notPersisted } from '../../state-machine/test-chain.ts';
import { attested, updateRequest } from '../chain-fixtures.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited } from './quarter.ts';
import { everyEvent } from './every-event.ts';

cleanUp();

/** Exception, basis, who, what. Marks: `!` unresolved at the end; `<` from before the quarter; `+` a sum; `~` the feed has no such words. */
const TRUTH = `
break-glass   -          delta/ann            !< deployments.apps/earlier
break-glass   -          alpha/ann            -  break-glass opened
break-glass   emergency  alpha/ann            -  deployments.apps/hotfix
ticket        emergency  alpha/ann            !  deployments.apps/web
access        -          alpha/ann            -  give alpha/ann access
access        access     alpha/ann            -  deployments.apps/stuck
access        -          alpha/ann            -  was closed
no-quorum     no-quorum  beta/ann             -  pods/alone
brake         -          delta/bob            <  brake on
finding       observed   unknown              !< finding/1: unattributed
finding       -          unknown              -  finding/2: webhook
warned        warning    ci                   -  deployments.apps/warned
other-company rollback   beta/ann             -  apps.shop.example/web
other-company rollback   gamma/ann            -  carts.shop.example/web
self-approved approval   alpha/ann            -  deployments.apps/own
exempt        -          admin                +  2 exempt writes of admin
weakened      -          alpha/ann            -  change the exemptions of policy production
weakened      -          alpha/ann            -  change member beta/bob
weakened      -          alpha/ann            -  remove policy lax
weakened      -          alpha/ann            -  accept finding/2 of cluster prod
weakened      -          alpha/ann            -  2 tickets for alpha/ann
gate-open     -          unknown              ~  had seen no gate in cluster prod
gate-open     -          unknown              -  gate of cluster prod was not installed
gap           -          unknown              -  in the open zone of cluster prod
unobserved    -          node_alpha           ~  no longer recorded
unobserved    -          node_alpha           ~  recorded again
frozen-key    -          gamma/bob            -  key of gamma/bob was frozen
-             repetition delta/ann            -  apps.shop.example/web
-             approval   alpha/ann            -  apps.shop.example/web
-             baseline   helm                 -  carts.shop.example/web
-             approval   alpha/ann            -  carts.shop.example/web
-             exemption  admin                -  deployments.apps/one
-             exemption  admin                -  deployments.apps/two
-             no-policy  ci                   -  deployments.apps/web (scale)
-             observed   alpha/ann            -  k8s.io/injector
-             -          beta/ann             -  prod-web/bad
-             -          gamma/ann            -  prod-web/bad
-             -          alpha/ann            -  prod-web/typo
-             -          alpha/ann            -  UPDATE apps.shop.example prod-web/web
-             -          alpha/ann            -  accept what alpha changed without votes
-             -          alpha/ann            -  retract record
-             observed   namespace-controller -  configmaps/emptied`
  .trim()
  .split('\n')
  .map((line) => {
    const [exception = '', basis = '', author = '', marks = '', ...what] = line
      .split(/ +/)
      .map((word) => word.replace(/^-$/, ''));
    return {
      exception,
      basis,
      author: author.replace('_', ' '),
      marks,
      what: what.join(' '),
      unresolved: marks.includes('!'),
    };
  });

/** The table and the page only count ungoverned writes. */
const LISTED = TRUTH.filter(({ basis }) => basis !== 'no-policy' && basis !== 'no-quorum');

const having = (text: string): string => expect.stringContaining(text) as string;
const fieldsOf = ({ exception, basis, author, what }: (typeof TRUTH)[number]): object => ({
  exception: exception || null,
  basis,
  author,
  object: having(what),
});
const parsed = <T>(text: string): T[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as T);

const { audited, since, until } = everyEvent();
const { world } = audited;
const period = [`--since=${since}`, `--until=${until}`];
const printed = async (...words: string[]): Promise<string> => {
  const { code, out, err } = await world.run(...words);
  if (code !== 0) throw new Error(err + out);
  return out;
};
const exported = async (name: string, ...flags: string[]): Promise<string> => {
  await printed('export', ...flags, `--out=${join(world.home, name)}`);
  return join(world.home, name);
};
const folder = await exported('quarter', ...period);

describe('a quarter with every kind of event has one account', { timeout: 300_000 }, () => {
  test('as JSON', async () => {
    const { rows, summary } = await audited.report(...period);
    expect(rows).toMatchObject(TRUTH.map((one) => ({ ...fieldsOf(one), unresolved: one.unresolved })));
    // The quarter has no teams: owners.test.ts has a step-in.
    expect(EXCEPTIONS.filter((kind) => summary.exceptions[kind] === 0)).toEqual(['incomplete', 'data-loss', 'step-in']);
    // The quarter has no throwaway Pod, and no Helm release: ../evidence/grants.slow.test.ts has that.
    expect(Object.keys(summary.bases).filter((basis) => summary.bases[basis as RowBasis] === 0)).toEqual([
      'hook',
      'session',
      'helm-storage',
    ]);
    expect(summary).toMatchObject({
      changes: 17,
      incidents: 3,
      rejections: 2,
      retractions: 1,
      unresolved: { length: 3 },
    });
    expect(summary.byApproval).toMatchObject({
      ...{ 'two-people': 4, 'two-people-access': 1, 'self-approved': 1, baseline: 1, 'other-company': 2 },
      ...{ exemption: 2, warned: 1, 'emergency-ratified': 1, emergency: 1 },
    });
    expect(Object.values(summary.byApproval).reduce((sum, count) => sum + count)).toBe(summary.governed);
    expect(summary.policies.map(({ name }) => name)).toEqual(['production', 'staging', 'mutators']);
    const details = {
      earlier: { ratification: { state: 'rejected' } },
      'finding/1': { notes: expect.arrayContaining([having('configmaps/settings')]) as unknown },
      '/own': { retracted: true },
      '(scale)': { retries: { length: 3 } },
      injector: { appliedBy: 'unknown', approvers: { length: 2 } },
      'UPDATE apps': { notes: [having('overtaken')] },
      'change member': { notes: [having('gains the role emergency')] },
    };
    for (const [what, fields] of Object.entries(details))
      expect(rows.find(({ object }) => object.includes(what))).toMatchObject(fields);
  });

  test.each([
    ['table', / {3,}/, [0, 12, 7, 6]],
    ['csv', /,(?=(?:[^"]*"[^"]*")*[^"]*$)/, [0, 18, 7, 6]],
  ])('as %s', async (format, separator, columns) => {
    const lines = (await printed('report', ...period, `-o=${format}`, '--no-headers')).trimEnd().split('\n');
    const cells = lines.map((line) => [
      ...columns.map((i) => line.split(separator)[i]?.replace('<none>', '')),
      line.includes('UNRESOLVED'),
    ]);
    const rows = format === 'csv' ? TRUTH : LISTED;
    expect(cells).toEqual(rows.map((one) => [one.exception, one.basis, one.author, having(one.what), one.unresolved]));
  });

  test('as a page', async () => {
    const lines = (await printed('report', ...period, '-o=html'))
      .split('\n')
      .filter((line) => line.startsWith('<script type="application/json">['));
    expect(lines).toHaveLength(LISTED.length);
    for (const [i, { exception, basis, author, what }] of LISTED.entries())
      for (const text of [exception, BASIS_TEXT[basis as RowBasis] ?? '', author, what])
        expect(lines[i]?.toLowerCase()).toContain(text.toLowerCase());
  });

  test('as a feed, which is the same from any cursor', async () => {
    const all = (await printed('feed', `--since=${since}`)).split(/(?<=\n)/);
    const lines = parsed<Omit<Row, 'type'> & { type: string; cursor: string; retryOf: number | null }>(all.join(''));
    const told = lines.filter(({ time, retryOf }) => time <= until && retryOf === null);
    for (const one of TRUTH.filter(({ marks }) => !/[<+~]/.test(marks)))
      expect(told).toContainEqual(expect.objectContaining(fieldsOf(one)));
    // The feed also has the two writes of the control plane.
    expect(told.filter(({ basis }) => basis !== '')).toHaveLength(17 + 2);
    expect(told.filter(({ exception }) => exception === 'unobserved')).toHaveLength(2);
    for (const [i, { type, cursor, basis }] of lines.slice(0, -1).entries())
      if (['no-policy', 'repetition'].includes(basis) || (type === 'outcome' && i % 3 === 0))
        expect(await printed('feed', `--after=${cursor}`)).toBe(all.slice(i + 1).join(''));
  });

  test('offline, however far the export reaches', async () => {
    const flags = [...period, `--as-of=${until}`];
    const [{ rows }, table] = [await audited.report(...flags), await printed('report', ...flags)];
    expect(rows).toMatchObject(TRUTH.map((one) => ({ ...fieldsOf(one), unresolved: one.unresolved })));
    for (const bundle of [folder, await exported('all', '--since=2001-01-01')]) {
      const verify = ['verify', `--bundle=${bundle}`, '--offline', ...period];
      expect(parsed(await printed(...verify, '--rows')).slice(1, -1)).toEqual(rows);
      const text = await printed(...verify);
      expect(text).toContain(table);
      expect(text).toMatch(/MATCH .* 3 UNRESOLVED: .*\(rejected\).*finding\/1.* 1 only warned about/);
    }
  });
});

describe('a sender', { timeout: 300_000 }, () => {
  const verdictOn = async (edit: (copy: string) => void): Promise<Verification> => {
    const copy = `${folder}-copy`;
    rmSync(copy, { recursive: true, force: true });
    cpSync(folder, copy, { recursive: true });
    edit(copy);
    return JSON.parse(
      (await world.run('verify', `--bundle=${copy}`, '--offline', '-o=json', ...period)).out,
    ) as Verification;
  };
  const lines = readFileSync(join(folder, 'account.jsonl'), 'utf8').split(/(?<=\n)/);

  test('who omits the account, or any line of it, gets no MATCH for another one', async () => {
    const { account } = await verdictOn(() => undefined);
    expect((await verdictOn((copy) => rmSync(join(copy, 'account.jsonl')))).outcome).toBe('INCOMPLETE');
    for (const i of lines.keys()) {
      const found = await verdictOn((copy) =>
        writeFileSync(join(copy, 'account.jsonl'), lines.toSpliced(i, 1).join('')),
      );
      // Only under rules 8 does an export without this entry pass as one of 0.3.
      if (lines[i]?.includes('"guard/') === true) expect(found.outcome).toBe('TAMPERED');
      else if (found.outcome === 'MATCH') expect(found.account).toEqual(account);
    }
  });

  test('cannot hide an approver from before the period who has changed his mind since', async () => {
    const other = Audited.found();
    const { chain } = other;
    const { change } = attested(updateRequest('v1', 'v2', 'ann@alpha'));
    const proposal = chain.review(change).result.proposal!;
    chain.held(proposal).vote('beta', proposal);
    const ballot = chain.proposal(proposal).votes.find(({ org }) => org === 'beta')!.leaf;
    for (const _ of [1, 2]) chain.advance(2 * 3_600_000).block();
    const from = `--since=${new Date(chain.nowMs).toISOString()}`;
    chain.vote('gamma', proposal);
    const { leaf } = chain.advance(1_000).review(change);
    for (const org of ['beta', 'gamma']) chain.observe(org, [notPersisted(leaf)]);
    expect(chain.vote('beta', proposal, { choice: 'reject', sequence: 2 })).toBe('DONE OK');
    const times = [from, `--until=${new Date(chain.nowMs).toISOString()}`];
    chain.advance(2 * 3_600_000).block();
    const out = join(other.world.home, 'export');
    await other.world.run('export', ...times, `--out=${out}`);
    const verify = () => other.world.run('verify', `--bundle=${out}`, '--offline', '--rows', ...times);
    const row = parsed<Row>((await verify()).out).find(({ record }) => record === leaf);
    expect(row?.approvers).toMatchObject([{ member: 'beta/ann' }, { member: 'gamma/ann' }]);

    const file = join(out, 'account.jsonl');
    writeFileSync(file, readFileSync(file, 'utf8').replace(new RegExp(`^\\{"index":${ballot},.*\n`, 'm'), ''));
    expect(await verify()).toMatchObject({ code: 1, out: having(`leaf ${ballot} is missing`) });
  });

  test('cannot hide a ratification behind another state', async () => {
    const { entries, ...state } = parsed<{ entries?: { key: string }[]; leaf: number }>(lines.join('')).find(
      (one) => one.entries?.[0]?.key === 'meta',
    )!;
    const leaves = parsed<{ index?: number }>(lines.join('')).filter(({ index }) => index === state.leaf);
    const file = JSON.stringify({
      details: null,
      keys: [],
      leaves,
      policies: [],
      states: [{ entries, ...state }],
      v: 1,
    });
    const names = readdirSync(join(folder, 'approvals')).filter((name) => name.startsWith('emergency'));
    expect(
      await verdictOn((copy) => names.forEach((name) => writeFileSync(join(copy, 'approvals', name), file))),
    ).toMatchObject({
      outcome: 'TAMPERED',
      reason: having('this file does not show that'),
    });
  });
});
