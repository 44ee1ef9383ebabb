import { basisOfResult } from '../../governance/basis.ts';
import type { RecordedWrite } from './never-stored.ts';
import { mutationLifeMs } from '../../replica/pool/mempool.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { backgroundSlicer } from '../../time-slicer.ts';
import type { ClusterId, LeafIndex } from '../../types/brand.ts';
import { blockTimeMs, payloadOf, recordAt } from '../../views/stored-leaf.ts';

/** A new watch does not show older writes, because etcd is compacted every five minutes. */
const rememberedMs = 600_000;

/**
 * Admitted changes of a cluster among the leaves `from` to `to`, without those that were decided too long ago, and those
 * that used up an approval: observers report on them earlier.
 */
export async function* recordedWrites(
  store: Pick<NodeDatabase, 'readLeaf' | 'state' | 'heightOfLeaf' | 'index'>,
  cluster: ClusterId,
  from: number,
  to: number,
  nowMs: number,
): AsyncGenerator<RecordedWrite, void> {
  let blockEnd = from;
  let decidedMs = 0;
  // With two webhooks, every second leaf is a witness without a decision.
  const admitted = store.index('decision', 'ADMITTED', { from, before: to, limit: to - from }).toReversed();
  const yieldIfDue = backgroundSlicer();
  for (const leaf of admitted) {
    await yieldIfDue();
    if (leaf >= blockEnd) {
      blockEnd = store.state(store.heightOfLeaf(leaf) ?? -1)?.logSize ?? 0;
      decidedMs = blockTimeMs(store, blockEnd) ?? 0;
    }
    if (decidedMs < nowMs - rememberedMs) continue;
    const stored = recordAt(store, leaf);
    if (stored === undefined) continue;
    const isReserved = basisOfResult(stored.result).kind === 'approval' && stored.result.binding !== 'result';
    if (isReserved) continue;
    const payload = payloadOf(stored);
    if (payload.kind !== 'mutation' || payload.attestation.attributes.cluster !== cluster) continue;
    const { attributes, commitment } = payload.attestation;
    // With receipts, a change may have been allowed long before its block.
    const allowedMs =
      payload.height === undefined ? decidedMs : Math.min(decidedMs, payload.notAfterMs - mutationLifeMs);
    yield { leaf: leaf as LeafIndex, attributes, commitment: commitment.strict, decidedMs: allowedMs };
  }
}
