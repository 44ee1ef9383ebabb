import { isObservedOnly } from '../../../../src/change/index.ts';
import { counted } from '../../../../src/codec/english.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { canVote, voters } from '../../../../src/governance/electors.ts';
import { groupedSpec } from '../../../../src/governance/exemptions.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { Policy, PolicySpec } from '../../../../src/governance/policy.ts';
import { recoveryNamespaces } from '../../../../src/governance/zone.ts';
import { policyDigest } from '../../../../src/ledger/version-hash.ts';
import { STORE_KEY } from '../../../../src/modules/store/state-keys.ts';
import { CHANGES_BYTES_MAX } from '../../../../src/schema/limits.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { clusterOf, withClusterContext, type Session } from '../../core/chain/session.ts';
import { clusterRecords, readDocument } from '../../../../src/review/chain/state-documents.ts';
import { namespaceOfPods } from '../../core/chain/committee-nodes.ts';
import { missingIn } from '../../../../src/review/configuration/change-review.ts';
import { proposeConfig, putIfChanged } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { policyPut } from '../policies/deployer-changes.ts';
import { governsAll } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { uncovered } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { peopleOf } from '../../../../src/review/who-can/facts.ts';
import { checkGovernable, refuse } from './namespaces.ts';
import type { GovernOptions } from './dialogue.ts';
import { planPolicies, type Named } from './plan-policies.ts';
import { removeDeployers, type RemovalOptions } from './remove-deployers.ts';
import type { Electorate } from '../../../../src/review/configuration/policies/required-votes.ts';
import { standardSpec } from '../../../../src/review/configuration/policies/standard-spec.ts';
import { chooseRoles } from './choose-roles.ts';
import { roleEvidence } from './role-evidence.ts';
import { checkPattern } from '../../../../src/governance/reasons/matcher.ts';
import { appVersionInForce, requireRules } from '../../../../src/review/chain/app-version.ts';
import { CLUSTER_WIDE } from '../../../../src/review/configuration/policies/cluster-wide.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { checkOwner, withOwner } from './owner.ts';
import { passkeysOption } from './passkeys.ts';
import { warn } from '../../core/terminal/tell.ts';

interface Options extends SigningOptions, GovernOptions, RemovalOptions {
  readonly replace?: boolean;
  /** False takes the namespace back from its team. */
  readonly team?: string | false;
}

/** Without one of these, `--remove-deployer` changes nothing else. */
const GOVERNING_FLAGS: readonly (keyof Options)[] = [
  'deployer',
  'mode',
  'exempt',
  'allow',
  'cover',
  'templates',
  'requireReason',
  'passkeys',
  'scheduler',
  'autoscaler',
  'replace',
  'team',
];

/** One proposal, with a policy for each namespace. */
export function proposeGovern(terminal: Terminal, words: readonly string[], options: Options): Promise<void> {
  const namespaces = [...new Set(words)];
  const isRemoval = options.removeDeployer !== undefined;
  if (isRemoval && GOVERNING_FLAGS.every((flag) => options[flag] === undefined))
    return proposeConfig(terminal, options, async (session) =>
      removeDeployers(terminal, await policiesInForce(session), namespaces, options).map(policyPut),
    );
  checkGovernable(namespaces);
  const { requireReason } = options;
  // Before the question for the passphrase.
  if (typeof requireReason === 'string') checkPattern(requireReason);
  const passkeys = passkeysOption(options.passkeys) ?? 0;
  return proposeConfig(terminal, options, async (session) => {
    if (passkeys > 0) await requireRules(session.reader, SINCE_VERSION.passkeys);
    const appVersion = await appVersionInForce(session.reader);
    if (typeof options.team === 'string') await checkOwner(session, options.team, appVersion);
    const orgs = await electorate(session);
    const stored = await policiesInForce(session);
    const reduced = removeDeployers(terminal, stored, namespaces, options);
    const inForce = stored.map((policy) => reduced.find(({ name }) => name === policy.name) ?? policy);
    const before = (name: string): Policy | undefined => inForce.find((policy) => policy.name === name);
    const drafts = namespaces.map((name) => {
      const standard = withFreeMutators(
        standardSpec(name, orgs),
        inForce.filter((one) => one.name !== name),
      );
      const old = before(name)?.spec;
      const draft = draftOf(terminal, name, old, standard, options);
      return { name, spec: withOwner(draft, options.team ?? old?.owner, standard) };
    });
    const clusters = await reachedClusters(session, drafts, options);
    checkGovernable(namespaces, [
      ...clusters.flatMap(recoveryNamespaces),
      ...[(await namespaceOfPods(session)) ?? []].flat(),
    ]);
    const cluster = await inspectedCluster(session, clusters);
    const others = inForce.filter(({ name }) => !namespaces.includes(name));
    const there = { ...(isRemoval && { deployer: [] }), ...options, ...withClusterContext(session).options };
    const people = await peopleOf(session, cluster.name);
    const planned = await planPolicies(terminal, there, {
      drafts,
      orgs,
      cluster: withNamespaces(cluster, drafts),
      others,
      storeCluster: (await readDocument(session.reader, STORE_KEY))?.cluster,
      continued: options.replace === true ? [] : inForce,
      people,
      inForce: appVersion < SINCE_VERSION.teams ? undefined : inForce,
    });
    const evidence = await roleEvidence(session, there, cluster.name, people);
    const operators = await chooseRoles(terminal, there, cluster.operators ?? [], evidence);
    const putOf = ({ name, spec }: Named): ConfigChange[] => {
      const replaces = before(name)?.digest ?? null;
      return replaces === policyDigest(nativeBackend.sha256, name, spec)
        ? []
        : [{ type: 'policy-put', name, spec: groupedSpec(spec), replaces }];
    };
    const isReduced = (name: string): boolean => reduced.some((one) => one.name === name);
    const tidied = planned.filter(({ name }) => ![...namespaces, CLUSTER_WIDE].includes(name) && !isReduced(name));
    const needed = [
      ...clusters.flatMap((record) =>
        gateExtension(terminal, record, drafts, record.name === cluster.name ? operators : record.operators),
      ),
      ...reduced.filter(({ name }) => !planned.some((one) => one.name === name)).map(policyPut),
      ...missingIn(tidied, planned).flatMap(putOf),
    ];
    return withinLimit(terminal, needed, tidied.flatMap(putOf));
  });
}

const bytesOf = (changes: readonly ConfigChange[]): number => Buffer.byteLength(JSON.stringify(changes));

/** `tidying`: it takes the mutators out of the policies of other namespaces, which can wait for another vote. */
function withinLimit(
  terminal: Terminal,
  changes: readonly ConfigChange[],
  tidying: readonly ConfigChange[],
): readonly ConfigChange[] {
  const bytes = bytesOf(changes);
  if (bytes > CHANGES_BYTES_MAX)
    refuse(
      `these policies take ${bytes} bytes, but a proposal can hold only ${CHANGES_BYTES_MAX}`,
      'Name fewer namespaces at once, or add some of the controllers with `kubectl chain propose exemption`.',
    );
  const fitting = tidying.filter((_change, i) => bytes + bytesOf(tidying.slice(0, i + 1)) <= CHANGES_BYTES_MAX);
  if (fitting.length < tidying.length)
    warn(
      terminal,
      `mutators stay in ${counted(tidying.length - fitting.length, 'other policy', 'other policies')}, because this proposal is full: repeat this command after the vote`,
    );
  return [...changes, ...fitting];
}

async function electorate(session: Session): Promise<Electorate> {
  const orgs = (await organisations(session)).filter(canVote);
  if (orgs.flatMap(voters).length < 2)
    refuse(
      'the chain has only one voter, who would approve their own changes',
      'Add a second person first: `kubectl chain propose member`.',
    );
  if (orgs.length === 1 && orgs[0]?.votesRequired === 1)
    warn(
      session.terminal,
      'one member alone can still change or delete a policy; to prevent it, run `kubectl chain propose member --votes-required 2`',
    );
  return orgs;
}

/** A mutator that rewrites itself, and that the other governed namespaces leave free, must not become a finding because of this one. */
function withFreeMutators(spec: PolicySpec, inForce: readonly Policy[]): PolicySpec {
  const [first, ...others] = inForce.filter((one) => one.spec.mode !== 'warn' && governsAll(one.spec, one.name));
  const shared = (first?.spec.exclude ?? [])
    .filter(({ resources }) => resources?.every(({ group }) => isObservedOnly(group)))
    .filter((entry) => others.every((other) => uncovered([entry], other.spec.exclude).length === 0));
  return { ...spec, exclude: [...spec.exclude, ...shared] };
}

/** A repetition starts from the policy in force, so that no exemption, edit or cluster is lost. */
function draftOf(
  terminal: Terminal,
  name: string,
  before: PolicySpec | undefined,
  standard: PolicySpec,
  options: Options,
): PolicySpec {
  const { clusterNames, replace } = options;
  if (before === undefined || replace === true) return { ...standard, ...(clusterNames && { clusters: clusterNames }) };
  if (!governsAll(before, name))
    refuse(
      `a policy ${name} already exists, but does not govern the whole namespace ${name}`,
      `Read it with \`kubectl chain policies ${name} -o yaml\`. --replace proposes the standard policy in its place, and the review shows what would be lost.`,
    );
  const isEnforcing = before.mode === 'warn' && options.mode !== 'warn';
  terminal.stderr(
    `note: policy ${name} ${isEnforcing ? 'only warns today, and will be enforced' : 'exists'}; it keeps its exemptions and edits\n`,
  );
  return {
    ...before,
    clusters: [...before.clusters, ...(clusterNames ?? []).filter((one) => !matchesAnyGlob(before.clusters, one))],
  };
}

const policiesFor = (cluster: ClusterRecord, policies: readonly Named[]): readonly string[] =>
  policies.filter(({ spec }) => matchesAnyGlob(spec.clusters, cluster.name)).map(({ name }) => name);

async function reachedClusters(
  { reader }: Session,
  drafts: readonly Named[],
  { clusterNames = [] }: Options,
): Promise<readonly ClusterRecord[]> {
  const all = await clusterRecords(reader);
  const names = all.map(({ name }) => name);
  const [unknown] = missingIn<string>(names, clusterNames);
  if (unknown !== undefined)
    refuse(`cluster ${unknown} is not registered`, `The chain has the clusters ${names.join(', ')}.`);
  return all.filter((cluster) => policiesFor(cluster, drafts).length > 0);
}

/** The cluster of the kube context. If nothing says which one that is, the first stands for it. */
async function inspectedCluster(session: Session, clusters: readonly ClusterRecord[]): Promise<ClusterRecord> {
  if (clusters.length > 1)
    warn(
      session.terminal,
      `this applies to the clusters ${clusters.map(({ name }) => name).join(', ')}, but only the cluster of your kube context is inspected; use --cluster-name to choose among them`,
    );
  return clusterOf(session).catch((error: unknown) => {
    if (!isChainError(error, 'CLI_CLUSTER') || clusters[0] === undefined) throw error;
    return clusters[0];
  });
}

function withNamespaces(cluster: ClusterRecord, policies: readonly Named[]): ClusterRecord {
  const { namespaces } = cluster;
  return namespaces === undefined
    ? cluster
    : { ...cluster, namespaces: [...new Set([...namespaces, ...policiesFor(cluster, policies)])] };
}

/** A gate for chosen namespaces is never called for others, so the same vote adds them, and the chosen roles. */
function gateExtension(
  terminal: Terminal,
  before: ClusterRecord,
  policies: readonly Named[],
  operators: ClusterRecord['operators'] = [],
): readonly ConfigChange[] {
  const cluster = { ...withNamespaces(before, policies), ...(operators.length > 0 && { operators }) };
  const changes = putIfChanged(before, cluster, (replaces) => ({ type: 'cluster-put', cluster, replaces }));
  if (cluster.namespaces?.length !== before.namespaces?.length)
    warn(
      terminal,
      `the gate of cluster ${cluster.name} covers only ${before.namespaces?.join(', ')}. In other namespaces, the policy takes effect once the vote has passed and somebody has run \`kubectl chain install\`, which extends the gate and lets observers read the whole cluster`,
    );
  return changes;
}
