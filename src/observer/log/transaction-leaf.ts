import type { NamedWrite } from '../audit/audit-event.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import { INCLUSION_WINDOW_BLOCKS } from '../../modules/receipts/epoch.ts';
import { naturalKeyKey } from '../../execution/state-keys.ts';
import { decodeLeaf, transactionHash } from '../../ledger/index.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import { stateDocument } from '../../replica/state-document.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { Hash } from '../../types/brand.ts';

/** The clocks of the API server and of the chain may differ by this much. */
const clockErrorMs = 60_000;
/** Records of one user around one write. */
const leavesMax = 20_000;

/**
 * The leaf of a write for which a webhook named only the transaction, because it answered before the block. Null if there is none, undefined while it may
 * still come.
 */
export function leafOfTransaction(
  reader: Pick<LedgerReader, 'stateGet'>,
  store: Pick<NodeDatabase, 'readLeaf' | 'state' | 'heightOfLeaf' | 'index' | 'indexRange'>,
  tx: Hash,
  { user, atMs }: NamedWrite,
): number | null | undefined {
  // The state knows the transactions of the last blocks.
  const recent = stateDocument(reader, naturalKeyKey(tx))?.leaf;
  if (recent !== undefined) return recent;
  const newestAt = (ms: number): number => store.indexRange('time', { until: auditKey.time(ms) }, { limit: 1 })[0] ?? 0;
  // After these blocks, the transaction has no place any more.
  const lastHeight = (store.heightOfLeaf(newestAt(atMs + clockErrorMs)) ?? 0) + INCLUSION_WINDOW_BLOCKS;
  const before = store.state(lastHeight)?.logSize;
  if (before === undefined) return undefined;
  const leaves = store.index('actor', user, { from: newestAt(atMs - clockErrorMs), before, limit: leavesMax });
  return leaves.find((leaf) => transactionAt(store, leaf) === tx) ?? null;
}

function transactionAt(store: Pick<NodeDatabase, 'readLeaf'>, index: number): Hash | undefined {
  const bytes = store.readLeaf(index);
  const decoded = bytes === undefined ? undefined : decodeLeaf(bytes);
  return decoded?.kind === 'transaction' ? transactionHash(decoded.tx, nativeBackend.sha256) : undefined;
}
