import { statfsSync } from 'node:fs';
import { getSystemErrorName } from 'node:util';
import { ChainError } from '../../errors/chain-error.ts';
import { saysFull } from '../wal/failure.ts';

/** LMDB reports an incomplete write as EIO. If less than this is free on the disk, the cause was a full disk. */
const freeBytesMin = 16 * 1024 * 1024;
const causeTimeoutMs = 1_000;
/** MDB_PAGE_NOTFOUND, MDB_CORRUPTED, MDB_INVALID, MDB_BAD_TXN (which follows the others): LMDB's errors for a corrupt page. */
const damageCodes: readonly unknown[] = [-30797, -30796, -30793, -30782];

/**
 * The real cause of a failed lmdb commit: the error has a promise that rejects with the cause at about the same time. Waiting for it also avoids an
 * unhandled rejection.
 */
export async function causeOfCommit(error: unknown): Promise<unknown> {
  const cause: unknown = (error as { commitError?: unknown } | null)?.commitError;
  if (!(cause instanceof Promise)) return error;
  const late = new Promise<unknown>((resolve) => setTimeout(() => resolve(error), causeTimeoutMs).unref());
  const real = cause.then(
    () => error,
    (reason: unknown) => reason,
  );
  return Promise.race([real, late]);
}

/** Name of the system's error. lmdb gives its number, and for some errors only the text. */
function systemCode(error: unknown): string {
  const { code, message } = (error ?? {}) as { code?: unknown; message?: unknown };
  if (typeof code === 'string') return code;
  if (String(message ?? error).includes('MDB_MAP_FULL')) return 'ENOSPC';
  // Numbers below zero are LMDB's own (MDB_*).
  return typeof code === 'number' && code > 0 ? getSystemErrorName(-code) : '';
}

function isDiskFull(path: string): boolean {
  try {
    const { bavail, bsize } = statfsSync(path);
    return bavail * bsize < freeBytesMin;
  } catch {
    return false;
  }
}

/** Turns an error of the operating system or LMDB into a coded error. Returns coded errors unchanged. */
export function storeFailure(path: string, operation: string, error: unknown): ChainError {
  if (error instanceof ChainError) return error;
  const options = { cause: error };
  const detail = String((error as Error | null)?.message ?? error);
  if (damageCodes.includes((error as { code?: unknown } | null)?.code))
    return new ChainError('STORE_DAMAGED', { where: path, detail }, options);
  const code = systemCode(error);
  if (saysFull(code) || (code === 'EIO' && isDiskFull(path))) return new ChainError('STORE_FULL', { path }, options);
  switch (code) {
    case 'EACCES':
    case 'EPERM':
    case 'EROFS':
      return new ChainError('STORE_PERMISSION', { path, operation }, options);
    case 'ENOTDIR':
      return new ChainError('STORE_NOT_A_FOLDER', { path }, options);
    default:
      return new ChainError('STORE_IO', { path, operation, detail }, options);
  }
}
