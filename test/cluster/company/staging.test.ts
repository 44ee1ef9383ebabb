/** One company runs staging beside production: two clusters and two chains, with one file of people and one key for each person. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { CommandResult } from '../../../tools/playground/run-command.ts';
import { signerOf } from '../../unit/state-machine/test-chain.ts';
import { withCompany } from '../harness/with-playground.ts';

const CHAINS = ['production', 'staging'] as const;
const VOTE_TIMEOUT_MS = 120_000;

const cluster = { users: [{ name: 'dave', groups: [] }] };
const production = withCompany({ cluster });
const staging = withCompany({
  cluster,
  company: {
    name: 'staging',
    get keysOf() {
      return production.playground.layout;
    },
  },
});
const worlds = { production, staging };

const at = (...path: string[]): string => join(production.playground.dir, ...path);

interface Kubeconfig {
  readonly clusters: readonly { readonly name: string }[];
  readonly users: readonly { readonly name: string }[];
  readonly contexts: readonly { readonly name: string; readonly context: { cluster: string; user: string } }[];
}

/** One home directory, and a kubeconfig with a context for each cluster. */
function writeLaptop(who: string): void {
  const parts = CHAINS.map((name) => {
    const all = parse(readFileSync(worlds[name].playground.env['KUBECONFIG'] ?? '', 'utf8')) as Kubeconfig;
    const own = all.contexts.find((one) => one.name === who)?.context;
    return {
      cluster: { ...all.clusters.find((one) => one.name === own?.cluster), name },
      user: { ...all.users.find((one) => one.name === own?.user), name },
      context: { name, context: { cluster: name, user: name } },
    };
  });
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'production',
    clusters: parts.map((one) => one.cluster),
    users: parts.map((one) => one.user),
    contexts: parts.map((one) => one.context),
  };
  mkdirSync(at(who, 'keys'), { recursive: true });
  writeFileSync(at(who, 'kubeconfig'), stringify(config));
  writeFileSync(at(who, 'passphrase'), 'secret\n');
}

function run(who: string, command: string): Promise<CommandResult> {
  const env = {
    KUBECONFIG: at(who, 'kubeconfig'),
    KUBECTL_CHAIN_HOME: at(who),
    KUBECTL_CHAIN_KEY: who,
    KUBECTL_CHAIN_PASSPHRASE_FILE: at(who, 'passphrase'),
  };
  return production.playground.chain(null, command.split(' '), { env });
}

async function must(who: string, command: string): Promise<string> {
  const { code, shown, stdout } = await run(who, command);
  expect(code, `${who}$ ${command}\n${shown}`).toBe(0);
  return stdout;
}

/** Alice applies the file, and Bob approves each of its proposals. Returns what Alice has seen. */
async function apply(chain: string, proposals: readonly number[]): Promise<string> {
  const applying = run('alice', `propose people -f ${at('people.yaml')} --chain=${chain} --apply --yes`);
  for (const id of proposals) {
    const open = () => must('bob', `proposals --context=${chain} -o json`);
    await expect.poll(open, { timeout: VOTE_TIMEOUT_MS }).toMatch(new RegExp(`"id": ${id},[^]*1 of 2: alice`));
    await must('bob', `approve ${id} --context=${chain} --yes`);
  }
  const { code, shown } = await applying;
  expect(code, shown).toBe(0);
  return shown;
}

const check = async (chain: string): Promise<number | null> =>
  (await run('bob', `propose people -f ${at('people.yaml')} --context=${chain} --check`)).code;

async function admitted(chain: (typeof CHAINS)[number]): Promise<readonly string[]> {
  const get = ['get', 'rolebinding/kubectl-chain-client', '-n', 'chain', '-o', 'jsonpath={.subjects[*].name}'];
  return (await worlds[chain].playground.kubectl('alice', get)).stdout.split(' ');
}

interface People {
  committee: string[];
  teams: Record<string, string[]>;
  people: { name: string; key: string; user?: string; chat?: string }[];
}

function edit(change: (file: People) => void): void {
  const file = parse(readFileSync(at('people.yaml'), 'utf8')) as People;
  change(file);
  writeFileSync(at('people.yaml'), stringify(file));
}

function hire(file: People, total: number): void {
  for (let i = file.people.length; i < total; i++) {
    const name = `person-${i}`;
    file.people.push({ name, key: signerOf(name).publicKey, user: `${name}@acme.example`, chat: `U0000000${i}` });
    (file.teams[`team-${Math.floor(i / 7)}`] ??= []).push(name);
  }
}

test('everybody joins both chains with one key, and the export of production matches staging', async () => {
  for (const who of ['alice', 'bob', 'dave']) {
    writeLaptop(who);
    const files = production.playground.layout.org('acme');
    if (who !== 'dave') {
      cpSync(files.memberKey(who), at(who, 'keys', `${who}.pem`));
      cpSync(files.memberDescriptor(who), at(who, 'keys', `${who}.descriptor.json`));
    }
    for (const chain of CHAINS) {
      const invitation = join(worlds[chain].playground.dir, `${chain}.invitation.json`);
      await must(who, `join ${invitation} --context=${chain} --yes${who === 'dave' ? ' --me=dave' : ''}`);
    }
  }
  writeFileSync(at('people.yaml'), await must('alice', 'members export'));
  expect([await check('production'), await check('staging')]).toEqual([0, 0]);
});

test('forty people take one vote on each chain, and reach only the node whose chain has voted', async () => {
  edit((file) => {
    file.people = file.people.filter(({ name }) => name !== 'carol');
    file.people.push({ name: 'dave', key: 'dave/keys/dave.descriptor.json', user: 'dave' });
    file.committee = ['alice', 'bob', 'dave'];
    hire(file, 40);
  });
  expect(await apply('staging', [1])).toContain('38 people join');
  expect([await check('production'), await check('staging')]).toEqual([1, 0]);
  expect(await admitted('production')).toEqual(['alice', 'bob', 'carol']);
  await apply('production', [1]);
  for (const chain of CHAINS) {
    const users = await admitted(chain);
    expect([users.length, users.includes('dave'), users.includes('carol')]).toEqual([40, true, false]);
    expect(await must('dave', `members --context=${chain}`)).toMatch(/dave .* yes/);
  }
});

test('a key that is rotated on one chain follows on the other, and the file stays true for both', async () => {
  expect((await run('dave', 'keys rotate --yes')).shown).toContain('kubectl chain keys rotate --chain staging');
  await must('dave', 'keys rotate --chain staging --yes');
  expect([await check('production'), await check('staging')]).toEqual([0, 0]);
  expect(await must('dave', 'whoami --context=staging')).toContain('dave');
});

test('one command takes a file of 200 people through two votes', async () => {
  edit((file) => hire(file, 200));
  expect(await apply('staging', [2, 3])).toContain('this command proposes them after the vote');
  expect([await check('staging'), (await admitted('staging')).length]).toEqual([0, 200]);
});
