/**
 * Runs the tests, and ends with one plain line `N passed, N failed, N skipped`. Exits with 1 if anything failed or was skipped, or did not run.
 *   (nothing)                     the first part of `.ci/run`
 *   rest [--without-kubelet]      its second part
 *   all                           every test file
 *   shard NAME... | --list        shards, or their list as JSON
 *   TIER [ARGUMENTS]              a whole tier; the arguments are for vitest, such as a part of a file name
 *   store, cometbft [ARGUMENTS]   cluster tests with the store in place of etcd, or on CometBFT
 */
import { spawn } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { ensureBinaries } from '../tools/control-plane/build.ts';
import { prebuiltAssets } from '../tools/control-plane/prebuilt.ts';
import { faults } from './mutants/faults.ts';
import { binariesFor, type Batch, type Environment, type Job, type Soak } from './plan/jobs.ts';
import { jobsOf } from './plan/parts.ts';
import { KUBELET_SHARDS, SHARDS } from './plan/shards.ts';

const root = dirname(import.meta.dirname);
const staticChecks: readonly (readonly [name: string, command: string, args: readonly string[]])[] = [
  ['format', 'prettier', ['--check', '--cache', '--log-level', 'warn', '.']],
  ['types', 'tsc', ['-p', 'tsconfig.json']],
  ['types of the pure parts', 'tsc', ['-p', 'src/tsconfig.pure.json']],
  ["types of the page's script", 'tsc', ['-p', 'src/page/views/browser']],
  ['lint', 'oxlint', ['--type-aware', '--quiet']],
  ['unused code', 'knip', []],
];

const total = { passed: 0, failed: 0, skipped: 0 };
/** A line for each failure, to repeat at the end of a long output. */
const failures: string[] = [];

function count(name: string, hasPassed: boolean): void {
  total[hasPassed ? 'passed' : 'failed'] += 1;
  if (!hasPassed) failures.push(name);
}

interface RunOptions {
  readonly env?: Environment | undefined;
  /** Takes the standard output, which is then not shown. */
  readonly onOutput?: (text: string) => void;
}

/** Exit code. */
function run(command: string, args: readonly string[], { env, onOutput }: RunOptions = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: ['ignore', onOutput ? 'pipe' : 'inherit', 'inherit'],
    });
    if (onOutput) child.stdout?.setEncoding('utf8').on('data', onOutput);
    child.on('error', reject);
    child.on('close', (code) => resolve(code ?? 1));
  });
}

async function runStaticChecks(): Promise<void> {
  for (const [name, command, args] of staticChecks) {
    const code = await run(join(root, 'node_modules', '.bin', command), args, { env: { GOMAXPROCS: '1' } });
    console.log(`${code === 0 ? 'ok' : 'FAILED'}: ${name}`);
    count(name, code === 0);
  }
}

async function runSoak({ name, env }: Soak): Promise<void> {
  count(`soak ${name}`, (await run(process.execPath, [join(root, 'test', 'soak', 'main.ts'), name], { env })) === 0);
}

/** Each fault counts as a test, which has passed only if the run says that it was caught. */
async function runPlantedFaults(): Promise<void> {
  let output = '';
  const main = join(root, 'test', 'mutants', 'main.ts');
  const code = await run(process.execPath, [main], { onOutput: (text) => (output += text) });
  const verdicts = output
    .split('\n')
    .flatMap((line) => (line === '' ? [] : [JSON.parse(line) as { fault: string; caught: boolean }]));
  const caught = new Set(verdicts.flatMap(({ fault, caught: isCaught }) => (isCaught ? [fault] : [])));
  for (const { fault } of faults) count(`planted fault, not caught: ${fault}`, caught.has(fault));
  if (code !== 0 && faults.every(({ fault }) => caught.has(fault))) count(`planted faults: exit code ${code}`, false);
}

interface Report {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numPendingTests: number;
  readonly numTodoTests: number;
  readonly testResults: readonly FileResult[];
}
interface FileResult {
  readonly name: string;
  /** Why the file could not be loaded, else empty. */
  readonly message: string;
  readonly assertionResults: readonly {
    readonly status: string;
    readonly fullName: string;
    readonly failureMessages: readonly string[];
  }[];
}
const NOTHING: Report = { numPassedTests: 0, numFailedTests: 0, numPendingTests: 0, numTodoTests: 0, testResults: [] };

function failuresOf({ name, message, assertionResults }: FileResult): readonly string[] {
  const found = assertionResults.flatMap(({ status, fullName, failureMessages: [why = ''] }) =>
    status === 'failed' ? [{ fullName, why }] : [],
  );
  if (message !== '') found.push({ fullName: '(the file)', why: message });
  return found.map(({ fullName, why }) => `${relative(root, name)} > ${fullName}: ${why.split('\n', 1)[0]}`);
}

async function runBatch({ name, files, selection, workers, env }: Batch): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kubectl-chain-test-'));
  const report = join(folder, 'report.json');
  try {
    const vitest = [
      join(root, 'node_modules', 'vitest', 'vitest.mjs'),
      'run',
      '--config',
      join(root, 'test', 'vitest.config.ts'),
      '--reporter=default',
      `--reporter=${join(root, 'test', 'plan', 'file-times.ts')}`,
      '--reporter=json',
      `--outputFile.json=${report}`,
      ...(workers === undefined ? [] : ['--fileParallelism', `--maxWorkers=${workers}`]),
      ...(selection ?? files),
    ];
    const code = await run(process.execPath, vitest, { env });
    const text = await readFile(report, 'utf8').catch(() => '');
    const { numPassedTests, numFailedTests, numPendingTests, numTodoTests, testResults }: Report =
      text === '' ? NOTHING : (JSON.parse(text) as Report);
    total.passed += numPassedTests;
    total.failed += numFailedTests;
    total.skipped += numPendingTests + numTodoTests;
    failures.push(...testResults.flatMap(failuresOf));
    // A suite that could not be loaded counts no test. It must not be ignored.
    if (code !== 0 && numFailedTests === 0) count(`${name}: exit code ${code}`, false);
    const ran = new Set(testResults.map((result) => relative(root, result.name)));
    if (selection === undefined) for (const file of files) if (!ran.has(file)) count(`${file} did not run`, false);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function runJob(job: Job): Promise<void> {
  switch (job.kind) {
    case 'static checks':
      return runStaticChecks();
    case 'planted faults':
      return runPlantedFaults();
    case 'batch':
      return runBatch(job);
    case 'soak':
      return runSoak(job);
  }
}

async function runQueue(jobs: readonly Job[]): Promise<void> {
  // A build has the lowest priority, so the binaries of later jobs use the CPU time that earlier ones leave.
  let builds: Promise<unknown> = Promise.resolve();
  const queue = jobs.map((job) => {
    builds = builds.then(() => ensureBinaries(binariesFor(job)));
    return { job, built: builds };
  });
  // Awaited below: a failed build must not end the tests that need none.
  builds.catch(() => {});
  for (const { job, built } of queue) {
    await built;
    const title = 'name' in job ? job.name : job.kind;
    const startedMs = performance.now();
    console.log(`\n== ${title}`);
    await runJob(job);
    console.log(`== ${title}: ${Math.round((performance.now() - startedMs) / 1_000)} s`);
  }
}

function chosenJobs(args: readonly string[]): readonly Job[] {
  try {
    return jobsOf(args);
  } catch (error) {
    console.error((error as Error).message);
    return process.exit(1);
  }
}

const args = process.argv.slice(2);
if (args.join(' ') === 'shard --list') {
  console.log(
    JSON.stringify([...SHARDS.keys()].map((name) => ({ name, needsKubelet: KUBELET_SHARDS.includes(name) }))),
  );
  process.exit(0);
}

const jobs = chosenJobs(args);
if (args[0] === 'rest') {
  // Compiling Kubernetes would take a new machine six minutes.
  process.env['KUBEBUILDER_ASSETS'] ||= await prebuiltAssets();
  // Go's compiler and the API servers then spend less of the two cores on collecting garbage.
  process.env['GOGC'] ??= '300';
}
await Promise.all([runQueue(jobs.filter((job) => job.isBeside)), runQueue(jobs.filter((job) => !job.isBeside))]);
for (const what of failures) console.log(`failed: ${what}`);
console.log(`${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
process.exit(total.failed === 0 && total.skipped === 0 ? 0 : 1);
