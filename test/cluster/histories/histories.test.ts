import { test } from 'vitest';
import { SEED } from '../../seed.ts';
import { playHistory } from './history.ts';

const ACTS = 300;
const LONG = { timeout: 900_000 };

// Together, because each waits for controllers and observers for much of its time.
test.concurrent.for([
  ['P4 on etcd, honest acts cause no finding and no DRIFT, and each bypass is found', 'etcd', 'bypassesFound'],
  ['P1 the store takes every honest write, and refuses each bypass', 'chain', 'bypassesRefused'],
] as const)('%s', LONG, async ([, store, bypasses], { expect }) => {
  const counts = await playHistory({ store, seed: SEED, acts: ACTS });
  expect(counts['acts']).toBe(ACTS);
  for (const what of [bypasses, 'builtInResources', 'votes', 'restarts', 'verified MATCH'])
    expect(counts[what], what).toBeGreaterThan(0);
});
