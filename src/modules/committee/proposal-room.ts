import { organisation } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { signedAuthors } from '../../governance/author.ts';
import { subjectOf } from '../../governance/members/recusal.ts';
import type { Proposal } from '../proposals/types.ts';

/** Votes about members that each member can open although others have filled the limit of the organisation. */
const RESERVED_PER_MEMBER = 3;

/** `own`: the open proposals of its proposer. */
export const hasReservedRoom = (draft: Pick<Proposal, 'requirements'>, own: () => readonly Proposal[]): boolean =>
  subjectOf(draft) !== undefined && own().filter((one) => subjectOf(one) !== undefined).length < RESERVED_PER_MEMBER;

/** Whether only keys that were frozen or removed since have signed it. Their proposals must not keep the colleagues from opening any. */
export function isAbandoned(docs: ReadDocuments, proposal: Proposal): boolean {
  const { kind, origin, requester, votes } = proposal;
  if (signedAuthors(proposal).length > 0 || votes.some(({ frozen }) => frozen !== true)) return false;
  if (kind === 'change') return true;
  // A ratification must end by a vote, and the subject of a vote may have frozen its proposer.
  if (origin === 'refusal' || requester.org === null) return false;
  const proposer = organisation(docs, requester.org)?.members.find(({ name }) => name === requester.member);
  return proposer === undefined || (proposer.frozen === true && subjectOf(proposal) === undefined);
}
