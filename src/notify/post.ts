import { once } from 'node:events';
import http from 'node:http';
import type { Socket } from 'node:net';
import tls from 'node:tls';
import { formatAt, type Format } from '../config/chat-services.ts';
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

interface Answer {
  /** Undefined if the receiver accepted it. */
  readonly problem: string | undefined;
  /** It answered 202, so it may still drop the message. */
  readonly isQueued?: true;
  /** How long it wants no further message, if it has refused this one and said so. */
  readonly retryAfterMs?: number;
}

export interface Attempt extends Answer {
  /** The hash of the address to which the message was sent; undefined if the receiver's files are unusable. */
  readonly address: string | undefined;
}

/** Reads the receiver's files for each message, because addresses change. Never rejects, even if the message cannot be made. */
export async function postTo(
  receiver: Receiver,
  payload: (format: Format) => Payload,
  stopped: AbortSignal,
): Promise<Attempt> {
  let address: string | undefined;
  try {
    const target = addressOf(receiver);
    address = addressHash(target);
    const format = formatAt(target.url, receiver.format);
    const url = new URL(target.url);
    // Otherwise Discord answers before it has stored the message, and reports no failure.
    if (format === 'discord') url.searchParams.set('wait', 'true');
    return { address, ...(await post({ ...target, url: url.href, ...payload(format) }, stopped)) };
  } catch (error) {
    return { address, problem: reasonOf(error) };
  }
}

/** Follows no redirect and reads no body. A problem is a status or an error code, because messages of errors contain the address. */
export async function post(message: PostRequest, stopped: AbortSignal): Promise<Answer> {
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
    return answerIn(await responseTo(socket, url, message, signal));
  } catch (error) {
    return { problem: failing + (late.aborted ? `no answer within ${timeoutMs} ms` : codeOf(error)) };
  } finally {
    socket?.destroy();
  }
}

/** Messages without a code may contain the address of the receiver. */
export function reasonOf(error: unknown): string {
  return isChainError(error) ? error.message : (error as Error).name;
}

function answerIn({ statusCode: status = 0, headers }: http.IncomingMessage): Answer {
  if (status >= 200 && status < 300) return { problem: undefined, ...(status === 202 && { isQueued: true }) };
  // Seconds, or a time by the receiver's clock (RFC 9110, 10.2.3).
  const { 'retry-after': after = '', date = '' } = headers;
  const retryAfterMs = /^[\d.]+$/.test(after)
    ? Number(after) * 1_000
    : Date.parse(after) - (Date.parse(date) || Date.now());
  return { problem: `HTTP ${status}`, ...(retryAfterMs > 0 && { retryAfterMs }) };
}

async function responseTo(
  socket: Socket,
  url: URL,
  { contentType, body }: Payload,
  signal: AbortSignal,
): Promise<http.IncomingMessage> {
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
  return response;
}

function codeOf(error: unknown): string {
  const { code, cause } = error as NodeJS.ErrnoException;
  return code ?? (cause === undefined ? 'unknown error' : codeOf(cause));
}
