import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import type { Job } from '../../plan/jobs.ts';
import { jobsOf, QUICK, REST } from '../../plan/parts.ts';
import { KUBELET_SHARDS, SHARDS } from '../../plan/shards.ts';

const cwd = join(import.meta.dirname, '..', '..', '..');
const read = (path: string): string => readFileSync(join(cwd, path), 'utf8');
const all = globSync('{cmd,manifests,src,test,tools,webhook}/**/*.test.ts', { cwd }).sort();
const jobs = [QUICK, REST, ...SHARDS.values()].flat();
/** Without the repetitions on the store and on CometBFT. */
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
  expect(jobs.filter((job) => !('name' in job))).toEqual([{ kind: 'static checks' }, { kind: 'planted faults' }]);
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

test('the workflow knows which shards start a kubelet', () => {
  const withMachine = [...SHARDS].filter(([, shard]) =>
    [...filesIn(shard), ...soaksIn(shard)].some((file) => read(file).includes('Machine.start(')),
  );
  expect(withMachine.map(([name]) => name)).toEqual(KUBELET_SHARDS);
});

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])('CI runs one of the main tests of P%i', (promise) => {
  const row = new RegExp(`^\\| P${promise} \\|.*`, 'm').exec(read('docs/promises.md'))?.[0] ?? '';
  // A scenario runs with the test file that is named after its directory.
  const files = (row.match(/[\w./-]+\.ts/g) ?? []).map((path) =>
    path.endsWith('.test.ts') ? `test/${path}` : `test/${dirname(path)}.test.ts`,
  );
  expect(files.filter((file) => inCi.includes(file))).not.toEqual([]);
});

test('CI runs the default installation, and a test of each optional feature', () => {
  const shortTests = {
    broker: 'test/fault/broker.test.ts',
    clusters: 'test/unit/cmd/releases/releases.slow.test.ts',
    cometbft: 'test/fault/cometbft/released.test.ts',
    metering: 'test/unit/cmd/metering/metering.slow.test.ts',
    store: 'test/fault/etcd/etcdctl.test.ts',
  };
  const features = globSync('docs/optional/[a-z]*.md', { cwd }).map((page) => basename(page, '.md'));
  expect(Object.keys(shortTests)).toEqual(features.filter((name) => name !== 'README').sort());
  for (const file of ['test/install/default.test.ts', ...Object.values(shortTests)]) expect(inCi).toContain(file);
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

test('an unknown shard is an error that lists the shards', () => {
  for (const args of [['shard'], ['shard', 'long']]) expect(() => jobsOf(args)).toThrow(/NAME \(consensus, /);
});
