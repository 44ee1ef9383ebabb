import { admittedAnswer, overloadedAnswer, ticketAnswer, unavailableAnswer, unknownAnswer } from '../messages.ts';
import { ChainError } from '../../src/errors/chain-error.ts';
import type { AttestedChange } from '../../src/change/index.ts';
import type { AdmissionLedger, AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { Answer } from '../answer.ts';
import type { Step } from './step.ts';
import { refusedAnswer } from '../refusal/answer.ts';
import { breakGlassWarning } from '../refusal/emergency-line.ts';

/** Submits the change and waits. It is allowed only if a block admitted it, a quorum has signed receipts for it, or, without a quorum, a ticket covers it. */
export const decide: Step = async ({ review: { change }, deadlineMs }, { ledger }) => {
  if (change === undefined) throw new ChainError('WEBHOOK_INTERNAL', {});
  const { attestation, body, command, imperative } = change;
  return answerOf(change, await ledger.decide(attestation, body, deadlineMs, command, imperative), ledger);
};

export function answerOf(
  { attestation, passing, hasPasswords }: AttestedChange,
  outcome: AdmissionOutcome,
  ledger: AdmissionLedger,
): Answer {
  switch (outcome.kind) {
    case 'admitted': {
      const { attributes } = attestation;
      const answer = admittedAnswer(attestation, outcome, ledger.warnedBy(attributes));
      if (!outcome.byBreakGlass) return answer;
      const warning = breakGlassWarning(attributes, ledger.senderOf(attributes));
      return { ...answer, warnings: [warning, ...(answer.warnings ?? [])] };
    }
    case 'refused':
      return refusedAnswer(attestation, outcome, {
        appVersion: ledger.appVersion(),
        sender: ledger.senderOf(attestation.attributes),
        isOneCompany: ledger.isOneCompany(),
        passing,
        hasPasswords,
      });
    case 'unknown':
      return unknownAnswer(attestation, outcome);
    case 'unavailable':
      return unavailableAnswer(outcome.code, outcome.outage);
    case 'overloaded':
      return overloadedAnswer(outcome.code);
    case 'ticket':
      return ticketAnswer(attestation, outcome);
  }
}
