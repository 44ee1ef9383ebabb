import { expect, test } from 'vitest';
import { runStorageTests, STORAGE_TEST_COUNT } from './harness/storage-tests.ts';

/** They fail if the machine is busy: the first gives two blocks 100 ms, the second each write 250 ms. `npm run soak -- store-storage` runs them too. */
const TIMED = ['TestCompact', 'TestWatcherTimeout'];

test("the API server's own storage tests pass, each on an empty store of four nodes", async () => {
  const passed = await runStorageTests([`-test.skip=^(${TIMED.join('|')})$`]);
  expect(passed).toHaveLength(STORAGE_TEST_COUNT - TIMED.length);
}, 900_000);
