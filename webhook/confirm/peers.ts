import { randomUUID } from 'node:crypto';
import type { PeerNetwork } from '../../src/ports/network.ts';
import type { ValidatorId } from '../../src/types/brand.ts';
import { withTimeout } from '../with-timeout.ts';
import { DECISION_LIFE_MS } from './decision.ts';
import { CONFIRMATIONS_METHOD, encodeMessages, type Message, type Reply } from './messages.ts';

/** The mesh allows few unanswered requests to a peer, and consensus needs most of them. Further messages wait, and travel together. */
const REQUESTS_MAX = 4;
/** So many of the longest refusals fit into one frame. */
const BATCH_MAX = 64;
const QUEUE_MAX = 4_096;
const AGAIN_MS = 250;

export interface HookPeers {
  /** The other nodes that serve this webhook. Each of them could answer it alone, so trusting their decisions gives them no new power. */
  readonly nodes: () => readonly ValidatorId[];
  readonly network: Pick<PeerNetwork, 'request' | 'connected'>;
}

interface Outbox {
  readonly queue: { readonly message: Message; readonly onLost: (() => void) | undefined }[];
  requests: number;
}

type Question = Extract<Message, { type: 'claim' | 'was-allowed' }>;

/** Sends messages to the other nodes of the webhook. A question is answered by a later message, so that waiting for a decision holds no request of the mesh. */
export class Peers {
  readonly #deps: HookPeers;
  readonly #outboxes = new Map<ValidatorId, Outbox>();
  readonly #asked = new Map<string, (reply: Reply) => void>();

  constructor(deps: HookPeers) {
    this.#deps = deps;
  }

  has(node: ValidatorId): boolean {
    return this.#deps.nodes().includes(node);
  }

  get count(): number {
    return this.#deps.nodes().length;
  }

  get areAllConnected(): boolean {
    const { nodes, network } = this.#deps;
    return nodes().every((node) => network.connected().includes(node));
  }

  /** A node that is not connected, or loses the message, is told again for as long as `isWanted`. */
  tellAll(message: Message, isWanted: () => boolean): void {
    const { nodes, network } = this.#deps;
    const tell = (node: ValidatorId): void => {
      const again = (): void => void setTimeout(() => isWanted() && tell(node), AGAIN_MS).unref();
      if (network.connected().includes(node)) this.tell(node, message, again);
      else again();
    };
    for (const node of nodes()) tell(node);
  }

  tell(node: ValidatorId, message: Message, onLost?: () => void): void {
    const outbox = this.#outboxes.get(node) ?? { queue: [], requests: 0 };
    this.#outboxes.set(node, outbox);
    if (outbox.queue.length >= QUEUE_MAX) return onLost?.();
    // The messages of one turn of the event loop share a request.
    if (outbox.queue.push({ message, onLost }) === 1) setImmediate(() => this.#flush(node, outbox));
  }

  /** The reply is empty if the node cannot be reached, or does not reply in time. */
  async ask(node: ValidatorId, about: (question: string) => Question): Promise<Reply> {
    const question = randomUUID();
    const reply = new Promise<Reply>((resolve) => this.#asked.set(`${node} ${question}`, resolve));
    this.tell(node, about(question), () => this.onReply(node, question, {}));
    return (await withTimeout(DECISION_LIFE_MS, reply).finally(() => this.#asked.delete(`${node} ${question}`))) ?? {};
  }

  onReply(node: ValidatorId, question: string, reply: Reply): void {
    this.#asked.get(`${node} ${question}`)?.(reply);
  }

  #flush(node: ValidatorId, outbox: Outbox): void {
    while (outbox.queue.length > 0 && outbox.requests < REQUESTS_MAX) {
      const batch = outbox.queue.splice(0, BATCH_MAX);
      outbox.requests++;
      void this.#deps.network
        .request(node, CONFIRMATIONS_METHOD, encodeMessages(batch.map(({ message }) => message)), DECISION_LIFE_MS)
        .catch(() => batch.forEach(({ onLost }) => onLost?.()))
        .finally(() => {
          outbox.requests--;
          this.#flush(node, outbox);
        });
    }
  }
}
