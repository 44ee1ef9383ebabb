import { setTimeout as sleep } from 'node:timers/promises';
import type { Readable } from 'node:stream';
import { canonicalText, parseJson } from '../codec/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { Json, JsonObject } from '../types/json.ts';
import { CredentialSource } from './credentials.ts';
import { Connections, readAll, type HttpResponse, type HttpRequest } from './connections.ts';
import type { ClusterConfig } from './kubeconfig.ts';

/** Maximum size of an answer that is read at once, and of a line of a watch: one object, whose escaped form is at most six times as long. */
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;
/** Maximum time until the API server begins its answer, and between two parts of it. */
const IDLE_MAX_MS = 15_000;
/** Maximum time for a whole answer; the API server itself stops after 60 s. */
const RESPONSE_MAX_MS = 75_000;
/** The longest pause that the API server may ask for. */
const PAUSE_MAX_MS = 30_000;
/** How long the API server keeps a watch open. Without pings, only the end of the watch shows that the other side still exists. */
const WATCH_SECONDS = 300;
const UNPINGED_WATCH_SECONDS = 25;
/** A watch may end this much later than requested. */
const WATCH_SLACK_MS = 15_000;
/** Of the server's message in an error: enough for a refusal by RBAC, which names user, verb and resource. */
const MESSAGE_LENGTH_MAX = 400;

export type RawRequest = Pick<HttpRequest, 'method' | 'path' | 'body'>;

export interface RawResponse {
  readonly status: number;
  /** JSON. That of an error has a `message`. */
  readonly text: string;
}

export interface WatchHandlers {
  /** One event line, parsed without loss. */
  readonly onEvent: (event: Json) => void;
  /** The API server has shown that this watch still works, with or without an event. */
  readonly onContact?: () => void;
  /** The stream has ended; null if the server closed it normally. After an error, try again. */
  readonly onEnd: (error: Error | null) => void;
}

/**
 * Talks to a Kubernetes API server in exact bytes: digests are compared, and a double cannot hold every number. Every
 * wait has a limit.
 */
export class KubeHttp {
  readonly #connections: Connections;

  /** Throws what `read` throws. */
  constructor(read: () => ClusterConfig) {
    this.#connections = new Connections(new CredentialSource(read));
  }

  /** The answer's JSON; undefined for 404. Throws CLUSTER_REQUEST; if the answer is too long, its cause is a ResponseTooLong. */
  async get(
    path: string,
    { accept = 'application/json', bytesMax = RESPONSE_BYTES_MAX } = {},
  ): Promise<Json | undefined> {
    const request = { method: 'GET', path, headers: { accept } };
    const { status, bytes } = await this.#fetch(request, IDLE_MAX_MS, bytesMax);
    if (status === 404) return undefined;
    if (status !== 200) throw new ChainError('CLUSTER_REQUEST', { path, reason: refusalOf(status, bytes) });
    return parseJson(bytes, { bytesMax: RESPONSE_BYTES_MAX });
  }

  /** For an answer that is not JSON. Throws CLUSTER_REQUEST unless it has one of these statuses. */
  async getText(
    path: string,
    statuses: readonly number[],
  ): Promise<{ readonly status: number; readonly text: string }> {
    const { status, bytes } = await this.#fetch({ method: 'GET', path, headers: { accept: '*/*' } }, IDLE_MAX_MS);
    if (!statuses.includes(status)) throw new ChainError('CLUSTER_REQUEST', { path, reason: refusalOf(status, bytes) });
    return { status, text: new TextDecoder().decode(bytes) };
  }

  /** Sends a request with a body; any status counts as an answer, and that of an error has a `message`. Throws CLUSTER_REQUEST if there is none. */
  async send(
    method: string,
    path: string,
    body: Json,
    contentType: string,
    timeoutMs: number,
  ): Promise<{ readonly status: number; readonly json: Json }> {
    const headers = { accept: 'application/json', 'content-type': contentType };
    const { status, bytes } = await this.#fetch({ method, path, headers, body: canonicalText(body) }, timeoutMs);
    return { status, json: status >= 300 ? statusOf(bytes) : parseJson(bytes, { bytesMax: RESPONSE_BYTES_MAX }) };
  }

  /** As `send`, for a client that encodes and parses JSON itself. */
  async sendRaw(request: RawRequest, timeoutMs: number, bytesMax?: number): Promise<RawResponse> {
    const headers = { accept: 'application/json', 'content-type': 'application/json' };
    const { status, bytes } = await this.#fetch({ ...request, headers }, timeoutMs, bytesMax);
    return { status, text: status >= 300 ? canonicalText(statusOf(bytes)) : new TextDecoder().decode(bytes) };
  }

  /**
   * Starts a watch; the returned function ends it, without a call of `onEnd`. The API server ends it in order after
   * `seconds`.
   */
  watch(path: string, handlers: WatchHandlers, seconds?: number): () => void {
    const deadline = new Deadline();
    let isStopped = false;
    const run = async (): Promise<void> => {
      const error = await this.#follow(path, deadline, handlers, seconds).then(
        () => null,
        (cause: unknown) => failure(path, deadline, cause),
      );
      deadline.end();
      if (!isStopped) handlers.onEnd(error);
    };
    void run();
    return () => {
      isStopped = true;
      deadline.end();
    };
  }

  close(): void {
    this.#connections.close();
  }

  async #follow(path: string, deadline: Deadline, handlers: WatchHandlers, seconds?: number): Promise<void> {
    const { onEvent, onContact } = handlers;
    const lastsSeconds = seconds ?? (this.#connections.isPinged ? WATCH_SECONDS : UNPINGED_WATCH_SECONDS);
    const query = `watch=1&allowWatchBookmarks=true&timeoutSeconds=${lastsSeconds}`;
    deadline.set(IDLE_MAX_MS, 'no answer');
    const response = await this.#connections.request({
      method: 'GET',
      path: `${path}${path.includes('?') ? '&' : '?'}${query}`,
      headers: { accept: 'application/json' },
      signal: deadline.signal,
      ...(onContact && { onAlive: onContact }),
    });
    if (response.status === 410) return onEvent({ type: 'ERROR', object: { message: 'HTTP 410' } });
    if (response.status !== 200) {
      // The status is worth more than the failure to read its text.
      const bytes = await readAll(response.body, RESPONSE_BYTES_MAX, () => undefined).catch(() => new Uint8Array());
      deadline.set(PAUSE_MAX_MS + IDLE_MAX_MS, 'no pause');
      await sleep(Math.min(PAUSE_MAX_MS, pauseOf(response) ?? 0), undefined, { signal: deadline.signal });
      throw new Error(refusalOf(response.status, bytes));
    }
    deadline.set(lastsSeconds * 1_000 + WATCH_SLACK_MS, 'the watch did not end');
    onContact?.();
    for await (const line of linesOf(response.body, onContact)) {
      if (deadline.signal.aborted) return;
      onEvent(parseJson(line, { bytesMax: RESPONSE_BYTES_MAX }));
    }
  }

  /** Reads a complete answer. If the server asks for a pause, waits and sends the request again. */
  async #fetch(
    request: Omit<HttpRequest, 'signal'>,
    idleMs: number,
    bytesMax = RESPONSE_BYTES_MAX,
  ): Promise<{ status: number; bytes: Uint8Array }> {
    const untilMs = performance.now() + RESPONSE_MAX_MS;
    for (;;) {
      const deadline = new Deadline();
      const wait = (): void => deadline.set(Math.min(idleMs, untilMs - performance.now()), 'no answer');
      try {
        wait();
        const response = await this.#connections.request({ ...request, signal: deadline.signal });
        const bytes = await readAll(response.body, bytesMax, wait);
        const pauseMs = pauseOf(response);
        if (request.method !== 'GET' || pauseMs === undefined || performance.now() + pauseMs > untilMs)
          return { status: response.status, bytes };
        await sleep(pauseMs);
      } catch (cause) {
        throw failure(request.path, deadline, cause);
      } finally {
        deadline.end();
      }
    }
  }
}

/** Aborts a request if the other side does not answer in time. */
class Deadline {
  readonly #controller = new AbortController();
  #timer: NodeJS.Timeout | undefined;

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Starts the time limit for the next step. */
  set(ms: number, what: string): void {
    clearTimeout(this.#timer);
    const reason = new Error(`${what} in ${Math.round(ms / 1_000)} s`);
    this.#timer = setTimeout(() => this.#controller.abort(reason), ms);
  }

  /** Releases the timer. */
  end(): void {
    clearTimeout(this.#timer);
    this.#controller.abort(new Error('ended'));
  }
}

function failure(path: string, { signal }: Deadline, cause: unknown): Error {
  if (cause instanceof ChainError) return cause;
  const { message } = (signal.aborted ? signal.reason : cause) as Error;
  return new ChainError('CLUSTER_REQUEST', { path, reason: message }, { cause });
}

/** The Status object of an error. The API server's own rate limit, proxies and load balancers answer with text instead, which becomes its message. */
function statusOf(bytes: Uint8Array): JsonObject & { readonly message: string } {
  try {
    const status = parseJson(bytes, { bytesMax: RESPONSE_BYTES_MAX }) as JsonObject | null;
    if (typeof status?.['message'] === 'string') return { ...status, message: status['message'] };
  } catch {
    // Text.
  }
  return { message: oneLine(new TextDecoder().decode(bytes.subarray(0, 8 * MESSAGE_LENGTH_MAX))) };
}

function refusalOf(status: number, bytes: Uint8Array): string {
  return `HTTP ${status} ${oneLine(statusOf(bytes).message)}`.trimEnd();
}

function oneLine(text: string): string {
  return text
    .replaceAll(/[\s\p{Cc}\p{Cf}]+/gu, ' ')
    .trim()
    .slice(0, MESSAGE_LENGTH_MAX)
    .toWellFormed();
}

/** How long the API server asks to wait before the same request is sent again; undefined if it does not. */
function pauseOf({ status, headers }: HttpResponse): number | undefined {
  const seconds = Number(headers['retry-after']);
  return (status === 429 || status >= 500) && seconds > 0 ? seconds * 1_000 : undefined;
}

async function* linesOf(body: Readable, onPart: (() => void) | undefined): AsyncGenerator<Uint8Array> {
  let rest: Buffer[] = [];
  let restBytes = 0;
  for await (const part of body as AsyncIterable<Buffer>) {
    onPart?.();
    let from = 0;
    for (let at = part.indexOf(10); at >= 0; at = part.indexOf(10, from)) {
      yield Buffer.concat([...rest, part.subarray(from, at)]);
      rest = [];
      restBytes = 0;
      from = at + 1;
    }
    // An empty slice would keep the whole buffer in memory until the next event.
    if (from < part.length) rest.push(part.subarray(from));
    restBytes += part.length - from;
    if (restBytes > RESPONSE_BYTES_MAX) throw new Error('a line of the watch is too long');
  }
}
