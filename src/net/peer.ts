import type { ErrorCode } from '../errors/registry.ts';
import type { Channel, PeerContact, PeerHandlers } from '../ports/network.ts';
import type { ValidatorId } from '../types/brand.ts';
import type { Address } from './address.ts';
import { Backoff } from './backoff.ts';
import type { Credentials } from './credentials.ts';
import { Dial } from './dial.ts';
import { encodeFrame, FRAME_TYPE, type EncodedFrame } from './frame.ts';
import type { Closing, FramedSocket } from './framed-socket.ts';
import type { Self } from './introduction.ts';
import { PROTOCOL_VERSION, type NetLimits } from './limits.ts';
import type { Unfinished } from './listener.ts';
import type { NetObserver } from './observer.ts';
import { encodeHello, type Hello } from './payload.ts';
import { PeerLink } from './peer-link.ts';

/** What all peers of a mesh share. */
export interface PeerDeps {
  readonly self: Self;
  readonly credentials: Credentials;
  readonly limits: NetLimits;
  readonly handlers: PeerHandlers;
  readonly observer: NetObserver;
  readonly random: () => number;
  readonly nowMs: () => number;
  readonly isRunning: () => boolean;
  /** The counter of the next hello of this process. */
  readonly nextCounter: () => number;
  /** A socket exists until this resolves. */
  readonly linger: (gone: Promise<void>) => void;
}

/** A connection that the peer has opened, with its verified hello. */
interface Offer {
  readonly socket: FramedSocket;
  readonly hello: Hello;
  readonly unfinished: Unfinished;
}

/** An offer that waits for the result of our dial. */
interface Held {
  readonly accept: () => void;
  readonly refuse: (detail: string) => void;
}

const STATE_AFTER: Partial<Record<Closing['code'], PeerContact['state']>> = {
  NET_CLOSED: 'broken',
  NET_SOCKET: 'broken',
  NET_SILENT: 'silent',
};

/** Keeps one connection to another validator, whichever side opens it. */
export class Peer {
  readonly id: ValidatorId;
  readonly tlsKey: string;
  address: Address;
  readonly dropped: Record<Channel, number> = { consensus: 0, transaction: 0, control: 0 };
  readonly #d: PeerDeps;
  readonly #backoff: Backoff;
  #link: PeerLink | undefined;
  #lastContact: Pick<PeerContact, 'state' | 'heardMs'>;
  /** The process that connected last. */
  #instance: string | undefined;
  #restartedMs = -Infinity;
  #dial: Dial | undefined;
  #redial: NodeJS.Timeout | undefined;
  #held: Held | undefined;
  /** Until then its dials are refused, because it was dropped. */
  #blockedUntilMs = -Infinity;
  #isClosed = false;

  constructor(deps: PeerDeps, { id, tlsKey, address }: Pick<Peer, 'id' | 'tlsKey' | 'address'>) {
    this.#d = deps;
    this.id = id;
    this.tlsKey = tlsKey;
    this.address = address;
    this.#backoff = new Backoff(deps.limits, deps.random);
    this.#lastContact = { state: 'new', heardMs: deps.nowMs() };
  }

  get link(): PeerLink | undefined {
    return this.#link;
  }

  probe(): PeerContact {
    const restartedMs = this.#restartedMs;
    if (this.#link === undefined) return { ...this.#lastContact, restartedMs };
    return { state: 'connected', ...this.#link.probe(), restartedMs };
  }

  send(channel: Channel, frame: EncodedFrame): void {
    // A message for which the peer would close the connection is not sent.
    const link = frame.bytes <= this.#d.limits.frameBytesMax ? this.#link : undefined;
    const dropped = link?.socket.sendMessage(channel, frame) ?? 1;
    if (dropped === 0) return;
    this.dropped[channel] += dropped;
    this.#d.observer.dropped(this.id, channel, dropped);
  }

  /** Ends the connection, and refuses the next one for a while. */
  drop(reason: string): void {
    if (this.#link === undefined) return;
    const delayMs = Math.max(this.#d.limits.dropBackoffMinMs, this.#backoff.nextDelayMs());
    this.#blockedUntilMs = this.#d.nowMs() + delayMs;
    this.#link.socket.close('NET_DROPPED', reason);
    this.#redialAfter(delayMs);
  }

  /** For ever. */
  close(code: ErrorCode, detail: string): void {
    this.#isClosed = true;
    clearTimeout(this.#redial);
    this.#dial?.abort(code, detail);
    this.#held?.refuse(detail);
    this.#link?.socket.close(code, detail);
  }

  /** Does nothing while there is a connection, or an attempt at one. */
  dial(): void {
    clearTimeout(this.#redial);
    if (!this.#isWanted || this.#link !== undefined || this.#dial !== undefined) return;
    const { self, credentials, limits, observer, nextCounter, linger } = this.#d;
    const dial = new Dial({
      target: this,
      self,
      counter: nextCounter(),
      credentials,
      limits,
      onEstablished: (socket, hello) => {
        this.#dial = undefined;
        this.#held?.refuse('the connection opened by the node with the lower id is kept');
        this.#establish(socket, hello, 'self');
      },
      onFailed: (closing) => {
        this.#dial = undefined;
        observer.dialFailed(this.id, closing);
        this.#redialAfter(this.#backoff.nextDelayMs());
        this.#held?.accept();
      },
    });
    this.#dial = dial;
    linger(dial.gone);
  }

  /**
   * There is one connection for each pair. Only the acceptor decides, so both sides get the same result: it answers a hello only when it accepts the
   * connection. While our own dial is open and has priority (lower id), the dial of the peer waits, but not for long, because ours may hang where the
   * other one does not.
   */
  onOffer(offer: Offer): void {
    const { socket, hello } = offer;
    const link = this.#link;
    if (this.#d.nowMs() < this.#blockedUntilMs)
      return socket.close('NET_BACKOFF', 'the peer was disconnected a moment ago');
    if (link !== undefined) {
      // If the hello is older than that of the open connection, it lost a race. If it is newer, or from another process, the peer has lost the open
      // connection, even if we have not noticed it yet.
      const stale = link.hello.instance === hello.instance && hello.counter <= link.hello.counter;
      if (stale) return socket.close('NET_DUPLICATE', 'the two nodes already have a newer connection');
      link.socket.close('NET_DUPLICATE', 'replaced by a newer connection');
    }
    if (this.#dial !== undefined && this.#d.self.id < this.id) this.#hold(offer);
    else this.#accept(offer);
  }

  get #isWanted(): boolean {
    return !this.#isClosed && this.#d.isRunning();
  }

  #redialAfter(delayMs: number): void {
    clearTimeout(this.#redial);
    if (this.#isWanted) this.#redial = setTimeout(() => this.dial(), delayMs);
  }

  #hold(offer: Offer): void {
    this.#held?.refuse('the same peer has opened a newer connection');
    const release = () => {
      clearTimeout(timer);
      if (this.#held === held) this.#held = undefined;
    };
    const held: Held = {
      accept: () => {
        release();
        if (this.#isWanted) this.#accept(offer);
      },
      refuse: (detail) => {
        release();
        offer.socket.close('NET_DUPLICATE', detail);
      },
    };
    const timer = setTimeout(held.accept, this.#d.limits.holdMs);
    this.#held = held;
  }

  #accept({ socket, hello, unfinished }: Offer): void {
    if (socket.closed) return;
    this.#dial?.abort('NET_DUPLICATE', 'the connection opened by the peer is kept');
    this.#dial = undefined;
    unfinished.finish();
    const { id, chain, instance } = this.#d.self;
    const answer = encodeHello({ version: PROTOCOL_VERSION, id, chain, instance, counter: this.#d.nextCounter() });
    socket.send('urgent', encodeFrame(FRAME_TYPE.hello, 0, answer));
    this.#establish(socket, hello, 'peer');
  }

  #establish(socket: FramedSocket, hello: Hello, dialledBy: 'self' | 'peer'): void {
    clearTimeout(this.#redial);
    const { handlers, observer, limits, nowMs } = this.#d;
    const link: PeerLink = new PeerLink(socket, hello, limits, nowMs, {
      onMessage: (channel, payload) => handlers.onMessage(this.id, channel, payload),
      onRequest: (method, body) => handlers.onRequest(this.id, method, body),
      onClosed: (closing) => this.#onLinkClosed(link, closing),
      onDefect: (where, error) => observer.defect(this.id, where, error),
    });
    this.#link = link;
    if (hello.instance !== (this.#instance ?? hello.instance)) this.#restartedMs = nowMs();
    this.#instance = hello.instance;
    observer.up(this.id, dialledBy);
    this.#guard(() => handlers.onPeerUp(this.id));
  }

  #onLinkClosed(link: PeerLink, closing: Closing): void {
    const { handlers, observer, limits, nowMs } = this.#d;
    this.#link = undefined;
    this.#lastContact = { state: STATE_AFTER[closing.code] ?? 'closed', heardMs: link.heardMs };
    this.#backoff.connectionEnded(nowMs() - link.upSinceMs);
    observer.down(this.id, closing);
    // After a process that said goodbye, another one of this peer may be reachable: the next one, or one that had the same key and
    // lost its connections to it.
    const saidGoodbye = closing.by === 'remote' && closing.code === 'NET_STOPPING';
    this.#redialAfter(saidGoodbye ? limits.backoffMinMs : this.#backoff.nextDelayMs());
    this.#guard(() => handlers.onPeerDown(this.id));
  }

  #guard(call: () => void): void {
    try {
      call();
    } catch (error) {
      this.#d.observer.defect(this.id, 'up or down', error);
    }
  }
}
