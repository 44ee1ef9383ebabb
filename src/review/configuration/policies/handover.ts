/** What a new version of a policy hands to somebody else: its namespaces to a team, and what is outside them to the policy `cluster-wide`. */
import { allOf } from '../../../codec/english.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import { ownedNamespaces } from '../../../governance/teams/owners.ts';
import { missingIn, when } from '../change-review.ts';
import { CLUSTER_WIDE, isForMutators, MUTATORS_TEXT } from './cluster-wide.ts';
import { selectorText, uncovered } from './policy-weakenings.ts';
import { teamOfRule, type Electorate } from './required-votes.ts';

interface Handover {
  /** The old version, without the differences that the remarks explain. The usual comparison finds the others. */
  readonly before: PolicySpec | undefined;
  readonly weakenings: readonly string[];
  readonly notes: readonly string[];
}

const TEAM_PEOPLE = 2;

/** `others`: the other policies after the vote. */
export function handover(
  before: PolicySpec | undefined,
  after: PolicySpec,
  others: ReadonlyMap<string, PolicySpec>,
  orgs: Electorate,
): Handover {
  const kept = before && withoutMoved(before, after, others);
  const moved = missingIn(kept?.match ?? [], before?.match ?? []);
  const isNewOwner = before?.owner !== after.owner;
  const swapsRule = before !== undefined && isNewOwner && isUsual(before) && isUsual(after);
  const places = allOf(ownedNamespaces(after));
  return {
    before: kept && { ...kept, ...(swapsRule && { require: withExtrasOf(kept, after.require) }) },
    weakenings: swapsRule && before.mode !== 'warn' ? fewerVotes(before, after, orgs) : [],
    notes: [
      ...when(
        places !== '' && (isNewOwner || before?.mode === 'warn'),
        `team ${after.owner} owns ${places}: it decides on changes, access, brakes and the exemptions of its own controllers there, has its own break-glass, and ratifies its incidents. Other teams cannot read new contents`,
      ),
      ...when(
        isNewOwner && before !== undefined && before.mode !== 'warn',
        'what was approved and applied stays accepted, so drift is corrected as before; open proposals and unused approvals under this policy end',
      ),
      ...moved.map(
        (entry) =>
          `policy ${CLUSTER_WIDE} takes over: ${isForMutators(entry) ? MUTATORS_TEXT : selectorText(entry)}; a change of these that is not applied yet must be proposed again`,
      ),
    ],
  };
}

const holdsWhere = (other: PolicySpec, { mode, clusters }: PolicySpec): boolean =>
  (other.mode !== 'warn' || mode === 'warn') && clusters.every((cluster) => matchesAnyGlob(other.clusters, cluster));

/** `before`, without the entries of `match` that `after` leaves to the policy `cluster-wide`. */
function withoutMoved(before: PolicySpec, after: PolicySpec, others: ReadonlyMap<string, PolicySpec>): PolicySpec {
  const heir = others.get(CLUSTER_WIDE);
  if (heir === undefined || heir.when !== undefined || !holdsWhere(heir, after)) return before;
  const lost = uncovered(before.match, after.match);
  const moved = missingIn(uncovered(lost, heir.match), lost);
  return { ...before, match: missingIn(moved, before.match) };
}

/** Whether it needs the team's rule, or the votes of any members. */
const isUsual = ({ owner, require }: PolicySpec): boolean =>
  owner === undefined
    ? require.approvers === undefined && require.committee !== true && require.veto.length === 0
    : teamOfRule(require) === owner;

/** The votes of `rule`, with the policy's own required reason and passkeys. */
export function withExtrasOf({ require }: PolicySpec, rule: PolicySpec['require']): PolicySpec['require'] {
  const { reason, passkeys } = require;
  const { reason: _reason, passkeys: _passkeys, ...votes } = rule;
  return { ...votes, ...(reason !== undefined && { reason }), ...(passkeys !== undefined && { passkeys }) };
}

/** A team is no weaker than any two members. It is weaker than three of them, or than two companies. */
function fewerVotes(before: PolicySpec, after: PolicySpec, orgs: Electorate): readonly string[] {
  const [had, has] = [peopleOf(before, orgs), peopleOf(after, orgs)];
  return [
    ...when(has < had, `a change needs ${has === 1 ? 'one person' : `${has} people`} instead of ${had}`),
    ...when(
      orgs.length > 1 && before.owner === undefined,
      `team ${after.owner} decides alone, whichever organisations its members belong to`,
    ),
  ];
}

function peopleOf({ owner, require }: PolicySpec, orgs: Electorate): number {
  if (owner !== undefined) return TEAM_PEOPLE;
  const ballots = orgs.map(({ votesRequired }) => votesRequired).toSorted((a, b) => a - b);
  const isAuthorExtra = require.excludeAuthor === 'person' || (require.excludeAuthor === 'org' && orgs.length > 1);
  return ballots.slice(0, require.approvals).reduce((sum, count) => sum + count, Number(isAuthorExtra));
}
