import { utf8Decode, utf8Encode } from '../codec/index.ts';
import type { NodeDatabase } from '../db/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { REPLICAS_MAX, replicaId } from '../governance/replicas.ts';
import { quorumOf } from '../math/quorum.ts';
import type { PeerNetwork } from '../ports/network.ts';
import type { ValidatorId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import type { Condition } from './conditions.ts';
import { ALONE, type Turn } from './turn.ts';

const PREFIX = 'notified/';
const VERSIONS_KEY = `${PREFIX}versions`;
const EXCHANGE_TIMEOUT_MS = 2_000;

interface Version {
  /** The time of the write, but always more than that of the value which it replaces. */
  readonly stamp: number;
  /** The height of the state from which the value was made. */
  readonly height: number;
}

type Versions = { readonly [name: string]: Version };

interface Offer {
  readonly versions: Versions;
  /** Those that the other side is known to lack. */
  readonly values: { readonly [name: string]: string };
}

interface Answer extends Offer {
  readonly conditions: readonly Condition[];
}

interface Deps {
  readonly self: Pick<Validator, 'id' | 'org'>;
  readonly local: Pick<NodeDatabase['local'], 'json' | 'text' | 'save'>;
  readonly network: Pick<PeerNetwork, 'connected' | 'request'>;
  readonly duty: {
    readonly isShared: boolean;
    readonly isMine: boolean;
    readonly speaks: boolean;
    holdFor<T>(work: Promise<T>): Promise<T>;
  };
  readonly chain: () => { readonly height: number; readonly validators: readonly Pick<Validator, 'id'>[] };
  /** Those of this replica. */
  readonly conditions: () => readonly Condition[];
  readonly nowMs: () => number;
}

/**
 * What the receivers have accepted, on every replica. The replica on duty fetches newer values before it posts, and hands out its own after each post.
 * This is not in the log, because a lost quorum must be told too.
 */
export class SharedProgress {
  readonly #deps: Deps;
  readonly #versions: Map<string, Version>;
  /** Counts the values that came from peers. */
  #adopted = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#versions = new Map(Object.entries(deps.local.json<Versions>(VERSIONS_KEY) ?? {}));
  }

  json<T>(name: string): T | undefined {
    return this.#deps.local.json<T>(name);
  }

  /** A single node keeps versions too: the copies from which its replicas start are older than its own values. */
  save(name: string, value: string): void {
    const { nowMs, chain } = this.#deps;
    const stamp = Math.max(nowMs(), this.#stampOf(name) + 1);
    this.#store(name, value, { stamp, height: chain().height });
  }

  /** Undefined if another replica posts. */
  async turn(): Promise<Turn | undefined> {
    const { duty, chain } = this.#deps;
    if (!duty.isShared) return ALONE;
    if (!duty.speaks) return undefined;
    const answers = await this.#exchange();
    if (!duty.speaks) return undefined;
    const { height, validators } = chain();
    const adopted = this.#adopted;
    const hasQuorum = answers.length + 1 >= quorumOf(validators.length);
    return {
      isShared: true,
      hasQuorum,
      // From an older state, this replica would tell again what the last one has told from a newer one.
      isCurrent: hasQuorum && duty.isMine && [...this.#versions.values()].every((one) => one.height <= height),
      ofPeers: answers.map(({ conditions }) => conditions),
      isOver: () => !duty.speaks || adopted !== this.#adopted,
      share: (work) => duty.holdFor(this.#exchangeAfter(work)),
    };
  }

  /** Throws API_NOT_FOUND for the node of another organisation. */
  serve(from: ValidatorId, request: Uint8Array): Uint8Array {
    const { org } = this.#deps.self;
    if (!Array.from({ length: REPLICAS_MAX }, (_, replica) => replicaId(org, replica)).includes(from))
      throw new ChainError('API_NOT_FOUND', { what: 'method notified' });
    const offer = JSON.parse(utf8Decode(request)) as Offer;
    this.#adopt(offer);
    const answer: Answer = { ...this.#offerTo(offer.versions), conditions: this.#deps.conditions() };
    return utf8Encode(JSON.stringify(answer));
  }

  async #exchangeAfter<T>(work: Promise<T>): Promise<T> {
    const result = await work;
    await this.#exchange();
    return result;
  }

  async #exchange(): Promise<readonly Answer[]> {
    const { network, chain } = this.#deps;
    const peers = network.connected().filter((peer) => chain().validators.some(({ id }) => id === peer));
    // A peer that does not answer gets the values in a later exchange.
    const answers = await Promise.all(peers.map((peer) => this.#exchangeWith(peer).catch(() => undefined)));
    return answers.filter((answer) => answer !== undefined);
  }

  async #exchangeWith(peer: ValidatorId): Promise<Answer> {
    const answer = await this.#send(peer, { versions: Object.fromEntries(this.#versions), values: {} });
    const offer = this.#offerTo(answer.versions);
    return Object.keys(offer.values).length === 0 ? answer : this.#send(peer, offer);
  }

  async #send(peer: ValidatorId, offer: Offer): Promise<Answer> {
    const request = utf8Encode(JSON.stringify(offer));
    const bytes = await this.#deps.network.request(peer, 'notified', request, EXCHANGE_TIMEOUT_MS);
    const answer = JSON.parse(utf8Decode(bytes)) as Answer;
    this.#adopt(answer);
    return answer;
  }

  #offerTo(theirs: Versions): Offer {
    const newer = [...this.#versions].filter(([name, { stamp }]) => stamp > (theirs[name]?.stamp ?? 0));
    return {
      versions: Object.fromEntries(this.#versions),
      values: Object.fromEntries(newer.map(([name]) => [name, this.#deps.local.text(name) ?? 'null'])),
    };
  }

  #adopt({ versions, values }: Offer): void {
    for (const [name, value] of Object.entries(values)) {
      const version = versions[name];
      if (!name.startsWith(PREFIX) || version === undefined || version.stamp <= this.#stampOf(name)) continue;
      this.#store(name, value, version);
      this.#adopted += 1;
    }
  }

  #stampOf(name: string): number {
    return this.#versions.get(name)?.stamp ?? 0;
  }

  #store(name: string, value: string, version: Version): void {
    const { local } = this.#deps;
    this.#versions.set(name, version);
    local.save(name, value);
    local.save(VERSIONS_KEY, JSON.stringify(Object.fromEntries(this.#versions)));
  }
}
