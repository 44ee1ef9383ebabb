import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { isChainError } from '../../errors/chain-error.ts';
import { Spool, type Disk } from '../../db/index.ts';
import { firstEntry } from './uncommitted-receipts.ts';

/** Throws STORE_IO. A corrupt list is removed: its id was known, so `completeness.ts` notices that it is gone. */
export async function openReceiptSpool(
  dir: string,
  disk: Disk,
  newId = (): string => randomBytes(16).toString('hex'),
): Promise<Spool> {
  const open = async (): Promise<Spool> => {
    const spool = await Spool.open(dir, { newId, disk });
    // Only a list with a file keeps its id.
    if (spool.next === 0) await spool.append([firstEntry]);
    return spool;
  };
  try {
    return await open();
  } catch (error) {
    if (!isChainError(error, 'STORE_DAMAGED')) throw error;
    for (const name of (await disk.list(dir)) ?? []) await disk.remove(join(dir, name));
    await disk.syncDirectory(dir);
    return open();
  }
}
