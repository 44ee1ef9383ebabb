/** Uploads behind a proxy, with a web identity as on EKS, from one node and from replicas. Each test continues where the one before ended. */
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Machine } from './machine/machine.ts';
import { prepareRclone, RCLONE_IMAGE } from './machine/s3.ts';
import { People, prepareSite } from './people.ts';
import { compiledPrograms } from './programs.ts';

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-upload-'));
const home = join(dir, 'people', 'alice');
const [HOST, S3_PORT, TOKEN, ACCESS_KEY, SECRET_KEY] = [
  '10.77.0.1',
  '8333',
  'token-of-the-pod',
  'carrier',
  'only-for-this-test',
];
const RCLONE_CONFIG = `[offsite]
type = s3
provider = Rclone
env_auth = true
endpoint = https://s3.storage.test
region = us-east-1
no_check_bucket = true
`;
/** The first two are what EKS adds to a pod. */
const IDENTITY = Object.entries({
  AWS_ROLE_ARN: 'arn:aws:iam::111122223333:role/uploader',
  AWS_WEB_IDENTITY_TOKEN_FILE: '/etc/rclone/token',
  AWS_REGION: 'us-east-1',
  AWS_ENDPOINT_URL_STS: 'https://sts.storage.test',
  AWS_EC2_METADATA_DISABLED: 'true',
}).map(([name, value]) => ({ name, value }));
const [SET, TRY] = ['kubectl chain node set --yes', 'kubectl chain node try backups'];
const ARRIVED = /backups: The backup of .* has arrived at offsite:backups\/chain/;
const DONE = 'Backups are arriving at offsite:backups/chain';
let machine: Machine;
let people: People;

const alice = (command: string) => people.must('alice', command);
const check = async () => (await people.run('alice', 'kubectl chain check backups')).out.replace(/\s+/g, ' ');
const archives = () => readdirSync(join(home, 's3', 'backups', 'chain'));
const storeSecret = (...files: string[]) =>
  alice(
    `kubectl delete secret rclone -n chain --ignore-not-found && kubectl create secret generic rclone -n chain --from-file ${files.join()}`,
  );
const startJob = (name: string, cronJob: string) =>
  alice(`kubectl create job ${name} -n chain --from cronjob/${cronJob}`);
const untilComplete = (name: string) =>
  alice(`kubectl wait job/${name} -n chain --for condition=complete --timeout 180s`);

beforeAll(async () => {
  const programs = [await compiledPrograms(join(dir, 'image')), await prepareRclone(dir)];
  machine = await Machine.start(
    dir,
    programs.map(({ image }) => image),
    programs.map(({ bin }) => bin),
  );
  await prepareSite(machine, dir, 5);
  people = new People(machine, dir, 'people');
  mkdirSync(join(home, 's3', 'backups', 'chain'), { recursive: true });
  writeFileSync(join(home, 'rclone.conf'), RCLONE_CONFIG);
  writeFileSync(join(home, 'token'), TOKEN);
  for (const server of [
    ['rclone', 'serve', 's3', 's3', '--config=', `--addr=${HOST}:${S3_PORT}`, `--auth-key=${ACCESS_KEY},${SECRET_KEY}`],
    [
      process.execPath,
      join(import.meta.dirname, 'machine', 'child-proxy.ts'),
      HOST,
      S3_PORT,
      TOKEN,
      ACCESS_KEY,
      SECRET_KEY,
    ],
  ]) {
    const [command, ...args] = machine.commandLine(server, { cwd: home });
    spawn(command, args, { stdio: 'ignore' });
  }
  const env = `[{name: HTTPS_PROXY, value: "http://${HOST}:3128"}, {name: NO_PROXY, value: $(KUBERNETES_SERVICE_HOST)}]`;
  await people.must('bob', 'kubectl chain keys generate bob --org acme');
  await alice('kubectl create namespace shop');
  await alice(`kubectl chain init acme --me alice --member bob.descriptor.json --govern shop --set 'env=${env}' --yes`);
  await people.must('bob', 'kubectl chain join production.invitation.json --yes');
});

afterAll(async () => {
  await machine?.kill();
  if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
});

test('node set and check say why the upload cannot start, and no Job is left', async () => {
  await storeSecret('rclone.conf', 'token');
  const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'none', key: 'a' } } }];
  const upload = JSON.stringify({
    to: 'offsite:backups/chain',
    clearText: true,
    secret: 'rclone',
    image: RCLONE_IMAGE,
    schedule: '@yearly',
    env,
  });
  const cannotStart = 'cannot start: secret "none" not found';
  expect(await alice(`! ${SET} 'backup.upload=${upload}'`)).toContain(cannotStart);
  expect(await alice('kubectl get jobs -n chain -o name')).toBe('');
  expect(await check()).toContain(cannotStart);
  await alice('kubectl delete configmap acme-trials -n chain');
  expect(await check()).toContain('No backup is known to have arrived');
  await startJob('stuck', 'acme-upload');
  await expect.poll(check, { timeout: 90_000, interval: 3_000 }).toContain(cannotStart);
  await alice('kubectl delete job stuck -n chain');
});

test("the upload uses the node's proxy, and needs its CA", async () => {
  expect(await alice(`! ${SET} 'backup.upload.env=${JSON.stringify(IDENTITY)}'`)).toMatch(
    /rclone has failed: .*x509[^]*Add the CA certificate/,
  );
  await storeSecret('rclone.conf', 'token', 'ca.crt');
  expect(await alice(TRY)).toMatch(ARRIVED);
  const first = archives();
  expect(await check()).toContain(DONE);
  await alice(TRY);
  expect(archives()).toHaveLength(first.length + 1);
});

test('after a change of the Secret, check waits for the next run', async () => {
  await alice('kubectl delete secret rclone -n chain');
  expect(await check()).toContain('The Secret rclone that the upload needs does not exist');
  await storeSecret('rclone.conf', 'token', 'ca.crt');
  expect(await check()).toContain('since the Secret was changed');
  await startJob('scheduled', 'acme-upload');
  await untilComplete('scheduled');
  expect(await check()).toContain(DONE);
});

test('the trial says why its pod cannot be scheduled', async () => {
  await alice('kubectl cordon node1');
  expect(await alice(`! ${TRY}`)).toMatch(/cannot be scheduled: .*unschedulable/);
  await alice('kubectl uncordon node1');
  expect(await check()).toContain('cannot be scheduled');
});

test('rclone uploads for replicas too, and the call to the node does not go through the proxy', async () => {
  const scale = 'kubectl chain node scale 4 --yes';
  const [proposal] = /(?<=chain approve )\d+/.exec(await alice(scale)) ?? [];
  for (const who of ['alice', 'bob']) await people.must(who, `kubectl chain approve ${proposal} --yes`);
  await alice(`${scale} --wait 5m`);
  const before = archives().length;
  await startJob('first', 'acme-backup');
  await untilComplete('first');
  expect(await check()).toContain(DONE);
  // No backup is due now, but the trial takes one.
  expect(await alice(TRY)).toMatch(ARRIVED);
  await startJob('idle', 'acme-backup');
  await untilComplete('idle');
  expect(archives()).toHaveLength(before + 2);
  expect(await check()).toContain(DONE);
  expect(new Set(people.read('alice', 'proxy.log').trim().split('\n'))).toEqual(
    new Set(['sts.storage.test:443', 's3.storage.test:443']),
  );
});
