/** One cluster moves from an etcd into the store and out into another etcd, with the commands of docs/store.md. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { exportToEtcd } from '../../src/etcd/transfer/commands.ts';
import { openDump } from '../../src/etcd/transfer/dump-file.ts';
import { ALL_KEYS, EtcdClient, keyBytes } from '../../src/etcd/transfer/etcd-client.ts';
import { JSON_STORAGE } from '../../src/etcd/transfer/setup.ts';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import { layoutOf } from '../../tools/control-plane/layout.ts';
import type { HttpsClient } from '../../tools/control-plane/request.ts';
import { updateState, type EtcdAddress } from '../../tools/control-plane/state.ts';
import { NODE, ROOT } from '../../tools/playground/paths.ts';
import { startPlayground, type Playground } from '../../tools/playground/playground.ts';
import { shippedNode } from '../../tools/playground/programs.ts';
import { runCommand } from '../../tools/playground/run-command.ts';
import { createConfigMap } from './harness/objects.ts';

/** More than one page and one transaction. */
const CONFIG_MAPS = 230;
const RESOURCES = ['/api/v1/namespaces', '/api/v1/configmaps', '/api/v1/secrets', '/apis/example.com/v1/orders'];
const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-transfer-'));
const [importFile, exportFile] = [join(dir, 'cluster.import'), join(dir, 'cluster.export')];
let old: Cluster;
let etcd: EtcdClient;
let playground: Playground;
let objects: Readonly<Record<string, unknown>>;

const store = async (...args: string[]) => runCommand(NODE, [await shippedNode(), 'store', ...args]);
const flagsOf = ({ endpoint, caFile, certFile, keyFile }: EtcdAddress): string[] => [
  ...['--etcd', endpoint, '--etcd-cafile', caFile],
  ...['--etcd-certfile', certFile, '--etcd-keyfile', keyFile],
];
const runImport = (access = old.etcd) => store('import', '--out', importFile, ...flagsOf(access));
const dumps = (): string[] => readdirSync(dir).filter((name) => name.startsWith('cluster.'));

/** By uid, without the revision. The API server itself rewrites what is in kube-system. */
async function objectsIn({ request }: Pick<HttpsClient, 'request'>): Promise<Readonly<Record<string, unknown>>> {
  type Item = { metadata: { uid: string; namespace?: string } };
  const list = async (path: string): Promise<Item[]> => {
    // A new API server answers 429 until it has filled the cache of a custom resource.
    await vi.waitUntil(async () => (await request(path)).status === 200, { timeout: 60_000, interval: 200 });
    return (await request(path)).json<{ items: Item[] }>().items;
  };
  const lists = await Promise.all(RESOURCES.map(list));
  const items = lists.flat().filter(({ metadata }) => metadata.namespace !== 'kube-system');
  return Object.fromEntries(
    items.map((item) => [item.metadata.uid, { ...item, metadata: { ...item.metadata, resourceVersion: '' } }]),
  );
}

beforeAll(async () => {
  old = await startCluster({ dir: join(dir, 'old') });
  etcd = new EtcdClient(old.etcd);
  const create = async (path: string, body: object) => (await old.request(path, { method: 'POST', body })).status;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  await create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'orders.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'orders', kind: 'Order' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
  for (let i = 0; i < CONFIG_MAPS; i += 1)
    await create('/api/v1/namespaces/default/configmaps', {
      metadata: { name: `c${i}` },
      data: { text: `größe ${i}` },
    });
  for (const name of ['large', 'larger'])
    await create('/api/v1/namespaces/default/secrets', { metadata: { name }, stringData: { a: 'x'.repeat(700_000) } });
  const order = { apiVersion: 'example.com/v1', kind: 'Order', metadata: { name: 'first' }, spec: { count: 1 } };
  while ((await create('/apis/example.com/v1/orders', order)) === 404);

  await old.kill('kube-apiserver');
  await updateState(layoutOf(old.dir), (state) => ({
    ...state,
    components: state.components.map((one) =>
      one.name === 'etcd' ? one : { ...one, args: [...one.args, JSON_STORAGE] },
    ),
  }));
  await old.start('kube-apiserver');
  const [rewrite = ''] =
    /kubectl get .*kubectl replace.*/.exec(readFileSync(join(ROOT, 'docs/store.md'), 'utf8')) ?? [];
  const env = {
    KUBECONFIG: old.kubeconfig,
    KUBECACHEDIR: old.kubectlCacheDir,
    PATH: `${dirname(old.kubectl)}:${process.env['PATH']}`,
  };
  // A lease that is renewed meanwhile makes it fail, but has been rewritten too. The import finds whatever has not.
  await runCommand('sh', ['-c', rewrite], { env, timeoutMs: 240_000 });
  objects = await objectsIn(old);
});

afterAll(async () => {
  etcd?.close();
  await Promise.all([old?.stop(), playground?.stop()]);
  rmSync(dir, { recursive: true, force: true });
});

test('import refuses an etcd that it cannot read, that is in use, or that has other encodings, and writes no file', async () => {
  expect((await runImport({ ...old.etcd, caFile: old.caFile })).stderr).toMatch(/certificate.*ETCD_REQUEST_FAILED/s);
  expect((await runImport({ ...old.etcd, keyFile: old.caFile })).stderr).toContain('ETCD_ACCESS_INVALID');
  expect((await runImport({ ...old.etcd, endpoint: 'etcd' })).stderr).toContain('one URL with a port');
  expect(await runImport()).toMatchObject({ code: 1, stderr: expect.stringContaining('IMPORT_SOURCE_IN_USE') });

  await old.kill('kube-apiserver');
  const others = { '/registry/pods/default/a': 'k8s\0\n\t', '/registry/secrets/default/b': 'k8s:enc:aescbc:v1:key1:x' };
  for (const [key, value] of Object.entries(others))
    await etcd.call('Put', { key: keyBytes(key), value: Buffer.from(value) });
  await expect
    .poll(async () => (await runImport()).stderr, { timeout: 90_000, interval: 3_000 })
    .toContain('"/registry/pods/default/a" (protobuf), "/registry/secrets/default/b" (encrypted); 2 in all');
  for (const key of Object.keys(others)) await etcd.call('DeleteRange', { key: keyBytes(key) });
  expect(dumps()).toEqual([]);
});

test('a store that begins with an import has every object, with its uid and revision, and continues above', async () => {
  const { stdout, stderr } = await runImport();
  const { revision, keys, sha256 } = openDump(importFile);
  expect(JSON.parse(stdout)).toEqual({ revision, keys, sha256 });
  expect(stderr).toMatch(/^reading up to \d+ keys at revision \d+$/m);
  expect((await runImport()).stderr).toContain('already exists');
  await etcd.call('Put', { key: keyBytes('later') });
  const again = await store('import', '--out', join(dir, 'again'), '--revision', `${revision}`, ...flagsOf(old.etcd));
  expect(again.stdout).toBe(stdout);

  playground = await startPlayground({ dir: join(dir, 'chain'), store: 'chain', importFile, steady: true });
  expect(Object.keys(objects).length).toBeGreaterThan(CONFIG_MAPS + 3);
  expect(await objectsIn(playground.cluster)).toMatchObject(objects);
  const [before] = (await etcd.call('Range', { key: keyBytes('/registry/configmaps/default/c7') })).kvs;
  const after = await playground.cluster.request('/api/v1/namespaces/default/configmaps/c7');
  expect(after.json()).toMatchObject({ metadata: { resourceVersion: `${before?.modRevision}` } });
  const { object } = await createConfigMap(playground, 'alice', 'default', 'later');
  expect(Number(object.metadata?.resourceVersion)).toBeGreaterThan(revision);
  objects = await objectsIn(playground.cluster);
});

test('setup keeps existing certificates, and prints the flags of the API server', async () => {
  const { config } = playground.layout.org('alpha');
  const { stdout, stderr } = await store('setup', '--config', config);
  expect(stderr).toContain('the certificates exist');
  expect(stdout).toContain(`--etcd-servers=${playground.cluster.etcd.endpoint}\n`);
  expect(statSync(playground.cluster.etcd.keyFile).mode & 0o777).toBe(0o600);
  expect((await store('setup', '--config', config, '--host', 'other.example')).stderr).toContain(
    'not for other.example',
  );
});

test('without a quorum, an export gives a private file, and fills an empty etcd with every object', async () => {
  await playground.cluster.stop();
  await Promise.all([1, 2, 3].map((index) => playground.kill(index)));
  const fromNode = ['export', '--config', playground.layout.org('alpha').config];
  expect(await store(...fromNode, '--out', exportFile)).toMatchObject({ code: 0 });
  expect(statSync(exportFile).mode & 0o777).toBe(0o600);
  const { revision, keys } = openDump(exportFile);
  const toEtcd = flagsOf(old.etcd);
  expect((await store(...fromNode, ...toEtcd)).stderr).toContain('EXPORT_TARGET_NOT_EMPTY');

  await old.kill('etcd');
  rmSync(join(old.dir, 'etcd'), { recursive: true });
  await old.start('etcd');
  etcd.close();
  etcd = new EtcdClient(old.etcd);
  expect((await store(...fromNode, ...toEtcd)).stderr).toContain(`is at revision 1, but clients have seen ${revision}`);
  // In place of `etcdutl snapshot restore --bump-revision`.
  await Promise.all(Array.from({ length: revision }, () => etcd.call('Put', { key: keyBytes('raise') })));
  await etcd.call('DeleteRange', ALL_KEYS);
  writeFileSync(join(dir, 'cut'), `{"kind":"StoreDump","format":1,"revision":1}\n`);
  expect((await store('export', '--from', join(dir, 'cut'), ...toEtcd)).stderr).toContain(
    'the end of the file is missing',
  );
  // The signal counts as set once etcd has the first transactions.
  let checks = 0;
  const signal = Object.defineProperty(new AbortController().signal, 'aborted', {
    get: () => (checks += 1) > CONFIG_MAPS,
  });
  await expect(exportToEtcd(exportFile, old.etcd, { say: () => {}, signal })).rejects.toThrow(
    'is empty again: interrupted',
  );
  expect(await store('export', '--from', exportFile, ...toEtcd)).toMatchObject({
    code: 0,
    stdout: `{"keys":${keys}}\n`,
  });

  await expect(etcd.call('Range', { key: keyBytes('raise'), revision })).rejects.toThrow('compacted');
  await old.start('kube-apiserver');
  expect(await objectsIn(old)).toEqual(objects);
});
