import { faultyMax } from '../math/quorum.ts';
import type { OrgId } from '../types/brand.ts';
import type { Member, Organisation } from '../types/chain.ts';
import type { Threshold, Vote } from '../modules/proposals/types.ts';
import { hasOnlyPasskey } from './members/passkeys.ts';

type Person = Pick<Vote, 'org' | 'member'>;

/** Members whose ballots count on every proposal. Nothing may depend on those who have only a passkey, so they are left out. */
export function voters(org: Organisation): readonly Member[] {
  return org.members.filter((member) => member.roles.includes('member') && !hasOnlyPasskey(member));
}

/** The voters who vote on the configuration. */
export function committeeOf(org: Organisation): readonly Member[] {
  return voters(org).filter(({ name }) => org.committee?.includes(name) ?? true);
}

export const isInCommittee = (orgs: readonly Organisation[], { org, member }: Person): boolean =>
  orgs.some((one) => one.name === org && committeeOf(one).some(({ name }) => name === member));

/** False on a chain on which every voter still votes on the configuration. */
export const hasCommittee = (orgs: readonly Organisation[]): boolean =>
  orgs.some(({ committee }) => committee !== undefined);

/** The organisation as a vote of the committee sees it. */
export const committeeOnly = (org: Organisation): Organisation => ({ ...org, members: committeeOf(org) });

/** The organisations with only the members who cast their votes for this requirement. */
export const electorateOf = (
  orgs: readonly Organisation[],
  requirement: { readonly committee?: true } | undefined,
): readonly Organisation[] => (requirement?.committee ? orgs.map(committeeOnly) : orgs);

export const isProposer = ({ roles }: Member): boolean => roles.includes('proposer');

/** False if the organisation's own k-of-m rule can never be met. */
export function canVote(org: Organisation): boolean {
  return voters(org).length >= org.votesRequired;
}

/** False while so many of its keys are frozen that it cannot vote on the configuration. It stays an elector. */
export function canVoteNow(org: Organisation): boolean {
  return committeeOf(org).filter(({ frozen }) => frozen !== true).length >= org.votesRequired;
}

/** How many of n organisations must always be able to vote, to replace the frozen keys of the others: f + 1, and never one alone. */
export function votingOrgsMin(n: number): number {
  return Math.max(faultyMax(n) + 1, Math.min(2, n));
}

/** Organisations that vote on a proposal that opens now, by name. */
export function electorsOf(orgs: readonly Organisation[]): readonly OrgId[] {
  return orgs
    .filter(canVote)
    .map((org) => org.name)
    .sort();
}

/** The rules of these electors; none for one that has left. */
export function thresholdsOf(orgs: readonly Organisation[], electors: readonly OrgId[]): readonly Threshold[] {
  return orgs
    .filter(({ name }) => electors.includes(name))
    .map((org) => ({ org: org.name, votesRequired: org.votesRequired, voters: voters(org).length }));
}

export function frozenVoters(orgs: readonly Organisation[]): readonly Person[] {
  return orgs.flatMap((org) =>
    voters(org).flatMap(({ name, frozen }) => (frozen === true ? [{ org: org.name, member: name }] : [])),
  );
}

/** The voters and proposers whom a vote has removed, or whose key or right to sign it has taken. */
export function formerSigners(before: readonly Organisation[], after: readonly Organisation[]): readonly Person[] {
  return before.flatMap(({ name: org, members }) => {
    const left = after.find(({ name }) => name === org)?.members ?? [];
    const hasLost = (member: Member): boolean => {
      const now = left.find(({ name, key }) => name === member.name && key === member.key);
      if (now?.roles.includes('member') === true) return false;
      return member.roles.includes('member') || (isProposer(member) && (now === undefined || !isProposer(now)));
    };
    return members.filter(hasLost).map(({ name }) => ({ org, member: name }));
  });
}
