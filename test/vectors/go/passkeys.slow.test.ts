import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { passkeyOf } from '../../../src/codec/passkey.ts';
import { sshKeyText } from '../../../src/codec/ssh-key.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import type { PublicKeyHex } from '../../../src/types/brand.ts';
import { cleanUp, newWorld } from '../../unit/cmd/fake-terminal.ts';
import { verifier } from './verifier.ts';

cleanUp();
beforeAll(() => void verifier(), 300_000);

const examples = resolve(import.meta.dirname, '../evidence/passkeys');
const genesis = readFileSync(join(examples, 'genesis-hash'), 'utf8').trim();
const { key, message, signatures } = JSON.parse(readFileSync(join(examples, 'signatures.json'), 'utf8')) as {
  key: PublicKeyHex;
  message: string;
  signatures: { name: string; problem: string | null; acceptedBySshKeygen: boolean; sig: string }[];
};

test('the verifier in Go finds the stated problem of each signature', () => {
  const found = execFileSync(verifier(), ['--passkeys', join(examples, 'signatures.json')]).toString();
  expect(found).toBe(signatures.map(({ name, problem }) => `${name}: ${problem ?? '<nil>'}\n`).join(''));
});

test.each(signatures)('nodes and ssh-keygen judge a signature as the example says: $name', (example) => {
  const isValid = nativeBackend.verifyPasskey(key, Buffer.from(message), Buffer.from(example.sig, 'base64'));
  expect(isValid).toBe(example.problem === null);
  const { home } = newWorld();
  writeFileSync(join(home, 'signers'), `signer ${sshKeyText(passkeyOf(key)!)}\n`);
  writeFileSync(join(home, 'sig'), `-----BEGIN SSH SIGNATURE-----\n${example.sig}\n-----END SSH SIGNATURE-----\n`);
  const args = ['-Y', 'verify', '-n', 'kubectl-chain', '-f', 'signers', '-I', 'signer', '-s', 'sig'];
  const { status } = spawnSync('/usr/bin/ssh-keygen', args, { cwd: home, input: message });
  expect(status).toBe(example.acceptedBySshKeygen ? 0 : 255);
});

test.each([
  ['ballot', 'MATCH', /with a passkey at https:\/\/vote\.acme\.example/, /^$/],
  ['approved', 'MATCH', /alpha\/bob approved with a passkey/, /^$/],
  ['over-cap', 'UNPROVEN', /the cap on approvals from passkeys is 1/, /^$/],
  ['unmarked', 'TAMPERED', /whether a passkey signed it/, /wrong mark/],
  ['high-s', 'TAMPERED', /invalid signature/, /no key has signed/],
  ['unverified', 'TAMPERED', /invalid signature/, /no key has signed/],
  ['subdomain', 'TAMPERED', /invalid signature/, /no key has signed/],
])('P9 the plugin and the verifier in Go call the example `%s` %s', async (name, outcome, reason, reasonInGo) => {
  const folder = join(examples, name);
  const { out } = await newWorld().run('verify', '--bundle', folder, '--offline', '--genesis', genesis, '-o=json');
  expect(JSON.parse(out)).toMatchObject({ outcome, reason: expect.stringMatching(reason) as string });
  const other = JSON.parse(execFileSync(verifier(), [genesis, folder]).toString()) as { reason?: string };
  expect(other).toMatchObject({ outcome });
  expect(other.reason ?? '').toMatch(reasonInGo);
});

test("the manual's commands verify the ballot of a passkey with ssh-keygen, and refuse a changed one", () => {
  const manual = readFileSync(resolve(import.meta.dirname, '../../../docs/reference/evidence.md'), 'utf8');
  const recipe = /```sh\n(.*?)```/s.exec(manual)?.[1] ?? 'false';
  const { home } = newWorld();
  cpSync(join(examples, 'ballot'), join(home, 'ballot'), { recursive: true });
  const byManual = () =>
    spawnSync('sh', ['-ec', recipe], { cwd: home, env: { PATH: '/usr/bin', BUNDLE: 'ballot' }, encoding: 'utf8' });
  expect(byManual().stdout).toContain('Good "kubectl-chain" signature');
  const statement = join(home, 'ballot/statement.json');
  writeFileSync(statement, readFileSync(statement, 'utf8').replace('.ballot.', '.ballet.'));
  expect(byManual()).toMatchObject({ status: 255, stdout: expect.not.stringContaining('Good') as string });
});
