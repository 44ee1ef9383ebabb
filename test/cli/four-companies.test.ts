import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { describeBinary, type BinaryName } from '../../tools/control-plane/binaries.ts';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { ROOT } from '../../tools/playground/paths.ts';

const TIMEOUT_MS = 390_000;
const STEPS = 9;
const LINES_MAX = 120;

interface Summary {
  readonly ok: boolean;
  readonly steps: readonly { readonly ok: boolean }[];
  readonly figures: Readonly<Record<string, number>>;
}

/** Environment of a machine without a control plane, on which conda-forge is unreachable and `go` compiles kube-apiserver until the file `compiled` exists. */
async function freshMachine(dir: string): Promise<NodeJS.ProcessEnv> {
  const built = Object.entries(await ensureBinaries(['etcd', 'kube-apiserver', 'kubectl']));
  const cases = built.map(([name, file]) => `${describeBinary(name as BinaryName).goPackage}) file='${file}' ;;`);
  const go = `#!/bin/sh
if [ "$1" = env ]; then echo go1.27.0; exit; fi
if [ "$1" = list ]; then exit; fi
while [ $# -gt 1 ]; do [ "$1" = -o ] && output=$2; shift; done
case $1 in ${cases.join(' ')} esac
case $1 in */kube-apiserver) until [ -e '${dir}/compiled' ]; do sleep 0.2; done ;; esac
ln -s "$file" "$output"
`;
  writeFileSync(join(dir, 'go'), go, { mode: 0o755 });
  writeFileSync(join(dir, 'micromamba'), '#!/bin/sh\necho no network >&2\nexit 1\n', { mode: 0o755 });
  const PATH = `${dir}${delimiter}${process.env['PATH']}`;
  return { ...process.env, PATH, KUBECTL_CHAIN_BINARIES: join(dir, 'binaries'), KUBEBUILDER_ASSETS: '' };
}

test(
  'with four companies, the quickstart shows the chain while kube-apiserver is compiled, then everything else, and ends with a summary',
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-fresh-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    // The command behind `npm run quickstart`; npm itself would not pass on the signal that ends it.
    const story = spawn(
      process.execPath,
      [join(ROOT, 'tools', 'bootstrap.mjs'), 'quickstart', '--exit', '--four-companies'],
      {
        env: await freshMachine(dir),
        timeout: TIMEOUT_MS - 20_000,
      },
    );
    const output = { stdout: '', stderr: '' };
    let shownBefore = '';
    story.stderr.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
    story.stdout.setEncoding('utf8').on('data', (text: string) => {
      output.stdout += text;
      if (shownBefore !== '' || !output.stdout.includes('needs a real API server')) return;
      shownBefore = output.stdout;
      writeFileSync(join(dir, 'compiled'), '');
    });
    const code = await new Promise((resolve) => story.once('close', resolve));

    // After a failure, both outputs show where it stopped.
    const told = code === 0 ? '' : `${output.stderr}\n${output.stdout.slice(-4_000)}`;
    expect({ code, told }).toEqual({ code: 0, told: '' });
    expect(output.stderr).toMatch(/A download is quicker[^]*no network/);
    expect(shownBefore).toContain('the policy is in force');
    expect(shownBefore).toMatch(/alice .* cart +REFUSED/);
    expect(shownBefore).toMatch(/alice .* cart +ADMITTED/);
    expect(output.stdout.trimEnd().split('\n').length, output.stdout).toBeLessThanOrEqual(LINES_MAX);
    expect(output.stdout.match(/^Roll back /gm)).toHaveLength(1);
    expect(output.stdout).not.toContain('--yes');
    const summary = JSON.parse(output.stdout.trimEnd().split('\n').at(-1) ?? '') as Summary;
    expect(summary.ok).toBe(true);
    expect(summary.steps.map(({ ok }) => ok)).toEqual(Array.from({ length: STEPS }, () => true));
    expect(summary.figures['refusedWithoutQuorumMs']).toBeLessThan(10_000);
  },
  TIMEOUT_MS,
);
