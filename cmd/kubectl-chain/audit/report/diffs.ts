import { recordOf } from '../../../../src/client/answer.ts';
import { mapConcurrently } from '../../core/chain/concurrency.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { diffOrReason } from '../../core/records/bodies.ts';
import type { Row } from './row.ts';

const BODIES_AT_ONCE = 4;

export const hasContent = ({ bodyHash, erased }: Row): boolean => bodyHash !== '' && !erased;

/** The diff of each row, verified against its record; null if no node gives it to this member. Without the command line of a `kubectl exec`, which only voters may read. */
export async function diffsOf(
  session: Session,
  identity: Identity | undefined,
  rows: readonly Row[],
): Promise<readonly (readonly string[] | null)[]> {
  if (identity === undefined) return rows.map(() => null);
  const leaves = await session.reader.leaves(rows.map(({ record }) => record ?? 0));
  return mapConcurrently(leaves, BODIES_AT_ONCE, async (leaf) => {
    const { payload } = recordOf(leaf).transaction;
    return payload.kind === 'mutation' ? (await diffOrReason(session, identity, payload.attestation, null)).diff : null;
  });
}
