import type { Step } from './step.ts';

/** The rest of the time is for the usual steps. */
const BARRIER_MAX_MS = 500;

/**
 * Reading the chain is no change, so the connection to a node gets no record, unless a policy is about it. A node that may have missed such a policy
 * leaves the request to the chain.
 */
export const nodeConnection: Step = ({ review: { change }, deadlineMs }, { ledger }) => {
  if (change === undefined) return undefined;
  const { attestation } = change;
  const isFree = (): boolean =>
    ledger.isNodeConnection?.(attestation.attributes) === true &&
    ledger.evaluate(attestation).kind === 'unmatched' &&
    ledger.warnedBy(attestation.attributes).length === 0;
  if (!isFree()) return undefined;
  return ledger
    .readBarrier(Math.min(BARRIER_MAX_MS, (deadlineMs - Date.now()) / 4))
    .then((isCurrent) => (isCurrent && isFree() ? { outcome: 'excluded' } : undefined));
};
