/** A vote about one member, which that member cannot obstruct. From app version 9 on. */
import { canonicalText } from '../../codec/index.ts';
import { organisation, organisations } from '../../execution/active-config.ts';
import type { ChainMoment, Execution } from '../../execution/execution.ts';
import { orgKey } from '../../execution/state-keys.ts';
import { isSamePerson, type Person } from '../../governance/author.ts';
import { committeeOf } from '../../governance/electors.ts';
import { haveTooFewAnswered } from '../../governance/members/frozen-voters.ts';
import { isLeaver, withThawed } from '../../governance/members/leavers.ts';
import { canDecideWithout, frozenBy } from '../../governance/members/recusal.ts';
import { idOf } from '../../governance/teams/roster.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import type { ConfigChange, ConfigChanges } from '../../types/config-change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { readProposal } from '../proposals/proposals.ts';
import type { Proposal, Requirement } from '../proposals/types.ts';
import { losesVote } from './able-to-vote.ts';
import { isAboutRoles } from './member-keys.ts';

/** What it may take to fill a member's place. With any other change, a demotion could silence an opponent of that change. */
const ABOUT_PEOPLE: readonly ConfigChange['type'][] = [
  'member-put',
  'member-delete',
  'member-thaw',
  'binding-put',
  'binding-delete',
  'team-put',
  'committee-put',
  'votes-required-put',
];

/** The only member whom these changes remove or demote; if they demote nobody, the only one who gets another key, or whose key is thawed. */
export function subjectOfChanges(x: ChainMoment, config: readonly ConfigChange[]): Person | undefined {
  if (x.appVersion < SINCE_VERSION.recusal || !config.every(({ type }) => ABOUT_PEOPLE.includes(type)))
    return undefined;
  const [demoted, rekeyed]: [Person[], Person[]] = [[], []];
  for (const change of config) {
    if (change.type === 'member-delete') demoted.push({ org: change.org, member: change.name });
    if (change.type === 'member-thaw') rekeyed.push({ org: change.org, member: change.name });
    if (change.type === 'committee-put') demoted.push(...unseated(x, change));
    if (change.type !== 'member-put') continue;
    const { org, member } = change;
    const before = organisation(x.docs, org)?.members.find(({ name }) => name === member.name);
    if (before === undefined) continue;
    if (!isAboutRoles(x, before, change)) rekeyed.push({ org, member: member.name });
    else if (before.roles.some((role) => !member.roles.includes(role))) demoted.push({ org, member: member.name });
  }
  const [subject, ...others] = demoted.length > 0 ? demoted : rekeyed;
  // A leaver is named twice if the same proposal fills his seat in the committee.
  const isSame = (other: Person): boolean =>
    x.appVersion >= SINCE_VERSION.teams && isSamePerson(other, subject as Person);
  return others.every(isSame) ? subject : undefined;
}

/** Those who lose their seat in the committee. */
function unseated(x: ChainMoment, { org, members }: ConfigChanges['committee-put']): readonly Person[] {
  const before = organisation(x.docs, org);
  const names = before === undefined ? [] : committeeOf(before).map(({ name }) => name);
  return names.filter((name) => !members.includes(name)).map((member) => ({ org, member }));
}

/** What the requirement of these changes says about their subject. His approval counts only where his colleagues are too few. */
export function subjectTerms(x: ChainMoment, config: readonly ConfigChange[]): Pick<Requirement, 'about' | 'recused'> {
  const subject = subjectOfChanges(x, config);
  const org = subject && organisation(x.docs, subject.org);
  if (subject === undefined || org === undefined) return {};
  // A wrong list must not cost its victim the ballot that puts it right. Any colleague can void that ballot.
  const isRecused = canDecideWithout(org, subject) && config.some(({ type }) => type !== 'member-thaw');
  return { about: idOf(subject), ...(isRecused && { recused: [idOf(subject)] }) };
}

/** The vote has taken the subject's ballot, and so many colleagues stayed silent for the whole objection period that their keys may be lost. */
const mayHaveLostVote = (x: Execution, org: Organisation, subject: Person, proposal: Proposal): boolean =>
  proposal.hasObjectionPeriod === true &&
  x.timeMs >= (proposal.deadlineExecutionMs ?? Infinity) &&
  !committeeOf(org).some(({ name }) => name === subject.member) &&
  haveTooFewAnswered(org, proposal);

/**
 * Call this after the changes of a vote about a member. The keys that he froze count again, provided that they approved, if nobody could vote otherwise:
 * too few others are left, or these stayed silent and may be lost. Keys that the directory froze count again only in the first case, or leavers could
 * return through a routine vote that nobody heeds. A trial has no proposal yet, and assumes that they will approve.
 */
export function liftFreezes(x: Execution, before: readonly Organisation[], subject: Person, id: number): void {
  const org = organisation(x.docs, subject.org);
  const proposal = readProposal(x.docs, id);
  if (org === undefined) return;
  const isShort = losesVote(x, before);
  if (!isShort && !(proposal !== undefined && mayHaveLostVote(x, org, subject, proposal))) return;
  const votes = proposal?.votes.filter((vote) => vote.org === org.name && vote.frozen !== true);
  const leavers = isShort ? committeeOf(org).filter(({ name }) => isLeaver(org, name)) : [];
  const lifted = [...frozenBy(org, subject), ...leavers].filter(
    ({ name }) => votes?.some(({ member, choice }) => member === name && choice === 'approve') ?? true,
  );
  x.docs.put(
    orgKey(org.name),
    lifted.reduce((after, { name }) => withThawed(after, name, x.timeMs), org),
  );
}

/** Call this after each change of the configuration, so that a later member of the same name inherits no freeze. */
export function pruneFreezes(x: Execution): void {
  for (const org of organisations(x.docs)) {
    const named = (name: string): Member | undefined => org.members.find((member) => member.name === name);
    const freezes = org.freezes?.filter(({ member, by }) => named(member)?.frozen === true && named(by) !== undefined);
    const leavers = org.leavers?.filter(({ member }) => named(member)?.frozen === true);
    const thawed = org.thawed?.filter(({ member }) => named(member) !== undefined);
    const voidedPasskeys = org.voidedPasskeys?.filter(({ member }) => named(member) !== undefined);
    const pruned = {
      ...org,
      ...(freezes && { freezes }),
      ...(leavers && { leavers }),
      ...(thawed && { thawed }),
      ...(voidedPasskeys && { voidedPasskeys }),
    };
    if (canonicalText(pruned) !== canonicalText(org)) x.docs.put(orgKey(org.name), pruned);
  }
}
