import { at } from '../../../../src/change/json.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { basisOf } from '../../../../src/governance/basis.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Session } from '../../core/chain/session.ts';
import type { KeyOptions } from '../../core/output/options.ts';
import {
  admittedIn,
  controlPlaneWrites,
  isWriteTo,
  latestChange,
  type LatestChange,
} from '../../../../src/review/records/latest-change.ts';
import { searchHistory } from './history-search.ts';
import type { Verdict } from './verification.ts';
import { isAdoptedSince, verifyBaseline } from './verify-baseline.ts';
import { verifyContent } from './verify-content.ts';

/**
 * A scaling records only the replicas. So this compares them with it, and the rest of the object with what it was
 * before. Undefined for any other change, and if nothing says what the object was.
 */
export async function verifyScaled(
  session: Session,
  { record, attributes, attestation }: LatestChange,
  live: JsonObject,
  subject: string,
  options: KeyOptions,
): Promise<Verdict | undefined> {
  const [{ scaleTo, user }, replicas] = [attributes, at(live, 'spec', 'replicas')];
  if (scaleTo === undefined || typeof replicas !== 'number') return undefined;
  const isEarlierContent = (one: VerifiedRecord): boolean =>
    one.index < record.index && admittedIn(one)?.attributes.subresource !== 'scale';
  const { found, records } = await searchHistory(session, attributes, (all) =>
    latestChange(all.filter(isEarlierContent), attributes),
  );
  if (attestation && (await isAdoptedSince(session, record.index, attestation)))
    return verifyBaseline(session, attributes, records, record.index, options);
  const isAutoscaled = records
    .filter(({ index }) => index > record.index)
    .flatMap(controlPlaneWrites)
    .filter(isWriteTo(attributes))
    .some(({ paths }) => paths.includes('/spec/replicas'));
  if (replicas !== scaleTo && !isAutoscaled)
    return { outcome: 'DRIFT', reason: 'the object differs from the record: /spec/replicas' };
  const isInLog =
    found?.attestation !== undefined && !(await isAdoptedSince(session, found.record.index, found.attestation));
  const rest = isInLog
    ? await verifyContent(session, { ...found, replicas }, live, records, subject, options)
    : await verifyBaseline(session, attributes, records, record.index, options, 'content');
  const basis = basisOf(record);
  const how =
    basis.kind === 'access'
      ? `under the access of proposal/${basis.proposal}`
      : `by ${user}${basis.kind === 'break-glass' || basis.kind === 'ticket' ? ' without the votes that it needed' : ''}`;
  return rest && { ...rest, reason: `scaled to ${scaleTo} ${how}; apart from its replicas, ${rest.reason}` };
}
