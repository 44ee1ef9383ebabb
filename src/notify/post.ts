import { once } from 'node:events';
import http from 'node:http';
import type { Socket } from 'node:net';
import tls from 'node:tls';
import { addressHash, addressOf, type Receiver } from '../config/receiver.ts';
import { isChainError } from '../errors/chain-error.ts';
import { certificateName, openSocket, proxyFromEnvironment, systemAuthorities } from '../kube/proxy.ts';
import { version } from '../version.ts';
import type { Payload } from './payload.ts';

const timeoutMs = 10_000;

interface PostRequest extends Payload {
  readonly url: string;
  readonly ca?: string;
}

export interface Attempt {
  /** The hash of the address to which the message was sent; undefined if the receiver's files are unusable. */
  readonly address: string | undefined;
  /** Undefined if the receiver accepted it. */
  readonly problem: string | undefined;
}

/** Reads the receiver's files for each message, because addresses change. Never rejects, even if the message cannot be made. */
export async function postTo(receiver: Receiver, payload: () => Payload, stopped: AbortSignal): Promise<Attempt> {
  let address: string | undefined;
  try {
    const target = addressOf(receiver);
    address = addressHash(target);
    return { address, problem: await post({ ...target, ...payload() }, stopped) };
  } catch (error) {
    return { address, problem: reasonOf(error) };
  }
}

/**
 * Returns why the receiver did not accept it; undefined if it did. Follows no redirect and reads no body. The reason is a status or an error code,
 * because messages of errors contain the address.
 */
export async function post(message: PostRequest, stopped: AbortSignal): Promise<string | undefined> {
  const late = AbortSignal.timeout(timeoutMs);
  const signal = AbortSignal.any([stopped, late]);
  const url = new URL(message.url);
  const known = message.ca === undefined ? [] : [message.ca];
  let failing = 'HTTPS_PROXY: ';
  let socket: Socket | undefined;
  try {
    const proxy = proxyFromEnvironment(url, process.env);
    failing = proxy === undefined ? '' : 'proxy: ';
    socket = await openSocket(url, proxy, known, signal);
    failing = '';
    if (url.protocol === 'https:') {
      socket = tls.connect({ socket, ca: message.ca ?? systemAuthorities(), ...certificateName(url.hostname) });
      // `http.request` refuses a socket with unread bytes, such as the server's part of the handshake.
      await once(socket, 'secureConnect', { signal });
    }
    const status = await statusOf(socket, url, message, signal);
    return status >= 200 && status < 300 ? undefined : `HTTP ${status}`;
  } catch (error) {
    return failing + (late.aborted ? `no answer within ${timeoutMs} ms` : codeOf(error));
  } finally {
    socket?.destroy();
  }
}

/** Messages without a code may contain the address of the receiver. */
export function reasonOf(error: unknown): string {
  return isChainError(error) ? error.message : (error as Error).name;
}

async function statusOf(
  socket: Socket,
  url: URL,
  { contentType, body }: Payload,
  signal: AbortSignal,
): Promise<number> {
  // The socket already speaks TLS where the address asks for it.
  const request = http.request(url, {
    protocol: 'http:',
    createConnection: () => socket,
    method: 'POST',
    signal,
    headers: {
      host: url.host,
      // Common web firewalls refuse requests without one.
      'user-agent': `kubectl-chain/${version}`,
      'content-type': contentType,
      'content-length': Buffer.byteLength(body),
    },
  });
  request.on('error', () => undefined).end(body);
  const [response] = (await once(request, 'response', { signal })) as [http.IncomingMessage];
  response.on('error', () => undefined);
  return response.statusCode ?? 0;
}

function codeOf(error: unknown): string {
  const { code, cause } = error as NodeJS.ErrnoException;
  return code ?? (cause === undefined ? 'unknown error' : codeOf(cause));
}
