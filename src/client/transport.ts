import type { ClientRequest } from 'node:http';
import https from 'node:https';
import type { Duplex } from 'node:stream';
import { createSecureContext, getCACertificates, type TLSSocket } from 'node:tls';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import type { Hash } from '../types/brand.ts';

/** More than a page of 500 records of 65,535 bytes in base64. */
const answerBytesMax = 64 * 1024 * 1024;

/** Connections to one node. They stay open, because a TLS handshake takes longer than some answers. A read barrier sends three requests at once, and must not hold up all others if the node hangs. */
const socketsMax = 4;

/** Less than the 75 s after which a node closes an idle connection, and than the 60 s of common load balancers. */
const IDLE_MS_MAX = 30_000;
/** After a longer silence, the node behind an open connection may have restarted with another certificate. */
const JUST_ANSWERED_MS = 5_000;
const CLOSED_BY_PEER = ['ECONNRESET', 'EPIPE', 'ECONNREFUSED'];

/** Maximum number of retries after a refusal because of load. */
const waitsMax = 3;
const waitSecondsMax = 5;

export interface Answer {
  readonly status: number;
  readonly body: Uint8Array;
}

/** Routes to hosts that this machine cannot reach directly. */
export interface Route {
  /** Port on 127.0.0.1 that forwards to this host and port; undefined: connect directly. */
  readonly portTo: (host: string, port: number) => Promise<number | undefined>;
  /** Makes the next connection use a new forward. False if this host has none. */
  readonly forget?: (host: string, port: number) => boolean;
  /** Ends the forwards to this host; the next one leads to another of its replicas. False if the user may not reach any. */
  readonly leave?: (host: string, port: number) => boolean;
  readonly close: () => void;
}

/** Proves a key of the chain to the nodes: see `read-pass.ts`. */
export interface Credential {
  /** The bearer token for the node with this certificate; undefined if there is none yet. */
  tokenFor(audience: Hash): string | undefined;
  /** Called when a node has refused the token, or the lack of one. The request is then sent once more. */
  renew?(): Promise<void>;
}

export interface TransportOptions {
  readonly credential?: Credential | undefined;
  /** PEM; empty for the certificates of the system. */
  readonly caBundle: string;
  /** Separate certificate authorities by endpoint; no other authority is accepted for these. */
  readonly caBundles?: ReadonlyMap<string, string>;
  /** PEM of an authority that is accepted for this endpoint besides `caBundle`; empty if there is none. Asked at each request. */
  readonly authorityOf?: (endpoint: string) => string;
  readonly timeoutMs: number;
  readonly route?: Route;
  /** A lower limit for the answer to this path. */
  readonly answerBytesMaxOf?: (path: string) => number;
  /** Asked at each request; the signal ends it. */
  readonly signal?: () => AbortSignal | undefined;
}

/** TLS always ends in the host itself, also through a forwarded port. */
class RoutedAgent extends https.Agent {
  readonly #route: Route | undefined;

  constructor(options: https.AgentOptions, route: Route | undefined) {
    super(options);
    this.#route = route;
  }

  override createConnection(
    options: https.RequestOptions,
    callback?: (error: Error | null, stream: Duplex) => void,
  ): Duplex | null | undefined {
    const host = options.host ?? '';
    const connected = async (): Promise<Duplex> => {
      const port = await this.#route?.portTo(host, Number(options.port));
      const way = port === undefined ? options : { ...options, host: '127.0.0.1', port, servername: host };
      return super.createConnection(way) as Duplex;
    };
    if (this.#route === undefined) return super.createConnection(options, callback);
    connected().then(
      (stream) => callback?.(null, stream),
      (error: Error) => callback?.(error, undefined as never),
    );
    return undefined;
  }
}

/**
 * Ends a request after this time without data. The timer of the socket would start again after the connection is made, and so wait twice for a
 * hanging process that still accepts TCP.
 */
function endIfSilent(sent: ClientRequest, timeoutMs: number): void {
  let timer: NodeJS.Timeout | undefined;
  const heard = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => sent.destroy(new Error(`timed out after ${timeoutMs} ms`)), timeoutMs);
  };
  sent.once('socket', heard);
  sent.once('response', (response) => {
    heard();
    response.on('data', heard);
  });
  sent.once('close', () => clearTimeout(timer));
}

/** A connection keeps the certificate of its handshake. */
const certificates = new WeakMap<TLSSocket, Hash>();

const certificateOf = (socket: TLSSocket): Hash =>
  certificates.getOrInsertComputed(
    socket,
    () => socket.getPeerCertificate().fingerprint256.replaceAll(':', '').toLowerCase() as Hash,
  );

/** Sends the request once the node has shown its certificate, because the token is valid only for that certificate. */
function sendWithToken(sent: ClientRequest, credential: Credential, body: Uint8Array | undefined): void {
  sent.once('socket', (socket) => {
    const send = (): void => {
      // A connection that has closed meanwhile has no certificate, and the request fails by itself.
      const token = socket.destroyed ? undefined : credential.tokenFor(certificateOf(socket as TLSSocket));
      if (token !== undefined) sent.setHeader('authorization', `Bearer ${token}`);
      sent.end(body);
    };
    if ((socket as TLSSocket).authorized) send();
    else socket.once('secureConnect', send);
  });
}

function addressOf(endpoint: string): [host: string, port: number] {
  const { hostname, port } = new URL(endpoint);
  return [hostname, Number(port || 443)];
}

export interface Transport {
  get(endpoint: string, path: string): Promise<Answer>;
  post(endpoint: string, path: string, body: Uint8Array): Promise<Answer>;
  /** SHA-256 of the certificate that the node uses now. */
  certificate(endpoint: string): Promise<Hash>;
  /** Closes all connections, so that the next request can reach another replica behind these endpoints. False if the user may not reach any. */
  reconnect?(endpoints: readonly string[]): boolean;
  close(): void;
}

/** HTTPS with the CA bundle of the chain and open connections. Rejects with CLIENT_UNREACHABLE. */
export function httpsTransport(options: TransportOptions): Transport {
  const { route, credential } = options;
  const agentFor = (caBundle: string): https.Agent =>
    new RoutedAgent(
      {
        keepAlive: true,
        timeout: IDLE_MS_MAX,
        maxSockets: socketsMax,
        maxCachedSessions: 0,
        // Otherwise each connection would parse the authorities again.
        ...(caBundle === '' ? {} : { secureContext: createSecureContext({ ca: caBundle }) }),
      },
      route,
    );
  const bundleOf = (endpoint: string): string => {
    const published = options.authorityOf?.(endpoint) ?? '';
    if (published === '') return options.caBundle;
    return [...(options.caBundle === '' ? getCACertificates() : [options.caBundle]), published].join('\n');
  };
  const agents = new Map<string, https.Agent>();
  /** By endpoint, the connection of its latest answer. */
  const answering = new Map<string, { readonly socket: TLSSocket; readonly atMs: number }>();
  let reconnections = 0;
  const agentOf = (endpoint: string): https.Agent => {
    const caBundle = options.caBundles?.get(endpoint) ?? bundleOf(endpoint);
    const agent = agents.get(caBundle) ?? agentFor(caBundle);
    agents.set(caBundle, agent);
    return agent;
  };
  const request = (
    method: 'GET' | 'POST',
    endpoint: string,
    path: string,
    body?: Uint8Array,
    onAnswer?: (socket: TLSSocket) => void,
  ): Promise<Answer & { readonly retryAfterSeconds?: number }> =>
    new Promise((resolve, reject) => {
      let wasSent = false;
      const fail = (cause: Error): void => {
        reject(
          new ChainError('CLIENT_UNREACHABLE', { endpoints: endpoint, reason: cause.message, wasSent }, { cause }),
        );
      };
      let url: URL;
      try {
        url = new URL(path, endpoint);
      } catch (cause) {
        return fail(cause as Error);
      }
      const headers =
        body === undefined ? {} : { 'content-type': 'application/octet-stream', 'content-length': body.length };
      const sent = https.request(
        url,
        { method, agent: agentOf(endpoint), headers, signal: options.signal?.() },
        (response) => {
          answering.set(endpoint, { socket: response.socket as TLSSocket, atMs: performance.now() });
          onAnswer?.(response.socket as TLSSocket);
          const chunks: Buffer[] = [];
          let bytes = 0;
          response.on('data', (chunk: Buffer) => {
            bytes += chunk.length;
            if (bytes > (options.answerBytesMaxOf?.(path) ?? answerBytesMax))
              response.destroy(new Error('the answer is too long'));
            chunks.push(chunk);
          });
          response.on('end', () => {
            const status = response.statusCode ?? 0;
            const seconds = status === 429 ? Number(response.headers['retry-after']) : Number.NaN;
            const wait = seconds > 0 ? { retryAfterSeconds: seconds } : {};
            resolve({ status, body: Buffer.concat(chunks), ...wait });
          });
          response.on('error', fail);
        },
      );
      sent.on('finish', () => {
        wasSent = true;
      });
      endIfSilent(sent, options.timeoutMs);
      sent.on('error', (error) => fail(Object.assign(error, { wasReused: sent.reusedSocket })));
      if (credential === undefined) sent.end(body);
      else sendWithToken(sent, credential, body);
    });
  /**
   * A node or a proxy may close a connection, or a whole forward, just when it is used again. Each request may be repeated: the natural key of a
   * transaction has one result.
   */
  const onLiveConnection: typeof request = async (...asked) => {
    let [wasSent, mayForget] = [false, true];
    const began = reconnections;
    for (let attempt = 0; ; attempt += 1) {
      try {
        return await request(...asked);
      } catch (error) {
        if (!isChainError(error, 'CLIENT_UNREACHABLE')) throw error;
        // An earlier attempt may have arrived.
        wasSent ||= error.payload.wasSent === true;
        const { code = '', wasReused = false } = error.cause as { code?: string; wasReused?: boolean };
        const failure = new ChainError('CLIENT_UNREACHABLE', { ...error.payload, wasSent }, { cause: error.cause });
        if (!CLOSED_BY_PEER.includes(code) || attempt > socketsMax || began !== reconnections) throw failure;
        if (wasReused) continue;
        if (!mayForget || route?.forget?.(...addressOf(asked[1])) !== true) throw failure;
        mayForget = false;
      }
    }
  };
  /** An overloaded node (429) has not processed the request, and says how long to wait. This function retries a few times. */
  const withRetryAfter = async (...asked: Parameters<typeof request>): Promise<Answer> => {
    for (let times = 0; ; times += 1) {
      const { retryAfterSeconds, ...answer } = await onLiveConnection(...asked);
      if (retryAfterSeconds === undefined || times >= waitsMax) return answer;
      await new Promise((resolve) => setTimeout(resolve, Math.min(retryAfterSeconds, waitSecondsMax) * 1_000));
    }
  };
  const withCredential: typeof withRetryAfter = async (...asked) => {
    const answer = await withRetryAfter(...asked);
    if (answer.status !== 401 || credential?.renew === undefined) return answer;
    await credential.renew();
    return withRetryAfter(...asked);
  };
  const certificate = async (endpoint: string): Promise<Hash> => {
    const last = answering.get(endpoint);
    if (last?.socket.readyState === 'open' && performance.now() - last.atMs < JUST_ANSWERED_MS)
      return certificateOf(last.socket);
    let hash = '' as Hash;
    await onLiveConnection('GET', endpoint, '/livez', undefined, (socket) => {
      hash = certificateOf(socket);
    });
    return hash;
  };
  /** A release signs a request for each object, several at a time. They share the question. */
  const asking = new Map<string, Promise<Hash>>();
  return {
    certificate: (endpoint) => {
      const answer = asking.get(endpoint) ?? certificate(endpoint).finally(() => asking.delete(endpoint));
      asking.set(endpoint, answer);
      return answer;
    },
    get: (endpoint, path) => withCredential('GET', endpoint, path),
    post: (endpoint, path, body) => withCredential('POST', endpoint, path, body),
    reconnect: (endpoints) => {
      reconnections += 1;
      for (const agent of agents.values()) agent.destroy();
      agents.clear();
      const urls = endpoints.filter((endpoint) => URL.canParse(endpoint));
      return urls.map((url) => route?.leave?.(...addressOf(url)) ?? true).includes(true);
    },
    close: () => {
      // Requests that nobody waits for any more must not connect again.
      reconnections += 1;
      for (const agent of agents.values()) agent.destroy();
      route?.close();
    },
  };
}
