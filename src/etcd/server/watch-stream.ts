import type { ServerDuplexStream } from '@grpc/grpc-js';
import { StoreRefusal, type KeyRange, type StoreEvent, type StoreView } from '../ports.ts';
import { etcdError, headerAt, keyValueMessage } from './messages.ts';
import {
  EventType,
  type WatchCreateRequest,
  type WatchEvent,
  type WatchRequest,
  type WatchResponse,
} from './protocol.ts';

export type WatchCall = ServerDuplexStream<WatchRequest, WatchResponse>;
/** The events of all keys, of some whole revisions from this one on. Throws StoreRefusal if they are compacted. */
export type ReadEvents = (from: number) => ReturnType<StoreView['events']>;

/** A response ends with the revision in which it reaches this size. */
const RESPONSE_BYTES = 1 << 20;
/** With so many responses unsent, the cursors wait. This bounds what a client that does not read can cost. */
const UNSENT_MAX = 4;
/** The id of a response to all watches of a stream, or to none. */
const NO_WATCH = -1;

/** A cursor in the history. It holds no events, so a slow one loses nothing until its revision is compacted. */
interface Watch {
  readonly id: number;
  readonly range: KeyRange;
  readonly request: WatchCreateRequest;
  /**
   * The compacted revision when the watch began. As in etcd, its events have no previous values, which were compacted then: the API server's tests
   * demand that such a watch fails. A later compaction takes none from a watch.
   */
  readonly compactedAtStart: number;
  /** All events below this revision were sent. */
  next: number;
  /** No event was sent since the last tick. */
  isQuiet: boolean;
  isProgressDue: boolean;
}

/** The watches of one gRPC stream. */
export class WatchStream {
  readonly #call: WatchCall;
  readonly #store: StoreView;
  readonly #wake: () => void;
  /** In the order in which they are served next. */
  readonly #watches = new Map<number, Watch>();
  #nextId = 0;
  #unsent = 0;
  #isProgressRequested = false;

  /** `wake` asks for a call of `advance`. */
  constructor(call: WatchCall, store: StoreView, wake: () => void) {
    this.#call = call;
    this.#store = store;
    this.#wake = wake;
    call.on('data', (request: WatchRequest) => this.#receive(request));
  }

  get size(): number {
    return this.#watches.size;
  }

  /** Moves each cursor by one step, or as many as `hasTime` allows. True if there is more to do at once. */
  advance(readEvents: ReadEvents, hasTime: () => boolean): boolean {
    const { revision } = this.#store;
    for (const watch of [...this.#watches.values()]) {
      if (this.#isFull) return false;
      if (watch.next <= revision) {
        this.#watches.delete(watch.id);
        this.#watches.set(watch.id, watch);
        this.#step(watch, readEvents);
        if (!hasTime()) return true;
      }
      if (watch.isProgressDue && isCurrent(watch, revision)) {
        watch.isProgressDue = false;
        this.#send({ watchId: watch.id });
      }
    }
    const watches = [...this.#watches.values()];
    if (this.#isProgressRequested && watches.every((watch) => isCurrent(watch, revision))) {
      this.#isProgressRequested = false;
      if (watches.length > 0) this.#send({ watchId: NO_WATCH });
    }
    return watches.some((watch) => watch.next <= revision);
  }

  /** Each watch that asked for it, and has been quiet since the last tick, is told the revision. */
  tick(): void {
    for (const watch of this.#watches.values()) {
      watch.isProgressDue = watch.request.progressNotify && watch.isQuiet;
      watch.isQuiet = true;
    }
  }

  get #isFull(): boolean {
    return this.#unsent >= UNSENT_MAX;
  }

  #receive({ createRequest, cancelRequest, progressRequest }: WatchRequest): void {
    if (!this.#call.writable) return;
    if (createRequest) this.#create(createRequest);
    else if (progressRequest) this.#isProgressRequested = true;
    else if (cancelRequest && this.#watches.delete(cancelRequest.watchId))
      this.#send({ watchId: cancelRequest.watchId, canceled: true });
    if (this.#isFull) this.#call.pause();
    this.#wake();
  }

  #create(request: WatchCreateRequest): void {
    const range = { key: request.key.toString('latin1') || '\0', end: request.rangeEnd.toString('latin1') };
    const cancelReason = this.#objection(request, range);
    if (cancelReason !== undefined)
      return this.#send({ watchId: NO_WATCH, created: true, canceled: true, cancelReason });
    while (this.#watches.has(this.#nextId)) this.#nextId++;
    const id = request.watchId || this.#nextId++;
    const next = request.startRevision || this.#store.revision + 1;
    const compactedAtStart = this.#store.compactedRevision;
    this.#watches.set(id, { id, range, request, compactedAtStart, next, isQuiet: true, isProgressDue: false });
    this.#send({ watchId: id, created: true });
  }

  /** In etcd's words. */
  #objection({ startRevision, watchId }: WatchCreateRequest, { key, end }: KeyRange): string | undefined {
    if (startRevision < 0) return etcdError('compacted').message;
    if (end !== '' && end !== '\0' && end <= key) return 'mvcc: watcher range is empty';
    if (watchId !== 0 && this.#watches.has(watchId)) return 'mvcc: duplicate watch ID provided on the WatchStream';
    return undefined;
  }

  #step(watch: Watch, readEvents: ReadEvents): void {
    let read: ReturnType<ReadEvents>;
    try {
      read = readEvents(watch.next);
    } catch (error) {
      if (!(error instanceof StoreRefusal)) throw error;
      this.#watches.delete(watch.id);
      // Where the client can begin again. A snapshot has the keys of its revision, but not its events.
      const compactRevision = Math.max(this.#store.compactedRevision, watch.next + 1);
      return this.#send({ watchId: watch.id, canceled: true, compactRevision });
    }
    watch.next = read.next;
    const events: WatchEvent[] = [];
    let bytes = 0;
    for (const event of read.events) {
      if (!matches(watch, event)) continue;
      const { current, previous } = event;
      if (bytes >= RESPONSE_BYTES && current.modRevision !== events.at(-1)?.kv.modRevision) {
        watch.next = current.modRevision;
        break;
      }
      const kv = keyValueMessage(current);
      const withPrevious = watch.request.prevKv && current.modRevision > watch.compactedAtStart;
      const prevKv = withPrevious && previous ? keyValueMessage(previous) : null;
      events.push({ type: EventType[event.type], kv, prevKv });
      bytes += kv.value.length + (prevKv?.value.length ?? 0);
    }
    if (events.length === 0) return;
    watch.isQuiet = watch.isProgressDue = false;
    this.#send({ watchId: watch.id, events });
  }

  #send(response: Omit<WatchResponse, 'header'>): void {
    this.#unsent++;
    this.#call.write({ header: headerAt(this.#store.revision), ...response }, this.#onSent);
  }

  readonly #onSent = (): void => {
    if (this.#unsent-- !== UNSENT_MAX) return;
    this.#call.resume();
    this.#wake();
  };
}

/** A client resumes after the revision that it was told. So it is told none before all events up to it, and none below the start of its watch. */
const isCurrent = (watch: Watch, revision: number): boolean =>
  watch.next > revision && watch.request.startRevision <= revision;

function matches({ range: { key, end }, request }: Watch, { type, current }: StoreEvent): boolean {
  const isInRange = end === '' ? current.key === key : current.key >= key && (end === '\0' || current.key < end);
  return isInRange && !request.filters.includes(EventType[type]);
}
