/** All tests that `.ci/run` leaves out, in shards for at most 30 minutes on two cores. ../README.md says which to run after a change. */
import { testFiles, without } from '../tiers.ts';
import { batchesOf, type Environment, type Job, type Soak } from './jobs.ts';

const FILE_SHARDS = {
  consensus: testFiles(
    'sim/{large,planned/planned,recovered,replicas,starved}.slow',
    'unit/replica/pool/fair-blocks.slow',
    'fault/{bad-start,lying-node,notify,open-block,receivers,recovery,set-change,snapshot}',
    'cluster/replicas/{backups,notifications,scaling}',
  ),
  'four-nodes': testFiles(
    'cli/{four-companies,story}',
    'cluster/{attribution,company/replicas}',
    'fault/{read-your-writes,tickets}',
    'unit/modules/committee/large-committee.slow',
  ),
  admission: testFiles(
    'cluster/confirm/*',
    'cluster/{chosen-namespaces,install,match-conditions,match-conditions/*,mutations,secret/*,webhook-configuration}',
  ),
  governance: testFiles('cluster/{govern/holes,taken-names,workflow}', 'unit/review/context/crowd.slow'),
  controllers: testFiles('cluster/controllers/*'),
  company: without(testFiles('cluster/company/*'), testFiles('cluster/company/{morning,night,people,replicas}')),
  helm: testFiles(
    'cluster/helm/{exemptions,large-chart,public-charts,real-run}',
    'cluster/{manifest-errors,releases/*,twins/*}',
  ),
  platform: testFiles('cluster/platform/*'),
  life: testFiles('cluster/life/{brief,deadlines,long,shared}'),
  'pull-request': testFiles('cluster/pull-request/*'),
  observer: testFiles('cluster/{lying-observed,observers/*,replicas/observers,histories/*,year/*}'),
  clients: testFiles(
    'fault/page',
    'cli/commands',
    'cluster/{logins/*,page/*,peers,playground}',
    'tools/{build,cluster}',
  ),
  packages: testFiles('install/{alerts,chart-objects,drains,init,installer,package,release}'),
  kubelet: testFiles('install/{chart,founding,helm-hook,port,production,replicas,store,trial}'),
  volumes: testFiles('install/{backup,replicas-helm,replicas-scale,upload}'),
  store: testFiles('cluster/store*', 'fault/etcd/*', 'released/store', 'sim/store/*', 'unit/etcd/replica/replica.slow'),
  optional: testFiles(
    'cluster/{cometbft,metering,metering/*,releases}',
    'fault/{broker,cometbft/*}',
    'unit/modules/metering/properties.slow',
  ),
};

export const SHARDED_FILES: readonly string[] = Object.values(FILE_SHARDS).flat();

/** They change every playground of a test. */
export const VARIANTS = { store: { PLAYGROUND_STORE: 'chain' }, cometbft: { PLAYGROUND_ENGINE: 'cometbft' } } as const;

/** The other files need an etcd, a cluster that works without a quorum, nodes in further clusters, or earlier rules. */
const ON_STORE = testFiles('cluster/{approvals,mutations,peers,taken-names}');

/** What depends on the engine: votes and admission, nodes that lie or are killed, and the loss of the quorum. */
const ON_COMETBFT = testFiles('cluster/{approvals,nodes,outage}');

/** `.ci/run` has these with the prebuilt Kubernetes and Helm, which are older than those that we compile. */
const ON_NEWEST = without(testFiles('cluster/**/*', 'cli/*'), SHARDED_FILES);

const soak = (name: string, env?: Environment): Soak => ({ kind: 'soak', name, env });

/** Its 10,000 acts are five rounds. */
const histories = (store: 'etcd' | 'chain', rounds: string): Soak =>
  soak('histories', { SOAK_HISTORIES_STORES: store, SOAK_HISTORIES_ROUNDS: rounds });

const SOAK_SHARDS = {
  'soak-approvals': [soak('baseline'), soak('bundle'), soak('gitops')],
  'soak-webhook': [soak('flood'), soak('fuzz'), soak('large-reviews')],
  'soak-outage': [soak('outage'), soak('overload')],
  'soak-kill': [soak('kill')],
  'soak-network': [soak('network')],
  'soak-snapshot': [soak('snapshot')],
  'soak-upgrade': [soak('upgrade')],
  'soak-installer': [soak('installer'), soak('default-upgrade')],
  'soak-backup': [soak('backup'), soak('growth')],
  'soak-repair': [soak('repair')],
  'soak-year': [soak('year', { SOAK_YEAR_CLUSTERS: 'governed,all' })],
  'soak-releases': [soak('year', { SOAK_YEAR_CLUSTERS: 'releases' })],
  'soak-histories-1': [histories('etcd', '0,1')],
  'soak-histories-2': [histories('etcd', '2,3,4')],
  'soak-store-histories-1': [histories('chain', '0,1')],
  'soak-store-histories-2': [histories('chain', '2,3,4')],
  'soak-store': [soak('store'), soak('store-history')],
  'soak-store-year': [soak('store-storage'), soak('store-year')],
  'soak-engines': [soak('engines'), soak('cometbft-crashes')],
  'soak-committee': [soak('committee')],
};

export const SHARDS: ReadonlyMap<string, readonly Job[]> = new Map<string, readonly Job[]>([
  ...Object.entries(FILE_SHARDS).map(([name, files]) => [name, batchesOf(files)] as const),
  ['mutants', [{ kind: 'planted faults' }]],
  ['on-newest', batchesOf(ON_NEWEST, { KUBEBUILDER_ASSETS: '' })],
  ['on-store', batchesOf(ON_STORE, VARIANTS.store)],
  ['on-cometbft', batchesOf(ON_COMETBFT, VARIANTS.cometbft)],
  ...Object.entries(SOAK_SHARDS),
]);

/** These start the machine of ../install, which needs root and cgroup v1. */
export const KUBELET_SHARDS: readonly string[] = ['kubelet', 'volumes', 'soak-installer', 'soak-backup', 'soak-repair'];
