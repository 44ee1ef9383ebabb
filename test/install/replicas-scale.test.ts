/** The node of release 0.5 grows to four replicas on a real kubelet, loses volumes, and shrinks again. Each test continues where the one before ended. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { prepareCompany } from './default/site.ts';
import { startWriter, type SeenWrite } from './default/writer.ts';
import { buildRelease } from './earlier-release.ts';
import { Machine } from './machine/machine.ts';
import type { Site } from './outages.ts';
import { compiledPrograms } from './programs.ts';

const RELEASE = { commit: 'a943ee48', version: '0.5.0' };
/** A deleted claim does not give its volume back. */
const VOLUMES = 15;

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-scale-'));
let machine: Machine | undefined;
let site: Site;
let failedStep: string | undefined;
let stopWriter: (() => Promise<readonly SeenWrite[]>) | undefined;

beforeAll(async () => {
  const { bin, image } = await compiledPrograms(dir);
  machine = await Machine.start(dir, [image, await buildRelease(RELEASE, join(dir, 'release'), bin)], [bin]);
  site = await prepareCompany(machine, dir, VOLUMES);
});

beforeEach(({ task, onTestFailed }) => {
  // Otherwise each later step would wait for its own deadline.
  if (failedStep !== undefined) throw new Error(`an earlier step failed: ${failedStep}`);
  onTestFailed(() => void (failedStep = task.name));
});

afterAll(async () => {
  await stopWriter?.().catch(() => undefined);
  await machine?.kill();
  if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
});

const alice = (command: string) => site.people.must('alice', command);
const bob = (command: string) => site.people.must('bob', command);
const names = async (kind: string) => (await alice(`kubectl get ${kind} -n chain -o name`)).match(/[^/]*acme.*/g);
const untilHealthy = () => alice('kubectl chain status --wait-for=healthy --timeout=240s');
const proposalIn = (screen: string): string => /proposal\/(\d+)/.exec(screen)?.[1] ?? '';

async function approve(screen: string): Promise<void> {
  for (const who of [alice, bob]) await who(`kubectl chain approve ${proposalIn(screen)} --yes`);
}

/** Runs a command of the plugin, and kills it as soon as one of its calls of kubectl, which contains this text, has ended. */
async function killedAfter(text: string, command: string): Promise<void> {
  const script = `#!/bin/bash\nkubectl "$@" || exit\n[[ "$*" != *"${text}"* ]] || kill -9 $PPID\n`;
  writeFileSync(join(dir, 'people', 'alice', 'dying-kubectl'), script, { mode: 0o755 });
  await alice(`KUBECTL_CHAIN_KUBECTL=$PWD/dying-kubectl ${command}; [ $? = 137 ]`);
}

/** As if its disk had been replaced. */
async function loseVolume(replica: number): Promise<void> {
  const volume = await alice(`kubectl get pvc/data-acme-${replica} -n chain -o jsonpath={.spec.volumeName}`);
  await alice(`rm -r /var/lib/volumes/${volume}/node && kubectl delete pod acme-${replica} -n chain`);
  await alice(`rm -r /var/lib/volumes/${volume}/store`);
}

const recordsOf = (operation: string) => bob(`kubectl chain audit -A --operation ${operation}`);

async function restore(file: string, reason: string): Promise<void> {
  await alice(`kubectl chain node restore ${file} --accept-data-loss ${reason} --yes`);
  for (const who of [alice, bob]) await who('kubectl chain trust accept-loss --yes');
}

test('a node on old rules is backed up and upgraded, and needs the vote before it can grow', async () => {
  await bob('old-plugin keys generate bob --org acme');
  const users = '--kube-user alice=alice@acme.example bob=bob@acme.example';
  await alice(`old-plugin init acme --me alice --govern shop --member bob.descriptor.json ${users} --yes`);
  await bob('old-plugin join production.invitation.json --yes');
  expect(await alice('kubectl chain status')).toContain('kubectl chain propose upgrade');
  await alice('kubectl chain node backup old.tar.gz && kubectl chain node upgrade --yes');
  expect(await alice('! kubectl chain node scale 4 --yes')).toContain('CLI_OLD_RULES');
  await approve(await alice('kubectl chain propose upgrade --yes'));
  await alice('kubectl chain install --yes');
  expect(await alice('! kubectl chain node scale 3 --yes')).toContain('worse than a single node');
  await alice('kubectl chain node backup one.tar.gz');
});

test('it grows with one vote, though the command is killed twice, and no write is refused', async () => {
  const lastBackups = () => alice('cat /var/lib/volumes/*/store/last-backup | sort -u');
  const lastBackup = await lastBackups();
  stopWriter = await startWriter(site);
  const scale = 'kubectl chain node scale 4 --yes';
  await alice(`${scale} --dry-run`);
  expect(await bob('kubectl chain proposals')).not.toContain('replicas');
  const proposed = await alice(scale);
  expect(await bob('kubectl chain proposals')).toContain('replicas');
  expect(await alice(scale)).toContain(`kubectl chain approve ${proposalIn(proposed)}\n`);
  expect(await names('pods')).toEqual(['acme-0']);
  await approve(proposed);
  await killedAfter('create --field-manager=kubectl-chain --filename=-', scale);
  await killedAfter('--as-replica', scale);
  expect(await alice(scale)).toMatch(/4 replicas run on 1 machine[^]*node\/acme scaled to 4/);
  expect(await alice(scale)).toContain('node/acme unchanged');
  await untilHealthy();
  // A copy for a replica does not count as a backup.
  expect(await lastBackups()).toBe(lastBackup);
});

test('the first replica loses its volume, and one command brings it back', async () => {
  await loseVolume(0);
  expect(await alice('! kubectl chain node rebuild acme-1 --yes')).toContain('acme-1 is ready, but acme-0 is not');
  expect(await alice('kubectl chain node rebuild acme-0 --yes')).toContain('pod/acme-0 rebuilt');
  await untilHealthy();
});

test('a replica that is ready gets a new volume', async () => {
  const volume = () => alice('kubectl get pvc/data-acme-2 -n chain -o jsonpath={.spec.volumeName}');
  const before = await volume();
  await alice('kubectl chain node rebuild acme-2 --yes --dry-run');
  expect(await volume()).toBe(before);
  await alice('kubectl chain node rebuild acme-2 --yes');
  expect(await volume()).not.toBe(before);
  await untilHealthy();
});

test('the client saw no refusal, nobody has signed twice, and there is no finding', async () => {
  const writes = (await stopWriter?.()) ?? [];
  stopWriter = undefined;
  expect(writes.filter(({ failure }) => failure !== undefined)).toEqual([]);
  expect(new Set(writes.map(({ namespace }) => namespace))).toEqual(new Set(['shop', 'default']));
  expect(await recordsOf('EVIDENCE')).toContain('No resources found');
  expect(await bob('kubectl chain audit --findings -o wide')).toContain('No resources found');
});

test('after two volumes are lost, the backup of a survivor restores all replicas', async () => {
  await alice('kubectl create configmap kept');
  expect(await bob('kubectl chain audit configmap/kept -n default')).toContain('ADMITTED');
  for (const replica of [0, 1]) await loseVolume(replica);
  expect(await alice('! kubectl chain node rebuild acme-0 --yes')).toContain('kubectl chain node backup FILE');
  await alice('kubectl chain node backup four.tar.gz');
  expect(await alice('! kubectl chain node restore four.tar.gz --yes')).toContain('BACKUP_DATA_LOSS');
  await restore('four.tar.gz', 'INC-1');
  expect(await alice('kubectl chain node list')).toMatch(/acme +4\/4/);
  expect(await bob('kubectl chain audit configmap/kept -n default')).toContain('ADMITTED');
  expect((await recordsOf('DATA-LOSS')).match(/DATA-LOSS/g)).toHaveLength(1);
  expect(await alice('! kubectl create configmap menu -n shop')).toContain('GOVERNANCE_VOTES_REQUIRED');
});

test('a Job fetches a scheduled backup from any replica', async () => {
  const spec = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: 'local',
    resources: { requests: { storage: '1Gi' } },
  };
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'backups' }, spec };
  await alice(`echo '${JSON.stringify(claim)}' | kubectl create -n chain -f -`);
  expect(await alice('kubectl chain node set backup.claim=backups backup.upload.schedule=@yearly --yes')).toContain(
    'has arrived at the claim backups',
  );
  await alice('kubectl create job first -n chain --from cronjob/acme-backup');
  await alice('kubectl wait job/first -n chain --for condition=complete --timeout 240s');
  expect(await alice('kubectl logs job/first -n chain -c report')).toContain('nothing to report');
  await alice('kubectl chain node backup scheduled.tar.gz --from-claim backups');
  await alice('kubectl chain node restore scheduled.tar.gz --accept-data-loss drill --dry-run');
});

test('it shrinks to one node, and no volume with its keys is left', async () => {
  const seen = Promise.withResolvers<string>();
  const scaling = site.people.type('alice', 'kubectl chain node scale 1 --wait 10m', {
    onShown: (shown) => shown.includes('kubectl chain approve') && seen.resolve(shown),
  });
  await bob(`kubectl chain approve ${proposalIn(await Promise.race([seen.promise, scaling]))} --yes`);
  expect(await scaling).toContain('node/acme scaled to 1');
  await expect.poll(() => names('pods,pvc,services'), { timeout: 60_000 }).toEqual(['acme-0', 'data-acme-0', 'acme']);
  expect(await bob('kubectl chain audit configmap/kept -n default')).toContain('ADMITTED');
});

test('after the namespace is gone, the backup brings four replicas back', async () => {
  await alice('kubectl delete namespace chain --timeout=180s');
  await restore('four.tar.gz', 'INC-2');
  expect(await alice('kubectl chain node list')).toMatch(/acme +4\/4/);
  expect(await bob('kubectl chain audit configmap/kept -n default')).toContain('ADMITTED');
});

test('a backup from before the growth brings one node back', async () => {
  await restore('one.tar.gz', 'INC-3');
  expect(await names('pods,pvc,services')).toEqual(['acme-0', 'data-acme-0', 'acme']);
  expect(await bob('kubectl chain audit configmap/kept -n default')).toContain('No resources found');
});
