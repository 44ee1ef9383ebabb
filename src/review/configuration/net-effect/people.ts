/** What a vote lets people do that they could not do before. A new colleague is no weakening, unless they may act alone. */
import { allOf, counted } from '../../../codec/english.ts';
import { canVote, committeeOf, voters } from '../../../governance/electors.ts';
import { isPage } from '../../../governance/members/passkeys.ts';
import { idOf } from '../../../governance/teams/roster.ts';
import type { Member, MemberRole, UserBinding } from '../../../types/chain.ts';
import { isPasskey } from '../../../types/passkey.ts';
import { missingIn, when, withRemarks, type PartialReview } from '../change-review.ts';
import { recoveryUserWeakening } from '../clusters/recovery-users.ts';
import { COMMITTEE_POWERS } from '../committee/review-committee.ts';
import { POWERS } from '../committee/review-member.ts';
import { pageWeakenings } from '../committee/review-passkeys.ts';
import { policiesNaming } from '../committee/staff.ts';
import { memberIdOf, type StepOf, type Vote } from './vote.ts';

const PASSKEY_POWERS = 'reads the values of governed changes, and votes on those that allow passkeys';

/** "ann and bob join", "ann joins" */
const doing = (names: readonly string[], verb: string): string =>
  `${allOf(names)} ${verb}${names.length === 1 ? 's' : ''}`;

export function memberEffects(vote: Vote, { change, before: own, after }: StepOf<'member'>): PartialReview {
  const who = memberIdOf(change);
  if (vote.newName(who) !== who) return { notes: [`${who} stays, under the name ${vote.newName(who)}`] };
  const before = own ?? vote.renamedMembers.get(who);
  const [had, has] = [before?.roles ?? [], after?.roles ?? []];
  const isPasskeyOnly = isPasskey((after ?? before)?.key ?? '');
  const role = (name: MemberRole): string =>
    `the role ${name} (${isPasskeyOnly && name === 'member' ? PASSKEY_POWERS : POWERS[name]})`;
  // Whoever moves from a passkey to a terminal key gains all that a member can do.
  const getsTerminal = before !== undefined && isPasskey(before.key) && !isPasskeyOnly;
  const gained = missingIn(getsTerminal ? [] : had, has).map((name) => `${who} gains ${role(name)}`);
  const isNewKey = before !== undefined && after !== undefined && before.key !== after.key;
  // Removing a member and adding them again would otherwise thaw a key that may be stolen.
  const isThawed = before?.frozen === true && change.replaces === null && !isNewKey;
  const seats = seatsOf(vote, who);
  const [voted, votes] = [had, has].map((roles) => seats !== '' && roles.includes('member'));
  const given = [
    ...when(
      isNewKey,
      `whoever has the new key acts as ${who}, with the roles [${has.join(', ')}]; the old key ${before?.frozen === true ? 'is' : 'is not'} frozen`,
    ),
    ...when(isThawed, `${who} can sign again with a key that was frozen`),
    ...gained,
    ...when(votes === true && (!voted || isNewKey), `whoever has this key counts as an approver for ${seats}`),
    ...pageWeakenings(before, after),
  ];
  const lost = missingIn(has, had);
  const notes = [
    ...lost.map((name) => `${who} loses ${role(name)}`),
    ...when(voted === true && !votes, `${who} no longer counts as an approver for ${seats}`),
  ];
  const isWeakening = isThawed || (after && isPage(after)) || (before ? gained.length > 0 : has.includes('emergency'));
  // Another key adds no right, but it may be an attack on its owner. Nor must voters overlook a newcomer who reads every team's values.
  const isNotable = isNewKey || (before === undefined && has.includes('auditor'));
  const effect = isWeakening ? { weakenings: given } : isNotable ? { warnings: given } : { notes: given };
  return [...invitedEffects(vote, change), { notes }].reduce(withRemarks, effect);
}

/** An invitation also gives a place in the teams that its link names. */
function invitedEffects(vote: Vote, change: StepOf<'member'>['change']): readonly PartialReview[] {
  const teams = change.type === 'member-put' ? (change.invitation?.link.teams ?? []) : [];
  return teams.map((name) => {
    const had = vote.before.teams.find((team) => team.name === name)?.members ?? [];
    return teamEffects(vote, name, had, [...had, memberIdOf(change)]);
  });
}

/** The teams and policies that name this member. */
const seatsOf = ({ before: { teams, policies } }: Vote, id: string): string =>
  [
    ...teams.filter(({ members }) => members.includes(id)).map(({ name }) => `team ${name}`),
    ...policiesNaming(policies, id).map(({ name }) => `policy ${name}`),
  ].join(', ');

/** A place in a team weakens only the policies that name the team. */
export function teamEffects(
  vote: Vote,
  name: string,
  before: readonly string[] = [],
  has: readonly string[] = [],
): PartialReview {
  if (vote.newName(name) !== name) return { notes: [`team ${vote.newName(name)} takes its place`] };
  const had = before.map(vote.newName);
  const naming = policiesNaming(vote.before.policies, name).map((policy) => `policy ${policy.name}`);
  const [power, reach] = [
    `, and so can approve changes under ${naming.join(', ')}, even in open proposals`,
    ', which also affects open proposals and unused approvals',
  ].map((text) => (naming.length === 0 ? '' : text));
  const joined = missingIn(had, has);
  const promoted = naming.length === 0 ? [] : missingIn(vote.newcomers, joined);
  const sentence = (names: readonly string[], verb: string, effect = ''): readonly string[] =>
    when(names.length > 0, `${doing(names, verb)} team ${name}${effect}`);
  return {
    weakenings: sentence(promoted, 'join', power),
    notes: [...sentence(missingIn(promoted, joined), 'join', power), ...sentence(missingIn(has, had), 'leave', reach)],
  };
}

/** The first committee takes votes away and gives none, because every voter was in it until then. */
export function committeeEffects(vote: Vote, { change, before, after = [] }: StepOf<'committee'>): PartialReview {
  const ids = (names: readonly string[]): readonly string[] => names.map((member) => idOf({ org: change.org, member }));
  const org = vote.before.isOutdated ? undefined : vote.before.orgs.find(({ name }) => name === change.org);
  const had = ids(before ?? (org ? voters(org).map(({ name }) => name) : after)).map(vote.newName);
  const [joining, leaving] = [before ? missingIn(had, ids(after)) : [], missingIn(ids(after), had)];
  return {
    weakenings: when(joining.length > 0, `${doing(joining, 'join')} the committee, which ${COMMITTEE_POWERS}`),
    notes: [
      ...when(
        before === undefined,
        `until now, every voter was in the committee, which ${COMMITTEE_POWERS}. From now on, only ${allOf(ids(after))}`,
      ),
      ...when(leaving.length > 0, `${doing(leaving, 'leave')} the committee, which also affects open proposals`),
    ],
  };
}

const ownerOf = ({ org, member }: UserBinding): string => (member === null ? org : idOf({ org, member }));

/** Without their mapping, people could approve their own changes. That cannot help somebody who has left. */
export function mappingEffects(vote: Vote, { before, after }: StepOf<'binding'>): PartialReview {
  const [former, owner] = [before && vote.newName(ownerOf(before)), after && ownerOf(after)];
  if (former === owner) return {};
  const cluster = vote.before.clusters.find(({ name }) => name === after?.cluster);
  const isOnCall = ({ name, roles }: Member): boolean => name === after?.member && roles.includes('emergency');
  const mayRepair =
    after !== undefined &&
    cluster?.recoveryUsers?.includes(after.user) === true &&
    vote.orgsAfter.some(({ name, members }) => name === after.org && members.some(isOnCall));
  return {
    weakenings: [
      ...when(
        former !== undefined && (before?.member === null || vote.stays(former)),
        `${former} no longer counts as the author of this user's changes`,
      ),
      ...(mayRepair ? [recoveryUserWeakening(after.user)] : []),
    ],
  };
}

/**
 * The votes that a company needs are a fixed number, so a leaver does not lower them. The exception is a policy that
 * excludes the author: if too few others remain, the author's signature counts as one of the votes.
 */
export function fewerPeople({ before, orgsAfter, policiesAfter }: Vote): readonly string[] {
  const [org, other] = before.orgs.filter(canVote);
  const left = orgsAfter.find(({ name }) => name === org?.name);
  if (org === undefined || left === undefined || other !== undefined || before.isOutdated) return [];
  return [...policiesAfter].flatMap(([name, { mode, require }]) => {
    const isNew = !before.policies.some((policy) => policy.name === name);
    if (isNew || mode === 'warn' || require.approvals === 0 || require.excludeAuthor !== 'person') return [];
    const electorate = require.committee ? committeeOf : voters;
    const [had = 0, has = 0] = [org, left].map((one) => Math.min(org.votesRequired + 1, electorate(one).length));
    return when(
      has < had,
      `so few voters remain that a change under policy ${name} needs ${counted(has, 'person', 'people')} instead of ${had}`,
    );
  });
}
