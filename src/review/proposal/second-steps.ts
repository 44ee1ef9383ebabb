import type { ChainReader } from '../../client/reader.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { matchedPolicies } from '../../governance/match.ts';
import { KEY, policyKey } from '../../execution/state-keys.ts';
import { keepsSecondSteps, secondStepOf } from '../../modules/admission/recreation.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import type { Proposal, ProposalDetails } from '../../modules/proposals/types.ts';
import { appVersionInForce } from '../chain/app-version.ts';
import { evaluateOnState, listedDocuments } from '../chain/state-documents.ts';

const { sha256 } = nativeBackend;

/** Indexes of the CREATEs that the gate still admits after the other approvals have ended, because they complete a recreation. */
export async function usableSecondSteps(
  reader: ChainReader,
  proposal: Proposal,
  details: ProposalDetails | undefined,
): Promise<readonly number[]> {
  if (details === undefined || !keepsSecondSteps(proposal)) return [];
  const policies = await listedDocuments(reader, KEY.policies, policyKey);
  const appVersion = await appVersionInForce(reader);
  const changes = changesOf(details, sha256);
  return evaluateOnState(reader, (docs) => {
    const timeMs = reader.requestTimeMs();
    return changes.flatMap((change) => {
      const matched = matchedPolicies(policies, change.attributes);
      const step = secondStepOf({ docs, sha256, matched, change, binding: change.binding, timeMs, appVersion });
      return step?.proposal.id === proposal.id ? [step.index] : [];
    });
  });
}
