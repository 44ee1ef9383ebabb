import { LAST_APPLIED_PATH } from '../../change/index.ts';
import { at } from '../../change/json.ts';
import type { VerifiedRecord } from '../../client/answer.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';

export type ObjectName = Pick<ChangeAttributes, 'cluster' | 'group' | 'resource' | 'namespace' | 'name'>;

/** The newest record about a whole object. */
export interface LatestChange {
  readonly record: VerifiedRecord;
  readonly attributes: ChangeAttributes;
  /** Undefined for writes of the control plane: the log has only their digest, and no node has a body. */
  readonly attestation: ChangeAttestation | undefined;
}

/**
 * The newest admitted change, or a later creation or deletion by the control plane. Later updates by the control plane (the status and the
 * annotations of its controllers) do not replace the admitted change. `records`: newest first.
 */
export function latestChange(records: readonly VerifiedRecord[], object: ObjectName): LatestChange | undefined {
  for (const record of records) {
    const attestation = admittedIn(record);
    if (attestation !== undefined && changesObject(attestation.attributes))
      return { record, attributes: attestation.attributes, attestation };
    const attributes = controlPlaneWrites(record)
      .filter(isWriteTo(object))
      .findLast(({ subresource, operation }) => subresource === '' && operation !== 'UPDATE');
    if (attributes !== undefined) return { record, attributes, attestation: undefined };
  }
  return undefined;
}

export const isWriteTo =
  (object: ObjectName) =>
  (write: ChangeAttributes): boolean =>
    auditKey.object(write) === auditKey.object(object);

export function admittedIn({ leaf, transaction: { payload } }: VerifiedRecord): ChangeAttestation | undefined {
  return payload.kind === 'mutation' && leaf.result.decision === 'ADMITTED' ? payload.attestation : undefined;
}

/** The admitted change of a record, or its writes of the control plane, newest first. */
export function writesIn(record: VerifiedRecord): readonly ChangeAttributes[] {
  const attestation = admittedIn(record);
  return attestation === undefined ? controlPlaneWrites(record).toReversed() : [attestation.attributes];
}

/** Without the writes that a node admitted without a quorum, and those of kubectl's annotation, which anybody may make: these explain nothing about an object. */
export function controlPlaneWrites({ transaction: { payload } }: VerifiedRecord): readonly ChangeAttributes[] {
  if (payload.kind !== 'spooled-record') return [];
  return payload.entries
    .flatMap((entry) => ('gap' in entry || 'undecided' in entry ? [] : [entry.attributes]))
    .filter(({ paths }) => !paths.includes(LAST_APPLIED_PATH));
}

/** A clause about the newest write without a quorum after the record `after`; empty if there is none. `records`: newest first. */
export function undecidedSince(records: readonly VerifiedRecord[], object: ObjectName, after = -1): string {
  const key = auditKey.object(object);
  for (const {
    index,
    transaction: { payload },
  } of records) {
    if (index <= after || payload.kind !== 'spooled-record') continue;
    const entry = payload.entries.findLastIndex((one) => 'undecided' in one && auditKey.object(one.attributes) === key);
    if (entry >= 0)
      return `; the node of ${payload.node} says that it admitted a change without a quorum: kubectl chain show ${index}.${entry}`;
  }
  return '';
}

/** A stream or a token does not change its object. An eviction can be refused after its admission; only the deletion shows that it was not. */
function changesObject({ operation, subresource }: ChangeAttributes): boolean {
  return operation !== 'CONNECT' && subresource !== 'token' && subresource !== 'eviction';
}

/**
 * The change that led to the deletion of a missing object, if there are later records about it: an UPDATE removed its last finalizer, or an eviction
 * deleted it without a DELETE. `records`: newest first.
 */
export function deletionIn(records: readonly VerifiedRecord[], object: ObjectName): ChangeAttributes | undefined {
  for (const attributes of records.flatMap(writesIn).filter(isWriteTo(object))) {
    const { operation, subresource } = attributes;
    if ((operation === 'DELETE' && subresource === '') || subresource === 'eviction') return attributes;
    if (operation === 'CREATE' && subresource === '') return undefined;
  }
  return undefined;
}

/** For an object whose newest record is its deletion. */
export function afterDeletion(
  live: JsonObject | undefined,
  { user }: Pick<ChangeAttributes, 'user'>,
): readonly ['MATCH' | 'DRIFT', string] {
  if (live === undefined) return ['MATCH', `deleted by ${user}, as recorded`];
  if (at(live, 'metadata', 'deletionTimestamp') !== undefined)
    return ['MATCH', `being deleted by ${user}, as recorded; waiting for the grace period or finalizers`];
  return ['DRIFT', 'the deletion is recorded, but the object exists'];
}

/** For an existing object that the control plane created. */
export function madeByControlPlane(
  live: JsonObject,
  { uid, user }: Pick<ChangeAttributes, 'uid' | 'user'>,
): readonly ['DRIFT' | 'BODY_UNAVAILABLE', string] {
  if (uid !== '' && at(live, 'metadata', 'uid') !== uid)
    return ['DRIFT', 'this is not the recorded object: it has a different uid'];
  return ['BODY_UNAVAILABLE', `made by ${user}: the log stores only hashes of writes by the control plane`];
}
