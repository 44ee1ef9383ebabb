import { createReadStream, mkdirSync, rmSync, statSync, symlinkSync, unlinkSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { restoreMarker } from '../../db/index.ts';
import { diskSpaceAt, fileBytes } from '../../files/disk-space.ts';
import { replaceDurableFile } from '../../files/durable-file.ts';
import { newScratchIn } from '../../files/scratch-dir.ts';
import { counted, type Progress } from './progress.ts';
import { noSpace, tmpdirRoomBytes } from './scratch.ts';

/** For the small files, and the first two segments of the new consensus log. */
const MARGIN_BYTES = 17 * 2 ** 20;
/** An old database is not kept where it would leave less than its own size, and less than this share of the volume. */
const FREE_SHARE_MIN = 0.1;

/**
 * The databases of a backup that do not fit beside the old ones. Each is unpacked and verified in the temporary directory, behind a link in the staging
 * directory. Only then the old one is deleted.
 */
export class Overflow {
  readonly #dataDir: string;
  readonly #stagedData: string;
  /** By the name of a database below the data directory. */
  readonly #scratch = new Map<string, string>();
  /** What these will take of the volume, beyond what they replace. */
  #pendingBytes = 0;

  constructor(dataDir: string, stagedData: string) {
    this.#dataDir = dataDir;
    this.#stagedData = stagedData;
  }

  get deletesDatabase(): boolean {
    return this.#scratch.size > 0;
  }

  /** Before the first byte of a database is written. Throws BACKUP_NO_SPACE. */
  makeRoom(name: string, bytes: number): void {
    const space = diskSpaceAt(this.#dataDir);
    const freeBytes = space.freeBytes - MARGIN_BYTES - Math.max(0, this.#pendingBytes);
    const oldBytes = fileBytes(join(this.#dataDir, name));
    if (freeBytes - bytes >= Math.min(oldBytes, FREE_SHARE_MIN * space.totalBytes)) return;
    if (freeBytes + oldBytes < bytes) throw noSpace(bytes, { dir: this.#dataDir, room: freeBytes + oldBytes });
    const temporary = { dir: tmpdir(), room: tmpdirRoomBytes() };
    const isOtherDisk = temporary.room >= bytes && statSync(tmpdir()).dev !== statSync(this.#dataDir).dev;
    if (!isOtherDisk) {
      if (freeBytes < bytes)
        throw noSpace(bytes, { dir: this.#dataDir, room: freeBytes }, ...(temporary.room < bytes ? [temporary] : []));
      return;
    }
    const [scratch, link] = [newScratchIn(tmpdir()), dirname(join(this.#stagedData, name))];
    this.#scratch.set(name, scratch);
    this.#pendingBytes += bytes - oldBytes;
    mkdirSync(dirname(link), { recursive: true, mode: 0o700 });
    symlinkSync(scratch, link);
  }

  /** Without its database, the only node would begin the chain anew. So a marker keeps it from starting until `finish`, also that of a later restore. */
  async moveToVolume(progress: Progress): Promise<void> {
    if (!this.deletesDatabase) return;
    replaceDurableFile(join(this.#dataDir, restoreMarker), '', 0o600);
    for (const name of this.#scratch.keys()) {
      rmSync(join(this.#dataDir, name));
      console.log(`deleted ${join(this.#dataDir, name)}, because the volume has no room for both databases`);
    }
    for (const [name, scratch] of this.#scratch) {
      const [source, target] = [join(scratch, 'data.mdb'), join(this.#stagedData, name)];
      unlinkSync(dirname(target));
      mkdirSync(dirname(target), { mode: 0o700 });
      const content = counted(createReadStream(source), 'copying to the volume', fileBytes(source), progress);
      await writeFile(target, content, { mode: 0o600, flush: true });
    }
  }

  /** The databases are in place. */
  finish(): void {
    rmSync(join(this.#dataDir, restoreMarker), { force: true });
  }

  removeScratch(): void {
    for (const scratch of this.#scratch.values()) rmSync(scratch, { recursive: true, force: true });
  }
}
