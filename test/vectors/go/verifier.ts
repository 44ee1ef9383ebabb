import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { join, resolve } from 'node:path';

const cacheDir = resolve(import.meta.dirname, '../../../.cache/vectors');

/** Builds the verifier once for each version of its source. Go is required: without an independent verifier these tests prove nothing. */
export function verifier(sourceDir = import.meta.dirname): string {
  const names = readdirSync(sourceDir).filter((name) => /\.(?:go|mod|sum)$/.test(name));
  const source = names.toSorted().map((name) => readFileSync(join(sourceDir, name)));
  const version = createHash('sha256').update(Buffer.concat(source)).digest('hex').slice(0, 16);
  const binary = join(cacheDir, `verify-${version}`);
  if (existsSync(binary)) return binary;
  mkdirSync(cacheDir, { recursive: true });
  const unfinished = `${binary}.${process.pid}`;
  const env = { ...process.env, CGO_ENABLED: '0', GOWORK: 'off' };
  execFileSync('go', ['build', '-trimpath', '-o', unfinished, '.'], {
    cwd: sourceDir,
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  renameSync(unfinished, binary);
  return binary;
}
