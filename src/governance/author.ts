import type { OrgId } from '../types/brand.ts';
import type { Proposal, Requirement, Threshold, Vote } from '../modules/proposals/types.ts';
import { COMMITTEE, idOf, membersNamed, membersOfGroup } from './teams/roster.ts';
import { lacksReason, type Reasoned } from './reasons/required.ts';

type Authored = Pick<Proposal, 'requester' | 'claims' | 'electors' | 'origin' | 'thresholds' | 'roster'>;
export type Person = Pick<Vote, 'org' | 'member'>;

export const isSamePerson = (a: Proposal['requester'] | Person, b: Person): boolean =>
  a.org === b.org && a.member === b.member;

/** A member whose signatures count no more. With `passkey`, that holds only for the approvals of the passkey: without its rejection, an older approval might count again. */
export type Gone = Pick<Vote, 'org' | 'member' | 'passkey'>;

export const isAmongGone = (gone: readonly Gone[], signer: Gone & Partial<Pick<Vote, 'choice'>>): boolean =>
  gone.some(
    (one) => isSamePerson(one, signer) && (!one.passkey || (signer.passkey === true && signer.choice !== 'reject')),
  );

/**
 * The organisations of a proposal's authors: the requester's by its user mapping (a service account's is its owner), and
 * those of all claimants. The requester is stated only by the cluster, whose administrator can use any name.
 */
export function authorOrgs(proposal: Pick<Proposal, 'requester' | 'claims'>): ReadonlySet<OrgId> {
  const orgs = new Set<OrgId>(proposal.claims.map((claim) => claim.org));
  if (proposal.requester.org !== null) orgs.add(proposal.requester.org);
  return orgs;
}

/** The authors who have signed the proposal or a claim, with a key that still counts. */
export function signedAuthors({ claims }: Pick<Proposal, 'claims'>): readonly Person[] {
  return claims.filter(({ frozen }) => frozen !== true);
}

/** Those of them whose signature is also their consent. That of a `proposer` is not. */
export function consentingAuthors({ claims }: Pick<Proposal, 'claims'>): readonly Person[] {
  return signedAuthors({ claims: claims.filter(({ nonVoting }) => nonVoting !== true) });
}

/** True while nobody answers for the requester: neither a user mapping nor a claim. */
export function isUnclaimed(proposal: Pick<Proposal, 'requester' | 'claims'>): boolean {
  return proposal.requester.org === null && signedAuthors(proposal).length === 0;
}

/** True while the proposal cannot be approved before a member claims it. A claim also gives the reason that a policy requires. */
export function awaitsClaim(proposal: Authored & Reasoned): boolean {
  if (lacksReason(proposal)) return true;
  const isUnsigned = signedAuthors(proposal).length === 0;
  return proposal.requirements.some((requirement) => {
    if (isUnsigned && requirement.signedAuthor === true) return true;
    if (needsAuthor(proposal, requirement) && !hasSignatureForRequester(proposal, requirement)) return true;
    const exclusion = requirement.approvers ? requirement.excludeAuthor : exclusionOf(proposal, requirement);
    return exclusion !== 'none' && isUnclaimed(proposal);
  });
}

/**
 * Whom the requirement really excludes. A sole elector is never left out, because nobody else could decide, and neither
 * is its only voter. Before app version 7 a sole elector excludes nobody.
 */
export function exclusionOf(proposal: Authored, requirement: Requirement): Requirement['excludeAuthor'] {
  const excludeAuthor = requirement.approvers ? approverExclusionOf(proposal, requirement) : requirement.excludeAuthor;
  if (proposal.electors.length > 1) return excludeAuthor;
  return excludeAuthor === 'person' && (soleElector(proposal, requirement)?.voters ?? 1) > 1 ? 'person' : 'none';
}

/**
 * A sole elector that needs all its members could never do without the excluded author. So there the author's signature
 * is one of the k, and all others vote.
 */
function needsAuthor(proposal: Authored, requirement: Requirement): boolean {
  if (requirement.approvals === 0) return false;
  const sole = soleElector(proposal, requirement);
  const isPersonal = sole !== undefined && exclusionOf(proposal, requirement) === 'person';
  return isPersonal && sole.voters <= sole.votesRequired && proposal.requester.member !== null;
}

/** A `proposer` can sign only for itself: it is none of the k. */
function hasSignatureForRequester(proposal: Authored, requirement: Requirement): boolean {
  const isOwn = (author: Person): boolean => isSamePerson(proposal.requester, author);
  return votingAuthors(proposal, requirement).length > 0 || signedAuthors(proposal).some(isOwn);
}

/** How many equal ballots of members who are not excluded make the vote of an organisation that needs k; see `needsAuthor`. */
export function ballotsNeeded(proposal: Authored, requirement: Requirement, k: number): number {
  const sole = soleElector(proposal, requirement);
  if (sole === undefined || exclusionOf(proposal, requirement) !== 'person') return k;
  return Math.max(1, Math.min(k, sole.voters - votingAuthors(proposal, requirement).length));
}

/** Anybody can claim a proposal, so a claim from outside the committee must not stand in for one of its ballots. */
const votingAuthors = (proposal: Authored, requirement: Requirement): readonly Person[] =>
  consentingAuthors(proposal).filter((author) => speaksForOrg(proposal, requirement, author));

function soleElector({ electors, thresholds, roster }: Authored, { committee }: Requirement): Threshold | undefined {
  const sole = electors.length === 1 ? thresholds?.[0] : undefined;
  return sole && committee ? { ...sole, voters: membersNamed(roster, COMMITTEE).length } : sole;
}

/** Whether this voter is among those who cast the vote of their organisation. */
export const speaksForOrg = (
  { roster }: Pick<Proposal, 'roster'>,
  { committee }: Requirement,
  person: Person,
): boolean => committee !== true || membersNamed(roster, COMMITTEE).includes(idOf(person));

/**
 * Opened by a refusal and claimed by nobody. It gives way to a person's own proposal, and is the first to go where a
 * cap is reached.
 */
export function isUnclaimedAutomatic(proposal: Pick<Proposal, 'claims' | 'origin'>): boolean {
  return proposal.origin === 'refusal' && proposal.claims.length === 0;
}

/** True if somebody has approved who is independent of the requester: another organisation or, where there is none, another member. */
export function isSupported({ votes, requester, electors }: Proposal): boolean {
  const isOther = (vote: Vote): boolean =>
    electors.length > 1 ? vote.org !== requester.org : !isSamePerson(requester, vote);
  return votes.some((vote) => vote.choice === 'approve' && vote.frozen !== true && isOther(vote));
}

/** Whether the requirement leaves this organisation out of its approvals. One that asks only for named approvers leaves out all. */
export function isOrgExcluded(proposal: Authored, requirement: Requirement, org: OrgId): boolean {
  if (requirement.approvals === 0 || requirement.excludedOrgs?.includes(org) === true) return true;
  return exclusionOf(proposal, requirement) === 'org' && authorOrgs(proposal).has(org);
}

export const isRecused = ({ requirements }: Pick<Proposal, 'requirements'>, person: Person): boolean =>
  requirements.some(({ recused }) => recused?.includes(idOf(person)));

/** Whether the requirement leaves this member's ballot out of its approvals. */
export function isBallotExcluded(proposal: Authored, requirement: Requirement, vote: Person): boolean {
  if (isOrgExcluded(proposal, requirement, vote.org) || isRecused({ requirements: [requirement] }, vote)) return true;
  if (!speaksForOrg(proposal, requirement, vote)) return true;
  return exclusionOf(proposal, requirement) === 'person' && isAuthor(proposal, vote);
}

/** Unlike `exclusionOf`, this never lets an author approve: with a sole elector, `org` excludes the person. */
export function approverExclusionOf(
  { electors }: Pick<Proposal, 'electors'>,
  { excludeAuthor }: Pick<Requirement, 'excludeAuthor'>,
): Requirement['excludeAuthor'] {
  return excludeAuthor === 'org' && electors.length === 1 ? 'person' : excludeAuthor;
}

export function isApproverExcluded(
  proposal: Pick<Proposal, 'requester' | 'claims' | 'electors'>,
  requirement: Pick<Requirement, 'excludeAuthor' | 'recused'>,
  person: Person,
): boolean {
  if (requirement.recused?.includes(idOf(person))) return true;
  const exclusion = approverExclusionOf(proposal, requirement);
  if (exclusion === 'org') return authorOrgs(proposal).has(person.org);
  return exclusion === 'person' && isAuthor(proposal, person);
}

/** Whether the requirement names this member, directly or by a team, and does not exclude it. */
export function isApprover(proposal: Authored, requirement: Requirement, person: Person): boolean {
  const isNamed = requirement.approvers?.some((group) => membersOfGroup(proposal.roster, group).includes(idOf(person)));
  return isNamed === true && !isApproverExcluded(proposal, requirement, person);
}

/** Whether an approval of this member counts for the requirement, in person or for its organisation. */
export const countsAsApproval = (proposal: Authored, requirement: Requirement, person: Person): boolean =>
  isApprover(proposal, requirement, person) || !isBallotExcluded(proposal, requirement, person);

/**
 * Whether a proposal is counted by the rules of app version 7 or later (`signedAuthors`): only signatures are consent.
 * Ask this, not the version of the chain: a proposal that was no longer open at the upgrade keeps the earlier rules.
 */
export const countsOnlySignatures = ({ thresholds }: Pick<Proposal, 'thresholds'>): boolean => thresholds !== undefined;

/** Whether a ballot of this member can matter. From app version 7 on, no authorship takes away the consent of a required organisation, or a veto. */
export function mayVote(proposal: Authored & Pick<Proposal, 'requirements'>, person: Person): boolean {
  if (isRecused(proposal, person)) return false;
  const isNamed = (one: Requirement): boolean =>
    countsOnlySignatures(proposal) &&
    [...one.requiredOrgs, ...one.veto].includes(person.org) &&
    speaksForOrg(proposal, one, person);
  return proposal.requirements.some((one) => isNamed(one) || countsAsApproval(proposal, one, person));
}

function isAuthor({ requester, claims }: Pick<Proposal, 'requester' | 'claims'>, person: Person): boolean {
  return isSamePerson(requester, person) || claims.some((claim) => isSamePerson(claim, person));
}
