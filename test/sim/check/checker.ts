import type { Equivocation } from '../../../src/consensus/index.ts';
import type { ConsensusHost } from '../../../src/replica/host.ts';
import type { ExecutedBlock } from '../../../src/ports/application.ts';
import type { SignedTriple, WalReplay } from '../../../src/ports/log-file.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import type { ConsensusMessage, Proposal, Vote } from '../../../src/types/consensus.ts';
import { decodeConsensusMessage } from '../../../src/codec/consensus-wire.ts';
import { messageKind } from '../../../src/replica/tendermint/inbox.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { numberKey } from '../../../src/db/lmdb/key.ts';
import { epochMs } from '../world/genesis.ts';
import type { History } from '../world/history.ts';
import type { Frame } from '../net/network.ts';
import type { SimNode } from '../world/node.ts';
import { signBytesOf } from '../world/sign-bytes.ts';
import type { World } from '../world/world.ts';
import { ChainCheck } from './chain.ts';
import { checkBuffers, checkNothingLeft } from './buffers.ts';
import type { CheckContext } from './context.ts';
import { EvidenceCheck } from './evidence.ts';
import { RoundCheck } from './rounds.ts';
import { SigningCheck } from './signing.ts';

/**
 * Observes a run from outside: every byte that is written to a disk, every frame that is sent, every block that is reported. Keeps the first
 * violation.
 */
export class Checker {
  violation: string | null = null;
  readonly chain: ChainCheck;
  readonly signing: SigningCheck;
  readonly #evidence: EvidenceCheck;
  readonly #rounds: RoundCheck;
  readonly #world: World;
  readonly #history: History;
  readonly #context: CheckContext;
  /** Consensus frames that correct nodes sent; an idle node must not send any. */
  framesSent = 0;
  /** Blocks that were made so that no correct validator may vote for them. */
  readonly invalid = new Set<string>();
  /** In a split world: the first height with two blocks. */
  disagreement: string | null = null;
  /** Nodes that were shown two quorums for one height, and must halt. */
  readonly forked = new Set<SimNode>();
  #last: { readonly node: SimNode; readonly message: ConsensusMessage } | null = null;

  constructor(world: World, history: History, isFaulty: (id: ValidatorId) => boolean) {
    this.#world = world;
    this.#history = history;
    const { keys, genesis } = world;
    this.#context = {
      fail: (violation) => this.fail(violation),
      cover: (what) => world.cover(what),
      nowMs: () => epochMs + world.timeline.nowMs,
      sha256: keys.backend.sha256,
      validatorsAt: (height) => this.chain.validatorsAt(height),
      blockIdAt: (height) => this.chain.blockIdAt(height),
      isSigned: (message) => this.#isSigned(message),
      isFaulty,
      isInState: (key) => this.chain.reference.stateGet(key) !== undefined,
      isMember: (node) => world.isMember(node),
      storedHeight: (node) => storedHeight(node),
    };
    this.chain = new ChainCheck(this.#context, genesis.genesis, genesis.hash, keys.backend);
    this.signing = new SigningCheck(this.#context);
    this.#evidence = new EvidenceCheck(this.#context);
    this.#rounds = new RoundCheck(this.#context);
  }

  fail(violation: string): void {
    const isOfFork = violation.startsWith('fork');
    // With more than f faulty validators, two blocks for one height are expected; then only the reaction of the nodes is checked.
    if (this.#world.isSplit && violation.startsWith('agreement')) this.disagreement ??= violation;
    if (this.disagreement === null || isOfFork) this.violation ??= violation;
  }

  /** A process threw an error, or exited without a reason. */
  threw(node: SimNode, error: unknown): void {
    if (!node.correct) return;
    const { message, stack = '' } = error instanceof Error ? error : { message: String(error) };
    const place = stack.split('\n').find((line) => line.includes('/src/'));
    this.fail(`exception: node ${node.validator}: ${message} ${place?.trim() ?? ''}`);
  }

  appended(node: SimNode, batch: readonly Uint8Array[], position: SignedTriple): void {
    const records = this.signing.appended(node, batch, position);
    if (!node.correct) return;
    for (const record of records) {
      if ((record.kind === 'vote' || record.kind === 'proposal') && node.host?.halted)
        this.fail(`fork: node ${node.validator} has halted and signs on`);
      if (record.kind === 'round-entry') this.#rounds.entered(node, record.height, record.round);
      if (record.kind !== 'vote') continue;
      if (node.isRecovered) this.#world.cover('recovered-signs');
      const { height, round } = record.vote;
      const hasForgotten = round === 0 && this.signing.hasForgotten(node, height);
      if (hasForgotten) this.#world.cover('forgotten');
      this.#rounds.signed(node, record.vote, hasForgotten);
    }
  }

  writtenDurably(node: SimNode, bytes: Buffer): void {
    this.signing.writtenDurably(node, bytes);
  }

  replayed(node: SimNode, replay: WalReplay): void {
    if (replay.condition === 'torn') this.#world.cover('torn-log');
    if (replay.condition === 'damaged') this.#world.cover('damaged-log');
    if (replay.condition === 'missing') this.#world.cover('missing-log');
    this.signing.replayed(node, replay);
  }

  started(node: SimNode, host: ConsensusHost): void {
    this.chain.started(node, host.app.info().height);
    if (node.correct && node.isDamaged && host.fenceReason !== '') this.#world.cover('observing');
    this.#history.note(this.#world.timeline.nowMs, node, `starts at height ${host.app.info().height}`);
  }

  resumed(node: SimNode): void {
    if (node.host !== null && node.host.fenceReason === '' && !node.host.halted)
      this.signing.resumed(node, node.height + 1, node.host.round);
  }

  crashed(node: SimNode): void {
    this.signing.crashed(node);
    this.#history.note(this.#world.timeline.nowMs, node, 'process ends');
  }

  /** A block became the state of a node: from now on the node may sign for the set of that block. */
  applied(node: SimNode): void {
    if (!node.correct) return;
    this.chain.applied(node);
    const certificate = node.host?.certificate ?? null;
    if (certificate !== null) this.signing.shown(node, certificate);
  }

  committed(node: SimNode, executed: ExecutedBlock): void {
    this.#history.note(
      this.#world.timeline.nowMs,
      node,
      `decides ${executed.block.header.height} ${executed.blockId.slice(0, 8)}`,
    );
    if (!node.correct) return;
    const { height } = executed.block.header;
    this.chain.committed(node, executed);
    this.signing.told(node, height, executed.blockId);
    const mayHalt = node.isOutdated || this.forked.has(node);
    if (node.host?.halted && !mayHalt) this.fail(`halt: node ${node.validator} says ${node.host.halted}`);
  }

  evidence(node: SimNode, equivocation: Equivocation): void {
    this.#evidence.accused(node, equivocation);
  }

  /** The message was signed, even if nobody receives it. */
  exists(message: Proposal | Vote): void {
    this.signing.exists(message);
    if (message.kind === 'vote') this.#rounds.exists(message);
  }

  /** A node closes its connection to another because of the other's behaviour. */
  dropped(node: SimNode, peer: ValidatorId, reason: string): void {
    this.#world.cover('peer-dropped');
    if (node.correct && !node.isDamaged && !this.#context.isFaulty(peer) && !this.#world.isDamaged(peer))
      this.fail(`blame: node ${node.validator} cuts off the correct ${peer}: ${reason}`);
  }

  sent(node: SimNode, to: number, message: ConsensusMessage): void {
    this.#history.message(this.#world.timeline.nowMs, node, to, message);
    if (node.correct && !node.isDamaged && !this.#world.reconnects(to)) this.framesSent += 1;
    // For a broadcast, the result for the first peer is valid for all.
    if (this.#last?.message === message && this.#last.node === node) return;
    this.#last = { node, message };
    const votes =
      message.kind === 'votes'
        ? message.votes
        : message.kind === 'vote' || message.kind === 'proposal'
          ? [message]
          : [];
    const polka = message.kind === 'votes' || message.kind === 'proposal' ? message.polka : null;
    for (const each of votes) this.exists(each);
    if (polka !== null) this.signing.existsPolka(polka);
    if (!node.correct) return;
    for (const each of votes) {
      const height = each.height;
      if (this.chain.validatorsAt(height)[each.validator]?.id === node.id) {
        this.signing.released(node, each);
        if (each.kind === 'vote') this.#rounds.cast(node, each);
      } else if (!this.#isSigned(each))
        this.fail(`relay: node ${node.validator} passes on a forged message of ${each.validator}`);
      if (
        each.blockId !== null &&
        this.invalid.has(each.blockId) &&
        this.chain.validatorsAt(height)[each.validator]?.id === node.id
      )
        this.fail(`validity: node ${node.validator} votes for an invalid block at ${height}/${each.round}`);
      if (each.kind === 'proposal') this.#proposal(each);
      if (each.round > 3) this.#world.cover('round>3');
    }
    if (polka !== null && !this.chain.isProof(polka, 'prevote'))
      this.fail(`relay: node ${node.validator} passes on a polka that proves nothing`);
    if (message.kind === 'commit' && !this.chain.isProof(message.certificate, 'precommit'))
      this.fail(`relay: node ${node.validator} passes on a certificate that proves nothing`);
  }

  received(node: SimNode, frame: Frame): void {
    if (frame.channel !== 'consensus' || frame.bytes[0] !== messageKind) return;
    try {
      const message = decodeConsensusMessage(frame.bytes.subarray(1));
      this.#evidence.received(node, message);
      if (message.kind === 'vote') this.#rounds.heard(node, message);
    } catch (error) {
      if (!isChainError(error)) throw error;
    }
  }

  acknowledged(node: SimNode, tx: string, height: number): void {
    if (!node.correct) return;
    this.#world.cover('acknowledged');
    this.chain.acknowledged(node, tx, height);
  }

  /** A hook told its API server that the change is allowed, before any block had it. */
  allowed(node: SimNode, tx: string): void {
    this.#world.cover('receipted');
    if (node.correct) this.chain.allowed(node, tx);
  }

  /** Called from time to time. */
  sample(nodes: readonly SimNode[]): void {
    for (const node of nodes) {
      checkBuffers(this.#context, node);
      this.#rounds.sample(node);
      const halted = node.correct && !this.forked.has(node) ? node.host?.halted : null;
      if (typeof halted !== 'string') continue;
      if (node.isOutdated) this.#world.cover('stopped-outdated');
      else this.fail(`halt: node ${node.validator} says ${halted}`);
    }
  }

  /** Called when there has been no work for a while. */
  idle(nodes: readonly SimNode[]): void {
    for (const node of nodes) checkNothingLeft(this.#context, node);
  }

  /** The run is over: the checks that are possible only now. */
  finished(nodes: readonly SimNode[]): void {
    for (const node of nodes) if (node.correct) this.chain.finished(node);
    this.chain.checkAllowed();
    this.#evidence.finished();
  }

  #proposal(proposal: Proposal): void {
    if (proposal.polRound >= 0) this.#world.cover('pol-reproposal');
  }

  #isSigned(message: Proposal | Vote): boolean {
    const { keys, genesis } = this.#world;
    const key = this.chain.validatorsAt(message.height)[message.validator]?.voteKey;
    return key !== undefined && keys.backend.verifyEd25519(key, signBytesOf(genesis.hash, message), message.signature);
  }
}

/** Read from the database file itself, with the keys of its format. */
function storedHeight(node: SimNode): number {
  let height = node.storedHeight;
  while (node.database.content.has(numberKey('state', height + 1).toString('latin1'))) height += 1;
  node.storedHeight = height;
  return height;
}
