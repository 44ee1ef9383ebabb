import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { isRefusal } from '../client/answer.ts';
import { memoryLastSeen } from '../client/last-seen.ts';
import type { ChainReader } from '../client/reader.ts';
import { nativeBackend, signerFromSeed } from '../crypto/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { registry, type ErrorCode } from '../errors/registry.ts';
import { orgKey } from '../execution/state-keys.ts';
import { pageOf } from '../governance/members/passkeys.ts';
import { signTransaction } from '../ledger/index.ts';
import type { Signer } from '../ports/crypto.ts';
import { readDocument } from '../review/chain/state-documents.ts';
import { loadProposals, proposalIds, type LoadedProposal } from '../review/proposal/proposal.ts';
import type { Organisation } from '../types/chain.ts';
import type { Payload, TxResult } from '../types/transaction.ts';
import { readerOf, type Connection } from './connection.ts';

const WATCH_INTERVAL_MS = 1_000;
/** Longer than a node waits for the block of a transaction. */
const SUBMIT_TIMEOUT_MS = 15_000;

/** The page and its organisation, as the chain has them. */
export interface Registration {
  readonly org: Organisation;
  /** The name of the page's own member. */
  readonly name: string;
  readonly url: string;
}

/** The page's view of the chain. Anonymous requests use only `known`, so they never reach a node. */
export class PageChain {
  readonly connection: Connection;
  readonly signer: Signer;
  readonly lastSeen = memoryLastSeen();
  readonly reader: ChainReader;
  /** Without a quorum, a transaction holds its connection for a long time, and reads must not wait behind it. */
  readonly #submitter: ChainReader;
  readonly #log: Logger;
  #state: 'ready' | 'unregistered' | 'no-node' | undefined;
  #known: Registration | undefined;
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<Registration> | undefined;
  #live: { readonly height: number | undefined; readonly proposals: Promise<readonly LoadedProposal[]> } | undefined;

  constructor(connection: Connection, log: Logger) {
    this.connection = connection;
    this.signer = signerFromSeed(connection.seed);
    this.reader = readerOf(connection, this.lastSeen);
    this.#submitter = readerOf({ ...connection, waitMs: SUBMIT_TIMEOUT_MS }, this.lastSeen);
    this.#log = log;
  }

  get state(): string {
    return this.#state ?? 'no-node';
  }

  /** Empty while the page is not registered. */
  get url(): string {
    return this.#known?.url ?? '';
  }

  /** What a node last proved, which may be old: it can refuse a request, but must not admit one. Throws PAGE_NOT_REGISTERED, PAGE_NO_NODE. */
  known(): Registration {
    if (this.#known !== undefined) return this.#known;
    throw new ChainError(this.#state === 'unregistered' ? 'PAGE_NOT_REGISTERED' : 'PAGE_NO_NODE', {});
  }

  /** Includes everything that the chain had decided before the call. Callers that wait at the same time share one read. Throws as `known`. */
  current(): Promise<Registration> {
    this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      const read = this.#readFresh();
      this.#running = read.catch(() => undefined);
      return read;
    });
    return this.#next;
  }

  /** Without their contents, so they are the same for every member. Each open list asks for them again and again, so they are read once a block. */
  liveProposals(): Promise<readonly LoadedProposal[]> {
    const height = this.lastSeen.get()?.height;
    if (this.#live !== undefined && this.#live.height === height) return this.#live.proposals;
    const proposals = proposalIds(this.reader).then(({ live }) => loadProposals(this.reader, live, false));
    proposals.catch(() => (this.#live = undefined));
    this.#live = { height, proposals };
    return proposals;
  }

  /** Keeps `known` and `state` up to date. Returns CLIENT_DATA_LOSS once the log proves that a restore has given up blocks that the page has seen. */
  async watch(): Promise<ChainError> {
    for (;;) {
      await this.#read().catch(() => undefined);
      const loss = this.#state === 'no-node' && (await this.#recordedLoss());
      if (loss) return loss;
      await sleep(WATCH_INTERVAL_MS);
    }
  }

  /** Returns when the transaction is proven to be done. Throws PAGE_REFUSED, CLIENT_REFUSED, PAGE_OUTCOME_UNKNOWN. */
  async submit(payload: Payload, signer = this.signer): Promise<TxResult> {
    const envelope = signTransaction(payload, signer, nativeBackend.sha256);
    const { result } = await this.#submitter.submit(envelope).catch((cause: unknown) => {
      // After any other failure, the node may have recorded it, and only the proof is missing.
      throw isChainError(cause, 'CLIENT_REFUSED') ? cause : new ChainError('PAGE_OUTCOME_UNKNOWN', {}, { cause });
    });
    if (result.decision === 'DONE') return result;
    const remedy = (registry[result.code as ErrorCode] as { remedy: string } | undefined)?.remedy ?? '';
    throw new ChainError('PAGE_REFUSED', { why: `the chain refused this (${result.code}). ${remedy}` });
  }

  /** With a reader of its own, because the other one may know validators that the restore has lost too. */
  async #recordedLoss(): Promise<ChainError | undefined> {
    const reader = readerOf(this.connection, this.lastSeen);
    const outcome = await readDocument(reader, orgKey(this.connection.org)).catch((error: unknown) => error);
    reader.close();
    return isChainError(outcome, 'CLIENT_DATA_LOSS') ? outcome : undefined;
  }

  async #readFresh(): Promise<Registration> {
    const { isFresh, reason } = await this.reader.freshness();
    const page = await this.#read();
    if (isFresh) return page;
    throw new ChainError('PAGE_NO_NODE', {}, { cause: new Error(reason) });
  }

  async #read(): Promise<Registration> {
    try {
      const org = await readDocument(this.reader, orgKey(this.connection.org));
      const page = org && pageOf(org);
      if (org === undefined || page?.key !== this.signer.publicKey) throw new ChainError('PAGE_NOT_REGISTERED', {});
      this.#known = { org, name: page.name, url: page.url };
      if (this.#state !== 'ready') this.#log.info({ url: page.url }, 'the page is registered, and ready for members');
      this.#state = 'ready';
      return this.#known;
    } catch (error) {
      // A node does not answer to a key that it does not know.
      const isUnknown = isChainError(error, 'PAGE_NOT_REGISTERED') || isRefusal(error, 'API_CREDENTIAL');
      const state = isUnknown ? 'unregistered' : 'no-node';
      const failure = new ChainError(isUnknown ? 'PAGE_NOT_REGISTERED' : 'PAGE_NO_NODE', {});
      const advice = isUnknown ? `. ${failure.remedy}` : '';
      if (state !== this.#state) this.#log.warn({ reason: (error as Error).message }, failure.message + advice);
      this.#state = state;
      if (isUnknown) this.#known = undefined;
      throw failure;
    }
  }
}
