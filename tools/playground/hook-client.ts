import { Agent, request } from 'node:https';

export interface HookTls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** The answer of a webhook to one review, or why there was none. */
export interface HookAnswer {
  readonly org: string;
  readonly isAllowed: boolean;
  /** For an allowed change: the leaf of its decision. */
  readonly leaf: number | null;
  readonly height: number | null;
  /** Acknowledged from the spool. */
  readonly isSpooled: boolean;
  /** First cause of a refusal; NO_ANSWER if the connection failed. */
  readonly code: string;
  readonly message: string;
  readonly ms: number;
}

interface ReviewResponse {
  /** For a request that was refused before it was read, and so has no review as answer. */
  readonly code?: string;
  readonly message?: string;
  readonly response?: {
    readonly allowed: boolean;
    readonly auditAnnotations?: Readonly<Record<string, string>>;
    readonly status?: {
      readonly message: string;
      readonly details: { readonly causes: { readonly reason: string }[] };
    };
  };
}

/** Timeouts of an API server for the gate and for the record webhook. */
export const HOOK_TIMEOUT_MS = 10_000;
const RECORD_TIMEOUT_MS = 2_000;
/** An API server would not wait this long; here it shows how late an answer is. */
const RECORD_PATIENCE_MS = 60_000;

/** Calls the webhook of one node like an API server: HTTP/1.1, persistent connections, its client certificate. */
export class HookClient {
  readonly #org: string;
  readonly #port: number;
  readonly #agent: Agent;

  constructor(org: string, port: number, tls: HookTls) {
    this.#org = org;
    this.#port = port;
    this.#agent = new Agent({ keepAlive: true, ...tls });
  }

  /** The webhook gets `timeoutMs` in the request, and answers 1.5 s earlier. */
  ask(review: string, timeoutMs = HOOK_TIMEOUT_MS): Promise<HookAnswer> {
    return this.#answerOf(review, `/admit?timeout=${timeoutMs / 1_000}s`, timeoutMs);
  }

  /** Asks the record webhook. */
  record(review: string): Promise<HookAnswer> {
    return this.#answerOf(review, `/record?timeout=${RECORD_TIMEOUT_MS / 1_000}s`, RECORD_PATIENCE_MS);
  }

  async #answerOf(review: string, path: string, patienceMs: number): Promise<HookAnswer> {
    const startedMs = performance.now();
    const answer = { org: this.#org, isAllowed: false, leaf: null, height: null, isSpooled: false };
    const ms = () => Math.round(performance.now() - startedMs);
    try {
      const { response, code, message } = JSON.parse(await this.#post(review, path, patienceMs)) as ReviewResponse;
      if (response === undefined) return { ...answer, code: code ?? '', message: message ?? '', ms: ms() };
      if (response.allowed) {
        const { leaf, height, spooled } = response.auditAnnotations ?? {};
        return {
          ...answer,
          isAllowed: true,
          leaf: numberOf(leaf),
          height: numberOf(height),
          isSpooled: spooled === 'true',
          code: '',
          message: '',
          ms: ms(),
        };
      }
      const { status } = response;
      return { ...answer, code: status?.details.causes[0]?.reason ?? '', message: status?.message ?? '', ms: ms() };
    } catch (error) {
      return { ...answer, code: 'NO_ANSWER', message: (error as Error).message, ms: ms() };
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  #post(review: string, path: string, patienceMs: number): Promise<string> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => outgoing.destroy(new Error(`no answer within ${patienceMs} ms`)), patienceMs);
      const fail = (error: Error): void => {
        clearTimeout(timer);
        reject(error);
      };
      const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(review) };
      const options = { host: '127.0.0.1', port: this.#port, method: 'POST', agent: this.#agent, headers };
      const outgoing = request({ ...options, path }, (incoming) => {
        let text = '';
        incoming.setEncoding('utf8').on('data', (part: string) => (text += part));
        incoming.once('error', fail);
        incoming.once('end', () => {
          clearTimeout(timer);
          resolve(text);
        });
      });
      outgoing.once('error', fail);
      outgoing.end(review);
    });
  }
}

function numberOf(text: string | undefined): number | null {
  return text === undefined ? null : Number(text);
}
