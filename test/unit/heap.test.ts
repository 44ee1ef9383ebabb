import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const HEAP = join(import.meta.dirname, '..', '..', 'src', 'heap.ts');
/** Creates objects, some of which live for a while, in turns of the event loop; prints the maximum size of the young generation. */
const WORK = `
  import { getHeapSpaceStatistics } from 'node:v8';
  import { isMainThread } from 'node:worker_threads';
  const young = () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size;
  let most = 0;
  const kept = [];
  const work = () => {
    for (let i = 0; i < 20_000; i += 1) kept.push({ i, list: [i, i + 1], text: 'y' + i });
    if (kept.length > 200_000) kept.splice(0, 100_000);
    most = Math.max(most, young());
  };
  // V8 reports only the pages that it has used, so a thread may need more turns to show its full size.
  for (let n = 0; n < 80 || (!isMainThread && most <= 30e6 && n < 2_000); n += 1) {
    work();
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  console.log(most);
`;

const megabytesOf = (code: string): number[] =>
  execFileSync(process.execPath, ['--input-type=module', '-e', code], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .map((line) => Number(line) / 1e6);

test('P6: the young generation can grow to its full size, in the process and in its threads, whatever memory the machine has', () => {
  const inThread = `new (await import('node:worker_threads')).Worker(${JSON.stringify(WORK)}, { eval: true });`;
  const start = `import { limitHeapGrowth } from ${JSON.stringify(HEAP)}; limitHeapGrowth();`;
  const [own = 0, thread = 0] = megabytesOf(`${start}\n${WORK}\n${inThread}`);
  expect(own).toBeGreaterThan(10);
  expect(own).toBeLessThan(70);
  expect(thread).toBeGreaterThan(30);
  expect(thread).toBeLessThan(40);
});
