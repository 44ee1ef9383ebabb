import { counted } from '../../src/codec/english.ts';
import type { AttestedChange } from '../../src/change/index.ts';
import { changeTitle } from '../../src/codec/change-title.ts';
import { basisOfUse, grantText, reviewedAs } from '../../src/governance/basis.ts';
import type { AdmissionLedger, Evaluation } from '../../src/ports/admission-ledger.ts';
import type { Answer } from '../answer.ts';
import { brakeText, warningsOf } from '../messages.ts';
import { commandsOf, stateText } from '../refusal/next-steps.ts';
import { obstacleText, restrictionLines } from '../refusal/window-lines.ts';
import type { Step } from './step.ts';

/** Only a warning depends on the read barrier, so an outage must not hold a dry run up for long. */
const WAIT_MAX_MS = 1_000;

/**
 * Evaluates, records nothing and allows: kubectl diff, Flux and Argo CD make a dry run before they apply, and would stop at a refusal. A warning
 * shows the result that the real request would have.
 */
export const dryRun: Step = ({ review: { change }, deadlineMs }, { ledger }) => {
  if (change === undefined || !change.dryRun) return undefined;
  return predict(change, ledger, deadlineMs);
};

/** It waits for the same blocks as the real request would. */
async function predict(change: AttestedChange, ledger: AdmissionLedger, deadlineMs: number): Promise<Answer> {
  const { attestation } = change;
  const halfOfRestMs = (): number => (deadlineMs - Date.now()) / 2;
  const hasQuorum = await ledger.readBarrier(Math.min(WAIT_MAX_MS, halfOfRestMs()));
  const evaluation = ledger.evaluate(attestation);
  if (!hasQuorum || evaluation.kind === 'unmatched') return answerOf(evaluation, change, ledger);
  await ledger.awaitEarlierWrites(attestation.attributes, halfOfRestMs());
  return answerOf(ledger.evaluate(attestation), change, ledger);
}

function answerOf(evaluation: Evaluation, change: AttestedChange, ledger: AdmissionLedger): Answer {
  const { attributes } = change.attestation;
  const warned = warningsOf(attributes, ledger.warnedBy(attributes));
  switch (evaluation.kind) {
    case 'unmatched':
      return { outcome: 'dry-run', warnings: warned };
    case 'approved': {
      const { proposal, grant } = evaluation;
      const why =
        grant === undefined || reviewedAs(basisOfUse(proposal, grant)) === 'change'
          ? `approved by proposal/${proposal}`
          : `allowed by the ${grantText(grant)}`;
      return { outcome: 'dry-run', warnings: [`kubectl-chain: ${changeTitle(attributes)} is ${why}`, ...warned] };
    }
    case 'access':
      return {
        outcome: 'dry-run',
        warnings: [
          `kubectl-chain: ${changeTitle(attributes)} is allowed by the temporary access granted in proposal/${evaluation.proposal}`,
          ...warned,
        ],
      };
    case 'adopted':
      return {
        outcome: 'dry-run',
        warnings: [
          `kubectl-chain: ${changeTitle(attributes)} needs no votes, because it restores the baseline (the object as it was when it became governed) or a ratified state`,
          ...warned,
        ],
      };
    case 'braked':
      return {
        outcome: 'dry-run',
        warnings: [
          `kubectl-chain: ${changeTitle(attributes)} is stopped: ${brakeText(evaluation.brake, ledger.isOneCompany())}`,
          ...warned,
        ],
      };
    case 'emergency':
      return {
        outcome: 'dry-run',
        warnings: [
          `kubectl-chain: ${changeTitle(attributes)} is allowed without votes by the break-glass of ${evaluation.team === undefined ? evaluation.org : `team ${evaluation.team}`}`,
          ...warned,
        ],
      };
    case 'needs-votes': {
      const { approvals, policies, proposal, obstacle } = evaluation;
      const next =
        proposal === null
          ? `${ledger.senderOf(attributes)?.mayPropose === true ? '' : 'a member can run '}kubectl chain propose ${attributes.operation === 'DELETE' ? 'delete TYPE/NAME' : 'change -f FILE'}`
          : [
              stateText(proposal),
              ...restrictionLines(proposal),
              ...commandsOf(proposal, attributes).map(({ who, command }) => `${who}: ${command}`),
            ].join('; ');
      const needs =
        proposal !== null && obstacle !== undefined
          ? `${obstacleText(proposal, obstacle, attributes)} (${obstacle})`
          : `needs ${counted(approvals, 'approval')} (${policies.join(', ')})`;
      return {
        outcome: 'dry-run',
        warnings: [`kubectl-chain: ${changeTitle(attributes)} ${needs}: ${next}`, ...warned],
      };
    }
  }
}
