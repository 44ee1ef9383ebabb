import { randomBytes } from 'node:crypto';
import { ByteReader, ByteWriter } from '../../codec/index.ts';
import { faultyMax, isQuorum } from '../../math/quorum.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { ValidatorId } from '../../types/brand.ts';
import { StoreRefusal } from '../ports.ts';
import type { StoreApplication } from '../state/application.ts';
import { oneOf } from '../state/batch.ts';
import { tickMs } from './options.ts';

const kinds = ['question', 'reply'] as const;
const noLeaderTicks = 5_000 / tickMs;
/** An idle node asks this often, to learn of a lost quorum and of blocks that it has missed. */
const probeTicks = 1_000 / tickMs;

interface Deps {
  readonly self: ValidatorId;
  readonly app: Pick<StoreApplication, 'height' | 'validators'>;
  readonly network: Pick<PeerNetwork, 'send' | 'broadcast'>;
  /** The highest height that this node has applied, or precommitted a block for; null if it may have forgotten. */
  readonly reached: () => number | null;
  readonly onLeaderChange: () => void;
}

interface Question {
  readonly id: number;
  readonly replies: Map<ValidatorId, number>;
  readonly readers: PromiseWithResolvers<void>;
  ticks: number;
}

/**
 * Linearizable reads without a block: a read may go on when q validators have replied, after it began, with a height that is applied here.
 *
 * If the next block was decided before the read began, q of its validators had precommitted it. They share an honest one with any q who reply, and
 * its reply is too high. Decided heights would not do: one node can decide, and answer its client, before any other. The validators are always those
 * of the next block here, so a node that has missed a change of the set is held back by the old set, and then counts only the new one. A liar's
 * high reply is simply not among the q, so replies need no signature.
 */
export class ReadBarrier {
  hasLeader = true;
  readonly #deps: Deps;
  /** Random, so that no reply to an earlier process counts. */
  #lastId = randomBytes(6).readUIntBE(0, 6);
  #question: Question | undefined;
  /** Reads that began after the question under way. */
  #next: PromiseWithResolvers<void> | undefined;
  #idleTicks = probeTicks;
  #heard = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** A height that an honest validator has reached. */
  get peersHeight(): number {
    return this.#heard;
  }

  wait(): Promise<void> {
    if (!this.hasLeader) return Promise.reject(new StoreRefusal('no-leader'));
    const { promise } = (this.#next ??= readers());
    if (this.#question === undefined) this.#ask();
    return promise;
  }

  /** Throws CODEC_*. */
  onFrame(from: ValidatorId, frame: Uint8Array): void {
    const reader = new ByteReader(frame);
    const [kind, id, height] = [oneOf('kind', kinds, reader.u8()), reader.u64(), reader.u64()];
    if (kind === 'question') {
      const reached = this.#deps.reached();
      if (reached !== null) this.#deps.network.send(from, 'control', frameOf('reply', id, reached));
    } else if (id === this.#question?.id) this.#note(from, height);
  }

  /** Call it when a block was applied. */
  check(): void {
    const question = this.#question;
    if (question === undefined) return;
    const { height, validators } = this.#deps.app;
    const replies = validators.flatMap(({ id }) => question.replies.get(id) ?? []).sort((a, b) => b - a);
    this.#heard = replies[faultyMax(validators.length)] ?? this.#heard;
    if (!isQuorum(replies.filter((reply) => reply <= height).length, validators.length)) return;
    this.#question = undefined;
    question.readers.resolve();
    this.#setLeader(true);
    if (this.#next !== undefined) this.#ask();
  }

  tick(): void {
    const question = this.#question;
    if (question === undefined) return ++this.#idleTicks >= probeTicks ? this.#ask() : undefined;
    if (++question.ticks >= noLeaderTicks) this.stop();
    this.repeat();
  }

  /** Frames can be lost, and a peer that was away has not heard the question. */
  repeat(): void {
    const { network, self, reached } = this.#deps;
    if (this.#question === undefined) return;
    network.broadcast('control', frameOf('question', this.#question.id, 0));
    const own = reached();
    if (own !== null) this.#note(self, own);
  }

  /** Refuses all reads until the question under way is answered. */
  stop(): void {
    for (const waiting of [this.#question?.readers, this.#next]) waiting?.reject(new StoreRefusal('no-leader'));
    this.#next = undefined;
    this.#setLeader(false);
  }

  #ask(): void {
    this.#question = { id: ++this.#lastId, replies: new Map(), readers: this.#next ?? readers(), ticks: 0 };
    this.#next = undefined;
    this.#idleTicks = 0;
    this.repeat();
  }

  /** Every reply came after the question, so the lowest may count. */
  #note(from: ValidatorId, height: number): void {
    const replies = this.#question?.replies;
    replies?.set(from, Math.min(height, replies.get(from) ?? height));
    this.check();
  }

  #setLeader(hasLeader: boolean): void {
    if (hasLeader === this.hasLeader) return;
    this.hasLeader = hasLeader;
    this.#deps.onLeaderChange();
  }
}

/** A probe has no reader who would handle its refusal. */
function readers(): PromiseWithResolvers<void> {
  const waiting = Promise.withResolvers<void>();
  waiting.promise.catch(() => undefined);
  return waiting;
}

function frameOf(kind: (typeof kinds)[number], id: number, height: number): Uint8Array {
  return new ByteWriter().u8(kinds.indexOf(kind)).u64(id).u64(height).finish();
}
