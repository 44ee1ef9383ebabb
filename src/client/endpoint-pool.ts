import { ChainError, isChainError } from '../errors/chain-error.ts';
import type { Hash } from '../types/brand.ts';
import { accepted, isLie } from './answer.ts';
import { Failover } from './failover.ts';
import type { Answer, Transport } from './transport.ts';

/** A node whose answer did not verify. */
export interface Liar {
  readonly endpoint: string;
  readonly code: string;
  readonly message: string;
}

/** A request that needs a signature. */
export type SignedPath = '/v1/bodies' | '/v1/command-lines' | '/v1/canonicalize' | '/v1/details';

/** Errors of one node, after which another one may succeed. */
const retryElsewhere = new Set<string>([
  'NODE_NOT_READY',
  'STATE_DIVERGENCE',
  'MEMPOOL_FULL',
  'NO_QUORUM',
  'API_OVERLOADED',
  'API_TOO_FAST',
  // A node that is behind does not know a new member yet.
  'API_CREDENTIAL',
]);

/** A hedged request also goes to the next node after this time without an answer. */
const hedgeMs = 1_000;
/** If some node has answered, the last ones get this long: more than a node waits for blocks, receipted changes and cosignatures together. */
const stragglerMs = 8_000;

/** Chooses the nodes to ask and their order, and handles nodes that refuse, are silent, or are dishonest. */
export class EndpointPool {
  readonly failover = new Failover(() => this.#transport.reconnect?.(this.#all) ?? true);
  /** The height of the newest head in a verified answer. */
  newestHeight = 0;
  #all: readonly string[];
  readonly #transport: Transport;
  readonly #liars: Liar[] = [];
  /** Nodes with valid answers come first, unreachable ones last. */
  #endpoints: readonly string[];

  /** `endpoints` in the order of preference. */
  constructor(endpoints: readonly string[], transport: Transport) {
    this.#all = endpoints;
    this.#transport = transport;
    this.#endpoints = [...endpoints];
  }

  get endpoints(): readonly string[] {
    return this.#endpoints;
  }

  /** In the order in which they were given. */
  get all(): readonly string[] {
    return this.#all;
  }

  /** Asks these from now on; those that it has asked before keep their order. */
  use(endpoints: readonly string[]): void {
    this.#all = endpoints;
    this.#endpoints = [...new Set([...this.#endpoints.filter((known) => endpoints.includes(known)), ...endpoints])];
  }

  get liars(): readonly Liar[] {
    return this.#liars;
  }

  close(): void {
    // Reads that nobody waits for any more must not try other replicas.
    this.failover.hasReplicas = false;
    this.#transport.close();
  }

  /** Asks one node after the other until an answer passes `check`. */
  ask<T>(path: string, check: (answer: Answer, endpoint: string) => Promise<T>): Promise<T> {
    return this.firstValid(async (endpoint) => check(await this.get(endpoint, path), endpoint));
  }

  /** The same for a request on which a node may wait: a slow or hanging one does not hold up the next. `onAsked` may send further requests beside it. */
  askHedged<T>(
    path: string,
    check: (answer: Answer, endpoint: string) => Promise<T>,
    onAsked?: (endpoint: string) => void,
  ): Promise<T> {
    const answers = new Map<string, Promise<Answer>>();
    const read = async (endpoint: string): Promise<T> =>
      check(await (answers.get(endpoint) as Promise<Answer>), endpoint);
    return this.failover.run(() => this.#firstValid(read, this.#hedge(path, answers, onAsked)));
  }

  /** Puts its requests into `answers`, and yields each endpoint when its request has ended. */
  async *#hedge(
    path: string,
    answers: Map<string, Promise<Answer>>,
    onAsked?: (endpoint: string) => void,
  ): AsyncGenerator<string> {
    const unasked = [...this.#endpoints];
    const pending = new Map<string, Promise<string>>();
    let isAnyReachable = false;
    const send = async (endpoint: string): Promise<string> => {
      const answer = this.get(endpoint, path);
      answers.set(endpoint, answer);
      onAsked?.(endpoint);
      if (!isChainError(await answer.catch((error: unknown) => error), 'CLIENT_UNREACHABLE')) isAnyReachable = true;
      return endpoint;
    };
    try {
      while (unasked.length + pending.size > 0) {
        const next = unasked.shift();
        if (next !== undefined) pending.set(next, send(next));
        const ended = await firstWithin(unasked.length > 0 ? hedgeMs : stragglerMs, pending.values());
        if (ended !== undefined) {
          pending.delete(ended);
          yield ended;
        } else if (unasked.length === 0 && isAnyReachable) return;
      }
    } finally {
      for (const endpoint of pending.keys()) this.#askLast(endpoint);
    }
  }

  /** Tries one node after the other until `read` succeeds. */
  firstValid<T>(read: (endpoint: string) => Promise<T>): Promise<T> {
    return this.failover.run(() => this.#firstValid(read, this.#endpoints));
  }

  async #firstValid<T>(
    read: (endpoint: string) => Promise<T>,
    endpoints: Iterable<string> | AsyncIterable<string>,
  ): Promise<T> {
    const failures: ChainError[] = [];
    for await (const endpoint of endpoints) {
      try {
        const value = await this.#unlessOvertaken(() => read(endpoint));
        this.#prefer(endpoint);
        return value;
      } catch (error) {
        if (!isChainError(error)) throw error;
        if (isLie(error)) this.blame(endpoint, error);
        failures.push(error);
      }
    }
    throw this.#verdict(failures);
  }

  /** Of two requests at the same time, the later answer can be verified first. The node of the other one is not behind, and is asked again. */
  async #unlessOvertaken<T>(read: () => Promise<T>): Promise<T> {
    const known = this.newestHeight;
    try {
      return await read();
    } catch (error) {
      if (isChainError(error, 'CLIENT_BEHIND') && this.newestHeight > known) return this.#unlessOvertaken(read);
      throw error;
    }
  }

  /** The error if no node gave a valid answer. An invalid answer is reported before a refusal, and a refusal before silence. */
  #verdict(failures: readonly ChainError[]): ChainError {
    const lie = failures.find(isLie);
    const endpoints = this.#all.join(', ');
    if (lie !== undefined) {
      return new ChainError(
        'CLIENT_NO_VERIFIED_ANSWER',
        { endpoints, reason: `${lie.message} [${lie.code}]` },
        { cause: lie },
      );
    }
    const coded = failures.find((error) => error.code !== 'CLIENT_UNREACHABLE');
    return coded ?? this.#unreachable(failures);
  }

  #unreachable(failures: readonly ChainError[]): ChainError {
    const reasons = failures.map((error) =>
      isChainError(error, 'CLIENT_UNREACHABLE') ? error.payload.reason : error.message,
    );
    const reason = [...new Set(reasons)].join('; ') || 'no endpoint is configured';
    return new ChainError('CLIENT_UNREACHABLE', { endpoints: this.#all.join(', '), reason });
  }

  /** Its answer is not valid. */
  blame(endpoint: string, error: ChainError): void {
    if (!this.#liars.some((liar) => liar.endpoint === endpoint))
      this.#liars.push({ endpoint, code: error.code, message: error.message });
  }

  async get(endpoint: string, path: string): Promise<Answer> {
    const answer = await this.#transport.get(endpoint, path).catch((error: unknown) => {
      // A node that hangs costs the whole timeout, so it is asked last from now on.
      if (isChainError(error, 'CLIENT_UNREACHABLE')) this.#askLast(endpoint);
      throw error;
    });
    return accepted(answer);
  }

  /**
   * Posts to one node after the other until one takes it. It is harmless to give the same envelope to several nodes:
   * its natural key has one result. If no node answers, one that got the envelope may still have recorded it.
   */
  async post(path: string, body: Uint8Array, tx: Hash): Promise<Answer> {
    let unknown: ChainError | undefined;
    try {
      return await this.failover.run(() =>
        this.#post(path, body, tx).catch((error: unknown) => {
          if (isChainError(error, 'CLIENT_OUTCOME_UNKNOWN')) unknown = error;
          throw error;
        }),
      );
    } catch (error) {
      // Whatever a later replica says, the one that fell silent may have recorded it.
      throw unknown ?? error;
    }
  }

  async #post(path: string, body: Uint8Array, tx: Hash): Promise<Answer> {
    const failures: ChainError[] = [];
    for (const endpoint of this.#endpoints) {
      try {
        const answer = accepted(await this.#transport.post(endpoint, path, body));
        this.#prefer(endpoint);
        if (answer.status === 202) throw new ChainError('CLIENT_OUTCOME_UNKNOWN', { tx });
        return answer;
      } catch (error) {
        if (!isChainError(error)) throw error;
        failures.push(error);
        const isElsewhereBetter =
          error.code === 'CLIENT_UNREACHABLE' ||
          (isChainError(error, 'CLIENT_REFUSED') && retryElsewhere.has(error.payload.code));
        if (!isElsewhereBetter) throw error;
      }
    }
    // Before any refusal: another node may have recorded the transaction.
    if (failures.some((error) => isChainError(error, 'CLIENT_UNREACHABLE') && error.payload.wasSent === true)) {
      throw new ChainError('CLIENT_OUTCOME_UNKNOWN', { tx });
    }
    throw failures.find((error) => error.code === 'CLIENT_REFUSED') ?? this.#unreachable(failures);
  }

  /**
   * Asks these endpoints (default: all) with a request signed for each, one after the other, until an answer passes `check`. If `sign` fails, this
   * throws its error immediately: that is not the fault of a node, and an agent would ask its user again for each one.
   */
  signed<T>(
    path: SignedPath,
    sign: (audience: Hash) => Promise<Uint8Array>,
    check: (body: Uint8Array) => T,
    endpoints: readonly string[] = this.#endpoints,
  ): Promise<T> {
    // Replicas have the same certificate, so the user is not asked to sign again for the next one.
    const envelopes = new Map<Hash, Promise<Uint8Array>>();
    const signOnce = (audience: Hash): Promise<Uint8Array> => {
      const envelope = envelopes.get(audience) ?? sign(audience);
      envelopes.set(audience, envelope);
      return envelope;
    };
    return this.failover.run(() => this.#signed(path, signOnce, check, endpoints));
  }

  async #signed<T>(
    path: SignedPath,
    sign: (audience: Hash) => Promise<Uint8Array>,
    check: (body: Uint8Array) => T,
    endpoints: readonly string[],
  ): Promise<T> {
    const errors: ChainError[] = [];
    const note = (endpoint: string, error: unknown): undefined => {
      if (!isChainError(error)) throw error;
      if (isLie(error)) this.blame(endpoint, error);
      errors.push(error);
    };
    for (const endpoint of endpoints) {
      const audience = await this.#transport.certificate(endpoint).catch((error: unknown) => note(endpoint, error));
      if (audience === undefined) continue;
      const envelope = await sign(audience);
      try {
        return check(accepted(await this.#transport.post(endpoint, path, envelope)).body);
      } catch (error) {
        note(endpoint, error);
      }
    }
    throw this.#verdict(errors);
  }

  #askLast(endpoint: string): void {
    this.#endpoints = [...this.#endpoints.filter((other) => other !== endpoint), endpoint];
  }

  #prefer(endpoint: string): void {
    this.#endpoints = [endpoint, ...this.#endpoints.filter((other) => other !== endpoint)];
  }
}

/** Undefined if none resolves in time. */
function firstWithin<T>(limitMs: number, promises: Iterable<Promise<T>>): Promise<T | undefined> {
  const timeout = Promise.withResolvers<undefined>();
  const timer = setTimeout(() => timeout.resolve(undefined), limitMs);
  return Promise.race([...promises, timeout.promise]).finally(() => clearTimeout(timer));
}
