import { expect, test } from 'vitest';
import { listStorageTests, runStorageTests, STORAGE_TEST_COUNT } from './harness/storage-tests.ts';

/** They fail if the machine is busy, so only `npm run soak -- store-storage` runs them. */
const TIMED = [
  // 100 ms for two blocks.
  'TestCompact',
  // 250 ms for each write.
  'TestWatcherTimeout',
  // 150 ms for each event.
  'TestEtcdWatchSemantics',
  'TestEtcdWatchSemanticsWithConcurrentDecode',
];

test("the API server's own storage tests pass, each on an empty store of four nodes", async () => {
  const names = (await listStorageTests()).filter((name) => !TIMED.includes(name));
  expect(names).toHaveLength(STORAGE_TEST_COUNT - TIMED.length);
  expect(await runStorageTests([`-test.run=^(${names.join('|')})$`])).toEqual(names);
}, 900_000);
