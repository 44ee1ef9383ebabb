import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const HEAP = join(import.meta.dirname, '..', '..', 'src', 'heap.ts');
/** Creates objects, some of which live for a while, in turns of the event loop; prints the maximum size of the young generation. */
const WORK = `
  import { getHeapSpaceStatistics } from 'node:v8';
  // Its space_size counts only the pages in use, which vary from run to run. The capacity of its two halves does not.
  const young = () => {
    const half = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
    return 2 * (half.space_used_size + half.space_available_size);
  };
  let most = 0;
  const kept = [];
  const work = () => {
    for (let i = 0; i < 20_000; i += 1) kept.push({ i, list: [i, i + 1], text: 'y' + i });
    if (kept.length > 200_000) kept.splice(0, 100_000);
    most = Math.max(most, young());
  };
  for (let n = 0; n < 80; n += 1) {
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
  expect(own).toBeLessThan(35);
  expect(thread).toBeGreaterThan(30);
  expect(thread).toBeLessThan(40);
});

test('the young generation does not grow while it is held, and grows after that', () => {
  // V8 exceeds any size while it marks the old generation, so the smallest one is the size that it keeps.
  const code = `
    import { holdYoungGeneration, limitHeapGrowth } from ${JSON.stringify(HEAP)};
    holdYoungGeneration();
    ${WORK}
    const keptSize = async () => {
      const sizes = [];
      for (let n = 0; n < 80; n += 1) {
        work();
        await new Promise((resolve) => setTimeout(resolve, 1));
        sizes.push(young());
      }
      return Math.min(...sizes.slice(40));
    };
    console.log(await keptSize());
    limitHeapGrowth();
    console.log(await keptSize());`;
  const [, held, limited] = megabytesOf(code);
  expect(held).toBeLessThan(10);
  expect(limited).toBeGreaterThan(10);
});
