import { describe, expect, it } from 'vitest';
import { FIRST_SELECTED_SEED } from '../seed.ts';
import { outdated } from './runner/options.ts';
import { firstViolation } from './runner/report.ts';
import type { SimOptions } from './world/world.ts';

const fixedSeeds = 6;
const selectedSeeds = 2;
/** Long enough for the vote, and for the end of an epoch, under faults. */
const STORM_MS = 30_000;
const run = (seed: number): SimOptions => ({
  seed,
  nodes: 4,
  byzantine: 1,
  heights: 6,
  kind: outdated,
  stormMs: STORM_MS,
});

describe('P9 and P7: the committee activates new rules, and the program of one node does not know them', () => {
  it('stops before it signs with them, and takes part again with a newer program', async () => {
    const fixed = await firstViolation(Array.from({ length: fixedSeeds }, (_, i) => run(i + 1)));
    expect(fixed.failure).toBeNull();
    const selected = await firstViolation(
      Array.from({ length: selectedSeeds }, (_, i) => run(FIRST_SELECTED_SEED + i)),
    );
    expect(selected.failure).toBeNull();
    const runsWith = (event: string): number =>
      fixed.results.filter(({ coverage }) => (coverage[event] ?? 0) > 0).length;
    expect(runsWith('upgraded')).toBe(fixedSeeds);
    expect(runsWith('upgraded-in-storm')).toBeGreaterThanOrEqual(4);
    expect(runsWith('stopped-outdated')).toBeGreaterThanOrEqual(fixedSeeds - 1);
  });
});
