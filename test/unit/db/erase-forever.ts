// Stores and erases bodies until it is killed, while it commits blocks; prints the text of each body and the height of each durable block.
import { writeSync } from 'node:fs';
import { openDatabase } from '../../../src/db/index.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { blockOf, hashOf } from './block-fixture.ts';

const [dir = '', chain = '', life = ''] = process.argv.slice(2);
const store = await openDatabase(dir, { chain: chain as Hash });

async function commit(): Promise<never> {
  for (;;) {
    const height = Math.max(0, store.lastHeight()) + 1;
    await store.commitBlock(blockOf(height));
    writeSync(1, `${height}\n`);
  }
}

void commit();
for (let n = 0; ; n++) {
  const text = `personal data ${life}/${n}`;
  writeSync(1, `${text}\n`);
  await store.putBody(hashOf(text), Buffer.from(text));
  await store.eraseBodies([hashOf(text)]);
}
