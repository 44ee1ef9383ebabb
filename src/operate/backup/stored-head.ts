import type { BackupSummary } from '../../files/backup-archive.ts';
import { hasReplicas } from '../../governance/replicas.ts';
import { decodeBlock, type LoadedGenesis } from '../../ledger/index.ts';
import { storedSets } from '../../replica/blocks/stored-sets.ts';
import { openDatabaseForReading } from '../../db/index.ts';

export type StoredHead = Pick<BackupSummary, 'height' | 'timeMs' | 'validators'>;

export interface PresentHead extends StoredHead {
  readonly hasReplicas: boolean;
}

/** The fields of a backup's manifest. Throws the errors of `openDatabaseForReading`. */
export async function storedHead(dataDir: string, genesis: LoadedGenesis): Promise<StoredHead> {
  const { height, timeMs, validators } = await presentHead(dataDir, genesis);
  return { height, timeMs, validators };
}

/** Where the chain in a data directory ends. Throws the errors of `openDatabaseForReading`. */
export async function presentHead(dataDir: string, { genesis, hash }: LoadedGenesis): Promise<PresentHead> {
  const store = await openDatabaseForReading(dataDir, { chain: hash, whole: true });
  try {
    const height = Math.max(0, store.lastHeight());
    const block = store.block(height);
    const { validators } = storedSets(store)[0] ?? genesis;
    const timeMs = block ? decodeBlock(block).header.timeMs : 0;
    return { height, timeMs, validators: validators.length, hasReplicas: hasReplicas(validators) };
  } finally {
    await store.close();
  }
}
