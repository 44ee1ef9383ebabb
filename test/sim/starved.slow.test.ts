import { describe, expect, it } from 'vitest';
import { total } from './runner/coverage.ts';
import { firstViolation } from './runner/report.ts';
import type { SimOptions } from './world/world.ts';

const all: readonly SimOptions[] = [1, 2, 3, 4, 5, 6].map((seed) => ({
  seed,
  nodes: 4,
  byzantine: 0,
  heights: 3,
  director: 'starve',
}));

describe('P2: a validator that receives every vote but no block', () => {
  it('makes progress by its timers, whatever the votes are for', async () => {
    const { failure, results } = await firstViolation(all);
    expect(failure).toBeNull();
    expect(total(results, 'faults')['starved']).toBeGreaterThanOrEqual(all.length);
  });
});
