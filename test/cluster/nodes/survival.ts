import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse, stringify } from 'yaml';
import { describe, expect, test } from 'vitest';
import type { ChainReader } from '../../../src/client/reader.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import { fsck } from '../harness/fsck.ts';
import { world } from '../harness/governed-shop.ts';
import {
  ALL,
  auditAnnotations,
  expectOnEveryLog,
  expectReceiptsSurvive,
  killAll,
  restart,
  startWriting,
  stopAll,
  until,
  untilAgreed,
} from '../harness/killing.ts';
import { readerOf } from '../harness/log-of.ts';
import { createConfigMap, deleteConfigMap, getConfigMap, proposalOf } from '../harness/objects.ts';

const TIMEOUT_MS = 180_000;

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
      const writing = await startWriting(playground, namespace);
      await until('changes are made', () => writing.done() >= 20);
      const reader = readerOf(playground, 0);
      const logSize = (await reader.head())?.state.logSize ?? 0;
      const indexes = Array.from({ length: logSize }, (_, i) => i).filter((i) => i < 200 || i >= logSize - 200);
      const leavesBefore = await leavesOf(reader, indexes);
      expect(leavesBefore.length).toBeGreaterThan(20);
      await killAll(playground);
      const atKill = writing.done();
      // Nothing is acknowledged until they are back.
      await sleep(1_000);
      await restart(playground);
      await until('changes are made again', () => writing.done() >= atKill + 20);
      const created = await writing.stop();

      await untilAgreed(playground);
      await expectOnEveryLog(playground, namespace, created);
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
    const { playground } = world;
    await untilAgreed(playground);
    // They stay stopped, because the next test starts them with another configuration.
    await stopAll(playground);
    const reports = await Promise.all(ALL.map((node) => fsck(playground, node)));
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
        expect((await committee.proposal(proposal)).changes.map(({ state }) => state)).toEqual(['RESERVED']);
        await killAll(playground);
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

describe('P2 and P3 with receipts, after the committee has voted for them', () => {
  test(
    'kill -9 of all nodes loses nothing that was allowed before its block, and the next audit shows each change',
    { timeout: TIMEOUT_MS },
    async () => {
      const { playground, committee } = world;
      const before = auditAnnotations(playground, 'killed');
      expect(before).toEqual(expect.arrayContaining(['height', 'leaf']));
      expect(before).not.toContain('transaction');
      const { params } = (await committee.reader.genesis()).genesis;
      const replaces = versionHash(nativeBackend.sha256, params);
      await committee.decide([{ type: 'params-put', params: { ...params, receipts: true }, replaces }]);
      await expectReceiptsSurvive(playground, 'receipted');
    },
  );
});

/** Restarts all nodes without their observer's identity. `body` ends them in its own way; then they start again with it. */
async function withoutObservers<T>(body: () => Promise<T>): Promise<T> {
  const { playground } = world;
  const files = playground.state.nodes.map(({ org }) => playground.layout.org(org).config);
  const originals = files.map((file) => readFileSync(file, 'utf8'));
  await stopAll(playground);
  for (const [i, file] of files.entries()) {
    const config = parse(originals[i] ?? '') as { cluster: object };
    writeFileSync(file, stringify({ ...config, cluster: { name: 'main' } }));
  }
  try {
    await restart(playground);
    return await body();
  } finally {
    for (const [i, file] of files.entries()) writeFileSync(file, originals[i] ?? '');
    await restart(playground);
  }
}
