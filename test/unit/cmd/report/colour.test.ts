/** The cases that the random life of `unit/life/colour` does not play. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { ClusterId, ValidatorId } from '../../../../src/types/brand.ts';
import { spooled } from '../../modules/admission/spools.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { CLUSTER_WIDE } from '../../modules/committee/two-teams.ts';
import { findingBy, found, ratify } from '../../modules/findings/findings.ts';
import { CLUSTER } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Outages, specFor } from './outages.ts';

cleanUp();
const REPAIRERS = ['bob@delta'];
const SCOPES = ['-n=prod-web', '-n=bank', '-A'];

/** Governs bank too. */
function twoNamespaces(): Outages {
  const cluster = new Outages(REPAIRERS);
  put(cluster, 'bank', specFor('bank'));
  cluster.confirmGate();
  return cluster;
}

function put({ chain }: Outages, name: string, spec: object): void {
  const replaces = chain.policies().find((policy) => policy.name === name)?.digest ?? null;
  expect(decide(chain, [{ type: 'policy-put', name, spec, replaces }])).toBe('EXECUTED');
}

function during(cluster: Outages, body: () => unknown): readonly string[] {
  const now = (): string => new Date(cluster.chain.advance(1_000).nowMs).toISOString();
  const since = now();
  cluster.later(1_000);
  body();
  const until = now();
  cluster.later(1_000);
  return [`--since=${since}`, `--until=${until}`];
}

const levels = (cluster: Outages, flags: readonly string[], scopes = SCOPES): Promise<readonly string[]> =>
  Array.fromAsync(scopes, async (where) => (await cluster.report(...flags, where)).summary.verdict.level);

describe('a finding', () => {
  test.each([
    ['an object in one namespace', found('fix'), 1, ['red', 'green', 'red']],
    ['one namespace itself', found('bank', { resource: 'namespaces', namespace: '' }), 1, ['green', 'red', 'red']],
    ['more objects than it names', found('fix'), 2, ['red', 'red', 'red']],
  ])(
    'about %s colours the reports that it may reach, also after an outage',
    async (_, object, objectCount, expected) => {
      const cluster = twoNamespaces();
      const facts = { finding: 'unattributed', subject: 'objects', objects: [object], objectCount } as const;
      const flags = during(cluster, () => {
        cluster.outage();
        for (const org of ['beta', 'gamma']) cluster.chain.run(findingBy(org, facts));
        cluster.compare();
      });
      expect(await levels(cluster, flags)).toEqual(expected);
    },
  );

  test('that a vote accepts in the next period leaves that one green, like both together', async () => {
    const cluster = twoNamespaces();
    const first = during(cluster, () => [cluster.outage(), cluster.find(found('fix')), cluster.compare()]);
    const second = during(cluster, () => ratify(cluster.chain, 1));
    const periods = [first, second, [first[0]!, second[1]!]];
    expect(await Array.fromAsync(periods, (flags) => levels(cluster, flags, ['-A']))).toEqual([
      ['red'],
      ['green'],
      ['green'],
    ]);
  });

  test('P9 in another namespace does not make a CSV of 0.6 look forged', async () => {
    const cluster = twoNamespaces();
    const flags = during(cluster, () => cluster.find(found('fix')));
    const asOf = `--as-of=${new Date(cluster.chain.nowMs).toISOString()}`;
    const run = (...more: readonly string[]) => cluster.world.run('report', '-o=csv', ...flags, asOf, ...more);
    const file = join(cluster.world.home, 'report.csv');
    writeFileSync(file, (await run('-A')).out.replace(/(?<=Effect of an outage).*/, ''));
    expect((await run('-n=bank', `--verify=${file}`)).out).toMatch(/^UNPROVEN: .*0\.6\.0/);
  });
});

test('a cluster without a gate colours only the namespaces that are governed in it', async () => {
  const cluster = twoNamespaces();
  put(cluster, 'bank', specFor('bank', { clusters: [CLUSTER] }));
  const { hooks, observers } = cluster.chain.genesis.clusters[0]!;
  const record = { name: 'depot' as ClusterId, uid: '', hooks, observers };
  const flags = during(cluster, () => {
    expect(decide(cluster.chain, [{ type: 'cluster-put', cluster: record, replaces: null }])).toBe('EXECUTED');
  });
  expect(await levels(cluster, flags, [...SCOPES, `--cluster-name=${CLUSTER}`])).toEqual([
    'red',
    'green',
    'red',
    'green',
  ]);
});

test('a gate that is widened late colours only the namespace that it lacked', async () => {
  const cluster = new Outages();
  const flags = during(cluster, () => {
    put(cluster, 'bank', specFor('bank'));
    cluster.confirmGate({ isInstalled: false });
  });
  expect(await levels(cluster, flags)).toEqual(['green', 'red', 'red']);
});

describe('an entry for mutating webhooks', () => {
  const { match } = CLUSTER_WIDE.spec as { readonly match: readonly object[] };

  test('does not make an ungoverned namespace look governed', async () => {
    const cluster = twoNamespaces();
    put(cluster, 'mutators', specFor('', { match }));
    const flags = during(cluster, () => cluster.change('dev'));
    expect(await levels(cluster, flags, ['-n=dev', '-n=bank'])).toEqual(['amber', 'green']);
  });

  test.each([
    ['the policy of one namespace', [{ namespaces: ['bank'] }, ...match], ['green', 'amber', 'amber']],
    ['a policy of its own', match, ['amber', 'amber', 'amber']],
  ])('in %s that only warns colours what that policy protected', async (_, entries, expected) => {
    const cluster = twoNamespaces();
    put(cluster, 'more', specFor('', { match: entries }));
    const flags = during(cluster, () => put(cluster, 'more', specFor('', { match: entries, mode: 'warn' })));
    expect(await levels(cluster, flags)).toEqual(expected);
  });
});

test('a stricter policy on trial does not colour a change that had its votes', async () => {
  const cluster = twoNamespaces();
  put(cluster, 'trial', specFor('prod-web', { mode: 'warn', require: { approvals: 3 } }));
  const { summary } = await cluster.report(...during(cluster, () => cluster.approved()));
  expect([summary.exceptions.warned, summary.verdict.level]).toEqual([1, 'green']);
});

test('a policy on trial colours nothing until a change passes without its votes, and then only that scope', async () => {
  const cluster = twoNamespaces();
  const begun = during(cluster, () => put(cluster, 'trial', specFor('dev', { mode: 'warn' })));
  expect(await levels(cluster, begun)).toEqual(['green', 'green', 'green']);
  const used = during(cluster, () => cluster.change('dev'));
  expect(await levels(cluster, used)).toEqual(['green', 'green', 'amber']);
});

test.each([
  ['no finding names it', false, 'amber'],
  ['its finding is ratified', true, 'green'],
])('a governed write that a node let in during an outage, if %s: %s, %s', async (_, isFound, level) => {
  const cluster = twoNamespaces();
  const { attributes, commitment, keyId } = cluster.written('prod-web', 'bob@delta').change;
  const { diff, strict } = commitment;
  const flags = during(cluster, () => {
    cluster.outage();
    const entry = { attributes, commitment: { diff, strict }, owners: [], receivedMs: cluster.chain.nowMs };
    cluster.chain.run(spooled(0, '', [{ ...entry, undecided: 'NO_QUORUM' }], { node: 'alpha' as ValidatorId, keyId }));
    if (isFound) cluster.find(found('web', { group: 'apps', resource: 'deployments' }));
    cluster.compare();
    if (isFound) ratify(cluster.chain, 1);
  });
  expect(await levels(cluster, flags)).toEqual([level, 'green', level]);
});
