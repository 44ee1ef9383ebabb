/**
 * Builds the real binaries of the control plane from their Go modules, once for each version.
 *
 * As a script: `node tools/control-plane/build.ts [name...]` prints one absolute path a line. Without names, it builds the three that every cluster
 * needs.
 */
import { execFile, spawn } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { BINARY_NAMES, describeBinary, isBinaryName, type Binary, type BinaryName } from './binaries.ts';
import { findKubectl, isExecutable, requireRunnable } from './found-binary.ts';
import { guard, release } from './guardian.ts';
import { withLock } from './lock.ts';

export interface EnsureBinariesOptions {
  /** Receives lines without newline about the current step and its duration. Default: standard error. */
  readonly onProgress?: (line: string) => void;
  /** Ends a build, which then fails. */
  readonly signal?: AbortSignal | undefined;
}

/** Where built binaries are stored. All checkouts share them, so that a fresh clone compiles nothing again. */
export function cacheDir(): string {
  const { KUBECTL_CHAIN_BINARIES, XDG_CACHE_HOME } = process.env;
  return resolve(KUBECTL_CHAIN_BINARIES || join(XDG_CACHE_HOME || join(homedir(), '.cache'), 'kubectl-chain', 'bin'));
}

const PROGRESS_INTERVAL_MS = 10_000;
const GO_VERSION_MIN = { major: 1, minor: 27 };
/**
 * What runs beside a build goes first. Linux may also weigh whole sessions against each other, and a build is one. Not so the download of the
 * modules: a process that hardly runs misses the timeouts of its connections. One that fails is tried once more.
 */
const BESIDE = `package=$1; shift
go list -deps "$package" || go list -deps "$package" || exit
{ echo 19 > /proc/$$/autogroup; } 2>/dev/null
exec nice -n 19 "$@"`;
/** The linker drops all debug information, so the compiler need not write it. */
const BUILD_FLAGS = ['-mod=readonly', '-trimpath', '-buildvcs=false', '-gcflags=all=-dwarf=false'];
/** The last matching pattern counts, so the standard library stays the one that all other binaries use. */
const NOT_OPTIMISED = ['-gcflags=all=-dwarf=false -N -l', '-gcflags=std=-dwarf=false'];
/** The last lines of a failed build that help to explain it. */
const ERROR_LINES_MAX = 40;

/**
 * Absolute paths of the named binaries; builds missing ones. If `KUBEBUILDER_ASSETS` is set, a binary in that directory is used, whatever its version. A
 * kubectl on the PATH must have the right version.
 * @throws Error naming Go if it is missing or too old, with the last lines of the compiler if a build fails, or naming a binary that cannot run.
 */
export async function ensureBinaries<Name extends BinaryName>(
  names: readonly Name[],
  options: EnsureBinariesOptions = {},
): Promise<Record<Name, string>> {
  const onProgress = options.onProgress ?? ((line: string) => process.stderr.write(`${line}\n`));
  const paths: Partial<Record<Name, string>> = {};
  for (const name of names) paths[name] = (await find(name)) ?? (await buildLocked(name, onProgress, options.signal));
  return paths as Record<Name, string>;
}

/**
 * Where `ensureBinaries` finds the named binaries, or will put them.
 * @throws Error naming a binary that cannot run.
 */
export async function locateBinaries<Name extends BinaryName>(names: readonly Name[]): Promise<Record<Name, string>> {
  const paths: Partial<Record<Name, string>> = {};
  for (const name of names) paths[name] = (await find(name)) ?? cachedPath(name);
  return paths as Record<Name, string>;
}

async function find(name: BinaryName): Promise<string | undefined> {
  const assets = process.env['KUBEBUILDER_ASSETS'];
  const given = assets ? resolve(assets, name) : undefined;
  if (given !== undefined && existsSync(given)) {
    await requireRunnable(name, given);
    return given;
  }
  const cached = cachedPath(name);
  if (isExecutable(cached)) return cached;
  return name === 'kubectl' ? findKubectl(describeBinary(name).version) : undefined;
}

function cachedPath(name: BinaryName): string {
  return join(cacheDir(), `${name}-${describeBinary(name).version}`, name);
}

/** One build at a time: the compiler uses every core by itself, and two runs never build the same binary twice. */
function buildLocked(name: BinaryName, onProgress: (line: string) => void, signal?: AbortSignal): Promise<string> {
  return withLock(
    join(cacheDir(), 'build.lock'),
    async () => (await find(name)) ?? (await build(name, cachedPath(name), onProgress, signal)),
    {
      onWait: (holderPid, waitedMs) =>
        onProgress(`${name}: waiting for the build of process ${holderPid}, ${seconds(waitedMs)}`),
    },
  );
}

async function build(
  name: BinaryName,
  target: string,
  onProgress: (line: string) => void,
  signal?: AbortSignal,
): Promise<string> {
  const binary = describeBinary(name);
  await requireGo(name, binary);
  const folder = dirname(target);
  mkdirSync(folder, { recursive: true });
  for (const leftover of readdirSync(folder))
    if (leftover !== name) rmSync(join(folder, leftover), { recursive: true, force: true });
  const temporary = join(folder, `.${name}.${process.pid}`);

  const since = performance.now();
  signal?.throwIfAborted();
  onProgress(`${name} ${binary.version}: building with Go, once for this version`);
  const progress = (doing: string): void =>
    onProgress(`${name} ${binary.version}: ${doing} for ${seconds(performance.now() - since)}`);
  const copy = `${temporary}.module`;
  const command = binary.tests === undefined ? ['build'] : await testBuildCommand(binary.moduleDir, binary.tests, copy);
  await runGoBuild(name, binary, command, temporary, progress, signal);
  rmSync(copy, { recursive: true, force: true });
  renameSync(temporary, target);
  onProgress(`${name} ${binary.version}: built in ${seconds(performance.now() - since)}`);
  return target;
}

/** Go allows no overlay for a file in its module cache, so a copy of the module replaces it. With -trimpath, its packages are not compiled again. */
async function testBuildCommand(
  moduleDir: string,
  tests: NonNullable<Binary['tests']>,
  copy: string,
): Promise<string[]> {
  const run = (program: string, ...args: string[]) =>
    promisify(execFile)(program, args, { cwd: moduleDir, env: goEnvironment() });
  const download = () => run('go', 'mod', 'download', '-json', tests.module);
  const { Dir } = JSON.parse((await download().catch(download)).stdout) as { Dir: string };
  const [sources, modFile] = [join(copy, 'sources'), join(copy, 'go.mod')];
  mkdirSync(copy);
  await run('cp', '-R', Dir, sources);
  await run('chmod', '-R', 'u+w', sources);
  copyFileSync(tests.replacement, join(sources, tests.file));
  for (const file of ['go.mod', 'go.sum']) copyFileSync(join(moduleDir, file), join(copy, file));
  await run('go', 'mod', 'edit', `-replace=${tests.module}=${sources}`, modFile);
  return ['test', '-c', '-vet=off', `-modfile=${modFile}`];
}

function runGoBuild(
  name: BinaryName,
  binary: Binary,
  command: readonly string[],
  output: string,
  onProgress: (doing: string) => void,
  signal?: AbortSignal,
): Promise<void> {
  const args = [
    ...command,
    ...BUILD_FLAGS,
    ...(binary.isOptimised === false ? NOT_OPTIMISED : []),
    '-ldflags',
    binary.ldflags.join(' '),
  ];
  const child = spawn(
    '/bin/sh',
    ['-c', BESIDE, 'sh', binary.goPackage, 'go', ...args, '-o', output, binary.goPackage],
    {
      cwd: binary.moduleDir,
      // The next build removes what an interrupted one left.
      env: { ...goEnvironment(binary), GOTMPDIR: dirname(output) },
      stdio: ['ignore', 'ignore', 'pipe'],
      // A process group, so that the compilers that Go has started end with it.
      detached: true,
    },
  );
  if (child.pid !== undefined) guard(child.pid);
  const end = (): void => {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
  };
  signal?.addEventListener('abort', end);

  let tail = '';
  /** Compiled since the last report; the compiler itself prints nothing. */
  let last = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    tail = (tail + text).slice(-20_000);
    last = tail.trimEnd().split('\n').at(-1) ?? '';
  });
  const timer = setInterval(() => {
    onProgress(last.startsWith('go: downloading') ? last.slice('go: '.length) : 'compiling');
    last = '';
  }, PROGRESS_INTERVAL_MS);

  return new Promise<void>((resolvePromise, reject) => {
    child.once('error', reject);
    child.once('close', (code, signal) => {
      if (code === 0) resolvePromise();
      else {
        const lines = tail.trimEnd().split('\n').slice(-ERROR_LINES_MAX).join('\n');
        reject(new Error(`go build of ${name} ended with ${signal ?? `exit code ${code}`}:\n${lines}`));
      }
    });
  }).finally(() => {
    clearInterval(timer);
    signal?.removeEventListener('abort', end);
    if (child.pid !== undefined) release(child.pid);
  });
}

/**
 * Static binaries, no go.work of a parent directory, and a compiler that collects its garbage less often. Everything else (GOPROXY, GOFLAGS, caches) comes
 * from the caller.
 */
export function goEnvironment({ architecture }: Pick<Binary, 'architecture'> = {}): NodeJS.ProcessEnv {
  const target = architecture && { GOOS: 'linux', GOARCH: architecture };
  return { GOGC: '400', GOMEMLIMIT: '2GiB', ...process.env, CGO_ENABLED: '0', GOWORK: 'off', ...target };
}

async function requireGo(name: BinaryName, binary: Binary): Promise<void> {
  const wanted = `Go ${GO_VERSION_MIN.major}.${GO_VERSION_MIN.minor} or newer is needed to build ${name} ${binary.version}`;
  let version: string;
  try {
    // In the module's directory, where Go may switch to a newer toolchain by itself.
    const run = await promisify(execFile)('go', ['env', 'GOVERSION'], { cwd: binary.moduleDir, env: goEnvironment() });
    version = run.stdout.trim();
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT')
      throw new Error(`${wanted}, but there is no \`go\` on the PATH: install it from https://go.dev/dl`, {
        cause: error,
      });
    throw new Error(`${wanted}, but \`go env GOVERSION\` failed`, { cause: error });
  }
  const [, major = '0', minor = '0'] = /^go(\d+)\.(\d+)/.exec(version) ?? [];
  const found = Number(major) * 1000 + Number(minor);
  if (!version.startsWith('devel') && found < GO_VERSION_MIN.major * 1000 + GO_VERSION_MIN.minor)
    throw new Error(`${wanted}, but \`go\` on the PATH is ${version}: install a newer one from https://go.dev/dl`);
}

function seconds(durationMs: number): string {
  return `${Math.round(durationMs / 1000)} s`;
}

if (import.meta.main) {
  const wanted = process.argv.length > 2 ? process.argv.slice(2) : ['kube-apiserver', 'etcd', 'kubectl'];
  const unknown = wanted.filter((name) => !isBinaryName(name));
  if (unknown.length > 0) {
    process.stderr.write(`unknown: ${unknown.join(', ')}; known: ${BINARY_NAMES.join(', ')}\n`);
    process.exitCode = 2;
  } else {
    try {
      const paths = await ensureBinaries(wanted.filter(isBinaryName));
      process.stdout.write(`${Object.values(paths).join('\n')}\n`);
    } catch (error) {
      process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
      process.exitCode = 1;
    }
  }
}
