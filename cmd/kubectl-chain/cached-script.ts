/**
 * Runs the script of the built plugin with the code that V8 compiled during an earlier run of the same command. The compile cache of Node.js would keep
 * only the functions of whichever command came first.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { userHome } from './core/terminal/user-home.ts';
import type * as plugin from './node-terminal.ts';

/** A run adds the functions that earlier ones did not call. That takes time, so it happens only once a day. */
const DAY_MS = 86_400_000;

interface Cached {
  /** V8 compares only the length of the source. */
  readonly scriptHash: string;
  readonly writtenMs: number;
  /** A run that failed may have compiled little. */
  readonly hasSucceeded: boolean;
}

/** `scriptHash` identifies the content of the file. */
export function runScript(file: string, scriptHash: string, args: readonly string[]): typeof plugin {
  const name = cacheName(args);
  const folder = cacheFolder();
  const cacheFile = folder === undefined ? undefined : join(folder, `${name}.code`);
  const cached = cacheFile === undefined ? undefined : readCache(cacheFile, scriptHash);
  const source = `(function (require, module) {${readFileSync(file, 'utf8')}\n})`;
  const script = new Script(source, { filename: file, cachedData: cached?.code });
  const module = { exports: {} as typeof plugin };
  (script.runInThisContext() as (...given: unknown[]) => void)(createRequire(file), module);
  process.once('exit', (code) => {
    const hasSucceeded = code === 0;
    const isUsable = cached !== undefined && script.cachedDataRejected !== true;
    const isCurrent = isUsable && Date.now() - cached.writtenMs < DAY_MS && (cached.hasSucceeded || !hasSucceeded);
    // A mistyped command leaves no file.
    if (cacheFile === undefined || isCurrent || !(hasSucceeded || module.exports.isCommand(name))) return;
    writeCache(cacheFile, { scriptHash, writtenMs: Date.now(), hasSucceeded }, script.createCachedData());
  });
  return module.exports;
}

function cacheName(args: readonly string[]): string {
  const [first = 'help'] = args;
  if (args.includes('--help') || args.includes('-h')) return 'help';
  return /^[a-z_][a-z_-]*$/.test(first) ? first : 'other';
}

/** In the user's own directory, because anybody who can write it could run code as the user. The same path as homeFolder, without its imports. */
function cacheFolder(): string | undefined {
  const { NODE_COMPILE_CACHE: chosen, KUBECTL_CHAIN_HOME: home = join(userHome(process.env), '.kube', 'chain') } =
    process.env;
  if (chosen) return join(chosen, 'kubectl-chain');
  return existsSync(home) ? join(home, 'cache') : undefined;
}

/** The file has a line of JSON, and then the code. */
function readCache(file: string, scriptHash: string): (Cached & { readonly code: Buffer }) | undefined {
  try {
    const bytes = readFileSync(file);
    const end = bytes.indexOf('\n');
    const cached = JSON.parse(bytes.toString('utf8', 0, end)) as Cached & { readonly length: number };
    const code = bytes.subarray(end + 1);
    return cached.scriptHash === scriptHash && cached.length === code.length ? { ...cached, code } : undefined;
  } catch {
    return undefined;
  }
}

/** V8 does not check the code, so the file gets its name only when it is complete and on disk. */
function writeCache(file: string, cached: Cached, code: Buffer): void {
  const temporary = `${file}.${process.pid}`;
  // V8 copies code that does not begin at a multiple of 8.
  const line = Buffer.from(`${JSON.stringify({ ...cached, length: code.length }).padEnd(255)}\n`);
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(temporary, Buffer.concat([line, code]), { mode: 0o600, flush: true });
    renameSync(temporary, file);
  } catch {
    // With a read-only or full disk, each command compiles its own code.
    if (existsSync(temporary)) rmSync(temporary);
  }
}
