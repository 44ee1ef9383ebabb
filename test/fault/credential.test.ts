/** Who may read a node on a host, with a real node and the plugin. Each test continues where the one before ended. */
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { main } from '../../cmd/kubectl-chain/main.ts';
import { readPassFile } from '../../cmd/kubectl-chain/core/terminal/home.ts';
import { credentialOf } from '../../src/client/read-pass.ts';
import { httpsTransport, type Credential } from '../../src/client/transport.ts';
import { decodePrivateKeyPem } from '../../src/crypto/index.ts';
import type { Hash } from '../../src/types/brand.ts';
import { pipedTerminal, runPlugin } from '../../tools/playground/run-plugin.ts';
import { Committee, type FaultNode } from './harness/committee.ts';
import { waitFor } from './harness/wait-for.ts';

const PASSPHRASE = 'correct horse';
const NAME = 'layoffs-in-march';

let committee: Committee;
let node: FaultNode;
const file = (name: string): string => join(committee.dir, name);
const envOf = (who: string) => ({
  HOME: committee.dir,
  KUBECTL_CHAIN_HOME: file(who),
  KUBECTL_CHAIN_KUBECTL: '/usr/bin/false',
  ...(who === 'alice' && { KUBECTL_CHAIN_KEY: node.files.memberKey('alice') }),
});
const run = (who: string, line: string, env = {}) => runPlugin(line.split(' '), { env: { ...envOf(who), ...env } });
const unlocked = (who: string, line: string) => run(who, line, { KUBECTL_CHAIN_PASSPHRASE_FILE: file('passphrase') });
const shows = { code: 0, stdout: expect.stringContaining(NAME) };
const refused = (text: string) => ({ code: 1, stdout: '', stderr: expect.stringContaining(text) });

async function recordsWith(credential: Credential | undefined, path = '/v1/records'): Promise<number> {
  const transport = httpsTransport({ caBundle: committee.founded.apiCa('alpha'), credential, timeoutMs: 20_000 });
  onTestFinished(() => transport.close());
  return (await transport.get(`https://127.0.0.1:${node.member.ports.api}`, path)).status;
}

/** Generates the key in that person's home directory. Returns a function that lets Alice's vote register it. */
async function newcomer(who: string, role: string): Promise<() => Promise<void>> {
  await run(who, `trust add fault --genesis ${node.files.genesis} --ca-bundle ${node.files.descriptor}`);
  await unlocked(who, `keys generate ${who} --org alpha --role ${role}`);
  return async () => {
    const proposed = await run('alice', `propose member -f ${file(`${who}/keys/${who}.descriptor.json`)} --yes`);
    const proposal = /proposal\/\d+/.exec(proposed.stdout)?.[0];
    expect(await run('alice', `vote ${proposal} --approve --yes`), proposed.stderr).toMatchObject({ code: 0 });
    expect(await run('alice', `wait ${proposal} --for=executed`)).toMatchObject({ code: 0 });
  };
}

beforeAll(async () => {
  committee = await Committee.found(1, { profile: 'single' });
  node = committee.node('alpha');
  await committee.start();
  await committee.mustChange(NAME);
  await node.stop();
  await node.start({ needsKeys: true });
  writeFileSync(file('passphrase'), `${PASSPHRASE}\n`);
  for (const who of ['alice', 'nobody'])
    await run(who, `trust add fault --genesis ${node.files.genesis} --ca-bundle ${node.files.descriptor}`);
  await waitFor(
    'the node to answer',
    async () => (await run('alice', 'audit -A')).stderr.match(/^(error|note: cannot)/m) === null || undefined,
  );
});

afterAll(() => committee?.close());

test('somebody without a key reads nothing, even on the same host, and is told how to get one', async () => {
  expect(await recordsWith(undefined)).toBe(401);
  for (const line of ['audit -A', 'status', 'members']) {
    const ran = await run('nobody', line);
    expect(ran).toMatchObject(refused('kubectl chain keys generate'));
    expect(ran.stderr).toMatch(/^error: .*\[API_CREDENTIAL\]/);
  }
});

test('a service reads with its key, and another program with a printed token', async () => {
  const signer = decodePrivateKeyPem(readFileSync(node.files.memberKey('alice'), 'utf8'), null);
  expect(await recordsWith(credentialOf(committee.founded.genesisHash as Hash, signer))).toBe(200);
  const token = (await run('alice', 'keys token')).stdout.trim();
  expect(await recordsWith({ tokenFor: () => token })).toBe(200);
});

test('an auditor reads once a vote has registered the key, and needs the passphrase only for the first command', async () => {
  const register = await newcomer('ida', 'auditor');
  expect(await run('ida', 'audit -A')).toMatchObject(refused('no passphrase was given'));
  expect(await unlocked('ida', 'audit -A')).toMatchObject(refused('is not registered on this chain'));
  await register();
  expect(await run('ida', 'audit -A')).toMatchObject(shows);
  expect(statSync(readPassFile(file('ida'), committee.founded.genesisHash as Hash)).mode & 0o777).toBe(0o600);
});

test('a command that signs both a pass and a transaction asks for the passphrase once', async () => {
  rmSync(readPassFile(file('ida'), committee.founded.genesisHash as Hash));
  const questions: string[] = [];
  const ask = async (question: string): Promise<string> => {
    questions.push(question);
    return PASSPHRASE;
  };
  const silent = (): undefined => undefined;
  expect(await main({ ...pipedTerminal(envOf('ida'), silent, silent), isInteractive: true, ask }, ['whoami'])).toBe(0);
  expect(questions).toHaveLength(1);
});

test('after a rotation the new key reads, and the old one can only freeze it, which ends all reading', async () => {
  expect(await unlocked('ida', 'keys rotate --yes')).toMatchObject({ code: 0 });
  const old = `--key ${file('ida/keys/ida.pem.previous')}`;
  expect(await unlocked('ida', `audit -A ${old}`)).toMatchObject({ code: 1, stdout: '' });
  const { stdout } = await unlocked('ida', 'audit -A -o json');
  const { items } = JSON.parse(stdout) as { items: { index: number }[] };
  const change = items.find((item) => JSON.stringify(item).includes(NAME))!;
  const oldKey = decodePrivateKeyPem(readFileSync(file('ida/keys/ida.pem.previous'), 'utf8'), PASSPHRASE);
  const credential = credentialOf(committee.founded.genesisHash as Hash, oldKey);
  expect(await recordsWith(credential, '/v1/head')).toBe(200);
  expect(await recordsWith(credential, `/v1/leaves?indexes=${change.index}`)).toBe(401);
  expect(await unlocked('nobody', `keys freeze --yes ${old}`)).toMatchObject({ code: 0 });
  expect(await unlocked('ida', 'audit -A')).toMatchObject(refused('is frozen'));
});
