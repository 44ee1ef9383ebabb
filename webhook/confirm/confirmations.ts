import { randomUUID } from 'node:crypto';
import type { ValidatorId } from '../../src/types/brand.ts';
import type { Answered } from '../answer.ts';
import { withTimeout } from '../with-timeout.ts';
import { COPIES_MS, Decision, DECISION_LIFE_MS, type Decided, type Trust } from './decision.ts';
import { decodeMessages, type Reply } from './messages.ts';
import { Offers, type Offer } from './offers.ts';
import { Peers, type HookPeers } from './peers.ts';
import type { HashedRequest } from './request-hash.ts';

/** An identical request that has taken the approval is decided by then, unless its node hangs. */
const TWIN_WAIT_MS = 3_000;
/** Enough for identical requests at the same moment. An editor's own large request cannot make the node hash hundreds of copies. */
const READS_MAX = 4;

const NO_PEERS: HookPeers = {
  nodes: () => [],
  network: { connected: () => [], request: () => Promise.reject(new Error('there is no other node')) },
};

/** A confirming call. */
export interface Caller {
  readonly address: string;
  readonly isProven: boolean;
  /** Resolves when its time is up, or its connection has closed. */
  readonly givenUp: Promise<void>;
  /** Called when a deciding call turns out to have the same request. */
  readonly onMatch: () => void;
  /** Called when that call has no decision for this one. */
  readonly onMiss: () => void;
}

/** Brings the deciding and the confirming call of each request together, on whichever nodes of the webhook they arrive. Nothing here is stored. */
export class Confirmations {
  readonly #peers: Peers;
  readonly #offers = new Offers();
  /** Those of this node. */
  readonly #decisions = new Map<string, Decision>();

  constructor(peers: HookPeers = NO_PEERS) {
    this.#peers = new Peers(peers);
  }

  /** False if the deciding call could have gone to a node that cannot tell this one. */
  get hearsAllNodes(): boolean {
    return this.#peers.areAllConnected;
  }

  get hasOtherNodes(): boolean {
    return this.#peers.count > 0;
  }

  /** When any node of the webhook last received a deciding call, by `performance.now()`. */
  get lastCallMs(): number {
    return this.#offers.lastMs;
  }

  /** Whether a confirming call at another node may still need this one. */
  get hasOpenDecisions(): boolean {
    return this.#decisions.values().some(({ isOpen }) => isOpen);
  }

  /** Runs a deciding call, keeps its answer for the confirming one, and returns what the deciding call answers. */
  async decide(
    request: HashedRequest,
    address: string,
    byMs: number,
    work: () => Promise<Answered>,
  ): Promise<Answered> {
    const offered = { id: randomUUID(), hash: request.hash, bytes: request.bytes, address };
    const decision = new Decision();
    this.#decisions.set(offered.id, decision);
    setTimeout(() => {
      decision.end();
      this.#decisions.delete(offered.id);
    }, DECISION_LIFE_MS).unref();
    const own = this.#offers.add(offered, undefined);
    this.#peers.tellAll({ type: 'offer', ...offered }, () => decision.isOpen);
    const answered = await work().catch((error: unknown) => {
      decision.end();
      throw error;
    });
    const { uid, answer, isUnguessable = false, isOfOneVersion = false } = answered;
    if (answer.refusal !== undefined) decision.noteRefused();
    const isDeferred = answer.refusal !== undefined && (await this.#hasAllowedTwin(own, byMs));
    decision.decide({ answer, isUnguessable, isDeferred, isShared: isOfOneVersion && answer.refusal === undefined });
    return isDeferred ? { uid, answer: { outcome: 'deferred' } } : answered;
  }

  /** The decision for a confirming call, which no other call gets unless it is shared; undefined if it is given up first. */
  async claim(hash: string, caller: Caller): Promise<(Decided & { readonly trust: Trust }) | undefined> {
    for (;;) {
      const offer = await this.#offers.next(hash, () => true, caller.givenUp);
      if (offer === undefined) return undefined;
      caller.onMatch();
      const { id, node } = offer;
      const trust = caller.isProven ? 'proven' : nearness(offer, caller);
      const claimed =
        node === undefined
          ? this.#claimed(id, trust)
          : this.#peers.ask(node, (question) => ({ type: 'claim', question, id, trust }));
      const reply = await Promise.race([claimed, caller.givenUp]);
      if (reply === undefined) return undefined;
      const isCopy = reply.decided?.isShared === true && trust === 'stranger';
      offer.goneMs = offer.atMs + (isCopy ? COPIES_MS : 0);
      if (reply.decided !== undefined) return { ...reply.decided, trust };
      caller.onMiss();
    }
  }

  /** Waits until a deciding call has this size, so that strangers cannot make the node read large bodies. False if the call is given up first. */
  async expects(bytes: number, caller: Caller): Promise<boolean> {
    const mayRead = (offer: Offer): boolean => offer.reads[nearness(offer, caller)]++ < READS_MAX;
    return (await this.#offers.next(bytes, mayRead, caller.givenUp)) !== undefined;
  }

  /** Handles a request of another node of the mesh. Nodes of other webhooks have no say. */
  serve(from: ValidatorId, bytes: Uint8Array): void {
    if (!this.#peers.has(from)) return;
    for (const message of decodeMessages(bytes)) {
      if (message.type === 'offer') this.#offers.add(message, from);
      else if (message.type === 'reply') this.#peers.onReply(from, message.question, message);
      else {
        const { id, question } = message;
        const reply = message.type === 'claim' ? this.#claimed(id, message.trust) : this.#wasAllowed(id);
        void reply.then((fields) => this.#peers.tell(from, { type: 'reply', question, ...fields }));
      }
    }
  }

  async #claimed(id: string, trust: Trust): Promise<Reply> {
    return { decided: await this.#decisions.get(id)?.claim(trust) };
  }

  async #wasAllowed(id: string): Promise<Reply> {
    return { isAllowed: await this.#decisions.get(id)?.isAllowed };
  }

  /**
   * The confirming calls of identical requests cannot be told apart, however far apart they arrive. If one request is allowed and the other refused,
   * they may be crossed, and both would fail. So the refused deciding call leaves the refusal to the confirming calls, which let exactly one through.
   */
  async #hasAllowedTwin(own: Offer, byMs: number): Promise<boolean> {
    const twins = this.#offers.of(own.hash).filter((offer) => offer !== own);
    if (twins.length === 0) return false;
    const waitMs = Math.min(TWIN_WAIT_MS, byMs - Date.now());
    const replies = await Promise.all(
      twins.map((twin) => withTimeout(waitMs, (twin.wasAllowed ??= this.#askWhetherAllowed(twin)))),
    );
    return replies.some((reply) => reply?.isAllowed === true);
  }

  #askWhetherAllowed({ id, node }: Offer): Promise<Reply> {
    if (node === undefined) return this.#wasAllowed(id);
    return this.#peers.ask(node, (question) => ({ type: 'was-allowed', question, id }));
  }
}

const nearness = (offer: Offer, caller: Caller): 'neighbour' | 'stranger' =>
  offer.address === caller.address ? 'neighbour' : 'stranger';
