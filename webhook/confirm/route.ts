// This file answers the second of the two calls that the API server makes for a governed write. The deciding call goes
// to a secret URL, and its failures are ignored, so that no error shows the secret. The confirming call comes here, to
// a public URL, and must succeed. It waits for the decision on the same request and repeats it, which keeps the gate
// closed if the deciding call is lost.
//
// A caller is "proven" if its connection has presented the secret, or was the first to bring a request that nobody
// could guess. Other callers are told as little as possible. See webhook/confirm/README.md.

import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { ChainError } from '../../src/errors/chain-error.ts';
import type { Connections } from '../../src/net/inbound-connections.ts';
import { admissionReview, type Answer } from '../answer.ts';
import { announcedBytes, socketOf, type Reply, type Request } from '../http/transport.ts';
import { unconfirmedAnswer } from '../messages.ts';
import type { WebhookMetrics } from '../metrics.ts';
import type { WebhookLimits } from '../options.ts';
import type { Caller, Confirmations } from './confirmations.ts';
import { RequestHash, type HashedRequest } from './request-hash.ts';

/**
 * A confirming call waits this much longer than a deciding call may take. We ignore the timeout that the caller asks
 * for, because somebody who floods this path would choose a short one.
 */
const OUTLAST_MS = 1_000;
/**
 * If another node of this webhook is not connected to us, the deciding call may have gone there without our hearing of
 * it. After this time, we ask the API server to call again.
 */
const ELSEWHERE_MS = 1_000;
/**
 * The API server shows whichever refusal arrives first, so we delay ours to let the deciding call win. A proven caller
 * gets the same text from both calls. For it, the order only affects which entry is named in the error, so a short
 * delay is enough.
 */
const REFUSAL_DELAY_MS = { proven: 20, unproven: 500 };

interface Deps {
  readonly confirmations: Confirmations;
  readonly connections: Pick<Connections, 'isAuthenticated' | 'markAuthenticated' | 'markFamiliar'>;
  readonly limits: WebhookLimits;
  readonly metrics: WebhookMetrics;
  /** Called when a confirming call turns out to match a real request of the API server. */
  readonly onAsked: () => void;
}

/**
 * Serves the public path. Because anybody can call it, it writes nothing, parses nothing, and keeps no body in memory.
 * A call therefore costs only its connection, and the number of unauthenticated connections is limited.
 */
export class ConfirmRoute {
  readonly #deps: Deps;
  readonly #busy = new WeakSet<TLSSocket>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Answers one confirming call. `route` must be the path that went into the hash of the deciding call. Throws
   * WEBHOOK_BODY_TOO_LARGE, WEBHOOK_DECIDED_ELSEWHERE, WEBHOOK_HTTP or CHANGE_REVIEW_SHAPE.
   */
  async answer(route: string, request: Request, reply: Reply): Promise<object> {
    const socket = socketOf(request);
    if (this.#busy.has(socket)) {
      // An API server never pipelines requests. Anybody else who did could keep thousands of calls waiting on one
      // connection.
      socket.destroy();
      throw new ChainError('WEBHOOK_HTTP', {});
    }
    this.#busy.add(socket);
    const call = new Call(socket, this.#deps);
    try {
      const { uid, hash } = await this.#read(route, request, call);
      return admissionReview(uid, await this.#confirmation(hash, socket, call));
    } finally {
      call.end();
      this.#busy.delete(socket);
      // Close the connection after a call that matched nothing. The API server's next call may then reach another node,
      // and a stranger has to pay for a new TLS handshake.
      if (!call.isMatched) void reply.header('connection', 'close');
    }
  }

  async #read(route: string, request: Request, call: Call): Promise<HashedRequest> {
    const { confirmations, limits } = this.#deps;
    const bytes = announcedBytes(request);
    if (bytes === undefined) throw new ChainError('WEBHOOK_HTTP', {});
    if (bytes > limits.bodyBytesMax) throw new ChainError('WEBHOOK_BODY_TOO_LARGE', { bytesMax: limits.bodyBytesMax });
    if (bytes > limits.inlineBytesMax && !call.isProven && !(await confirmations.expects(bytes, call)))
      throw new ChainError(call.isElsewhere ? 'WEBHOOK_DECIDED_ELSEWHERE' : 'WEBHOOK_NOT_CONFIRMED', {});
    const hash = new RequestHash(route);
    if (!(await Promise.race([hashed(request.raw, hash), call.givenUp])))
      throw new ChainError(call.isElsewhere ? 'WEBHOOK_DECIDED_ELSEWHERE' : 'WEBHOOK_BODY_BROKEN', {});
    const read = hash.end();
    if (read === undefined)
      throw new ChainError('CHANGE_REVIEW_SHAPE', { path: 'request.uid', expected: 'the first field' });
    return read;
  }

  async #confirmation(hash: string, socket: TLSSocket, call: Call): Promise<Answer> {
    const { confirmations, connections, metrics } = this.#deps;
    const decided = await confirmations.claim(hash, call);
    if (decided === undefined) {
      if (call.isElsewhere) throw new ChainError('WEBHOOK_DECIDED_ELSEWHERE', {});
      metrics.rejected(call.isMatched ? 'decision-taken' : 'no-decision');
      return unconfirmedAnswer();
    }
    const { answer, isUnguessable, isDeferred, trust } = decided;
    if (isUnguessable) connections.markAuthenticated(socket);
    const isProven = call.isProven || isUnguessable;
    if (answer.refusal === undefined) return isProven ? answer : { outcome: 'confirmed' };
    if (isDeferred && trust !== 'stranger') return answer;
    await sleep(REFUSAL_DELAY_MS[isProven ? 'proven' : 'unproven']);
    return isProven ? answer : unconfirmedAnswer();
  }
}

/** Tracks one confirming call, and gives up on it when its time runs out or its connection closes. */
class Call implements Caller {
  readonly address: string;
  readonly isProven: boolean;
  readonly givenUp: Promise<void>;
  readonly onMatch: () => void;
  readonly onMiss = (): void => void (this.#isClaiming = false);
  readonly end: () => void;
  #isClaiming = false;
  isMatched = false;
  isElsewhere = false;

  constructor(socket: TLSSocket, { confirmations, connections, limits, onAsked }: Deps) {
    const { promise, resolve: giveUp } = Promise.withResolvers<void>();
    const heardAll = confirmations.hearsAllNodes;
    const timers = [
      setTimeout(giveUp, limits.answerTimeoutMs + OUTLAST_MS),
      setTimeout(() => {
        this.isElsewhere = !this.#isClaiming && !(heardAll && confirmations.hearsAllNodes);
        if (this.isElsewhere) giveUp();
      }, ELSEWHERE_MS),
    ];
    const onClose = (): void => giveUp();
    socket.once('close', onClose);
    this.address = socket.remoteAddress ?? '';
    this.isProven = connections.isAuthenticated(socket);
    this.givenUp = promise;
    this.onMatch = () => {
      this.isMatched = this.#isClaiming = true;
      connections.markFamiliar(socket);
      onAsked();
    };
    this.end = () => {
      for (const timer of timers) clearTimeout(timer);
      socket.off('close', onClose);
    };
  }
}

/** Feeds the body into the hash as it arrives. Resolves to false if the body ends early. */
function hashed(body: Readable, hash: RequestHash): Promise<boolean> {
  return new Promise((resolve) => {
    body.on('data', (chunk: Buffer) => hash.update(chunk));
    body.once('end', () => resolve(true));
    body.once('error', () => resolve(false));
  });
}
