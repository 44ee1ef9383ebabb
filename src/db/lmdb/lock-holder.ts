import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';

/** Content of the file `lock`. */
export interface Holder {
  readonly pid: number;
  readonly host: string;
  /** Start of the process as the kernel counts it, so that a reused pid is not taken for the holder; empty if unknown. */
  readonly started: string;
  readonly token: string;
  /** Which kernel holds a lock for it, and on which inode. */
  readonly kernelLock?: string;
}

export function thisProcess(token: string, lockedInode: bigint): Holder {
  const host = hostname();
  const kernelLock = `${bootId() || host}/${lockedInode}`;
  return { pid: process.pid, host, started: startOf(process.pid), token, kernelLock };
}

export function writeHolder(file: string, holder: Holder): void {
  writeFileSync(`${file}.new`, `${JSON.stringify(holder)}\n`, { mode: 0o600 });
  renameSync(`${file}.new`, file);
}

/** Undefined if there is no file, or an incomplete one: it is complete before it gets its name, so only a power failure leaves that. */
export function readHolder(file: string): Holder | undefined {
  try {
    const holder = JSON.parse(readFileSync(file, 'utf8')) as Holder | null;
    return typeof holder?.host === 'string' && Number.isSafeInteger(holder.pid) ? holder : undefined;
  } catch (error) {
    if (error instanceof SyntaxError || (error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Judges by host name and pid, so it does not see into another pid namespace. Of another host it cannot know, and says yes. */
export function mayRun(holder: Holder): boolean {
  if (holder.host !== hostname()) return true;
  if (!isAlive(holder.pid) || isZombie(holder.pid)) return false;
  const started = startOf(holder.pid);
  return started === '' || holder.started === '' || started === holder.started;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** All its threads have ended, and its parent has not read its exit status yet. */
function isZombie(pid: number): boolean {
  return ['Z', 'X'].includes(statFields(pid)[0] ?? '') && threadsOf(pid) <= 1;
}

function threadsOf(pid: number): number {
  try {
    return readdirSync(`/proc/${pid}/task`).length;
  } catch {
    return 0;
  }
}

/** Field 22 of /proc/<pid>/stat with the boot id; empty where there is no such file system. */
function startOf(pid: number): string {
  const [boot, started] = [bootId(), statFields(pid)[19]];
  return boot === '' || started === undefined ? '' : `${boot}/${started}`;
}

/** The fields of /proc/<pid>/stat from the third (state) on. */
function statFields(pid: number): string[] {
  const stat = procFile(`${pid}/stat`);
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function bootId(): string {
  return procFile('sys/kernel/random/boot_id').trim();
}

function procFile(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8');
  } catch {
    return '';
  }
}
