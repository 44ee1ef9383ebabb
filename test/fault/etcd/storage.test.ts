import { expect, test } from 'vitest';
import { listUntimedTests, runStorageTests, STORAGE_TEST_COUNT, TIMED_TESTS } from './harness/storage-tests.ts';

test("the API server's own storage tests pass, each on an empty store of four nodes", async () => {
  const names = await listUntimedTests();
  expect(names).toHaveLength(STORAGE_TEST_COUNT - TIMED_TESTS.length);
  expect(await runStorageTests(names)).toEqual(names);
}, 900_000);
