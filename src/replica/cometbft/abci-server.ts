import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { DeepPartial } from 'cosmjs-types/helpers';
import { Request, Response } from 'cosmjs-types/tendermint/abci/types';

/** A length has at most five bytes of seven bits. */
const lengthBytesMax = 5;

/** Absent fields have their default. */
export type AbciAnswer = DeepPartial<Response>;
export type AbciHandler = (request: Request) => AbciAnswer | Promise<AbciAnswer>;

/**
 * ABCI over a Unix socket: protobuf messages, each after its length as a varint. CometBFT opens four connections. Each gets its answers in the order
 * of its requests, and none waits for another.
 */
export class AbciServer {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  /** After `onError`, that connection gets no further answer. */
  constructor(handle: AbciHandler, onError: (error: unknown) => void) {
    this.#server = createServer((socket) => {
      this.#sockets.add(socket);
      // A broken connection means that CometBFT has ended, and its exit tells why.
      socket.on('error', () => undefined);
      const frames = new Frames();
      let answered = Promise.resolve();
      socket.on('data', (chunk: Buffer) => {
        for (const frame of frames.add(chunk))
          answered = answered.then(async () => {
            if (socket.destroyed) return;
            socket.write(frameOf(await handle(Request.decode(frame))));
          });
        answered.catch(onError);
      });
    });
  }

  async listen(path: string): Promise<void> {
    await once(this.#server.listen(path), 'listening');
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }
}

function frameOf(answer: AbciAnswer): Uint8Array {
  const message = Response.encode(Response.fromPartial(answer as never)).finish();
  const length: number[] = [];
  let rest = message.length;
  for (; rest >= 0x80; rest >>>= 7) length.push((rest & 0x7f) | 0x80);
  return Buffer.concat([Uint8Array.from([...length, rest]), message]);
}

/** Cuts a stream into messages. A large one is copied once, when it is complete. */
export class Frames {
  #chunks: Buffer[] = [];
  #bytes = 0;
  #neededBytes = 1;

  add(chunk: Buffer): Buffer[] {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes < this.#neededBytes) return [];
    const frames: Buffer[] = [];
    let rest = Buffer.concat(this.#chunks);
    for (;;) {
      const { start, end } = boundsOf(rest);
      this.#neededBytes = end;
      if (end > rest.length) break;
      frames.push(rest.subarray(start, end));
      rest = rest.subarray(end);
    }
    this.#chunks = [rest];
    this.#bytes = rest.length;
    return frames;
  }
}

/** Where the first message lies. If its length is incomplete, `end` asks for one more byte. */
function boundsOf(bytes: Buffer): { start: number; end: number } {
  let length = 0;
  for (const [at, byte] of bytes.subarray(0, lengthBytesMax).entries()) {
    length += (byte & 0x7f) * 2 ** (7 * at);
    if (byte < 0x80) return { start: at + 1, end: at + 1 + length };
  }
  return { start: 0, end: bytes.length + 1 };
}
