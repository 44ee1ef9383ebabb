import { AsyncLocalStorage } from 'node:async_hooks';
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { accepted, isRefusal } from '../client/answer.ts';
import { memoryLastSeen } from '../client/last-seen.ts';
import { ChainReader } from '../client/reader.ts';
import { httpsTransport, type Credential } from '../client/transport.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { NodeAccess } from '../service/node-access.ts';

/** After this time without an answer, the next node is asked too. */
const HEDGE_MS = 1_000;
const RETRY_MS = 250;
/** Longer than a node waits for the block of a transaction. */
const SILENCE_MS = 15_000;
/** Bounds what piles up for a node that hangs. */
const OPEN_PER_NODE_MAX = 64;

/** Only answers with records or state can be large. */
const answerBytesMaxOf = (path: string): number =>
  (/^\/v1\/(records|leaves|state|handovers)\b/.test(path) ? 24 * 1024 : 256) * 1024;

/** One node. Its reader returns only what a quorum has certified. */
export interface Node {
  readonly endpoint: string;
  readonly reader: ChainReader;
  /** Resolves when the node claims to be done, which proves nothing. */
  submit(envelope: Uint8Array): Promise<void>;
}

export interface NodesOptions extends NodeAccess {
  /** ORG/NAME, for messages. */
  readonly member: string;
  readonly credential: Credential;
  readonly maxAgeMs: number;
  readonly waitMs: number;
  readonly onFailure: (endpoint: string, error: Error) => void;
}

/**
 * Gets each answer from the first node that proves it. One `ChainReader` for all nodes would ask them one after the other and believe their refusals,
 * so one node could stall or fail every request. The readers share the newest head, so none goes back behind what another has seen.
 */
export class Nodes {
  readonly #member: string;
  readonly #waitMs: number;
  readonly #onFailure: NodesOptions['onFailure'];
  /** Of the `ask` that a request belongs to. The readers are shared, so they cannot hold it. */
  readonly #signal = new AsyncLocalStorage<AbortSignal>();
  /** The node that answered last comes first. */
  #nodes: readonly (Node & { open: number })[];

  constructor({ genesis, endpoints, caBundle, member, credential, maxAgeMs, waitMs, onFailure }: NodesOptions) {
    this.#member = member;
    this.#waitMs = waitMs;
    this.#onFailure = onFailure;
    const options = {
      caBundle,
      credential,
      timeoutMs: SILENCE_MS,
      answerBytesMaxOf,
      signal: () => this.#signal.getStore(),
    };
    // Without a quorum, a transaction holds its connection for a long time, and reads must not wait behind it.
    const transport = httpsTransport(options);
    const forTransactions = httpsTransport(options);
    const trust = { genesisHash: genesis.hash, genesisBytes: genesis.bytes, lastSeen: memoryLastSeen(), maxAgeMs };
    this.#nodes = endpoints.map((endpoint) => ({
      endpoint,
      open: 0,
      reader: new ChainReader({ ...trust, endpoints: [endpoint], transport, nowMs: () => Date.now() }),
      submit: async (envelope) => void accepted(await forTransactions.post(endpoint, '/v1/transactions', envelope)),
    }));
  }

  /** Until when a request that begins now waits for the chain. */
  deadline(): number {
    return performance.now() + this.#waitMs;
  }

  /**
   * The first result of `work`, which may run on several nodes at once, and again. Throws BROKER_UNAVAILABLE at `untilMs` of `performance.now()`, and
   * BROKER_KEY as soon as every node has refused the broker's key.
   */
  async ask<T>(work: (node: Node) => Promise<T>, untilMs = this.deadline()): Promise<T> {
    const ended = new AbortController();
    setMaxListeners(0, ended.signal);
    // Work that outlived its request would escape the limits of the instance.
    return this.#signal.run(ended.signal, () => this.#firstAnswer(work, untilMs)).finally(() => ended.abort());
  }

  async #firstAnswer<T>(work: (node: Node) => Promise<T>, untilMs: number): Promise<T> {
    const answered = Promise.withResolvers<void>();
    const asked = new Set<Node>();
    const refusing = new Set<Node>();
    let answer: { readonly value: T } | undefined;
    const attempt = async (node: Node & { open: number }): Promise<void> => {
      asked.add(node);
      node.open += 1;
      try {
        const value = await work(node);
        if (answer === undefined) this.#nodes = [node, ...this.#nodes.filter((other) => other !== node)];
        answer ??= { value };
        answered.resolve();
      } catch (error) {
        // Whatever an answer makes our code throw must not keep the next node from being asked.
        this.#onFailure(node.endpoint, error as Error);
        if (isRefusal(error, 'API_CREDENTIAL')) refusing.add(node);
      } finally {
        asked.delete(node);
        node.open -= 1;
      }
    };
    const pause = (ms: number): Promise<void> => sleep(Math.max(0, Math.min(ms, untilMs - performance.now())));
    for (let retryMs = RETRY_MS; performance.now() < untilMs; retryMs *= 2) {
      for (const node of this.#nodes) {
        if (asked.has(node) || node.open >= OPEN_PER_NODE_MAX || performance.now() >= untilMs) continue;
        await Promise.race([attempt(node), answered.promise, pause(HEDGE_MS)]);
        if (answer !== undefined) return answer.value;
      }
      if (refusing.size === this.#nodes.length) {
        const problem = "every node refuses its key, and the broker's log says why";
        throw new ChainError('BROKER_KEY', { member: this.#member, problem });
      }
      await Promise.race([answered.promise, pause(retryMs)]);
      if (answer !== undefined) return answer.value;
    }
    throw new ChainError('BROKER_UNAVAILABLE', {});
  }

  /** The same, on a state that a quorum confirmed as the newest at `confirmedMs`: a node cannot hide what came before that. */
  askCurrent<T>(read: (reader: ChainReader, confirmedMs: number) => Promise<T>, untilMs = this.deadline()): Promise<T> {
    return this.ask(async ({ reader }) => {
      const { isFresh, timeMs, reason, hasNoState } = await reader.freshness();
      // This throws the node's own refusal, which `freshness` only describes.
      if (hasNoState === true) await reader.head();
      if (!isFresh || timeMs === null) throw new ChainError('BROKER_NODE_FAILED', { reason });
      return read(reader, timeMs);
    }, untilMs);
  }
}
