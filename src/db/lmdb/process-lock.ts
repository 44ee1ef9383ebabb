import { randomUUID } from 'node:crypto';
import { accessSync, constants, existsSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { ChainError } from '../../errors/chain-error.ts';
import { storeFailure } from './failure.ts';
import { mayRun, readHolder, thisProcess, writeHolder, type Holder } from './lock-holder.ts';

/** Empty, and never deleted: two processes could otherwise lock two files of this name. */
const kernelLockName = 'flock';
const holderName = 'lock';
/** How long to wait for a killed process to end: it releases its memory before its locks. */
const ENDING_MAX_MS = 3_000;
const ENDING_POLL_MS = 20;
const SQLITE_BUSY = 5;

/**
 * Two nodes on one data directory would sign twice. So the kernel holds a lock on a file in it, which every process that sees the file respects, in
 * whatever namespaces, and which ends with its process.
 *
 * A second file names the holder. It is for the message, and for holders that the kernel cannot answer for: one on another
 * machine, and one whose locked file was deleted.
 */
export class ProcessLock {
  readonly #locked: DatabaseSync;
  readonly #holderFile: string;
  readonly #token: string;

  private constructor(locked: DatabaseSync, holderFile: string, token: string) {
    this.#locked = locked;
    this.#holderFile = holderFile;
    this.#token = token;
  }

  /** Throws STORE_IN_USE, STORE_PERMISSION, STORE_FULL or STORE_IO. */
  static async take(dir: string): Promise<ProcessLock> {
    const untilMs = performance.now() + ENDING_MAX_MS;
    for (;;) {
      const taken = ProcessLock.#tryTake(dir);
      if (taken instanceof ProcessLock) return taken;
      if (performance.now() >= untilMs) throw taken;
      await sleep(ENDING_POLL_MS);
    }
  }

  static #tryTake(dir: string): ProcessLock | ChainError<'STORE_IN_USE'> {
    const [file, holderFile] = [join(dir, kernelLockName), join(dir, holderName)];
    let locked: DatabaseSync | undefined;
    try {
      locked = lockExclusively(file);
      const holder = readHolder(holderFile);
      if (locked === undefined) return inUse(dir, holder, true);
      const self = thisProcess(randomUUID(), statSync(file, { bigint: true }).ino);
      if (holder !== undefined && holder.kernelLock !== self.kernelLock && mayRun(holder)) {
        locked.close();
        return inUse(dir, holder, false);
      }
      writeHolder(holderFile, self);
      return new ProcessLock(locked, holderFile, self.token);
    } catch (error) {
      locked?.close();
      throw storeFailure(file, 'lock', error);
    }
  }

  release(): void {
    if (!this.#locked.isOpen) return;
    if (readHolder(this.#holderFile)?.token === this.#token) rmSync(this.#holderFile, { force: true });
    this.#locked.close();
  }
}

function inUse(dir: string, holder: Holder | undefined, isLocked: boolean): ChainError<'STORE_IN_USE'> {
  return new ChainError('STORE_IN_USE', { dir, pid: holder?.pid ?? null, host: holder?.host ?? null, isLocked });
}

/**
 * Node.js has no call for file locks, but its SQLite takes one with fcntl(2) for an exclusive transaction. This one never commits, so nothing is
 * written. Nothing else in the process may open the file: closing any descriptor of it ends the lock. Undefined if the file is locked already.
 */
function lockExclusively(file: string): DatabaseSync | undefined {
  // SQLite would silently open a file that it may not write for reading, and take no exclusive lock.
  if (existsSync(file)) accessSync(file, constants.R_OK | constants.W_OK);
  const db = new DatabaseSync(file);
  try {
    db.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
    return db;
  } catch (error) {
    db.close();
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) return undefined;
    throw error;
  }
}
