import { organisation } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import { isUnclaimedAutomatic, signedAuthors } from '../../governance/author.ts';
import { subjectOf } from '../../governance/members/recusal.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import type { Proposal } from '../proposals/types.ts';

/**
 * Limits a controller that creates proposals without end. A release may have this many objects: with a lower limit, a
 * tool that applies a release repeatedly would displace its own proposals before anybody could vote.
 */
export const OPEN_PER_REQUESTER_MAX = 100;
/** For changes, and again for the configuration. Also bounds the lists that each proposal writes. */
export const OPEN_PER_ORG_MAX = 300;
/** Proposals that each member can open although others have filled the limit of the organisation. */
const RESERVED_PER_MEMBER = 3;

/** `own`: the open proposals of its proposer. */
export function hasReservedRoom(
  { appVersion }: Execution,
  draft: Pick<Proposal, 'requirements' | 'requester'>,
  own: () => readonly Proposal[],
): boolean {
  if (subjectOf(draft) !== undefined)
    return own().filter((one) => subjectOf(one) !== undefined).length < RESERVED_PER_MEMBER;
  const isForAll = appVersion >= SINCE_VERSION.loopingControllers;
  return isForAll && draft.requester.member !== null && own().length < RESERVED_PER_MEMBER;
}

/**
 * The proposal of a full queue that gives way to a new one. It is abandoned, or a refusal opened it and it has neither
 * claims nor votes: nobody must be able to undo a vote by reaching the limit. Of these, it is the oldest of the user who
 * has most.
 */
export function displacedIn({ docs, appVersion }: Execution, queue: readonly Proposal[]): Proposal | undefined {
  const candidates = queue.filter(
    (proposal) =>
      (isUnclaimedAutomatic(proposal) && proposal.votes.length === 0) ||
      (appVersion >= SINCE_VERSION.recusal && isAbandoned(docs, proposal)),
  );
  if (appVersion < SINCE_VERSION.loopingControllers) return candidates[0];
  const byUser = Map.groupBy(candidates, ({ requester }) => requester.user);
  const [most] = [...byUser.values()].toSorted((a, b) => b.length - a.length);
  return most?.[0];
}

/** Whether only keys that were frozen or removed since have signed it. Their proposals must not keep the colleagues from opening any. */
function isAbandoned(docs: ReadDocuments, proposal: Proposal): boolean {
  const { kind, origin, requester, votes } = proposal;
  if (signedAuthors(proposal).length > 0 || votes.some(({ frozen }) => frozen !== true)) return false;
  if (kind === 'change') return true;
  // A ratification must end by a vote, and the subject of a vote may have frozen its proposer.
  if (origin === 'refusal' || requester.org === null) return false;
  const proposer = organisation(docs, requester.org)?.members.find(({ name }) => name === requester.member);
  return proposer === undefined || (proposer.frozen === true && subjectOf(proposal) === undefined);
}
