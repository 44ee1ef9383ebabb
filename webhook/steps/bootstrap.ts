import { recordChange } from '../record.ts';
import type { Step } from './step.ts';

/**
 * A configuration before edition 5 sends the writes of a starting API server to the gate, and a refusal would end that server. What no policy stops is
 * still decided, because the other webhooks of such a gate wait for this one's attestation.
 */
export const bootstrap: Step = ({ review: { change, isBootstrap }, deadlineMs }, { ledger, records }) => {
  if (change === undefined || !isBootstrap) return undefined;
  const { kind } = ledger.evaluate(change.attestation);
  return kind === 'needs-votes' || kind === 'braked' ? recordChange(change, [], deadlineMs, records) : undefined;
};
