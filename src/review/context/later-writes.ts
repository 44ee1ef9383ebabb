/** What the log shows of an object since a proposal was opened. It needs no access to the cluster. */
import type { VerifiedRecord } from '../../client/answer.ts';
import type { ChainReader } from '../../client/reader.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { basisOf, type Basis } from '../../governance/basis.ts';
import { objectKey } from '../../modules/admission/state-keys.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ChangeAttributes, Commitments, ObjectPlace } from '../../types/change.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { documentsBy } from '../chain/state-documents.ts';
import { objectHistory } from '../records/history.ts';
import { admittedIn, isWriteTo, writesIn } from '../records/latest-change.ts';
import { isWrite } from './likeness.ts';

const OBJECTS_MAX = 24;
const RECORDS_MAX = 50;

export interface LaterWrite {
  readonly record: number;
  readonly attributes: ChangeAttributes;
  /** Undefined for a write of the control plane. */
  readonly commitment: Commitments | undefined;
  readonly basis: Basis;
}

interface LaterWrites {
  /** For each object, the newest comes first. */
  readonly writes: readonly LaterWrite[];
  /** The objects that may have more writes than these. */
  readonly unsearched: readonly ObjectPlace[];
}

export async function writesAfter(
  reader: ChainReader,
  places: readonly ObjectPlace[],
  leaf: number,
): Promise<LaterWrites> {
  const objects = [...new Map(places.map((place) => [auditKey.object(place), place])).values()];
  const newest = await documentsBy(reader, objects, (one) => objectKey(nativeBackend.sha256, one as ChangeAttributes));
  const changed = objects.filter((one) => (newest.get(one)?.leaf ?? -1) > leaf);
  const histories = await mapConcurrently(changed.slice(0, OBJECTS_MAX), READ_AT_ONCE_MAX, async (place) => {
    const { records, next } = await objectHistory(reader, place, RECORDS_MAX);
    const writes = records.filter((one) => one.index > leaf && !isLost(one)).flatMap((one) => writesOf(one, place));
    return { writes, unsearched: next !== null && next > leaf ? [place] : [] };
  });
  return {
    writes: histories.flatMap(({ writes }) => writes),
    unsearched: [...histories.flatMap(({ unsearched }) => unsearched), ...changed.slice(OBJECTS_MAX)],
  };
}

const writesOf = (record: VerifiedRecord, place: ObjectPlace): readonly LaterWrite[] =>
  writesIn(record)
    .filter(isWriteTo(place))
    .filter(isWrite)
    .map((attributes) => ({
      record: record.index,
      attributes,
      commitment: admittedIn(record)?.commitment,
      basis: basisOf(record),
    }));

/** The gate admitted it, but observers have seen that the API server never stored it. */
function isLost({ index, observations }: VerifiedRecord): boolean {
  const reports = observations
    .flatMap(({ transaction: { payload } }) => (payload.kind === 'observation' ? payload.results : []))
    .filter(({ decision }) => decision === index);
  return reports.length > 0 && reports.every(({ persisted }) => !persisted);
}
