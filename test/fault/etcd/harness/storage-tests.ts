import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { ensureBinaries } from '../../../../tools/control-plane/build.ts';
import { Certificates, startServedStore } from './endpoint.ts';

/** Of `k8s.io/apiserver/pkg/storage/etcd3`, in the version that is built. */
export const STORAGE_TEST_COUNT = 74;

/** They fail if the machine is busy, so only `npm run soak -- store-storage` runs them. */
export const TIMED_TESTS: readonly string[] = [
  // 100 ms for two blocks.
  'TestCompact',
  // 250 ms for each write.
  'TestWatcherTimeout',
  // 150 ms for each event.
  'TestEtcdWatchSemantics',
  'TestEtcdWatchSemanticsWithConcurrentDecode',
];

const built = async (): Promise<string> => (await ensureBinaries(['storage-tests']))['storage-tests'];

export async function listUntimedTests(): Promise<string[]> {
  return execFileSync(await built(), ['-test.list=^Test'], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .filter((name) => !TIMED_TESTS.includes(name));
}

/**
 * Runs these storage tests of the API server, each on an empty store of four nodes. Returns the name of each test that passed.
 * @throws Error with their output if one fails.
 */
export async function runStorageTests(names: readonly string[], onOutput?: (text: string) => void): Promise<string[]> {
  const program = await built();
  using certificates = await new Certificates().issue();
  const stores: Promise<void>[] = [];
  const provider = createServer((socket) => {
    const closed = new Promise((resolve) =>
      socket
        .on('error', () => {})
        .once('close', resolve)
        .resume(),
    );
    const lend = async (): Promise<void> => {
      const store = await startServedStore(certificates);
      socket.write(`${JSON.stringify(store.endpoint)}\n`);
      await closed;
      await store.stop();
    };
    stores.push(lend().finally(() => socket.destroy()));
  });
  const path = join(certificates.dir, 'provider');
  await once(provider.listen(path), 'listening');

  const flags = ['-test.v', '-test.timeout=14m', `-test.run=^(${names.join('|')})$`];
  const child = spawn(program, flags, { env: { STORE_PROVIDER: path } });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      onOutput?.(text);
    });
  const [code] = await once(child, 'close');
  provider.close();
  await Promise.all(stores);
  if (code !== 0) throw new Error(output.replaceAll(/^(?:=== | *--- PASS| +feature_gate\.go).*\n/gm, ''));
  return output.match(/(?<=^--- PASS: )\w+/gm) ?? [];
}
