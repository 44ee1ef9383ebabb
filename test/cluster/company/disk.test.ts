import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, cpSync, mkdirSync, readFileSync, rmSync, statfsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { openDatabaseForReading } from '../../../src/db/index.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { proposalIn } from '../harness/committee.ts';
import { fsck } from '../harness/fsck.ts';
import { withCompany } from '../harness/with-playground.ts';

const MIB = 1024 * 1024;
const DAY_MS = 86_400_000;
const PATIENCE = { timeout: 60_000, interval: 250 };

/** A shell in a mount namespace of its own, which has the node's disk. */
let owner: ChildProcessWithoutNullStreams | undefined;
let mountPoint = '';
let dataDir = '';
afterAll(() => void owner?.kill());

async function mount(options: string): Promise<void> {
  // A user without root permissions gets them in a user namespace, only for this mount.
  owner ??= spawn('unshare', [process.getuid?.() === 0 ? '-m' : '-rm', 'sh']);
  owner.stdin.write(`mount -t tmpfs -o ${options} tmpfs '${mountPoint}' 2>&1; echo $?\n`);
  expect(String(await once(owner.stdout, 'data'))).toBe('0\n');
}

async function moveToSmallDisk(playground: Playground): Promise<void> {
  [dataDir, mountPoint] = [playground.layout.org('acme').dataDir, join(playground.dir, 'volume')];
  await playground.stopNode(0);
  mkdirSync(mountPoint);
  await mount('size=128m');
  const volume = `/proc/${owner?.pid}/root${mountPoint}`;
  cpSync(dataDir, volume, { recursive: true });
  rmSync(dataDir, { recursive: true });
  symlinkSync(volume, dataDir);
  await playground.startNode(0);
  await playground.waitUntilHooked();
}

const world = withCompany({ steady: true }, ({ playground }) => moveToSmallDisk(playground));
const create = (name: string, namespace: string) =>
  world.playground.kubectl('alice', ['create', 'configmap', name, '-n', namespace]);
const audit = async (): Promise<string> => (await world.playground.chain(null, ['audit', '-A'])).stdout;

function fillUntil(freeBytes: number): void {
  const { bavail, bsize } = statfsSync(dataDir);
  appendFileSync(join(dataDir, 'filler'), Buffer.alloc(bavail * bsize - freeBytes));
}

async function createByVote(name: string): Promise<void> {
  await world.committee.approve(proposalIn((await create(name, 'shop')).stderr), ['bob', 'carol']);
  expect(await create(name, 'shop')).toMatchObject({ code: 0 });
}

test('the contents of an ungoverned write are kept for 30 days, those of a vote for 400', async () => {
  await create('short-lived', 'default');
  await createByVote('long-lived');
  const store = await openDatabaseForReading(dataDir);
  const daysOf = (name: string): number[] =>
    [...store.bodyHashes()]
      .filter((hash) => Buffer.from(store.getBody(hash) ?? []).includes(name))
      .map((hash) => Math.round(((store.bodyInfo(hash)?.expiresMs ?? 0) - Date.now()) / DAY_MS));
  const days = ['short-lived', 'long-lived'].map((name) => [...new Set(daysOf(name))]);
  await store.close();
  expect(days).toEqual([[30], [400]]);
});

test('P6: the end of the disk is for votes; other writes pass, and are recorded once it has grown', async () => {
  fillUntil(28 * MIB);
  expect(await create('waiting', 'default')).toMatchObject({ code: 0, stderr: expect.stringContaining('nearly full') });
  const { stdout, stderr } = await world.playground.chain(null, ['status']);
  expect(stdout + stderr).toMatch(/the disk is nearly full.*node set --volume-size/);
  await createByVote('from-the-reserve');
  const before = await audit();
  expect([before.includes('from-the-reserve'), before.includes('waiting')]).toEqual([true, false]);
  await mount('remount,size=192m');
  await expect.poll(audit, PATIENCE).toContain('waiting');
  expect(await create('afterwards', 'default')).toMatchObject({ code: 0, stderr: '' });
});

test('P3: on a full disk the node stops and says why; on a larger one it has all that it acknowledged', async () => {
  const { playground } = world;
  const log = (): string => readFileSync(playground.state.nodes[0]?.logFile ?? '', 'utf8');
  fillUntil(0);
  const refused: string[] = [];
  for (let i = 0; playground.isRunning(0); i++)
    if (/proposal\/\d/.test((await create(`refused-${i}`, 'shop')).stderr)) refused.push(`refused-${i}`);
  expect(log()).toMatch(/no space left.*node set --volume-size/);
  await playground.startNode(0, { isReady: false });
  await expect.poll(log, PATIENCE).toMatch(/\[STORE_FULL\]\n.*node set --volume-size/);
  await expect.poll(() => playground.isRunning(0), PATIENCE).toBe(false);

  await mount('remount,size=320m');
  await playground.startNode(0);
  await playground.waitUntilHooked();
  await createByVote('after-the-outage');
  const records = await audit();
  for (const name of ['from-the-reserve', 'waiting', 'afterwards', ...refused]) expect(records).toContain(name);
  await playground.stopNode(0);
  expect((await fsck(playground, 0)).problems).toEqual([]);
});
