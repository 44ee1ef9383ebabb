import { test } from 'vitest';
import { playHistory } from './history.ts';

/** The kinds with the most defaults and controllers. The soak has all kinds, and takes other seeds. */
const SHORT = { seed: 5, acts: 60, kinds: ['Deployment', 'Service', 'Secret', 'Order'] };

// Together, because each waits for controllers and observers for much of its time.
test.concurrent.for([
  [
    'P4 on etcd, honest acts cause no finding and no DRIFT, and each bypass is found',
    'etcd',
    4,
    ['bypassesFound', 'restarts'],
  ],
  ['P1 the store takes every honest write, and refuses each bypass', 'chain', 1, ['bypassesRefused']],
] as const)('%s', { timeout: 900_000 }, async ([, store, orgs, events], { expect }) => {
  const counts = await playHistory({ ...SHORT, store, orgs });
  expect(counts['acts']).toBe(SHORT.acts);
  for (const what of [...events, 'votes', 'verified MATCH']) expect(counts[what], what).toBeGreaterThan(0);
});
