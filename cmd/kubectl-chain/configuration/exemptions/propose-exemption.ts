import { canonicalText } from '../../../../src/codec/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { shortUser } from '../../../../src/governance/accounts.ts';
import { deployersOf, HELM_SECRET_NAMES } from '../../../../src/governance/deployers/entries.ts';
import { grouped, usersIn, type ExemptionChange } from '../../../../src/governance/exemptions.ts';
import { isAbout } from '../../../../src/governance/match.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import type { Policy, Selector } from '../../../../src/governance/policy.ts';
import { HELM_RELEASE } from '../../../../src/governance/rights.ts';
import { ownerOf } from '../../../../src/governance/teams/owners.ts';
import { missingIn } from '../../../../src/review/configuration/change-review.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { withExemptions } from '../../../../src/modules/committee/exemptions.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { clusterOf, withClusterContext, type Session } from '../../core/chain/session.ts';
import { liveProposalWith } from '../../../../src/review/configuration/live-proposals.ts';
import { checkOperators } from '../../../../src/review/configuration/clusters/operator-exemptions.ts';
import { clusterPut } from '../cluster-records/propose-cluster.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import { policyPut, withoutListed } from '../policies/deployer-changes.ts';
import { concerns, INDIRECT } from '../../../../src/review/configuration/policies/cluster-wide.ts';
import { uncovered } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';
import { warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { readFlags, writesAt, type ExemptionOptions } from './arguments.ts';
import { placedDeployers } from '../../../../src/review/coverage/deployers.ts';
import { isCopied } from '../../../../src/review/coverage/powers.ts';
import {
  distinct,
  isOutsideNamespaces,
  overlaps,
  without,
  writesText,
} from '../../../../src/review/coverage/selectors.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { targetsOf, wantedEntries, type Request } from './wanted.ts';
import { asOperators, withOperators, withoutOperators } from './without-quorum.ts';
import { withRefusedWrites } from './refused-writes.ts';

/** What the command may change. */
interface Configuration {
  readonly cluster: ClusterRecord;
  readonly policies: readonly Policy[];
}

export function proposeExemption(
  terminal: Terminal,
  words: readonly string[],
  options: ExemptionOptions,
): Promise<void> {
  const flags = readFlags(words, options);
  return proposeConfig(terminal, options, async (opened) => {
    const refused = (await Promise.all(words.map((word) => writesAt(opened, word)))).flat();
    const [clusterName, other] = distinct([
      ...refused.map(({ cluster }) => cluster),
      ...(options.clusterName === undefined ? [] : [options.clusterName]),
    ]);
    if (other !== undefined)
      throw usageError(
        `the arguments refer to two clusters, ${clusterName} and ${other}: run the command once for each`,
      );
    const session = withClusterContext({
      ...opened,
      options: { ...opened.options, ...(clusterName !== undefined && { clusterName }) },
    });
    const configuration = await configurationOf(session, options.policy);
    const kube = new KubeApi(terminal, { requestTimeout: '30s', ...session.options });
    kube.readOnce();
    const request = { ...flags, session, kube, refused, allow: options.allow, policies: configuration.policies };
    const changes =
      options.remove === true
        ? removal(request, configuration, options)
        : await addition(
            options.refused ? await withRefusedWrites(request, configuration.cluster) : request,
            configuration,
            options,
          );
    // A controller is refused again and again, so several people may paste the same command.
    const same = await liveProposalWith(session.reader, changes);
    if (same !== undefined)
      throw usageError(`proposal/${same.id} already proposes this change: kubectl chain show proposal/${same.id}`);
    return changes;
  });
}

async function configurationOf(session: Session, names: readonly string[] | undefined): Promise<Configuration> {
  const [cluster, all] = await Promise.all([clusterOf(session), policiesInForce(session)]);
  const policies = all.filter(({ spec }) => matchesAnyGlob(spec.clusters, cluster.name));
  const known = policies.map(({ name }) => name);
  const unknown = names?.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw usageError(`cluster ${cluster.name} has no policy ${unknown}${didYouMean(unknown, known)}`);
  return { cluster, policies: policies.filter(({ name }) => names?.includes(name) ?? true) };
}

/** A copied entry for CRDs or APIServices, which reach the objects of every namespace. */
const reachesInside = (entry: Selector): boolean => isCopied(entry) && entry.namespaces === undefined;

async function addition(
  request: Request,
  configuration: Configuration,
  { withoutQuorum, allow }: ExemptionOptions,
): Promise<readonly ConfigChange[]> {
  const { policies } = configuration;
  const wanted = await wantedEntries(request);
  const writes = targetsOf(request).flatMap((target) => target.writes);
  const namespaces = targetsOf(request).map(({ namespace }) => namespace);
  // A team decides on an exemption only if it stays in its namespaces, so the rest must be asked for.
  const staysInside =
    allow === undefined && namespaces.every((one) => ownerOf(policies, configuration.cluster.name, one) !== undefined);
  const isIndirect = (entry: Selector): boolean => reachesInside(entry) && concerns(entry, [INDIRECT]);
  // A policy also refuses a write for what it does to other objects, such as the deletion of their namespace.
  const isGoverned = (entry: Selector, { spec }: Policy): boolean =>
    spec.match.some((selector) =>
      overlaps(
        selector,
        reachesInside(entry) && spec.owner === undefined ? { namespaces } : { namespaces: [''], ...entry },
      ),
    ) ||
    (spec.indirectChanges === true && !staysInside && isIndirect(entry)) ||
    writes.some((write) => isAbout({ ...spec, exclude: [] }, write) && !isAbout({ ...spec, exclude: [entry] }, write));
  const governed = wanted.filter((entry) => policies.some((policy) => isGoverned(entry, policy)));
  if (governed.length === 0 && withoutQuorum !== true)
    throw usageError(
      `no policy requires votes for these writes, so check -n and --resource: ${wanted.map(writesText).join('; ')}`,
    );
  const leftOut = missingIn(governed, wanted).filter(isIndirect);
  const shared = policies.find(({ spec }) => spec.indirectChanges && uncovered(leftOut, spec.exclude).length > 0);
  if (shared !== undefined)
    warn(
      request.session.terminal,
      `this leaves out the writes to CRDs and APIServices, which only the committee can exempt; for those, repeat this command with --policy ${shared.name}`,
    );
  const changes = [
    ...policies.flatMap((policy) => {
      const added = uncovered(
        governed.filter((entry) => isGoverned(entry, policy)),
        policy.spec.exclude,
      );
      const removed = policy.spec.exclude.filter((old) => isCopied(old) && uncovered([old], added).length === 0);
      return policyChange(policy, { added, removed });
    }),
    ...(withoutQuorum === true ? await recordChange(request, configuration, wanted) : []),
  ];
  if (changes.length === 0) throw new ChainError('CLI_NOTHING', { what: 'these writes are already exempt' });
  return changes;
}

async function recordChange(
  { kube, session }: Request,
  { cluster }: Configuration,
  wanted: readonly Selector[],
): Promise<readonly ConfigChange[]> {
  const { operators: added, rest } = await asOperators(kube, wanted);
  if (added.length === 0)
    throw usageError(
      `--without-quorum cannot cover ${rest.map(writesText).join('; ')}. The flag needs a ServiceAccount other than default, and exact resources and names, without paths or Secret types: give them with --resource and --name. It never covers permissions, tokens, connections or the workloads of kube-system`,
    );
  for (const entry of rest)
    warn(session.terminal, `these writes are not exempt while the node is down: ${writesText(entry)}`);
  const operators = withOperators(cluster.operators ?? [], added);
  checkOperators(operators);
  return clusterPut(cluster, { ...cluster, operators });
}

/** With `--without-quorum` only from the cluster's record, with `--policy` only from policies, and else from both. */
function removal(
  request: Request,
  { cluster, policies }: Configuration,
  options: ExemptionOptions,
): readonly ConfigChange[] {
  const { session, entries, namespaces, refused } = request;
  const isEverywhere = namespaces.length + refused.length === 0;
  const taken = targetsOf(request).flatMap(({ user, namespace }) =>
    (entries.length > 0 ? entries : [{}]).map((entry): Selector => ({
      ...entry,
      users: [user],
      ...(!isEverywhere && !isOutsideNamespaces(entry) && { namespaces: [namespace] }),
    })),
  );
  const users = usersIn(taken);
  const changes = (options.withoutQuorum === true ? [] : policies).flatMap((policy) => {
    const fitting = policy.spec.exclude.filter(
      (entry) => entry.users !== undefined && taken.some((one) => overlaps(entry, one)),
    );
    const removed = fitting.filter((entry) => entry.users?.some((user) => users.includes(user)));
    for (const pattern of usersIn(fitting.filter((entry) => !removed.includes(entry))))
      warn(session.terminal, `policy ${policy.name} still exempts ${pattern}: remove that with --actor`);
    const added = taken.reduce<readonly Selector[]>(
      (left, one) => left.flatMap((entry) => without(entry, one)),
      removed,
    );
    const isReached =
      entries.length === 0 && policy.spec.match.some((selector) => taken.some((one) => overlaps(selector, one)));
    // These entries serve the controller in the namespaces of all teams.
    const isShared = policy.spec.indirectChanges === true && !isEverywhere;
    if (isShared && usersIn(policy.spec.exclude.filter(reachesInside)).some((user) => users.includes(user)))
      warn(
        session.terminal,
        `policy ${policy.name} still exempts writes to CRDs or APIServices; to remove that too, leave out -n`,
      );
    const outside = policy.spec.exclude.filter(
      (entry) => isReached && reachesInside(entry) && entry.users?.every((user) => users.includes(user)),
    );
    const listed = placedDeployers({ ...policy.spec, exclude: [] }).filter((entry) =>
      taken.some((one) => overlaps({ ...entry, secretTypes: [HELM_RELEASE], names: [HELM_SECRET_NAMES] }, one)),
    );
    const leaving = usersIn(listed).filter((user) => users.includes(user));
    // It names the version in force, so it must come before the change of the exemptions.
    const put = leaving.length === 0 ? [] : [policyPut({ ...policy, spec: withoutListed(policy.spec, leaving) })];
    return [...put, ...policyChange(policy, { added, removed: distinct([...removed, ...outside]) })];
  });
  const operators = taken.reduce(withoutOperators, cluster.operators ?? []);
  if (options.policy === undefined) changes.push(...clusterPut(cluster, { ...cluster, operators }));
  else if (canonicalText(operators) !== canonicalText(cluster.operators ?? []))
    warn(session.terminal, 'the cluster record still exempts these writes; to remove that too, leave out --policy');
  if (changes.length > 0) return changes;
  const named = operators.find(({ user, role }) => role !== undefined && users.includes(user));
  if (named !== undefined)
    throw usageError(
      `the role of ${named.user} can only be removed as a whole: kubectl chain propose cluster ${named.role === 'scheduler' ? '--revoke-scheduler' : '--revoke-autoscaler'} ${named.user}`,
    );
  const exempt = distinct([
    ...usersIn(policies.flatMap(({ spec }) => [...spec.exclude, ...deployersOf(spec)])),
    ...(cluster.operators ?? []).map(({ user }) => user),
  ]);
  throw usageError(
    `${users.map(shortUser).join(', ')} has no such exemption. Exemptions exist for: ${exempt.map(shortUser).join(', ') || 'nobody'}`,
  );
}

function policyChange({ name, spec }: Policy, change: ExemptionChange): readonly ConfigChange[] {
  if (change.added.length + change.removed.length === 0) return [];
  // This throws now, and not after the vote, if the policy would become too large.
  parsePolicySpec(withExemptions(spec, change), APP_VERSION_NEWEST);
  return [
    { type: 'exemption-put', policy: name, added: change.added.map(grouped), removed: change.removed.map(grouped) },
  ];
}
