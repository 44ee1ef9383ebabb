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

/** One run of vitest. */
export interface Batch {
  readonly tiers: readonly Tier[];
  /** Which of their files it takes. Default: all. */
  readonly takes?: (file: string) => boolean;
  /** Arguments for vitest. */
  readonly options?: readonly string[];
  /** It gets only the processor time that nothing else needs. */
  readonly isBackground?: boolean;
}

/** Its jobs run at the same time. */
export type Stage = readonly (Batch | 'static checks' | 'planted faults')[];

const isSlow = (file: string): boolean => file.endsWith('.slow.test.ts');
const isQuick = (file: string): boolean => !isSlow(file);

/** Each needs the whole machine for minutes. `npm run soak -- long` runs them, and so does `npm run test:all`. */
export const LONG_FILES = [
  'test/cluster/store-signers.test.ts',
  'test/fault/etcd/storage.test.ts',
  'test/install/chart.test.ts',
  'test/install/release.test.ts',
];
const isLong = (file: string): boolean => LONG_FILES.includes(file);

/**
 * The first uses all processors, so that tests next to it would fail because of slowness. The others have limits of the product to keep: a finding within
 * five or ten seconds, an answer of the record hook or a decision in the open zone within two, a decision on a review of 12 MiB within eight, the store's
 * signatures within four, the renewal of a leader's Lease within ten although the API server compiles match conditions.
 */
export const EXCLUSIVE_FILES = [
  ...['attribution', 'bypass', 'govern', 'lying-observed', 'mutations', 'store', 'taken-names', 'zones'].map(
    (name) => `test/cluster/${name}.test.ts`,
  ),
  'test/cluster/histories/histories.test.ts',
  'test/cluster/webhook-configuration.test.ts',
  'test/cluster/year/year.test.ts',
  'test/fault/record-hook.test.ts',
];
const isExclusive = (file: string): boolean => EXCLUSIVE_FILES.includes(file);

/** `npm run test:store` sets it. */
export const isOnStore = process.env['PLAYGROUND_STORE'] === 'chain';

/** What `npm run test:store` runs without etcd. The other files need an etcd, a cluster that works without a quorum, nodes in further clusters, or earlier rules. */
export const STORE_FILES = ['approvals', 'mutations', 'peers', 'taken-names'].map(
  (name) => `test/cluster/${name}.test.ts`,
);

/** `npm test` is the first part, `npm run test:rest` the second. Nothing in the first one needs Go. */
export const PARTS: Readonly<Record<'quick' | 'rest' | 'long', readonly Stage[]>> = {
  quick: [
    ['static checks', { tiers: ['unit'], takes: isQuick }],
    // One file at a time, because the nodes of a released state need their own ports.
    [{ tiers: ['released', 'smoke'] }, { tiers: ['sim'], takes: isQuick, options: ['--maxWorkers=1'] }],
  ],
  rest: [
    [{ tiers: ['unit'], takes: isSlow }],
    // Three files at a time, because tests with real processes often wait.
    [
      {
        tiers: ['cluster', 'cli', 'fault'],
        takes: (file) => !isExclusive(file) && !isLong(file),
        options: ['--fileParallelism', '--maxWorkers=3'],
      },
    ],
    // These wait for much of their time. The simulator has its own clock, so it can use that time.
    [
      { tiers: ['cluster', 'fault'], takes: isExclusive },
      { tiers: ['sim'], takes: isSlow, isBackground: true },
    ],
    // A real node mostly waits for pods. The planted faults have the lowest priority.
    [{ tiers: ['install'], takes: (file) => !isLong(file), options: ['--fileParallelism'] }, 'planted faults'],
  ],
  long: [[{ tiers: ['cluster', 'fault'], takes: isLong }], [{ tiers: ['install'], takes: isLong }]],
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
