// This file runs a parsed request through the steps in steps/, until one of them answers. The early steps handle
// requests that need no decision, such as dry runs and updates that change nothing. A real change reaches the last
// step, `decide`, which asks ledger/admission.ts and turns the outcome into an answer.

import { ChainError, isChainError } from '../src/errors/chain-error.ts';
import type { ZoneRequest } from '../src/governance/zone-rules.ts';
import type { Answer } from './answer.ts';
import { inspectEviction } from './eviction.ts';
import type { WebhookLogger } from './options.ts';
import type { ReadReview } from './review/read-review.ts';
import { bootstrap } from './steps/bootstrap.ts';
import { canary } from './steps/canary.ts';
import { decide } from './steps/decide.ts';
import { decideOrSpool } from './steps/decide-or-spool.ts';
import { dryRun } from './steps/dry-run.ts';
import { empty } from './steps/empty.ts';
import { exclude } from './steps/exclude.ts';
import { lastApplied } from './steps/last-applied.ts';
import { nodeConnection } from './steps/node-connection.ts';
import { requireChange } from './steps/require-change.ts';
import { ticket } from './steps/ticket.ts';
import type { ReviewState, Step, StepContext } from './steps/step.ts';
import { withTimeout } from './with-timeout.ts';
import { invalidAnswer, podUnreadAnswer, silentAnswer } from './messages.ts';
import { namedRole } from './steps/named-role.ts';

/** The steps run in this order, and the first one that returns an answer ends the request. */
const FIRST_STEPS: readonly Step[] = [canary, exclude, ticket, lastApplied, empty, dryRun, nodeConnection, namedRole];
const CLOSED_STEPS: readonly Step[] = [...FIRST_STEPS, requireChange, bootstrap, decide];
/**
 * The ledger's deadline is this much earlier than ours, so that its own "outcome unknown" still arrives in time to be
 * sent.
 */
const LEDGER_RESERVE_MS = 200;

/**
 * Answers a parsed request, and always does so by `answerByMs` (milliseconds since the epoch). An exception becomes a
 * refusal, and a timeout becomes "outcome unknown", so a change is allowed only if a step explicitly allows it.
 */
export async function handleReview(
  read: ReadReview,
  answerByMs: number,
  context: StepContext,
  logger: WebhookLogger,
): Promise<Answer> {
  const review = asApproved(read, context);
  const inspected = await inspectEviction(review, answerByMs, context, logger);
  if (inspected === undefined) return podUnreadAnswer();
  const { obstacle } = inspected;
  const request = review.change?.attestation.attributes ?? review.subject;
  if (obstacle === undefined) return answerInZone(inspected.review, request, answerByMs, context, logger);
  const deletion = { ...review.subject, operation: 'DELETE', subresource: '' } as const;
  const answer = await answerInZone(review, deletion, answerByMs, context, logger);
  if (answer.refusal === undefined) return answer;
  const message = `${answer.refusal.message}\nThis eviction needs votes, because ${obstacle}.`;
  return { ...answer, refusal: { ...answer.refusal, message } };
}

/** Runs the steps of the open or the closed zone. `request` determines which zone the write belongs to. */
async function answerInZone(
  review: ReadReview,
  request: ZoneRequest,
  answerByMs: number,
  context: StepContext,
  logger: WebhookLogger,
): Promise<Answer> {
  const { route, openZone } = context;
  // The installed webhook configuration may be older than the policies. So a request on the open route is treated as
  // open only if this node's own state agrees.
  if (route === 'open' && openZone?.contains(request) === true)
    return runSteps([...FIRST_STEPS, decideOrSpool(openZone)], { review, deadlineMs: answerByMs }, context, logger);
  const timeoutMs = Math.max(0, answerByMs - Date.now());
  const state: ReviewState = { review, deadlineMs: answerByMs - LEDGER_RESERVE_MS };
  const answer = await withTimeout(timeoutMs, runSteps(CLOSED_STEPS, state, context, logger));
  return answer ?? silentAnswer(review.change?.attestation, timeoutMs);
}

/** An approval or an accepted state from before version 12 of the rules is bound to the clear passwords of a Pod, and stays valid after the upgrade. */
function asApproved(review: ReadReview, { ledger }: StepContext): ReadReview {
  const { change, inClear } = review;
  if (change === undefined || inClear === undefined) return review;
  const isRefused = ledger.evaluate(change.attestation).kind === 'needs-votes';
  const { kind } = ledger.evaluate(inClear.attestation);
  return isRefused && (kind === 'approved' || kind === 'adopted') ? { ...review, change: inClear } : review;
}

async function runSteps(
  steps: readonly Step[],
  state: ReviewState,
  context: StepContext,
  logger: WebhookLogger,
): Promise<Answer> {
  try {
    for (const step of steps) {
      const answer = await step(state, context);
      if (answer !== undefined) return answer;
    }
    throw new ChainError('WEBHOOK_INTERNAL', {});
  } catch (error) {
    return failureAnswer(error, logger);
  }
}

/**
 * Turns an error into a refusal. A ChainError is shown to the user, because it says what to do. For any other error we
 * log only its type and stack frames, because its message might quote the object.
 */
export function failureAnswer(error: unknown, logger: WebhookLogger): Answer {
  if (isChainError(error)) {
    logger.warn({ code: error.code }, 'review refused');
    return invalidAnswer(error.code, error.message);
  }
  const name = error instanceof Error ? error.name : typeof error;
  logger.error({ error: name, stack: framesOf(error) }, 'review failed');
  return invalidAnswer('WEBHOOK_INTERNAL', new ChainError('WEBHOOK_INTERNAL', {}).message);
}

/** Returns the top frames of the error's stack, without its message. */
function framesOf(error: unknown): readonly string[] {
  if (!(error instanceof Error) || error.stack === undefined) return [];
  return error.stack
    .split('\n')
    .filter((line) => /^\s+at /.test(line))
    .slice(0, 8)
    .map((line) => line.trim());
}
