import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { seededRandom } from '../../seed.ts';
import { bytes, EtcdClient } from './harness/client.ts';
import { Certificates, FORBIDDEN } from './harness/endpoint.ts';
import { FAULTS } from './harness/faults.ts';
import { objectionTo, Recording, until } from './harness/history.ts';
import { HONEST, StoreProcesses } from './harness/processes.ts';

const certificates = new Certificates();
const file = join(certificates.dir, 'history.json');
let nodes: StoreProcesses;

beforeAll(async () => {
  nodes = await StoreProcesses.start(await certificates.issue());
  using clients = await Recording.start(nodes.endpoints.slice(0, HONEST.length), file);
  await clients.progress(HONEST);
  const random = seededRandom();
  for (const fault of Object.values(FAULTS)) await fault(nodes, clients, random.pick(HONEST));
  await until('a compaction', () => clients.count('compaction', HONEST) > 0);
  await clients.finish();
}, 900_000);

afterAll(async () => {
  await nodes.stop();
  certificates[Symbol.dispose]();
});

test('with a liar, kill -9, partitions and compaction, the history is linearizable and watches keep their guarantees', async () => {
  expect(await objectionTo(file)).toBeUndefined();
  expect(nodes.said).toContain('lied');
});

test('no write that only the liar has signed is stored', async () => {
  await until('a refusal', () => nodes.said.includes('refused'));
  using client = new EtcdClient(nodes.endpoints[0]!);
  await expect.poll(() => client.call('Range', { key: bytes(FORBIDDEN) })).toMatchObject({ count: 0 });
});

test('without a quorum, watches end and requests are refused with "no leader", while the own copy can be read', async () => {
  using client = new EtcdClient(nodes.endpoints[0]!);
  await expect.poll(() => client.put('before', 'stored')).toBeGreaterThan(0);
  using watch = client.watch({ key: bytes('quiet') });
  await watch.next();
  await nodes.kill([1, 2]);
  const noLeader = { code: 14, details: 'etcdserver: no leader' };
  await expect(watch.next()).rejects.toMatchObject(noLeader);
  using late = client.watch({ key: bytes('quiet') });
  await expect(late.next()).rejects.toMatchObject(noLeader);
  await expect(client.put('after', '')).rejects.toMatchObject(noLeader);
  await expect(client.call('Range', { key: bytes('before') })).rejects.toMatchObject(noLeader);
  expect(await client.call('Range', { key: bytes('before'), serializable: true })).toMatchObject({ count: 1 });
});

describe('the checker finds', () => {
  interface Operation {
    Request: { Type: string; Range: { Revision: number } | null };
    Response: { Error: string; Revision: number };
  }
  interface WatchResponse {
    Events: { Revision: number; PrevValue: { Version: number } | null }[] | null;
    IsProgressNotify: boolean;
    Revision: number;
  }
  type History = { Operations: Operation[] | null; Watches: { Responses: WatchResponse[] | null }[] | null }[];

  const withEvents = (responses: WatchResponse[] | null): WatchResponse[] =>
    responses?.filter(({ Events }) => Events) ?? [];
  /** Of the first watch that got several. */
  const responsesOf = (history: History): WatchResponse[] =>
    history.flatMap(({ Watches }) => Watches ?? []).find(({ Responses }) => withEvents(Responses).length > 2)!
      .Responses!;

  test.each<[string, RegExp, (history: History) => void]>([
    [
      'a read that misses an acknowledged write',
      /Linearization failed/,
      (history) => {
        const reads = history.flatMap(({ Operations }) => Operations ?? []);
        // All clients start after the write of revision 2.
        reads.find(({ Request, Response }) => Request.Range?.Revision === 0 && !Response.Error)!.Response.Revision = 1;
      },
    ],
    [
      'an event that comes twice',
      /broke Unique/,
      (history) => {
        const events = withEvents(responsesOf(history))[0]!.Events!;
        events.push(events.at(-1)!);
      },
    ],
    [
      'progress that comes before its events',
      /broke Bookmarkable/,
      (history) => {
        const responses = responsesOf(history);
        responses.unshift({ Events: null, IsProgressNotify: true, Revision: withEvents(responses)[1]!.Revision });
      },
    ],
    [
      'a lost event',
      // The second, if its write got no answer and no other watch saw it.
      /broke Reliable|no request explains/,
      (history) => void withEvents(responsesOf(history))[1]!.Events!.pop(),
    ],
  ])('%s', async (_, objection, falsify) => {
    const history = JSON.parse(readFileSync(file, 'utf8')) as History;
    falsify(history);
    writeFileSync(`${file}.false`, JSON.stringify(history));
    expect(await objectionTo(`${file}.false`)).toMatch(objection);
  });
});
