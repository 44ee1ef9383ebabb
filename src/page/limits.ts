import type { Server, Socket } from 'node:net';
import type { FastifyReply } from 'fastify';
import { ChainError } from '../errors/chain-error.ts';
import { TokenBucket } from '../math/token-bucket.ts';

/** An open review asks for its version every three seconds, and a node allows one address some hundred requests a second. */
const RATE = { atOnce: 60, perSecond: 5 } as const;
const OPEN_MAX = 8;
const ANONYMOUS_CONNECTIONS_MAX = 2_048;

/**
 * Behind an Ingress all requests come from one address, so a limit on anonymous requests would let a flood keep members out. They are cheap instead,
 * and only those who have proven a name are counted, each for themselves.
 */
export class Limits {
  readonly #callers = new Map<string, { readonly rate: TokenBucket; open: number }>();
  /** Oldest first. */
  readonly #anonymous = new Set<Socket>();

  /** Counts a request until it is answered. Throws PAGE_BUSY. */
  admit(caller: string, { raw }: FastifyReply): void {
    const nowMs = performance.now();
    const usage = this.#callers.getOrInsertComputed(caller, () => ({ rate: new TokenBucket(RATE, nowMs), open: 0 }));
    if (usage.open >= OPEN_MAX || !usage.rate.take(1, nowMs)) throw new ChainError('PAGE_BUSY', {});
    // Without an open socket, the event `close` may never come, and the request would count for ever.
    if (raw.socket?.destroyed !== false) return;
    usage.open += 1;
    this.#anonymous.delete(raw.socket);
    raw.once('close', () => (usage.open -= 1));
  }

  /** Closes the oldest anonymous connection to make room. If it refused the newest one, idle connections could keep members out. */
  watch(server: Server, event: 'connection' | 'secureConnection'): void {
    server.on(event, (socket: Socket) => {
      this.#anonymous.add(socket);
      socket.once('close', () => this.#anonymous.delete(socket));
      const [oldest = socket] = this.#anonymous;
      if (this.#anonymous.size <= ANONYMOUS_CONNECTIONS_MAX) return;
      this.#anonymous.delete(oldest);
      oldest.destroy();
    });
  }
}
