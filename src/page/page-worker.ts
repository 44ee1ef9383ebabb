/** The thread behind review-threads.ts. It builds and renders one review at a time, and keeps nothing of it. */
import { parentPort, workerData } from 'node:worker_threads';
import { memoryLastSeen, type LastSeen } from '../client/last-seen.ts';
import { signRequest } from '../client/signed-request.ts';
import { signerFromSeed } from '../crypto/index.ts';
import type { ErrorCode } from '../errors/registry.ts';
import { buildReview } from '../review/build-review.ts';
import { termsToSign } from '../review/review.ts';
import { loadWithRights } from '../review/rights/load.ts';
import type { Requester, Sources } from '../review/sources.ts';
import { say, type Text } from '../text/sentence.ts';
import { readerOf, type Connection } from './connection.ts';
import { explained, pageErrorOf } from './failures.ts';
import { Seals } from './seals.ts';
import { pageHtml } from './views/page.ts';
import { refusalOf, versionOf, voteOf, type Choice } from './voting.ts';

export interface ReviewJob {
  readonly id: number;
  readonly isFull: boolean;
  readonly member: string;
  readonly page: { readonly name: string; readonly url: string };
  /** The review must not be older than this head. */
  readonly seen: LastSeen | null;
}

export type ReviewReply =
  { readonly html: string } | { readonly code: ErrorCode; readonly payload: object; readonly reason: string };

const connection = workerData as Connection;
const { chain, org } = connection;
const lastSeen = memoryLastSeen();
const reader = readerOf(connection, lastSeen);
let reviewsBegun = 0;
// A review asks for some keys several times. The next one reads all of them anew.
reader.readOnce([], () => reviewsBegun);
const signer = signerFromSeed(connection.seed);
const seals = new Seals(connection);

/** It has no clusters: the page would read them with its own rights, and not with those of the member. */
function sourcesFor({ member, page }: ReviewJob): Sources {
  const inTheirName = { org, member: page.name, signer, for: member };
  const requester: Requester = {
    org,
    signRequest: async (content, audience) => signRequest(content, chain, inTheirName, Date.now(), audience),
  };
  return {
    reader,
    nowMs: () => Date.now(),
    validators: async () => (await reader.validatorSets()).at(-1)?.validators ?? [],
    requester: async () => requester,
  };
}

async function reviewHtml(job: ReviewJob): Promise<string> {
  const { id, isFull, member, page, seen } = job;
  reviewsBegun += 1;
  if (seen !== null) lastSeen.put(seen);
  const loaded = await loadWithRights(reader, id);
  const { proposal } = loaded;
  const review = await buildReview(sourcesFor(job), loaded, { isFull });
  const refusalText = (choice: Choice): Text | undefined => {
    const refusal = refusalOf(proposal, { org, member }, choice);
    if (refusal !== undefined) return explained(refusal);
    const { obstacle, termsHash } = review;
    if (obstacle === null || (choice === 'reject' && termsHash !== null)) return undefined;
    return say`You cannot ${choice} this here: ${obstacle.text}. Reload the page, or ask its author.`;
  };
  const [approveRefusal, rejectRefusal] = [refusalText('approve'), refusalText('reject')];
  const terms = {
    ...(approveRefusal === undefined && { approve: termsToSign(review, 'approve') }),
    ...(rejectRefusal === undefined && { reject: termsToSign(review, 'reject') }),
  };
  const version = versionOf(proposal);
  const shown = seals.seal('shown', { member, proposal: id, version, terms });
  const voting = { voted: voteOf(proposal, { org, member })?.choice, approveRefusal, rejectRefusal };
  return pageHtml({ url: page.url, member }, { kind: 'review', id, review, voting, version, shown });
}

async function replyTo(job: ReviewJob): Promise<ReviewReply> {
  try {
    return { html: await reviewHtml(job) };
  } catch (error) {
    const { code, payload } = pageErrorOf(error);
    return { code, payload, reason: (error as Error).message };
  }
}

parentPort?.on('message', (job: ReviewJob) => void replyTo(job).then((reply) => parentPort?.postMessage(reply)));
