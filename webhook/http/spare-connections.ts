// After a burst of writes, an API server keeps up to 25 idle connections for each entry, for 90 s. If this node then
// freezes or loses its machine, nothing closes them, and each one fails a later write that another node could have
// answered. So a node closes them while it still can. The API server always takes the connection that it used last,
// and that one stays, so that consecutive writes need no TLS handshake.

import type { TLSSocket } from 'node:tls';
import { socketOf, type Reply, type Request, type Server } from './transport.ts';

/**
 * The API server does not repeat a call whose connection closes, and a call may be on its way at any moment. It takes
 * this for the answer to that call, and repeats the call at once. If there is none, it only logs an "unsolicited
 * response".
 */
const FAREWELL = 'HTTP/1.1 429 Idle Connection\r\nretry-after: 0\r\nconnection: close\r\ncontent-length: 0\r\n\r\n';
/** The caller gets this long to close its side. A reset could overtake the farewell. */
const LINGER_MS = 10_000;

interface Calls {
  /** Without another node, a new connection would fail too. */
  readonly hasOtherNodes: boolean;
  readonly lastCallMs: number;
}

/** Closes the idle connections of the gate's deciding and confirming entries, except the one that each uses next. */
export class SpareConnections {
  readonly #calls: Calls;
  readonly #idleMs: number;
  /** Oldest first. Each route belongs to one entry; a connection that has had no call yet has none. */
  readonly #idle = new Map<TLSSocket, { readonly route: string | undefined; readonly sinceMs: number }>();

  constructor(app: Server, calls: Calls, idleMs: number) {
    this.#calls = calls;
    this.#idleMs = idleMs;
    // During a burst, the API server opens more connections than it uses.
    app.server.on('secureConnection', (socket) => this.#add(socket, undefined));
    app.addHook('onRequest', (request, reply, done) => {
      this.#idle.delete(socketOf(request));
      if (socketOf(request).writableEnded) {
        // The farewell has answered this call, so a decision would use an approval that the repeated call needs.
        void reply.hijack();
        request.raw.resume();
      }
      done();
    });
    const sweep = setInterval(() => this.#closeSpare(), idleMs / 10).unref();
    app.server.once('close', () => clearInterval(sweep));
  }

  /** For the routes of those entries. A caller that was refused, or whose call matched no request, does not count. */
  readonly onResponse = (request: Request, reply: Reply, done: () => void): void => {
    if (reply.statusCode === 200 && reply.getHeader('connection') !== 'close')
      this.#add(socketOf(request), request.routeOptions.url);
    done();
  };

  #add(socket: TLSSocket, route: string | undefined): void {
    if (this.#calls.hasOtherNodes) this.#idle.set(socket, { route, sinceMs: performance.now() });
  }

  #closeSpare(): void {
    const lastUsed = new Map(this.#idle.entries().map(([socket, { route }]) => [route, socket]));
    for (const [socket, { route, sinceMs }] of this.#idle) {
      if (performance.now() - sinceMs < this.#idleMs) return;
      const isUsedNext = route !== undefined && lastUsed.get(route) === socket && this.#calls.lastCallMs < sinceMs;
      if (isUsedNext && socket.writable) continue;
      this.#idle.delete(socket);
      if (!socket.writable) continue;
      socket.end(FAREWELL);
      setTimeout(() => socket.destroy(), LINGER_MS).unref();
    }
  }
}
