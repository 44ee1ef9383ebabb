import type { Proposal, Requirement } from '../../modules/proposals/types.ts';
import type { OrgId } from '../../types/brand.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import type { Progress, VoterGroup } from '../../types/progress.ts';
import { groupName, soleTeamOf } from '../approvers.ts';
import {
  ballotsNeeded,
  consentingAuthors,
  isBallotExcluded,
  isSamePerson,
  mayVote,
  speaksForOrg,
  type Person,
} from '../author.ts';
import { voters } from '../electors.ts';
import { frozenVotersHeard } from '../members/frozen-voters.ts';
import { isLeaver } from '../members/leavers.ts';
import { hasOnlyPasskey, passkeyApprovals, passkeyCap, passkeyOfMember } from '../members/passkeys.ts';
import { idOf, membersNamed, personOf, terminalsOnly, voterIds } from '../teams/roster.ts';
import { countRequirement, type TallyInput } from '../tally.ts';

/** Without `config`, it is a proposal of changes. */
type Counted = TallyInput & Partial<Pick<Proposal, 'config'>>;

/** How many more approvals may come from passkeys. */
export function passkeysLeft({ config = [], requirements, votes }: Counted): number {
  return passkeyCap({ config, requirements }) - passkeyApprovals(votes).length;
}

/** Nobody waits for a member without a terminal whose approval would be refused. */
const canApprove = (proposal: Counted, org: Organisation, member: Member): boolean =>
  hasOnlyPasskey(member)
    ? passkeysLeft(proposal) > 0 && passkeyOfMember(org, member) !== undefined
    : member.frozen !== true;

export function progressOf(
  proposal: Counted,
  requirement: Requirement,
  organisation: (name: OrgId) => Organisation | undefined,
): Progress {
  const kOf = (org: OrgId): number =>
    (proposal.thresholds?.find((one) => one.org === org) ?? organisation(org))?.votesRequired ?? 1;
  const count = countRequirement(proposal, requirement, kOf);
  const isMet = count.approvedBy.length >= requirement.approvals;
  const counts = (person: Person): boolean => !isBallotExcluded(proposal, requirement, person);
  const orgs = count.eligible.flatMap((name): VoterGroup[] => {
    const needed = ballotsNeeded(proposal, requirement, kOf(name));
    const approved = approving(proposal, name).filter(counts);
    if (count.approvedBy.includes(name)) return [{ name, needed, approved, awaited: [] }];
    if (isMet || !count.undecided.includes(name))
      return approved.length > 0 && approved.length < needed ? [{ name, needed, approved, awaited: [] }] : [];
    return [{ name, needed, approved, awaited: withoutBallot(proposal, organisation(name)).filter(counts) }];
  });
  const sole = proposal.electors.length === 1 && requirement.approvals === 1 ? proposal.electors[0] : undefined;
  const needed = sole === undefined ? requirement.approvals : ballotsNeeded(proposal, requirement, kOf(sole));
  const given = sole === undefined ? count.approvedBy.length : (orgs[0]?.approved.length ?? 0);
  // The approvals of the only organisation are also its consent.
  const required = count.missingOrgs
    .filter((org) => org !== sole || isMet)
    .map((org) => consentOf(proposal, requirement, org, kOf(org), organisation(org)));
  const canSign = ({ org, member }: Person): boolean => {
    const own = organisation(org);
    return own?.members.some((one) => one.name === member && canApprove(proposal, own, one)) === true;
  };
  const approvers = count.approvers.awaited.filter(canSign);
  const seats = count.approvers.groups.map((group) => ({
    name: group.teams.length === 0 ? '' : groupName(group),
    needed: group.count,
    approved: group.approvedBy,
    awaited: group.waitingFor.filter(canSign),
  }));
  const team = soleTeamOf(requirement.approvers);
  const named = team !== undefined && team === requirement.team ? [teamGroup(proposal, team, seats, approvers)] : seats;
  const everybody = voterIds(proposal.electors.flatMap((name) => organisation(name) ?? []).map(terminalsOnly));
  const isOfCommittee = everybody.some((id) => !speaksForOrg(proposal, requirement, personOf(id)));
  const emptySeats = named.reduce((sum, group) => sum + group.needed - group.approved.length, 0);
  return {
    policy: requirement.policy,
    needed,
    given,
    missing: Math.max(needed - given, required.length, emptySeats),
    ...(isOfCommittee && { committee: true }),
    orgs,
    groups: [...named, ...required],
    awaited: awaitedPeople([...orgs, ...required, { awaited: approvers }]),
  };
}

/** The seats of a team's own policy as one group, because nobody needs to know which of them a person takes. */
function teamGroup(
  { roster }: TallyInput,
  team: string,
  seats: readonly VoterGroup[],
  awaited: readonly Person[],
): VoterGroup {
  const author = awaited.find((person) => !membersNamed(roster, team).includes(idOf(person)));
  return {
    name: `team ${team}`,
    needed: seats.reduce((sum, { needed }) => sum + needed, 0),
    approved: seats.flatMap(({ approved }) => approved),
    awaited,
    team,
    ...(author && { author }),
  };
}

export type Total = Pick<Progress, 'given' | 'needed'>;

/** The count in two numbers. A policy that asks only for named approvers counts these. */
export function totalOf({ given, needed, groups }: Progress): Total {
  if (needed > 0) return { given, needed };
  return {
    given: groups.reduce((sum, group) => sum + group.approved.length, 0),
    needed: groups.reduce((sum, group) => sum + group.needed, 0),
  };
}

/** Fields that scripts read keep counting organisations, also where there is only one (P9). */
export function totalForPrograms(count: {
  readonly approvals: number;
  readonly approvedBy: number;
  readonly progress: Progress;
}): Total {
  return count.approvals > 0 ? { given: count.approvedBy, needed: count.approvals } : totalOf(count.progress);
}

/** Everybody whom one of the parts awaits. */
export function awaitedPeople(parts: readonly Pick<Progress, 'awaited'>[]): readonly Person[] {
  const all = parts.flatMap(({ awaited }) => awaited);
  return [...new Map(all.map((person) => [idOf(person), person])).values()];
}

/** For a required organisation, the signature of an author counts as an approval. */
function consentOf(
  proposal: TallyInput,
  requirement: Requirement,
  name: OrgId,
  needed: number,
  org: Organisation | undefined,
): VoterGroup {
  const speaks = (person: Person): boolean => speaksForOrg(proposal, requirement, person);
  const silent = withoutBallot(proposal, org).filter((person) => speaks(person) && mayVote(proposal, person));
  const authors = silent.filter((person) => consentingAuthors(proposal).some((one) => isSamePerson(one, person)));
  return {
    name: `required ${name}`,
    needed,
    approved: [...authors, ...approving(proposal, name).filter(speaks)],
    awaited: silent.filter((person) => !authors.includes(person)),
  };
}

function approving({ votes }: TallyInput, org: OrgId): readonly Person[] {
  return votes
    .filter((vote) => vote.org === org && vote.choice === 'approve' && vote.frozen !== true)
    .map(({ member }) => ({ org, member }));
}

function withoutBallot(proposal: TallyInput, org: Organisation | undefined): readonly Person[] {
  if (org === undefined) return [];
  const voted = new Set(
    proposal.votes.flatMap((vote) => (vote.org === org.name && vote.frozen !== true ? [vote.member] : [])),
  );
  // Those whom the directory froze may approve too, but they have probably left, so nobody waits for them.
  const heard = frozenVotersHeard(org, proposal).filter(({ name }) => !isLeaver(org, name));
  return [...voters(org), ...org.members.filter(hasOnlyPasskey)]
    .filter((member) => canApprove(proposal, org, member) && !voted.has(member.name))
    .concat(heard)
    .map(({ name }) => name)
    .sort()
    .map((member) => ({ org: org.name, member }));
}
