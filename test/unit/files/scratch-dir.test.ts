import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { removeAbandonedScratch } from '../../../src/files/scratch-dir.ts';
import { temporaryFolder } from '../replica/snapshot/snapshot-fixture.ts';

test('the copy of a killed backup is removed, and that of a running one stays', () => {
  const dir = temporaryFolder();
  const kept = [`chain-node-copy-${process.ppid}-a`, 'db'];
  for (const name of [...kept, `chain-node-copy-${spawnSync('true').pid}-b`]) mkdirSync(join(dir, name));
  removeAbandonedScratch(dir);
  expect(readdirSync(dir)).toEqual(kept);
});
