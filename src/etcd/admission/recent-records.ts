import { generatedPlaces } from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { basisOfResult, type Basis } from '../../governance/basis.ts';
import { previousLeaf } from '../../ledger/audit-index.ts';
import { objectKey } from '../../modules/admission/state-keys.ts';
import { blockTimeMs, payloadOf, recordAt } from '../../views/stored-leaf.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import { stateDocument } from '../../replica/state-document.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { ValidatorId } from '../../types/brand.ts';
import type { ChangeAttestation, ChangeAttributes, ObjectPlace } from '../../types/change.ts';
import type { RecordUse } from '../ports.ts';

/** An API server gives up a request after this time. Five seconds later, observers may free the approval for another use. */
const RECORD_VALID_MS = 60_000;
/** Of one object within that time. The search does not pause, so it must be short. */
const LEAVES_MAX = 500;

export type MainLeaves = Pick<NodeDatabase, 'readLeaf' | 'state'>;

export interface RecentRecord {
  readonly use: RecordUse;
  readonly attestation: ChangeAttestation;
  /** It attested the change, and has its body. */
  readonly node: ValidatorId;
  readonly basis: Basis;
}

/** The ADMITTED records of an object that still count, newest first. RECORDED ones never do: one node can invent them. */
export function* recentRecords(
  state: Pick<LedgerReader, 'stateGet'>,
  leaves: MainLeaves,
  place: ObjectPlace,
  nowMs: number,
): Generator<RecentRecord> {
  yield* recordsAt(state, leaves, place, nowMs);
  for (const other of generatedPlaces(place))
    yield* recordsAt(state, leaves, other, nowMs).filter(({ attestation }) => attestation.attributes.generatedName);
}

function* recordsAt(...[state, leaves, place, nowMs]: Parameters<typeof recentRecords>): Generator<RecentRecord> {
  const newest = objectKey(nativeBackend.sha256, place as ChangeAttributes);
  let leaf = stateDocument(state, newest)?.leaf ?? null;
  for (let i = 0; leaf !== null && i < LEAVES_MAX; i += 1) {
    const record = recordAt(leaves, leaf);
    const timeMs = record && blockTimeMs(leaves, leaves.state(record.height)?.logSize ?? 0);
    if (record === undefined || timeMs === undefined || timeMs + RECORD_VALID_MS < nowMs) return;
    const payload = payloadOf(record);
    if (payload.kind === 'mutation' && record.result.decision === 'ADMITTED')
      yield {
        use: { id: String(leaf), notAfterMs: timeMs + RECORD_VALID_MS },
        attestation: payload.attestation,
        node: payload.node,
        basis: basisOfResult(record.result),
      };
    leaf = previousLeaf(payload, record.prev, 'object', auditKey.object(place));
  }
}
