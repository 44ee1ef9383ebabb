import { expect, test } from 'vitest';
import type { ClusterId, LeafIndex, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { findingAt, findingBy } from '../findings/findings.ts';
import { decide } from '../committee/set-changes.ts';
import { alone, changeOf, notPersisted, persisted, sha256, type TestChain } from '../../state-machine/test-chain.ts';

const orgs = (...names: string[]) => names as OrgId[];
const byAnn = changeOf('image v2', { user: 'ann@alpha' });

/** An approved change that was admitted once; returns the leaf of that decision. */
function inUse(chain: TestChain): LeafIndex {
  chain.review(byAnn);
  chain.held(1);
  chain.vote('beta', 1);
  chain.vote('gamma', 1);
  return chain.review(byAnn).leaf as LeafIndex;
}

test('reports of an organisation that no longer observes do not count, also earlier ones', () => {
  const chain = alone().ready();
  const leaf = inUse(chain);
  chain.observe('gamma', [notPersisted(leaf)]);
  chain.run(findingBy('gamma'));
  const [cluster] = chain.genesis.clusters as readonly [ClusterRecord];
  const fewer = { ...cluster, observers: orgs('alpha', 'beta', 'delta') };
  expect(decide(chain, [{ type: 'cluster-put', cluster: fewer, replaces: versionHash(sha256, cluster) }])).toBe(
    'EXECUTED',
  );
  chain.observe('delta', [notPersisted(leaf)]);
  expect(chain.state(1)).toBe('APPROVED RESERVED');
  chain.run(findingBy('delta'));
  expect(findingAt(chain, 1)?.state).toBe('SEEN');
  chain.observe('beta', [notPersisted(leaf)]);
  expect(chain.state(1)).toBe('APPROVED READY');
  chain.run(findingBy('beta'));
  expect(findingAt(chain, 1)?.state).toBe('CONFIRMED');
});

test('P1: observers of one cluster can neither free nor use up an approval of another', () => {
  const { genesis } = alone();
  const [cluster] = genesis.clusters as readonly [ClusterRecord];
  const clusters = [
    { ...cluster, observers: orgs('alpha', 'beta') },
    { ...cluster, name: 'edge' as ClusterId, observers: orgs('gamma', 'delta') },
  ];
  for (const seen of [notPersisted, persisted]) {
    const chain = alone({ ...genesis, clusters }).ready();
    const results = [seen(inUse(chain))];
    for (const node of ['gamma', 'delta'] as readonly string[] as readonly ValidatorId[])
      expect(chain.verdict({ kind: 'observation', node, cluster: 'edge' as ClusterId, sequence: 0, results })).toBe(
        'DONE OK',
      );
    expect(chain.state(1)).toBe('APPROVED RESERVED');
  }
});
