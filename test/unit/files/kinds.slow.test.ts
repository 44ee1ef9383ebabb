import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import type { Command } from 'commander';
import { expect, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { kubeContext } from '../../../cmd/kubectl-chain/core/cluster/kubeconfig.ts';
import { readRequest, requestText } from '../../../cmd/kubectl-chain/installation/founding/exchange.ts';
import { heartbeatUrlIn } from '../../../cmd/kubectl-chain/installation/founding/heartbeat.ts';
import { patchesIn } from '../../../cmd/kubectl-chain/installation/node/set.ts';
import { buildProgram } from '../../../cmd/kubectl-chain/program.ts';
import { caBundleOf } from '../../../cmd/kubectl-chain/core/chain/session.ts';
import { firstLine } from '../../../cmd/kubectl-chain/core/chain/signing-key.ts';
import { readPublicKey } from '../../../cmd/kubectl-chain/core/chain/ssh-agent.ts';
import { readInput } from '../../../cmd/kubectl-chain/core/terminal/files.ts';
import type { Terminal } from '../../../cmd/kubectl-chain/core/terminal/terminal.ts';
import { signMemberDescriptor } from '../../../src/client/descriptor.ts';
import { readBrokerConfig } from '../../../src/broker/config.ts';
import { makeAuthority } from '../../../src/pki/certificates.ts';
import { readNodeConfig } from '../../../src/config/config.ts';
import { descriptorLine, readSecret, readText } from '../../../src/config/files.ts';
import { decrypterFor, encrypterFor } from '../../../src/files/backup-encryption.ts';
import { makeGenesis, readGenesis } from '../../../src/operate/genesis-command.ts';
import { readPageConfig } from '../../../src/page/config.ts';
import { readSentryConfig } from '../../../src/sentry/config.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import { FakeNode, FakeTransport } from '../client/fake-node.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf } from '../cmd/fake-terminal.ts';
import { newChain } from '../cmd/chain-fixtures.ts';
import { descriptorOf } from '../modules/committee/set-changes.ts';
import { signerOf, TestChain, validatorOf } from '../state-machine/test-chain.ts';
import { documentForms, textForms } from './forms.ts';

/**
 * Every kind of file that a person may have written or saved, in every format. If a flag reads a new file, the last test fails until the kind of that
 * file is in this list.
 */

cleanUp();
const world = newWorld();
const made = newChain();
world.transport = new FakeTransport().add('https://a.example', made.node);
world.nowMs = () => made.chain.nowMs;
pin(world, made.chain, ['https://a.example']);
const key = keyFile(world, 'bob of alpha');

const metered = newWorld();
const newest = new TestChain({}, false);
newest.block();
metered.transport = new FakeTransport().add('https://a.example', new FakeNode(newest));
metered.nowMs = () => newest.nowMs;
pin(metered, newest, ['https://a.example']);
const manual = (page: string): string => readFileSync(join(import.meta.dirname, '../../../docs', page), 'utf8');

interface Kind {
  /** Flags that name such a file; for `-f`, with the command. */
  readonly flags: readonly string[];
  readonly sample: string;
  /** A value of the sample: the same for each format of the file. */
  readonly read: (file: string) => unknown;
  /** YAML or JSON; an empty file is reported as empty. */
  readonly isDocument?: boolean;
}

/** The text that the voters see. */
const proposed =
  (what: string, where = world) =>
  async (file: string) => {
    const { code, err } = await where.run('propose', ...what.split(' '), '-f', file, '--dry-run', '--key', key);
    return code === 0 ? err : `${code} ${err.replaceAll(file, 'FILE')}`;
  };
const document = (kind: string, spec: object, more: object = {}): string =>
  stringify({ apiVersion: 'kubectl-chain.dev/v1alpha1', kind, ...more, ...spec });
const proposal = (what: string, sample: string, where = world): Kind => ({
  flags: [`propose ${what} --filename`],
  sample,
  read: proposed(what, where),
  isDocument: true,
});
const member = { name: 'zoe', key: signerOf('zoe').publicKey, roles: ['member'] as const };
const memberDescriptor = Buffer.from(
  signMemberDescriptor({ org: 'beta' as OrgId, member }, signerOf('zoe')),
).toString();
const pageDescriptor = Buffer.from(
  signMemberDescriptor({ org: 'alpha' as OrgId, member: { ...member, roles: ['page'] } }, signerOf('zoe')),
).toString();
const nodeDescriptor = descriptorOf(validatorOf('epsilon'));
const descriptorFile = join(world.home, 'epsilon.json');
const paramsFile = join(world.home, 'params.yaml');
const pair = { key: 'k.pem', certificate: 'c.pem' };
const ageKey = await generateIdentity();
const encrypted = await encrypterFor([await identityToRecipient(ageKey)]).encrypt('backup');

const kinds: Readonly<Record<string, Kind>> = {
  ChangePolicy: proposal(
    'policy',
    document(
      'ChangePolicy',
      { spec: { clusters: ['*'], match: [{ users: ['zoë'] }], require: { approvals: 2 } } },
      { metadata: { name: 'dev' } },
    ),
  ),
  Cluster: proposal('cluster', document('Cluster', { spec: { uid: 'ü' } }, { metadata: { name: 'prod' } })),
  UserBinding: proposal('binding', document('Binding', { spec: { cluster: 'prod', user: 'zoë', org: 'beta' } })),
  ChainParams: proposal('params', document('ChainParams', { spec: { precisionMs: 700 } })),
  Tariff: proposal(
    'tariff',
    stringify(parse(/^```yaml\n(.*?)^```$/ms.exec(manual('optional/metering.md'))?.[1] ?? '')),
    metered,
  ),
  'the file of people': proposal(
    'people',
    stringify({
      people: ['ann', 'bob'].map((name) => ({
        name,
        key: signerOf(`${name} of alpha`).publicKey,
        user: `zoë-${name}`,
      })),
    }),
  ),
  'a list of logins': {
    flags: ['members sync --filename'],
    sample: 'ann@alpha\nzoë@alpha\n',
    read: async (file) => {
      const { code, out } = await metered.run('members', 'sync', '-f', file, '--dry-run', '-o=json', '--key', key);
      return code === 0 ? out : `error ${code}`;
    },
  },
  'descriptor of a member': proposal('member', `${memberDescriptor}\n`),
  'descriptor of a page': {
    ...proposal('page', `${pageDescriptor}\n`),
    read: proposed('page https://vote.example'),
  },
  'descriptor of a node': proposal('validator', nodeDescriptor),
  'descriptors, to a node': {
    flags: ['--member', '--descriptor'],
    sample: memberDescriptor,
    read: (file) => Buffer.from(descriptorLine('descriptor', file)).toString(),
    isDocument: true,
  },
  NodeRequest: {
    flags: ['--request'],
    sample: requestText(nodeDescriptor),
    read: (file) => readRequest(file).node.org,
  },
  'settings of a node': {
    flags: ['--values'],
    sample: stringify({ logLevel: 'warn', podAnnotations: { owner: 'zoë' } }),
    read: (file) => patchesIn(terminalOf(world), [file]),
    isDocument: true,
  },
  GenesisPlan: {
    flags: ['--plan'],
    sample: document('GenesisPlan', {
      chainName: 'demo',
      created: '2026-01-01T00:00:00Z',
      clusters: [{ name: 'prod', hooks: [{ name: 'a', orgs: ['epsilon'] }], observers: ['epsilon'] }],
      bindings: [{ cluster: 'prod', user: 'zoë', org: 'epsilon' }],
    }),
    read: async (file) => (await makeGenesis(file, [descriptorFile])).hash,
    isDocument: true,
  },
  NodeConfig: {
    flags: ['--config'],
    sample: document('NodeConfig', {
      org: 'alpha',
      genesisFile: 'généalogie.json',
      dataDir: 'data',
      keys: { vote: 'v.pem', tx: 't.pem', checkpoint: 'c.pem' },
      peer: { listen: '127.0.0.1:1', ...pair },
      api: { listen: '127.0.0.1:2', ...pair },
    }),
    read: (file) => ({ ...readNodeConfig(file), file: '' }),
    isDocument: true,
  },
  SentryConfig: {
    flags: ['--config'],
    sample: document('SentryConfig', {
      org: 'alpha',
      genesisFile: 'généalogie.json',
      dataDir: 'data',
      key: 'k.pem',
      nodes: { endpoints: ['https://a.example'] },
      engine: { listen: '127.0.0.1:1' },
    }),
    read: readSentryConfig,
    isDocument: true,
  },
  BrokerConfig: {
    flags: ['--config'],
    sample: document('BrokerConfig', {
      url: 'https://broker.example',
      listen: '127.0.0.1:1',
      dataDir: 'data',
      genesisFile: 'généalogie.json',
      member: { org: 'alpha', name: 'broker', key: 'k.pem' },
      platform: { passwordFile: 'password' },
    }),
    read: readBrokerConfig,
    isDocument: true,
  },
  PageConfig: {
    flags: ['--config'],
    sample: document('PageConfig', {
      listen: '127.0.0.1:1',
      genesisFile: 'généalogie.json',
      member: { org: 'alpha', key: 'k.pem' },
    }),
    read: readPageConfig,
    isDocument: true,
  },
  genesis: {
    flags: ['--genesis'],
    sample: `${JSON.stringify(made.chain.genesis, null, 2)}\n`,
    read: async (file) => (await readGenesis(file)).hash,
  },
  'the pinned chains': {
    flags: [],
    sample: stringify({ chains: [{ name: 'é', genesisHash: 'ab'.repeat(32), endpoints: ['https://a.example'] }] }),
    read: async (file) => {
      const other = newWorld();
      other.env['KUBECTL_CHAIN_HOME'] = other.home;
      writeFileSync(join(other.home, 'config.yaml'), readFileSync(file));
      return other.run('trust', 'list', '-o', 'json');
    },
  },
  kubeconfig: {
    flags: ['--kubeconfig'],
    sample: stringify({ 'current-context': 'é', contexts: [{ name: 'é', context: { namespace: 'shop' } }] }),
    read: (file) => kubeContext({}, { kubeconfig: file }),
  },
  'a key': {
    flags: [],
    sample: readFileSync(key, 'utf8'),
    read: async (file) => (await world.run('propose', 'params', '-f', paramsFile, '--dry-run', '--key', file)).out,
  },
  'a public key of OpenSSH': {
    flags: ['--ssh'],
    sample: 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl zoë\n',
    read: (file) => readPublicKey(file).publicKey,
  },
  'a private age key': {
    flags: ['--identity'],
    sample: `# created by zoë\n${ageKey}\n`,
    read: async (file) => {
      const texts = [await readInput(terminalOf(world), file), readText('age identity', file)];
      return Promise.all(texts.map((text) => decrypterFor(file, text).decrypt(encrypted, 'text')));
    },
  },
  'a passphrase': {
    flags: ['--passphrase-file', '--broker-password-file', '--token-file'],
    sample: 'correct horse\nwhat follows does not count\n',
    read: (file) => [firstLine(file), readSecret('passphrase file', file)],
  },
  'the address of a heartbeat': {
    flags: ['--heartbeat-file'],
    sample: 'https://switch.example/ping/7\n',
    read: heartbeatUrlIn,
  },
  'the files for an etcd': {
    flags: ['--etcd-cafile', '--etcd-certfile', '--etcd-keyfile'],
    sample: '',
    read: (file) => new X509Certificate(readText('certificate', file)).fingerprint256,
  },
  'certificates of authorities': {
    flags: ['--ca-bundle', '--webhook-ca', '--broker-ca'],
    sample: '',
    read: (file) => new X509Certificate(caBundleOf(file)).fingerprint256,
  },
};

const authority = await makeAuthority('demo', 1);
writeFileSync(descriptorFile, nodeDescriptor);
writeFileSync(paramsFile, kinds['ChainParams']?.sample ?? '');

/** The result of reading a file with this content. */
async function readAs({ read }: Kind, content: string | Uint8Array): Promise<unknown> {
  const file = join(world.home, 'sample');
  writeFileSync(file, content, { mode: 0o600 });
  return read(file);
}

test.each(Object.entries(kinds))('%s: same result for each format', async (_name, kind) => {
  const text = kind.sample === '' ? authority.certificatePem : kind.sample;
  const expected = await readAs(kind, text);
  expect(JSON.stringify(expected)).not.toMatch(/error|^""$/);
  for (const [form, save] of Object.entries(kind.isDocument === true ? documentForms : textForms))
    expect(await readAs(kind, save(text)), form).toEqual(expected);
});

test('certificates without a newline at their end may be joined with `cat`', async () => {
  const pem = authority.certificatePem.trimEnd();
  const count = (text: string): number => text.match(/^-----BEGIN CERTIFICATE-----$/gm)?.length ?? 0;
  const file = join(world.home, 'joined');
  writeFileSync(file, pem + pem);
  expect([count(pem + pem), count(caBundleOf(file))]).toEqual([1, 2]);
});

const documents = Object.entries(kinds).filter(([, { isDocument }]) => isDocument === true);
test.each(documents)('%s: reported as empty without content, and an error has its line', async (_name, kind) => {
  const said = async (content: string): Promise<string> => {
    try {
      return String(await readAs(kind, content));
    } catch (error) {
      return (error as Error).message;
    }
  };
  expect(await said('# comments\n# alone\n')).toContain('the file contains no ');
  expect(await said(`${kind.sample.trimEnd()}\n]\n`)).toMatch(/(?:sample|FILE):\d+:\d+: /);
  expect(await said('a: 1\nb: “x”\n')).toMatch(/(?:sample|FILE):2:4: “x” has typographic quotation marks/);
});

test('no flag reads another kind of file', () => {
  const found = new Set<string>();
  const visit = (command: Command, path: string): void => {
    for (const { long, flags } of command.options)
      if (flags.includes('<file')) found.add(long === '--filename' ? `${path} ${long}` : (long ?? ''));
    for (const child of command.commands) visit(child, `${path} ${child.name()}`.trim());
  };
  visit(
    buildProgram({} as Terminal, async () => undefined),
    '',
  );
  const [, ofNode = ''] = manual('reference/commands.md').split('\n## chain-node\n');
  for (const [, flag = ''] of ofNode.matchAll(/(--[a-z-]+) <file/g)) found.add(flag);
  const written = ['--archive', '--out', '--result-file', '--static-guard'];
  /** Byte for byte, as the program wrote it. */
  const exported = ['--from'];
  /** Anything that somebody notarised. */
  const ofAnyKind = ['--file'];
  /** A report is compared as the plugin wrote it. */
  const compared = ['--verify'];
  /** Whatever a receiver has saved; cmd/evidence/heartbeats.test.ts has these formats. */
  const searched = ['--heartbeats'];
  const readByKubectl = [
    ...['propose change --filename', 'propose task --filename', 'propose delete --filename', '--previous'],
    ...['--rendered-again', '--kuberc'],
    ...['--certificate-authority', '--client-certificate', '--client-key'],
  ];
  const known = new Set([
    ...written,
    ...exported,
    ...ofAnyKind,
    ...compared,
    ...searched,
    ...readByKubectl,
    ...Object.values(kinds).flatMap(({ flags }) => flags),
  ]);
  expect([...found].toSorted()).toEqual([...known].toSorted());
});

const withFields = (kind: string, fields: object): Promise<unknown> => {
  const { sample } = kinds[kind] as Kind;
  return readAs(kinds[kind] as Kind, stringify({ ...(parse(sample) as object), ...fields }));
};
const timed = (voting: unknown, execution = '1h'): object => ({
  clusters: ['*'],
  match: [{ users: ['zoë'] }],
  require: { approvals: 1 },
  deadlines: { voting, execution },
});
const configPolicy = (delay: unknown, voting: string): object => ({ rule: 'all', delay, voting });
const canary = (everyMs: unknown): object => ({ cluster: { name: 'prod', canary: { everyMs } } });

test.each([
  ['ChangePolicy', { spec: timed('1d', '1h30m') }, { spec: timed('24h', '90m') }],
  ['ChainParams', { spec: { precisionMs: '1.5s' } }, { spec: { precisionMs: 1_500 } }],
  [
    'ChainParams',
    { kind: 'ConfigPolicy', spec: configPolicy(0, '1d') },
    { kind: 'ConfigPolicy', spec: configPolicy('0s', '24h') },
  ],
  ['GenesisPlan', { configPolicy: configPolicy(0, '1d') }, { configPolicy: configPolicy('0s', '24h') }],
  ['GenesisPlan', { params: { bodyRetentionMs: '90d' } }, { params: { bodyRetentionMs: 7_776_000_000 } }],
  [
    'GenesisPlan',
    { policies: [{ name: 'p', spec: { ...timed('1d'), require: { approvals: 1, excludeAuthor: 'none' } } }] },
    { policies: [{ name: 'p', spec: { ...timed('24h'), require: { approvals: 1, excludeAuthor: 'none' } } }] },
  ],
  ['NodeConfig', canary('30s'), canary(30_000)],
])('%s takes any duration: %j', async (kind, fields, plain) => {
  const expected = await withFields(kind, plain);
  expect(JSON.stringify(expected)).not.toMatch(/error/);
  expect(await withFields(kind, fields)).toEqual(expected);
});

test.each([
  ['ChangePolicy', { spec: timed(24) }, 'not a valid duration'],
  ['ChangePolicy', { spec: timed('31d') }, 'from 1s to 30d'],
  ['ChainParams', { spec: { precisionMs: '1M' } }, 'must be milliseconds, or a duration'],
  ['ChainParams', { spec: { blockTxsMax: '1s' } }, 'blockTxsMax'],
  ['GenesisPlan', { configPolicy: configPolicy(5, '1d') }, 'must be a duration'],
  ['GenesisPlan', { configPolicy: configPolicy(0, '31d') }, 'at most 30d'],
  ['GenesisPlan', { created: '01.02.2026' }, '01.02.2026: not a time'],
  ['NodeConfig', canary('1d'), '60000'],
])('%s with %j is refused: %s', async (kind, fields, said) => {
  const answer = await withFields(kind, fields).then(JSON.stringify, String);
  expect(answer).toContain(said);
});

test('the time of a plan gives the same genesis in every time zone', async ({ onTestFinished }) => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const expected = await withFields('GenesisPlan', {});
  vi.stubEnv('TZ', 'Asia/Tokyo');
  for (const created of ['2026-01-01', '2026-01-01 00:00', '2026-01-01 01:00 Europe/Berlin'])
    expect(await withFields('GenesisPlan', { created })).toBe(expected);
});
