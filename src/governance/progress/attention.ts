/** Which proposals people care about. */
import type { Proposal } from '../../modules/proposals/types.ts';
import { ACCOUNT_PREFIX } from '../accounts.ts';
import { isUnclaimedAutomatic } from '../author.ts';

/** A refusal opened it, and no member has claimed it, given it a reason, voted on it or commented on it. The rules depend on this. */
export const isUnattended = (proposal: Proposal): boolean =>
  isUnclaimedAutomatic(proposal) &&
  proposal.votes.length === 0 &&
  proposal.reason === '' &&
  proposal.comments === undefined;

/** It is unattended, and its user is a ServiceAccount or belongs to no member. */
export const isOfProgram = (proposal: Proposal): boolean =>
  isUnattended(proposal) && (proposal.requester.member === null || proposal.requester.user.startsWith(ACCOUNT_PREFIX));

/** Keeps the order otherwise. */
export const peopleFirst = (a: { readonly proposal: Proposal }, b: { readonly proposal: Proposal }): number =>
  Number(isOfProgram(a.proposal)) - Number(isOfProgram(b.proposal));
