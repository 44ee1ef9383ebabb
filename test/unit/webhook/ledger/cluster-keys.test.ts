import fs, { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { clusterKeyId } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ClusterKeys } from '../../../../webhook/ledger/cluster-keys.ts';
import type { ClusterId, Hash, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';

/** For a busy machine. */
const LONG_WAIT = { timeout: 30_000 };

type Deps = ConstructorParameters<typeof ClusterKeys>[0];

const { sha256 } = nativeBackend;
const cluster = 'prod' as ClusterId;
const record = {
  name: cluster,
  uid: '',
  hooks: [
    { name: 'east', orgs: ['alpha', 'beta'] },
    { name: 'west', orgs: ['gamma'] },
  ],
  observers: ['delta'],
} as unknown as ClusterRecord;
const key = new Uint8Array(32).fill(7);
const keyId = clusterKeyId(key, sha256);
const request = new TextEncoder().encode(cluster);

/** Records the disk operations that decide what a power failure leaves. */
function watchDisk() {
  const { fsyncSync, renameSync: rename } = fs;
  const steps: string[] = [];
  const put = (own: Partial<typeof fs>): void => {
    Object.assign(fs, own);
    syncBuiltinESMExports();
  };
  put({
    fsyncSync: (fd) => {
      steps.push(fs.fstatSync(fd).isDirectory() ? 'sync folder' : 'sync file');
      fsyncSync(fd);
    },
    renameSync: (from, to) => {
      steps.push('rename');
      rename(from, to);
    },
  });
  return { steps, restore: () => put({ fsyncSync, renameSync: rename }) };
}

const dirs: string[] = [];
const started: ClusterKeys[] = [];
afterEach(() => {
  for (const keys of started.splice(0)) keys.stop();
  for (const dir of dirs.splice(0)) rmSync(dir, { recursive: true, force: true });
});

function folder(): string {
  const dir = mkdtempSync(join(tmpdir(), 'cluster-keys-'));
  dirs.push(dir);
  return dir;
}

function node(org: string, more: Partial<Deps> = {}): ClusterKeys {
  const keys = new ClusterKeys({
    dir: folder(),
    self: org as ValidatorId,
    org: org as OrgId,
    sha256,
    network: { connected: () => [], request: () => Promise.reject(new Error('nobody')) } as never,
    orgOf: (peer) => peer as string as OrgId,
    cluster: () => record,
    registered: () => keyId,
    clusters: () => [cluster],
    makesKeys: () => true,
    publish: () => Promise.resolve(),
    info: () => undefined,
    warn: () => undefined,
    ...more,
  });
  started.push(keys);
  keys.start();
  return keys;
}

test('P5: only organisations that serve or observe the cluster get its key', async () => {
  const dir = folder();
  writeFileSync(join(dir, `${cluster}.key`), key);
  const keys = node('alpha', { dir });
  await vi.waitFor(() => expect(keys.get(cluster)?.keyId).toBe(keyId), LONG_WAIT);
  for (const org of ['beta', 'gamma', 'delta']) expect(keys.serve(org as OrgId, request)).toEqual(key);
  expect(() => keys.serve('epsilon' as OrgId, request)).toThrow(
    expect.objectContaining({ code: 'CLUSTER_KEY_MISSING' }),
  );
});

test('a key that the chain does not name is refused, and the named one is only accepted from its owner', async () => {
  const dir = folder();
  const answers: Record<string, Uint8Array> = { alpha: new Uint8Array(32).fill(8), beta: key };
  const network = { connected: () => Object.keys(answers), request: async (peer: string) => answers[peer] } as never;
  const keys = node('gamma', { dir, network });
  await vi.waitFor(() => expect(keys.get(cluster)?.key).toEqual(key), LONG_WAIT);
  const [file = ''] = readdirSync(dir);
  expect(statSync(join(dir, file)).mode & 0o777).toBe(0o600);
  // After a restart it has the key without a peer.
  const again = node('gamma', { dir });
  await vi.waitFor(() => expect(again.get(cluster)?.key).toEqual(key), LONG_WAIT);
});

test('the first organisation of the first hook creates it, and has it on disk before the chain names it', async () => {
  const dir = folder();
  const published: Hash[] = [];
  const disk = watchDisk();
  const publish = async (_cluster: ClusterId, id: Hash): Promise<void> => {
    // After a power failure a renamed file exists only if its folder was synced too.
    expect(disk.steps).toEqual(['sync file', 'rename', 'sync folder']);
    published.push(clusterKeyId(readFileSync(join(dir, `${cluster}.key`)), sha256));
    expect(published.at(-1)).toBe(id);
  };
  const registered = (): Hash | undefined => published[0];
  const other = folder();
  node('beta', { dir: other, registered });
  const maker = node('alpha', { dir, registered, publish });
  await vi.waitFor(() => expect(maker.get(cluster)).toBeDefined(), LONG_WAIT);
  disk.restore();
  expect(published).toHaveLength(1);
  expect(readdirSync(other)).toEqual([]);
});

test('a replica makes no key while another one is to make it', async () => {
  const dir = folder();
  const makesKeys = vi.fn<Deps['makesKeys']>(() => false);
  node('alpha', { dir, registered: () => undefined, makesKeys });
  await vi.waitFor(() => expect(makesKeys.mock.calls.length).toBeGreaterThan(1), LONG_WAIT);
  expect(readdirSync(dir)).toEqual([]);
});

test('P5: a node whose organisation neither serves nor observes the cluster does not ask for its key', async () => {
  const ask = vi.fn<() => Promise<Uint8Array>>(() => Promise.resolve(key));
  const clusters = vi.fn<Deps['clusters']>(() => [cluster]);
  node('epsilon', { clusters, network: { connected: () => ['alpha'], request: ask } as never });
  // The second round begins when the first one is over.
  await vi.waitFor(() => expect(clusters.mock.calls.length).toBeGreaterThan(1), LONG_WAIT);
  expect(ask).not.toHaveBeenCalled();
});
