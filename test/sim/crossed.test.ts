import { describe, expect, it } from 'vitest';
import { total } from './runner/coverage.ts';
import { firstViolation } from './runner/report.ts';
import type { SimOptions } from './world/world.ts';

const all: readonly SimOptions[] = [1, 2, 3, 4].map((seed) => ({
  seed,
  nodes: 4,
  byzantine: 0,
  heights: 3,
  director: 'cross',
  without: ['set-change', 'busy'],
}));

describe('P7 never fork: two validators are locked on two values, and the older one is proposed again under its polka', () => {
  it('is refused by a validator with the newer lock', async () => {
    const { failure, results } = await firstViolation(all);
    expect(failure).toBeNull();
    expect(total(results, 'coverage')['old-polka-refused']).toBeGreaterThanOrEqual(4);
  });
});

describe('P7 never fork: a locked validator sees a later polka for another value', () => {
  it('moves its lock to that value', async () => {
    const { failure, results } = await firstViolation(all.map((options) => ({ ...options, director: 'relock' })));
    expect(failure).toBeNull();
    expect(total(results, 'coverage')['relock']).toBeGreaterThanOrEqual(3);
  });
});
