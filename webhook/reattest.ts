import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Answer } from './answer.ts';
import type { ReadOutcome, ReadReview } from './review/read-review.ts';
import { withTimeout } from './with-timeout.ts';

/** Longer than a decision usually takes, so that attestations that do match are not made twice. */
const CHECK_INTERVAL_MS = 1_000;

interface Deps {
  /** Whether a vote has changed the rules or the policies since the request was read. */
  readonly isOutdated: () => boolean;
  readonly readAgain: () => Promise<ReadOutcome>;
  readonly handle: (review: ReadReview) => Promise<Answer>;
}

/**
 * An attestation depends on the rules and policies in force. If a vote takes effect between the requests of two webhooks, their attestations never
 * match, and the request would time out. So the webhook that was first attests again, and answers with whichever attestation is decided.
 */
export async function withReattestation(review: ReadReview, deps: Deps): Promise<Answer> {
  const first = deps.handle(review);
  do {
    const answer = await withTimeout(CHECK_INTERVAL_MS, first);
    if (answer !== undefined) return answer;
  } while (!deps.isOutdated());
  return Promise.race([first, secondDecision(review, deps).then((answer) => answer ?? first)]);
}

async function secondDecision(review: ReadReview, { readAgain, handle }: Deps): Promise<Answer | undefined> {
  const read = await readAgain();
  if (!read.ok) return undefined;
  const { change } = read.review;
  if (change === undefined || isDeepStrictEqual(change.attestation, review.change?.attestation)) return undefined;
  // The chain takes one attestation of a node for each uid.
  const attestation = { ...change.attestation, admissionUid: randomUUID() };
  const answer = await handle({ ...read.review, change: { ...change, attestation } });
  // Any other answer could say "not recorded" while the first attestation is still pending.
  return answer.outcome === 'admitted' || answer.outcome === 'refused' ? answer : undefined;
}
