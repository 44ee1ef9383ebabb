import { describe, expect, test } from 'vitest';
import { Report } from '../../../../cmd/kubectl-chain/audit/report/collect.ts';
import { Progress } from '../../../../cmd/kubectl-chain/audit/report/progress.ts';
import { ALL_CHANGES, type Scope } from '../../../../cmd/kubectl-chain/audit/report/scope.ts';
import { NodeSource } from '../../../../cmd/kubectl-chain/audit/report/source/node-source.ts';
import { memoryLastSeen } from '../../../../src/client/last-seen.ts';
import { ChainReader } from '../../../../src/client/reader.ts';
import { upgradeMark } from '../../../../src/ledger/app-version.ts';
import type { CertifiedHead } from '../../../../src/ledger/index.ts';
import type { RecordPage } from '../../../../src/ports/api-backend.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { changeOf, CLUSTER, notPersisted, persisted, sha256 } from '../../state-machine/test-chain.ts';
import { keys } from '../chain-fixtures.ts';
import { cleanUp, terminalOf } from '../fake-terminal.ts';
import { everyEvent } from './every-event.ts';
import { Audited, DAY_MS, ENDPOINT } from './quarter.ts';
import { Teams } from './teams-quarter.ts';

cleanUp();

class WholeLog extends NodeSource {
  override readonly shortcuts = undefined;
}

async function reportFrom(Source: typeof NodeSource, { chain, node, world }: Audited, asked: Partial<Scope>) {
  const transport = new FakeTransport().add(ENDPOINT, node);
  const reader = new ChainReader({
    genesisHash: chain.app.genesisHash,
    endpoints: [ENDPOINT],
    transport,
    lastSeen: memoryLastSeen(),
    nowMs: () => chain.nowMs,
    maxAgeMs: 60_000,
  });
  const head = (await reader.head()) as CertifiedHead;
  const { timeMs } = head.header;
  const scope = { ...ALL_CHANGES, sinceMs: 0, untilMs: timeMs, asOfMs: timeMs, head, ...asked };
  const made = await Report.with(new Source(reader, head), scope, new Progress(terminalOf(world)), async (report) => ({
    summary: report.summary,
    rows: [...report.rows()],
  }));
  return { made, readsTiles: transport.asked.some((path) => path.includes('/tile/')) };
}

/** Returns whether the shorter way read a range of the log too. */
async function expectSameReport(audited: Audited, asked: Partial<Scope>): Promise<boolean> {
  const [short, whole] = [await reportFrom(NodeSource, audited, asked), await reportFrom(WholeLog, audited, asked)];
  expect(short.made).toEqual(whole.made);
  return short.readsTiles;
}

function brake({ chain }: Audited, org: string): void {
  const held = { clusters: ['*'], match: [{ namespaces: ['prod-*'] }], reason: 'stop', forMs: 60_000 };
  expect(chain.verdict({ kind: 'brake', org: org as OrgId, member: 'bob', nonce: 'n', ...held })).toBe('DONE OK');
}

describe('a report from an excerpt is the same as one from the whole log', () => {
  const { audited, since, until } = everyEvent();

  test.each(['prod-web', 'dev', 'other'])('for %s, among events of every kind', async (namespace) => {
    const period = { sinceMs: Date.parse(since), untilMs: Date.parse(until) };
    expect(await expectSameReport(audited, { namespace, withControlPlane: true })).toBe(false);
    expect(await expectSameReport(audited, { namespace, ...period })).toBe(false);
  });

  test('for a team', async () => {
    const teams = new Teams();
    teams.release('pay', 'PAY-1', 'ian', 'ian', 'joy');
    teams.emergency('pay', 'ian', 'ian', 'joy');
    expect(await expectSameReport(teams, { team: 'pay' })).toBe(false);
  });

  test('for an emergency change outside all namespaces, with its retry', async () => {
    const resources = [{ group: 'shop.example', resource: 'regions' }] as const;
    const spec = { clusters: ['*'], match: [{ resources }], require: { approvals: 2 } };
    const outside = Audited.found({ policies: [{ name: 'regions', spec }] });
    const open = { cluster: CLUSTER, match: [{ resources }], incident: 'INC-1', forMs: 600_000, uses: 5 };
    outside.chain.run({ kind: 'breakglass', org: 'alpha' as OrgId, member: 'ann', nonce: 'n', open });
    const change = changeOf('region', { ...resources[0], namespace: '', name: 'north', user: 'ann@alpha' });
    for (let i = 0; i < 2; i += 1)
      expect(outside.chain.review({ ...change, keyId: keys.keyId }).result.code).toBe('GOVERNANCE_BREAK_GLASS');
    expect(await expectSameReport(outside, { namespace: 'dev' })).toBe(false);
  });

  test('on a chain whose older records have no topics', async () => {
    const upgraded = Audited.found({ appVersion: 11 });
    const events = (org: string): void => {
      upgraded.approved();
      upgraded.breakGlass(`INC-${org}`);
      brake(upgraded, org);
      upgraded.chain.propose('alpha', [upgraded.written('prod-web').change]);
      upgraded.later(30 * DAY_MS);
    };
    events('beta');
    expect(await expectSameReport(upgraded, { namespace: 'prod-web' })).toBe(true);
    const upgrade = { type: 'tombstone', body: upgradeMark(sha256, 12), replaces: null } as const;
    expect(decide(upgraded.chain, [upgrade])).toBe('EXECUTED');
    upgraded.later(DAY_MS);
    const sinceMs = upgraded.chain.nowMs;
    events('delta');
    expect(upgraded.chain.app.info().appVersion).toBe(12);
    expect(await expectSameReport(upgraded, { namespace: 'prod-web' })).toBe(true);
    expect(await expectSameReport(upgraded, { namespace: 'prod-web', sinceMs })).toBe(false);
  });
});

describe('a node that leaves something out of an excerpt', () => {
  function hide({ node }: Audited, change: (page: RecordPage) => Partial<RecordPage>): void {
    const records = node.records.bind(node);
    node.records = async (query) => {
      const page = await records(query);
      return query.filter.by === 'all' ? page : { ...page, ...change(page) };
    };
  }

  test.each([0, 1, 2])('is noticed if it is brake %i of three', async (position) => {
    const audited = Audited.found();
    audited.change('dev');
    const brakes = ['beta', 'gamma', 'delta'].map((org) => {
      audited.later(DAY_MS);
      const index = audited.chain.app.info().state.logSize;
      brake(audited, org);
      return index;
    });
    expect((await audited.report('-n=dev')).summary.exceptions.brake).toBe(3);
    hide(audited, ({ items }) => ({ items: items.filter(({ index }) => index !== brakes[position]) }));
    await expect(audited.report('-n=dev')).rejects.toThrow('CLIENT_INCOMPLETE');
  });

  test('cannot make a stored change look lost', async () => {
    const audited = Audited.found();
    const { record } = audited.approved(notPersisted);
    for (const org of ['beta', 'gamma']) audited.chain.observe(org, [persisted(record)]);
    hide(audited, ({ items }) => ({ items: items.map((item) => ({ ...item, observations: [] })) }));
    const { rows } = await audited.report('-n=prod-web');
    expect(rows.filter((row) => row.record === record)).toMatchObject([{ stored: 'yes' }]);
  });
});

test('a node cannot hide a blind observer by attaching its old report to a record', async () => {
  const audited = Audited.found({ appVersion: 11 });
  const { chain, node } = audited;
  const say = (sees: boolean): readonly number[] =>
    ['alpha', 'beta', 'gamma', 'delta'].map((name) => {
      const sequence = chain.app.observationSequence(CLUSTER, name) + 1;
      const index = chain.app.info().state.logSize;
      chain.run({ kind: 'observation', node: name as ValidatorId, cluster: CLUSTER, sequence, results: [], sees });
      return index;
    });
  const old = say(true);
  audited.later(DAY_MS);
  say(false);
  expect(decide(chain, [{ type: 'tombstone', body: upgradeMark(sha256, 12), replaces: null }])).toBe('EXECUTED');
  audited.later(DAY_MS);
  audited.change('dev');
  const records = node.records.bind(node);
  const everything = { withBlocks: false, sinceMs: null, untilMs: null, before: null, limit: 500 };
  const all = await records({ filter: { by: 'all' }, ...everything });
  const observations = all.items.filter(({ index }) => old.includes(index));
  expect(observations).toHaveLength(4);
  node.records = async (query) => {
    const page = await records(query);
    if (query.filter.by !== 'namespace' || page.items.length === 0) return page;
    return { ...page, items: page.items.map((item) => ({ ...item, observations: old })), observations };
  };
  await expectSameReport(audited, { namespace: 'dev' });
});
