import { mkdtempSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { APP_VERSION_NEWEST, upgradeMark } from '../../src/ledger/app-version.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import { mustRun, runCommand } from '../../tools/playground/run-command.ts';
import { cleanUp, keyFile, newWorld } from '../unit/cmd/fake-terminal.ts';
import { Audited } from '../unit/cmd/report/quarter.ts';
import { decide } from '../unit/modules/committee/set-changes.ts';
import { sha256 } from '../unit/state-machine/test-chain.ts';
import { verifier } from '../vectors/go/verifier.ts';

const RELEASE = { commit: 'fb6b2fdd', rules: 11 };
const GO_VERIFIER = 'test/vectors/go';
const SINCE = '--since=2001-01-01';

cleanUp();
const { home } = newWorld();

beforeAll(async () => {
  const paths = ['package.json', 'cmd', 'src', 'manifests', GO_VERIFIER];
  await mustRun('git', ['archive', `--output=${join(home, 'sources.tar')}`, RELEASE.commit, ...paths], { cwd: ROOT });
  await mustRun('tar', ['-xf', 'sources.tar'], { cwd: home });
  // `verify` loads only packages that the working tree still has.
  symlinkSync(join(ROOT, 'node_modules'), join(home, 'node_modules'));
}, 120_000);

/** A chain with an approved change and a break-glass, and the arguments of each kind of export. */
function history(appVersion: number): { audited: Audited; exports: readonly string[][] } {
  const audited = Audited.found({ appVersion });
  const record = String(audited.approved().record);
  audited.breakGlass('INC-1');
  const period = [SINCE, `--until=${new Date(audited.chain.nowMs).toISOString()}`];
  audited.later(1_000);
  return { audited, exports: [[record], [record, '--approvals'], period] };
}

async function exported({ world }: Audited, ...words: readonly string[]): Promise<string> {
  const out = mkdtempSync(join(world.home, 'export-'));
  const { code, err } = await world.run('export', ...words, '--out', out, '--key', keyFile(world, 'ann of alpha'));
  expect(code, err).toBe(0);
  return out;
}

async function expectMatch(audited: Audited, ...words: readonly string[]): Promise<void> {
  const bundle = [`--bundle=${await exported(audited, ...words)}`, `--genesis=${audited.chain.app.genesisHash}`];
  const { code, stdout, shown } = await runCommand(
    process.execPath,
    [join(home, 'cmd/kubectl-chain.ts'), 'verify', ...bundle, '--offline', '-o', 'json'],
    { env: { KUBECTL_CHAIN_HOME: home, KUBECTL_CHAIN_KUBECTL: '/usr/bin/false' }, timeoutMs: 120_000 },
  );
  expect(code, `export ${words.join(' ')}: ${shown}`).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ outcome: 'MATCH' });
}

test("P9: the last release's plugin accepts exports of its rules, although the chain has the newest ones by now", async () => {
  const { rules } = RELEASE;
  const { audited, exports } = history(rules);
  const { chain } = audited;
  const later = Array.from({ length: APP_VERSION_NEWEST - rules }, (_, i) => upgradeMark(sha256, rules + i + 1));
  if (later.length > 0) {
    decide(
      chain,
      later.map((body) => ({ type: 'tombstone', body, replaces: null })),
    );
    const epoch = chain.app.epoch();
    for (const node of epoch?.validators ?? []) chain.run({ kind: 'epoch', node, epoch: epoch!.from, act: 'closed' });
  }
  audited.approved();
  expect(chain.app.info().appVersion).toBe(APP_VERSION_NEWEST);
  for (const words of exports) await expectMatch(audited, ...words);
});

async function expectOfVerifier(appVersion: number, outcome: string): Promise<void> {
  const { audited, exports } = history(appVersion);
  const program = verifier(join(home, GO_VERIFIER));
  for (const words of exports) {
    const { stdout } = await mustRun(program, [audited.chain.app.genesisHash, await exported(audited, ...words)]);
    expect(JSON.parse(stdout), stdout).toMatchObject({ outcome });
  }
}

test("P9: the verifier that was written from the last release's manual accepts its rules, and calls later ones too new", async () => {
  await expectOfVerifier(RELEASE.rules, 'MATCH');
  if (RELEASE.rules < APP_VERSION_NEWEST) await expectOfVerifier(APP_VERSION_NEWEST, 'TOO_NEW');
});
