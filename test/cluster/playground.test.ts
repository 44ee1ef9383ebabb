import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { identify } from '../../tools/control-plane/process.ts';
import { NODE, ROOT } from '../../tools/playground/paths.ts';
import { runCommand, type CommandResult } from '../../tools/playground/run-command.ts';

const TIMEOUT_MS = 240_000;
const root = mkdtempSync(join(tmpdir(), 'kubectl-chain-playground-'));
const dir = join(root, 'p');

interface Env {
  readonly [key: string]: unknown;
  readonly kubeconfig: string;
  readonly kubectl: string;
  readonly plugin: string;
  readonly chainHome: string;
  readonly adminContext: string;
  readonly nodes: readonly {
    readonly pid: number;
    readonly dataDir: string;
    readonly configFile: string;
    readonly logFile: string;
  }[];
  readonly members: readonly { readonly name: string; readonly keyFile: string; readonly passphraseFile: string }[];
  readonly controlPlane: readonly { readonly pid: number }[];
  readonly page?: { readonly url: string; readonly pid: number };
}

function playground(...args: string[]): Promise<CommandResult> {
  return runCommand(NODE, [join(ROOT, 'tools', 'playground', 'main.ts'), ...args], { timeoutMs: TIMEOUT_MS });
}

function env(): Env {
  return JSON.parse(readFileSync(join(dir, 'env.json'), 'utf8')) as Env;
}

function runs(pid: number): boolean {
  return identify(pid) !== undefined;
}

/** Runs kubectl like a user who has only read env.json. */
function kubectl(...args: string[]): Promise<CommandResult> {
  const { kubeconfig, chainHome, kubectl: program, plugin } = env();
  const path = `${plugin.slice(0, plugin.lastIndexOf('/'))}:/usr/bin:/bin`;
  return runCommand(program, args, { env: { KUBECONFIG: kubeconfig, KUBECTL_CHAIN_HOME: chainHome, PATH: path } });
}

afterEach(async () => {
  await playground('down', '--dir', dir);
  rmSync(root, { recursive: true, force: true });
}, TIMEOUT_MS);

test.for([
  { kind: '--company', other: '--orgs=1', members: ['alice', 'bob', 'carol'] },
  { kind: '--orgs=1', other: '--company', members: ['alice'] },
])(
  'a playground with $kind starts in the background, accepts commands of other processes, stops, and continues',
  { timeout: TIMEOUT_MS },
  async ({ kind, other, members }) => {
    expect(await playground('up', '--dir', dir, kind)).toMatchObject({ code: 0 });
    const first = env();
    expect(first.members.map(({ name }) => name)).toEqual(members);
    expect(Object.keys(first)).toEqual([
      'version',
      'kubeconfig',
      'adminContext',
      'kubectl',
      'plugin',
      'chainHome',
      'profile',
      'cluster',
      'nodes',
      'members',
      'users',
      'unboundUser',
      'hooks',
      'webhookUrls',
      'etcd',
      'auditLog',
      'controlPlane',
    ]);
    const [node] = first.nodes;
    if (node === undefined) throw new Error('no node');
    const files = [
      first.kubeconfig,
      first.kubectl,
      first.plugin,
      first.chainHome,
      node.dataDir,
      node.configFile,
      node.logFile,
      ...first.members.map(({ keyFile }) => keyFile),
    ];
    expect(files.filter((file) => !isAbsolute(file) || !existsSync(file))).toEqual([]);
    expect((await playground('status', '--dir', dir)).code).toBe(0);

    // A change goes through the gate, and the plugin shows it to a user without Node.js in the PATH.
    expect(await kubectl('create', 'configmap', 'seen', '-n', 'default')).toMatchObject({ code: 0 });
    const audit = await kubectl('chain', 'audit', 'configmap/seen', '-n', 'default');
    expect(audit).toMatchObject({ code: 0 });
    expect(audit.stdout).toMatch(/CREATE.*seen.*ADMITTED/);

    // A second start is refused and does no harm.
    const again = await playground('up', '--dir', dir, kind);
    expect(again.code).toBe(1);
    expect(again.stderr).toContain('down --dir');
    expect(runs(node.pid)).toBe(true);

    expect((await playground('kill', '--dir', dir, '--node', '0')).code).toBe(0);
    expect(runs(node.pid)).toBe(false);
    expect((await playground('status', '--dir', dir)).code).toBe(1);
    expect((await playground('start', '--dir', dir, '--node', '0')).code).toBe(0);
    const restarted = env().nodes[0]?.pid ?? -1;
    expect(restarted).not.toBe(node.pid);
    expect(runs(restarted)).toBe(true);
    expect((await playground('stop', '--dir', dir, '--node', '0')).code).toBe(0);
    expect(runs(restarted)).toBe(false);
    expect((await playground('kill', '--dir', dir, '--node', '1')).code).toBe(2);

    expect((await playground('down', '--dir', dir)).code).toBe(0);
    const pids = [...env().nodes, ...env().controlPlane].map(({ pid }) => pid);
    expect(pids.filter(runs)).toEqual([]);
    expect((await playground('down', '--dir', dir)).code).toBe(0);

    expect((await playground('up', '--dir', dir, other)).stderr).toContain('a playground with other options');
    expect(await playground('up', '--dir', dir)).toMatchObject({ code: 0 });
    const still = await kubectl('chain', 'audit', 'configmap/seen', '-n', 'default');
    expect(still.stdout).toMatch(/CREATE.*seen.*ADMITTED/);
    expect(await kubectl('create', 'configmap', 'after', '-n', 'default')).toMatchObject({ code: 0 });
  },
);

test(
  '--page starts a page for which the members have voted, and it ends and continues with the playground',
  { timeout: TIMEOUT_MS },
  async () => {
    const health = async (): Promise<unknown> => (await fetch(`${env().page?.url}/healthz`)).json();
    expect(await playground('up', '--dir', dir, '--company', '--page')).toMatchObject({ code: 0 });
    const { url, pid = -1 } = env().page ?? {};
    expect(url).toMatch(/^http:\/\/localhost:\d+$/);
    expect(await health()).toMatchObject({ state: 'ready' });

    expect((await playground('down', '--dir', dir)).code).toBe(0);
    expect(runs(pid)).toBe(false);
    expect(await playground('up', '--dir', dir)).toMatchObject({ code: 0 });
    expect([env().page?.url, await health()]).toMatchObject([url, { state: 'ready' }]);
  },
);

test('invalid options are reported, and nothing starts', { timeout: TIMEOUT_MS }, async () => {
  const elsewhere = join(root, 'never');
  const wrong: readonly (readonly [readonly string[], RegExp])[] = [
    [['up', '--dir', elsewhere, '--orgs', '24'], /--orgs: a chain is founded with at most 23/],
    [['up', '--dir', elsewhere, '--orgs', 'many'], /--orgs must be a whole number up to 23/],
    [['up', '--dir', elsewhere, '--profile', 'strict'], /--profile must be one of witnessed, single/],
    [['up', '--dir', elsewhere, '--control-plane', 'all'], /--control-plane must be one of api, full/],
    [['up', '--dir', elsewhere, '--engine', 'raft'], /--engine must be one of embedded, cometbft/],
    [['up', '--dir', elsewhere, '--company', '--orgs', '4'], /--company cannot be combined with --orgs/],
    [['up', '--dir', elsewhere, '--page'], /--page needs --company/],
    [['up'], /missing flag: --dir/],
    [['fly', '--dir', elsewhere], /unknown command "fly"/],
  ];
  for (const [args, message] of wrong) {
    const { code, stderr } = await playground(...args);
    expect(stderr).toMatch(message);
    expect(code).toBe(2);
  }
  expect(existsSync(elsewhere)).toBe(false);
});
