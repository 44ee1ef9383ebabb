import { fromBase64, parseJson, utf8Decode } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { orUndefined } from '../errors/or-undefined.ts';
import { isLive } from '../governance/transitions.ts';
import { decodeArchived, verifyArchived, type Archived } from '../ledger/archive.ts';
import { chunksOf } from '../math/chunks.ts';
import { decodeDetails, hashOfDetails } from '../modules/proposals/details.ts';
import { parseDocument } from '../execution/documents.ts';
import { proposalKey } from '../modules/proposals/state-keys.ts';
import {
  originOf,
  parseCheckpointText,
  parseNote,
  transactionHash,
  verifyCheckpoint,
  type CertifiedHead,
  type LoadedGenesis,
} from '../ledger/index.ts';
import type { Hash } from '../types/brand.ts';
import type { JsonObject } from '../types/json.ts';
import type { Proposal, ProposalDetails, ProposalQuery } from '../modules/proposals/types.ts';
import type { TxResult } from '../types/transaction.ts';
import { isLie, isRefusal, jsonOf, listOf, malformed, objectOf, recordOf, verifiedLeaf } from './answer.ts';
import { EndpointPool, type Liar, type SignedPath } from './endpoint-pool.ts';
import { ApprovalExporter } from './approvals/exporter.ts';
import type { BundleFiles } from './bundle.ts';
import { gatherBundle, gatherCheckpoint, type Checkpointed, type Exported } from './evidence.ts';
import { Heads, type HeadsOptions } from './heads.ts';
import { LogReader } from './log-reader.ts';
import { StateAhead } from './state/state-ahead.ts';
import { keysPerRequest, StateCache } from './state/state-cache.ts';
import { statePath, stateValues, type StateValues } from './state-values.ts';
import type { Answer, Transport } from './transport.ts';
import type { ProvenValidatorSet } from './validator-history.ts';

const { sha256, verifyEd25519 } = nativeBackend;
const headCrypto = { sha256, verifyEd25519 };
/** A node serves only a few large answers at a time. */
const batchesAtOnce = 3;

export interface Freshness {
  /** The oldest of the timestamps of a quorum; null without a quorum of cosignatures. */
  readonly timeMs: number | null;
  readonly isFresh: boolean;
  readonly reason: string;
  /** No node is reachable, or the chain has no block: there is no state to confirm. */
  readonly hasNoState?: boolean;
}

export interface NodeAnswer {
  readonly endpoint: string;
  readonly status: JsonObject | null;
  readonly error: string;
  /** The error without the endpoint, if that cannot be reached. */
  readonly reason?: string | undefined;
}

/** An earlier state, proven against the leaf of its block. */
export interface ArchivedState {
  /** With its proofs. */
  readonly archived: Archived;
  readonly proposal: number;
  readonly height: number;
  readonly timeMs: number;
  readonly values: ReadonlyMap<string, Uint8Array | undefined>;
}

export interface ReaderOptions extends HeadsOptions {
  /** In the order of preference. */
  readonly endpoints: readonly string[];
  readonly transport: Transport;
  readonly maxAgeMs: number;
  /** Whether the chain had replicas when it was last read. The first verified head corrects this. */
  readonly hasReplicas?: boolean;
}

/**
 * Reads a chain of which only the genesis hash is trusted. Each answer is verified against a head that a quorum of the
 * validators certified. If an answer is invalid, the reader marks the node as a liar and asks the next one. It never
 * accepts an older or another state than it has seen before.
 */
export class ChainReader extends LogReader {
  readonly #options: ReaderOptions;
  #once: { readonly firstKeys: readonly string[]; readonly waits: () => number } | undefined;
  #cached: { readonly cache: StateCache; readonly waits: number } | undefined;

  constructor(options: ReaderOptions) {
    const pool = new EndpointPool(options.endpoints, options.transport);
    pool.failover.hasReplicas = options.hasReplicas ?? false;
    super(pool, new Heads(options, pool));
    this.#options = options;
  }

  get liars(): readonly Liar[] {
    return this.pool.liars;
  }

  /**
   * The time that the chain would give to a request now. The newest verified block may be much older, because an idle chain makes none. It only counts
   * if this machine's clock is behind it.
   */
  requestTimeMs(): number {
    return Math.max(this.#options.nowMs(), this.#options.lastSeen.get()?.timeMs ?? 0);
  }

  get endpoints(): readonly string[] {
    return this.pool.all;
  }

  useEndpoints(endpoints: readonly string[]): void {
    this.pool.use(endpoints);
  }

  /** See `Heads`. Unlike `validatorSets`, it makes no request. */
  get provenSets(): readonly ProvenValidatorSet[] {
    return this.heads.provenSets;
  }

  /** See `Heads`. Unlike `head`, it makes no request. */
  get verifiedHead(): CertifiedHead | undefined {
    return this.heads.verifiedHead;
  }

  /** SHA-256 of the TLS certificate that this node uses now. */
  certificate(endpoint: string): Promise<Hash> {
    return this.#options.transport.certificate(endpoint);
  }

  genesis(): Promise<LoadedGenesis> {
    return this.heads.genesis();
  }

  /**
   * From here on, a key of the state is read only once. It is read again after `freshness`, after `submit`, and when `waits` has grown: the caller
   * counts there how often it has waited for anything. `firstKeys` are requested together with each read barrier.
   */
  readOnce(firstKeys: readonly string[], waits: () => number): void {
    this.#once = { firstKeys: [...new Set(firstKeys)].slice(0, keysPerRequest), waits };
  }

  /** Requests the first keys of `readOnce`, unless it still has them. */
  async readFirstKeys(): Promise<void> {
    if (this.#once !== undefined) await this.state(this.#once.firstKeys);
  }

  get readsOnce(): boolean {
    return this.#once !== undefined;
  }

  /** Undefined without `readOnce`. */
  get #cache(): StateCache | undefined {
    const waits = this.#once?.waits();
    if (waits !== undefined && waits !== this.#cached?.waits)
      this.#cached = { cache: new StateCache((keys) => this.#batch(keys)), waits };
    return this.#cached?.cache;
  }

  /** The newest certified head of a node that extends the last one seen; undefined if the chain has no block yet. */
  async head(): Promise<CertifiedHead | undefined> {
    const known = this.#cache?.headAt(this.pool.newestHeight);
    if (known !== undefined) return known;
    try {
      return await this.pool.ask('/v1/head', async (answer, endpoint) => this.heads.verified(jsonOf(answer), endpoint));
    } catch (error) {
      if (isRefusal(error, 'API_EMPTY_CHAIN') && this.#options.lastSeen.get() === null) return undefined;
      throw error;
    }
  }

  /** Values of state keys, undefined if proven absent. They are read in batches of a hundred, each at one height; `head` is the newest of them. */
  async state(keys: readonly string[]): Promise<StateValues> {
    const parts = keys.length === 0 ? [[]] : chunksOf(keys, keysPerRequest);
    const found: StateValues[] = [];
    for (const some of chunksOf(parts, batchesAtOnce))
      found.push(...(await Promise.all(some.map((part) => this.#cache?.read(part) ?? this.#batch(part)))));
    const heads = found.map(({ head }) => head).toSorted((a, b) => b.header.height - a.header.height);
    return { head: heads[0] as CertifiedHead, values: new Map(found.flatMap(({ values }) => [...values])) };
  }

  #batch(keys: readonly string[]): Promise<StateValues> {
    return this.pool.ask(statePath(keys), (answer, endpoint) => stateValues(this.heads, keys, answer, endpoint));
  }

  /**
   * The read barrier. A node answers when it has everything that was acknowledged before the call, with q cosignatures of its tree, which must be
   * younger than `maxAgeMs`. The verified head contains that tree, so later reads are at least as new, or refused. If a node shows only an old
   * confirmation, this asks the next one: a single node must not be able to hide what came since.
   */
  async freshness(): Promise<Freshness> {
    const { genesis, hash } = await this.genesis();
    const notFresh: (Freshness & { readonly timeMs: number })[] = [];
    const ahead = new StateAhead(this.pool, this.heads, this.#once?.firstKeys ?? []);
    this.#cached = undefined;
    try {
      const check = async (answer: Answer, endpoint: string): Promise<Freshness> => {
        const note = utf8Decode(answer.body);
        const state = await ahead.from(endpoint, checkpointOf(note).size);
        const head =
          state?.head ?? (await this.heads.verified(jsonOf(await this.pool.get(endpoint, '/v1/head')), endpoint));
        // Of the set to which the log belongs. The tree size in the note is checked with the note.
        const history = await this.heads.history();
        const { validators } = history.forSize(checkpointOf(note).size);
        const { checkpoint, times } = verifyCheckpoint(note, originOf(genesis.chainName, hash), validators, headCrypto);
        await this.heads.requireContinued(endpoint, checkpoint, head);
        const timeMs = Math.min(...times.map(({ timeSeconds }) => timeSeconds)) * 1_000;
        // With a clock that is behind, an old tree would look new.
        const ageMs = this.#options.nowMs() - timeMs;
        if (Math.abs(ageMs) <= this.#options.maxAgeMs) {
          this.#beginWith(state);
          return { timeMs, isFresh: true, reason: '' };
        }
        const problem = ageMs > 0 ? 'are too old' : "are from the future: check this machine's clock";
        notFresh.push({ timeMs, isFresh: false, reason: `the nodes' signatures on the log ${problem}` });
        // No lie, but no answer either.
        throw new ChainError('CLIENT_BEHIND', { height: head.header.height, seen: head.header.height });
      };
      return await this.pool.askHedged('/v1/checkpoint?fresh=1', check, (endpoint) => ahead.ask(endpoint));
    } catch (error) {
      if (!isChainError(error)) throw error;
      const [newest] = notFresh.toSorted((a, b) => b.timeMs - a.timeMs);
      const hasNoState =
        error.code === 'CLIENT_UNREACHABLE' ||
        isRefusal(error, 'API_EMPTY_CHAIN') ||
        isRefusal(error, 'API_CREDENTIAL');
      return newest ?? { timeMs: null, isFresh: false, reason: error.message, hasNoState };
    }
  }

  /** Forgets all other values. */
  #beginWith(state: StateValues | undefined): void {
    this.#cached = undefined;
    if (state !== undefined) this.#cache?.add(state);
  }

  /** Whether the log of this head begins with that tree. One valid proof shows it, so a lying node cannot deny it. */
  async continues(tree: { readonly size: number; readonly root: Hash }, head: CertifiedHead): Promise<boolean> {
    if (tree.size === 0 || tree.size > head.state.logSize) return tree.size === 0;
    const failures: unknown[] = [];
    for (const endpoint of this.endpoints) {
      try {
        await this.pool.failover.run(() => this.heads.requireContinued(endpoint, tree, head));
        return true;
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.some((error) => isChainError(error, 'LEDGER_CONSISTENCY'))) return false;
    throw failures[0];
  }

  /** The status that each node reports, without proof. */
  statuses(endpoints = this.endpoints): Promise<readonly NodeAnswer[]> {
    return Promise.all(
      endpoints.map(async (endpoint) => {
        try {
          const answer = await this.pool.failover.run(() => this.pool.get(endpoint, '/v1/status'));
          return { endpoint, status: objectOf(answer, '/v1/status'), error: '' };
        } catch (error) {
          const reason = isChainError(error, 'CLIENT_UNREACHABLE') ? error.payload.reason : undefined;
          return { endpoint, status: null, error: (error as Error).message, reason };
        }
      }),
    );
  }

  /** What the replica behind this endpoint reports about all replicas, without proof. */
  async replicaStatuses(endpoint: string): Promise<readonly JsonObject[]> {
    const path = '/v1/replicas';
    return listOf(objectOf(await this.pool.failover.run(() => this.pool.get(endpoint, path)), path), 'items', path);
  }

  /**
   * Submits an envelope, and verifies that the record is at the index that the node returns. Throws CLIENT_REFUSED, or CLIENT_OUTCOME_UNKNOWN if a
   * node got the envelope and did not answer. After `readOnce`, it requests `nextKeys` together with the record.
   */
  async submit(
    envelope: Uint8Array,
    nextKeys: readonly string[] = [],
  ): Promise<{ index: number; height: number; result: TxResult }> {
    const tx = transactionHash(envelope, sha256);
    const answer = await this.pool.post('/v1/transactions', envelope, tx).finally(() => this.#beginWith(undefined));
    const { leaf: index } = objectOf(answer, '/v1/transactions');
    if (typeof index !== 'number') throw malformed('/v1/transactions', 'the record index is missing');
    const ahead = new StateAhead(this.pool, this.heads, this.#once === undefined ? [] : nextKeys);
    const [endpoint = ''] = this.pool.endpoints;
    ahead.ask(endpoint);
    const [leaf] = await this.leaves([index]);
    const isRecorded = leaf?.decoded.kind === 'transaction' && transactionHash(leaf.decoded.tx, sha256) === tx;
    if (!isRecorded) throw new ChainError('CLIENT_RESULT_MISMATCH', { tx, leaf: index });
    // The transaction counts already, so a failed read is no error.
    const isAnswering = this.pool.endpoints[0] === endpoint;
    this.#beginWith(isAnswering ? await ahead.from(endpoint, index + 1).catch(orUndefined) : undefined);
    const { height, result } = recordOf(leaf).leaf;
    return { index, height, result };
  }

  /** The body of a proposal, checked against its hash; undefined if no answering node has it. */
  async details(hash: Hash): Promise<ProposalDetails | undefined> {
    const path = `/v1/details?hash=${hash}`;
    // Not every node has every body, so the next one is asked.
    for (const endpoint of this.pool.endpoints) {
      const ask = () => this.pool.get(endpoint, path);
      const answer = await this.pool.failover.run(ask).catch((error: unknown) => {
        if (!isChainError(error)) throw error;
        return undefined;
      });
      if (answer === undefined) continue;
      if (hashOfDetails(answer.body, sha256) === hash) return decodeDetails(answer.body);
      this.pool.blame(endpoint, malformed(path, 'the data does not match its hash'));
    }
    return undefined;
  }

  /** Proposals that are no longer in the state, with their last content: values by state key, with height and time (milliseconds) of that state. */
  async archived(ids: readonly number[]): Promise<readonly ArchivedState[]> {
    const found = new Map<number, ArchivedState>();
    for (const endpoint of this.pool.endpoints) {
      const asked = ids.filter((id) => !found.has(id));
      if (asked.length === 0) break;
      try {
        for (const state of await this.pool.failover.run(() => this.#archivedAt(endpoint, asked)))
          found.set(state.proposal, state);
      } catch (error) {
        if (!isChainError(error)) throw error;
        if (isLie(error)) this.pool.blame(endpoint, error);
      }
    }
    return ids.flatMap((id) => found.get(id) ?? []);
  }

  /** The ids that a node names for a list, without proof: it can leave some out. */
  searchProposals({ states, author, before, limit }: ProposalQuery): Promise<readonly number[]> {
    const query = new URLSearchParams({ before: String(before), limit: String(limit), ...(author && { author }) });
    for (const state of states) query.append('state', state);
    const path = `/v1/proposals?${query.toString()}`;
    return this.pool.ask(path, async (answer) => {
      const { ids } = objectOf(answer, path);
      const isId = (id: unknown): id is number => Number.isSafeInteger(id) && (id as number) > 0;
      if (!Array.isArray(ids) || ids.length > limit || !ids.every(isId)) throw malformed(path, 'the ids are missing');
      return ids;
    });
  }

  async #archivedAt(endpoint: string, ids: readonly number[]): Promise<readonly ArchivedState[]> {
    const path = `/v1/archive?proposals=${ids.join(',')}`;
    const json = objectOf(await this.pool.get(endpoint, path), path);
    const head = await this.heads.verified(json['head'] ?? null, endpoint);
    return listOf(json, 'items', path).map((item) => {
      const { archived: text } = item;
      if (typeof text !== 'string') throw malformed(path, 'an item is missing');
      const archived = decodeArchived(parseJson(fromBase64(text)));
      const leaf = verifiedLeaf(head, (item['leaf'] ?? {}) as JsonObject);
      const values = verifyArchived(archived, leaf.decoded, sha256);
      const proposal = ids.find((id) => values.get(proposalKey(id)) !== undefined);
      if (leaf.index !== archived.leaf || leaf.decoded.kind !== 'block' || proposal === undefined)
        throw malformed(path, 'the answer does not match the request');
      // Only ended proposals leave the state. The states before the end are proven too, but none of them is the last one.
      if (isLive(parseDocument<Proposal>(values.get(proposalKey(proposal)) as Uint8Array)))
        throw malformed(path, `proposal ${proposal} had not ended yet in this state`);
      const { height, timeMs } = leaf.decoded.leaf.block;
      return { proposal, height, timeMs, values, archived: archived as Archived };
    });
  }

  /** The files of a bundle, which anybody can verify offline; see `bundle.ts`. */
  bundle(keys: readonly string[], record?: Exported): Promise<BundleFiles> {
    return gatherBundle(this.pool, this.heads, keys, record);
  }

  approvals(): ApprovalExporter {
    return new ApprovalExporter(this, this.pool, this.heads);
  }

  /** The newest log that a quorum has signed. It contains everything that this reader has seen. */
  async signedLog(): Promise<Checkpointed> {
    return gatherCheckpoint(this.pool, this.heads, (await this.head())?.state.logSize ?? 0);
  }

  /** The validator sets up to the newest head seen. */
  async validatorSets(): Promise<readonly ProvenValidatorSet[]> {
    await this.head();
    return this.heads.validatorSets();
  }

  /** See `EndpointPool`. */
  signed<T>(
    path: SignedPath,
    sign: (audience: Hash) => Promise<Uint8Array>,
    check: (body: Uint8Array) => T,
    endpoints?: readonly string[],
  ): Promise<T> {
    return this.pool.signed(path, sign, check, endpoints);
  }

  close(): void {
    this.pool.close();
  }
}

function checkpointOf(note: string): { readonly size: number } {
  return parseCheckpointText(parseNote(note).text);
}
