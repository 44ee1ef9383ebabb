import type { BackupSummary } from '../../files/backup-archive.ts';
import { decodeBlock, type LoadedGenesis } from '../../ledger/index.ts';
import { storedSets } from '../../replica/blocks/stored-sets.ts';
import { openDatabaseForReading } from '../../db/index.ts';

export type StoredHead = Pick<BackupSummary, 'height' | 'timeMs' | 'validators'>;

/** Where the chain in a data directory ends. Throws the errors of `openDatabaseForReading`. */
export async function storedHead(dataDir: string, { genesis, hash }: LoadedGenesis): Promise<StoredHead> {
  const store = await openDatabaseForReading(dataDir, { chain: hash, whole: true });
  try {
    const height = Math.max(0, store.lastHeight());
    const block = store.block(height);
    const { validators } = storedSets(store)[0] ?? genesis;
    return { height, timeMs: block ? decodeBlock(block).header.timeMs : 0, validators: validators.length };
  } finally {
    await store.close();
  }
}
