import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openNodeDescriptor, signMemberDescriptor } from '../../../src/client/descriptor.ts';
import { signerFromSeed } from '../../../src/crypto/index.ts';
import type { KeygenOptions } from '../../../src/operate/keygen.ts';
import { keygenOnce } from '../../../src/operate/keygen-once.ts';
import type { OrgId } from '../../../src/types/brand.ts';

const org = 'alpha' as OrgId;
let dir: string;
let options: KeygenOptions;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-keygen-'));
  const key = signerFromSeed(new Uint8Array(32).fill(7));
  const member = { name: 'ann', key: key.publicKey, roles: ['member'] as const };
  writeFileSync(join(dir, 'ann.json'), signMemberDescriptor({ org, member }, key));
  options = {
    org,
    dir: join(dir, 'node'),
    peerAddress: 'wrong.example:7000',
    apiUrl: 'https://wrong.example:7001',
    hosts: ['wrong.example', '::1'],
    memberFiles: [],
    votesRequired: 1,
    passphrase: 'secret',
  };
});
afterEach(() => rmSync(dir, { recursive: true }));

const file = (name: string): string => readFileSync(join(options.dir, name), 'utf8');
const descriptor = async (given: KeygenOptions) =>
  openNodeDescriptor('descriptor', Buffer.from((await keygenOnce(given)).trim()));

test('a later start corrects a wrong address and a forgotten member, with the same keys', async () => {
  const first = await descriptor(options);
  const right = {
    ...options,
    peerAddress: 'right.example:7000',
    apiUrl: 'https://right.example:7001',
    hosts: ['right.example', '::1'],
    memberFiles: [join(dir, 'ann.json')],
  };
  const corrected = await descriptor(right);
  const { peerAddress, apiUrl } = right;
  expect(corrected).toMatchObject({
    validator: { ...first.validator, peerAddress, apiUrl },
    members: [{ name: 'ann' }],
  });
  const certificate = new X509Certificate(file('tls/api.crt'));
  expect(certificate.checkHost('right.example')).toBe('right.example');
  expect(certificate.verify(new X509Certificate(first.apiCa).publicKey)).toBe(true);

  const before = [file('descriptor.json'), file('tls/api.crt'), file('tls/webhook.crt')];
  await keygenOnce(right);
  expect([file('descriptor.json'), file('tls/api.crt'), file('tls/webhook.crt')]).toEqual(before);
});

test('after a rotation of its keys, the descriptor stays', async () => {
  const first = await keygenOnce(options);
  writeFileSync(join(options.dir, 'keys', 'tx.pem'), file('keys/vote.pem'));
  expect(await keygenOnce({ ...options, votesRequired: 2 })).toBe(first);
});

function initContainer(replica: number, who: 'all' | 'further') {
  const args = ['keygen', `--wait-for-copy=${who}`, `--org=${org}`, `--dir=${options.dir}`];
  const addresses = [`--peer-address=${options.peerAddress}`, `--api-url=${options.apiUrl}`];
  const program = join(import.meta.dirname, '..', '..', '..', 'cmd', 'chain-node.ts');
  return spawn(process.execPath, [program, ...args, ...addresses], { env: { CHAIN_NODE_REPLICA: String(replica) } });
}

test('a replica with an empty volume waits for a copy; only the first one generates keys, before there is a genesis', async () => {
  const [emptied, further] = [initContainer(0, 'all'), initContainer(1, 'further')];
  for (const said of await Promise.all([emptied, further].map(({ stderr }) => once(stderr, 'data'))))
    expect(String(said)).toMatch(/waits for a copy.*node rebuild/);
  emptied.kill();
  expect(await once(emptied, 'exit')).toEqual([143, null]);
  expect(existsSync(options.dir)).toBe(false);

  const [made, copied] = await Promise.all([initContainer(0, 'further'), further].map(({ stdout }) => text(stdout)));
  expect(made).toBe(readFileSync(join(options.dir, 'descriptor.json'), 'utf8'));
  expect(copied).toBe(made);
});
