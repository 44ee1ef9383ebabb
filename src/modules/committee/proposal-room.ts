import { organisation, organisations } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { signedAuthors } from '../../governance/author.ts';
import { hasCommittee } from '../../governance/electors.ts';
import { subjectOf } from '../../governance/members/recusal.ts';
import type { Proposal } from '../proposals/types.ts';

/** Proposals that each member can open although others have filled the limit of the organisation. */
const RESERVED_PER_MEMBER = 3;

/** `own`: the open proposals of its proposer. Where there is a committee, one team must not use up the room of the others. */
export function hasReservedRoom(
  docs: ReadDocuments,
  draft: Pick<Proposal, 'requirements' | 'requester'>,
  own: () => readonly Proposal[],
): boolean {
  if (subjectOf(draft) !== undefined)
    return own().filter((one) => subjectOf(one) !== undefined).length < RESERVED_PER_MEMBER;
  return draft.requester.member !== null && hasCommittee(organisations(docs)) && own().length < RESERVED_PER_MEMBER;
}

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
