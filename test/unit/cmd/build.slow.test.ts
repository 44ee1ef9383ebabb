import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildPlugin } from '../../../cmd/build.ts';

const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-build-'));
let plugin = '';
beforeAll(async () => {
  plugin = await buildPlugin(join(folder, 'plugin'));
}, 120_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const newHome = (): string => mkdtempSync(join(folder, 'home-'));

function run(home: string, ...args: string[]): { status: number | null; stdout: string; stderr: string } {
  const env = {
    KUBECTL_CHAIN_HOME: home,
    KUBECONFIG: join(home, 'kubeconfig'),
    KUBECTL_CHAIN_PASSPHRASE_FILE: join(home, 'passphrase'),
  };
  return spawnSync(process.execPath, [plugin, ...args], { encoding: 'utf8', env, cwd: home });
}

test('the bundled plugin writes YAML as its sources do', () => {
  expect(run(newHome(), 'version', '--client', '-o', 'yaml').stdout).toContain('clientVersion:\n  version: ');
});

test('the bundled plugin finds the packages that it loads late', () => {
  const home = newHome();
  writeFileSync(join(home, 'passphrase'), 'a long passphrase for a test', { mode: 0o600 });
  const made = run(home, 'prepare', 'alpha', '--me', 'alice', '--address', 'chain.alpha.example');
  expect(made.status, made.stderr).toBe(0);
  expect(readFileSync(join(home, 'alpha', 'tls', 'api-ca.crt'), 'utf8')).toContain('BEGIN CERTIFICATE');
});

test('a command compiles its code once, and again if the cache is cut short or of another release', () => {
  const home = newHome();
  const file = join(home, 'cache', 'version.code');
  const isReplaced = (): boolean => {
    const before = statSync(file).ino;
    expect(run(home, 'version', '--client').status).toBe(0);
    return statSync(file).ino !== before;
  };
  run(home, 'version', '--client');
  expect(isReplaced()).toBe(false);
  writeFileSync(file, readFileSync(file).subarray(0, 100_000));
  expect(isReplaced()).toBe(true);
  writeFileSync(file, readFileSync(file, 'latin1').replace(/"scriptHash":"./, '"scriptHash":"x'), 'latin1');
  expect(isReplaced()).toBe(true);
});

test('a mistyped command leaves no cache, and no command creates the home directory for one', () => {
  const home = newHome();
  expect(run(home, 'stauts').stderr).toContain('Did you mean status?');
  expect(readdirSync(home)).toEqual([]);
  const missing = join(home, 'missing');
  spawnSync(process.execPath, [plugin, '--help'], { env: { KUBECTL_CHAIN_HOME: missing } });
  expect(existsSync(missing)).toBe(false);
});
