import type { TLSSocket } from 'node:tls';
import type { Channel } from '../ports/network.ts';
import { isChainError } from '../errors/chain-error.ts';
import type { ErrorCode } from '../errors/registry.ts';
import { encodeFrame, FrameDecoder, FRAME_TYPE, type EncodedFrame, type Frame } from './frame.ts';
import type { NetLimits } from './limits.ts';
import { decodeReason, encodeReason, knownCode } from './payload.ts';
import { SendQueues } from './send-queue.ts';

/** Why a connection ended. `local`: this node closed it. */
export interface Closing {
  readonly code: ErrorCode | 'UNKNOWN';
  readonly detail: string;
  readonly by: 'local' | 'remote';
}

export interface FrameSink {
  onFrame(frame: Frame): void;
  /** Called once, when nothing can be sent or received any more. The socket itself may exist until `gone`. */
  onClosed(closing: Closing): void;
}

/**
 * Frames over one TLS socket after its handshake: decoding, limited sending in order of priority, and one end with a code. It does not know who the
 * peer is. Frames of one turn of the event loop, or of one step of the consensus, are sent in one write. While the socket has `socketBytesMax` unsent
 * bytes, everything waits in the queues.
 */
export class FramedSocket {
  readonly queues: SendQueues;
  /** Resolves when both sides have closed the socket, or it was destroyed. */
  readonly gone: Promise<void>;
  readonly received = { bytes: 0, frames: 0 };
  readonly sent = { bytes: 0, frames: 0 };
  readonly #socket: TLSSocket;
  readonly #limits: NetLimits;
  readonly #decoder: FrameDecoder;
  #sink: FrameSink;
  #closing: Closing | undefined;
  #flushPending = false;
  #isFlushing = false;
  #waitingForDrain = false;
  #socketError = '';

  constructor(socket: TLSSocket, limits: NetLimits, sink: FrameSink) {
    this.#socket = socket;
    this.#limits = limits;
    this.#sink = sink;
    this.#decoder = new FrameDecoder(limits.helloBytesMax);
    this.queues = new SendQueues(limits);
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('drain', () => {
      this.#waitingForDrain = false;
      this.#flush();
    });
    socket.on('error', (error: NodeJS.ErrnoException) => (this.#socketError = error.code ?? error.message));
    this.gone = new Promise((resolve) => {
      socket.once('close', () => {
        if (this.#socketError === '') this.#end({ code: 'NET_CLOSED', detail: 'without a reason', by: 'remote' });
        else this.#end({ code: 'NET_SOCKET', detail: this.#socketError, by: 'remote' });
        resolve();
      });
    });
  }

  get closed(): boolean {
    return this.#closing !== undefined;
  }

  /** Bytes that wait here and in the socket. */
  get unsentBytes(): number {
    return this.queues.bytes + this.#socket.writableLength;
  }

  /** The peer is known: frames may now have the full size of the protocol, and go to another sink, also those in the rest of this chunk. */
  handOver(sink: FrameSink): void {
    this.#sink = sink;
    this.#decoder.frameBytesMax = this.#limits.frameBytesMax;
  }

  /** Returns how many frames were dropped to make room. */
  sendMessage(channel: Channel, frame: EncodedFrame): number {
    if (this.closed) return 1;
    const dropped = this.queues.pushMessage(channel, frame);
    if (channel === 'consensus') this.#flushAtOnce();
    else this.#scheduleFlush();
    return dropped;
  }

  send(lane: 'urgent' | 'bulk', frame: EncodedFrame): void {
    if (this.closed) return;
    this.queues.push(lane, frame);
    this.#scheduleFlush();
  }

  /** Sends the reason and closes the connection. Queued frames are not sent. */
  close(code: ErrorCode, detail: string): void {
    if (this.closed) return;
    this.#flushPending = false;
    this.#write([encodeFrame(FRAME_TYPE.close, 0, encodeReason({ id: 0, code, detail }))]);
    this.#end({ code, detail, by: 'local' });
  }

  #receive(chunk: Buffer): void {
    if (this.closed) return;
    this.received.bytes += chunk.length;
    try {
      this.#decoder.push(chunk);
      // The handler of a frame may have closed the connection. Then ignore the rest.
      while (!this.closed) {
        const frame = this.#decoder.next();
        if (frame === undefined) return;
        this.received.frames += 1;
        this.#dispatch(frame);
      }
    } catch (error) {
      // The sink handles its own bugs, so an error here is a fault of the peer.
      if (!isChainError(error)) throw error;
      this.close(error.code, (error.payload as { detail?: string }).detail ?? error.message);
    }
  }

  #dispatch(frame: Frame): void {
    if (frame.type !== FRAME_TYPE.close) {
      this.#sink.onFrame(frame);
      return;
    }
    const reason = decodeReason(frame.payload);
    this.#end({ code: knownCode(reason.code), detail: reason.detail, by: 'remote' });
  }

  /** At the end of this turn of the event loop, so that everything from this turn is sent together. */
  #scheduleFlush(): void {
    if (this.#flushPending || this.#waitingForDrain) return;
    this.#flushPending = true;
    setImmediate(() => {
      if (!this.#flushPending) return;
      this.#flushPending = false;
      this.#flush();
    });
  }

  /**
   * Three others wait for this message. So it is sent before the event loop reads anything else, but together with the rest of the same step of the
   * consensus.
   */
  #flushAtOnce(): void {
    if (this.#isFlushing || this.#waitingForDrain) return;
    this.#isFlushing = true;
    queueMicrotask(() => {
      this.#isFlushing = false;
      this.#flushPending = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.closed || this.#waitingForDrain) return;
    const frames: EncodedFrame[] = [];
    for (let bytes = this.#socket.writableLength; bytes < this.#limits.socketBytesMax;) {
      const frame = this.queues.next();
      if (frame === undefined) break;
      frames.push(frame);
      bytes += frame.bytes;
    }
    // Corked, so that the bytes still count below even if the system takes them at once.
    this.#socket.cork();
    this.#write(frames);
    this.#waitingForDrain =
      this.#socket.writableLength >= this.#limits.socketBytesMax && this.#socket.writableNeedDrain;
    this.#socket.uncork();
  }

  /** In one piece: TLS would join several anyway, after the stream has done its bookkeeping for each. */
  #write(frames: readonly EncodedFrame[]): void {
    // The peer may have closed its side. A write would only cause an error.
    if (frames.length === 0 || !this.#socket.writable) return;
    const parts: Uint8Array[] = [];
    for (const { header, payload } of frames) parts.push(header, payload);
    const bytes = Buffer.concat(parts);
    this.#socket.write(bytes);
    this.sent.frames += frames.length;
    this.sent.bytes += bytes.length;
  }

  #end(closing: Closing): void {
    if (this.closed) return;
    this.#closing = closing;
    this.#socket.end();
    const timer = setTimeout(() => this.#socket.destroy(), this.#limits.closeGraceMs);
    void this.gone.then(() => clearTimeout(timer));
    this.#sink.onClosed(closing);
  }
}
