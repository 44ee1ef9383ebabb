import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { versionOf } from '../../../src/review/configuration/comparison.ts';
import { openDatabaseForReading } from '../../../src/db/index.ts';
import { orgKey } from '../../../src/execution/state-keys.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import type { Member, Organisation } from '../../../src/types/chain.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { proposalIn } from '../harness/committee.ts';
import { stateOf } from '../harness/findings.ts';
import { fsck } from '../harness/fsck.ts';
import { contentsOfStore, filesWith, formsOf, isIn } from '../harness/search.ts';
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

async function daysKept(text: string): Promise<number[]> {
  const store = await openDatabaseForReading(dataDir);
  const days = [...store.bodyHashes()]
    .filter((hash) => Buffer.from(store.getBody(hash) ?? []).includes(text))
    .map((hash) => Math.round(((store.bodyInfo(hash)?.expiresMs ?? 0) - Date.now()) / DAY_MS));
  await store.close();
  return [...new Set(days)];
}

async function chain(person: string, command: string): Promise<string> {
  const { stdout, stderr } = await world.playground.chain(person, command.split(' '));
  return stdout + stderr;
}

const write = (command: string) => world.playground.kubectl('alice', [...command.split(' '), '-n', 'default']);

test('P5: the values of an ungoverned write are in no file of the node, and its record says what changed', async () => {
  await write('create configmap payroll --from-literal=note=first-canary');
  expect(await chain('alice', 'verify configmap/payroll -n default')).toMatch(/MATCH.*no vote was needed/s);
  await write('patch configmap payroll -p {"data":{"note":"second-canary"}}');
  expect(await chain('alice', 'verify configmap/payroll -n default')).toMatch(/MATCH.*no vote was needed/s);
  expect(await chain('bob', 'audit configmap/payroll -n default --diff')).toMatch(
    /~ \/data\/note\n.*no diff: the log keeps no values of this write/,
  );
  const record = await chain('bob', 'audit configmap/payroll -n default -o jsonpath={.items[0].index}');
  expect(await chain('alice', `propose change --undo=${Number.parseInt(record)} --context=alice --dry-run`)).toMatch(
    /keeps no values of this write.*propose the object from your files/s,
  );
  const forms = ['first-canary', 'second-canary'].flatMap(formsOf);
  expect(filesWith(dataDir, forms)).toEqual([]);
  expect((await contentsOfStore(dataDir)).filter(({ bytes }) => isIn(bytes, forms))).toEqual([]);
});

test('P5: a vote keeps them for 30 days, for auditors, and out of reports; those of a vote are kept for 400', async () => {
  const { playground, committee } = world;
  const file = join(playground.dir, 'params.yaml');
  writeFileSync(file, 'apiVersion: kubectl-chain.dev/v1alpha1\nkind: ChainParams\nspec: {valuesKeptIn: [default]}\n');
  const proposed = await chain('alice', `propose params -f ${file} --yes`);
  expect(proposed.replace(/\s+/g, ' ')).toContain('auditors can read them even if RBAC forbids it');
  await committee.approve(proposalIn(proposed), ['bob', 'carol'], 'EXECUTED');
  const acme = await stateOf<Organisation>(committee.reader, orgKey('acme'));
  const carol = acme?.members.find(({ name }) => name === 'carol') as Member;
  const member = { ...carol, roles: [...carol.roles, 'auditor' as const] };
  await committee.decide([{ type: 'member-put', org: 'acme' as OrgId, member, replaces: versionOf(carol) }]);

  await write('create configmap kept --from-literal=note=third-canary');
  await createByVote('long-lived');
  expect([await daysKept('third-canary'), await daysKept('long-lived')]).toEqual([[30], [400]]);
  const history = 'audit configmap/kept -n default --diff';
  expect(await chain('bob', history)).toContain('only auditors may read the values of this write');
  expect(await chain('carol', history)).toContain('third-canary');
  const report = 'report --since 1h -A -o html';
  expect(await chain('carol', report)).not.toContain('third-canary');
  expect(await chain('carol', `${report} --ungoverned-diffs`)).toContain('third-canary');
}, 120_000);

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
