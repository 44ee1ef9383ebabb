import { randomUUID } from 'node:crypto';
import type { Server } from 'node:net';
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import type { Logger } from 'pino';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import type { ServerCertificate } from '../service/certificate.ts';
import { applicationRoutes, type ApplicationOptions } from './application-routes.ts';
import type { BrokerMetrics } from './metrics.ts';
import { platformRoutes, type PlatformOptions } from './platform-routes.ts';
import { badRequest } from './requests.ts';

const CONNECTIONS_MAX = 1_024;
/** So that one pod cannot keep a revocation out. */
const CONNECTIONS_PER_ADDRESS_MAX = 128;
const KEEP_ALIVE_MS = 15_000;
const HEADERS_TIMEOUT_MS = 10_000;
/** Until the whole body has arrived. */
const REQUEST_TIMEOUT_MS = 120_000;

/** The names that the specification gives to errors. Others are named by their code. */
const SPECIFIED_ERRORS: Readonly<Record<string, string>> = {
  BROKER_ASYNC_REQUIRED: 'AsyncRequired',
  BROKER_CONCURRENT: 'ConcurrencyError',
  BROKER_MAINTENANCE_INFO: 'MaintenanceInfoConflict',
};

interface ServerOptions extends PlatformOptions, ApplicationOptions {
  readonly certificate: ServerCertificate;
  readonly metrics: BrokerMetrics;
  readonly log: Logger;
}

/** Both APIs on one port. Logs and metrics name the pattern of a route, never text of a request. */
export async function createServer(options: ServerOptions): Promise<FastifyInstance> {
  const { certificate, metrics, log } = options;
  const refuse = (error: unknown, request: FastifyRequest, reply: FastifyReply): void => {
    const coded = codedOf(error, request);
    if (coded.code === 'BROKER_INTERNAL') log.error({ err: error, request: request.id }, 'a request failed');
    sendRefusal(coded, request, reply);
  };
  const app = Fastify({
    https: {
      ...certificate.pair,
      handshakeTimeout: HEADERS_TIMEOUT_MS,
      headersTimeout: HEADERS_TIMEOUT_MS,
      connectionsCheckingInterval: 1_000,
    },
    keepAliveTimeout: KEEP_ALIVE_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    // As long as a request line can be, so that the routes refuse a long id themselves.
    routerOptions: { maxParamLength: 16_384 },
    genReqId: () => randomUUID(),
    frameworkErrors: refuse,
    return503OnClosing: false,
  });
  limitConnections(app.server);
  certificate.onRenewal((pair) => app.server.setSecureContext(pair));

  // Each route reads its body itself, after it knows the caller.
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', (_request, _body, done) => done(null));
  app.setErrorHandler(refuse);
  app.setNotFoundHandler(async () => {
    throw new ChainError('BROKER_NOT_FOUND', { what: 'this route' });
  });
  app.addHook('onRequest', async (_request, reply) => void reply.header('cache-control', 'no-store'));
  app.addHook('onResponse', async ({ method, routeOptions, ip }, { statusCode: status, elapsedTime }) => {
    const route = routeOptions.url === undefined ? 'unknown' : `${method} ${routeOptions.url}`;
    metrics.requests.inc({ route, status });
    log.debug({ route, status, address: ip, ms: Math.round(elapsedTime) }, 'answered');
  });

  // Not dependent on the chain: a revocation must reach the broker without a quorum.
  app.get('/livez', async () => ({ live: true }));
  await app.register(async (scope) => platformRoutes(scope, options), { prefix: '/v2' });
  await app.register(async (scope) => applicationRoutes(scope, options), { prefix: '/v1' });
  return app as unknown as FastifyInstance;
}

function limitConnections(server: Server): void {
  const open = new Map<string | undefined, number>();
  server.maxConnections = CONNECTIONS_MAX;
  server.on('connection', (socket) => {
    const { remoteAddress } = socket;
    const count = open.get(remoteAddress) ?? 0;
    if (count >= CONNECTIONS_PER_ADDRESS_MAX) return void socket.destroy();
    open.set(remoteAddress, count + 1);
    socket.once('close', () => {
      const left = (open.get(remoteAddress) ?? 1) - 1;
      if (left === 0) open.delete(remoteAddress);
      else open.set(remoteAddress, left);
    });
  });
}

function codedOf(error: unknown, { id }: FastifyRequest): ChainError {
  if (isChainError(error)) return error;
  // The message of Fastify would repeat the URL or the header.
  if (((error as { statusCode?: number }).statusCode ?? 500) < 500)
    return badRequest('request', 'its URL or a header is malformed');
  return new ChainError('BROKER_INTERNAL', { id });
}

function sendRefusal(error: ChainError, request: FastifyRequest, reply: FastifyReply): void {
  const { code, message, remedy, httpStatus } = error;
  // Discards what is left of the body. If the connection were closed instead, the caller might never read the answer.
  request.raw.resume();
  void reply.code(httpStatus).type('application/json');
  if (httpStatus === 401) void reply.header('www-authenticate', 'Basic realm="kubectl-chain"');
  if (httpStatus === 429 || httpStatus === 503)
    void reply.header('retry-after', isChainError(error, 'BROKER_QUOTA') ? error.payload.resetsInSeconds : 1);
  const forPlatform = { error: SPECIFIED_ERRORS[code] ?? camelCase(code), description: `${message}. ${remedy}` };
  void reply.send(request.url.startsWith('/v2/') ? forPlatform : { code, message, remedy });
}

const camelCase = (code: string): string =>
  code.toLowerCase().replace(/(?:^|_)(.)/g, (_all, letter: string) => letter.toUpperCase());
