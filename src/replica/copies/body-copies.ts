import { setTimeout as sleep } from 'node:timers/promises';
import type { BodyInfo, NodeDatabase } from '../../db/index.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import { Follower } from './follower.ts';
import { BodyJournal } from './journal.ts';
import { COPIES_METHOD, decodeMessage, encodeCopies, encodeMessage } from './messages.ts';
import type { Copy, Listed, News, Page, Question } from './messages.ts';

/** The bodies of this time share one sync. It is also the time for which a write's body has only one copy. */
const FOLLOW_EVERY_MS = 250;
const SAVE_EVERY_MS = 60_000;
/** Enough for a body of 15 MiB. */
const REQUEST_TIMEOUT_MS = 10_000;
/** How long a client or a stopping node waits for a replica that may have died silently. */
const WAIT_MS = 3_000;
const LISTED_MAX = 256;
/** A batch is packed in one turn of the event loop, which the webhook shares. */
const BATCH_BODIES_MAX = 64;
const BATCH_BYTES_MAX = 1024 * 1024;

interface Deps {
  readonly store: Pick<NodeDatabase, 'local' | 'bodyInfo' | 'getBody' | 'putBody' | 'bodyHashesAfter'>;
  readonly network: Pick<PeerNetwork, 'connected' | 'request'>;
  /** The other replicas of this company, also those that are joining. Empty on a chain without replicas. */
  readonly replicas: () => readonly ValidatorId[];
  readonly isErased: (hash: Hash) => boolean;
  readonly nowMs: () => number;
  readonly warn: (message: string, details: object) => void;
  readonly onStored?: (hash: Hash) => void;
  readonly journalMax?: number;
}

/**
 * Gives each replica of a company every body that the others have. Each replica reads the journals of the others, and lists its copies in its own
 * journal too, so a body still reaches all of them if its first replica is lost.
 */
export class BodyCopies {
  readonly #deps: Deps;
  readonly #journal: BodyJournal;
  readonly #followers = new Map<ValidatorId, Follower>();
  /** How much of the journal each replica has confirmed. Absent while it may lack older bodies. */
  readonly #confirmed = new Map<ValidatorId, number>();
  /** The length of the journal after the last body that was not a copy. */
  #ownCount = 0;
  #isJournaling: boolean;
  #isStopped = false;
  #timers: readonly NodeJS.Timeout[] = [];
  #warnedMs = -Infinity;
  readonly #wanted = new Set<Hash>();
  #lookup: Promise<void> = Promise.resolve();

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#journal = new BodyJournal(deps.store.local, deps.journalMax);
    this.#isJournaling = deps.replicas().length > 0;
  }

  start(): void {
    this.#timers = [setInterval(() => this.#follow(), FOLLOW_EVERY_MS), setInterval(() => this.#save(), SAVE_EVERY_MS)];
  }

  /** Hands the last bodies to the other replicas. Call it after the last write, while the mesh is still open. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers) clearInterval(timer);
    if (this.#deps.replicas().length === 0) return;
    await Promise.allSettled(this.#offers());
    this.#save();
    await this.#journal.close().catch((error: unknown) => this.#failed(error));
  }

  /** Call this whenever the node stores a body, or changes who may read it or for how long. */
  stored(hash: Hash): void {
    if (!this.#isJournaling) return;
    this.#journal.add(hash);
    this.#ownCount = this.#journal.count;
  }

  /** Whether a running replica may still lack a body that came from here. */
  get isAhead(): boolean {
    return this.#connected().some((peer) => (this.#confirmed.get(peer) ?? -1) < this.#ownCount);
  }

  /** Resolves when another replica has the bodies that were stored here so far, or when none can take them. */
  async share(): Promise<void> {
    await Promise.any(this.#offers()).catch(() => undefined);
  }

  /** Copies this body now, if only other replicas have it. Strangers can cause this, so all callers share one request to each replica. */
  async fetch(hash: Hash): Promise<void> {
    if (this.#connected().length === 0 || this.#deps.store.bodyInfo(hash) !== undefined) return;
    if (this.#wanted.size === 0) this.#lookup = this.#lookup.then(() => this.#lookUpWanted());
    this.#wanted.add(hash);
    await this.#lookup;
  }

  /** Answers another replica. Throws BODY_FORBIDDEN to every other peer. */
  async serve(from: ValidatorId, request: Uint8Array): Promise<Uint8Array> {
    if (!this.#deps.replicas().includes(from)) throw new ChainError('BODY_FORBIDDEN', { hash: 'list', org: from });
    this.#isJournaling = true;
    const question = decodeMessage<Question>(request);
    switch (question.ask) {
      case 'news':
        return encodeMessage(this.#news(from, question));
      case 'all':
        return encodeMessage(this.#all(question.after));
      case 'bodies':
        return this.#bodies(question.hashes);
      case 'take':
        await this.#follower(from).readNews();
        return encodeMessage({});
    }
  }

  #news(from: ValidatorId, { after, isComparing }: Extract<Question, { ask: 'news' }>): News {
    const seen = this.#journal.seenAt(after);
    if (seen === undefined || isComparing) this.#confirmed.delete(from);
    else this.#confirmed.set(from, seen);
    const { hashes, next } = this.#journal.read(LISTED_MAX, seen);
    return { listed: this.#listed(hashes), next, isLast: hashes.length < LISTED_MAX, hasGap: seen === undefined };
  }

  #all(after: string): Page<string> {
    const hashes = this.#deps.store.bodyHashesAfter(after, LISTED_MAX);
    return { listed: this.#listed(hashes), next: hashes.at(-1) ?? after, isLast: hashes.length < LISTED_MAX };
  }

  #listed(hashes: readonly Hash[]): readonly Listed[] {
    const { store, isErased } = this.#deps;
    return hashes.flatMap((hash) => {
      const info = isErased(hash) ? undefined : store.bodyInfo(hash);
      return info === undefined ? [] : [{ hash, info }];
    });
  }

  #bodies(hashes: readonly Hash[]): Uint8Array {
    const copies: Copy[] = [];
    let [answered, size] = [0, 0];
    for (const hash of hashes) {
      const [listed] = this.#listed([hash]);
      const bytes = listed === undefined ? undefined : this.#deps.store.getBody(hash);
      size += bytes?.length ?? 0;
      if (copies.length === BATCH_BODIES_MAX || (copies.length > 0 && size > BATCH_BYTES_MAX)) break;
      if (listed !== undefined && bytes !== undefined) copies.push({ ...listed, bytes });
      answered += 1;
    }
    return encodeCopies(answered, copies);
  }

  /** What this replica must store about the body; undefined if it needs no change. */
  #merged({ hash, info }: Listed): BodyInfo | undefined {
    const { store, isErased, nowMs } = this.#deps;
    if ((info.expiresMs ?? Infinity) <= nowMs() || isErased(hash)) return undefined;
    const here = store.bodyInfo(hash);
    if (here === undefined) return info;
    const orgs = [...new Set([...here.orgs, ...info.orgs])];
    const { expiresMs } = (info.expiresMs ?? Infinity) > (here.expiresMs ?? Infinity) ? info : here;
    const sealed = here.sealed ?? info.sealed;
    if (orgs.length === here.orgs.length && expiresMs === here.expiresMs && sealed === here.sealed) return undefined;
    return { orgs, expiresMs, ...(sealed === undefined ? {} : { sealed }) };
  }

  /** Writes of one turn share one transaction. */
  async #keep(copies: readonly Copy[]): Promise<void> {
    if (this.#isStopped) throw stopping();
    const kept = copies.map(async (copy) => {
      const info = this.#merged(copy);
      if (info === undefined) return;
      this.#journal.add(copy.hash);
      this.#deps.onStored?.(copy.hash);
      await this.#deps.store.putBody(copy.hash, copy.bytes, info).catch((error: unknown) => {
        // The other replica's copy is damaged, which must not hold up the bodies behind it.
        if (!isChainError(error, 'STORE_BODY_HASH')) throw error;
        this.#failed(error);
      });
    });
    await Promise.all(kept);
  }

  #connected(): readonly ValidatorId[] {
    const replicas = this.#deps.replicas();
    return this.#deps.network.connected().filter((peer) => replicas.includes(peer));
  }

  #follower(peer: ValidatorId): Follower {
    const { store, network } = this.#deps;
    const follower =
      this.#followers.get(peer) ??
      new Follower({
        local: store.local,
        key: `body-copies/${peer}`,
        ask: async (question) => {
          if (this.#isStopped) throw stopping();
          return network.request(peer, COPIES_METHOD, encodeMessage(question), REQUEST_TIMEOUT_MS);
        },
        lacks: (listed) => this.#merged(listed) !== undefined,
        keep: (copies) => this.#keep(copies),
      });
    this.#followers.set(peer, follower);
    return follower;
  }

  #follow(): void {
    for (const peer of this.#connected()) {
      this.#isJournaling = true;
      this.#follower(peer)
        .follow()
        .catch((error: unknown) => this.#failed(error));
    }
  }

  #offers(): readonly Promise<unknown>[] {
    const take = encodeMessage({ ask: 'take' } satisfies Question);
    return this.#connected().map((peer) => this.#deps.network.request(peer, COPIES_METHOD, take, WAIT_MS));
  }

  async #lookUpWanted(): Promise<void> {
    const hashes = [...this.#wanted];
    this.#wanted.clear();
    const asked = Promise.allSettled(this.#connected().map((peer) => this.#follower(peer).fetch(hashes)));
    await Promise.race([asked, sleep(WAIT_MS, undefined, { ref: false })]);
  }

  #save(): void {
    for (const follower of this.#followers.values()) follower.save();
  }

  /** The next round tries again. A replica that starts, stops or is away is reported elsewhere. */
  #failed(error: unknown): void {
    const { nowMs, warn } = this.#deps;
    const isPassing = isChainError(error) && /^(NET_|NODE_NOT_READY|STORE_CLOSED)/.test(error.code);
    if (isPassing || nowMs() - this.#warnedMs < SAVE_EVERY_MS) return;
    this.#warnedMs = nowMs();
    warn('could not copy the content of changes from another replica', { reason: (error as Error).message });
  }
}

const stopping = (): ChainError => new ChainError('NODE_NOT_READY', { reason: 'it is stopping' });
