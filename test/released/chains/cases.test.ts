import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { readCases, replayCase } from './cases.ts';
import { FROZEN_CASES } from './frozen.ts';

describe.each(FROZEN_CASES)('P9: the cases of release $commit', ({ commit, sha256 }) => {
  const cases = readCases(`cases-${commit}`);
  const byVersion = [...Map.groupBy(cases, ({ genesis }) => genesis.appVersion)];

  test('are those that it recorded', () => {
    expect(createHash('sha256').update(JSON.stringify(cases)).digest('hex')).toBe(sha256);
  });

  test.each(byVersion)('execute to their app hashes from version %i', (_version, some) => {
    const failures = some.flatMap((one) => replayCase(one) ?? []);
    expect(failures.slice(0, 10), `${failures.length} of ${some.length} differ`).toEqual([]);
  });

  test('and the replay notices a missing transaction', () => {
    const [first] = cases as [(typeof cases)[number]];
    const blocks = first.blocks.map((block) => ({ ...block, txs: [] }));
    expect(replayCase({ ...first, blocks })).toMatch(/^block 1 /);
  });
});
