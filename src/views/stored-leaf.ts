import { fromBase64, utf8Decode } from '../codec/index.ts';
import { STATEMENT_PAYLOAD_TYPE } from '../ledger/statement.ts';
import type { NodeDatabase } from '../db/index.ts';
import type { ChangeAttestation } from '../types/change.ts';
import type { BlockLeaf, Leaf } from '../types/leaf.ts';
import type { Payload } from '../types/transaction.ts';

// This file reads without the checks of `decodeLeaf` and `decodeTransaction`: this node made them when it executed the block, and they cost several times as
// much as the rest.

type Leaves = Pick<NodeDatabase, 'readLeaf'>;

/** Undefined if the leaf is that of a block, or not stored here. */
export function recordAt(store: Leaves, index: number): Leaf | undefined {
  const leaf = leafAt(store, index);
  return leaf === undefined || 'block' in leaf ? undefined : leaf;
}

export function payloadOf({ tx: { payload, payloadType } }: Leaf): Payload {
  const json: unknown = JSON.parse(utf8Decode(fromBase64(payload)));
  return payloadType === STATEMENT_PAYLOAD_TYPE
    ? (json as { readonly predicate: Payload }).predicate
    : (json as Payload);
}

/** Undefined also if the record is not a change. */
export function attestationAt(store: Leaves, index: number): ChangeAttestation | undefined {
  const record = recordAt(store, index);
  const payload = record && payloadOf(record);
  return payload?.kind === 'mutation' ? payload.attestation : undefined;
}

/** The time of the block after which the log has this size; undefined if its last leaf is not stored here. */
export function blockTimeMs(store: Leaves, logSize: number): number | undefined {
  const leaf = leafAt(store, logSize - 1);
  return leaf !== undefined && 'block' in leaf ? leaf.block.timeMs : undefined;
}

function leafAt(store: Leaves, index: number): Leaf | BlockLeaf | undefined {
  const bytes = index < 0 ? undefined : store.readLeaf(index);
  return bytes === undefined ? undefined : (JSON.parse(utf8Decode(bytes)) as Leaf | BlockLeaf);
}
