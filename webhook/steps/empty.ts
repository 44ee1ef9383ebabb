import { LAST_APPLIED_PATH, type AttestedChange } from '../../src/change/index.ts';
import { ChainError } from '../../src/errors/chain-error.ts';
import type { AdmissionLedger } from '../../src/ports/admission-ledger.ts';
import { SINCE_VERSION } from '../../src/types/rules.ts';
import { recordChange } from '../record.ts';
import type { Step } from './step.ts';

/**
 * Server-side apply repeats its request every few minutes: if nothing changes, nothing is recorded. A new last-applied-configuration alone goes to the
 * spool: a decision would ask for a vote on an empty diff, or make the rest of the object look admitted.
 */
export const empty: Step = ({ review: { change }, deadlineMs }, { ledger, records }) => {
  if (change?.empty !== true) return undefined;
  if (change.dryRun || change.lastApplied === undefined) return { outcome: 'empty' };
  const attributes = { ...change.attestation.attributes, paths: [LAST_APPLIED_PATH] };
  const annotated = { ...change, attestation: { ...change.attestation, attributes } };
  checkBlocksNobody(annotated, ledger);
  // The spool puts its losses on the log.
  return recordChange(annotated, [], deadlineMs, records).catch(() => ({ outcome: 'lost' }) as const);
};

/** Even a value that agrees with the object changes which fields an approved `kubectl apply` removes, and so its result. */
function checkBlocksNobody({ attestation, lastApplied }: AttestedChange, ledger: AdmissionLedger): void {
  if (ledger.appVersion() < SINCE_VERSION.rights || ledger.evaluate(attestation).kind === 'unmatched') return;
  if (lastApplied === 'malformed') throw new ChainError('WEBHOOK_LAST_APPLIED_MALFORMED', {});
  const proposal = ledger.waitingProposal(attestation.attributes);
  if (proposal !== undefined) throw new ChainError('WEBHOOK_LAST_APPLIED_IN_USE', { proposal });
}
