import type { Metadata } from '@grpc/grpc-js';
import type { KeyValueStore } from '../ports.ts';
import { etcdError, type RpcError } from './messages.ts';
import { WatchStream, type ReadEvents, type WatchCall } from './watch-stream.ts';

/** What kubeadm sets for etcd. */
const PROGRESS_INTERVAL_MS = 5_000;
/** How long the watches may block the event loop, which consensus shares. */
const TURN_MS = 5;
const STEP_REVISIONS = 256;
const ALL_KEYS = { key: '\0', end: '\0' };

/** The API server asks for this with its watches, so that no cache looks fresh on a node that is cut off. */
export const requiresLeader = (metadata: Metadata): boolean => metadata.get('hasleader')[0] === 'true';

/** Gives all watch streams their turns. */
export class Watches {
  readonly #store: KeyValueStore;
  readonly #toRpcError: (error: unknown) => RpcError;
  readonly #streams = new Map<WatchCall, WatchStream>();
  /** Those that may have something to send, in the order of their turns. */
  readonly #ready = new Set<WatchCall>();
  readonly #unsubscribe: () => void;
  readonly #ticker: NodeJS.Timeout;
  #isTurnScheduled = false;

  constructor(store: KeyValueStore, toRpcError: (error: unknown) => RpcError) {
    this.#store = store;
    this.#toRpcError = toRpcError;
    this.#unsubscribe = store.subscribe(() => this.#wakeAll());
    this.#ticker = setInterval(() => {
      for (const stream of this.#streams.values()) stream.tick();
      this.#wakeAll();
    }, PROGRESS_INTERVAL_MS).unref();
  }

  get size(): number {
    return this.#streams.values().reduce((sum, stream) => sum + stream.size, 0);
  }

  serve(call: WatchCall): void {
    if (this.#endIfLeaderless(call)) return;
    this.#streams.set(call, new WatchStream(call, this.#store, () => this.#wake(call)));
    call.once('close', () => this.#streams.delete(call));
  }

  stop(): void {
    this.#unsubscribe();
    clearInterval(this.#ticker);
    this.#streams.clear();
  }

  #wakeAll(): void {
    for (const call of this.#streams.keys()) if (!this.#endIfLeaderless(call)) this.#wake(call);
  }

  #wake(call: WatchCall): void {
    this.#ready.add(call);
    if (!this.#isTurnScheduled) setImmediate(() => this.#takeTurn());
    this.#isTurnScheduled = true;
  }

  #takeTurn(): void {
    const untilMs = performance.now() + TURN_MS;
    const hasTime = (): boolean => performance.now() < untilMs;
    // An API server has a watch for each resource, and nearly all are at one revision: they share one read.
    const reads = new Map<number, ReturnType<ReadEvents>>();
    const readEvents: ReadEvents = (from) => {
      const read = reads.get(from) ?? this.#store.events(ALL_KEYS, from, STEP_REVISIONS);
      reads.set(from, read);
      return read;
    };
    for (const call of this.#ready) {
      this.#ready.delete(call);
      try {
        if (this.#streams.get(call)?.advance(readEvents, hasTime)) this.#ready.add(call);
      } catch (error) {
        this.#end(call, this.#toRpcError(error));
      }
      if (!hasTime()) break;
    }
    this.#isTurnScheduled = this.#ready.size > 0;
    if (this.#isTurnScheduled) setImmediate(() => this.#takeTurn());
  }

  #endIfLeaderless(call: WatchCall): boolean {
    if (this.#store.hasLeader || !requiresLeader(call.metadata)) return false;
    this.#end(call, etcdError('no-leader'));
    return true;
  }

  #end(call: WatchCall, error: RpcError): void {
    this.#streams.delete(call);
    // This is how grpc-js ends a stream with a status.
    call.emit('error', error);
  }
}
