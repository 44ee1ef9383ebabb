import { globSync } from 'node:fs';
import { dirname } from 'node:path';

/** The folders of each tier. */
export const TIERS = {
  unit: ['unit', 'datadriven', 'vectors'],
  sim: ['sim'],
  released: ['released'],
  smoke: ['smoke'],
  cluster: ['tools', 'cluster'],
  cli: ['cli'],
  fault: ['fault'],
  install: ['install'],
} as const;

export type Tier = keyof typeof TIERS;

type Filter = (file: string) => boolean;

/** One run of vitest. */
export interface Batch {
  readonly tiers: readonly Tier[];
  /** Which of their files it takes. Default: all. */
  readonly takes?: Filter;
  /** Arguments for vitest. */
  readonly options?: readonly string[];
  /** It gets only the processor time that nothing else needs. */
  readonly isBackground?: boolean;
}

/** Its jobs run at the same time. */
export type Stage = readonly (Batch | 'static checks' | 'planted faults')[];

const isSlow = (file: string): boolean => file.endsWith('.slow.test.ts');
const isQuick = (file: string): boolean => !isSlow(file);

const inFolder = (folder: string, names: readonly string[]): readonly string[] =>
  names.map((name) => `test/${folder}/${name}.test.ts`);

/**
 * What `.ci/run` leaves out to end well within 90 minutes on two slow cores, which must also compile Kubernetes. `npm run soak -- long` runs
 * them, and so does `npm run test:all`.
 */
export const LONG_FILES = [
  // Optional features.
  ...inFolder('cluster', ['cometbft', 'metering', 'releases', 'store', 'store-signers', 'store-transfer']),
  ...filesOf({ tiers: ['fault'], takes: (file) => /^test\/fault\/(?:broker|cometbft|etcd)\b/.test(file) }),
  // Installation and deployment tools: they compile a kubelet, Argo CD, Flux and a release.
  ...filesOf({ tiers: ['install'] }),
  'test/cluster/peers.test.ts',
  // Long scenarios.
  ...inFolder('cluster', ['attribution', 'histories/histories', 'mirrors', 'mutations', 'operations', 'playground']),
  ...inFolder('cluster', ['taken-names', 'tutorial', 'workflow', 'year/year', 'zones']),
  ...inFolder('fault', ['notify', 'recovery', 'snapshot']),
];
const isLong = (file: string): boolean => LONG_FILES.includes(file);
const isShort = (file: string): boolean => !isLong(file);

/** No other test with real processes runs beside one of these. */
export const EXCLUSIVE_FILES = [
  // They use all processors, so that tests next to them would fail because of slowness.
  ...inFolder('cluster', ['attribution', 'quickstart', 'store-signers']),
  ...inFolder('install', ['chart', 'release']),
  'test/fault/etcd/storage.test.ts',
  // They have limits of the product to keep: a finding within five or ten seconds, an answer of the record hook or a decision in the open zone within
  // two, a decision on a review of 12 MiB within eight, the store's signatures within four, the renewal of a leader's Lease within ten although the API
  // server compiles match conditions.
  ...inFolder('cluster', ['bypass', 'govern', 'histories/histories', 'lying-observed', 'mutations', 'store']),
  ...inFolder('cluster', ['taken-names', 'webhook-configuration', 'year/year', 'zones']),
  'test/fault/record-hook.test.ts',
];
const isExclusive = (file: string): boolean => EXCLUSIVE_FILES.includes(file);

/** `npm run test:store` sets it. */
export const isOnStore = process.env['PLAYGROUND_STORE'] === 'chain';

/** What `npm run test:store` runs without etcd. The other files need an etcd, a cluster that works without a quorum, nodes in further clusters, or earlier rules. */
export const STORE_FILES = inFolder('cluster', ['approvals', 'mutations', 'peers', 'taken-names']);

/** Several files at a time, because tests with real processes often wait. */
const together = (workers: number, tiers: readonly Tier[], takes: Filter): Batch => ({
  tiers,
  takes: (file) => takes(file) && !isExclusive(file),
  options: ['--fileParallelism', `--maxWorkers=${workers}`],
});
const alone = (tiers: readonly Tier[], takes: Filter): Batch => ({
  tiers,
  takes: (file) => takes(file) && isExclusive(file),
});

/** `npm test` is the first part, `npm run test:rest` the second. Nothing in the first one needs Go. */
export const PARTS: Readonly<Record<'quick' | 'rest' | 'long', readonly Stage[]>> = {
  quick: [
    ['static checks', { tiers: ['unit'], takes: isQuick }],
    // One file at a time, because the nodes of a released state need their own ports.
    [{ tiers: ['released', 'smoke'] }, { tiers: ['sim'], takes: isQuick, options: ['--maxWorkers=1'] }],
  ],
  rest: [
    [{ tiers: ['unit'], takes: isSlow }],
    // These need no Kubernetes, which is compiled while they wait.
    [together(2, ['fault'], isShort)],
    [together(2, ['cluster', 'cli'], isShort)],
    // These wait for much of their time. The simulator has its own clock, so it can use that time.
    [alone(['cluster', 'fault'], isShort), { tiers: ['sim'], takes: isSlow, isBackground: true }],
    ['planted faults'],
  ],
  long: [
    [together(3, ['cluster', 'fault'], isLong)],
    [alone(['cluster', 'fault'], isLong)],
    [together(2, ['install'], isLong)],
    [alone(['install'], isLong)],
  ],
};

/** Paths from the root of the repository. */
export function filesOf({ tiers, takes = () => true }: Batch): readonly string[] {
  const patterns = tiers.flatMap((tier) => TIERS[tier].map((folder) => `test/${folder}/**/*.test.ts`));
  return globSync(patterns, { cwd: dirname(import.meta.dirname) })
    .filter(takes)
    .sort();
}

/** These tests have no chain, found their own by the commands of the manual, or need earlier rules. */
const withoutEngine =
  /\/(?:tools\/.*|histories|kubeconfig|match-conditions|oidc|playground|pod-requests|quickstart|tutorial|upgrade|year|webhook-configuration|zone-conditions)\.test\.ts$/;

/** What `npm run test:cometbft` runs. */
export const COMETBFT_FILES = filesOf({ tiers: ['cluster', 'cli'], takes: (file) => !withoutEngine.test(file) });
