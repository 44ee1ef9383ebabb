import { normalDifference, pathsOfChanges, verbOf } from '../../../src/change/index.ts';
import type { VerifiedRecord } from '../../../src/client/answer.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { historyOf, isFormOf, validResultsOf } from '../../../src/modules/admission/results/history.ts';
import type { ChangeAttestation } from '../../../src/types/change.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import type { Identity } from '../chain/identity.ts';
import type { Session } from '../chain/session.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { approvedObjects } from '../proposals/approved-object.ts';
import { adoptedText } from './verify-baseline.ts';
import type { TxResult } from '../../../src/types/transaction.ts';

export interface Approval {
  /** The proposal that approved the object; null if it needed no votes. */
  readonly proposal: number | null;
  readonly text: string;
  readonly adopted?: true;
  /** Paths at which it differs from the approved object; absent if there are none, or they are unknown. */
  readonly unapproved?: readonly string[];
}

/** Compares an object, as its newest record left it, with the state that the committee approved. */
export async function approvalOf(
  session: Session,
  identity: Identity,
  { leaf: { result } }: VerifiedRecord,
  attestation: ChangeAttestation,
  object: JsonObject,
): Promise<Approval> {
  if (result.code !== 'GOVERNANCE_ACCESS') return approvalOfContent(session, identity, result, attestation, object);
  // The voters of an access saw no content, and its use changes nothing that a result contains.
  const content = await approvalOfContent(session, identity, { ...result, proposal: null }, attestation, object);
  const did = verbOf(attestation.attributes) === 'scale' ? 'scaled' : 'restarted';
  return { ...content, text: `${did} under the access of proposal/${result.proposal}, otherwise ${content.text}` };
}

async function approvalOfContent(
  session: Session,
  identity: Identity,
  { proposal, binding, code }: TxResult,
  { attributes, commitment }: ChangeAttestation,
  object: JsonObject,
): Promise<Approval> {
  const isAccess = code === 'GOVERNANCE_ACCESS';
  const writer = isAccess ? 'an earlier write' : attributes.user;
  const forms = [commitment.result, commitment.exact, commitment.next];
  const asApproved = (by: number): Approval => ({ proposal: by, text: `as approved by proposal/${by}` });
  if (proposal !== null && (binding !== 'result' || commitment.base === undefined)) return asApproved(proposal);
  const { approved } = await evaluateOnState(session.reader, (docs) =>
    validResultsOf(historyOf(docs, nativeBackend.sha256, attributes)),
  );
  const baseline = approved.find(({ adopted }) => adopted !== undefined);
  if (baseline !== undefined && proposal === null) {
    const isAsAdopted = forms.some((form) => isFormOf(baseline, form));
    const release = baseline === approved[0] ? '' : `, rolled back from proposal/${approved[0]?.proposal}`;
    if (isAsAdopted || code === 'GOVERNANCE_BASELINE') {
      const except = isAsAdopted ? '' : ', except for what others wrote without votes';
      return { proposal, adopted: true, text: `${adoptedText(baseline)}${release}${except}` };
    }
    if (release === '') return { proposal, text: `not ${adoptedText(baseline)}: ${writer} changed it without votes` };
  }
  const kept = isAccess ? approved.find((one) => forms.includes(one.object)) : undefined;
  const result = proposal === null ? (kept ?? approved[0]) : approved.find((one) => one.proposal === proposal);
  if (result === undefined) {
    if (proposal !== null) return asApproved(proposal);
    if (isAccess) return { proposal, text: 'as it was before' };
    if (code === 'GOVERNANCE_VOTES_NOT_ENFORCED')
      return { proposal, text: 'made without the votes that a policy in mode warn asks for' };
    const isEmergency = code === 'GOVERNANCE_BREAK_GLASS';
    return { proposal, text: isEmergency ? 'made without the votes that it needed' : 'no vote was needed' };
  }
  const lasting = approved[0]?.proposal;
  const replaced = lasting === result.proposal ? '' : `, which proposal/${lasting} has replaced`;
  if (forms.includes(result.object))
    return { proposal: result.proposal, text: `${asApproved(result.proposal).text}${replaced}` };
  const voted = await approvedObjects(session, identity)(result);
  const paths = voted && pathsOfChanges(normalDifference(attributes, voted, object)).paths;
  // It differs only in a status that somebody has reported.
  if (paths?.length === 0) return asApproved(result.proposal);
  const where = paths === undefined ? '' : `: ${paths.join(', ')}`;
  const text =
    proposal === null
      ? `not as approved by proposal/${result.proposal}: ${writer} changed it without votes${where}`
      : `${asApproved(proposal).text}${replaced}, except for what others wrote without votes${where}`;
  return { proposal, text, ...(paths && { unapproved: paths }) };
}
