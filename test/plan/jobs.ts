import type { BinaryName } from '../../tools/control-plane/binaries.ts';
import { MACHINE_BINARIES } from '../install/machine/machine.ts';
import { filesOf, testFiles, without } from '../tiers.ts';

export type Environment = Readonly<Record<string, string>>;

/** One run of vitest. */
export interface Batch {
  readonly kind: 'batch';
  readonly name: string;
  readonly files: readonly string[];
  /** Arguments for vitest that choose among the files. Default: all must run. */
  readonly selection?: readonly string[];
  /** Files at a time. Default: as their tier has it. */
  readonly workers?: number;
  readonly env?: Environment | undefined;
}

/** A part of `npm run soak`, which counts as one test. */
export interface Soak {
  readonly kind: 'soak';
  readonly name: string;
  readonly env?: Environment | undefined;
}

/** Jobs run one after the other. Those that are `isBeside` form a second queue, which uses the core that the first one leaves idle. */
export type Job = (Batch | Soak | { readonly kind: 'static checks' } | { readonly kind: 'planted faults' }) & {
  readonly isBeside?: true;
};

/** It overloads the machine on purpose, so nothing runs beside it. */
const OVERLOADING_FILES = testFiles('cluster/attribution');

/** No other nodes or API servers run beside one of these. */
const EXCLUSIVE_FILES = testFiles(
  // They use both cores.
  'cluster/{quickstart,store-signers}',
  'cluster/{company/replicas,replicas/*}',
  'cluster/confirm/*',
  'cli/four-companies',
  'install/{chart,release,replicas,replicas-helm,replicas-scale,upload}',
  'fault/etcd/storage',
  // They have limits of the product to keep: a finding within five or ten seconds, an answer of the record hook or a decision in the open zone within
  // two, a decision on a review of 12 MiB within eight, the store's signatures within four, the renewal of a leader's Lease within ten although the API
  // server compiles match conditions.
  'cluster/{confirm,histories/histories,lying-observed,mutations,store}',
  'cluster/{taken-names,webhook-configuration,year/year}',
  'cli/screens',
  'install/default',
  'fault/record-hook',
  // The nodes of a released state have fixed ports, so these would only wait for each other.
  'released/*',
);

const COMPUTING_FILES = without(filesOf('unit', 'sim', 'released', 'smoke'), EXCLUSIVE_FILES);
const PAIRED_FILES = without(filesOf('cluster', 'cli', 'install', 'fault'), [...EXCLUSIVE_FILES, ...OVERLOADING_FILES]);

/** In the order in which they run. The first one needs no binaries, which a new machine compiles meanwhile. */
const GROUPS = [
  { name: 'computing', workers: 2, files: COMPUTING_FILES },
  { name: 'one at a time', workers: 1, files: EXCLUSIVE_FILES },
  { name: 'two at a time', workers: 2, files: PAIRED_FILES },
  { name: 'alone', workers: 1, files: OVERLOADING_FILES },
];

/** Runs each of the files once, and never more than two at a time. */
export function batchesOf(chosen: readonly string[], env?: Environment): readonly Batch[] {
  return GROUPS.flatMap((group): Batch[] => {
    const files = group.files.filter((file) => chosen.includes(file));
    // Without files, vitest would run all.
    return files.length === 0 ? [] : [{ kind: 'batch', ...group, files, env }];
  });
}

/** What the files whose paths match need. */
const BINARIES: readonly (readonly [files: RegExp, names: readonly BinaryName[]])[] = [
  [/^test\/(?:cli|cluster|tools|install(?!\/default))\//, ['kube-apiserver', 'etcd', 'kubectl']],
  [/^test\/(?:cluster|tools)\//, ['kube-controller-manager', 'kube-scheduler', 'kwok', 'helm']],
  [/^test\/released\/api-server/, ['kube-apiserver', 'etcd', 'kubectl']],
  [/^test\/cli\/screens/, ['helm']],
  [/^test\/cluster\/controllers\//, ['keda', 'reloader']],
  [/^test\/cluster\/(?:helm|twins)\//, ['helm4']],
  [/^test\/cluster\/metering\//, ['pod-requests']],
  [/^test\/cluster\/peers\./, ['helm4', 'argocd', 'flux']],
  [/^test\/cluster\/store-transfer/, ['etcdctl', 'etcdutl']],
  [/^test\/(?:cluster|fault)\/cometbft/, ['cometbft', 'cometbft-test-peer']],
  [/^test\/fault\/etcd\//, ['etcd', 'etcdctl']],
  [/^test\/fault\/etcd\/history/, ['etcd-history']],
  [/^test\/fault\/etcd\/storage/, ['storage-tests']],
  [/^test\/install\//, MACHINE_BINARIES],
  [/^test\/install\/default/, ['etcdctl']],
  [/^test\/install\/(?:chart|founding|release)\./, ['cometbft-amd64']],
  [/^test\/install\/release/, ['cometbft-arm64', 'krew']],
];

/** They are built before the job, because a test that waits for a compiler would time out. A soak builds its own. */
export function binariesFor(job: Job): readonly BinaryName[] {
  if (job.kind !== 'batch') return [];
  const names = BINARIES.flatMap(([pattern, some]) => (job.files.some((file) => pattern.test(file)) ? some : []));
  return job.env?.['PLAYGROUND_ENGINE'] === 'cometbft' ? [...names, 'cometbft'] : names;
}
