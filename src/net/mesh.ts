import { randomBytes } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { Hash, ValidatorId } from '../types/brand.ts';
import type { Channel, PeerAddress, PeerContact, PeerHandlers, PeerNetwork } from '../ports/network.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { ErrorCode } from '../errors/registry.ts';
import { formatAddress, parseAddress, type Address } from './address.ts';
import { readCredentials } from './credentials.ts';
import { FramedSocket } from './framed-socket.ts';
import { identityOf } from './identity.ts';
import { faultOf, Introduction } from './introduction.ts';
import { resolveLimits, type NetLimits } from './limits.ts';
import { PeerListener, type Unfinished } from './listener.ts';
import { NetObserver, type NetEvent, type NetLogger, type NetStats } from './observer.ts';
import { encodeMessage } from './peer-link.ts';
import { Peer, type PeerDeps } from './peer.ts';

export interface MeshOptions {
  readonly self: ValidatorId;
  /** Own Ed25519 key (PKCS #8) and its self-signed certificate. The key is the tlsKey of the validator. */
  readonly privateKeyPem: string;
  readonly certificatePem: string;
  readonly listenHost: string;
  /** 0 selects a free port: see `address`. */
  readonly listenPort: number;
  /** Genesis hash. */
  readonly chain: Hash;
  readonly handlers: PeerHandlers;
  readonly limits?: Partial<NetLimits>;
  readonly logger?: NetLogger;
  readonly metrics?: (event: NetEvent) => void;
  /** In [0, 1); for jitter. */
  readonly random?: () => number;
  /** Monotonic. */
  readonly nowMs?: () => number;
}

export interface Mesh extends PeerNetwork {
  /** host:port where peers connect, after the start. */
  readonly address: string;
  stats(): NetStats;
  /** Pings every connected peer, and says what was last heard from each peer. */
  probe(): ReadonlyMap<ValidatorId, PeerContact>;
}

/** Throws NET_CREDENTIALS or RangeError (limits). Opens nothing before `start`. */
export function createMesh(options: MeshOptions): Mesh {
  return new TlsMesh(options);
}

class TlsMesh implements Mesh {
  readonly #options: MeshOptions;
  readonly #d: PeerDeps;
  readonly #listener: PeerListener;
  readonly #peers = new Map<ValidatorId, Peer>();
  /** Sockets that still exist, for `stop`. */
  readonly #lingering = new Set<Promise<void>>();
  #state: 'new' | 'running' | 'stopped' = 'new';
  #bound: Address | undefined;
  #ticker: NodeJS.Timeout | undefined;
  #tickedMs = 0;

  constructor(options: MeshOptions) {
    this.#options = options;
    const { self: id, chain, handlers, random = Math.random, nowMs = () => performance.now() } = options;
    const limits = resolveLimits(options.limits);
    const credentials = readCredentials(options.privateKeyPem, options.certificatePem);
    const observer = new NetObserver(options.metrics, options.logger);
    let helloCounter = 0;
    this.#d = {
      self: { id, chain, instance: randomBytes(16).toString('hex'), key: credentials.key },
      credentials,
      limits,
      handlers,
      observer,
      random,
      nowMs,
      isRunning: () => this.#state === 'running',
      nextCounter: () => (helloCounter += 1),
      linger: (gone) => {
        this.#lingering.add(gone);
        void gone.then(() => this.#lingering.delete(gone));
      },
    };
    this.#listener = new PeerListener({
      credentials,
      limits,
      onSecure: (socket, unfinished) => this.#onSecure(socket, unfinished),
      onRejected: (remote, closing) => observer.rejected(remote, closing),
    });
  }

  get address(): string {
    return this.#bound === undefined ? '' : formatAddress(this.#bound);
  }

  async start(): Promise<void> {
    if (this.#state !== 'new') throw new Error('the peer mesh can only be started once');
    this.#bound = await this.#listener.listen(this.#options.listenHost, this.#options.listenPort);
    this.#state = 'running';
    this.#tickedMs = this.#d.nowMs();
    this.#ticker = setInterval(() => this.#tick(), Math.max(1, Math.floor(this.#d.limits.pingIdleMs / 4)));
    for (const peer of this.#peers.values()) peer.dial();
  }

  async stop(): Promise<void> {
    this.#state = 'stopped';
    clearInterval(this.#ticker);
    for (const peer of this.#peers.values()) this.#remove(peer, 'NET_STOPPING', 'shutdown');
    await this.#listener.close();
    await Promise.all(this.#lingering);
  }

  /** Throws NET_ADDRESS, before anything is changed. Peers with an unchanged key stay connected. */
  setPeers(peers: readonly PeerAddress[]): void {
    const others = peers.filter((peer) => peer.id !== this.#options.self);
    const wanted = new Map(others.map((peer) => [peer.id, { ...peer, address: parseAddress(peer.address) }]));
    for (const peer of this.#peers.values()) {
      if (wanted.get(peer.id)?.tlsKey !== peer.tlsKey) this.#remove(peer, 'NET_NOT_A_PEER', 'left the validator set');
    }
    for (const { id, tlsKey, address } of wanted.values()) {
      const known = this.#peers.get(id);
      if (known !== undefined) known.address = address;
      else {
        const peer = new Peer(this.#d, { id, tlsKey, address });
        this.#peers.set(id, peer);
        peer.dial();
      }
    }
  }

  connected(): readonly ValidatorId[] {
    return [...this.#peers.values()].filter((peer) => peer.link !== undefined).map((peer) => peer.id);
  }

  send(to: ValidatorId, channel: Channel, bytes: Uint8Array): void {
    this.#peers.get(to)?.send(channel, encodeMessage(channel, bytes));
  }

  broadcast(channel: Channel, bytes: Uint8Array): void {
    const frame = encodeMessage(channel, bytes);
    for (const peer of this.#peers.values()) peer.send(channel, frame);
  }

  request(to: ValidatorId, method: string, bytes: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const link = this.#peers.get(to)?.link;
    if (link !== undefined) return link.request(method, bytes, timeoutMs);
    const detail = this.#peers.has(to) ? 'not connected' : 'not in the validator set';
    return Promise.reject(new ChainError('NET_UNREACHABLE', { peer: to, detail }));
  }

  drop(id: ValidatorId, reason: string): void {
    this.#peers.get(id)?.drop(reason);
  }

  probe(): ReadonlyMap<ValidatorId, PeerContact> {
    return new Map([...this.#peers].map(([id, peer]) => [id, peer.probe()]));
  }

  stats(): NetStats {
    const nowMs = this.#d.nowMs();
    const peers = [...this.#peers.values()].map(({ id, link, dropped }) => ({
      id,
      connected: link !== undefined,
      uptimeMs: link === undefined ? 0 : nowMs - link.upSinceMs,
      unsentBytes: link?.socket.unsentBytes ?? 0,
      sentBytes: link?.socket.sent.bytes ?? 0,
      sentFrames: link?.socket.sent.frames ?? 0,
      receivedBytes: link?.socket.received.bytes ?? 0,
      receivedFrames: link?.socket.received.frames ?? 0,
      dropped: { ...dropped },
    }));
    return { peers, closed: { ...this.#d.observer.closed }, unfinished: this.#listener.unfinished };
  }

  #remove(peer: Peer, code: ErrorCode, detail: string): void {
    this.#peers.delete(peer.id);
    peer.close(code, detail);
  }

  #onSecure(socket: TLSSocket, unfinished: Unfinished): void {
    let refused = false;
    const introduction = new Introduction(
      (hello) => {
        const peer = this.#peers.get(provenId ?? ('' as ValidatorId));
        if (peer === undefined) return framed.close('NET_NOT_A_PEER', 'left the validator set');
        const fault = faultOf(hello, this.#d.self, peer.id);
        if (fault !== undefined) return framed.close(fault.code, fault.detail);
        peer.onOffer({ socket: framed, hello, unfinished });
      },
      (closing) => {
        refused = true;
        unfinished.finish();
        this.#d.observer.rejected(unfinished.remote, closing);
      },
    );
    const framed = new FramedSocket(socket, this.#d.limits, introduction);
    this.#d.linger(framed.gone);
    unfinished.onDeadline = () =>
      framed.close('NET_HANDSHAKE_TIMEOUT', `not within ${this.#d.limits.handshakeTimeoutMs} ms`);
    const identity = identityOf(socket);
    // A validator that joins may have the key of one that is still leaving.
    const provenId = identity.ok
      ? [...this.#peers.values()].findLast(({ tlsKey }) => tlsKey === identity.key)?.id
      : undefined;
    if (!identity.ok) framed.close('NET_TLS', identity.detail);
    else if (identity.key === this.#d.self.key) framed.close('NET_SELF', 'has the key of this node');
    else if (provenId === undefined) framed.close('NET_NOT_A_PEER', `key ${identity.key}`);
    if (!refused && this.#state !== 'running') framed.close('NET_STOPPING', 'shutdown');
  }

  #tick(): void {
    const nowMs = this.#d.nowMs();
    // After a stop or a long pause of this process, messages of the peers are still unread, so judge the peers later.
    const late = nowMs - this.#tickedMs > this.#d.limits.silenceMaxMs / 2;
    this.#tickedMs = nowMs;
    for (const { link } of this.#peers.values()) {
      if (late) link?.forgiveSilence();
      else link?.tick();
    }
  }
}
