/** What the log adds to an object that is missing from the cluster, before its deletion is judged like one that a watch has shown. */
import { isOpenFinding, listAt } from '../../change/index.ts';
import { newestVersionFirst } from '../../execution/resource-version.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { Finding } from '../../modules/findings/types.ts';
import type { RecordReader } from '../log/record-reader.ts';
import { objectPairOf } from '../watch/normalised-object.ts';
import type { AdmittedRecord } from '../drift/admitted-record.ts';
import type { KnownObject, KnownObjects } from './known-objects.ts';
import { nameKey } from '../drift/tracked-object.ts';

/** Begins the uid of an object of which only the name is known. */
export const UNKNOWN_UID = 'unknown-';

export interface MissingObject extends KnownObject {
  /** The resourceVersion under which it is reported. */
  readonly reportedAs: bigint;
}

interface Deps {
  readonly records: Pick<RecordReader, 'of' | 'writes' | 'body'>;
  readonly known: Pick<KnownObjects, 'mayDisappear' | 'mayAnyDisappear'>;
  /** All about objects, open and closed. */
  readonly findings: readonly Finding[];
  readonly needed: number;
}

/** Undefined if a finding already has its deletion, or if the control plane may have deleted it. */
export async function missingObject(
  deps: Deps,
  resource: ApiResource,
  known: KnownObject,
): Promise<MissingObject | undefined> {
  const { records, findings, needed } = deps;
  const isOfIt = (uid: string): boolean => uid === known.uid || known.uid.startsWith(UNKNOWN_UID);
  const listed = findings.flatMap((finding) => {
    const isOpen = isOpenFinding(finding);
    return finding.objects
      .filter(
        (one) => nameKey(one) === nameKey(known) && (isOfIt(one.uid) || (isOpen && one.uid.startsWith(UNKNOWN_UID))),
      )
      .map((one) => ({ ...one, isOpen }));
  });
  const deletions = listed.filter(({ reason }) => reason === 'deleted');
  if (deletions.some(({ by }) => by.length >= needed)) return undefined;
  for await (const write of records.writes('object', known)) {
    const isByControlPlane = write !== null && !write.isAdmitted && !('undecided' in write);
    if (isByControlPlane && write.attributes.operation === 'DELETE' && isOfIt(write.attributes.uid)) return undefined;
  }

  const { last, revision } = await lastWrite(records, known);
  const body = last && (await records.body(last));
  const object = typeof body === 'object' ? objectPairOf(body).new : null;
  if (object !== null && deps.known.mayDisappear({ resource, object })) return undefined;
  const wasSeen = known.resourceVersion !== '';
  if (object === null && !wasSeen && (deps.known.mayAnyDisappear(known) || last?.attestation.attributes.owner))
    return undefined;
  // A controller may have adopted or orphaned the object since its record.
  const isNewer = newestVersionFirst(last?.attestation.attributes.resourceVersion ?? '', known.resourceVersion) <= 0;
  const ownerReferences =
    object !== null && isNewer ? listAt(object, 'metadata', 'ownerReferences') : known.ownerReferences;

  // Observers confirm an object only if they name the same version, and each may have seen another one last. So they take it from the log.
  const unconfirmed = deletions.find(({ isOpen }) => isOpen);
  const agreed = listed.filter(({ by }) => by.length >= needed).flatMap((one) => revisionOf(one.resourceVersion) ?? []);
  const reportedAs =
    revisionOf(unconfirmed?.resourceVersion ?? '') ?? agreed.reduce((a, b) => (a > b ? a : b), revision + 1n);
  return { ...known, uid: unconfirmed?.uid ?? known.uid, ownerReferences, reportedAs };
}

/** The newest record with the whole object, and the newest version that the log has of it or of an earlier object with its name. */
async function lastWrite(
  records: Deps['records'],
  known: KnownObject,
): Promise<{ readonly last: AdmittedRecord | undefined; readonly revision: bigint }> {
  let last: AdmittedRecord | undefined;
  let revision: bigint | undefined;
  for await (const record of records.of(known)) {
    if (record === null || (last !== undefined && revision !== undefined)) break;
    const { uid, operation, subresource, resourceVersion } = record.attestation.attributes;
    if (uid === known.uid && subresource === '' && operation !== 'DELETE') last ??= record;
    if (uid === known.uid || last !== undefined) revision ??= revisionOf(resourceVersion);
  }
  return { last, revision: revision ?? 0n };
}
