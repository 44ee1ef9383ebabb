import { status } from '@grpc/grpc-js';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { compile, nodeEntryPoints } from '../../../cmd/build.ts';
import { HANDSHAKE_LIMITS } from '../../../src/etcd/server/listener.ts';
import { REPOSITORY_DIR } from '../../../tools/control-plane/binaries.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { bytes, EtcdClient, type WatchClient } from './harness/client.ts';
import { Certificates, serve, startServedStore, type ServedStore } from './harness/endpoint.ts';
import { watchOnConnections } from './harness/many-watches.ts';

const certificates = new Certificates();
let served: ServedStore;
let client: EtcdClient;

beforeAll(async () => {
  served = await startServedStore(await certificates.issue());
  client = new EtcdClient(served.endpoint);
});

afterAll(async () => {
  client[Symbol.dispose]();
  await served.stop();
  certificates[Symbol.dispose]();
});

const prefix = (name: string) => ({ key: bytes(`${name}/`), rangeEnd: bytes(`${name}0`) });
const keysOf = (count: number, name: string): string[] =>
  Array.from({ length: count }, (_, i) => `${name}/${String(i).padStart(4, '0')}`);

async function putAll(keys: readonly string[], value: string | Buffer, lease = 0): Promise<void> {
  for (let i = 0; i < keys.length; i += 200)
    await Promise.all(keys.slice(i, i + 200).map((key) => client.put(key, value, lease)));
}

async function created(...requests: readonly object[]): Promise<WatchClient> {
  const watch = client.watch(...requests);
  for (const _ of requests) expect(await watch.next()).toMatchObject({ created: true, canceled: false });
  return watch;
}

describe('access', () => {
  test('a client without a certificate, or with one of another authority, is refused', async () => {
    using others = await new Certificates().issue();
    using anonymous = new EtcdClient(served.endpoint, false);
    using stranger = new EtcdClient({ ...served.endpoint, ...others.files, caFile: served.endpoint.caFile });
    for (const each of [anonymous, stranger])
      await expect(each.call('Status', {})).rejects.toMatchObject({ code: status.UNAVAILABLE });
    expect(await client.call('Status', {})).toMatchObject({ version: '3.6.0', leader: 1, errors: [] });
  });

  test('replaced certificates count without a restart', async () => {
    using own = await new Certificates().issue();
    const endpoint = own.endpoint((await freePorts(1))[0]!);
    const server = await serve(served.store, endpoint);
    await own.issue();
    using renewed = new EtcdClient(endpoint);
    await expect.poll(() => renewed.call('Status', {})).toMatchObject({ version: '3.6.0' });
    await server.stop();
  });

  test('a port that is taken, or a client CA that is none, prevents the start', async () => {
    const { store, endpoint } = served;
    await expect(serve(store, endpoint)).rejects.toMatchObject({ code: 'NODE_PORT_IN_USE' });
    const withKey = serve(store, { ...endpoint, caFile: endpoint.keyFile });
    await expect(withKey).rejects.toMatchObject({ code: 'NODE_FILE_UNREADABLE' });
  });
});

describe('limits', () => {
  test('5,000 authenticated connections each get the event of their watch', async () => {
    expect(await watchOnConnections(served.endpoint, 5_000)).toBe(5_000);
  });

  test('connections that never authenticate replace each other, and keep no client out', async () => {
    const idle: Socket[] = [];
    while (idle.length < HANDSHAKE_LIMITS.unauthenticatedPerAddressMax + 10) {
      const socket = connect(Number(new URL(served.endpoint.url).port), '127.0.0.1').resume();
      idle.push(socket);
      await once(socket, 'connect');
    }
    using late = new EtcdClient(served.endpoint);
    expect(await late.call('Status', {})).toMatchObject({ leader: 1 });
    const open = idle.filter(({ readable }) => readable).length;
    for (const socket of idle) socket.destroy();
    expect(open).toBeLessThanOrEqual(HANDSHAKE_LIMITS.unauthenticatedPerAddressMax);
  });

  test('a value of 1.5 MiB with its key is stored, and a much larger request is refused unread', async () => {
    const value = Buffer.alloc(1.5 * 2 ** 20 - 3, 7);
    await client.put('big', value);
    expect((await client.call('Range', { key: bytes('big') })).kvs[0]?.value.equals(value)).toBe(true);
    await expect(client.put('big', Buffer.alloc(3 << 20))).rejects.toMatchObject({ code: status.RESOURCE_EXHAUSTED });
  });

  test('a key may be longer than the keys of the database', async () => {
    const key = 'k'.repeat(100_000);
    await client.put(key, '');
    for (const rangeEnd of ['', `${key}z`])
      expect(await client.call('Range', { key: bytes(key), rangeEnd: bytes(rangeEnd) })).toMatchObject({ count: 1 });
  });

  test('the longest lease is granted for 31 days', async () => {
    const { ID, TTL } = await client.call('LeaseGrant', { TTL: 9e9 });
    await client.put('leased', '', ID);
    expect([TTL, served.store.get('leased')?.lease]).toEqual([31 * 86_400, ID]);
  });
});

describe('a list of many slices', () => {
  const keys = keysOf(600, 'list');
  beforeAll(async () => {
    await putAll(keys, 'small');
    await putAll(keys.slice(300, 305), Buffer.alloc(600_000));
  });

  test.each([0, 255, 256, 257, 302, 599, 600, 601])(
    'with limit %i has each key once, and counts all',
    async (limit) => {
      const { kvs, count, more } = await client.call('Range', { ...prefix('list'), limit });
      expect(kvs.map(({ key }) => key.toString())).toEqual(keys.slice(0, limit || undefined));
      expect({ count, more }).toEqual({ count: 600, more: limit > 0 && limit < 600 });
    },
  );
});

describe('a watch', () => {
  test('whose client does not read loses nothing, and delays no other; progress comes after its events', async () => {
    using slow = await created({ ...prefix('slow'), prevKv: true });
    using other = await created(prefix('other'));
    // More responses than the buffers of both sides hold.
    const revisions: number[] = [];
    for (let i = 0; i < 60; i++) revisions.push(await client.put('slow/key', Buffer.alloc(50_000, i)));
    const last = await client.put('other/key', '');
    expect((await other.next()).events).toHaveLength(1);

    slow.send({ progressRequest: {} });
    const seen: number[] = [];
    let response = await slow.next();
    for (; response.watchId !== -1; response = await slow.next())
      seen.push(...response.events.map(({ kv }) => kv.modRevision));
    expect(seen).toEqual(revisions);
    expect(response.header.revision).toBe(last);
  });

  test('gets all deletions of a lease in one response, however large', async () => {
    const { ID } = await client.call('LeaseGrant', { TTL: 12 });
    await putAll(keysOf(3, 'lease'), Buffer.alloc(600_000), ID);
    using watch = await created({
      ...prefix('lease'),
      prevKv: true,
      filters: [0],
      startRevision: served.store.revision,
    });
    const { events } = await watch.next();
    expect(events.map(({ type, prevKv }) => [type, prevKv?.value.length])).toEqual(Array(3).fill([1, 600_000]));
  });

  test('that starts in the future is told no progress below its start', async () => {
    const startRevision = served.store.revision + 2;
    using watch = await created({ ...prefix('future'), startRevision });
    watch.send({ progressRequest: {} });
    for (const key of ['future/early', 'elsewhere']) await client.put(key, '');
    expect(await watch.next()).toMatchObject({ watchId: -1, events: [], header: { revision: startRevision } });
  });

  test('is cancelled alone, and is not counted once its stream has gone', async () => {
    {
      using watch = await created({ ...prefix('two'), watchId: 7 }, prefix('two'));
      watch.send({ createRequest: { ...prefix('two'), watchId: 7 } });
      expect(await watch.next()).toMatchObject({ canceled: true, cancelReason: expect.stringContaining('duplicate') });
      watch.send({ cancelRequest: { watchId: 7 } });
      expect(await watch.next()).toMatchObject({ watchId: 7, canceled: true });
      await client.put('two/key', '');
      watch.send({ progressRequest: {} });
      expect([(await watch.next()).watchId, (await watch.next()).watchId]).toEqual([0, -1]);
    }
    await expect.poll(() => served.registry.metrics()).toContain('kubectl_chain_store_api_watches 0\n');
  });
});

test("the compiled node finds etcd's definitions without any package", async () => {
  const [entry, folder] = [join(certificates.dir, 'entry.ts'), join(certificates.dir, 'compiled')];
  const protocol = JSON.stringify(join(REPOSITORY_DIR, 'src/etcd/server/protocol.ts'));
  writeFileSync(
    entry,
    `const { Watch } = (await import(${protocol})).METHODS;
    console.log(Watch.responseDeserialize(Watch.responseSerialize({ watchId: -1 })).watchId);`,
  );
  await compile(folder, nodeEntryPoints(entry));
  expect((await promisify(execFile)(process.execPath, [join(folder, 'chain-node.mjs')])).stdout).toBe('-1\n');
});
