import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PortForwards } from '../../../../cmd/kubectl-chain/core/cluster/port-forwards.ts';
import { identify } from '../../../../tools/control-plane/process.ts';

/** Much less than the processes would run by themselves. */
const ENDED_MS = 20_000;

/** Replaces kubectl: prints the same output and keeps running. The tests of `trial` use the real one. */
function fakeKubectl(says: string): { readonly env: Record<string, string>; readonly pids: () => readonly number[] } {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-forwards-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [file, started] = [join(folder, 'kubectl'), join(folder, 'started')];
  writeFileSync(file, `#!/bin/sh\necho "$$ $*" >> ${started}\n${says}\n`);
  chmodSync(file, 0o755);
  const lines = (): readonly string[] => (existsSync(started) ? readFileSync(started, 'utf8').trim().split('\n') : []);
  return { env: { HOME: folder, KUBECTL_CHAIN_KUBECTL: file }, pids: () => lines().map((line) => parseInt(line, 10)) };
}

const isRunning = (pid: number): boolean => identify(pid) !== undefined;

/** Like a kubectl that is a script which starts another one. */
const stays = `sh -c 'echo "$$" >> "$HOME/started"; echo "Forwarding from 127.0.0.1:4711 -> 7001"; exec sleep 60'; exit`;

test('one kubectl connects to a Service for all requests, and ends with the command', async () => {
  const { env, pids } = fakeKubectl(stays);
  const ways = new PortForwards(env, ['--context=kind'], 5_000);
  expect(await ways.portTo('chain.example.com', 7001)).toBeUndefined();
  expect(await Promise.all([ways.portTo('dev.shop.svc', 7001), ways.portTo('dev.shop.svc', 7001)])).toEqual([
    4711, 4711,
  ]);
  expect(pids().map(isRunning)).toEqual([true, true]);
  ways.close();
  await expect.poll(() => pids().map(isRunning), { timeout: ENDED_MS }).toEqual([false, false]);
});

test('kubectl also ends if the plugin is killed', async () => {
  const { env, pids } = fakeKubectl(stays);
  const module = join(import.meta.dirname, '../../../../cmd/kubectl-chain/core/cluster/port-forwards.ts');
  const script = `const { PortForwards } = await import(${JSON.stringify(module)});
    await new PortForwards(process.env, [], 5000).portTo('dev.shop.svc', 7001); process.kill(process.pid, 'SIGKILL');`;
  const plugin = spawn(process.execPath, ['--input-type=module', '--eval', script], { env, stdio: 'inherit' });
  await new Promise((resolve) => plugin.once('exit', resolve));
  await expect.poll(() => pids().map(isRunning), { timeout: ENDED_MS }).toEqual([false, false]);
});

test('the error of kubectl is shown, and the next request tries again', async () => {
  const { env, pids } = fakeKubectl('echo "error: unable to forward port because pod is not running" >&2; exit 1');
  const ways = new PortForwards(env, [], 5_000);
  await expect(ways.portTo('dev.shop.svc', 7001)).rejects.toThrow(/service\/dev -n shop: unable to forward port/);
  await expect(ways.portTo('dev.shop.svc', 7001)).rejects.toThrow(/pod is not running/);
  expect(pids()).toHaveLength(2);
});

test.each([
  [
    'admission webhook "a.gate.kubectl-chain.dev" denied the request: not recorded (NO_QUORUM).',
    'the chain has no quorum',
  ],
  [
    'Internal error occurred: failed calling webhook "a.gate.kubectl-chain.dev": EOF',
    'all nodes of a webhook are down',
  ],
])('if the hooks refuse the connection, the error says how to find the missing nodes: %s', async (refusal, why) => {
  const { env } = fakeKubectl(`echo 'error: unable to upgrade connection: ${refusal}' >&2; exit 1`);
  await expect(new PortForwards(env, [], 5_000).portTo('dev.shop.svc', 7001)).rejects.toThrow(
    new RegExp(`^${why}, .*: kubectl get pods -A -l `),
  );
});

test("a login's prompt is shown once for all nodes, and may outlast the timeout", async () => {
  const login = '[ -e "$HOME/token" ] || { echo "enter QX7" >&2; sleep 2.2; : > "$HOME/token"; }';
  const shown: string[] = [];
  const { env } = fakeKubectl(`${login}; ${stays}`);
  const ways = new PortForwards(env, ['--request-timeout=2s'], 2_000, (text) => shown.push(text));
  onTestFinished(() => ways.close());
  await Promise.all([ways.portTo('dev.shop.svc', 7001), ways.portTo('ops.shop.svc', 7001)]);
  expect(shown).toEqual(['enter QX7\n']);
});

test('after a replica has failed, each forward leads to another pod that runs, and the earlier forward ends', async () => {
  const pod = (name: string, readySince: string, more = {}) => ({
    metadata: { name, ...more },
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: readySince === '' ? 'False' : 'True', lastTransitionTime: readySince }],
    },
  });
  const service = { spec: { selector: { app: 'dev' }, ports: [{ port: 7001, targetPort: 'api' }] } };
  const items = [
    pod('dev-0', '2030-01-01T00:00:00Z'),
    pod('dev-1', ''),
    pod('dev-2', '2030-01-02T00:00:00Z'),
    pod('dev-3', '2030-01-03T00:00:00Z', { deletionTimestamp: '2030-01-04T00:00:00Z' }),
  ];
  const { env, pids } = fakeKubectl(`case "$*" in
    */services/dev) echo '${JSON.stringify(service)}'; exit;;
    *labelSelector=app%3Ddev) echo '${JSON.stringify({ items })}'; exit;;
  esac; ${stays}`);
  const ways = new PortForwards(env, [], 5_000);
  onTestFinished(() => ways.close());
  for (let turn = 0; turn < 5; turn += 1) {
    await ways.portTo('dev.shop.svc', 7001);
    expect(ways.leave('dev.shop.svc', 7001)).toBe(true);
  }
  expect(readFileSync(join(env['HOME']!, 'started'), 'utf8').match(/(?<=port-forward )\S+ \S+/g)).toEqual([
    'service/dev :7001',
    ...['dev-2', 'dev-0', 'dev-1', 'dev-2'].map((name) => `pod/${name} :api`),
  ]);
  await expect.poll(() => pids().filter(isRunning), { timeout: ENDED_MS }).toEqual([]);
});

test('no other replica is tried for a user whom RBAC refuses', async () => {
  const { env } = fakeKubectl(`echo 'error: services "dev" is forbidden: User "eve" cannot get it' >&2; exit 1`);
  const ways = new PortForwards(env, [], 5_000);
  await expect(ways.portTo('dev.shop.svc', 7001)).rejects.toThrow(/forbidden/);
  expect(ways.leave('dev.shop.svc', 7001)).toBe(false);
});
