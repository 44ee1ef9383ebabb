import { ChainError } from '../../errors/chain-error.ts';
import type { Organisation, Team } from '../../types/chain.ts';
import { approversText, countApprovers, seatsOf } from '../approvers.ts';
import type { Person } from '../author.ts';
import { electorsOf, isProposer, voters } from '../electors.ts';
import type { Policy } from '../policy.ts';
import { rosterOf, terminalsOnly, voterIds } from './roster.ts';
import { hasOnlyPasskey } from '../members/passkeys.ts';

type NamedSpec = Pick<Policy, 'name' | 'spec'>;

/** A proposal keeps the ballots of all its named approvers, and must fit into one state value. */
const APPROVERS_MAX = 256;

/** For a new version of a policy. A member who is removed later may stay named, so that no removal waits for an edit of the policy. */
export function checkNamedMembers({ name, spec }: NamedSpec, orgs: readonly Organisation[]): void {
  const known = voterIds(orgs);
  const stranger = spec.require.approvers?.flatMap(({ members }) => members).find((id) => !known.includes(id));
  if (stranger !== undefined) throw unmet(name, `${stranger} is not a voting member`);
}

/** Refuses a configuration in which no author could get the approvers of some policy, other than the `tolerated` ones. Throws GOVERNANCE_APPROVERS_NEVER_MET. */
export function checkStaffed(
  policies: readonly NamedSpec[],
  orgs: readonly Organisation[],
  teams: readonly Team[],
  tolerated: readonly string[] = [],
): void {
  const people = new Set<string>();
  const checked = new Set<string>();
  for (const { name, spec } of policies) {
    const { approvers } = spec.require;
    if (approvers === undefined || checked.has(JSON.stringify(spec.require))) continue;
    const unknown = approvers.flatMap((group) => group.teams).find((team) => !teams.some((one) => one.name === team));
    if (unknown !== undefined) throw unmet(name, `it names team ${unknown}, but that team would not exist`);
    for (const id of rosterOf([spec.require], orgs, teams).flatMap(({ members }) => members)) people.add(id);
    if (people.size > APPROVERS_MAX)
      throw unmet(name, `all policies together may name at most ${APPROVERS_MAX} people`);
    if (tolerated.includes(name)) continue;
    const isApprovable = approvableTest(spec.require, orgs, teams);
    const needs = `it needs ${approversText(approvers)}`;
    if (!isApprovable()) throw unmet(name, `${needs}, and there would be too few different people`);
    if (!possibleAuthors(orgs).some(isApprovable))
      throw unmet(name, `${needs}, and too few people would be left besides the author, whoever that is`);
    checked.add(JSON.stringify(spec.require));
  }
}

/** The policies that `checkStaffed` would refuse, since an approver was removed. */
export const unstaffedPolicies = <P extends NamedSpec>(
  policies: readonly P[],
  orgs: readonly Organisation[],
  teams: readonly Team[],
): readonly P[] =>
  failing(policies, (require) => {
    const isApprovable = approvableTest(require, orgs, teams);
    // A team of one could still approve an outsider's change, with the author in the second seat.
    return isApprovable() && possibleAuthors(orgs).some(isApprovable);
  });

/** The policies with named approvers that fail the test. All namespaces of a team have the same requirement, so each is tested once. */
function failing<P extends NamedSpec>(
  policies: readonly P[],
  test: (require: Policy['spec']['require']) => boolean,
): readonly P[] {
  const answers = new Map<string, boolean>();
  return policies.filter(
    ({ spec: { require } }) =>
      require.approvers !== undefined && !answers.getOrInsertComputed(JSON.stringify(require), () => test(require)),
  );
}

/** Names of the policies whose approvers are too few without the frozen keys. */
export function frozenPolicies(
  policies: readonly NamedSpec[],
  orgs: readonly Organisation[],
  teams: readonly Team[],
): readonly string[] {
  const unfrozen = orgs.map((org) => ({ ...org, members: org.members.filter(({ frozen }) => frozen !== true) }));
  return failing(policies, (require) => approvableTest(require, unfrozen, teams)()).map(({ name }) => name);
}

/** A freeze may leave a policy without approvers, but no vote may. Both lists are from `frozenPolicies`. */
export function checkNotNewlyFrozen(before: readonly string[], after: readonly string[]): void {
  const name = after.find((one) => !before.includes(one));
  if (name !== undefined) throw unmet(name, 'too few of its approvers would have a key that is not frozen');
}

export const possibleAuthors = (orgs: readonly Organisation[]): readonly Person[] =>
  orgs.flatMap(({ name: org, members }) =>
    members
      .filter((one) => (one.roles.includes('member') && !hasOnlyPasskey(one)) || isProposer(one))
      .map(({ name }) => ({ org, member: name })),
  );

/** Whether a change of an author could be approved if everybody agreed. Without an author, nobody is excluded. */
export function approvableTest(
  require: Policy['spec']['require'],
  orgs: readonly Organisation[],
  teams: readonly Team[],
): (author?: Person) => boolean {
  const electors = electorsOf(orgs);
  const proposal = { electors, claims: [], votes: [] };
  const needsEveryOrg =
    require.excludeAuthor === 'person' && electors.length > 1 && require.approvals === electors.length;
  const isIndispensable = ({ org, member }: Person): boolean =>
    orgs.some(
      (one) => one.name === org && voters(one).filter(({ name }) => name !== member).length < one.votesRequired,
    );
  return (author) => {
    if (author !== undefined && needsEveryOrg && isIndispensable(author)) return false;
    const requester = { user: '', org: null, member: null, ...author };
    const roster = rosterOf([require], orgs, teams, requester);
    if (countApprovers({ ...proposal, requester, roster }, require).impossible) return false;
    if (require.passkeys === undefined) return true;
    const terminals = {
      ...proposal,
      requester,
      roster: rosterOf([require], orgs.map(terminalsOnly), teams, requester),
    };
    return countApprovers(terminals, require).fillable + require.passkeys >= seatsOf(require.approvers);
  };
}

const unmet = (policy: string, reason: string): ChainError =>
  new ChainError('GOVERNANCE_APPROVERS_NEVER_MET', { policy, reason });
