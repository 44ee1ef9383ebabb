import type { ServiceError } from '@grpc/grpc-js';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { WatchEvent } from '../../../src/etcd/server/protocol.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { startProcess, terminate, type ProcessIdentity } from '../../../tools/control-plane/process.ts';
import { seededRandom } from '../../seed.ts';
import { bytes, EtcdClient } from './harness/client.ts';
import { Certificates, startServedStore, type Endpoint, type ServedStore } from './harness/endpoint.ts';
import { http1, http2 } from './harness/http.ts';

const REQUESTS = Number(process.env['SAME_ANSWERS_REQUESTS'] ?? 800);
/** Prefixes of each other, and the lowest and highest bytes. */
const KEYS = ['\0', 'a', 'a\0', 'a\0\0', 'a/', 'a/b', 'a/c', 'a0', 'b', 'b\xff', '\x80', '\xff\xff'];

const random = seededRandom();
const certificates = new Certificates();
let served: ServedStore;
let etcd: ProcessIdentity;
let endpoint: Endpoint;
let ours: EtcdClient;
let theirs: EtcdClient;
let revision = 1;
let compacted = 0;
/** The two choose different ids: ours for each of theirs. */
const leases = new Map<number, number>();

beforeAll(async () => {
  const { etcd: command } = await ensureBinaries(['etcd']);
  const { dir, files } = await certificates.issue();
  endpoint = certificates.endpoint((await freePorts(1))[0]!);
  const args = [
    ...[`--data-dir=${join(dir, 'etcd')}`, '--listen-peer-urls=http://127.0.0.1:0', '--unsafe-no-fsync'],
    ...[`--listen-client-urls=${endpoint.url}`, `--advertise-client-urls=${endpoint.url}`],
    ...[`--cert-file=${files.certFile}`, `--key-file=${files.keyFile}`],
  ];
  etcd = await startProcess({ command, args, logFile: join(dir, 'etcd.log'), detached: false });
  served = await startServedStore(certificates);
  [ours, theirs] = [new EtcdClient(served.endpoint), new EtcdClient(endpoint)];
});

afterAll(async () => {
  for (const client of [ours, theirs]) client[Symbol.dispose]();
  await Promise.all([served.stop(), terminate(etcd, 0)]);
  certificates[Symbol.dispose]();
});

/** Without what names the server. */
function comparable(answer: unknown, leaseOf: (id: number) => number | undefined): unknown {
  return JSON.parse(JSON.stringify(answer), (name, value) => {
    if (name === 'header') return value?.revision;
    if (name === 'lease') return value === 0 ? 0 : leaseOf(value as number);
    return value?.type === 'Buffer' ? Buffer.from(value.data as number[]).toString('latin1') : value;
  });
}
const fromOurs = (answer: unknown): unknown => comparable(answer, (id) => id);
const fromTheirs = (answer: unknown): unknown => comparable(answer, (id) => leases.get(id));

const key = (): Buffer => bytes(random.chance(0.02) ? '' : random.pick(KEYS));
/** An empty one is left out, as Go's client does: etcd would take it for '\0'. */
const rangeEnd = (): Buffer | undefined => (random.chance(0.3) ? undefined : bytes(random.pick(KEYS)));
const someRevision = (): number => random.between(Math.max(compacted - 2, 1), revision + 1);
/** Also what no store reaches. */
const extreme = (): number => random.pick([-1, 2 ** 31, 2 ** 48, 2 ** 62]);

type Request = readonly [method: Parameters<EtcdClient['call']>[0], withLease: (lease: number) => object];

async function randomRequest(): Promise<Request> {
  const [k, prevKv] = [key(), random.chance(0.5)];
  const value = bytes(random.chance(0.1) ? '' : `\0\xff${random.u32()}`);
  const put = (lease: number): object => ({ key: k, value, lease, prevKv });
  const get = { key: k, keysOnly: random.chance(0.2), countOnly: random.chance(0.1) };
  const kind = random.below(40);
  if (kind < 5) return ['Put', put];
  if (kind < 7) return ['DeleteRange', () => ({ key: k, prevKv })];
  if (kind < 8) {
    const request = { revision: random.chance(0.1) ? extreme() : someRevision() };
    return ['Compact', () => request];
  }
  if (kind < 17) {
    const current = k.length === 0 ? undefined : (await theirs.call('Range', { key: k })).kvs[0];
    const stated = (right = 0): number => (random.chance(0.7) ? right : random.pick([0, someRevision(), extreme()]));
    const compare = random.chance(0.7)
      ? { key: k, target: 2, modRevision: stated(current?.modRevision) }
      : { key: k, target: 0, version: stated(current?.version) };
    const [isPut, failure] = [random.chance(0.7), random.chance(0.7) ? [{ requestRange: get }] : []];
    const write = (lease: number) => (isPut ? { requestPut: put(lease) } : { requestDeleteRange: { key: k, prevKv } });
    return ['Txn', (lease) => ({ compare: [compare], success: [write(lease)], failure })];
  }
  const request = {
    ...get,
    rangeEnd: rangeEnd(),
    limit: random.between(-1, 4),
    revision: random.pick([0, 0, 0, someRevision(), someRevision(), someRevision(), extreme()]),
    serializable: random.chance(0.3),
    sortOrder: random.pick([0, 0, 1]),
  };
  return ['Range', () => request];
}

/** Events from `startRevision` to the present, or why there are none. */
async function watched(client: EtcdClient, request: object): Promise<unknown> {
  using watch = client.watch(request);
  const created = await watch.next();
  if (created.canceled) return created.cancelReason;
  // etcd ignores a request for progress until the watch has caught up.
  const asking = setInterval(() => watch.send({ progressRequest: {} }), 20);
  try {
    const events: WatchEvent[] = [];
    for (;;) {
      const response = await watch.next();
      if (response.canceled) return { compactRevision: response.compactRevision };
      if (response.watchId === -1) return { events, header: response.header };
      events.push(...response.events);
    }
  } finally {
    clearInterval(asking);
  }
}

async function compareWatch(): Promise<void> {
  const startRevision = Math.min(someRevision(), revision);
  const filters = random.pick([[], [], [0], [1]]);
  const request = { key: key(), rangeEnd: rangeEnd(), startRevision, filters, prevKv: random.chance(0.8) };
  const [our, their] = await Promise.all([watched(ours, request), watched(theirs, request)]);
  expect(fromOurs(our), JSON.stringify(request)).toEqual(fromTheirs(their));
}

test('random requests and watches get the answers and errors of a real etcd', async () => {
  await expect.poll(() => theirs.call('Range', { key: bytes('a') }), { timeout: 120_000 }).toBeDefined();
  for (const ID of [101, 102]) {
    await theirs.call('LeaseGrant', { ID, TTL: 3_600 });
    leases.set(ID, (await ours.call('LeaseGrant', { TTL: 3_600 })).ID);
  }
  const errors = new Set<string>();
  const refusal = ({ code, details }: ServiceError): object => (errors.add(details), { code, details });
  for (let i = 0; i < REQUESTS; i++) {
    const [method, request] = await randomRequest();
    const lease = random.pick([0, 0, 0, 0, 0, 101, 102, random.pick([999, extreme()])]);
    const [our, their] = await Promise.all([
      ours.call(method, request(leases.get(lease) ?? lease)).catch(refusal),
      theirs.call(method, request(lease)).catch(refusal),
    ]);
    expect(fromOurs(our), `${i}: ${method} ${JSON.stringify(request(lease))}`).toEqual(fromTheirs(their));
    ({ revision, compactedRevision: compacted } = served.store);
    if (i % 20 === 19) await compareWatch();
  }
  expect(errors.size).toBeGreaterThanOrEqual(3);
});

test.each([
  ['Put', { key: bytes('a'), value: Buffer.alloc(1.5 * 2 ** 20 + 1) }],
  ['Put', { key: bytes('a'), value: bytes('b'), ignoreValue: true }],
  ['Put', { key: bytes('a'), lease: 5, ignoreLease: true }],
  ['Range', { key: bytes('a'), sortOrder: 7 }],
  ['LeaseGrant', { TTL: 9_000_000_001 }],
] as const)('bad request %#, a %s, gets the error of a real etcd', async (method, request) => {
  const { code, details } = (await theirs.call(method, request).catch((error: unknown) => error)) as ServiceError;
  await expect(ours.call(method, request)).rejects.toMatchObject({ code, details });
});

test.each([
  'GET /health',
  'GET /health?serializable=true&exclude=NOSPACE',
  'GET /livez?verbose',
  'GET /readyz',
  'GET /readyz?verbose&exclude=data_corruption',
  'GET /readyz/linearizable_read?verbose',
  'GET /version',
  'GET /readyz/other',
  'POST /health',
  'HEAD /readyz',
])('%s gets the answer of etcd, over HTTP/1.1 and HTTP/2', async (line) => {
  const [method = '', path = ''] = line.split(' ');
  // etcd lists its checks in any order, and learns its storage version some seconds after its start.
  const words = (answer: string): string[] =>
    answer
      .replaceAll(/3\.6\.\d+|unknown/g, '3.6')
      .split(/\s/)
      .sort();
  for (const ask of [http1, http2])
    expect(words(await ask(served.endpoint, path, method))).toEqual(words(await ask(endpoint, path, method)));
});
