import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { encodeConsensusMessage } from '../../../../src/codec/consensus-wire.ts';
import { signBytes } from '../../../../src/consensus/sign-bytes.ts';
import type { Anchor, RefusedBatch, Write, WriteResult } from '../../../../src/etcd/ports.ts';
import { LEASES_PER_ORG_MAX } from '../../../../src/etcd/replica/lease-shares.ts';
import { realWorld, type StoreWorld } from '../../../../src/etcd/replica/options.ts';
import type { StoreReplica } from '../../../../src/etcd/replica/replica.ts';
import { decodeAnswer, encodeRequest } from '../../../../src/etcd/replica/signer.ts';
import { BATCH_LIFE_MS, batchHash, encodeBatch } from '../../../../src/etcd/state/batch.ts';
import { batchSignBytes } from '../../../../src/modules/store/batch-signature.ts';
import type { Hash, Height, OrgId, Round, ValidatorId } from '../../../../src/types/brand.ts';
import type { ValidatorIndex } from '../../../../src/types/consensus.ts';
import { beat, filesOf, forgetfulLimits } from '../heartbeats.ts';
import { startStores, type Stores } from '../stores.ts';

const everything = { key: '', end: '\0' };

async function start(
  settings?: Parameters<typeof startStores>[0],
): Promise<Stores & { at: (index: number) => StoreReplica }> {
  const cluster = await startStores(settings);
  onTestFinished(() => cluster.stop());
  return { ...cluster, at: (index) => cluster.stores[index] as StoreReplica };
}

function put(store: StoreReplica, key: string, value: string | null, more: Partial<Write> = {}): Promise<WriteResult> {
  return store.write({ key, compare: null, value: value === null ? null : Buffer.from(value), lease: 0, ...more });
}

async function read(store: StoreReplica): Promise<Record<string, string>> {
  await store.barrier();
  const found = store.range(everything, store.revision, Infinity);
  return Object.fromEntries(found.map(({ key, value }) => [key, value().toString()]));
}

describe('four nodes of the store', { timeout: 300_000 }, () => {
  it('keep what they acknowledged over a restart of all, with no value readable in any file', async () => {
    const { at, plan, stopNode, startNode } = await start();
    const [secret, large] = ['correct-horse-battery', 'x'.repeat(1_500_000)];
    await Promise.all([put(at(0), 'secret', secret), put(at(1), 'large', large)]);
    await expect(put(at(0), 'larger', large + large)).rejects.toMatchObject({ reason: 'too-large' });
    await Promise.all([0, 1, 2, 3].map(stopNode));
    const readable = (text: string): string[] => filesOf(plan.dir).filter((file) => readFileSync(file).includes(text));
    expect(readable('secret')).not.toEqual([]);
    expect(readable(secret)).toEqual([]);
    await Promise.all([0, 1, 2, 3].map(startNode));
    await expect.poll(() => read(at(3))).toEqual({ secret, large });
    expect(at(3).get('large')?.org).toBe('org-1');
  });

  it('tell readers of a precommit that a restarted node has only in the unreplayed part of its log', async () => {
    // As after a crash before the log has recorded its new start.
    const openWal: StoreWorld['openWal'] = async (...args) => {
      const opened = await realWorld.openWal(...args);
      opened.wal.truncateBefore = async () => undefined;
      return opened;
    };
    const { at, plan, stopNode, startNode } = await start({
      change: (options) => ({ ...options, world: { ...realWorld, openWal } }),
    });
    const [database, older] = [join(plan.dir, 'org-0', 'db'), join(plan.dir, 'older')];
    await put(at(0), 'first', 'x');
    await stopNode(0);
    cpSync(database, older, { recursive: true });
    // Node 0 fetches these blocks, so its log lacks them, and a replay cannot get past them.
    for (const key of ['a', 'b', 'c']) await put(at(1), key, 'x');
    await startNode(0);
    await expect.poll(() => read(at(0))).toHaveProperty('c');
    await expect.poll(() => at(0).consensus.mesh.connected()).toHaveLength(3);
    // Now no block is decided without its precommit.
    await stopNode(3);
    await put(at(0), 'last', 'x');
    const decided = at(0).height;
    await Promise.all([0, 1, 2].map(stopNode));
    rmSync(database, { recursive: true });
    renameSync(older, database);
    const restarted = await startNode(0);
    expect(restarted.height).toBeLessThan(decided - 1);
    expect(restarted.consensus.reached()).toBeGreaterThanOrEqual(decided);
  });

  it('sign no batch that its sender could keep for later', async () => {
    const { at } = await start();
    const { mesh, sign } = at(0).consensus;
    await expect.poll(() => mesh.connected().length).toBe(3);
    const ask = (lifeMs: number): Promise<Uint8Array> => {
      const batch = { nonce: 1, notAfterMs: Date.now() + lifeMs, mainHeight: 0, revision: 0, operations: [] };
      const body = encodeBatch({ ...batch, sender: 'org-0' as ValidatorId });
      const signature = sign(batchSignBytes('ab'.repeat(32) as Hash, 'org-0' as OrgId, batchHash(body)));
      return mesh.request('org-1' as ValidatorId, 'sign', encodeRequest(signature, body), 30_000);
    };
    expect(decodeAnswer(await ask(BATCH_LIFE_MS))).toHaveLength(64);
    await expect(ask(3_600_000)).rejects.toMatchObject({ code: 'NET_REFUSED' });
  });

  it('raise the alarm about a validator that signs twice', async () => {
    const named = new Set<string>();
    const alarms = { halted: { set: () => undefined }, onEquivocation: (id: string) => void named.add(id) };
    const { at } = await start({ change: (options) => ({ ...options, alarms }) });
    const { mesh, sign } = at(3).consensus;
    const signTwice = (): string[] => {
      for (const blockId of [null, 'cd'.repeat(32) as Hash]) {
        const vote = { type: 'prevote', height: 1 as Height, round: 0 as Round, blockId } as const;
        const signature = sign(signBytes('ab'.repeat(32) as Hash, vote));
        const message = encodeConsensusMessage({ kind: 'vote', ...vote, validator: 3 as ValidatorIndex, signature });
        mesh.send('org-0' as ValidatorId, 'consensus', Buffer.concat([Buffer.of(1), message]));
      }
      return [...named];
    };
    await expect.poll(signTwice).toEqual(['org-3']);
  });

  it('end a lease and compact old history while no client writes', async () => {
    const { at } = await start({ limits: { historyMaxMs: 500 } });
    const { id: lease } = await at(0).grant(10);
    await put(at(1), 'event', 'x', { lease });
    await expect.poll(() => at(2).revision).toBe(3);
    expect(await read(at(2))).toEqual({});
    await expect.poll(() => at(2).compactedRevision).toBe(3);
    const { events } = at(2).events(everything, 3, 10);
    expect(events.map(({ type, previous }) => [type, previous?.value().toString()])).toEqual([['delete', 'x']]);
  });

  it('refuse to compact young history, and with a full quota allow only deletions and the key of the compactors', async () => {
    const { at } = await start({ limits: { historyMinMs: 600_000, quotaBytes: 1024 } });
    const { revision } = await put(at(0), 'a', 'x'.repeat(2_000));
    await expect(at(0).compact(revision)).rejects.toMatchObject({ reason: 'denied' });
    await expect(put(at(0), 'b', 'x')).rejects.toMatchObject({ reason: 'no-space' });
    expect(await put(at(0), 'compact_rev_key', '1')).toMatchObject({ succeeded: true });
    expect(await put(at(0), 'a', null)).toMatchObject({ succeeded: true });
    const replaced = (ageMs: number) =>
      at(0)
        .replaced(everything, ageMs)
        .map(({ key }) => key);
    expect([replaced(60_000), replaced(-60_000)]).toEqual([['a'], []]);
  });

  it('free a full quota without any compactor, also while a peer holds a snapshot', async () => {
    const { at } = await start({ limits: { quotaBytes: 1024 } });
    await put(at(0), 'a', 'x'.repeat(2_000));
    const [{ snapshots }, peer, first] = [at(0).consensus, 'org-3' as ValidatorId, new Uint8Array(8)];
    expect(snapshots.serveHead(peer, first)).not.toHaveLength(0);
    await put(at(0), 'a', null);
    await put(at(0), 'compact_rev_key', '1');
    const sizeWhileFetching = (): number => {
      if (snapshots.held.revision < Infinity) snapshots.servePage(peer, first);
      return at(0).sizeBytes;
    };
    await expect.poll(sizeWhileFetching).toBeLessThan(1024);
  });

  it('sign only its share of leases for an organisation, and still grant those of the others', async () => {
    const { at } = await start();
    const { sign, mesh } = at(3).consensus;
    const ask = async (ttlSeconds: number, length: number) => {
      const operations = Array.from({ length }, () => ({ type: 'grant', ttlSeconds }) as const);
      const batch = { nonce: 1, notAfterMs: Date.now(), mainHeight: 0, revision: 1, operations };
      const body = encodeBatch({ ...batch, sender: 'org-3' as ValidatorId });
      const signature = sign(batchSignBytes('ab'.repeat(32) as Hash, 'org-3' as OrgId, batchHash(body)));
      return decodeAnswer(await mesh.request('org-0' as ValidatorId, 'sign', encodeRequest(signature, body), 60_000));
    };
    await expect.poll(() => mesh.connected()).toContain('org-0');
    expect(await ask(9e9, 1)).toMatchObject({ detail: expect.stringContaining('at most') });
    // These expire at once, and must not count.
    await ask(0, 250);
    for (let held = 0; held < LEASES_PER_ORG_MAX - 250; held += 250)
      await expect.poll(() => ask(3_600, 250)).toBeInstanceOf(Uint8Array);
    // A single lease waits for the sweep: one within a refused batch would count the rest of that batch.
    await expect.poll(() => ask(3_600, 1)).toBeInstanceOf(Uint8Array);
    expect(await ask(3_600, 249)).toBeInstanceOf(Uint8Array);
    expect(await ask(3_600, 1)).toMatchObject({ detail: expect.stringContaining('org-3 holds') });
    expect(await at(0).grant(3_600)).toMatchObject({ id: 1 });
  });

  it('refuse only the bad write of a node that checks nothing, and report it', async () => {
    const reports: RefusedBatch[] = [];
    const { at } = await start({
      change: (options, index) => ({
        ...options,
        main: {
          ...options.main,
          report: (batch) => reports.push(batch),
          createCheck: () => (write) =>
            index > 0 && write.key === 'bad' ? { ok: false, reason: 'no record' } : { ok: true, record: null },
        },
      }),
    });
    const results = await Promise.allSettled(['a', 'bad', 'b'].map((key) => put(at(0), key, key)));
    expect(results[1]).toMatchObject({ reason: { reason: 'denied', message: 'no record' } });
    expect(await read(at(1))).toEqual({ a: 'a', b: 'b' });
    expect(reports.slice(0, 2)).toMatchObject(Array(2).fill({ sender: 'org-0', reason: 'no record' }));
  });

  it('do not report a batch that was stored while two slow signers checked it', async () => {
    const reports: RefusedBatch[] = [];
    const [allAsked, stored] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const accepted = { ok: true, record: null } as const;
    let asked = 0;
    const { at } = await start({
      change: (options, index) => ({
        ...options,
        main: {
          ...options.main,
          report: (batch) => reports.push(batch),
          createCheck: () => async () => {
            if (index === 0) return accepted;
            if (++asked === 3) allAsked.resolve();
            if (index === 1) return allAsked.promise.then(() => accepted);
            await stored.promise;
            return { ok: false, reason: 'its record was used before' };
          },
        },
      }),
    });
    await expect.poll(() => at(0).consensus.mesh.connected()).toHaveLength(3);
    await put(at(0), 'a', 'x');
    await Promise.all([at(2).barrier(), at(3).barrier()]);
    stored.resolve();
    expect(await read(at(3))).toEqual({ a: 'x' });
    expect(reports).toEqual([]);
  });

  it('refuse reads and writes without a quorum, and never store those writes', async () => {
    const { at, stopNode, startNode } = await start();
    await put(at(0), 'before', 'x');
    await Promise.all(
      [2, 3].map((index) =>
        at(index)
          .barrier()
          .then(() => stopNode(index)),
      ),
    );
    await expect.poll(() => at(0).consensus.mesh.connected()).toHaveLength(1);
    const results = await Promise.allSettled([put(at(0), 'lost', 'x'), at(0).barrier()]);
    expect(results).toMatchObject(Array(2).fill({ reason: { reason: 'no-leader' } }));
    await Promise.all([2, 3].map(startNode));
    await expect.poll(() => at(0).hasLeader).toBe(true);
    await put(at(0), 'after', 'x');
    expect(await read(at(0))).toEqual({ before: 'x', after: 'x' });
  });

  it('stop growing under heartbeats, and give a snapshot to a node that has lost its folder', async () => {
    const cluster = await start({ limits: forgetfulLimits });
    const { at, plan, stopNode, startNode } = cluster;
    await put(at(0), 'old', 'x');
    await stopNode(3);
    rmSync(join(plan.dir, 'org-3'), { recursive: true });
    const sizes = await beat(cluster, 10, 1_000);
    // Blocks and history of each round have 2 MB together.
    expect(sizes.at(-1)).toBeLessThan(14_000_000);
    const back = await startNode(3);
    await expect.poll(() => back.consensus.reached()).not.toBeNull();
    await stopNode(2);
    await expect.poll(() => back.hasLeader).toBe(true);
    await put(back, 'new', 'x');
    expect(await read(back)).toEqual(await read(at(0)));
    expect(() => back.events(everything, 2, 1)).toThrow('compacted');
  });

  it('begin with an import, and anchor their head', async () => {
    const entry = { key: 'a', value: Buffer.from('x'), createRevision: 7, modRevision: 40, version: 3 };
    const imported = { hash: 'cd'.repeat(32) as Hash, read: async () => ({ revision: 50, entries: [entry] }) };
    const anchors: Anchor[] = [];
    const { at } = await start({
      limits: { anchorEveryMs: 100 },
      change: (options) => ({
        ...options,
        genesis: { ...options.genesis, imported },
        main: { ...options.main, anchor: async (head) => void anchors.push(head) },
      }),
    });
    expect(at(0).compactedRevision).toBe(51);
    expect(await put(at(0), 'a', 'y', { compare: { target: 'mod', equals: 40 } })).toMatchObject({ revision: 52 });
    await at(1).barrier();
    expect(at(1).get('a')).toMatchObject({ createRevision: 7, version: 4 });
    await expect.poll(() => anchors.at(-1)?.header.height).toBe(at(0).height);
  });

  it('never begin again with an empty cluster, if the main log has a head and all have lost their folders', async () => {
    let anchored = 0;
    const { at, plan, stopNode, startNode } = await start({
      change: (options) => ({ ...options, main: { ...options.main, anchoredHeight: () => anchored } }),
    });
    await put(at(0), 'old', 'x');
    anchored = 1;
    await Promise.all([0, 1, 2, 3].map(stopNode));
    renameSync(join(plan.dir, 'org-0'), join(plan.dir, 'kept'));
    for (const org of ['org-1', 'org-2', 'org-3']) rmSync(join(plan.dir, org), { recursive: true });
    await Promise.all([0, 1, 2, 3].map(startNode));
    await expect(put(at(0), 'new', 'x')).rejects.toMatchObject({ reason: 'no-leader' });
    await stopNode(0);
    rmSync(join(plan.dir, 'org-0'), { recursive: true });
    renameSync(join(plan.dir, 'kept'), join(plan.dir, 'org-0'));
    await startNode(0);
    await expect.poll(() => at(3).get('old')?.value().toString()).toBe('x');
  });

  it('follow the main chain when it replaces a validator', async () => {
    let [mainHeight, all] = [0, [] as StoreReplica['consensus']['app']['validators']];
    const setAfter = (height: number) => (height === 0 ? all.slice(0, 4) : all.slice(1));
    const { at, stopNode } = await start({
      nodes: 5,
      change: (options) => {
        all = options.genesis.validators;
        const main = {
          ...options.main,
          height: () => mainHeight,
          changedAtHeight: () => mainHeight,
          validators: () => setAfter(mainHeight),
          validatorsAt: (height: number) => setAfter(height - 1),
        };
        return { ...options, genesis: { ...options.genesis, validators: setAfter(0) }, main };
      },
      voting: [0, 1, 2, 3],
    });
    await put(at(0), 'before', 'x');
    mainHeight = 1;
    await expect.poll(() => at(4).consensus.app.validators).toEqual(setAfter(1));
    await expect.poll(() => at(4).consensus.reached()).not.toBeNull();
    await Promise.all([0, 1].map(stopNode));
    await expect.poll(() => at(4).hasLeader).toBe(true);
    await put(at(4), 'after', 'x');
    expect(await read(at(2))).toEqual({ before: 'x', after: 'x' });
  });
});
