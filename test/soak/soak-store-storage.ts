import { runStorageTests, STORAGE_TEST_COUNT } from '../fault/etcd/harness/storage-tests.ts';

/** All of the API server's own tests of its storage pass on the store. `TestCompact` gives two blocks 100 ms, so the machine must be quiet. */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  const passed = (await runStorageTests([], (text) => process.stderr.write(text))).length;
  if (passed !== STORAGE_TEST_COUNT) throw new Error(`${passed} of ${STORAGE_TEST_COUNT} tests ran`);
  return { passed };
}
