import { decodeConsensusMessage } from '../../codec/consensus-wire.ts';
import {
  holdsForeign,
  isSurplusPrevote,
  isWorthVerifying,
  showsKeyElsewhere,
  verifyCertificate,
  type ConsensusState,
  type EventWithoutClock,
} from '../../consensus/index.ts';
import type { Height, Round, ValidatorId } from '../../types/brand.ts';
import type { Block, Certificate } from '../../types/chain.ts';
import type { ConsensusMessage } from '../../types/consensus.ts';
import { isPeersFault } from '../blocks/blame.ts';
import type { OrderingContext } from '../ordering/ordering.ts';
import { announcementKind, type BlockExchange } from './block-exchange.ts';
import { checkMessage } from './message-check.ts';
import { VerifyBudget } from './verify-budget.ts';

/** First byte of a frame that holds a consensus message. */
export const messageKind = 1;

export interface InboxDeps extends OrderingContext {
  readonly state: ConsensusState;
  readonly exchange: BlockExchange;
}

/** Verifies what peers say on the consensus channel. The core gets only verified messages. */
export class Inbox {
  readonly #deps: InboxDeps;
  readonly #feed: (event: EventWithoutClock) => void;
  readonly #indexOf: (peer: ValidatorId) => number | null;
  readonly #budget = new VerifyBudget();
  /**
   * Unverified surplus prevotes, one of each peer. They wait for the next message that could conflict with them, which is any but a precommit. By
   * then their height is usually decided, and they are dropped.
   */
  readonly #deferred = new Map<ValidatorId, ConsensusMessage>();

  /** `indexOf`: index of a peer in the validator set of the height that the core runs. */
  constructor(
    deps: InboxDeps,
    feed: (event: EventWithoutClock) => void,
    indexOf: (peer: ValidatorId) => number | null,
  ) {
    this.#deps = deps;
    this.#feed = feed;
    this.#indexOf = indexOf;
  }

  /** A malformed or forged frame costs the peer its connection. Throws errors of this node itself. */
  onFrame(from: ValidatorId, frame: Uint8Array): void {
    this.#blaming(from, () => {
      if (frame[0] === announcementKind) return this.#deps.exchange.onAnnouncement(from, frame.subarray(1));
      if (frame[0] !== messageKind) return this.#refuse(from, 'frame of an unknown kind');
      const message = decodeConsensusMessage(frame.subarray(1));
      const { state, defersSurplusPrevotes = false } = this.#deps;
      if (defersSurplusPrevotes && !this.#deferred.has(from) && isSurplusPrevote(state, message))
        return void this.#deferred.set(from, message);
      if (message.kind !== 'vote' || message.type !== 'precommit') this.#acceptDeferred();
      this.#accept(from, message);
    });
  }

  #acceptDeferred(): void {
    for (const [from, message] of this.#deferred) {
      this.#deferred.delete(from);
      this.#blaming(from, () => this.#accept(from, message));
    }
  }

  #accept(from: ValidatorId, message: ConsensusMessage): void {
    // A joining node is told the height once, when it connects. A core that has not started would drop that, and an idle chain sends nothing else.
    if (message.kind === 'commit' && this.#deps.state.current === null && this.#indexOf(this.#deps.self) === null)
      return this.#deps.onSyncWanted((message.certificate.height + 1) as Height, from);
    if (!isWorthVerifying(this.#deps.state, message)) return;
    const height = heightOf(message);
    // This node cannot verify the message yet, but its height shows where the others are. On a busy chain, a node
    // that is far behind would not learn it otherwise.
    if (height > this.#deps.app.info().height + 2) return this.#peerIsAt(from, height);
    if (!this.#budget.take(from, message, this.#deps.now())) return this.#deps.metrics.refusedMessage();
    if (message.kind === 'commit' && this.#compare(message.certificate)) return;
    if (!this.#verify(message)) return;
    this.#detectDuplicateSigner(message);
    this.#feed({ type: 'message', from: this.#indexOf(from), message });
  }

  #blaming(from: ValidatorId, run: () => void): void {
    try {
      run();
    } catch (error) {
      if (!isPeersFault(error)) throw error;
      this.#refuse(from, error.message);
    }
  }

  /**
   * Whether the certificate in a block proves another block than the one that was decided here. That halts this node. A
   * false certificate proves nothing.
   */
  showsFork({ lastCertificate }: Block): boolean {
    try {
      if (lastCertificate !== null) this.#compare(lastCertificate);
    } catch (error) {
      if (isPeersFault(error)) return false;
      throw error;
    }
    return this.#deps.state.halted?.code === 'CONSENSUS_FORK';
  }

  /** Looks for a signature of this node's key that this node did not make. */
  detectDuplicateSignerIn(certificate: Certificate): void {
    const { state, app, self, voteKey, isFencedAt, onDuplicateSigner } = this.#deps;
    const { height } = certificate;
    const { config } = state.current ?? {};
    if (config?.height === height ? config.observe : isFencedAt(height)) return;
    const index = app.validatorsAt(height).findIndex((each) => each.id === self && each.voteKey === voteKey);
    if (holdsForeign(state, certificate, index < 0 ? null : index)) onDuplicateSigner(height);
  }

  #detectDuplicateSigner(message: ConsensusMessage): void {
    const { state, onDuplicateSigner } = this.#deps;
    if (showsKeyElsewhere(state, message)) onDuplicateSigner(state.current?.config.height ?? 0);
  }

  /**
   * Compares a certificate with the block that was decided here at its height. If it is for another block, the chain
   * has forked, and this node halts. False if this height is not decided here. Throws CONSENSUS_* if the certificate
   * proves nothing.
   */
  #compare(other: Certificate): boolean {
    const { chain, verify, app, decided } = this.#deps;
    const { height, blockId } = other;
    if (height > app.info().height) return false;
    const own = decided(height);
    if (own === undefined || own.blockId === blockId) return true;
    const voteKeys = app.validatorsAt(height).map(({ voteKey }) => voteKey);
    verifyCertificate({ chain, voteKeys, verify }, other);
    this.#feed({ type: 'two-quorums', decided: own, other });
    return true;
  }

  /** A peer says that it is at this height. */
  #peerIsAt(from: ValidatorId, height: Height): void {
    const message = {
      kind: 'round-state',
      height,
      round: 0 as Round,
      active: true,
      hasProposal: false,
      rounds: [],
    } as const;
    this.#feed({ type: 'message', from: this.#indexOf(from), message });
  }

  #verify(message: ConsensusMessage): boolean {
    const { chain, verify, app } = this.#deps;
    const { height, validators } = app.info();
    const voteKeys = validators.map(({ voteKey }) => voteKey);
    return checkMessage(message, height + 1, { chain, voteKeys, verify });
  }

  #refuse(from: ValidatorId, reason: string): void {
    this.#deps.metrics.refusedMessage();
    this.#deps.network.drop(from, reason);
  }
}

function heightOf(message: ConsensusMessage): Height {
  return message.kind === 'commit' ? message.certificate.height : message.height;
}
