import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { registerFreeSpace } from '../../../src/node/disk/free-space.ts';
import { createMetrics } from '../../../src/replica/metrics.ts';

const shownFor = async (dataDir: string): Promise<string | undefined> => {
  const metrics = createMetrics();
  registerFreeSpace(metrics, dataDir);
  return /^kubectl_chain_data_free_bytes (.*)$/m.exec(await metrics.registry.metrics())?.[1];
};

test('the metrics say how much space is left for the data folder, and do not fail without it', async () => {
  expect(Number(await shownFor(tmpdir()))).toBeGreaterThan(0);
  expect(Number(await shownFor(join(tmpdir(), 'no such folder')))).toBeNaN();
});
