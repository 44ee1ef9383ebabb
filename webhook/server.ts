// This is the HTTPS server that the API server calls, so every change starts here. It authenticates the caller, reads
// the request body within a memory budget, and passes the request to the gate (gate.ts) or to the record webhook
// (record.ts). It also serves the public path of the confirming call (confirm/route.ts).

import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { CONFIRM_PATHS, DECIDE_PATH_SUFFIX, OPEN_PATH_SUFFIX, type ZoneName } from '../src/change/index.ts';
import { ChainError, isChainError } from '../src/errors/chain-error.ts';
import { admissionReview, type Answer, type Answered, type ReviewHook } from './answer.ts';
import { Confirmations } from './confirm/confirmations.ts';
import { RequestHash } from './confirm/request-hash.ts';
import { ConfirmRoute } from './confirm/route.ts';
import { BodyBudget, readBody } from './http/body-budget.ts';
import { isTrusted, keyIn, refuseCaller, type CallerRule } from './http/caller.ts';
import { Connections } from '../src/net/inbound-connections.ts';
import { answerTimeoutMs, SHORT_RESERVE_MS } from './http/deadline.ts';
import { RecentCallers } from './http/recent-callers.ts';
import { SpareConnections } from './http/spare-connections.ts';
import { Gate } from './gate.ts';
import { noMetrics, type Refusal } from './metrics.ts';
import { UnknownFieldReporter } from './review/unknown-fields.ts';
import {
  ADMISSION_PATH,
  checkOptions,
  CLIENT_COMMON_NAME,
  RECORD_PATH,
  type WebhookOptions,
  type WebhookTls,
} from './options.ts';
import { RecordHook } from './record.ts';
import { SizedReader } from './review/sized-reader.ts';
import { announcedBytes, newServer, secureContextOf, socketOf, type Reply, type Request } from './http/transport.ts';
import { answerErrors } from './http/error-handler.ts';
import { invalidAnswer, overloadedAnswer } from './messages.ts';
import { peekUid } from './review/read-review.ts';

export interface Webhook {
  /** Starts listening, and resolves with the actual address. Port 0 picks a free port. */
  listen(address: {
    readonly host: string;
    readonly port: number;
  }): Promise<{ readonly host: string; readonly port: number }>;
  /** True if an API server has an open connection. */
  readonly hasCallers: boolean;
  /** Returns the addresses of the callers that have authenticated in the last hour. */
  callers(): readonly string[];
  /** Replaces the certificate and the client CA for new connections. Open connections keep the old ones. */
  setTls(tls: WebhookTls): void;
  /**
   * Shuts the server down without losing a request. It keeps answering until no request has arrived for a second, and
   * then stops accepting connections. Any connection that is still open `drainTimeoutMs` after this call is closed.
   * Meanwhile every answer carries `connection: close`, so that the caller moves to another node.
   */
  close(): Promise<void>;
}

const LOG_INTERVAL_MS = 1_000;
/**
 * If a caller has sent nothing for this long, we assume that it has moved to another node or has nothing more to send.
 * We have to wait, because an HTTP/1.1 server can announce the end of a connection only in an answer. If it closed the
 * connection while a request was on its way, that request would be lost.
 */
const QUIET_MS = 1_000;
const QUIET_CHECK_MS = 50;

/** Creates the admission server, which speaks HTTP/1.1 over TLS 1.3. */
export function createWebhook(options: WebhookOptions): Webhook {
  const limits = checkOptions(options);
  const { metrics = noMetrics, logger, ledger, openZone, records, hookName, policies, evictionObstacle } = options;
  const { confirmations = new Confirmations() } = options;
  const app = newServer(options.tls, limits, metrics);
  const rule = (): CallerRule => ({
    commonName: asksForCertificate ? CLIENT_COMMON_NAME : undefined,
    pathSecret: options.pathSecret,
    pathKeys: options.pathKeys,
    refusesLoopback: options.refusesLoopback,
  });
  const connections = new Connections(
    app.server,
    limits,
    (socket) => isTrusted(socket, rule()),
    (reason) => metrics.rejected(reason),
  );
  const callers = new RecentCallers();
  let closing = false;
  const budget = new BodyBudget(limits.bodiesBytesMax, limits.inlineBytesMax);
  let asksForCertificate = options.tls.clientCa !== undefined;
  let refusedLoggedMs = -Infinity;
  let askedMs = -Infinity;
  const { reviewsMax } = limits;
  const reader = new UnknownFieldReporter(new SizedReader(options, limits), metrics, logger);
  const gateOf = (route: ZoneName): Gate =>
    new Gate({
      context: { ledger, openZone, records, hookName, route, policies, evictionObstacle },
      reader,
      reviewsMax,
      logger,
      measured: () => measure(),
    });
  const gates = { closed: gateOf('closed'), open: gateOf('open') };
  const measure = (): void => metrics.load(gates.closed.reviews + gates.open.reviews, budget.used);
  const recordHook = new RecordHook({
    records,
    isForged: options.isForged,
    reader,
    logger,
    reviewsMax,
  });

  const openedMs = new WeakMap<object, number>();
  app.server.on('secureConnection', (socket) => openedMs.set(socket, performance.now()));
  /**
   * True if the connection was opened before a path secret was retired. It may have authenticated with that secret, so
   * it must not go on counting as a connection of the API server.
   */
  const predatesKey = (socket: object): boolean => {
    const retiredMs = options.pathKeys?.retiredMs ?? -Infinity;
    return (openedMs.get(socket) ?? Infinity) < retiredMs && retiredMs <= performance.now();
  };

  app.removeAllContentTypeParsers();
  // This parser leaves the body unread on purpose. `answering` reads it, so that one function both reserves and
  // releases its memory.
  app.addContentTypeParser('application/json', (request, _body, done) => {
    done(request.headers['content-encoding'] === undefined ? null : new ChainError('WEBHOOK_CONTENT_ENCODING', {}));
  });
  app.addContentTypeParser('*', async () => {
    throw new ChainError('WEBHOOK_CONTENT_TYPE', {});
  });
  // A node that is stopping or not ready closes the connection after its answer. Otherwise the next call would come
  // here too, although another node could answer it. An unready node keeps the connections of health probes open.
  app.addHook('onSend', (request, reply, _payload, done) => {
    const isUnready = request.method === 'POST' && !options.ready().ready;
    if (closing || isUnready || predatesKey(socketOf(request))) void reply.header('connection', 'close');
    done();
  });
  app.addHook('onRequest', (request, _reply, done) => {
    connections.markActive(socketOf(request));
    done();
  });
  const { onResponse } = new SpareConnections(app, confirmations, limits.spareIdleMs);

  /**
   * Returns a function that creates the handler of a route. Pass that function a `confirmPath` if the API server makes
   * a confirming call to that path for the same request. If the body cannot be received, `failed` chooses the error
   * that the caller gets.
   */
  const answering = (
    hook: ReviewHook,
    timeoutOf: (callersTimeout: unknown) => number,
    failed: (error: unknown) => unknown = (error) => error,
  ) => {
    return (confirmPath?: string) =>
      async (request: Request, reply: Reply): Promise<object> => {
        // The caller's timeout includes the time that it takes to send the body, so we start counting before we read
        // it.
        const receivedMs = Date.now();
        const timeoutMs = timeoutOf((request.query as { timeout?: unknown }).timeout);
        let head: Buffer | undefined;
        const onHead = hook === gates.open ? (first: Buffer) => void (head = first) : undefined;
        const hash = confirmPath === undefined ? undefined : new RequestHash(confirmPath);
        try {
          const { uid, answer } = await budget.hold(socketOf(request), async (share) => {
            const body = await readBody(request.raw, announcedBytes(request), share, limits, onHead, (chunk) =>
              hash?.update(chunk),
            ).catch((error: unknown) => {
              throw failed(error);
            });
            // After this error, the API server repeats the call on a new connection, which leads to a ready node.
            if (hook !== recordHook && options.isLeaving?.() === true) throw new ChainError('WEBHOOK_LEFT_HOOK', {});
            const decide = (): Promise<Answered> => hook.answer(body, receivedMs + timeoutMs);
            const hashed = hash?.end();
            return hashed === undefined
              ? decide()
              : confirmations.decide(hashed, request.ip, receivedMs + timeoutMs, decide);
          });
          metrics.answered(answer.outcome, Date.now() - receivedMs);
          void reply.header('content-type', 'application/json');
          return admissionReview(uid, answer);
        } catch (error) {
          if (isChainError(error, 'WEBHOOK_NOT_RECORDED')) metrics.answered('lost', Date.now() - receivedMs);
          // The open route has `failurePolicy: Ignore`, so the API server would admit the write after an HTTP error. To
          // stop the write, we have to answer with a proper refusal.
          const [openUid, refusal] = head === undefined ? [] : [peekUid(head), unreadAnswer(error, head)];
          if (!openUid || refusal === undefined) throw error;
          request.raw.resume();
          metrics.answered(refusal.outcome, Date.now() - receivedMs);
          return admissionReview(openUid, refusal);
        } finally {
          measure();
        }
      };
  };
  const admit = answering(gates.closed, (timeout) => answerTimeoutMs(timeout, limits.answerTimeoutMs));
  const admitOpen = answering(gates.open, (timeout) =>
    answerTimeoutMs(timeout, limits.answerTimeoutMs, SHORT_RESERVE_MS),
  );
  // If the record webhook cannot read a body, it does not answer 429. The API server would repeat such a call, and the
  // control plane would have to wait.
  const record = answering(
    recordHook,
    (timeout) => answerTimeoutMs(timeout, limits.recordTimeoutMs, SHORT_RESERVE_MS),
    (error) => recordHook.missed(error),
  );

  /**
   * Counts a refused caller, and returns the error for it. The metric counts every refusal, but at most one a second is
   * logged, so that a flood cannot fill the log.
   */
  const refused = (reason: Refusal, request: Request): ChainError => {
    metrics.rejected(reason);
    if (performance.now() - refusedLoggedMs >= LOG_INTERVAL_MS) {
      refusedLoggedMs = performance.now();
      logger.warn({ reason, remote: request.ip }, 'caller refused');
    }
    return new ChainError('WEBHOOK_CALLER', { reason });
  };

  const authenticate = async (request: Request): Promise<void> => {
    const secret = (request.params as { secret?: string }).secret ?? '';
    let refusal = refuseCaller(socketOf(request), secret, rule());
    const unknownKey = refusal === 'wrong-path' ? keyIn(secret, rule()) : undefined;
    if (unknownKey !== undefined) {
      // The secret may be so new that this node has not yet seen its key. While we wait for the key, the connection
      // still counts as unauthenticated, and its body is not read.
      await options.pathKeys?.awaitKey(unknownKey);
      refusal = refuseCaller(socketOf(request), secret, rule());
    }
    if (refusal !== undefined) throw refused(refusal, request);
    askedMs = performance.now();
    connections.markAuthenticated(socketOf(request));
    callers.add(socketOf(request).remoteAddress);
  };
  for (const secret of ['', '/:secret']) {
    app.post(ADMISSION_PATH + secret, { onRequest: authenticate }, admit());
    app.post(ADMISSION_PATH + secret + OPEN_PATH_SUFFIX, { onRequest: authenticate }, admitOpen());
    app.post(RECORD_PATH + secret, { onRequest: authenticate }, record());
  }
  const deciding = { onRequest: authenticate, onResponse };
  app.post(`${ADMISSION_PATH}/:secret${DECIDE_PATH_SUFFIX}`, deciding, admit(CONFIRM_PATHS.admit));
  app.post(`${RECORD_PATH}/:secret${DECIDE_PATH_SUFFIX}`, deciding, record(CONFIRM_PATHS.record));

  const confirmRoute = new ConfirmRoute({
    confirmations,
    connections,
    limits,
    metrics,
    onAsked: () => void (askedMs = performance.now()),
  });
  for (const path of Object.values(CONFIRM_PATHS))
    app.post(path, { onResponse }, async (request, reply) => {
      // This path needs no secret, but the caller must still pass all the other checks.
      const refusal = refuseCaller(socketOf(request), '', { ...rule(), pathSecret: undefined });
      if (refusal !== undefined) throw refused(refusal, request);
      if (path === CONFIRM_PATHS.admit && options.isLeaving?.() === true) throw new ChainError('WEBHOOK_LEFT_HOOK', {});
      return confirmRoute.answer(path, request, reply);
    });

  app.get('/livez', async (request, reply) => {
    // `node try port` needs a new connection for each probe, because an open connection survives a change of the
    // NetworkPolicy.
    if ('close' in (request.query as object)) void reply.header('connection', 'close');
    return { ok: true };
  });
  app.get('/readyz', async (_request, reply) => {
    const { ready, reasons } = options.ready();
    return reply.code(ready ? 200 : 503).send({ ready, reasons });
  });
  answerErrors(app, { metrics, logger });

  const dropping = setInterval(() => {
    if (options.dropsIdleCallers?.() === true && performance.now() - askedMs > QUIET_MS)
      app.server.closeIdleConnections();
  }, QUIET_MS).unref();

  return {
    get hasCallers() {
      return connections.hasCallers;
    },
    callers: () => callers.list(),
    listen: async ({ host, port }) => {
      await app.listen({ host, port });
      const address = app.server.address() as AddressInfo;
      return { host: address.address, port: address.port };
    },
    setTls: (tls) => {
      if (tls.clientCa === undefined && asksForCertificate) {
        throw new ChainError('WEBHOOK_OPTIONS', { problem: 'a client CA can be replaced, but not removed' });
      }
      app.server.setSecureContext(secureContextOf(tls));
      asksForCertificate = tls.clientCa !== undefined;
    },
    close: async () => {
      closing = true;
      clearInterval(dropping);
      const endMs = performance.now() + limits.drainTimeoutMs;
      const timer = setTimeout(() => connections.destroyAll(), limits.drainTimeoutMs);
      let ending: NodeJS.Timeout | undefined;
      try {
        while (connections.hasCallers && performance.now() < Math.min(askedMs + QUIET_MS, endMs))
          await sleep(QUIET_CHECK_MS);
        // Another node may have received a confirming call, and be about to claim one of our decisions.
        const settledMs = Math.min(askedMs + QUIET_MS, endMs);
        while (confirmations.hasOpenDecisions && performance.now() < settledMs) await sleep(QUIET_CHECK_MS);
        ending = setInterval(() => connections.endUnused(QUIET_MS), QUIET_CHECK_MS);
        await app.close();
      } finally {
        clearInterval(ending);
        clearTimeout(timer);
      }
    },
  };
}

/**
 * Returns the refusal for a request whose body did not fit into memory, or undefined if the error should stay an HTTP
 * error.
 */
function unreadAnswer(error: unknown, head: Buffer): Answer | undefined {
  if (!isChainError(error)) return undefined;
  // When memory is short, only evictions are refused, because load must not stop the other writes of the open zone.
  if (error.code === 'WEBHOOK_BODIES_FULL' && head.includes('"subResource":"eviction"'))
    return overloadedAnswer(error.code);
  return error.code === 'WEBHOOK_BODY_TOO_LARGE' ? invalidAnswer(error.code, error.message) : undefined;
}
