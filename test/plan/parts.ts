import { filesOf, testFiles, TIERS, without, type Tier } from '../tiers.ts';
import { batchesOf, type Batch, type Environment, type Job } from './jobs.ts';
import { SHARDED_FILES, SHARDS, VARIANTS } from './shards.ts';

const QUICK_FILES = [
  ...without(filesOf('unit', 'sim', 'smoke'), testFiles('**/*.slow')),
  ...testFiles('released/{chains,database}/*'),
];

/** `npm test`. Nothing in it needs Go or root. */
export const QUICK: readonly Job[] = batchesOf(QUICK_FILES);

const REST_FILES = without(testFiles('**/*'), [...QUICK_FILES, ...SHARDED_FILES]);

/** Those of them that start the machine of ../install. It needs cgroup v1, which GitHub's runners lack. */
const KUBELET_FILES = testFiles('install/default');

/** The files that run one at a time mostly wait, so those that only compute run beside them, on one core. */
const restWith = (files: readonly string[]): readonly Job[] => [
  { kind: 'static checks', isBeside: true },
  ...batchesOf(files).map((batch): Job =>
    batch.name === 'computing' ? { ...batch, workers: 1, isBeside: true } : batch,
  ),
];

/** What `.ci/run` adds: among it, every file that no shard names. */
export const REST = restWith(REST_FILES);

function rest(args: readonly string[]): readonly Job[] {
  if (args.length === 0) return REST;
  if (args.join(' ') === '--without-kubelet') return restWith(without(REST_FILES, KUBELET_FILES));
  throw new Error('usage: npm run test:rest [-- --without-kubelet]; to choose tests: npm run test:TIER -- FILE');
}

function shard(name: string): readonly Job[] {
  const jobs = SHARDS.get(name);
  if (jobs === undefined) throw new Error(`usage: npm run test:shard -- NAME (${[...SHARDS.keys()].join(', ')})`);
  return jobs;
}

function selected(tiers: readonly Tier[], args: readonly string[], env?: Environment): Batch {
  const all = filesOf(...tiers);
  const named = all.filter((file) => args.some((arg) => file.includes(arg)));
  const selection = [...tiers.map((tier) => `--project=${tier}`), ...args];
  return { kind: 'batch', name: tiers.join(', '), files: named.length > 0 ? named : all, selection, env };
}

const isTier = (name: string): name is Tier => Object.hasOwn(TIERS, name);

/** The jobs for the arguments of `run.ts`. @throws Error with the usage. */
export function jobsOf([name, ...args]: readonly string[]): readonly Job[] {
  if (name === undefined) return QUICK;
  if (name === 'shard') return (args.length > 0 ? args : ['']).flatMap(shard);
  if (isTier(name)) return args.length > 0 ? [selected([name], args)] : batchesOf(filesOf(name));
  if (name === 'store' || name === 'cometbft')
    return args.length > 0 ? [selected(['cluster', 'cli'], args, VARIANTS[name])] : shard(`on-${name}`);
  if (name === 'rest') return rest(args);
  if (name === 'all' && args.length === 0) return [...QUICK, ...REST, ...batchesOf(SHARDED_FILES), ...shard('mutants')];
  throw new Error(`to choose tests, name their tier: npm run test:TIER -- FILE (${Object.keys(TIERS).join(', ')})`);
}
