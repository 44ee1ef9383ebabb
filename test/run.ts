/**
 * Runs the tests, and ends with one plain line `N passed, N failed, N skipped`. Exits with 1 if anything failed or was skipped, or did not run.
 *   (nothing)          the quick part
 *   rest, long, all    one of the other parts, or all three
 *   TIER [ARGUMENTS]   a whole tier; the arguments are for vitest, such as a part of a file name
 *   store [ARGUMENTS]  cluster tests with the store in place of etcd
 *   cometbft [ARGUMENTS]   cluster and plugin tests on CometBFT
 */
import { spawn } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { constants, setPriority, tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import type { BinaryName } from '../tools/control-plane/binaries.ts';
import { ensureBinaries } from '../tools/control-plane/build.ts';
import { MACHINE_BINARIES } from './install/machine/machine.ts';
import { faults } from './mutants/faults.ts';
import { COMETBFT_FILES, filesOf, PARTS, STORE_FILES, TIERS, type Batch, type Stage, type Tier } from './tiers.ts';

const root = dirname(import.meta.dirname);
/** What the files whose paths match need. It is built before their stage, because a test that waits for a compiler would time out. */
const BINARIES: readonly (readonly [files: RegExp, names: readonly BinaryName[]])[] = [
  [/^test\/(?:cli|cluster|tools)\//, ['kube-apiserver', 'etcd', 'kubectl']],
  [/^test\/(?:cluster|tools)\//, ['kube-controller-manager', 'kube-scheduler', 'kwok', 'helm', 'pod-requests']],
  [/^test\/cluster\/peers\./, ['helm4', 'argocd', 'flux']],
  [/^test\/cluster\/store/, ['etcdctl', 'etcdutl']],
  [/^test\/(?:cluster|fault)\/cometbft/, ['cometbft', 'cometbft-test-peer']],
  [/^test\/fault\/etcd\//, ['etcd', 'etcdctl', 'etcd-history', 'storage-tests']],
  [/^test\/install\//, ['cometbft-amd64', ...MACHINE_BINARIES]],
];
const staticChecks: readonly (readonly [name: string, command: string, args: readonly string[]])[] = [
  ['types', 'tsc', ['-p', 'tsconfig.json']],
  ['types of the pure parts', 'tsc', ['-p', 'src/tsconfig.pure.json']],
  ['lint', 'oxlint', ['--type-aware', '--quiet']],
  ['format', 'prettier', ['--check', '--cache', '--log-level', 'warn', '.']],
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
  readonly isBackground?: boolean | undefined;
  /** Takes the standard output, which is then not shown. */
  readonly onOutput?: (text: string) => void;
}

/** Exit code. */
function run(command: string, args: readonly string[], { isBackground, onOutput }: RunOptions = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd: root, stdio: ['ignore', onOutput ? 'pipe' : 'inherit', 'inherit'] });
    if (isBackground === true && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW);
    if (onOutput) child.stdout?.setEncoding('utf8').on('data', onOutput);
    child.on('error', reject);
    child.on('close', (code) => resolve(code ?? 1));
  });
}

async function runStaticChecks(): Promise<void> {
  for (const [name, command, args] of staticChecks) {
    const code = await run(join(root, 'node_modules', '.bin', command), args);
    console.log(`${code === 0 ? 'ok' : 'FAILED'}: ${name}`);
    count(name, code === 0);
  }
}

/** Each fault counts as a test, which has passed only if the run says that it was caught. */
async function runPlantedFaults(): Promise<void> {
  console.log('\n== planted faults');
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

async function runBatch(batch: Batch): Promise<void> {
  const { tiers, takes, options = [], isBackground } = batch;
  const name = tiers.join(', ');
  console.log(`\n== ${name}`);
  const files = takes === undefined ? [] : filesOf(batch);
  const folder = await mkdtemp(join(tmpdir(), 'kubectl-chain-test-'));
  const report = join(folder, 'report.json');
  try {
    const vitest = [
      join(root, 'node_modules', 'vitest', 'vitest.mjs'),
      'run',
      '--config',
      join(root, 'test', 'vitest.config.ts'),
      ...tiers.flatMap((tier) => ['--project', tier]),
      '--reporter=default',
      '--reporter=json',
      `--outputFile.json=${report}`,
      ...options,
      ...files,
    ];
    const code = await run(process.execPath, vitest, { isBackground });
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
    // Arguments of the user may choose some of the files.
    const expected = takes === undefined && options.length > 0 ? [] : filesOf(batch);
    for (const file of expected) if (!ran.has(file)) count(`${file} did not run`, false);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function runJob(job: Stage[number]): Promise<void> {
  if (job === 'static checks') return runStaticChecks();
  return job === 'planted faults' ? runPlantedFaults() : runBatch(job);
}

function stagesOf([name, ...options]: readonly string[]): readonly Stage[] {
  if (name !== undefined && name in TIERS) return [[{ tiers: [name as Tier], options }]];
  if (name === 'store') {
    process.env['PLAYGROUND_STORE'] = 'chain';
    return [[{ tiers: ['cluster'], options: options.length > 0 ? options : STORE_FILES }]];
  }
  if (name === 'cometbft') {
    process.env['PLAYGROUND_ENGINE'] = 'cometbft';
    return [[{ tiers: ['cluster', 'cli'], options: options.length > 0 ? options : COMETBFT_FILES }]];
  }
  if (name === undefined) return PARTS.quick;
  if ((name === 'rest' || name === 'long') && options.length === 0) return PARTS[name];
  if (name === 'all' && options.length === 0) return Object.values(PARTS).flat();
  console.error(`to choose tests, name their tier: npm run test:TIER -- FILE (${Object.keys(TIERS).join(', ')})`);
  return process.exit(1);
}

function binariesFor(stage: Stage): readonly BinaryName[] {
  const files = stage.flatMap((job) => (typeof job === 'string' ? [] : filesOf(job)));
  return BINARIES.flatMap(([pattern, names]) => (files.some((file) => pattern.test(file)) ? names : []));
}

// A build has the lowest priority, so the binaries of later stages use the CPU time that earlier ones leave.
let builds: Promise<unknown> = Promise.resolve();
const stages = stagesOf(process.argv.slice(2)).map((jobs) => {
  builds = builds.then(() => ensureBinaries(binariesFor(jobs)));
  return { jobs, built: builds };
});
// Awaited below: a failed build must not end the tests that need none.
builds.catch(() => {});
for (const { jobs, built } of stages) {
  await built;
  await Promise.all(jobs.map(runJob));
}
for (const what of failures) console.log(`failed: ${what}`);
console.log(`${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
process.exit(total.failed === 0 && total.skipped === 0 ? 0 : 1);
