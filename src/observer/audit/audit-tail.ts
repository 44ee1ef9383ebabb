import { open, readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import type { WatchProgress } from '../health.ts';

const everyMs = 500;
const chunkBytes = 1024 * 1024;
/** One audit event at level RequestResponse may hold two objects; a longer line is skipped. */
const lineCharsMax = 16 * 1024 * 1024;

interface Deps {
  readonly file: string;
  /** Where the previous process stopped; null for the end of the file. */
  readonly from: AuditPosition | null;
  readonly onLine: (line: string) => void;
  /** Everything before this position was handed over. */
  readonly onPosition: (position: AuditPosition) => void;
  readonly warn: (message: string, details: object) => void;
}

export interface AuditPosition {
  /** The inode: if it changes, this is a new file, which is read from its start. */
  readonly inode: number;
  readonly offset: number;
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
      const former = await this.#former(this.#position.inode);
      if (former !== undefined) await this.#readOn(former, this.#position);
      if (this.#stopped) return;
    }
    if (this.#position.inode !== inode || this.#position.offset > size) {
      this.#position = { inode, offset: 0 };
      this.#rest = '';
      this.#decoder = new StringDecoder('utf8');
    }
    if (this.#position.offset === size) return;
    await this.#readOn(this.#deps.file, this.#position);
    // The next process reads an incomplete line again.
    this.#deps.onPosition({ inode, offset: this.#position.offset - Buffer.byteLength(this.#rest) });
  }

  /** The file before the last rotation has a new name: its last lines are read first. */
  async #former(inode: number): Promise<string | undefined> {
    const folder = dirname(this.#deps.file);
    for (const name of await readdir(folder)) {
      const file = join(folder, name);
      if ((await stat(file).catch(() => undefined))?.ino === inode) return file;
    }
    return undefined;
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
        this.#take(this.#decoder.write(buffer.subarray(0, bytesRead)));
      }
    } finally {
      await file.close();
    }
  }

  #take(text: string): void {
    const lines = (this.#rest + text).split('\n');
    this.#rest = lines.pop() ?? '';
    if (this.#rest.length > lineCharsMax) this.#rest = '';
    for (const line of lines) {
      if (line === '') continue;
      try {
        this.#deps.onLine(line);
      } catch (error) {
        // A bad line must not stop the reading of later lines.
        this.#deps.warn('a line of the audit log could not be parsed', { reason: (error as Error).message });
      }
    }
  }
}
