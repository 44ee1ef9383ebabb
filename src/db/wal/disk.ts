/**
 * The part of a disk that the log needs. `node-disk.ts` is the real one; tests and the simulator use a simulated one (lost unsynced tail, torn
 * writes, bit flips, failing sync). Failures reject with an error that has the `code` of the operating system (EIO, ENOSPC, ...).
 */
export interface Disk {
  /** Names in a directory, in any order; undefined if the directory does not exist. */
  list(dir: string): Promise<readonly string[] | undefined>;
  /** Creates a directory with its parents, and makes this durable. */
  makeDirectory(dir: string): Promise<void>;
  open(path: string, options: { readonly create: boolean }): Promise<DiskFile>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** After it resolved, creations, renames and removals in the directory survive a power failure. */
  syncDirectory(dir: string): Promise<void>;
}

export interface DiskFile {
  size(): Promise<number>;
  /** Returns fewer bytes at the end of the file. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Writes all of the bytes, or rejects. */
  write(offset: number, bytes: Uint8Array): Promise<void>;
  /** fdatasync: after it resolved, everything written before the call survives a power failure. */
  sync(): Promise<void>;
  close(): Promise<void>;
}
