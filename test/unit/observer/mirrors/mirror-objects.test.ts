import { expect, test } from 'vitest';
import { mirrorsOf, OPEN_MAX, RECENT_MAX } from '../../../../src/observer/mirrors/mirror-objects.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import { alone, changeOf, CLUSTER } from '../../state-machine/test-chain.ts';

test('the newest open proposals and the newest of any state are shown, and none of another cluster', () => {
  const chain = alone().ready();
  const count = OPEN_MAX + 5;
  const refusal = (i: number) => chain.attest(changeOf(`v${i}`, { name: `web-${i}`, user: `user-${i}` }), 'alpha');
  for (let i = 0; i < count; i += 31) chain.block(...Array.from({ length: 31 }, (_, j) => refusal(i + j)));
  const ids = (cluster = CLUSTER) =>
    mirrorsOf(chain.app, cluster).proposals.map(({ metadata }) => Number(metadata.name));
  const newest = (length: number) => Array.from({ length }, (_, i) => count - i);
  expect(ids()).toEqual(newest(OPEN_MAX));
  expect(ids('other' as ClusterId)).toEqual([]);

  chain.advance(30 * 3_600_000);
  while (chain.app.liveProposals().length > 0) chain.block();
  expect(ids()).toEqual(newest(RECENT_MAX));
});

test('a name that a user chose has no character that a terminal or a page would act on', () => {
  const chain = alone().ready();
  chain.review(changeOf('v1', { user: 'eve\u202Eecila\u009B' }));
  expect(mirrorsOf(chain.app, CLUSTER).proposals[0]?.status['author']).toBe('eve\uFFFDecila\uFFFD');
});
