import type { Proposal, Requirement } from '../modules/proposals/types.ts';
import type { ApproverGroup } from '../types/chain.ts';
import { isApproverExcluded, type Person } from './author.ts';
import { idOf, membersNamed, membersOfGroup, namesIn, personOf } from './teams/roster.ts';
import { fillSeats } from './teams/seats.ts';

/** So many members of an owning team reject a proposal. Otherwise a team of ten would need nine to say no. */
const TEAM_REJECTIONS = 2;

/** The status of one entry of `approvers`. It is met when `approvedBy` has `count` people. */
export interface GroupTally extends ApproverGroup {
  /** Nobody is listed in two groups of a requirement. */
  readonly approvedBy: readonly Person[];
  /** Its people who are not excluded and have not voted; empty once it is met. */
  readonly waitingFor: readonly Person[];
}

export interface ApproversTally {
  readonly groups: readonly GroupTally[];
  /** Everybody whose approval would fill one more seat, also by freeing a colleague who is in two groups. */
  readonly awaited: readonly Person[];
  /** The seats that would be filled if everybody who has not voted approved. */
  readonly fillable: number;
  readonly met: boolean;
  readonly impossible: boolean;
}

/** Counts the named approvers of a requirement. One that names nobody is met. */
export function countApprovers(
  proposal: Pick<Proposal, 'requester' | 'claims' | 'electors' | 'votes' | 'roster'>,
  requirement: Pick<Requirement, 'approvers' | 'excludeAuthor' | 'recused' | 'team'>,
): ApproversTally {
  const groups = (requirement.approvers ?? []).map((group) => {
    const people = new Set(membersOfGroup(proposal.roster, group));
    return { group, people, count: group.count, admits: (id: string) => people.has(id) };
  });
  const eligible = [...new Set(groups.flatMap(({ people }) => [...people]))]
    .filter((id) => !isApproverExcluded(proposal, requirement, personOf(id)))
    .sort();
  const choices = new Map(proposal.votes.flatMap((vote) => (vote.frozen ? [] : [[idOf(vote), vote.choice]])));
  const approving = eligible.filter((id) => choices.get(id) === 'approve');
  const undecided = eligible.filter((id) => !choices.has(id));
  // The undecided are seated too, so that somebody of two groups is shown in the one that nobody else can fill.
  const holders = fillSeats(groups, [...approving, ...undecided]);
  const seated = holders.flat().filter((id) => choices.has(id));
  const seats = seatsOf(requirement.approvers);
  const owners = requirement.team === undefined ? [] : membersNamed(proposal.roster, requirement.team);
  const isTurnedDown = owners.filter((id) => choices.get(id) === 'reject').length >= TEAM_REJECTIONS;
  return {
    groups: groups.map(({ group, admits }, i) => {
      const approvedBy = approving.filter((id) => holders[i]?.includes(id));
      const waitingFor = approvedBy.length < group.count ? undecided.filter(admits) : [];
      return { ...group, approvedBy: approvedBy.map(personOf), waitingFor: waitingFor.map(personOf) };
    }),
    awaited: undecided.filter((id) => fillSeats(groups, [...seated, id]).flat().length > seated.length).map(personOf),
    fillable: holders.flat().length,
    met: seated.length === seats,
    impossible: holders.flat().length < seats || isTurnedDown,
  };
}

/** A requirement that has too few approvers besides the authors, however they vote. */
export const understaffedRequirement = (proposal: Proposal): Requirement | undefined =>
  proposal.requirements.find((one) => countApprovers({ ...proposal, votes: [] }, one).impossible);

/** How many different people these groups need. */
export const seatsOf = (groups: readonly ApproverGroup[] = []): number =>
  groups.reduce((sum, { count }) => sum + count, 0);

/** One ballot can count for a group and for its organisation. */
export const fewestApprovals = ({ approvals, approvers }: Pick<Requirement, 'approvals' | 'approvers'>): number =>
  Math.max(approvals, seatsOf(approvers));

/** Whether all approvals that meet `asked` also meet `required`, whoever is in the teams. */
export function impliesApprovers(
  asked: readonly ApproverGroup[] = [],
  required: readonly ApproverGroup[] = [],
): boolean {
  const groups = required.map((group) => ({
    count: group.count,
    admits: (other: ApproverGroup) => namesIn(other).every((name) => namesIn(group).includes(name)),
  }));
  const seats = asked.flatMap((group) => Array.from({ length: group.count }, () => group));
  return fillSeats(groups, seats).flat().length === seatsOf(required);
}

/** `team database or acme/carol` */
export const groupName = ({ teams, members, author }: ApproverGroup): string =>
  [...teams.map((team) => `team ${team}`), ...members, ...(author ? ['the author'] : [])].join(' or ');

/** The team, if every seat is for its members or the author. */
export function soleTeamOf(groups: readonly ApproverGroup[] = []): string | undefined {
  const team = groups[0]?.teams[0];
  const isAlone = groups.every(({ teams, members }) => teams.length === 1 && teams[0] === team && members.length === 0);
  return isAlone ? team : undefined;
}

/** `1 of team database and 2 of team security`, or `two members of team pay, or one and the author` */
export function approversText(groups: readonly ApproverGroup[]): string {
  const [team, seats] = [soleTeamOf(groups), seatsOf(groups)];
  if (team !== undefined && seats === 2 && groups.some(({ author }) => author))
    return `two members of team ${team}, or one and the author`;
  return groups.map((group) => `${group.count} of ${groupName(group)}`).join(' and ');
}
