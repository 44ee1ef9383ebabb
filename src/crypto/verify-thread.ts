import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { SignedBytes } from '../ports/crypto.ts';
import type { VerifyBatch } from './verify-worker.ts';

/** A thread without work uses about 15 MB, so it ends after this time. */
const IDLE_MS = 10_000;

/**
 * A thread that verifies signatures in batches, for cases in which many are known before they are needed. Sending a whole batch costs as much time as
 * verifying one signature; with the thread pool, each signature would cost a third of that.
 */
export class VerifyThread {
  readonly #waiting: ((areSound: readonly boolean[]) => void)[] = [];
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;
  #isClosed = false;

  /**
   * Whether each signature is valid. If the thread fails, the answer is false for all, and the caller verifies them itself. The caller may change the
   * bytes after the call returns.
   */
  verify(batch: readonly SignedBytes[]): Promise<readonly boolean[]> {
    if (batch.length === 0 || this.#isClosed) return Promise.resolve(batch.map(() => false));
    clearTimeout(this.#idle);
    const packed = packedOf(batch);
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      const worker = (this.#worker ??= this.#start());
      worker.ref();
      worker.postMessage(packed, [packed.bytes.buffer]);
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#end();
  }

  #start(): Worker {
    const worker = new Worker(new URL(`./verify-worker${extname(import.meta.url)}`, import.meta.url));
    // The thread answers in order, so each answer belongs to the oldest request.
    worker.on('message', (areSound: readonly boolean[]) => {
      if (this.#worker !== worker) return;
      this.#waiting.shift()?.(areSound);
      if (this.#waiting.length > 0) return;
      // An idle thread must not keep the process running.
      worker.unref();
      this.#idle = setTimeout(() => void this.#end(), IDLE_MS);
      this.#idle.unref();
    });
    // The thread ends after an error; 'exit' follows.
    worker.on('error', () => undefined);
    worker.once('exit', () => {
      if (this.#worker === worker) void this.#end();
    });
    return worker;
  }

  async #end(): Promise<void> {
    clearTimeout(this.#idle);
    const worker = this.#worker;
    this.#worker = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve([]);
    await worker?.terminate();
  }
}

/** All bytes in one array that is transferred, not copied again: each signature, then its message. */
function packedOf(batch: readonly SignedBytes[]): VerifyBatch {
  const bytes = new Uint8Array(
    batch.reduce((sum, { message, signature }) => sum + signature.length + message.length, 0),
  );
  let at = 0;
  for (const { signature, message } of batch) {
    bytes.set(signature, at);
    bytes.set(message, at + signature.length);
    at += signature.length + message.length;
  }
  return {
    keys: batch.map(({ publicKey }) => publicKey),
    signatures: batch.map(({ signature }) => signature.length),
    messages: batch.map(({ message }) => message.length),
    bytes,
  };
}
