import { decodeWalRecord, type LoggedRecord } from '../../codec/consensus-wal.ts';
import { BLOCK_BYTES_CAP } from '../../schema/limits.ts';
import type { SignedTriple, WriteAheadLog } from '../../ports/log-file.ts';
import type { openWal, NodeDatabase } from '../../db/index.ts';
import { walCreatedKey } from '../signing/signing-fence.ts';
import { decodeOpenBlockRecord, isOpenBlockRecord, type OpenBlockRecord } from './open-block-record.ts';

export interface ConsensusLog {
  readonly wal: WriteAheadLog;
  readonly records: readonly LoggedRecord[];
  readonly openBlocks: readonly OpenBlockRecord[];
  readonly position: SignedTriple | null;
  /** Why this node must not sign; empty if it may. */
  readonly fenceReason: string;
}

/**
 * Opens the consensus log of a database. If the log is corrupt or missing, the node does not know what it has signed: it is fenced. It follows the chain,
 * signs nothing, and reports why, until an operator decides. The log is not changed.
 */
export async function openConsensusLog(
  store: Pick<NodeDatabase, 'local'>,
  dir: string,
  open: typeof openWal,
): Promise<ConsensusLog> {
  const isKnown = store.local.get(walCreatedKey) !== undefined;
  const { wal, replay } = await open(dir, { mode: isKnown ? 'resume' : 'create' });
  if (!isKnown) await store.local.put(walCreatedKey, new Uint8Array([1]));
  const { condition, detail, triple: position } = replay;
  if (condition === 'damaged' || condition === 'missing')
    return { wal, records: [], openBlocks: [], position, fenceReason: `consensus log ${condition}: ${detail}` };
  const ofCore = replay.records.filter((bytes) => !isOpenBlockRecord(bytes));
  const records = ofCore.map((bytes) => decodeWalRecord(bytes, BLOCK_BYTES_CAP));
  const openBlocks = replay.records.filter(isOpenBlockRecord).map(decodeOpenBlockRecord);
  return { wal, records, openBlocks, position, fenceReason: '' };
}
