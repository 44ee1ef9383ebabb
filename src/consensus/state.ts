import type { Hash, Height, Round } from '../types/brand.ts';
import type { Certificate } from '../types/chain.ts';
import type {
  ConsensusMessage,
  PolkaCertificate,
  Proposal,
  SignedPosition,
  ValidatorIndex,
  Vote,
  WalRecord,
} from '../types/consensus.ts';
import type { BlockVerdict, HeightConfig } from './event.ts';
import type { HaltReason } from './effect.ts';
import type { TimeoutKind } from './timeouts.ts';
import type { VoteSet } from './vote-set.ts';

/** Fixed for the life of the process. */
export interface CoreConfig {
  /** Genesis hash: part of all signed bytes. */
  readonly chain: Hash;
  /** Signs with the vote key; null for a node without one. Synchronous, deterministic, 64 bytes. */
  readonly sign: ((message: Uint8Array) => Uint8Array) | null;
  /** Called with the name of each rule that fires ("L36"); for metrics, transcripts and coverage. */
  readonly trace?: (rule: string) => void;
}

/**
 * idle: round 0, nothing to do. propose: waiting for a proposal. prevote: prevoted. precommit: precommitted. decided:
 * waiting for `start` of the next height; also before the first one.
 */
export type Step = 'idle' | 'propose' | 'prevote' | 'precommit' | 'decided';

export interface ReceivedProposal {
  readonly proposal: Proposal;
  readonly receivedMs: number;
}

export interface RoundData {
  readonly prevotes: VoteSet;
  readonly precommits: VoteSet;
  /** The first proposal of the round's proposer. */
  proposal: ReceivedProposal | null;
  proposalConflict: boolean;
  /** Set when their timer has started: L34 and L47 start it once. */
  prevoteTimer: boolean;
  precommitTimer: boolean;
  /** The seq of the write with this node's precommit; 0 if this process made none. */
  precommitSeq: number;
}

/** What this node knows of a block that a message named. */
export interface BlockEntry {
  verdict: BlockVerdict | null;
  /** The shell was asked to execute it when its body arrives. */
  asked: boolean;
  /** The shell was asked to fetch it by id; asks again on a tick without progress. */
  requested: boolean;
  /** Its body is in the log. */
  persisted: boolean;
}

/** One height. */
export interface HeightState {
  readonly config: HeightConfig;
  round: Round;
  step: Step;
  txsAvailable: boolean;
  lockedRound: number;
  lockedBlock: Hash | null;
  validRound: number;
  validBlock: Hash | null;
  readonly rounds: Map<number, RoundData>;
  /** Polkas by round, bounded; proof for L28 and for re-proposals. */
  readonly polkas: Map<number, PolkaCertificate>;
  readonly blocks: Map<Hash, BlockEntry>;
  /** The highest round for which each validator has voted. */
  readonly reached: Map<ValidatorIndex, number>;
  /** q precommits for a block whose body or verdict is still missing. */
  commit: Certificate | null;
  /** The round for which a `build-block` is waiting for its answer. */
  buildingRound: number;
  readonly timers: { readonly round: Round; readonly kind: TimeoutKind }[];
  readonly replies: Map<ValidatorIndex, number>;
  /** The highest height that a peer showed; this node's own height if none is higher. */
  ahead: Height;
  lastProgressMs: number;
}

export interface BufferedMessage {
  readonly from: ValidatorIndex | null;
  readonly message: ConsensusMessage;
}

/** Messages of `height`, verified against the set `validatorsHash`. */
export interface NextHeight {
  readonly height: number;
  readonly validatorsHash: Hash;
  readonly messages: BufferedMessage[];
}

/**
 * The whole state. `step` **changes it in place**, and it belongs to the caller of `step`; nobody else may keep or change it. It is plain data, so
 * equal sequences of events give equal states.
 */
export interface ConsensusState {
  readonly core: CoreConfig;
  /** Null until the first `start`. */
  current: HeightState | null;
  /** The monotone signer's memory. */
  signed: SignedPosition;
  /** This node's message at position `signed`; it may only be sent again unchanged. */
  signedMessage: Proposal | Vote | null;
  /** Heights up to this one are only observed, because their log is incomplete. */
  observeThrough: number;
  seq: number;
  /** Records that are written together with the next write (turn.ts). */
  unwritten: WalRecord[];
  /** The log says "may have been signed" up to this position (reservation.ts). */
  reserved: SignedPosition;
  /** The slot of the log. It never goes back, even if an older store makes this node begin at a lower height. */
  slot: SignedPosition;
  /** The reservation that this process found in its log: the node does not know what it signed up to there. */
  forgotten: SignedPosition | null;
  /** For heights up to this one the log shows no signatures any more, though this node may have made some. */
  droppedThrough: number;
  durableSeq: number;
  lastCertificate: Certificate | null;
  halted: HaltReason | null;
  readonly down: Set<ValidatorIndex>;
  /** Messages of the next height, limited for each sender. */
  nextHeight: NextHeight | null;
  /** The highest height that a peer showed and for which a sync was requested. */
  syncAsked: number;
  /** Records of the log that no `start` has used yet. */
  replay: readonly WalRecord[];
}

export function initialState(core: CoreConfig): ConsensusState {
  return {
    core,
    current: null,
    signed: { height: 0, round: 0, step: 0 },
    signedMessage: null,
    observeThrough: 0,
    seq: 0,
    unwritten: [],
    reserved: { height: 0, round: 0, step: 0 },
    slot: { height: 0, round: 0, step: 0 },
    forgotten: null,
    droppedThrough: 0,
    durableSeq: 0,
    lastCertificate: null,
    halted: null,
    down: new Set(),
    nextHeight: null,
    syncAsked: 0,
    replay: [],
  };
}

/** Entries that a core keeps in memory; each has a bound (src/consensus/README.md, "Bounded buffers"). */
export interface Footprint {
  readonly rounds: number;
  readonly votes: number;
  readonly proposals: number;
  readonly polkas: number;
  readonly blocks: number;
  readonly nextHeight: number;
}

export function footprintOf({ current, nextHeight }: ConsensusState): Footprint {
  const rounds = [...(current?.rounds.values() ?? [])];
  const sets = rounds.flatMap(({ prevotes, precommits }) => [prevotes, precommits]);
  return {
    rounds: rounds.length,
    votes: sets.reduce((sum, set) => sum + [...set.byValue.values()].reduce((votes, each) => votes + each.size, 0), 0),
    proposals: rounds.filter(({ proposal }) => proposal !== null).length,
    polkas: current?.polkas.size ?? 0,
    blocks: current?.blocks.size ?? 0,
    nextHeight: nextHeight?.messages.length ?? 0,
  };
}
