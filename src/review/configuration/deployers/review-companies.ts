/** What deployers and controllers lose by the vote after which the rights of an approval stay with one company: for a second company, or for the upgrade of an old chain. */
import { descriptorIn } from '../../../client/config-title.ts';
import { versionActivatedBy } from '../../../client/upgrade-marks.ts';
import { allOf } from '../../../codec/english.ts';
import { shellWord } from '../../../errors/shell-word.ts';
import { ACCOUNT_PREFIX, shortUser } from '../../../governance/accounts.ts';
import { canVote } from '../../../governance/electors.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../../types/rules.ts';
import { joinerKey, JOINERS_KEY } from '../../../modules/committee/state-keys.ts';
import type { Policy } from '../../../governance/policy.ts';
import type { Organisation, UserBinding } from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { rulesOf } from '../../chain/app-version.ts';
import { listedDocuments, organisations } from '../../chain/state-documents.ts';
import { uncheckedIf, type PartialReview } from '../change-review.ts';
import { distinct } from '../../coverage/selectors.ts';
import { governsAll } from '../policies/namespace-policy.ts';
import { knownControllers } from './controllers.ts';
import { namedDeployers, type NamedDeployer } from './named.ts';
import type { Sources } from '../../sources.ts';

const SEPARATION = [
  'with several companies, a release can be rolled back by its proposer, its --applier, or a deployer of the same company; any other deployer needs a vote that allows it',
  'with several companies, no controller becomes a deployer by applying a change: name it with --applier in each proposal, or once with --deployer',
];

const areSeveral = (all: readonly Organisation[]): boolean => all.filter(canVote).length > 1;

/** With those whose node is still catching up, because they begin to vote without a further review. */
async function admittedOrganisations(sources: Sources): Promise<readonly Organisation[]> {
  const joiners = await listedDocuments(sources.reader, JOINERS_KEY, joinerKey);
  return [...(await organisations(sources)), ...joiners.map(({ organisation }) => organisation)];
}

/** A deployer may roll back the releases of the company to which its user is mapped. */
export async function mappingWeakenings(
  sources: Sources,
  mappings: readonly UserBinding[],
): Promise<readonly string[]> {
  if (!areSeveral(await admittedOrganisations(sources))) return [];
  const deployers = await namedDeployers(sources);
  return mappings.flatMap((mapping) => undoersBy(mapping, deployers));
}

function undoersBy({ cluster, user, org }: UserBinding, deployers: readonly NamedDeployer[]): readonly string[] {
  const naming = deployers.filter(
    (one) =>
      one.user === user &&
      !one.entry.anyCompany &&
      matchesAnyGlob(one.policy.spec.clusters, cluster) &&
      !one.bindings.some((binding) => binding.cluster === cluster && binding.org === org),
  );
  return distinct(
    naming.map(
      ({ name, policy }) => `the deployer ${name} of policy ${policy.name} can then undo the releases of ${org} alone`,
    ),
  );
}

/** The change with which that begins; undefined if none does. */
export async function separatingChange(
  sources: Sources,
  changes: readonly ConfigChange[],
): Promise<ConfigChange | undefined> {
  const isUpgrade = (change: ConfigChange): boolean =>
    change.type === 'tombstone' && versionActivatedBy(change.body) !== undefined;
  const isAboutVoters = ({ type }: ConfigChange): boolean =>
    ['validator-join', 'member-put', 'votes-required-put'].includes(type);
  if (!changes.some((change) => isUpgrade(change) || isAboutVoters(change))) return undefined;
  const [rules, orgs] = await Promise.all([rulesOf(sources.reader), admittedOrganisations(sources)]);
  if (!areSeveral(changes.reduce(orgsAfter, orgs))) return undefined;
  if (rules.version < APP_VERSION_OLDEST_SERVED) return changes.find(isUpgrade);
  return areSeveral(orgs) ? undefined : changes.find(isAboutVoters);
}

/** The organisations after this change. */
export function orgsAfter(orgs: readonly Organisation[], change: ConfigChange): readonly Organisation[] {
  const edited = (name: string, edit: (org: Organisation) => Partial<Organisation>): readonly Organisation[] =>
    orgs.map((org) => (org.name === name ? { ...org, ...edit(org) } : org));
  const others = ({ members }: Organisation, name: string) => members.filter((one) => one.name !== name);
  if (change.type === 'member-put')
    return edited(change.org, (org) => ({ members: [...others(org, change.member.name), change.member] }));
  if (change.type === 'member-delete') return edited(change.org, (org) => ({ members: others(org, change.name) }));
  if (change.type === 'votes-required-put') return edited(change.org, () => ({ votesRequired: change.votesRequired }));
  if (change.type === 'validator-remove') return orgs.filter(({ name }) => name !== change.org);
  const joining = change.type === 'validator-join' ? descriptorIn(change.descriptor) : undefined;
  return joining
    ? [...orgs, { name: joining.org, members: joining.members, votesRequired: joining.votesRequired }]
    : orgs;
}

export async function separationRemarks(sources: Sources): Promise<PartialReview> {
  const [all, { controllers, unread }] = await Promise.all([namedDeployers(sources), knownControllers(sources)]);
  const undoing = all.filter(({ entry, hasLeft }) => entry.anyCompany && !hasLeft);
  const mayUndo = (policy: Policy, user: string | undefined): boolean =>
    undoing.some((one) => one.policy.name === policy.name && one.user === user);
  const limited = all.filter(({ policy, user, hasLeft }) => !hasLeft && !mayUndo(policy, user));
  const unnamed = controllers.filter(
    ({ policy, user }) => !all.some((one) => one.policy.name === policy.name && one.user === user),
  );
  const tools = [...unnamed, ...limited].flatMap(({ policy, user }) =>
    user?.startsWith(ACCOUNT_PREFIX) === true ? remedy(policy, user) : [],
  );
  return {
    weakenings: undoing.map(
      ({ name, policy }) => `the deployer ${name} of policy ${policy.name} can undo any company's release alone`,
    ),
    warnings: distinct([
      ...limited.map(deployerWarning),
      ...unnamed.map(
        ({ user, namespace }) =>
          `${shortUser(user)} became a deployer in ${namespace} by being the first to apply an approved change. It can no longer roll back, and can correct an object's drift only until that object's next approval`,
      ),
      ...tools,
    ]),
    unchecked: uncheckedIf(
      unread.length > 0,
      'controllers',
      `cannot read the objects of ${unread.join(', ')}, so this review cannot list the controllers that became deployers there by being the first to apply a change. They can no longer roll back, and can correct drift only until an object's next approval; so that such a controller can still roll back and correct drift, run this after the vote: kubectl chain propose govern NAMESPACE --deployer USER`,
    ),
    notes: SEPARATION,
  };
}

function deployerWarning({ name, policy, bindings }: NamedDeployer): string {
  const orgs = distinct(bindings.map(({ org }) => org));
  const releases =
    orgs.length === 0 ? 'releases that it proposes, or that name it as --applier' : `the releases of ${allOf(orgs)}`;
  return `the deployer ${name} of policy ${policy.name} can still write Helm's release Secrets and correct drift, but can roll back and test only ${releases}`;
}

/** Before the vote, the same command gives no right between companies. */
function remedy({ name, spec }: Policy, user: string): string {
  const how = governsAll(spec, name)
    ? `run this after the vote: kubectl chain propose govern ${shellWord(name)}${spec.mode === 'warn' ? ' --mode warn' : ''} --deployer ${shellWord(user)}`
    : `add {user: "${user}", anyCompany: true} to the deployers of policy ${name} after this vote`;
  return `so that ${shortUser(user)} can still roll back and correct drift for every company, ${how}`;
}
