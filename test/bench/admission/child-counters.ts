/**
 * A preload (`node --import`) that counts what a node asks of the platform, so that the product needs no counters and any commit can be measured. On
 * SIGUSR2 it writes the totals to `$BENCH_COUNTS_DIR/PID`.
 */
import { createHook } from 'node:async_hooks';
import crypto from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import zlib from 'node:zlib';
import * as lmdb from 'lmdb';

/** Shorter inputs are keys and nodes of trees, not content. */
const CONTENT_BYTES_MIN = 256;
const { hash } = crypto;
const counts: Record<string, number> = {};
const seen = new Set<string>();

function count(name: string, times = 1): void {
  counts[name] = (counts[name] ?? 0) + times;
}

function countInput(name: string, input: unknown): void {
  count(name);
  if (!(typeof input === 'string' || input instanceof Uint8Array) || input.length < CONTENT_BYTES_MIN) return;
  const key = name + hash('sha256', input, 'base64');
  count(seen.has(key) ? `${name} of content, repeated` : `${name} of content, first`);
  seen.add(key);
}

/** Peers get whole frames, each behind its length. No other protocol of a node looks like that. */
function countFrames(bytes: unknown): void {
  if (!Buffer.isBuffer(bytes)) return;
  let [at, frames] = [0, 0];
  for (; at + 4 <= bytes.length; frames += 1) at += 4 + bytes.readUInt32BE(at);
  if (at !== bytes.length) return;
  count('messages to peers', frames);
  count('bytes to peers', bytes.length);
}

function spy<T extends object>(owner: T, method: keyof T, onCall: (...args: unknown[]) => void): void {
  const original = owner[method] as (...args: unknown[]) => unknown;
  Reflect.set(owner, method, function (this: unknown, ...args: unknown[]) {
    onCall(...args);
    return original.apply(this, args);
  });
}

spy(crypto, 'sign', () => count('signatures made'));
spy(crypto, 'verify', () => count('signatures checked'));
spy(crypto, 'hash', (_, input) => countInput('hashes', input));
spy(crypto, 'createHash', () => count('hashes'));
spy(crypto, 'createHmac', () => count('hashes'));
spy(JSON, 'parse', (text) => countInput('JSON.parse', text));
spy(zlib, 'deflateRawSync', () => count('compressions'));
spy(zlib, 'inflateRawSync', () => count('decompressions'));
spy(fs, 'fdatasyncSync', () => count('syncs'));
spy(Socket.prototype, 'write', countFrames);
spy(Worker.prototype, 'postMessage', () => count('thread hops'));
const file = await fs.promises.open(import.meta.filename);
for (const method of ['sync', 'datasync'] as const)
  spy(Object.getPrototypeOf(file) as typeof file, method, () => count('syncs'));
await file.close();
createHook({ init: (_, type) => (/^FSREQ|CLOSEREQ$/.test(type) ? count('thread hops') : undefined) }).enable();
syncBuiltinESMExports();

// lmdb adds each database that it opens to this map, which its types omit.
spy(Reflect.get(lmdb, 'allDbs') as Map<string, unknown>, 'set', (_, opened) => {
  const db = opened as lmdb.RootDatabase;
  spy(db, 'get', () => count('rows read'));
  spy(db, 'put', () => count('rows written'));
  spy(db, 'remove', () => count('rows written'));
  spy(db, 'batch', () => {
    count('database transactions');
    count('thread hops');
    // LMDB's thread syncs the pages, and then the root.
    count('syncs', 2);
  });
});

process.on('SIGUSR2', () => {
  const path = join(process.env['BENCH_COUNTS_DIR'] ?? '', String(process.pid));
  fs.writeFileSync(`${path}.new`, JSON.stringify(counts));
  fs.renameSync(`${path}.new`, path);
});
