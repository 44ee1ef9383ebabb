import { expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { ClusterScopes } from '../../../../src/views/cluster-scopes.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { alone, CLUSTER, sha256, type ChainOptions } from '../../state-machine/test-chain.ts';

function newCluster(options: ChainOptions = {}) {
  const chain = alone({ policies: [], ...options }).ready();
  const scopes = new ClusterScopes(chain.app, CLUSTER);
  const decide = (change: ConfigChange): string => {
    const proposed = chain.configure('alpha', [change]);
    const id = chain.app.liveProposals().at(-1)?.id;
    if (id !== undefined) for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, id);
    return proposed;
  };
  const report = (node: string, version: number, more: object = {}): string =>
    chain.verdict({
      kind: 'scope-seen',
      node: node as ValidatorId,
      cluster: CLUSTER,
      sequence: chain.app.info().height,
      period: scopes.history().periods,
      scope: scopes.current().required,
      isInstalled: true,
      throughVersion: String(version),
      ...more,
    });
  return {
    scopes,
    decide,
    report,
    agree: (version: number, isInstalled: boolean) =>
      ['alpha', 'beta'].map((node) => report(node, version, { isInstalled })),
    /** Like a plugin that knows only the given fields of the scope. */
    put: (fields: Partial<ClusterRecord>): string => {
      const before = chain.app.cluster(CLUSTER)!;
      const { name, uid, hooks, observers } = before;
      return decide({
        type: 'cluster-put',
        cluster: { name, uid, hooks, observers, ...fields },
        replaces: versionHash(sha256, before),
      });
    },
    predating: (...versions: readonly number[]) =>
      versions.filter((version) =>
        scopes.predatesScope(
          { operation: 'UPDATE', subresource: '', group: '', resource: 'configmaps', namespace: 'shop', name: 'c' },
          BigInt(version),
        ),
      ),
  };
}

test('P4 one observer can neither confirm a scope nor move its beginning into the future', () => {
  const { scopes, put, report } = newCluster();
  put({ failClosed: 'governed' });
  expect([
    report('alpha', 1_000_000),
    report('beta', 5, { isInstalled: false }),
    report('gamma', 5, { scope: {} }),
  ]).toEqual(Array(3).fill('DONE OK'));
  expect(report('alpha', 1_000_001)).toContain('LEDGER_GUARD');
  expect(scopes.current().confirmed).toEqual({});
  report('delta', 7);
  expect(scopes.periods()[1]).toEqual({
    scope: scopes.current().required,
    isInstalled: true,
    sinceVersion: '7',
    sinceMs: expect.any(Number),
  });
  for (const node of ['beta', 'gamma']) report(node, 9, { period: 1, scope: {} });
  expect(scopes.current().confirmed).toEqual(scopes.current().required);
});

test('P4 an object needs a record under failClosed: all, and again from the vote for its policy on, also if nobody installs the zone', () => {
  const { put, agree, decide, predating } = newCluster();
  expect(predating(5)).toEqual([]);
  put({ failClosed: 'governed' });
  agree(10, true);
  const spec = { clusters: ['*'], match: [{ namespaces: ['shop'] }], require: { approvals: 2 } };
  decide({ type: 'policy-put', name: 'shop', spec, replaces: null });
  agree(20, false);
  expect(predating(10, 11, 20, 21)).toEqual([11, 20]);
  agree(1, true);
  expect(predating(10, 11, 20, 21)).toEqual([11, 20]);
});

test('P4 a vote for all that nobody installs does not hide bypasses of a later policy', () => {
  const { put, agree, decide, predating } = newCluster();
  put({ failClosed: 'governed' });
  agree(10, true);
  put({ failClosed: 'all' });
  agree(20, false);
  expect(predating(30)).toEqual([30]);
  const spec = { clusters: ['*'], match: [{ namespaces: ['shop'] }], require: { approvals: 2 } };
  decide({ type: 'policy-put', name: 'shop', spec, replaces: null });
  expect(predating(30)).toEqual([]);
});

test('an object of an appended namespace needs a record once the gate is installed for it', () => {
  const { scopes, put, agree, predating } = newCluster({ namespaces: ['trial'] });
  put({ namespaces: ['trial', 'shop'] });
  agree(10, false);
  expect(scopes.current().confirmed).toEqual({ namespaces: ['trial'] });
  agree(20, true);
  expect(predating(5, 20, 21)).toEqual([5, 20]);
});

test('no vote takes a namespace from the gate, or gives the store an open zone', () => {
  const refused = 'REFUSED GOVERNANCE_CONFIG_INVALID';
  expect(newCluster({ namespaces: ['trial'] }).put({ namespaces: ['shop'] })).toBe(refused);
  const { put, decide } = newCluster({ hooks: 2 });
  expect(put({ namespaces: ['shop'] })).toBe(refused);
  expect(decide({ type: 'store-put', cluster: CLUSTER })).toBe('DONE OK');
  expect(put({ failClosed: 'governed' })).toBe(refused);
});

test('P9 a vote that does not name the mode keeps it, and version 7 has no zones', () => {
  const { scopes, put } = newCluster();
  expect([put({ failClosed: 'governed' }), put({ uid: 'u' })]).toEqual(['DONE OK', 'DONE OK']);
  expect(scopes.current().required.zone).toBeDefined();
  const earlier = newCluster({ appVersion: 7 });
  expect([earlier.put({ failClosed: 'governed' }), earlier.report('alpha', 1)]).toEqual([
    'LEDGER_RULES',
    'LEDGER_RULES',
  ]);
});

test('P9 version 8 has no users in the recovery set', () => {
  const { put, report } = newCluster({ appVersion: 8 });
  const zone = { governed: [], recovery: [], always: [], recoveryUsers: ['ann@alpha'] };
  expect([put({ failClosed: 'governed', recoveryUsers: [] }), report('alpha', 1, { scope: { zone } })]).toEqual([
    'LEDGER_RULES',
    'LEDGER_RULES',
  ]);
});

test('P1 a listed user is in the required zone only if it is that of a member on call', () => {
  const { scopes, put } = newCluster();
  expect(put({ failClosed: 'governed', recoveryUsers: ['nobody'] })).toBe('DONE OK');
  expect(scopes.current().required.zone).not.toHaveProperty('recoveryUsers');
});
