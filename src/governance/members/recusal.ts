/** Votes in which a member is a party: on his membership, or on what he did without votes. From app version 9 on. */
import type { Proposal, Requirement, Threshold } from '../../modules/proposals/types.ts';
import type { OrgId } from '../../types/brand.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import type { Person } from '../author.ts';
import { committeeOnly, electorateOf, thresholdsOf, voters } from '../electors.ts';
import { idOf, personOf } from '../teams/roster.ts';

type Terms = Pick<Proposal, 'requirements'>;

/** However few colleagues a member has, one of them alone must not decide about him. */
const BALLOTS_ABOUT_MEMBER_MIN = 2;

/** The member whom the proposal removes, demotes or gives another key. */
export function subjectOf({ requirements }: Terms): Person | undefined {
  const about = requirements[0]?.about;
  return about === undefined ? undefined : personOf(about);
}

export const votersBesides = (org: Organisation, ids: readonly string[]): readonly Member[] =>
  voters(org).filter(({ name }) => !ids.includes(idOf({ org: org.name, member: name })));

/** Those who decide about a member. */
export const committeeBesides = (org: Organisation, subject: Person): readonly Member[] =>
  votersBesides(committeeOnly(org), [idOf(subject)]);

/** An organisation that needs all its members does without the one whom the vote is about. */
export const ballotsAbout = (org: Organisation, subject: Person): number =>
  Math.min(org.votesRequired, Math.max(BALLOTS_ABOUT_MEMBER_MIN, committeeBesides(org, subject).length));

/**
 * What the requirement of a ratification says about those who may have acted. Suspects have no ballot if the others are enough. Otherwise all vote,
 * and one more must approve than usual: so the usual number approve besides the one who acted, whoever that is.
 */
export function partyTerms(
  orgs: readonly Organisation[],
  suspects: readonly string[],
): Pick<Requirement, 'recused' | 'suspected'> {
  const [recused, suspected] = [[] as string[], [] as string[]];
  for (const org of orgs) {
    const own = voters(org)
      .map(({ name }) => idOf({ org: org.name, member: name }))
      .filter((id) => suspects.includes(id));
    (votersBesides(org, own).length >= org.votesRequired ? recused : suspected).push(...own);
  }
  return { ...(recused.length > 0 && { recused }), ...(suspected.length > 0 && { suspected }) };
}

/** The rule of each elector in this vote. */
export function thresholdsFor(
  orgs: readonly Organisation[],
  proposal: Terms & Pick<Proposal, 'electors' | 'config'>,
): readonly Threshold[] {
  const subject = subjectOf(proposal);
  const { recused = [], suspected = [] } = proposal.requirements[0] ?? {};
  const needed = (org: Organisation): number => {
    if (subject !== undefined) return ballotsAbout(org, subject);
    if (suspected.some((id) => personOf(id).org === org.name))
      return Math.min(org.votesRequired + 1, voters(org).length);
    // Such a proposal has no other change, so one colleague alone can pass nothing else.
    if (recused.length === 0 || proposal.config[0]?.type !== 'breakglass-ratify') return org.votesRequired;
    return Math.min(org.votesRequired, Math.max(1, votersBesides(org, recused).length));
  };
  const voting = electorateOf(orgs, proposal.requirements[0]);
  return thresholdsOf(
    orgs.map((org, i) => ({ ...org, votesRequired: needed(voting[i] ?? org) })),
    proposal.electors,
  );
}

/** The members whose keys are frozen on the word of this one alone. */
export function frozenBy(org: Organisation, freezer: Person): readonly Member[] {
  const freezes = org.name === freezer.org ? (org.freezes ?? []) : [];
  return org.members.filter(({ name }) => freezes.some(({ member, by }) => member === name && by === freezer.member));
}

/** Whether the freezes of this member count for nothing in the vote. They do count where one ballot decides, or a thief could outvote his own freeze. */
export function ignoresFreezesOf(proposal: Terms & Pick<Proposal, 'thresholds'>, freezer: Person): boolean {
  const [requirement] = proposal.requirements;
  if (requirement?.about !== idOf(freezer)) return false;
  const own = proposal.thresholds?.find(({ org }) => org === freezer.org);
  return requirement.approvals > 1 || (own?.votesRequired ?? 1) > 1;
}

/** Whether the keys that only the directory has frozen count in this vote: as above, if it is about any member of their organisation. */
export function hearsLeavers(proposal: Terms & Pick<Proposal, 'thresholds'>, org: OrgId): boolean {
  const subject = subjectOf(proposal);
  return subject?.org === org && ignoresFreezesOf(proposal, subject);
}

/** Whether the colleagues of this member can decide about him without his ballot. */
export function canDecideWithout(org: Organisation, subject: Person): boolean {
  const heard = frozenBy(org, subject);
  const able = committeeBesides(org, subject).filter((one) => one.frozen !== true || heard.includes(one));
  return able.length >= ballotsAbout(org, subject);
}
