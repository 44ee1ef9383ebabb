/** What a voter signs for, as plain data that survives JSON. No text in it is escaped or wrapped, which is left to the renderers. */
import { ChainError } from '../errors/chain-error.ts';
import type { ErrorCode, ErrorPayload } from '../errors/registry.ts';
import type { BallotChoice } from '../modules/proposals/types.ts';
import type { Text } from '../text/sentence.ts';
import type { Hash } from '../types/brand.ts';
import type { ChangeReview } from './configuration/change-review.ts';
import type { Section } from './objects/section.ts';
import type { CommentJson } from './proposal/comments.ts';
import type { Heading } from './proposal/heading.ts';
import type { ProposalJson } from './proposal/proposal-json.ts';
import type { Remark } from './remark.ts';
import type { RightsRow } from './rights/rows.ts';
import type { Risk } from './risks/risk.ts';

/** Scripts read it too, so fields may be added, but never removed. */
export interface Review {
  /** Null for a draft. */
  readonly proposal: ReviewedProposal | null;
  /** True if nothing is folded or left out. */
  readonly isFull: boolean;
  readonly heading: Heading;
  /** Warnings about what else is going on, such as an earlier objection or a rival proposal. */
  readonly context: readonly Remark[];
  readonly risks: readonly Risk[];
  /** Counts the objects that have no section; empty if there are none. */
  readonly foldedObjects: Text;
  readonly comments: readonly CommentJson[];
  readonly sections: readonly Section[];
  readonly configuration: readonly ChangeReview[];
  /** What the approval admits. */
  readonly rights: readonly RightsRow[];
  /** What the review could not find out, so a risk may be missing. */
  readonly unchecked: readonly Remark[];
  /** What the reader should have in mind when asked to sign. */
  readonly notes: readonly Remark[];
  /** What a ballot signs, recomputed from what is shown. If it is null, no ballot may be signed. */
  readonly termsHash: Hash | null;
  /** Why it must not be approved. A member may still reject it or abstain, if `termsHash` is set. */
  readonly obstacle: Obstacle | null;
}

export interface ReviewedProposal extends Pick<
  ProposalJson,
  'id' | 'type' | 'state' | 'execution' | 'cluster' | 'electors'
> {
  /** Members whose approval would advance the open vote, as `org/member`. */
  readonly waitingFor: readonly string[];
  /** What has become of it, as a sentence. */
  readonly outcome: string;
}

/** The fields of a ChainError. */
interface Obstacle {
  readonly code: ErrorCode;
  readonly payload: ErrorPayload<ErrorCode>;
  readonly text: Text;
}

/**
 * What a ballot with this choice signs. A member may reject or abstain even if the content is unavailable, but can approve only content that was shown
 * and that matches the hashes on the chain. Throws the obstacle otherwise.
 */
export function termsToSign({ termsHash, obstacle }: Review, choice: BallotChoice): Hash {
  if (termsHash !== null && (obstacle === null || choice !== 'approve')) return termsHash;
  throw obstacle === null ? new Error('a draft has no terms') : new ChainError(obstacle.code, obstacle.payload);
}
