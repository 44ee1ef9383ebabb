import type { ValidatorId } from '../types/brand.ts';

/** One-way message channels of the mesh. Each has its own limited queue, and consensus is first. */
export type Channel = 'consensus' | 'transaction' | 'control';

/** A node that may connect, the key of its certificate, and its address. */
export interface PeerAddress {
  readonly id: ValidatorId;
  readonly tlsKey: string;
  readonly address: string;
}

export interface PeerNetwork {
  /** Queues a frame. If the queue is full, it drops the oldest frame of the channel and counts it. Never blocks. */
  send(to: ValidatorId, channel: Channel, bytes: Uint8Array): void;
  broadcast(channel: Channel, bytes: Uint8Array): void;
  /** Request and answer, with limited size. Rejects with NET_TIMEOUT, NET_UNREACHABLE or NET_REFUSED. */
  request(to: ValidatorId, method: string, bytes: Uint8Array, timeoutMs: number): Promise<Uint8Array>;
  connected(): readonly ValidatorId[];
  /** The nodes that may connect: the validator set of the ledger. Other connections are closed. */
  setPeers(peers: readonly PeerAddress[]): void;
  /** Closes the connection to a peer that lied or broke the protocol. It is dialled again after a backoff. */
  drop(peer: ValidatorId, reason: string): void;
  start(): Promise<void>;
  stop(): Promise<void>;
}

export interface PeerHandlers {
  onMessage(from: ValidatorId, channel: Channel, bytes: Uint8Array): void;
  onRequest(from: ValidatorId, method: string, bytes: Uint8Array): Promise<Uint8Array>;
  onPeerUp(peer: ValidatorId): void;
  onPeerDown(peer: ValidatorId): void;
}

/** What a node last heard from a peer. The times are those of `performance.now()`. */
export interface PeerContact {
  /**
   * `new`: it has not connected yet. `closed`: one side closed the connection on purpose, as in an orderly stop. `broken`: the connection ended
   * without a reason, as in a crash. `silent`: this node gave up waiting for an answer.
   */
  readonly state: 'new' | 'connected' | 'closed' | 'broken' | 'silent';
  /** When a new process of the peer last connected in place of an earlier one. */
  readonly restartedMs: number;
  readonly heardMs: number;
  /** The last silence on this connection that lasted for seconds, and has ended. */
  readonly pause?: { readonly sinceMs: number; readonly untilMs: number } | undefined;
}
