/** Directories for a temporary copy of the database. Each has the pid of its process in its name. */
import { accessSync, constants, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

const PREFIX = 'chain-node-copy-';

export const newScratchIn = (parent: string): string => mkdtempSync(join(parent, `${PREFIX}${process.pid}-`));

/** Those of killed processes, which would take the space for ever, and keep erased content. */
export function removeAbandonedScratch(parent: string): void {
  for (const name of isWritable(parent) ? readdirSync(parent) : []) {
    const pid = name.startsWith(PREFIX) ? Number.parseInt(name.slice(PREFIX.length), 10) : 0;
    const path = join(parent, name);
    if (pid > 0 && !isAnotherProcess(pid) && isWritable(path)) rmSync(path, { recursive: true, force: true });
  }
}

function isAnotherProcess(pid: number): boolean {
  try {
    return pid !== process.pid && process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

export function isWritable(dir: string): boolean {
  try {
    accessSync(dir, constants.R_OK | constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
