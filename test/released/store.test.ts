import { globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readNodeConfig } from '../../src/config/config.ts';
import { EtcdClient, keyBytes } from '../../src/etcd/transfer/etcd-client.ts';
import { accessTo, makeStoreCertificates } from '../../src/etcd/transfer/setup.ts';
import { runChainNode } from '../fault/harness/node-run.ts';
import { expectOpens, expectUpgrades, WAIT } from './checks.ts';
import { StoredState } from './state.ts';

/** The objects of a dump by key, without Leases, which the API server renewed between the export and the stop. */
function objectsIn(dump: string): Record<string, object> {
  const rows = readFileSync(dump, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { key?: string });
  const entries = rows.map((row) => [Buffer.from(row.key ?? '', 'base64').toString(), row] as const);
  return Object.fromEntries(entries.filter(([key]) => key.startsWith('/registry/') && !key.includes('leases/')));
}

// The nodes name a cluster that nobody observes here, so this chain is never `healthy`.
test.each([
  ['2611a59', 207],
  ['f18d2348', 214],
  ['885e109d', 214],
  ['a943ee48', 214],
  ['fb6b2fdd', 214],
])('P9: the store of %s has its %i objects as they were, and takes writes under the newest rules', (release, count) =>
  StoredState.use(`${release}-store`, async (state) => {
    const configs = state.configs.map((file) => readNodeConfig(file));
    // Certificates expire, but a stored state must work forever.
    for (const file of globSync(join(state.folder, 'orgs/*/node/tls/*etcd*'))) rmSync(file);
    for (const config of configs) await makeStoreCertificates(config, []);
    const clients = configs.map((config) => new EtcdClient(accessTo(config)));
    onTestFinished(() => clients.forEach((client) => client.close()));
    const key = keyBytes('later');
    const expectAllRead = async (...kvs: readonly object[]): Promise<void> => {
      for (const client of clients) await expect.poll(() => client.call('Range', { key }), WAIT).toMatchObject({ kvs });
    };

    await expectOpens(state);
    await expectAllRead();
    const dump = join(state.folder, 'store.jsonl');
    expect(await runChainNode(['store', 'export', `--config=${state.configs[0]}`, `--out=${dump}`])).toMatchObject({
      code: 0,
    });
    const expected = objectsIn(join(state.folder, 'expected-store.jsonl'));
    expect(Object.keys(expected)).toHaveLength(count);
    expect(objectsIn(dump)).toMatchObject(expected);

    await expectUpgrades(state);
    const value = Buffer.from('yes');
    await clients[0]?.call('Put', { key, value });
    await expectAllRead({ value });
  }),
);
