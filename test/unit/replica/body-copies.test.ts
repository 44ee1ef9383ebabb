import { hash as digest } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import type { BodyInfo, NodeDatabase } from '../../../src/db/index.ts';
import { BodyCopies } from '../../../src/replica/copies/body-copies.ts';
import { COPIES_METHOD, decodeMessage, encodeMessage, type Question } from '../../../src/replica/copies/messages.ts';
import type { Hash, ValidatorId } from '../../../src/types/brand.ts';
import { opened, temporaryFolder } from '../db/fixture.ts';
import { introduce, isFullMesh, startNode, until } from '../net/nodes.ts';

const NOW_MS = 1_000_000;
const INFO: BodyInfo = { orgs: ['acme'], expiresMs: 2 * NOW_MS };

/** A database and a mesh, on which `BodyCopies` can be stopped and opened again. It follows the others only after `start`. */
async function replica(name: string, names: readonly string[], journalMax = 1_000) {
  const store: NodeDatabase = await opened(temporaryFolder());
  const asked: Question['ask'][] = [];
  const erased = new Set<Hash>();
  const node = await startNode(name, {
    handlers: {
      onRequest: (from, _method, bytes) => {
        asked.push(decodeMessage<Question>(bytes).ask);
        return self.copies.serve(from, bytes);
      },
    },
  });
  const open = (): BodyCopies => {
    const copies = new BodyCopies({
      store,
      network: node.mesh,
      replicas: () => names.filter((other) => other !== name) as ValidatorId[],
      isErased: (hash) => erased.has(hash),
      nowMs: () => NOW_MS,
      warn: () => undefined,
      journalMax,
    });
    onTestFinished(() => copies.stop());
    return copies;
  };
  const write = async (content: string | Buffer, info = INFO): Promise<Hash> => {
    const bytes = Buffer.from(content);
    const hash = digest('sha256', bytes) as Hash;
    self.copies.stored(hash);
    await store.putBody(hash, bytes, info);
    return hash;
  };
  const self = { node, store, asked, erased, open, write, copies: open() };
  return self;
}

type Replica = Awaited<ReturnType<typeof replica>>;

async function connect(...replicas: readonly Replica[]): Promise<void> {
  const nodes = replicas.map(({ node }) => node);
  await introduce(...nodes);
  await until(() => isFullMesh(...nodes));
}

async function pair(journalMax?: number): Promise<readonly [Replica, Replica]> {
  const both = [await replica('a', ['a', 'b'], journalMax), await replica('b', ['a', 'b'], journalMax)] as const;
  await connect(...both);
  return both;
}

const many = (from: Replica, count: number, prefix = ''): Promise<Hash[]> =>
  Promise.all(Array.from({ length: count }, (_, i) => from.write(`{"n":"${prefix}${i}"}`)));

test('replicas end up with all readers, the later expiry and the sealed values of a body', async () => {
  const [a, b] = await pair();
  const hash = await a.write('{}', { orgs: ['acme'], expiresMs: 3 * NOW_MS });
  await b.write('{}', { orgs: ['cluster/prod'], expiresMs: 2 * NOW_MS, sealed: 'c2VhbGVk' });
  await Promise.all([a.copies.share(), b.copies.share()]);
  for (const { store } of [a, b]) {
    const info = store.bodyInfo(hash);
    expect({ ...info, orgs: info?.orgs.toSorted() }).toEqual({
      orgs: ['acme', 'cluster/prod'],
      expiresMs: 3 * NOW_MS,
      sealed: 'c2VhbGVk',
    });
  }
});

test('bodies travel in batches, and the largest ones arrive too', async () => {
  const [a, b] = await pair();
  const large = [await a.write(Buffer.alloc(15 * 2 ** 20, 'x')), await a.write(Buffer.alloc(2 * 2 ** 20, 'y'))];
  const hashes = [...large, ...(await many(a, 300))];
  // `share` waits for only three seconds, and a busy machine needs longer for these.
  await a.copies.share();
  await until(() => hashes.every((hash) => b.store.bodyInfo(hash) !== undefined));
  expect(hashes.filter((hash) => b.store.getBody(hash) === undefined)).toEqual([]);
  expect(a.asked.filter((ask) => ask === 'bodies')).toHaveLength(7);
});

test('a body that has expired, or that either replica knows to be erased, is not copied', async () => {
  const [a, b] = await pair();
  const expired = await a.write('{"n":"old"}', { ...INFO, expiresMs: NOW_MS });
  const [erasedHere, erasedThere, kept] = (await many(a, 3)) as [Hash, Hash, Hash];
  a.erased.add(erasedHere);
  b.erased.add(erasedThere);
  await a.copies.share();
  await Promise.all([expired, erasedHere, erasedThere].map((hash) => b.copies.fetch(hash)));
  expect([...b.store.bodyHashes()]).toEqual([kept]);
});

test('a replica that was away for longer than the journal reaches gets every body', async () => {
  const [a, b] = await pair(10);
  await a.copies.share();
  const hashes = await many(a, 600);
  expect(a.copies.isAhead).toBe(true);
  b.copies.start();
  await until(() => !a.copies.isAhead);
  expect([...b.store.bodyHashes()]).toEqual(hashes.toSorted());
});

test('a replica that stops hands over its last bodies, and only a crash makes the others compare all of them', async () => {
  const [a, b] = await pair();
  b.copies.start();
  await until(() => !a.copies.isAhead);
  await b.copies.stop();
  b.copies = b.open();
  const last = await a.write('{"n":"last"}');
  await a.copies.stop();
  expect(b.store.hasBody(last)).toBe(true);

  a.copies = a.open();
  a.asked.length = 0;
  b.copies.start();
  await until(() => !a.copies.isAhead);
  expect(a.asked).not.toContain('all');

  const written = a.write('{"n":"just before the crash"}');
  a.copies = a.open();
  await until(() => !a.copies.isAhead);
  expect(b.store.hasBody(await written)).toBe(true);
});

test('a body reaches the third replica when its first one is gone', async () => {
  const names = ['a', 'b', 'c'];
  const [a, b, c] = [await replica('a', names), await replica('b', names), await replica('c', names)];
  await connect(b, c);
  c.copies.start();
  await until(() => !b.copies.isAhead);
  await connect(a, b);
  const hash = await a.write('{}');
  await a.copies.share();
  await a.node.mesh.stop();
  await connect(b, c);
  await until(() => c.store.hasBody(hash));
  expect(c.store.bodyInfo(hash)).toEqual(INFO);
});

test('readers of bodies that have not arrived yet get them with one request', async () => {
  const [a, b] = await pair();
  const hashes = await many(a, 40);
  await Promise.all(hashes.map((hash) => b.copies.fetch(hash)));
  expect(hashes.map((hash) => b.store.bodyInfo(hash))).toEqual(hashes.map(() => INFO));
  expect(a.asked).toEqual(['bodies']);
});

test('P5: the node of another company gets no body this way, and a node without replicas sends and stores nothing', async () => {
  const [a, b] = [await replica('a', ['a']), await replica('b', ['b'])];
  await connect(a, b);
  const hash = await a.write('{}');
  await a.copies.share();
  await b.copies.fetch(hash);
  await a.copies.stop();
  expect([a.asked, b.asked, a.store.local.names('body')]).toEqual([[], [], []]);
  const question = encodeMessage({ ask: 'bodies', hashes: [hash] });
  await expect(b.node.mesh.request(a.node.id, COPIES_METHOD, question, 30_000)).rejects.toThrow('BODY_FORBIDDEN');
});
