import { describe, expect, it } from 'vitest';
import { FIRST_SELECTED_SEED } from '../seed.ts';
import { total } from './runner/coverage.ts';
import { firstViolation } from './runner/report.ts';
import { scenarioOf } from './scenarios/scenario.ts';

/** `npm run sim` runs any number. */
const selectedSeeds = 8;

describe('P7 never fork: with at most f Byzantine validators no two nodes commit different blocks, whatever network, disks and clocks do', () => {
  it('is true for the seeds that TEST_SEED selects', async () => {
    const { failure } = await firstViolation(
      Array.from({ length: selectedSeeds }, (_, i) => scenarioOf(FIRST_SELECTED_SEED + i)),
    );
    expect(failure).toBeNull();
  });

  it('is true for thirteen validators, four of them Byzantine, for three, two and one', async () => {
    const all = [
      { seed: 1, nodes: 13, byzantine: 4, heights: 4, stormMs: 5_000 },
      { seed: 2, nodes: 3, byzantine: 0, heights: 5 },
      { seed: 3, nodes: 2, byzantine: 0, heights: 5 },
      { seed: 4, nodes: 1, byzantine: 0, heights: 5 },
    ];
    expect((await firstViolation(all)).failure).toBeNull();
  });

  it('is true with one that always reconnects, and with one that was dead for a long time and fetches a state', async () => {
    const committee = { nodes: 4, byzantine: 1, heights: 4, stormMs: 4_000 };
    const { failure, results } = await firstViolation([
      { ...committee, seed: 1, kind: 'reconnecting' },
      { ...committee, seed: 2, kind: 'away' },
    ]);
    expect(failure).toBeNull();
    expect(total(results, 'faults')['reconnected']).toBeGreaterThan(100);
    expect(total(results, 'faults')['state-fetched']).toBe(1);
  });
});
