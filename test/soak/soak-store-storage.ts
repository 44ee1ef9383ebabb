import {
  listUntimedTests,
  runStorageTests,
  STORAGE_TEST_COUNT,
  TIMED_TESTS,
} from '../fault/etcd/harness/storage-tests.ts';

/** All of the API server's own tests of its storage pass on the store. `TestCompact` gives two blocks 100 ms, so the machine must be quiet. */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  let passed = 0;
  // The stores run in this process. The timed tests come last, when V8 has compiled their code.
  for (const names of [await listUntimedTests(), TIMED_TESTS])
    passed += (await runStorageTests(names, (text) => process.stderr.write(text))).length;
  if (passed !== STORAGE_TEST_COUNT) throw new Error(`${passed} of ${STORAGE_TEST_COUNT} tests ran`);
  return { passed };
}
