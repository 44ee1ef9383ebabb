import { toHex, utf8Encode } from '../codec/index.ts';
import { targetOf, type Receiver } from '../config/receiver.ts';
import { nativeBackend } from '../crypto/index.ts';
import type { Condition } from './conditions.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import type { Attempt } from './post.ts';

/** Where a node keeps what its receivers have accepted. Another replica may replace a value at any time. */
export interface Progress {
  json<T>(name: string): T | undefined;
  save(name: string, value: string): void;
}

/** The right to post one round of messages. */
export interface Turn {
  /** Whether there are replicas. */
  readonly isShared: boolean;
  /** False if too few replicas have answered, so that this one may not know what was posted. */
  readonly hasQuorum: boolean;
  /** Whether its state is at least as new as that of every message so far. */
  readonly isCurrent: boolean;
  /** The conditions of each other replica that has answered. */
  readonly ofPeers: readonly (readonly Condition[])[];
  /** Ask before each post. */
  isOver(): boolean;
  /** No other replica posts before `work` has ended, and they have got what it saved. */
  share<T>(work: Promise<T>): Promise<T>;
}

/** What the notifier or the heartbeat of one receiver needs. */
export interface SenderDeps {
  readonly receiver: () => Receiver;
  readonly chain: Hash;
  readonly org: OrgId;
  readonly local: Progress;
  /** Undefined while another replica posts. */
  readonly turn: () => Promise<Turn | undefined>;
  readonly nowMs: () => number;
  readonly posted: (attempt: Attempt) => void;
  /** For how much longer the receiver has asked to be left alone. */
  readonly heldForMs: () => number;
  readonly info: (message: string, details: object) => void;
  readonly warn: (message: string, details: object) => void;
}

/** A node without replicas always has its turn. */
export const ALONE: Turn = {
  isShared: false,
  hasQuorum: true,
  isCurrent: true,
  ofPeers: [],
  isOver: () => false,
  share: (work) => work,
};

/** The address may be a secret, and the one in a file may change. */
export function progressName(receiver: Receiver): string {
  return `notified/${toHex(nativeBackend.sha256(utf8Encode(targetOf(receiver)))).slice(0, 16)}`;
}

/** A replica that stops waits for the receiver's answer: otherwise the next one could not know whether to post it again. */
export function abortOf(turn: Turn, stopped: AbortSignal): AbortSignal {
  return turn.isShared ? new AbortController().signal : stopped;
}
