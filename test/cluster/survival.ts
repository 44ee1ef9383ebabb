import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse, stringify } from 'yaml';
import { describe, expect, test } from 'vitest';
import type { ChainReader } from '../../src/client/reader.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import { upgradeMark } from '../../src/ledger/index.ts';
import { getApi } from '../playground/node-process.ts';
import { fsck } from './fsck.ts';
import { world } from './governed-shop.ts';
import { createdOn, readerOf } from './log-of.ts';
import { createConfigMap, createNamespace, deleteConfigMap, getConfigMap, proposalOf } from './objects.ts';

const TIMEOUT_MS = 180_000;
const WRITERS = 4;
const ALL = [0, 1, 2, 3];

/**
 * Creates ConfigMaps without a pause; `stop` resolves with the names that the API server reported as created. The namespace is new, so that its log is
 * short.
 */
async function startWriting(namespace: string): Promise<{ stop: () => Promise<string[]>; done: () => number }> {
  await createNamespace(world.playground, namespace);
  const created: string[] = [];
  let stopped = false;
  const write = async (writer: number) => {
    for (let i = 0; !stopped; i += 1) {
      const name = `change-${writer}-${i}`;
      const { status } = await createConfigMap(world.playground, 'alice', namespace, name);
      if (status === 201) created.push(name);
      // Immediate refusals must not cause a busy loop.
      else await sleep(250);
    }
  };
  const writing = Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)));
  return {
    done: () => created.length,
    stop: async () => {
      stopped = true;
      await writing;
      return created;
    },
  };
}

async function until(what: string, holds: () => boolean | Promise<boolean>, timeoutMs = 60_000): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`not within ${timeoutMs} ms: ${what}`);
    await sleep(50);
  }
}

const killAll = () => Promise.all(ALL.map((node) => world.playground.kill(node)));
const stopAll = () => Promise.all(ALL.map((node) => world.playground.stopNode(node)));

async function restart(): Promise<void> {
  const { playground } = world;
  for (const node of ALL) await playground.startNode(node, { isReady: false });
  await Promise.all(ALL.map((node) => playground.waitUntilReady(node)));
  await playground.waitUntilHooked();
}

async function headsOf(): Promise<{ height: number; logSize: number; logRoot: string; stateRoot: string }[]> {
  const { playground } = world;
  return Promise.all(
    playground.state.nodes.map(async (node) => {
      const { status, text } = await getApi(playground.layout, node, '/v1/head', 5_000);
      if (status !== 200) throw new Error(`${node.org} answers ${status} ${text}`);
      const head = JSON.parse(text) as {
        header: { height: number };
        state: { logSize: number; logRoot: string; stateRoot: string };
      };
      return { height: head.header.height, ...head.state };
    }),
  );
}

/** There are no more writes: all nodes must reach the same height, log root and state root. */
async function untilAgreed(): Promise<void> {
  await until('all heads are equal', async () => {
    const heads = await headsOf();
    return new Set(heads.map((head) => JSON.stringify(head))).size === 1;
  });
}

async function expectOnEveryLog(namespace: string, names: readonly string[]): Promise<void> {
  for (const node of ALL) {
    const recorded = await createdOn(world.playground, node, namespace);
    expect(names.filter((name) => !recorded.has(name))).toEqual([]);
  }
}

async function leavesOf(reader: ChainReader, indexes: readonly number[]): Promise<string[]> {
  return (await reader.leaves(indexes)).map(({ bytes }) => Buffer.from(bytes).toString('base64'));
}

describe('P3 history is final', () => {
  test(
    'kill -9 of all nodes at once during changes loses nothing that was reported as done, and changes no earlier record',
    { timeout: TIMEOUT_MS },
    async () => {
      const { playground } = world;
      const namespace = 'killed';
      const writing = await startWriting(namespace);
      await until('changes are made', () => writing.done() >= 20);
      const reader = readerOf(playground, 0);
      const logSize = (await reader.head())?.state.logSize ?? 0;
      const indexes = Array.from({ length: logSize }, (_, i) => i).filter((i) => i < 200 || i >= logSize - 200);
      const leavesBefore = await leavesOf(reader, indexes);
      expect(leavesBefore.length).toBeGreaterThan(20);
      await killAll();
      const atKill = writing.done();
      // Nothing is acknowledged until they are back.
      await sleep(1_000);
      await restart();
      await until('changes are made again', () => writing.done() >= atKill + 20);
      const created = await writing.stop();

      await untilAgreed();
      await expectOnEveryLog(namespace, created);
      const stored = await Promise.all(created.map((name) => getConfigMap(playground, namespace, name)));
      expect(stored.filter(({ status }) => status !== 200)).toEqual([]);

      // The same reader refuses a log that does not begin with the one that it has seen.
      await until('a node answers the reader', async () => (await reader.head().catch(() => undefined)) !== undefined);
      reader.close();
      for (const node of ALL) {
        const fresh = readerOf(playground, node);
        expect(await leavesOf(fresh, indexes)).toEqual(leavesBefore);
        fresh.close();
      }
      expect((await world.committee.head()).state.logSize).toBeGreaterThanOrEqual(logSize);
    },
  );

  test('fsck finds no problem in any store, and all have the same log and state', { timeout: TIMEOUT_MS }, async () => {
    await untilAgreed();
    // They stay stopped, because the next test starts them with another configuration.
    await stopAll();
    const reports = await Promise.all(ALL.map((node) => fsck(world.playground, node)));
    for (const report of reports) expect(report.problems).toEqual([]);
    const roots = reports.map(({ height, logSize, logRoot, stateRoot }) => ({ height, logSize, logRoot, stateRoot }));
    expect(new Set(roots.map((root) => JSON.stringify(root))).size).toBe(1);
    expect(roots[0]?.logSize).toBeGreaterThan(100);
  });
});

describe('P1 exact approval', () => {
  test(
    'a stored change uses up its approval, even if all nodes are killed before anybody observed it',
    { timeout: TIMEOUT_MS },
    async () => {
      const { playground, committee } = world;
      const create = () => createConfigMap(playground, 'alice', 'prod-shop', 'killed-between');

      // Without observers, the kill is certainly between the admission and the observation.
      const id = await withoutObservers(async () => {
        const proposal = proposalOf(await create());
        await committee.approve(proposal, ['bob', 'carol']);
        expect((await create()).status).toBe(201);
        await committee.decidedEverywhere();
        expect((await committee.proposal(proposal)).changes.map(({ state }) => state)).toEqual(['RESERVED']);
        await killAll();
        return proposal;
      });
      await committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED', 60_000);

      const removal = proposalOf(await deleteConfigMap(playground, 'alice', 'prod-shop', 'killed-between'));
      await committee.approve(removal, ['bob', 'carol']);
      expect((await deleteConfigMap(playground, 'alice', 'prod-shop', 'killed-between')).status).toBe(200);
      const again = await create();
      expect(again.status).toBe(403);
      expect(proposalOf(again)).not.toBe(id);
    },
  );
});

describe('P2 and P3 with receipts, after the committee has voted for version 6 of the rules', () => {
  test(
    'kill -9 of all nodes loses nothing that was allowed before its block, and the next audit shows each change',
    { timeout: TIMEOUT_MS },
    async () => {
      const { playground, committee } = world;
      await committee.decide([{ type: 'tombstone', body: upgradeMark(nativeBackend.sha256, 6), replaces: null }]);
      const namespace = 'receipted';
      const writing = await startWriting(namespace);
      await until('changes are made', () => writing.done() >= 20);
      await killAll();
      await restart();
      const created = await writing.stop();
      await untilAgreed();
      await expectOnEveryLog(namespace, created);
      const allowedEarly = /"code":201.*\.gate\.kubectl-chain\.dev\/transaction"/;
      expect(readFileSync(playground.cluster.auditLog, 'utf8')).toMatch(allowedEarly);

      expect(await playground.kubectl('alice', ['create', 'configmap', 'seen', '-n', namespace])).toMatchObject({
        code: 0,
      });
      const { stdout } = await playground.chain(null, ['audit', 'configmap/seen', '-n', namespace]);
      expect(stdout).toMatch(/CREATE.*seen.*ADMITTED/);
    },
  );
});

/** Restarts all nodes without their observer's identity. `body` ends them in its own way; then they start again with it. */
async function withoutObservers<T>(body: () => Promise<T>): Promise<T> {
  const { playground } = world;
  const files = playground.state.nodes.map(({ org }) => playground.layout.org(org).config);
  const originals = files.map((file) => readFileSync(file, 'utf8'));
  await stopAll();
  for (const [i, file] of files.entries()) {
    const config = parse(originals[i] ?? '') as { cluster: object };
    writeFileSync(file, stringify({ ...config, cluster: { name: 'main' } }));
  }
  try {
    await restart();
    return await body();
  } finally {
    for (const [i, file] of files.entries()) writeFileSync(file, originals[i] ?? '');
    await restart();
  }
}
