import { describe, expect, test } from 'vitest';
import { factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import { newestVersionFirst } from '../../../../src/execution/resource-version.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { findingAt, findingBy, found, guardAt, ratify } from './findings.ts';
import { decide } from '../committee/set-changes.ts';
import { alone, CLUSTER, genesisOf, hashOf, ORGS, sha256, type TestChain } from '../../state-machine/test-chain.ts';

test('a ratification accepts the objects that f+1 observers name, and no others', () => {
  const chain = alone();
  const naming = (...names: string[]) =>
    ({ finding: 'unattributed', objects: names.map((name) => found(name)), objectCount: names.length }) as const;
  chain.run(findingBy('alpha', naming('both', 'one')));
  const reportedMs = chain.nowMs;
  chain.run(findingBy('beta', naming('both')));
  expect(factsOf(findingAt(chain, 1)!, ORGS as readonly string[] as OrgId[], 2).objects).toEqual([
    { ...found('both'), reportedMs },
  ]);
});

test('P9 before version 8, objects have no time, and open no second finding of their kind and subject', () => {
  const chain = alone({ appVersion: 7 });
  const naming = (name: string, episode: number) =>
    findingBy('alpha', { finding: 'unattributed', episode, objects: [found(name)], objectCount: 1 });
  chain.run(naming('first', 1));
  expect(findingAt(chain, 1)?.objects).toEqual([{ ...found('first'), by: ['alpha'] }]);
  expect(chain.verdict(naming('second', 2))).toBe('LEDGER_FINDING_EPISODE');
});

test('resource versions are compared as numbers', () => {
  expect(['9', '', '10', '8'].toSorted(newestVersionFirst)).toEqual(['10', '9', '8', '']);
  expect(newestVersionFirst('7', '7')).toBe(0);
});

test('a third report does not move the time at which a finding was confirmed', () => {
  const chain = alone();
  for (const org of ['alpha', 'beta']) chain.run(findingBy(org));
  const confirmedMs = chain.nowMs;
  chain.advance(1_000).run(findingBy('gamma'));
  expect(findingAt(chain, 1)?.confirmedMs).toBe(confirmedMs);
});

test('a report is not replaced by another one with the same number, however much later', () => {
  const chain = alone();
  chain.run(findingBy('alpha'));
  expect(chain.advance(3_600_000).verdict(findingBy('alpha', { holds: false }))).toBe('LEDGER_SEQUENCE');
});

test('the limit for unconfirmed findings counts those that only one organisation has reported', () => {
  const chain = alone();
  chain.block(...Array.from({ length: 32 }, (_, i) => chain.sign(findingBy('alpha', { subject: `s${i}` }))));
  const open = (org: string): string => chain.verdict(findingBy(org, { subject: `new of ${org}` }));
  expect([open('alpha'), open('beta')]).toEqual(['LEDGER_FINDINGS_CAP', 'DONE OK']);
  chain.run(findingBy('beta', { subject: 's0', holds: false }));
  expect(open('alpha')).toBe('DONE OK');
});

test('a cluster has at most 1,000 open findings', () => {
  const genesis = genesisOf();
  // What the only observer reports is confirmed at once.
  const chain = alone({ ...genesis, clusters: [{ ...genesis.clusters[0]!, observers: ['alpha' as OrgId] }] });
  chain.block(...Array.from({ length: 999 }, (_, i) => chain.sign(findingBy('alpha', { subject: `s${i}` }))));
  expect(['last', 'more'].map((subject) => chain.verdict(findingBy('alpha', { subject })))).toEqual([
    'DONE OK',
    'LEDGER_FINDINGS_CAP',
  ]);
});

describe('the expected entry of a hook', () => {
  const see = (chain: TestChain, node: string, entries: Readonly<Record<string, string>>): string =>
    chain.verdict({
      kind: 'guard-seen',
      node: node as ValidatorId,
      cluster: CLUSTER,
      sequence: 1,
      hooks: Object.entries(entries).map(([name, entry]) => ({ name, hash: hashOf(entry), client: hashOf('client') })),
      throughVersion: '40',
    });

  test('is not set by the report of an organisation that no longer observes', () => {
    const chain = alone();
    see(chain, 'gamma', { 'hook-0': 'entry' });
    const before = chain.genesis.clusters[0]!;
    const cluster = { ...before, observers: before.observers.filter((org) => org !== 'gamma') };
    decide(chain, [{ type: 'cluster-put', cluster, replaces: versionHash(sha256, before) }]);
    expect([see(chain, 'delta', { 'hook-0': 'entry' }), guardAt(chain)?.hooks]).toEqual(['DONE OK', []]);
  });

  test('accepts no existing objects as long as observers disagree about it', () => {
    const chain = alone();
    for (const org of ['alpha', 'beta']) see(chain, org, { 'hook-0': `entry of ${org}` });
    expect(guardAt(chain)).toMatchObject({ hooks: [], throughVersion: '0' });
  });

  test('that a vote has accepted is not replaced by earlier reports', () => {
    const chain = alone({ hooks: 2 });
    for (const org of ['alpha', 'beta']) see(chain, org, { 'hook-0': 'first', 'hook-1': `entry of ${org}` });
    for (const org of ['alpha', 'beta']) chain.run(findingBy(org, { value: hashOf('accepted') }));
    expect(ratify(chain, 1)).toBe('EXECUTED');
    see(chain, 'gamma', { 'hook-1': 'entry of gamma' });
    expect(guardAt(chain)?.hooks).toMatchObject([{ name: 'hook-0', hash: hashOf('accepted') }]);
  });
});
