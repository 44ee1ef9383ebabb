import { setTimeout as sleep } from 'node:timers/promises';
import { ByteReader, ByteWriter } from '../codec/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { isQuorum } from '../math/quorum.ts';
import type { Application } from '../ports/application.ts';
import type { PeerNetwork } from '../ports/network.ts';
import type { ValidatorId } from '../types/brand.ts';

const requestTimeoutMs = 5_000;
const retryMs = 100;

interface Deps {
  readonly self: ValidatorId;
  readonly app: Pick<Application, 'info'>;
  readonly network: Pick<PeerNetwork, 'request'>;
  /** The highest height that this node has applied, or precommitted a block for; null if it may have forgotten. */
  readonly reached: () => number | null;
}

interface Read {
  /** Only replies to requests that were sent after the read began. */
  readonly replies: Map<ValidatorId, number>;
  readonly end: (isCurrent: boolean) => void;
}

/**
 * Linearizable reads without a block, like Raft's ReadIndex: a read goes on when a quorum has replied with heights that are applied here.
 *
 * A quorum has precommitted each decided block, and shares an honest validator with the quorum that replies. Applied heights would not do: one node
 * can decide, and answer its client, before any other. A validator that is silent or names too great a height is not among the quorum, and delays nobody.
 */
export class ReadIndex {
  readonly #deps: Deps;
  readonly #reads = new Set<Read>();
  readonly #asking = new Set<ValidatorId>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Resolves to true when every block that was decided before the call is applied here, and to false after `limitMs`. */
  wait(limitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isCurrent: boolean): void => {
        clearTimeout(timer);
        this.#reads.delete(read);
        resolve(isCurrent);
      };
      const read: Read = { replies: new Map(), end };
      const timer = setTimeout(end, Math.max(0, limitMs), false);
      this.#reads.add(read);
      this.#askAll();
    });
  }

  /** Answers a peer. Throws NODE_NOT_READY. */
  serve(): Uint8Array {
    const height = this.#deps.reached();
    if (height === null) throw new ChainError('NODE_NOT_READY', { reason: 'it does not know what it has signed' });
    return new ByteWriter().u64(height).finish();
  }

  onCommitted(): void {
    this.#release();
    // The block may have changed the validators.
    if (this.#reads.size > 0) this.#askAll();
  }

  stop(): void {
    for (const { end } of this.#reads) end(false);
  }

  #release(): void {
    const { height, validators } = this.#deps.app.info();
    for (const { replies, end } of this.#reads) {
      const applied = validators.filter(({ id }) => (replies.get(id) ?? Infinity) <= height);
      if (isQuorum(applied.length, validators.length)) end(true);
    }
  }

  #askAll(): void {
    for (const { id } of this.#deps.app.info().validators) if (!this.#asking.has(id)) void this.#ask(id);
  }

  /** One request at a time, so that readers cannot fill the link to a slow peer. Reads that begin meanwhile share the next one. */
  async #ask(id: ValidatorId): Promise<void> {
    const unanswered = (): readonly Read[] => [...this.#reads].filter(({ replies }) => !replies.has(id));
    this.#asking.add(id);
    for (let reads = unanswered(); reads.length > 0; reads = unanswered()) {
      const height = await this.#heightOf(id).catch(() => null);
      if (height === null) await sleep(retryMs);
      else for (const { replies } of reads) replies.set(id, height);
      this.#release();
    }
    this.#asking.delete(id);
  }

  async #heightOf(id: ValidatorId): Promise<number | null> {
    const { self, network, reached } = this.#deps;
    if (id === self) return reached();
    return new ByteReader(await network.request(id, 'read-index', new Uint8Array(), requestTimeoutMs)).u64();
  }
}
