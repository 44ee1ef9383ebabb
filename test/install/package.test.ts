import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { APP_VERSION_NEWEST } from '../../src/ledger/app-version.ts';
import { version } from '../../src/version.ts';

const root = join(import.meta.dirname, '..', '..');
const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-install-'));
/** As on a machine without the checkout: the PATH contains nothing of it, nor the Node.js of this process. */
const path = (process.env['PATH'] ?? '').split(delimiter).filter((part) => !part.startsWith(root));

interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

function run(command: string, args: readonly string[], more: { readonly prefix?: string } = {}): Promise<Ran> {
  const bin = more.prefix === undefined ? [] : [join(more.prefix, 'bin')];
  // Settings of npm are kept, because a machine may need them to reach the registry.
  const { NODE_COMPILE_CACHE: _compiled, ...own } = process.env;
  const env = { ...own, PATH: [...bin, ...path].join(delimiter), KUBECTL_CHAIN_HOME: join(folder, 'chain') };
  return new Promise((resolve) => {
    execFile(command, args, { cwd: folder, env }, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code ?? 1), out, err }),
    );
  });
}

async function installed(name: string, what: string): Promise<string> {
  const prefix = join(folder, name);
  const { code, err } = await run('npm', ['install', '--global', '--no-audit', '--no-fund', '--prefix', prefix, what]);
  if (code !== 0) throw new Error(`npm install ${what} failed:\n${err.slice(-4_000)}`);
  return prefix;
}

afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('the package', () => {
  test('installs from git, and both programs start', async () => {
    const prefix = await installed('from-git', `git+file://${root}`);
    expect((await run('kubectl-chain', ['version', '--client'], { prefix })).out).toMatch(/^Client Version: \d/);
    expect((await run('chain-node', ['--help'], { prefix })).out).toContain('keygen');
    expect((await run('kubectl_complete-chain', ['propo'], { prefix })).out).toContain('proposals\n');
  });

  test('says which Node.js it needs if it has none of its own, and that of the machine is too old', async () => {
    const prefix = join(folder, 'old');
    for (const name of ['bin', 'cmd']) mkdirSync(join(prefix, name), { recursive: true });
    copyFileSync(join(root, 'cmd', 'launch'), join(prefix, 'cmd', 'launch'));
    symlinkSync(join(prefix, 'cmd', 'launch'), join(prefix, 'bin', 'chain-node'));
    writeFileSync(join(prefix, 'bin', 'node'), '#!/bin/sh\n[ "$1" = -p ] && echo 22 || echo v22.11.0\n', {
      mode: 0o755,
    });
    expect(await run('chain-node', ['--help'], { prefix })).toEqual({
      code: 1,
      out: '',
      err: 'chain-node needs Node.js 26 or newer, and node is v22.11.0: install it\n',
    });
  });

  test('of a checkout contains no tests', async () => {
    const packed = await run('npm', ['pack', root, '--json', '--dry-run']);
    const [{ files }] = JSON.parse(packed.out) as [{ files: { path: string }[] }];
    expect(files.filter((file) => /^(test|tools)\/|\.test\./.test(file.path))).toEqual([]);
  });

  test('of a release is prebuilt and pinned, creates a chain that votes on its first policy, and runs the failover of its hook', async () => {
    const built = await run(process.execPath, [
      join(root, 'tools', 'release', 'main.ts'),
      '--only=npm',
      '--out=release',
    ]);
    expect(built.code, built.err).toBe(0);
    const archive = join(folder, 'release', `kubectl-chain-${version}-npm.tgz`);
    expect((await run('tar', ['-tf', archive])).out).not.toMatch(/esbuild|compile\.mjs|\.(ts|c|cpp|gyp)$/m);
    const prefix = await installed('from-release', archive);
    const home = join(prefix, 'lib', 'node_modules', 'kubectl-chain');
    const nodePackage = `node-linux-${process.arch}`;
    expect(readdirSync(join(home, 'node_modules')).filter((name) => !name.startsWith('.'))).toEqual([nodePackage]);
    const checked = await run('sh', ['-c', 'cd "$0" && sha256sum --check --ignore-missing node.sha256', home]);
    expect(checked.out).toBe(`node_modules/${nodePackage}/bin/node: OK\n`);

    const ran = async (program: string, ...args: string[]): Promise<string> => {
      const { code, out, err } = await run(program, args, { prefix });
      expect({ code, args, err: code === 0 ? '' : err }).toEqual({ code: 0, args, err: '' });
      return out;
    };

    writeFileSync(join(folder, 'passphrase'), 'correct horse\n');
    const key = ['--passphrase-file', 'passphrase'];
    await ran('kubectl-chain', 'keys', 'generate', 'alice', '--org', 'alpha', '--out', 'alice.pem', ...key);
    const [peer, api, webhook] = await Promise.all([freePort(), freePort(), freePort()]);
    const addresses = ['--peer-address', `127.0.0.1:${peer}`, '--api-url', `https://127.0.0.1:${api}`];
    await ran(
      'chain-node',
      'keygen',
      '--org',
      'alpha',
      '--dir',
      'node',
      ...addresses,
      '--member',
      'alice.descriptor.json',
    );
    writeFileSync(join(folder, 'plan.yaml'), plan);
    await ran(
      'chain-node',
      'genesis',
      '--plan',
      'plan.yaml',
      '--descriptor',
      'node/descriptor.json',
      '--out',
      'genesis.json',
    );
    writeFileSync(join(folder, 'node', 'node.yaml'), configuration(peer, api, webhook));
    writeFileSync(join(folder, 'node', 'path-secret'), 'a-secret-path-of-enough-characters\n');

    const node = spawn(join(prefix, 'bin', 'chain-node'), ['start', '--config', 'node/node.yaml'], {
      cwd: folder,
      stdio: 'ignore',
    });
    try {
      const endpoint = ['--endpoint', `https://127.0.0.1:${api}`, '--ca-bundle', 'node/tls/api-ca.crt'];
      await ran('kubectl-chain', 'trust', 'add', 'demo', '--genesis', 'genesis.json', ...endpoint);
      // A node on a host answers only to a key. The later commands use the read pass that this one stores.
      const withKey = ['KUBECTL_CHAIN_KEY=alice.pem', 'KUBECTL_CHAIN_PASSPHRASE_FILE=passphrase', 'kubectl-chain'];
      await ran('sh', '-c', `${withKey.join(' ')} status --wait-for healthy --timeout 120s`);
      writeFileSync(join(folder, 'policy.yaml'), policy);
      const sign = ['--key', 'alice.pem', ...key, '--yes'];
      expect(await ran('kubectl-chain', 'propose', 'policy', '-f', 'policy.yaml', ...sign)).toBe(
        'proposal/1 proposed\n',
      );
      await ran('kubectl-chain', 'vote', '1', '--approve', ...sign);
      expect(await ran('kubectl-chain', 'policies')).toContain('maps');
      await expectFailoverTo(prefix, webhook);
    } finally {
      const ended = new Promise((resolve) => node.once('exit', resolve));
      node.kill('SIGTERM');
      await ended;
    }
    expect(await ran('chain-node', 'fsck', '--config', 'node/node.yaml')).toContain('no problems');
    expect(readdirSync(join(folder, 'node', 'data'))).toContain('db');
  });
});

/** Starts the installed failover in front of the running node, asks the node through it, and stops it. */
async function expectFailoverTo(prefix: string, port: number): Promise<void> {
  const flags = ['--listen', '127.0.0.1:0', '--node', `127.0.0.1:${port}`, '--webhook-ca', 'node/descriptor.json'];
  const failover = spawn(join(prefix, 'bin', 'chain-node'), ['failover', ...flags], { cwd: folder });
  const exit = once(failover, 'exit');
  let output = '';
  for (const stream of [failover.stdout, failover.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  try {
    const ca = readFileSync(join(folder, 'node', 'tls', 'webhook-ca.crt'));
    // The node is ready when it has the key of its cluster.
    const isForwarded = async (): Promise<void> => {
      expect(output).toContain('failover listens');
      const address = /"address":"([^"]+)"/.exec(output)?.[1];
      const [response] = (await once(get(`https://${address}/readyz`, { ca, agent: false }), 'response')) as [
        IncomingMessage,
      ];
      expect(await json(response)).toEqual({ ready: true, reasons: [] });
    };
    await vi.waitFor(isForwarded, { timeout: 60_000, interval: 200 });
  } finally {
    failover.kill('SIGTERM');
  }
  expect(await exit).toEqual([0, null]);
}

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

const plan = `apiVersion: kubectl-chain.dev/v1alpha1
kind: GenesisPlan
appVersion: ${APP_VERSION_NEWEST}
chainName: demo
created: 2026-01-01T00:00:00Z
clusters: [{name: main, hooks: [{name: a, orgs: [alpha]}]}]
`;

const policy = `apiVersion: kubectl-chain.dev/v1alpha1
kind: ChangePolicy
metadata: {name: maps}
spec:
  clusters: ["*"]
  match: [{resources: [{group: "", resource: configmaps}]}]
  require: {approvals: 1, excludeAuthor: none}
  mode: warn
`;

const configuration = (peer: number, api: number, webhook: number): string => `apiVersion: kubectl-chain.dev/v1alpha1
kind: NodeConfig
org: alpha
genesisFile: ../genesis.json
dataDir: data
keys: {vote: keys/vote.pem, tx: keys/tx.pem, checkpoint: keys/checkpoint.pem}
peer: {listen: "127.0.0.1:${peer}", key: tls/peer.key, certificate: tls/peer.crt}
api: {listen: "127.0.0.1:${api}", key: tls/api.key, certificate: tls/api.crt}
webhook: {listen: "127.0.0.1:${webhook}", key: tls/webhook.key, certificate: tls/webhook.crt, pathSecretFile: path-secret}
cluster: {name: main}
`;
