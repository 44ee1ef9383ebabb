import Fastify, { type FastifyInstance, type FastifyRequest } from 'fastify';
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import type { ApiBackend } from '../ports/api-backend.ts';
import { costOf, isHeavy, RateLimiter, rateLimitsDefault, type RateLimits, type Refusal } from './rate-limiter.ts';
import { itemsAsked, objectItems, type Query } from './parameters.ts';
import { readRoutes } from './read-routes.ts';
import { tileRoutes } from './tile-routes.ts';
import { writeRoutes } from './write-routes.ts';

const connectionsMax = 1_024;
const handshakeTimeoutMs = 10_000;
const headersTimeoutMs = 10_000;
/** Node.js looks for slow headers this often. */
const connectionsCheckMs = 1_000;
/** A heavy answer that its reader has not read by then is dropped, because there are few slots for them. */
const heavyTimeoutMs = 30_000;
const retryAfterSeconds = 1;
/** Twice the longest transaction. Only the routes for objects accept more: whoever reaches the API can send this much without a valid signature. */
const bodyBytesMax = 128 * 1024;

/** The kubelet and failovers have no credential, and the answers hold nothing of the log. */
const PROBES = ['/livez', '/readyz'];

export interface Caller {
  readonly route: string;
  readonly query: Query;
  readonly authorization: string | undefined;
  readonly socket: Pick<Socket, 'localAddress' | 'remoteAddress'>;
}

export interface ApiOptions {
  readonly backend: ApiBackend;
  /** Throws unless the caller may use this route. It is asked for every request except a probe, so a new route cannot be open by accident. */
  readonly checkCaller: (caller: Caller) => void;
  readonly tls: { readonly key: string; readonly cert: string };
  readonly readiness: () => { readonly ready: boolean; readonly reasons: readonly string[] };
  readonly onRequest?: (route: string, status: number, durationMs: number) => void;
  /** A request that was refused because of load, by reason; a connection above the limit. */
  readonly onRefused?: (reason: Refusal | 'connections') => void;
  /** Further routes, with the same limits and the same form of errors. */
  readonly routes?: ((app: FastifyInstance) => Promise<void>) | undefined;
  readonly limits?: Partial<RateLimits>;
  readonly onError?: (error: unknown, id: string) => void;
}

export type ChainApi = FastifyInstance & {
  /** New connections get the new certificate, existing ones are not affected. */
  setTls(tls: ApiOptions['tls']): void;
};

/** The query and submit API of a node. Every refusal is `{code, message, remedy}` with the status of its code. */
export async function createApi(options: ApiOptions): Promise<ChainApi> {
  const { backend, tls, readiness } = options;
  const limiter = new RateLimiter(
    { ...rateLimitsDefault, ...options.limits },
    () => performance.now(),
    (reason) => options.onRefused?.(reason),
  );
  const app = Fastify({
    https: {
      ...secureContextOf(tls),
      handshakeTimeout: handshakeTimeoutMs,
      headersTimeout: headersTimeoutMs,
      connectionsCheckingInterval: connectionsCheckMs,
    },
    bodyLimit: bodyBytesMax,
    routerOptions: { maxParamLength: 2_000 },
    genReqId: () => randomUUID(),
    keepAliveTimeout: 75_000,
    requestTimeout: 30_000,
    forceCloseConnections: true,
    return503OnClosing: false,
  });

  app.server.maxConnections = connectionsMax;
  app.server.on('drop', () => options.onRefused?.('connections'));
  app.addHook('onRequest', async (request, reply) => {
    const route = request.routeOptions.url ?? '';
    if (PROBES.includes(route)) return;
    const cost = costOfRequest(route, request);
    const leave = limiter.enter(request.ip, cost);
    const timer = isHeavy(cost) ? setTimeout(() => reply.raw.destroy(), heavyTimeoutMs) : undefined;
    // Not in `onResponse`, which is never called if the caller hung up. After some hundred of these, no request could be accepted.
    reply.raw.once('close', () => {
      clearTimeout(timer);
      leave();
    });
    const { query, headers, socket } = request;
    options.checkCaller({ route, query: query as Query, authorization: headers.authorization, socket });
  });
  app.addHook('onResponse', async (request, reply) => {
    options.onRequest?.(request.routeOptions.url ?? 'unknown', reply.statusCode, reply.elapsedTime);
  });
  app.setErrorHandler(async (error, request, reply) => {
    const coded = toCoded(error, request);
    if (coded.code === 'API_INTERNAL') options.onError?.(error, request.id);
    if (coded.httpStatus === 401) void reply.header('www-authenticate', 'Bearer');
    if (coded.httpStatus === 429) void reply.header('retry-after', String(retryAfterSeconds));
    return reply.code(coded.httpStatus).send({ code: coded.code, message: coded.message, remedy: coded.remedy });
  });
  app.setNotFoundHandler(async () => {
    throw new ChainError('API_NOT_FOUND', { what: 'this path' });
  });
  // Envelopes and notes are bytes. Nothing is parsed before their own strict decoder.
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));

  app.get('/livez', async () => ({ live: true }));
  app.get('/readyz', async (_request, reply) => {
    const state = readiness();
    return reply.code(state.ready ? 200 : 503).send(state);
  });
  await app.register(readRoutes, { backend });
  await app.register(tileRoutes, { backend });
  await app.register(writeRoutes, { backend });
  if (options.routes !== undefined) await app.register(options.routes);
  const setTls = (next: ApiOptions['tls']): void => app.server.setSecureContext(secureContextOf(next));
  return Object.assign(app as unknown as FastifyInstance, { setTls });
}

function secureContextOf({ key, cert }: ApiOptions['tls']): { key: string; cert: string; minVersion: 'TLSv1.3' } {
  return { key, cert, minVersion: 'TLSv1.3' };
}

function costOfRequest(route: string, request: FastifyRequest): number {
  return costOf(Math.max(itemsAsked(route, request.query as Query), hasLongBody(request) ? objectItems : 0));
}

/** Also true if the headers do not say how long it is. */
function hasLongBody({ headers }: FastifyRequest): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > bodyBytesMax;
}

function toCoded(error: unknown, { id, routeOptions }: FastifyRequest): ChainError {
  if (isChainError(error)) return error;
  const code = (error as { code?: string }).code;
  if (code === 'FST_ERR_CTP_BODY_TOO_LARGE')
    return new ChainError('API_TOO_LARGE', { bytesMax: routeOptions.bodyLimit });
  const status = (error as { statusCode?: number }).statusCode;
  if (status !== undefined && status < 500)
    return new ChainError('API_BAD_PARAMETER', { name: 'request', problem: (error as Error).message });
  return new ChainError('API_INTERNAL', { id });
}
