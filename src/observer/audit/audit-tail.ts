import { open, readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { setTimeout as sleep } from 'node:timers/promises';
import type { WatchProgress } from '../health.ts';

const everyMs = 500;
const pauseMs = 50;
const chunkBytes = 1024 * 1024;
/** One audit event at level RequestResponse may hold two objects; a longer line is skipped. */
const lineCharsMax = 16 * 1024 * 1024;
/** The API server rotates `audit.log` to `audit-2026-01-02T03-04-05.678.log`. */
const ROTATION_TIME = /-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}/;
const FILE_GONE = 'a rotated audit log is gone, so events may be missed: keep more rotated files, uncompressed';

interface Deps {
  readonly file: string;
  /** Where the previous process stopped; null for the end of the file. */
  readonly from: AuditPosition | null;
  readonly onLine: (line: string) => void;
  /** Backpressure: while true, the next line waits. */
  readonly isPaused: () => boolean;
  /** Everything before this position was handed over. */
  readonly onPosition: (position: AuditPosition) => void;
  readonly warn: (message: string, details: object) => void;
}

export interface AuditPosition {
  /** The inode: if it changes, this is a new file, which is read from its start. */
  readonly inode: number;
  readonly offset: number;
}

interface RotatedFile {
  readonly file: string;
  readonly inode: number;
}

/** Follows the API server's audit log, one JSON event per line, across rotations. */
export class AuditTail {
  readonly #deps: Deps;
  #position: AuditPosition | null;
  #buffer: Buffer | undefined;
  #rest = '';
  #decoder = new StringDecoder('utf8');
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;
  #progress: WatchProgress = { throughMs: undefined, obstacle: '' };

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#position = deps.from;
  }

  /** By `performance.now()`; undefined while the file is missing or unreadable. */
  get progress(): WatchProgress {
    return this.#progress;
  }

  start(): void {
    void this.#check();
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }

  async #check(): Promise<void> {
    const sinceMs = performance.now();
    try {
      await this.#read();
      this.#progress = { throughMs: sinceMs, obstacle: '' };
    } catch (error) {
      const reason = (error as Error).message;
      if (this.#progress.obstacle === '') this.#deps.warn('the audit log cannot be read', { reason });
      this.#progress = { throughMs: undefined, obstacle: `the audit log cannot be read: ${reason}` };
    }
    if (!this.#stopped) this.#timer = setTimeout(() => void this.#check(), everyMs);
  }

  async #read(): Promise<void> {
    const { ino: inode, size } = await stat(this.#deps.file);
    this.#position ??= { inode, offset: size };
    if (this.#position.inode !== inode) {
      const files = await this.#rotatedSince(this.#position.inode);
      if (files.length === 0) this.#deps.warn(FILE_GONE, { file: this.#deps.file });
      for (const rotated of files) {
        // It was rotated after `stat`: the next check reads it.
        if (rotated.inode === inode) break;
        if (rotated.inode !== this.#position.inode) this.#beginFile(rotated.inode);
        await this.#readOn(rotated.file, this.#position);
        if (this.#stopped) return;
      }
    }
    if (this.#position.inode !== inode || this.#position.offset > size) this.#beginFile(inode);
    if (this.#position.offset === size) return;
    await this.#readOn(this.#deps.file, this.#position);
    // The next process reads an incomplete line again.
    this.#deps.onPosition({ inode, offset: this.#position.offset - Buffer.byteLength(this.#rest) });
  }

  #beginFile(inode: number): void {
    this.#position = { inode, offset: 0 };
    this.#rest = '';
    this.#decoder = new StringDecoder('utf8');
  }

  /** The file with this inode under its new name, then those that the API server rotated later, oldest first. */
  async #rotatedSince(from: number): Promise<readonly RotatedFile[]> {
    const folder = dirname(this.#deps.file);
    const current = basename(this.#deps.file);
    const rotated: RotatedFile[] = [];
    for (const name of (await readdir(folder)).sort()) {
      const file = join(folder, name);
      const inode = (await stat(file).catch(() => undefined))?.ino;
      if (inode === undefined || name === current) continue;
      const isNext = rotated.length === 0 ? inode === from : name.replace(ROTATION_TIME, '') === current;
      if (isNext) rotated.push({ file, inode });
    }
    return rotated;
  }

  async #readOn(path: string, { inode, offset: from }: AuditPosition): Promise<void> {
    const file = await open(path, 'r');
    try {
      // It was rotated at this moment: the next check finds both files.
      if ((await file.stat()).ino !== inode) return;
      const buffer = (this.#buffer ??= Buffer.alloc(chunkBytes));
      for (let offset = from; !this.#stopped;) {
        const { bytesRead } = await file.read(buffer, 0, chunkBytes, offset);
        if (bytesRead === 0) break;
        offset += bytesRead;
        this.#position = { inode, offset };
        await this.#take(this.#decoder.write(buffer.subarray(0, bytesRead)));
      }
    } finally {
      await file.close();
    }
  }

  async #take(text: string): Promise<void> {
    const lines = (this.#rest + text).split('\n');
    this.#rest = lines.pop() ?? '';
    if (this.#rest.length > lineCharsMax) this.#rest = '';
    for (const line of lines) {
      if (line === '') continue;
      // After a stop, the rest of the chunk is handed over: the position already includes it.
      while (this.#deps.isPaused() && !this.#stopped) await sleep(pauseMs);
      try {
        this.#deps.onLine(line);
      } catch (error) {
        // A bad line must not stop the reading of later lines.
        this.#deps.warn('a line of the audit log could not be parsed', { reason: (error as Error).message });
      }
    }
  }
}
