/** The contents and the scheduled backups of a company with four replicas. Each test continues where the one before ended. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { BACKUP_AUDIENCE, BACKUP_PATHS } from '../../../src/client/backup-job.ts';
import { signRequest } from '../../../src/client/signed-request.ts';
import { httpsTransport } from '../../../src/client/transport.ts';
import { decodePrivateKeyPem } from '../../../src/crypto/index.ts';
import { openDatabaseForReading } from '../../../src/db/index.ts';
import { lastBackupMs, lastJobUpload } from '../../../src/files/last-backup.ts';
import { readGenesis } from '../../../src/operate/genesis-command.ts';
import { withProvenConnection } from '../../../src/operate/proven-connection.ts';
import { makePeerCertificate } from '../../../src/pki/certificates.ts';
import type { ClusterId, Hash, OrgId } from '../../../src/types/brand.ts';
import { filesOf } from '../../../tools/playground/layout.ts';
import { CLUSTER_NAME, NODE } from '../../../tools/playground/paths.ts';
import { runCommand, type CommandResult } from '../../../tools/playground/run-command.ts';
import { updateRequest } from '../../unit/cmd/chain-fixtures.ts';
import { createConfigMap } from '../harness/objects.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 90_000, interval: 500 };
const LONG = { timeout: 360_000 };
const REPLICAS = [0, 1, 2, 3];
const CONTENT = 'written through replica 2';
const world = withCompany({ replicas: 4 });
const identity = await generateIdentity();

const files = (replica: number) => filesOf(world.playground.layout, { org: 'acme', replica });
const apiOf = (replica: number): string => `https://127.0.0.1:${world.playground.state.nodes[replica]?.ports.api}`;
const inJob = (...names: string[]): string => join(world.playground.dir, 'job', ...names);
const chainNode = (...args: string[]): Promise<CommandResult> =>
  runCommand(NODE, [world.playground.layout.chainNode, ...args], { timeoutMs: 120_000 });

function transport() {
  const opened = httpsTransport({
    caBundle: readFileSync(world.playground.layout.apiCaFile, 'utf8'),
    timeoutMs: 30_000,
  });
  onTestFinished(() => opened.close());
  return opened;
}

async function askAsAlice(replica: number, path: string, content: Parameters<typeof signRequest>[0]): Promise<string> {
  const { layout, state } = world.playground;
  const signer = decodePrivateKeyPem(readFileSync(layout.org('acme').memberKey('alice'), 'utf8'), null);
  const [api, url, alice] = [transport(), apiOf(replica), { org: 'acme' as OrgId, member: 'alice', signer }];
  const request = signRequest(content, state.genesisHash as Hash, alice, Date.now(), await api.certificate(url));
  return Buffer.from((await api.post(url, path, request)).body).toString();
}

const readBody = (replica: number, hash: Hash): Promise<string> =>
  askAsAlice(replica, '/v1/bodies', { kind: 'body-request', hash });

/** From the disk: a replica that is asked would fetch it. */
async function storedWith(dataDir: string, text: string): Promise<Hash | undefined> {
  const store = await openDatabaseForReading(dataDir);
  try {
    return [...store.bodyHashes()].find((hash) => Buffer.from(store.getBody(hash) ?? []).includes(text));
  } finally {
    await store.close();
  }
}

test('contents that were written through a replica can be read after its data is gone', LONG, async () => {
  const { playground } = world;
  // Alice is no auditor, so she reads only what a policy is about.
  const match = [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['default'] }];
  await world.committee.enforce('notes', { clusters: ['*'], mode: 'warn', match, require: { approvals: 1 } });
  await playground.onlyAsk(0, [2]);
  const written = await createConfigMap(playground, 'alice', 'default', 'note', { data: { note: CONTENT } });
  expect(written).toMatchObject({ status: 201 });
  for (const replica of REPLICAS)
    await expect.poll(() => storedWith(files(replica).dataDir, CONTENT), WAIT).toBeDefined();
  const hash = (await storedWith(files(2).dataDir, CONTENT)) as Hash;
  await playground.onlyAsk(0, REPLICAS);

  const request = updateRequest('v1', 'a-draft');
  const draft = { kind: 'canonicalize-request', cluster: CLUSTER_NAME as ClusterId, request } as const;
  const { change } = JSON.parse(await askAsAlice(2, '/v1/canonicalize', draft)) as { change: { bodyHash: Hash } };
  await playground.kill(2);
  rmSync(files(2).dataDir, { recursive: true });
  for (const replica of [0, 1, 3]) {
    expect(await readBody(replica, change.bodyHash)).toContain('a-draft');
    expect(await readBody(replica, hash)).toContain(CONTENT);
  }

  await playground.fill(2, 1);
  await playground.waitUntilHooked();
  await createConfigMap(playground, 'alice', 'default', 'later', { data: { note: 'while replica 2 was away' } });
  await playground.startNode(2);
  await expect.poll(() => storedWith(files(2).dataDir, 'while replica 2 was away'), WAIT).toBeDefined();
});

async function tokenOf(account: string, audience = BACKUP_AUDIENCE): Promise<string> {
  const args = ['create', 'token', account, '--namespace=default', `--audience=${audience}`];
  return (await world.playground.kubectl('admin', args)).stdout.trim();
}

/** Through the company's one address, unless a replica is named. */
function job(step: string, replica?: number, tokenFile = inJob('token')): Promise<CommandResult> {
  const { apiUrl } = JSON.parse(readFileSync(world.playground.layout.envFile, 'utf8')) as { apiUrl: string };
  const url = replica === undefined ? apiUrl : apiOf(replica);
  return chainNode('backup-job', step, `--config=${files(0).config}`, `--url=${url}`, `--token-file=${tokenFile}`);
}

const archives = (): string[] => readdirSync(inJob('backup')).filter((name) => name.includes('.tar.gz'));

test('only a token of the Job gets an archive', LONG, async () => {
  const { playground } = world;
  const backup = {
    dir: inJob('backup'),
    keep: 1,
    recipients: [await identityToRecipient(identity)],
    expectUpload: true,
    job: { serviceAccount: 'default/carrier', destination: 'offsite:bucket' },
  };
  for (const replica of REPLICAS) {
    const { config } = files(replica);
    writeFileSync(config, stringify({ ...(parse(readFileSync(config, 'utf8')) as object), backup }));
    await playground.stopNode(replica);
    // The Job runs in another Pod, so it does not arrive like a port-forward.
    await playground.startNode(replica, { needsKeys: true });
  }
  for (const name of ['carrier', 'other'])
    await playground.kubectl('admin', ['create', 'serviceaccount', name, '--namespace=default']);
  const [good, other] = [await tokenOf('carrier'), await tokenOf('other')];
  mkdirSync(inJob());
  writeFileSync(inJob('token'), good);
  const refused = {
    'it is not the token of a ServiceAccount': '',
    'it belongs to another ServiceAccount': other,
    'it is not for the audience': await tokenOf('carrier', 'https://kubernetes.default.svc'),
    'it was not signed by this cluster': [...good.split('.', 2), other.split('.')[2]].join('.'),
  };
  for (const [reason, token] of Object.entries(refused)) {
    writeFileSync(inJob('wrong'), token);
    const { code, stderr } = await job('fetch', 1, inJob('wrong'));
    expect([code, stderr]).toEqual([1, expect.stringContaining(reason)]);
  }
  const report = `${BACKUP_PATHS.report}?settings=${'0'.repeat(64)}&time=1`;
  expect(await transport().post(apiOf(1), report, new Uint8Array())).toMatchObject({ status: 403 });
  expect(archives()).toEqual([]);
});

test('the Job shows its token to no server that merely passes on the answers of a replica', async () => {
  const { privateKeyPem: key, certificatePem: cert } = await makePeerCertificate(new Uint8Array(32).fill(1));
  const api = transport();
  const relay = createServer({ key, cert }, (request, response) => {
    void api.get(apiOf(1), request.url ?? '').then(({ status, body }) => response.writeHead(status).end(body));
  });
  await new Promise<void>((resolve) => relay.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void relay.close());
  const node = { org: 'acme', genesis: await readGenesis(world.playground.layout.org('acme').genesis) };
  const connect = (url: string) => withProvenConnection(new URL(url), node, async () => 'trusted');
  await expect(connect(`https://127.0.0.1:${(relay.address() as AddressInfo).port}`)).rejects.toThrow('has not proven');
  expect(await connect(apiOf(1))).toBe('trusted');
});

test(
  'with a replica down, the Job fetches one archive in an interval, and all replicas learn of it',
  LONG,
  async () => {
    const { playground } = world;
    await playground.kill(0);
    expect(await job('fetch')).toMatchObject({ code: 0, stdout: expect.stringContaining('fetched') });
    // Its upload has failed, so the next run fetches again.
    expect(await job('fetch', 3)).toMatchObject({ code: 0, stdout: expect.stringContaining('fetched') });
    expect(archives()).toEqual([expect.stringMatching(/^acme\.\S+\.tar\.gz\.age$/)]);
    expect(await job('report', 1)).toMatchObject({ code: 0, stdout: expect.stringContaining('has arrived') });
    const upload = lastJobUpload(files(1).dataDir);
    expect(upload).not.toBeNull();

    await playground.startNode(0);
    await playground.kill(1);
    for (const replica of [0, 2, 3]) {
      expect(await job('fetch', replica)).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('no backup is due'),
      });
      expect(lastJobUpload(files(replica).dataDir)).toEqual(upload);
      expect(lastBackupMs(files(replica).dataDir)).toBeGreaterThanOrEqual(upload?.timeMs ?? Infinity);
    }
    expect(await job('report')).toMatchObject({ code: 0, stdout: expect.stringContaining('nothing to report') });
  },
);

test('that archive restores another replica, with the contents that a third one had received', LONG, async () => {
  const { config, dataDir } = files(1);
  rmSync(dataDir, { recursive: true });
  writeFileSync(inJob('backup.key'), identity);
  const from = inJob('backup', archives()[0] ?? '');
  const restored = await chainNode(
    'restore',
    `--config=${config}`,
    `--from=${from}`,
    `--identity=${inJob('backup.key')}`,
  );
  expect(restored.code, restored.shown).toBe(0);
  expect(await storedWith(dataDir, CONTENT)).toBeDefined();
  expect(existsSync(join(dataDir, 'cluster-keys', `${CLUSTER_NAME}.key`))).toBe(true);
  await world.playground.startNode(1);
});
