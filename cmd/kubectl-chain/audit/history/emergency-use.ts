import { isEmergency } from '../../../../src/client/approvals/approval-file.ts';
import { ratifiedBy, usesOf, waitingIn } from '../../../../src/client/approvals/approval.ts';
import { findRatification } from '../../../../src/client/approvals/ratification.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { breakGlassKey } from '../../../../src/modules/emergency/state-keys.ts';
import type { Session } from '../../core/chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { recordByIndex } from '../../core/records/record-reference.ts';

export interface EmergencyUse {
  readonly incident: string;
  readonly ratification: string;
}

/** Why a change was made without votes, and what the committee said about it; null for other records. */
export async function emergencyUseOf(session: Session, record: VerifiedRecord): Promise<EmergencyUse | null> {
  if (!isEmergency(record)) return null;
  const { org, ratification } = (await findRatification(session.reader, record)) ?? {};
  const uses = usesOf(record);
  if (ratification !== undefined) {
    const { payload } = (await recordByIndex(session, ratifiedBy(ratification, uses) ?? record.index)).transaction;
    const incident = payload.kind === 'breakglass' ? (payload.open?.incident ?? '') : 'a ticket';
    return { incident, ratification: `accepted by proposal/${ratification.id}` };
  }
  const key = breakGlassKey(org ?? '');
  const glass = await readDocument(session.reader, key);
  const waiting = glass && waitingIn(glass, uses);
  if (waiting === undefined) return { incident: '', ratification: 'none' };
  if (!('proposal' in waiting))
    return { incident: waiting.incident, ratification: 'none yet: the break-glass is still open' };
  const verdict = waiting.isOverdue === true ? 'not accepted by' : 'waits for';
  return { incident: waiting.incident, ratification: `${verdict} proposal/${waiting.proposal}` };
}
