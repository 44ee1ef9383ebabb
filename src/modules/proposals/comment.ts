import type { LeafIndex } from '../../types/brand.ts';
import type { CommentPayload } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isSamePerson } from '../../governance/author.ts';
import { checkRole } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { proposalById, saveProposal } from './proposals.ts';
import { commentKey, COMMENTS_KEY } from './state-keys.ts';

/** On one proposal. Each organisation has its own share, so none can silence another, and no single member its colleagues. */
const COMMENTS_PER_MEMBER_MAX = 20;
const COMMENTS_PER_ORG_MAX = 50;
const EXCERPT_MAX = 200;

/** What the state keeps of a text that the log has in full. */
export function excerptOf(text: string): string {
  const characters = Array.from(text);
  return characters.length > EXCERPT_MAX ? `${characters.slice(0, EXCERPT_MAX - 3).join('')}...` : text;
}

export const wasCut = (excerpt: string): boolean =>
  excerpt.endsWith('...') && Array.from(excerpt).length === EXCERPT_MAX;

/**
 * Possible as long as the proposal is in the state, so that an author can answer a rejection. The proposal lists its comments, which proves to a reader
 * that none is missing, also from the archive.
 */
export function executeComment(x: Execution, payload: CommentPayload, leaf: LeafIndex): Outcome {
  const { org, member, text } = payload;
  const proposal = proposalById(x, payload.proposal);
  // The member to whom the Kubernetes user of a refused request is bound needs no role to explain it.
  if (!isSamePerson(proposal.requester, payload)) checkRole(x.docs, org, member, 'member', 'proposer');
  const { comments = [] } = proposal;
  const ofOrg = comments.filter((one) => one.org === org);
  const tooMany = (who: string, max: number): ChainError =>
    new ChainError('GOVERNANCE_COMMENTS_CAP', { proposal: proposal.id, who, max });
  if (ofOrg.filter((one) => one.member === member).length >= COMMENTS_PER_MEMBER_MAX)
    throw tooMany(`${org}/${member}`, COMMENTS_PER_MEMBER_MAX);
  if (ofOrg.length >= COMMENTS_PER_ORG_MAX) throw tooMany(org, COMMENTS_PER_ORG_MAX);
  const id = 1 + (x.docs.get(COMMENTS_KEY)?.last ?? 0);
  x.docs.put(COMMENTS_KEY, { last: id });
  x.docs.put(commentKey(id), { proposal: proposal.id, org, member, excerpt: excerptOf(text) });
  saveProposal(x, proposal, { ...proposal, comments: [...comments, { id, org, member, atMs: x.timeMs, leaf }] });
  return done(proposal.id);
}
