import { describe, expect, it } from 'vitest';
import { FIRST_SELECTED_SEED } from '../seed.ts';
import { total } from './runner/coverage.ts';
import { firstViolation } from './runner/report.ts';
import { faultKinds } from './scenarios/faults.ts';
import type { SimOptions } from './world/world.ts';

const FIXED_SEEDS = 12;
const SELECTED_SEEDS = 4;
const PLANNED_SEEDS = 8;

const run = (seed: number): SimOptions => ({
  seed,
  nodes: seed % 5 === 0 ? 7 : 4,
  byzantine: 0,
  heights: 8,
  replicas: 'on',
});
const runs = (first: number, length: number): readonly SimOptions[] => Array.from({ length }, (_, i) => run(first + i));

describe('P7 never fork, and P8: the replicas of one company', () => {
  it('grow, shrink and get a lost volume back under faults, and none of them signs twice', async () => {
    const fixed = await firstViolation(runs(1, FIXED_SEEDS));
    expect(fixed.failure).toBeNull();
    expect((await firstViolation(runs(FIRST_SELECTED_SEED, SELECTED_SEEDS))).failure).toBeNull();
    const coverage = total(fixed.results, 'coverage');
    expect(coverage['replicas-grown']).toBeGreaterThanOrEqual(6);
    expect(coverage['replicas-shrunk']).toBeGreaterThanOrEqual(3);
    expect(total(fixed.results, 'faults')['volume-lost']).toBeGreaterThanOrEqual(2);
    expect(coverage['recovered-signs']).toBeGreaterThanOrEqual(10);
  });

  it('scale without refusing a request, or waiting for a transaction that was dropped, if nothing fails', async () => {
    const planned = [...runs(1, PLANNED_SEEDS), ...runs(FIRST_SELECTED_SEED, 2)].map((options): SimOptions => ({
      ...options,
      receipts: 'on',
      phases: 'short',
      without: faultKinds,
    }));
    const { failure, results } = await firstViolation(planned);
    expect(failure).toBeNull();
    const coverage = total(results, 'coverage');
    expect(coverage['replicas-shrunk']).toBeGreaterThanOrEqual(4);
    expect(coverage['barrier-passed']).toBeGreaterThanOrEqual(1_000);
  });
});
