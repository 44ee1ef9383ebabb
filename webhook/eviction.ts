import { isEviction } from '../src/change/index.ts';
import { isChainError } from '../src/errors/chain-error.ts';
import { askingForDrain, dependsOnReplacement } from '../src/governance/free-writes.ts';
import type { WebhookLogger } from './options.ts';
import type { ReadReview } from './review/read-review.ts';
import type { StepContext } from './steps/step.ts';
import { withTimeout } from './with-timeout.ts';

/** Of a request's time. The decision needs the rest. */
const LOOKUP_SHARE = 0.5;

interface Inspected {
  readonly review: ReadReview;
  /** Why the eviction needs votes although its policy has free evictions. */
  readonly obstacle?: string;
}

/**
 * Attests the trait `replaced-pod` or `drain` where a policy asks for it. Undefined if the API server is slow or busy: a guess would not pair with the attestations of
 * the other webhooks.
 */
export async function inspectEviction(
  review: ReadReview,
  answerByMs: number,
  { policies, route, evictionObstacle }: Pick<StepContext, 'policies' | 'route' | 'evictionObstacle'>,
  logger: Pick<WebhookLogger, 'warn'>,
): Promise<Inspected | undefined> {
  const { change, setsGracePeriod = false } = review;
  if (change === undefined || !isEviction(review.subject) || evictionObstacle === undefined) return { review };
  const { attestation } = change;
  const inForce = policies?.() ?? [];
  if (!dependsOnReplacement(inForce, attestation.attributes)) return { review };
  const strict = askingForDrain(inForce, attestation.attributes);
  // Under such a policy, the API server sends only those who may cordon Nodes to the open route.
  const mustShowDrain = route === 'closed' && strict.some(({ spec }) => spec.mode !== 'warn');
  const attributes = { ...attestation.attributes, trait: strict.length > 0 ? 'drain' : 'replaced-pod' } as const;
  const replaced = { ...review, change: { ...change, attestation: { ...attestation, attributes } } };
  const inspecting = evictionObstacle(attestation.attributes, { setsGracePeriod, mustShowDrain }).then(
    (obstacle) => (obstacle === undefined ? { review: replaced } : { review, obstacle }),
    (error: unknown) => {
      logger.warn({ reason: isChainError(error) ? error.message : 'invalid answer' }, 'cannot read an evicted Pod');
      return lacksAccess(error) ? { review: replaced } : undefined;
    },
  );
  return withTimeout((answerByMs - Date.now()) * LOOKUP_SHARE, inspecting);
}

/** It would last, and stop every drain. So this webhook leaves the Pod to the others, whose attestations must still agree, and to the observers. */
function lacksAccess(error: unknown): boolean {
  return isChainError(error) && !/HTTP (?:429|5\d\d)/.test(error.message);
}
