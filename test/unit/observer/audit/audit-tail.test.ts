import { appendFileSync, mkdtempSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { AuditTail, type AuditPosition } from '../../../../src/observer/audit/audit-tail.ts';

let folder: string;
let file: string;
let tail: AuditTail | undefined;
let lines: string[];
let warnings: string[];
let position: AuditPosition | null;
let linesMax: number;
let rotations: number;
beforeEach(() => {
  rotations = 0;
  linesMax = Infinity;
  folder = mkdtempSync(join(tmpdir(), 'audit-tail-'));
  file = join(folder, 'audit.log');
  [lines, warnings, position] = [[], [], null];
});
afterEach(() => {
  tail?.stop();
  rmSync(folder, { recursive: true, force: true });
});

function follow(from: AuditPosition | null, onLine = (line: string): void => void lines.push(line)): void {
  tail = new AuditTail({
    file,
    from,
    onLine,
    isPaused: () => lines.length >= linesMax,
    onPosition: (now) => (position = now),
    warn: (message) => void warnings.push(message),
  });
  tail.start();
}
const seen = (...expected: string[]) => expect.poll(() => lines, { timeout: 10_000 }).toEqual(expected);
/** Like the API server when the file is full. */
function rotate(...next: string[]): void {
  rotations += 1;
  renameSync(file, join(folder, `audit-2026-01-02T03-04-05.00${rotations}.log`));
  writeFileSync(file, next.map((line) => `${line}\n`).join(''));
}

test('no line is lost when the log is rotated between two reads, nor while the node is down (P4)', async () => {
  writeFileSync(file, 'before\n');
  follow(null);
  await expect.poll(() => tail?.progress.throughMs).toBeDefined();
  appendFileSync(file, 'a\n');
  await seen('a');
  appendFileSync(file, 'b\n');
  rotate('c');
  await seen('a', 'b', 'c');
  await expect.poll(() => position, { timeout: 30_000 }).toEqual({ inode: statSync(file).ino, offset: 2 });
  tail?.stop();
  appendFileSync(file, 'd\n');
  rotate('e');
  follow(position);
  await seen('a', 'b', 'c', 'd', 'e');
  expect(warnings).not.toContainEqual(expect.stringContaining('may be missed'));
});

test('a reader whose file was deleted warns once, and continues with the current file', async () => {
  writeFileSync(file, 'lost\n');
  const from = { inode: statSync(file).ino, offset: 0 };
  writeFileSync(`${file}.new`, 'a\n');
  renameSync(`${file}.new`, file);
  follow(from);
  await seen('a');
  appendFileSync(file, 'b\n');
  await seen('a', 'b');
  expect(warnings).toEqual([expect.stringContaining('may be missed')]);
});

test('a reader that is stopped within a large log reads no further', async () => {
  const mebibyte = 1_024 * 1_024;
  writeFileSync(file, `${'x'.repeat(1_023)}\n`.repeat(3 * 1_024));
  follow({ inode: statSync(file).ino, offset: 0 }, () => tail?.stop());
  await expect.poll(() => position?.offset, { timeout: 20_000 }).toBe(mebibyte);
  // A second read would continue.
  await sleep(1_500);
  expect(position?.offset).toBe(mebibyte);
});

test('a paused reader claims no progress, and continues with the next line, also after rotations (P4)', async () => {
  writeFileSync(file, 'a\nb\n');
  linesMax = 1;
  follow({ inode: statSync(file).ino, offset: 0 });
  await seen('a');
  appendFileSync(file, 'c\n');
  rotate('d');
  rotate('e');
  writeFileSync(join(folder, 'other-2026-01-02T03-04-05.009.log'), 'of another program\n');
  await sleep(1_000);
  expect([lines, position, tail?.progress.throughMs]).toEqual([['a'], null, undefined]);
  linesMax = Infinity;
  await seen('a', 'b', 'c', 'd', 'e');
});
