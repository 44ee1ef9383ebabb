// Commits blocks until it is killed, several at a time; prints the height of each durable one.
import { writeSync } from 'node:fs';
import { openDatabase } from '../../../src/db/index.ts';
import { blockOf } from './block-fixture.ts';
import type { Hash } from '../../../src/types/brand.ts';

const [dir = '', chain = ''] = process.argv.slice(2);
const store = await openDatabase(dir, { chain: chain as Hash });
for (;;) {
  const next = store.lastHeight() < 0 ? 1 : store.lastHeight() + 1;
  const commits = [next, next + 1, next + 2].map(async (height) => {
    await store.commitBlock(blockOf(height));
    writeSync(1, `${height}\n`);
  });
  await Promise.all(commits);
}
