/** A policy in a few words, for `status`, `policies`, `init` and `join`. */
import { counted, someOf, allOf, firstOf } from '../../../codec/english.ts';
import { shortUser } from '../../../governance/accounts.ts';
import { approversText } from '../../../governance/approvers.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import type { Member } from '../../../types/chain.ts';
import { isPasskey } from '../../../types/passkey.ts';
import { when } from '../change-review.ts';
import { exemptUsersIn } from '../../coverage/deployers.ts';
import { reasonText } from '../../../governance/reasons/required.ts';
import { distinct } from '../../coverage/selectors.ts';
import { isForMutators } from './cluster-wide.ts';
import { passkeysClause, teamOfRule, teamRuleText } from './required-votes.ts';

const NAMED_MAX = 8;

/** An organisation, also before `init` has generated all its keys. */
interface Voting {
  readonly name: string;
  readonly votesRequired: number;
  readonly committee?: readonly string[];
  readonly members: readonly (Pick<Member, 'name' | 'roles'> & Partial<Pick<Member, 'key'>>)[];
}

const voters = ({ members }: Voting, withPasskeys = false): Voting['members'] =>
  members.filter(({ roles, key = '' }) => roles.includes('member') && (withPasskeys || !isPasskey(key)));

/** Leaves out the committee's policy for mutators, which only serves the others, unless it is the only one. */
function withoutServing(specs: readonly PolicySpec[]): readonly PolicySpec[] {
  const own = specs.filter(({ match, require }) => !(require.committee && match.every(isForMutators)));
  return own.length === 0 ? specs : own;
}

/** `shop`, `parts of bank`. The mutators that the policy of a namespace also governs only serve to protect it. */
function placesOf(specs: readonly PolicySpec[]): readonly string[] {
  const places = withoutServing(specs).flatMap(({ match, clusters, require, when: condition }) => {
    const own = match.filter((selector) => !isForMutators(selector));
    const where = clusters.includes('*') ? '' : ` (cluster ${clusters.join(', ')})`;
    if (own.length === 0 && require.committee) return { place: `the cluster's mutators${where}`, isPart: false };
    return (own.length === 0 ? match : own).flatMap(({ namespaces = ['the cluster'], ...narrowing }) => {
      const isPart = condition !== undefined || Object.keys(narrowing).length > 0;
      return namespaces.map((name) => ({ place: `${name === '*' ? 'all namespaces' : name}${where}`, isPart }));
    });
  });
  const whole = new Set(places.flatMap(({ place, isPart }) => (isPart ? [] : place)));
  return distinct(
    places.flatMap(({ place, isPart }) => (!isPart ? place : whole.has(place) ? [] : `parts of ${place}`)),
  );
}

export const placesText = (specs: readonly PolicySpec[]): string => someOf(placesOf(specs), NAMED_MAX);

/** `2 members`, or with names `2 of alice, bob, carol`. Between companies it counts organisations. */
export function neededVotes(require: PolicySpec['require'], orgs: readonly Voting[], style: 'names' | 'count'): string {
  const team = teamOfRule(require);
  if (team !== undefined) return `2 people, at least 1 of team ${team}`;
  const { approvals, approvers, committee, excludeAuthor, requiredOrgs, veto } = require;
  const electors = orgs.filter((org) => voters(org).length >= org.votesRequired);
  const sole = electors.length === 1 ? electors[0] : undefined;
  const names =
    (committee && sole?.committee) ??
    (sole ? voters(sole, require.passkeys !== undefined) : electors).map(({ name }) => name);
  const isPersonal = excludeAuthor === 'person' || (excludeAuthor === 'org' && approvers !== undefined);
  const withoutAuthor = sole ? isPersonal && names.length > 1 : excludeAuthor !== 'none';
  const count = sole ? Math.min(sole.votesRequired, names.length - Number(withoutAuthor)) : approvals;
  const some =
    style === 'names'
      ? `${count} of ${firstOf(names, NAMED_MAX).join(', ')}`
      : counted(count, sole ? (committee ? 'committee member' : 'member') : 'organisation');
  const author = !sole && excludeAuthor === 'org' ? "the author's organisation" : 'the author';
  return [
    [...when(approvals > 0, some), ...(approvers ? [approversText(approvers)] : [])].join(' and '),
    ...when(withoutAuthor, `besides ${author}`),
    ...when(!sole && requiredOrgs.length > 0, `with ${allOf(requiredOrgs)}`),
    ...when(!sole && veto.length > 0, `with a veto for ${allOf(veto)}`),
  ].join(', ');
}

function votesNeeded(require: PolicySpec['require'], orgs: readonly Voting[]): string {
  const team = teamOfRule(require);
  return team === undefined ? `the approval of ${neededVotes(require, orgs, 'names')}` : teamRuleText(team);
}

/** One sentence for all policies that need the same votes. */
export function ruleSentences(specs: readonly PolicySpec[], orgs: readonly Voting[]): readonly string[] {
  const byRule = Map.groupBy(withoutServing(specs), ({ mode, require }) =>
    mode === 'warn'
      ? 'passes without votes, and gets a warning'
      : `needs ${votesNeeded(require, orgs)}${require.reason === undefined ? '' : `, and ${reasonText([require.reason])}`}${passkeysClause(require)}`,
  );
  return [...byRule].map(([rule, some]) => `a change in ${placesText(some)} ${rule}`);
}

/** Users and groups that make some governed changes without votes. */
export const exemptIn = ({ exclude }: PolicySpec): readonly string[] =>
  distinct([
    ...exemptUsersIn(exclude).map(shortUser),
    ...exclude.flatMap(({ groups = [] }) => groups.map((group) => `group ${group}`)),
  ]);
