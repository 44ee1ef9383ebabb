import { closeSync, fsyncSync, openSync } from 'node:fs';

/** A created or renamed file survives a power failure only if its directory was synced too. */
export function syncDirectory(path: string): void {
  const fd = openSync(path, 'r');
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}
