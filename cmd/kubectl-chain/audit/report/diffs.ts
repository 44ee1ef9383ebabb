import { recordOf } from '../../../../src/client/answer.ts';
import type { Finding, FoundObject } from '../../../../src/modules/findings/types.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../../../../src/review/chain/concurrency.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { diffOrReason } from '../../../../src/review/records/bodies.ts';
import { withAllWrites } from '../../../../src/review/ratification/all-writes.ts';
import { findingById } from '../../../../src/review/ratification/findings.ts';
import { foundContents } from '../findings/found-content.ts';
import { objectKeyOf } from '../history/approvals/bypasses.ts';
import type { Row } from './row.ts';

export const hasContent = ({ bodyHash, erased }: Row): boolean => bodyHash !== '' && !erased;

/** The diff of each row, verified against its record; null if no node gives it to this member. Without the command line of a `kubectl exec`, which only voters may read. */
export async function diffsOf(
  session: Session,
  identity: Identity | undefined,
  rows: readonly Row[],
): Promise<readonly (readonly string[] | null)[]> {
  if (identity === undefined) return rows.map(() => null);
  const leaves = await session.reader.leaves([...new Set(rows.map(({ record }) => record ?? 0))]);
  const findings = new Map<Row['record'], Promise<Finding>>();
  return mapConcurrently(rows, READ_AT_ONCE_MAX, async ({ record, cluster, finding: id, bypass }) => {
    if (id !== undefined && bypass !== undefined) {
      const finding = findings.get(record) ?? wholeFinding(session, cluster, id);
      findings.set(record, finding);
      return foundDiff(session, identity, await finding, bypass);
    }
    const leaf = leaves.find(({ index }) => index === record);
    const payload = leaf && recordOf(leaf).transaction.payload;
    return payload?.kind === 'mutation'
      ? (await diffOrReason(session, identity, payload.attestation, null)).diff
      : null;
  });
}

async function wholeFinding(session: Session, cluster: string, id: number): Promise<Finding> {
  const finding = await findingById(session.reader, cluster, id);
  return (await withAllWrites(session, finding)) ?? finding;
}

async function foundDiff(
  session: Session,
  identity: Identity,
  finding: Finding,
  { object, versions }: NonNullable<Row['bypass']>,
): Promise<readonly string[] | null> {
  const isMeant = (one: FoundObject): boolean => objectKeyOf(one) === object && versions.includes(one.resourceVersion);
  const diffs = (await foundContents(session, identity, finding, isMeant)).map(({ diff }) => diff);
  // A part would pass for the whole change.
  return diffs.length === 0 || diffs.includes(null) ? null : diffs.flatMap((diff) => diff ?? []);
}
