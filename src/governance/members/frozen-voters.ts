/**
 * The say of frozen keys in a vote about the one member who froze them. From app version 9 on.
 *
 * An operator who froze honest colleagues looks the same as one who froze a thief. Only the other colleagues, the witnesses, can tell, but the
 * operator has chosen them, and their keys may be lost. So they can settle it either way at once, and their silence settles it after a week.
 *
 * From app version 12 on, keys that only the directory froze have the same say, in a vote about any member. A wrong list looks the same as a true one.
 */
import type { Proposal, Vote } from '../../modules/proposals/types.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import { isRecused } from '../author.ts';
import { committeeOf } from '../electors.ts';
import { tally, type TallyInput } from '../tally.ts';
import { isLeaver } from './leavers.ts';
import { committeeBesides, frozenBy, ignoresFreezesOf, subjectOf } from './recusal.ts';

/** Longer than a weekend or a short absence, because a thief chooses the day. */
export const OBJECTION_PERIOD_MS = 7 * 86_400_000;

/**
 * The committee of the subject's organisation besides him. There are none in any other vote or organisation. One who is frozen on the word of another
 * colleague alone stays a witness, or a thief with an operator's key could silence them all.
 */
function colleaguesIn(org: Organisation, proposal: TallyInput): Record<'frozen' | 'witnesses', readonly Member[]> {
  const subject = subjectOf(proposal);
  if (subject?.org !== org.name || !ignoresFreezesOf(proposal, subject)) return { frozen: [], witnesses: [] };
  const colleagues = committeeBesides(org, subject);
  const isWitness = ({ name, frozen }: Member): boolean =>
    frozen !== true || (org.freezes ?? []).some(({ member, by }) => member === name && by !== subject.member);
  const leavers = committeeOf(org).filter(
    ({ name }) => isLeaver(org, name) && !isRecused(proposal, { org: org.name, member: name }),
  );
  return {
    frozen: [...frozenBy(org, subject).filter((member) => colleagues.includes(member)), ...leavers],
    witnesses: colleagues.filter(isWitness),
  };
}

const isBy = (org: Organisation, { name }: Member, vote: Vote): boolean =>
  vote.org === org.name && vote.member === name && vote.frozen !== true;

const choiceOf = (org: Organisation, { votes }: TallyInput, member: Member): Vote['choice'] | undefined =>
  votes.find((vote) => isBy(org, member, vote))?.choice;

const isObjectedTo = (org: Organisation, proposal: TallyInput): boolean =>
  colleaguesIn(org, proposal).witnesses.some((member) => choiceOf(org, proposal, member) === 'reject');

function withoutFrozenBallots(org: Organisation, proposal: TallyInput): readonly Vote[] {
  const { frozen } = colleaguesIn(org, proposal);
  // The directory's freeze erases no objection.
  const isVoid = (vote: Vote): boolean =>
    frozen.some((one) => isBy(org, one, vote)) && (vote.choice === 'approve' || !isLeaver(org, vote.member));
  return proposal.votes.map((vote) => (isVoid(vote) ? { ...vote, frozen: true } : vote));
}

/** The frozen members who may still approve. */
export function frozenVotersHeard(org: Organisation, proposal: TallyInput): readonly Member[] {
  if (isObjectedTo(org, proposal)) return [];
  return colleaguesIn(org, proposal).frozen.filter((member) => choiceOf(org, proposal, member) === undefined);
}

/** Call this after each ballot of the organisation: one witness's rejection voids the ballots of the frozen keys. */
export const afterObjections = (org: Organisation, proposal: Proposal): Proposal =>
  isObjectedTo(org, proposal) ? { ...proposal, votes: withoutFrozenBallots(org, proposal) } : proposal;

/** Whether an approval needs a frozen key, although a witness has not approved. Without any witness, other organisations take part, and nobody is left to wait for. */
export function awaitsObjections(orgs: readonly Organisation[], proposal: TallyInput): boolean {
  return orgs.some((org) => {
    const { frozen, witnesses } = colleaguesIn(org, proposal);
    if (frozen.length === 0 || witnesses.every((one) => choiceOf(org, proposal, one) === 'approve')) return false;
    const votes = withoutFrozenBallots(org, proposal);
    return tally({ ...proposal, votes }, () => org.votesRequired).kind !== 'approved';
  });
}

/** Whether a rejection by this member would end an approval that needs a frozen key. */
export const mayObject = (org: Organisation, proposal: TallyInput, member: string): boolean =>
  awaitsObjections([org], proposal) && colleaguesIn(org, proposal).witnesses.some(({ name }) => name === member);

/** Whether the keys that have cast a ballot, and are not frozen, are too few for a vote. The others may be lost. */
export const haveTooFewAnswered = (org: Organisation, proposal: TallyInput): boolean =>
  committeeOf(org).filter((one) => one.frozen !== true && choiceOf(org, proposal, one) !== undefined).length <
  org.votesRequired;
