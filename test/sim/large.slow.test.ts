import { expect, it } from 'vitest';
import { firstViolation } from './runner/report.ts';

it('P7 and P8: 43 nodes of 64, exactly a quorum, decide blocks, keep what they acknowledged, and come to rest', async () => {
  const { failure, results } = await firstViolation([
    // With this seed, the first organisation runs: only it may register the cluster's key.
    {
      seed: 14,
      nodes: 64,
      byzantine: 21,
      kind: 'silent',
      heights: 3,
      stormMs: 0,
      phases: 'short',
      without: ['set-change', 'directed'],
    },
  ]);
  expect(failure).toBeNull();
  expect(results[0]?.coverage['acknowledged']).toBeGreaterThan(0);
});
