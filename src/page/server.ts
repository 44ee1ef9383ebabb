import type { Server } from 'node:https';
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import type { Logger } from 'pino';
import { keyIdOf } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { ServerCertificate } from '../service/certificate.ts';
import { ballotRoutes } from './ballot-routes.ts';
import type { PageChain } from './chain.ts';
import { enrolmentRoutes } from './enrolment-routes.ts';
import { explained, failureScreen, pageErrorOf } from './failures.ts';
import { Limits } from './limits.ts';
import { loginRoutes } from './login-routes.ts';
import type { Parts } from './parts.ts';
import { proposalRoutes } from './proposal-routes.ts';
import { ReviewThreads } from './review-threads.ts';
import { Seals } from './seals.ts';
import { Sessions } from './sessions.ts';
import { ASSETS } from './views/assets.ts';
import { pageHtml } from './views/page.ts';

declare module 'fastify' {
  interface FastifyContextConfig {
    /** The route answers with HTML, even if it fails. The others answer with JSON. */
    isScreen?: boolean;
  }
}

/** A ticket with the longest reason, and its signature. */
const BODY_BYTES_MAX = 32 * 1024;
/** Until the whole request has arrived. */
const REQUEST_TIMEOUT_MS = 10_000;

const HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
  'cache-control': 'no-store',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  // With `no-referrer`, some browsers would send `Origin: null`.
  'referrer-policy': 'same-origin',
  'strict-transport-security': 'max-age=31536000',
  'x-content-type-options': 'nosniff',
  'x-robots-tag': 'noindex',
} as const;

export function createServer(chain: PageChain, log: Logger, certificate?: ServerCertificate): FastifyInstance {
  const seals = new Seals(chain.connection);
  const limits = new Limits();
  const sessions = new Sessions(chain, seals, limits);
  const show: Parts['show'] = (reply, screen) => {
    const site = { url: chain.url, member: sessions.nameOf(reply.request) };
    return reply.type('text/html; charset=utf-8').send(typeof screen === 'string' ? screen : pageHtml(site, screen));
  };
  const parts = { chain, seals, limits, sessions, show, reviews: new ReviewThreads(chain.connection) };

  const fail = (thrown: unknown, request: FastifyRequest, reply: FastifyReply): FastifyReply => {
    const error = pageErrorOf(thrown);
    const { code, httpStatus } = error;
    const { url: route, config } = request.routeOptions;
    // The errors that anonymous callers meet have no cause, so a flood does not fill the log.
    const cause = thrown === error ? error.cause : thrown;
    if (httpStatus >= 500 && cause !== undefined) log.warn({ route, code, err: cause }, 'a request failed');
    void reply.headers(HEADERS).code(httpStatus);
    const isScreen = config?.isScreen ?? (route === undefined && request.method === 'GET');
    if (!isScreen) return reply.send({ code, message: explained(error) });
    return code === 'PAGE_LOGIN_NEEDED' ? show(reply.code(200), { kind: 'locked' }) : show(reply, failureScreen(error));
  };

  const timeouts = { headersTimeout: REQUEST_TIMEOUT_MS, connectionsCheckingInterval: 1_000 };
  const app = Fastify({
    ...(certificate
      ? { https: { ...certificate.pair, ...timeouts, handshakeTimeout: REQUEST_TIMEOUT_MS } }
      : { http: timeouts }),
    bodyLimit: BODY_BYTES_MAX,
    requestTimeout: REQUEST_TIMEOUT_MS,
    frameworkErrors: (error: Error, request: FastifyRequest, reply: FastifyReply) => void fail(error, request, reply),
  }) as unknown as FastifyInstance;
  limits.watch(app.server, certificate ? 'secureConnection' : 'connection');
  certificate?.onRenewal((pair) => (app.server as Server).setSecureContext(pair));
  app.setErrorHandler(fail);
  app.setNotFoundHandler(async () => {
    throw new ChainError('PAGE_NOT_FOUND', {});
  });
  app.addHook('onRequest', async ({ method, headers }, reply) => {
    void reply.headers(HEADERS);
    if (method === 'POST' && headers.origin !== chain.known().url)
      throw new ChainError('PAGE_ORIGIN', { url: chain.url });
  });

  // A page that waits for its vote or for a node is healthy: a restart would not help it.
  app.get('/healthz', async () => ({ state: chain.state }));
  const identity = { chain: chain.connection.chain, org: chain.connection.org, keyId: keyIdOf(chain.signer.publicKey) };
  app.get('/.well-known/kubectl-chain', async () => identity);
  for (const [path, { type, text }] of ASSETS)
    app.get(path, async (_request, reply) =>
      reply.type(type).header('cache-control', 'public, max-age=31536000, immutable').send(text),
    );
  for (const routes of [loginRoutes, proposalRoutes, ballotRoutes, enrolmentRoutes]) routes(app, parts);
  return app;
}
