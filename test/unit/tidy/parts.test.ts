import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import type { Job } from '../../plan/jobs.ts';
import { jobsOf, QUICK, REST } from '../../plan/parts.ts';
import { KUBELET_SHARDS, SHARDS } from '../../plan/shards.ts';
import { testFiles, without } from '../../tiers.ts';

const cwd = join(import.meta.dirname, '..', '..', '..');
const read = (path: string): string => readFileSync(join(cwd, path), 'utf8');
const all = globSync('{cmd,manifests,src,test,tools,webhook}/**/*.test.ts', { cwd }).sort();
const jobs = [QUICK, REST, ...SHARDS.values()].flat();
/** Without the repetitions on the newest Kubernetes, on the store and on CometBFT. */
const filesIn = (some: readonly Job[]): string[] =>
  some.flatMap((job) => (job.kind === 'batch' && job.env === undefined ? job.files : [])).sort();
const soaksIn = (some: readonly Job[]): string[] =>
  some.flatMap((job) => (job.kind === 'soak' ? [`test/soak/soak-${job.name}.ts`] : []));
const inCi = filesIn([...QUICK, ...REST]);

test('every test file is in exactly one part or shard, and in `test:all`', () => {
  expect(filesIn(jobs)).toEqual(all);
  expect(filesIn(jobsOf(['all']))).toEqual(all);
});

test('so are the static checks and the planted faults', () => {
  for (const some of [jobs, jobsOf(['all'])])
    expect(some.filter((job) => !('name' in job)).map((job) => job.kind)).toEqual(['static checks', 'planted faults']);
});

test('every soak is in a shard', () => {
  expect(new Set(soaksIn(jobs))).toEqual(new Set(globSync('test/soak/soak-*.ts', { cwd })));
});

test('no batch is empty, because vitest would then run all files', () => {
  expect(jobs.filter((job) => job.kind === 'batch' && job.files.length === 0)).toEqual([]);
});

test('the tests that build a Go verifier are not in `npm test`', () => {
  expect(filesIn(QUICK).filter((file) => file.startsWith('test/vectors/go/'))).toEqual([]);
});

/** By itself, or in a module of the directory that has its name. */
const startsKubelet = (file: string): boolean =>
  [file, ...globSync(`${file.replace(/\.test\.ts$/, '')}/*.ts`, { cwd })].some((path) =>
    /\bMachine\.start\(/.test(read(path)),
  );

test('the workflow knows which shards start a kubelet', () => {
  const withMachine = [...SHARDS].filter(([, shard]) => [...filesIn(shard), ...soaksIn(shard)].some(startsKubelet));
  expect(withMachine.map(([name]) => name)).toEqual(KUBELET_SHARDS);
});

interface WorkflowJob {
  readonly if?: string;
  readonly needs?: string | readonly string[];
  readonly 'runs-on': string | readonly string[];
  readonly steps: readonly { readonly run?: string }[];
}
const workflow = parse(read('.github/workflows/ci.yaml')) as { on: object; jobs: Record<string, WorkflowJob> };

/** The names of the jobs that an event starts. Their conditions only compare its fields, and join that with `&&` and `||`. */
function startedBy(eventName: string, refType = 'branch'): string[] {
  const event: Record<string, string> = { event_name: eventName, ref_type: refType };
  const isTrue = (comparison: string): boolean => {
    const [, field = '', operator, value] = /^github\.(\w+) ([=!]=) '(\w+)'$/.exec(comparison) ?? [];
    if (!(field in event)) throw new Error(`this test does not understand the condition ${comparison}`);
    return (event[field] === value) === (operator === '==');
  };
  const isStarted = (name: string): boolean => {
    const { if: condition, needs = [] } = workflow.jobs[name] as WorkflowJob;
    const isWanted = condition?.split(' || ').some((part) => part.split(' && ').every(isTrue)) ?? true;
    return isWanted && [needs].flat().every(isStarted);
  };
  return eventName in workflow.on ? Object.keys(workflow.jobs).filter(isStarted) : [];
}

test('a pull request runs what `.ci/run` runs, less the kubelet, on a hosted runner', () => {
  const started = startedBy('pull_request').map((name) => workflow.jobs[name] as WorkflowJob);
  expect(started.map((job) => job['runs-on'])).toEqual(['ubuntu-24.04']);
  const commands = started.flatMap(({ steps }) =>
    steps.flatMap(({ run = '' }) => run.match(/^(?:npm|\.ci).*/gm) ?? []),
  );
  expect(commands).toEqual(['.ci/run --without-kubelet']);
  expect(read('.ci/run').match(/^npm .*?(?= 2>&1)/gm)).toEqual(['npm test', 'npm run test:rest -- "$@"']);

  const rest = jobsOf(['rest', '--without-kubelet']);
  expect(filesIn([...QUICK, ...rest])).toEqual(inCi.filter((file) => !startsKubelet(file)));
  expect(rest.filter((job) => job.kind !== 'batch')).toEqual(REST.filter((job) => job.kind !== 'batch'));
});

test('the workflow starts shards by its schedule, by hand and for tags, and only a pushed tag is published', () => {
  const names = Object.keys(workflow.jobs);
  const tests = names.filter((name) => name !== 'build' && name !== 'publish');
  expect(startedBy('push', 'tag')).toEqual(names);
  expect(startedBy('schedule')).toEqual(tests);
  for (const refType of ['branch', 'tag']) expect(startedBy('workflow_dispatch', refType)).toEqual(tests);
  expect(startedBy('push')).toEqual(tests.filter((name) => !name.includes('shard')));
});

test('one shard runs approvals, nodes and an outage on CometBFT', () => {
  const files = ['approvals', 'nodes', 'outage'].map((name) => `test/cluster/${name}.test.ts`);
  expect(jobsOf(['cometbft'])).toMatchObject([{ files, env: { PLAYGROUND_ENGINE: 'cometbft' } }]);
});

/** The rows of the table "Tests of the promises" in test/README.md. */
const mainTests = [...read('test/README.md').matchAll(/^\| (P\d) \|(.*)\|(.*)\|$/gm)].map(([, promise, ...cells]) => {
  const [ofCi = [], ofShards = []] = cells.map((cell) =>
    (cell.match(/[\w./-]+\.ts/g) ?? []).map((path) => `test/${path}`),
  );
  return { promise, ofCi, ofShards };
});

/** A scenario runs with the test file that is named after its directory, if that file imports it. */
function runsIn(files: readonly string[], path: string): boolean {
  if (path.endsWith('.test.ts')) return files.includes(path);
  const file = `${dirname(path)}.test.ts`;
  return files.includes(file) && read(file).includes(`import './${relative(dirname(file), path)}';`);
}

test.each(mainTests)('the manual says truthfully where the main tests of $promise run', ({ ofCi, ofShards }) => {
  expect(ofCi.filter((path) => !runsIn(inCi, path))).toEqual([]);
  expect(ofShards.filter((path) => !runsIn(filesIn([...SHARDS.values()].flat()), path))).toEqual([]);
});

test('CI runs at least three quarters of the main tests, and some of each promise', () => {
  const ofCi = new Set(mainTests.flatMap((row) => row.ofCi)).size;
  const ofShards = new Set(mainTests.flatMap((row) => row.ofShards)).size;
  expect(ofCi / (ofCi + ofShards)).toBeGreaterThanOrEqual(0.75);
  const covered = mainTests.filter((row) => row.ofCi.length > 0).map(({ promise }) => promise);
  expect(covered).toEqual(['P1', 'P2', 'P3', 'P4', 'P5', 'P6', 'P7', 'P8', 'P9']);
});

test('CI tests each promise on a real API server, except P7, which is only about the validators', () => {
  const lacking = mainTests.filter(({ ofCi }) => !ofCi.some((path) => path.startsWith('test/cluster/')));
  expect(lacking.map(({ promise }) => promise)).toEqual(['P7']);
});

test('CI runs what the users of one company do every day', () => {
  const daily = testFiles('install/default', 'cluster/{approvals,company/{morning,night,people},helm/helm,tutorial}');
  expect(without(daily, inCi)).toEqual([]);
});

test('CI runs a test of each optional feature', () => {
  const shortTests = {
    broker: 'test/unit/broker/data.test.ts',
    clusters: 'test/unit/cmd/releases/releases.slow.test.ts',
    cometbft: 'test/unit/modules/engine/engine.test.ts',
    metering: 'test/unit/cmd/metering/metering.slow.test.ts',
    store: 'test/unit/etcd/service.slow.test.ts',
  };
  const features = globSync('docs/optional/[a-z]*.md', { cwd }).map((page) => basename(page, '.md'));
  expect(Object.keys(shortTests)).toEqual(features.filter((name) => name !== 'README').sort());
  expect(without(Object.values(shortTests), inCi)).toEqual([]);
});

test('the map names every shard and every directory of sources, and nothing else', () => {
  const table = /^\| after a change in .*?\n\n/ms.exec(read('test/README.md'))?.[0] ?? '';
  const named = [...table.matchAll(/`(.+?)`/g)].map(([, name = '']) => name);
  const directories = globSync(['{cmd,manifests,webhook}/', '{src,tools}/*/README.md'], { cwd }).map((path) =>
    path.replace('/README.md', ''),
  );
  expect([...SHARDS.keys(), ...directories].filter((name) => !named.includes(name))).toEqual([]);
  expect(named.filter((name) => !SHARDS.has(name) && !existsSync(join(cwd, name)))).toEqual([]);
});

test('an unknown argument for the rest is an error', () => {
  expect(() => jobsOf(['rest', '--without-root'])).toThrow(/--without-kubelet/);
});

test('an unknown shard is an error that lists the shards', () => {
  for (const args of [['shard'], ['shard', 'long']]) expect(() => jobsOf(args)).toThrow(/NAME \(consensus, /);
});
