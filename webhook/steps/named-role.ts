import { recordChange } from '../record.ts';
import type { Step } from './step.ts';

/**
 * The API server asks about a named scheduler or autoscaler until a cluster administrator has updated the gate. Pods
 * must not wait for that, so a governed write is recorded and allowed here.
 */
export const namedRole: Step = ({ review: { isOfRole, change }, deadlineMs }, { ledger, records }) => {
  if (change === undefined || !isOfRole || ledger.evaluate(change.attestation).kind === 'unmatched') return undefined;
  return recordChange(change, [], deadlineMs, records);
};
