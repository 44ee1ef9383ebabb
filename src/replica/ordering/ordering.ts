import type { Logger } from 'pino';
import type { Application, ExecutedBlock, ExecutedTx } from '../../ports/application.ts';
import type { Sha256, VerifyEd25519 } from '../../ports/crypto.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { Hash, Height, PublicKeyHex, ValidatorId } from '../../types/brand.ts';
import type { Block, Certificate } from '../../types/chain.ts';
import type { Equivocation } from '../../vote-formats.ts';
import type { Mempool } from '../pool/mempool.ts';
import type { BlockApplier } from './block-applier.ts';

/** Two quorums certified different blocks at one height. */
export interface Fork {
  readonly code: 'CONSENSUS_FORK';
  readonly height: Height;
  readonly decided: Certificate;
  readonly other: Certificate;
}

/** Why an engine signs nothing more: a fork, or a certified block that is invalid here. */
export type Halt = Fork | { readonly code: 'STATE_DIVERGENCE'; readonly height: Height };

/** The block of this height will have the transaction, with this leaf and result, also after a crash. */
export type OnAdmitted = (height: number, executed: ExecutedTx) => void;

/** How a sole validator decides changes before their block. */
export interface EarlyDecisions {
  /** Executes a change in the open block, and returns its hash. Undefined if it must go through the mempool. Only an admission is reported early. */
  take(tx: Uint8Array, onAdmitted: OnAdmitted): Hash | undefined;
  /** If so, every decided block is applied here, and the next change comes after all that are allowed. */
  readonly isOpen: boolean;
  /** The block that may have such changes, and is not applied yet; 0 if there is none. */
  readonly height: number;
  /** Somebody needs the records of the open block, if there is one. */
  close(): void;
}

/** A consensus engine, as the rest of a node sees it. It decides the order of blocks, and hands each one to the `BlockApplier`. */
export interface Ordering {
  /** Applies the blocks that an earlier process decided and the database lacks. Called once, before `start`. Throws STATE_DIVERGENCE. */
  recover(): Promise<void>;
  /** Takes part from now on; a second call changes nothing. */
  start(): void;
  /** Sends nothing more, and cancels its timers. */
  stop(): void;
  /** Closes its files. Called after `stop`, when the database has all decided blocks. */
  close(): Promise<void>;
  /** From now on this process signs nothing. `isFencedAt` of the context must say the same. */
  stopSigning(): void;

  /** The mempool has another transaction, which may complete a proposed block. */
  transactionAdded(): void;
  /** The mempool may need a block earlier than before. */
  transactionsAvailable(): void;
  /** A block was applied, whoever decided it. */
  blockApplied(executed: ExecutedBlock): void;
  /** The database has all blocks up to this height durably. */
  blockStored(height: number): void;
  /** A block that was fetched from a peer is applied and durable. */
  syncedBlock(certificate: Certificate): void;
  /** Whether a block proves that the chain has forked, which halts the engine. */
  showsFork(block: Block): boolean;

  /** A frame of the consensus channel. Throws errors of this node itself. */
  onFrame(from: ValidatorId, frame: Uint8Array): void;
  /** Answers a request of a peer; undefined if the method is not one of the engine. */
  onRequest(method: string, request: Uint8Array): Uint8Array | undefined;
  onPeerUp(peer: ValidatorId): void;
  onPeerDown(peer: ValidatorId): void;

  readonly openBlock: EarlyDecisions;
  /** The highest height at which this node has precommitted a block or answered from it, also before a restart. It may be lower once that height is applied. */
  readonly precommittedHeight: number;
  /** Whether this node signs nothing at its next height. */
  readonly isFenced: boolean;
  /** Why the engine itself cannot know what it has signed, in readable form; empty if it knows. */
  readonly fenceReason: string;
  readonly halted: Halt | null;
  readonly round: number;
  readonly proposer: ValidatorId | null;
  /** Entries of each of its buffers in memory. The names are labels of a metric. */
  readonly footprint: Readonly<Record<string, number>>;
}

/** What a node gives to its engine. */
export interface OrderingContext {
  readonly chain: Hash;
  readonly self: ValidatorId;
  /** The key that this node signs with. The node takes part only in heights whose set contains it. */
  readonly voteKey: PublicKeyHex;
  readonly sign: (message: Uint8Array) => Uint8Array;
  readonly verify: VerifyEd25519;
  readonly sha256: Sha256;
  readonly app: Application & Pick<LedgerReader, 'validatorsAt'> & Partial<Pick<LedgerReader, 'epoch'>>;
  readonly applier: BlockApplier;
  readonly mempool: Mempool;
  readonly network: PeerNetwork;
  /** The certificate by which this node decided a height; undefined if it has not. */
  readonly decided: (height: Height) => Certificate | undefined;
  /** False if another engine orders this height. Known up to the next height. */
  readonly ordersHeight: (height: Height) => boolean;
  /** True: sign nothing at this height. */
  readonly isFencedAt: (height: Height) => boolean;
  /** A fork that an earlier process saw: the engine starts halted. */
  readonly storedFork: Fork | null;
  /** True: a prevote beyond a quorum is verified only if the height goes on with more than precommits. */
  readonly defersSurplusPrevotes?: boolean;
  readonly now: () => number;
  readonly log: Logger;
  readonly metrics: { decided(round: number, txs: number): void; refusedMessage(): void };

  readonly onEvidence: (equivocation: Equivocation) => void;
  /** A peer showed a signature of this node's key that this node did not make. */
  readonly onDuplicateSigner: (height: number) => void;
  /** Peers are at this height, above this node. */
  readonly onSyncWanted: (height: Height, from: ValidatorId | null) => void;
  readonly onHalt: (reason: Halt) => void;
  /** The engine cannot write its log any more, or cannot run a step: the process must end. */
  readonly fatal: (error: unknown) => void;
}

/** An engine opens its files first, and is created when the other parts of the node exist. */
export type CreateOrdering = (context: OrderingContext) => Ordering;
