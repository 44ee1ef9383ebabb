import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { readText } from '../../../core/terminal/files.ts';
import { flagWords, helmUsage, withoutFlags, type HelmCommand } from './command-line.ts';
import { helmOutput, type Helm } from './helm.ts';

const PULL_FLAGS = [
  'ca-file', 'cert-file', 'devel', 'insecure-skip-tls-verify', 'key-file', 'keyring', 'password', 'plain-http', 'registry-config', 'repo', 'username',
  'verify', 'version',
]; // prettier-ignore

/**
 * Flux replaces the build metadata of a chart's version with 12 digits of its OCIRepository's digest, and many charts put the version into labels. No flag of
 * Helm does that, so `body` gets a command for a changed copy of the chart. Throws CLI_USAGE, CLI_HELM.
 */
export async function withOciDigest<T>(
  helm: Helm,
  command: HelmCommand,
  digest: string | undefined,
  body: (command: HelmCommand) => Promise<T>,
): Promise<T> {
  if (digest === undefined) return body(command);
  const digits = /^(?:sha256:)?([0-9a-f]{12})[0-9a-f]*$/.exec(digest)?.[1];
  if (digits === undefined) throw helmUsage('--oci-digest must be sha256:HEX, as `helm push` and `helm pull` print it');
  const directory = mkdtempSync(join(tmpdir(), 'kubectl-chain-chart-'));
  try {
    const flags = flagWords(command.flags.filter(({ name }) => PULL_FLAGS.includes(name)));
    if (existsSync(join(command.chart, 'Chart.yaml')))
      cpSync(command.chart, join(directory, 'chart'), { recursive: true, dereference: true });
    else await helmOutput(helm, ['pull', command.chart, ...flags, '--untar', `--untardir=${directory}`]);
    const name = readdirSync(directory).find((one) => existsSync(join(directory, one, 'Chart.yaml')));
    const chart = join(directory, name ?? '');
    const file = join(chart, 'Chart.yaml');
    const metadata = parseDocument(readText(file));
    metadata.set('version', `${String(metadata.get('version')).split('+')[0]}+${digits}`);
    // It may be read-only, or a link to the original.
    rmSync(file);
    writeFileSync(file, metadata.toString());
    return await body({ ...withoutFlags(command, PULL_FLAGS), chart });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
