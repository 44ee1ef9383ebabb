import { basisOfResult } from '../../src/governance/basis.ts';
import type { Brake, PlannedStop } from '../../src/modules/emergency/types.ts';
import type { AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { LedgerReader } from '../../src/ports/ledger-reader.ts';
import type { SubmitOutcome } from '../../src/replica/pool/submitter.ts';
import type { ChangeAttestation } from '../../src/types/change.ts';

export type OutcomeReader = Pick<
  LedgerReader,
  'brakeOn' | 'plannedStop' | 'proposal' | 'countsOf' | 'approvedFor' | 'previousProposal' | 'lostRace' | 'leaseOf'
>;

export function brakedOutcome(
  brake: Brake | PlannedStop,
  height: number | null,
  leaf: number | null,
): AdmissionOutcome {
  const nothing = { proposal: null, counts: [], otherApproved: null, binding: null, leaseMs: null };
  return { kind: 'refused', code: 'GOVERNANCE_BRAKE', ...nothing, brake, height, leaf };
}

/** What the result of a transaction means for its request. */
export function admissionOutcome(
  reader: OutcomeReader,
  attestation: ChangeAttestation,
  outcome: SubmitOutcome,
): AdmissionOutcome {
  const { attributes } = attestation;
  switch (outcome.kind) {
    case 'unknown':
      return { kind: 'unknown', tx: outcome.tx, code: 'OUTCOME_UNKNOWN' };
    case 'receipted':
      return { kind: 'admitted', height: null, leaf: null, proposal: null, tx: outcome.tx };
    case 'overloaded':
      return { kind: 'overloaded', code: outcome.code };
    case 'rejected':
      return { kind: 'unavailable', code: outcome.code };
    case 'committed': {
      const { result, height, leaf, tx } = outcome;
      // In the log without effect: the time of the block was after notAfterMs.
      if (result.decision === 'EXPIRED') return { kind: 'unavailable', code: 'OUTCOME_TOO_LATE' };
      if (result.decision === 'ADMITTED') {
        const byBreakGlass = basisOfResult(result).kind === 'break-glass';
        return { kind: 'admitted', height, leaf, proposal: result.proposal, tx, ...(byBreakGlass && { byBreakGlass }) };
      }
      const brake = result.code === 'GOVERNANCE_BRAKE' ? reader.brakeOn(attestation) : null;
      if (brake !== null) return brakedOutcome(brake, height, leaf);
      const proposal = result.proposal === null ? null : (reader.proposal(result.proposal) ?? null);
      const previous = proposal?.state === 'OPEN' ? reader.previousProposal(proposal) : null;
      return {
        kind: 'refused',
        code: result.code as Extract<AdmissionOutcome, { kind: 'refused' }>['code'],
        proposal,
        counts: proposal === null ? [] : reader.countsOf(proposal),
        otherApproved: proposal?.state === 'OPEN' ? reader.approvedFor(attributes) : null,
        previous,
        lostRace: proposal?.state === 'OPEN' ? reader.lostRace(attributes, previous?.id) : undefined,
        plannedStop: proposal?.state === 'OPEN' ? reader.plannedStop(attributes, proposal.grants) : undefined,
        binding: result.binding,
        leaseMs: reader.leaseOf(attestation),
        height,
        leaf,
      };
    }
  }
}
