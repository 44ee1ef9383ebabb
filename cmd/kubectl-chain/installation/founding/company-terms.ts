/** The terms of one company on one screen. It leaves out only what holds for every installation; `--full` prints all (terms.ts). */
import { isDeepStrictEqual } from 'node:util';
import { toPropose } from '../../../../src/client/problems/problem.ts';
import { say } from '../../../../src/text/sentence.ts';
import { hanging, labelled, screen, type LabelledRow } from '../../../../src/text/terminal.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { shortUser } from '../../../../src/governance/accounts.ts';
import { deployersOf } from '../../../../src/governance/deployers/entries.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { replicaCount } from '../../../../src/governance/replicas.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { configPolicyDefault, PARAMS_OF_NEW_CHAIN } from '../../../../src/operate/genesis-command.ts';
import type { ClusterRecord, HookGroup, MemberRole } from '../../../../src/types/chain.ts';
import { PLATFORMS } from '../../configuration/cluster-records/platforms.ts';
import { hookGroups } from '../../configuration/committee/genesis-plan.ts';
import { withClusterWide } from '../../configuration/govern/cluster-wide.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { CLUSTER_WIDE } from '../../../../src/review/configuration/policies/cluster-wide.ts';
import { standardSpec } from '../../../../src/review/configuration/policies/standard-spec.ts';
import { governsAll } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { exemptIn, ruleSentences } from '../../../../src/review/configuration/policies/policy-words.ts';
import { missingIn, when } from '../../../../src/review/configuration/change-review.ts';
import { deployerNames } from '../../../../src/review/coverage/deployers.ts';
import type { Founder, Terms } from './exchange.ts';
import { namespaceOf } from './layout.ts';
import { weakeningsOf } from './weakenings.ts';

const ROLES: Readonly<Record<Exclude<MemberRole, 'member'>, string>> = {
  emergency: 'on call: may act without a prior vote',
  operator: 'may freeze keys',
  proposer: 'may only propose',
  auditor: 'auditor',
  directory: 'may only freeze members who have left',
  page: 'the voting page',
};

/** `more`: further rows, which come last. */
export function describeCompany(terms: Terms, more: readonly LabelledRow[] = []): string {
  const { appVersion, orgs, clusters, replicas = [] } = terms;
  const spare = faultyMax(replicaCount(replicas));
  const specs = terms.policies.map(({ spec }) => parsePolicySpec(spec, appVersion));
  const operators = clusters.flatMap((cluster) => cluster.operators ?? []);
  const exempt = new Set([
    ...specs.flatMap(exemptIn),
    ...operators.map(({ user, role }) => `${shortUser(user)}${role === undefined ? '' : ` (${role})`}`),
  ]);
  const deployers = deployerNames(specs.flatMap(deployersOf));
  const special = [
    ...when(
      appVersion < APP_VERSION_NEWEST,
      say`the chain uses version ${appVersion} of the rules, which is less safe than version ${APP_VERSION_NEWEST}. To upgrade: ${toPropose('upgrade')}`,
    ),
    ...missingIn(weakeningsOf(usualTerms(terms)), weakeningsOf(terms)),
  ];
  const rows = labelled([
    [
      'Rules',
      ...ruleSentences(specs, orgs),
      ...when(specs.length === 0 || clusters.length === 0, 'no change needs votes'),
    ],
    ['Members', ...orgs.flatMap(({ members }) => members.map((member) => memberText(terms, member)))],
    // The row would only repeat the members if they are all in it.
    [
      'Committee',
      ...orgs.flatMap(({ committee, members }) =>
        committee && committee.length < members.length ? committeeText(committee) : [],
      ),
    ],
    ['Exempt', ...when(exempt.size > 0, [...exempt].join(', '))],
    ['Helm', ...when(deployers.length > 0, `${allOf(deployers)} may edit release history without votes`)],
    [
      'Replicas',
      ...when(
        spare > 0,
        `${replicas.length}, of which ${spare} may be down; they add no votes, and are not an independent check on each other`,
      ),
    ],
    ['Node down', ...new Set(clusters.map((one) => `${spare === 0 ? '' : 'if more are down, '}${outageText(one)}`))],
    ...more,
  ]);
  return screen([...rows, ...special.flatMap((line) => hanging('! ', line))]);
}

export const committeeText = (committee: readonly string[]): string =>
  `${allOf(committee)} ${committee.length === 1 ? 'votes' : 'vote'} on members and rules; a later colleague joins only by a vote`;

function memberText({ bindings }: Terms, { name, key, roles }: Founder['members'][number]): string {
  const facts = [
    ...bindings.filter(({ member }) => member === name).map(({ user }) => `user ${user}`),
    key === undefined ? 'new key' : `key ${keyIdOf(key).slice(0, 16)}`,
  ];
  return [`${name} (${facts.join(', ')})`, ...roles.flatMap((role) => (role === 'member' ? [] : ROLES[role]))].join(
    '; ',
  );
}

function outageText({ failClosed, namespaces, recoveryUsers = [] }: ClusterRecord): string {
  if (failClosed !== 'governed') return `nobody can change anything in ${namespaces?.join(', ') ?? 'the cluster'}`;
  const governed =
    recoveryUsers.length === 0
      ? 'governed changes are refused'
      : `only ${allOf(recoveryUsers)} can make governed changes (without votes)`;
  return `${governed}; other changes are not recorded`;
}

/**
 * What `init --govern` would write for the facts that the rows show. A field is copied only if a row shows it, so any other choice of the founder
 * remains as a weakening.
 */
function usualTerms({ appVersion, orgs, clusters, bindings, policies, replicas }: Terms): Terms {
  const names = orgs.map(({ name }) => name);
  const ofPlatforms = PLATFORMS.flatMap(({ operators = [] }) => operators);
  const governing = policies.flatMap(({ name, spec }) => {
    const { match, exclude, mode, deployers = [] } = parsePolicySpec(spec, appVersion);
    if (name === CLUSTER_WIDE || !governsAll({ match }, name)) return [];
    const standard = standardSpec(name, orgs);
    const ofUsers = exclude.filter(({ users }) => users?.every((user) => !user.includes('*')));
    const shown = deployers.map(({ anyCompany: _anyCompany, ...deployer }) => deployer);
    const chosen = { ...(mode && { mode }), ...(shown.length > 0 && { deployers: shown }) };
    return { name, spec: { ...standard, exclude: [...standard.exclude, ...ofUsers], ...chosen } };
  });
  return {
    appVersion,
    orgs: orgs.map((org) => ({ ...org, votesRequired: Math.max(2, org.votesRequired) })),
    clusters: clusters.slice(0, 1).map(({ name, failClosed = 'all', recoveryUsers = [], operators = [] }) => ({
      name,
      uid: '',
      hooks: hookGroups(names) as readonly HookGroup[],
      observers: names,
      failClosed,
      chainNamespace: namespaceOf({}),
      recoveryUsers,
      operators: operators.filter(
        (one) => one.role !== undefined || ofPlatforms.some((known) => isDeepStrictEqual(known, one)),
      ),
    })),
    bindings: bindings.filter(({ member }) => member !== null),
    policies:
      appVersion < SINCE_VERSION.teams || governing.length === 0 ? governing : withClusterWide(governing, [], orgs),
    configPolicy: configPolicyDefault,
    params: PARAMS_OF_NEW_CHAIN,
    ...(replicas && { replicas }),
    namespace: namespaceOf({}),
    podsRewritten: false,
  };
}
