import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** USER_HZ of every Linux that Node.js runs on. */
const TICKS_PER_SECOND = 100;
const BLOCK_BYTES = 512;
const IDLE_TURN_MS = 1_000;
const IDLE_TURNS_MAX = 60;
const IDLE_CPU_SHARE = 0.1;

/** Processor time, user and system, that these processes have used so far, in ms. Says more than a clock on a machine with neighbours. */
export function cpuMs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + ticksOf(pid), 0) * (1_000 / TICKS_PER_SECOND);
}

/** The same for the children of this process that have ended, and for theirs. */
export function endedChildrenCpuMs(): number {
  return ticksOf(process.pid, 13) * (1_000 / TICKS_PER_SECOND);
}

/** What the nodes do after a command, such as observing, counts for it, and must not slow down the next one. */
export async function untilIdle(nodes: readonly number[]): Promise<void> {
  for (let turn = 0; turn < IDLE_TURNS_MAX; turn += 1) {
    const beforeMs = cpuMs(nodes);
    await sleep(IDLE_TURN_MS);
    if (cpuMs(nodes) - beforeMs < IDLE_CPU_SHARE * IDLE_TURN_MS * nodes.length) return;
  }
}

function ticksOf(pid: number, field = 11): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The name in brackets may hold anything; fields 14 and 15 of the line are the 12th and 13th behind it.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return Number(fields[field]) + Number(fields[field + 1]);
}

/** Anonymous memory in bytes: pages of mapped files, which the kernel takes back, do not count. */
export const anonymousBytes = (pid: number): number => procField(pid, 'status', 'RssAnon') * 1_024;

/** With mapped files, such as the database and the program, which several processes may share. */
export const residentBytes = (pid: number): number => procField(pid, 'status', 'VmRSS') * 1_024;

/** The most resident memory that the process has had, with mapped files. */
export const peakBytes = (pid: number): number => procField(pid, 'status', 'VmHWM') * 1_024;

/** From sockets and files. */
export const bytesRead = (pid: number): number => procField(pid, 'io', 'rchar');

function procField(pid: number, file: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/${file}`, 'utf8'))?.[1]);
}

/** What the files really take, not how long they say that they are. */
export function bytesOnDisk(dir: string): number {
  return readdirSync(dir, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).blocks * BLOCK_BYTES, 0);
}
