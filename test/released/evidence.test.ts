import { mkdirSync, mkdtempSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import type { Verification } from '../../cmd/kubectl-chain/audit/evidence/verification.ts';
import { APP_VERSION_NEWEST, upgradeMark } from '../../src/ledger/app-version.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import { mustRun, runCommand } from '../../tools/playground/run-command.ts';
import { cleanUp, keyFile, newWorld } from '../unit/cmd/fake-terminal.ts';
import { Audited } from '../unit/cmd/report/quarter.ts';
import { decide } from '../unit/modules/committee/set-changes.ts';
import { sha256 } from '../unit/state-machine/test-chain.ts';
import { verifier } from '../vectors/go/verifier.ts';

/** The newest layout and rules of each release. ea7cba1 has no bundles. */
const RELEASES = [
  { commit: '94f669a', layout: 1, rules: 6 },
  { commit: '2611a59', layout: 2, rules: 7 },
  { commit: 'f18d2348', layout: 3, rules: 8 },
  { commit: '885e109d', layout: 3, rules: 9 },
  { commit: 'a943ee48', layout: 3, rules: 10 },
  { commit: 'fb6b2fdd', layout: 3, rules: 11 },
];
/** From the release of these rules on, the manual tells a verifier to stop at rules that it does not cover. */
const TOO_NEW_SINCE_RULES = 9;
const GO_VERIFIER = 'test/vectors/go';
const SINCE = '--since=2001-01-01';

cleanUp();
const { home } = newWorld();

beforeAll(async () => {
  for (const { commit } of RELEASES) {
    const [cwd, paths] = [join(home, commit), ['package.json', 'cmd', 'src', 'manifests', GO_VERIFIER]];
    mkdirSync(cwd);
    await mustRun('git', ['archive', `--output=${join(cwd, 'sources.tar')}`, commit, ...paths], { cwd: ROOT });
    await mustRun('tar', ['-xf', 'sources.tar'], { cwd });
    // `verify` loads only packages that the working tree still has.
    symlinkSync(join(ROOT, 'node_modules'), join(cwd, 'node_modules'));
  }
}, 120_000);

/** A chain with an approved change and a break-glass, and the arguments of each export that the layout can hold. */
function history(appVersion: number, layout: number): { audited: Audited; exports: readonly string[][] } {
  const audited = Audited.found({ appVersion });
  const record = String(audited.approved().record);
  audited.breakGlass('INC-1');
  const period = [SINCE, `--until=${new Date(audited.chain.nowMs).toISOString()}`];
  audited.later(1_000);
  return { audited, exports: layout === 1 ? [[record]] : [[record], [record, '--approvals'], period] };
}

async function exported({ world }: Audited, ...words: readonly string[]): Promise<string> {
  const out = mkdtempSync(join(world.home, 'export-'));
  const { code, err } = await world.run('export', ...words, '--out', out, '--key', keyFile(world, 'ann of alpha'));
  expect(code, err).toBe(0);
  return out;
}

async function expectMatch(commit: string, audited: Audited, ...words: readonly string[]): Promise<Verification> {
  const bundle = [`--bundle=${await exported(audited, ...words)}`, `--genesis=${audited.chain.app.genesisHash}`];
  const { code, stdout, shown } = await runCommand(
    process.execPath,
    [join(home, commit, 'cmd/kubectl-chain.ts'), 'verify', ...bundle, '--offline', '-o', 'json'],
    { env: { KUBECTL_CHAIN_HOME: home, KUBECTL_CHAIN_KUBECTL: '/usr/bin/false' }, timeoutMs: 120_000 },
  );
  expect(code, `export ${words.join(' ')}: ${shown}`).toBe(0);
  const found = JSON.parse(stdout) as Verification;
  expect(found.outcome).toBe('MATCH');
  return found;
}

describe.each(RELEASES)('P9: of release $commit', ({ commit, layout, rules }) => {
  test('the plugin accepts default exports of its rules, although the chain has the newest ones by now', async () => {
    const { audited, exports } = history(rules, layout);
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
    for (const words of exports) await expectMatch(commit, audited, ...words);
  });

  async function expectOfVerifier(appVersion: number, outcome: string): Promise<void> {
    const { audited, exports } = history(appVersion, layout);
    const program = verifier(join(home, commit, GO_VERIFIER));
    for (const words of exports) {
      const bundle = await exported(audited, ...words, `--layout=${layout}`);
      const { stdout } = await mustRun(program, [audited.chain.app.genesisHash, bundle]);
      expect(JSON.parse(stdout), stdout).toMatchObject({ outcome });
    }
  }

  if (rules < TOO_NEW_SINCE_RULES)
    test('the verifier that was written from the manual accepts the newest rules in its layout', () =>
      expectOfVerifier(APP_VERSION_NEWEST, 'MATCH'));
  else
    test('the verifier that was written from the manual accepts its rules, and calls later ones too new', async () => {
      await expectOfVerifier(rules, 'MATCH');
      if (rules < APP_VERSION_NEWEST) await expectOfVerifier(APP_VERSION_NEWEST, 'TOO_NEW');
    });
});

test('P9: the plugin of 0.3 accepts a period of rules 7, and reads its account in layout 3', async () => {
  const { audited } = history(7, 2);
  expect((await expectMatch('f18d2348', audited, SINCE)).account).toBeNull();
  expect((await expectMatch('f18d2348', audited, SINCE, '--layout=3')).account?.unresolved).toHaveLength(1);
});
