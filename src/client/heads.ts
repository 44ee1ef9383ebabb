import { fromHex } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { hasReplicas } from '../governance/replicas.ts';
import {
  blockIdOf,
  decodeHeadJson,
  decodeMerkleProofJson,
  openGenesis,
  pinnedGenesis,
  verifyConsistency,
  type CertifiedHead,
  type LoadedGenesis,
} from '../ledger/index.ts';
import { LOSSES_KEY } from '../modules/gaps/state-keys.ts';
import type { Hash } from '../types/brand.ts';
import type { Json, JsonObject } from '../types/json.ts';
import { listOf, objectOf } from './answer.ts';
import { decidedByMs, describeLoss, lossOf } from './data-loss.ts';
import type { EndpointPool } from './endpoint-pool.ts';
import type { LastSeen, LastSeenStore } from './last-seen.ts';
import { documentOf, statePath, stateValues } from './state-values.ts';
import { ValidatorHistory, type ProvenValidatorSet } from './validator-history.ts';

const { sha256 } = nativeBackend;
/** Clocks that are right differ by less. */
const AHEAD_MAX_MS = 60_000;
/** A replica has applied the block of another one by then. */
const REPLICA_LAG_MS = 1_000;

export interface HeadsOptions {
  readonly genesisHash: Hash;
  /** Bytes that were stored since the genesis was pinned, to save a request. Their hash is checked like that of a node's answer. */
  readonly genesisBytes?: Uint8Array;
  readonly lastSeen: LastSeenStore;
  readonly nowMs: () => number;
}

/**
 * Leads from the pinned genesis to the head of an answer. It keeps the validator sets, each proven by the previous one, and checks that every new
 * head extends the newest one seen.
 */
export class Heads {
  readonly #options: HeadsOptions;
  readonly #pool: EndpointPool;
  #genesis: LoadedGenesis | undefined;
  #sets: ValidatorHistory | undefined;
  #following: Promise<void> = Promise.resolve();
  /** Most answers to one command contain the same head, and its signatures take longer than the answer. */
  #verified: { readonly text: string; readonly head: CertifiedHead } | undefined;
  /** By endpoint; see `askAhead`. */
  readonly #proofsAhead = new Map<
    string,
    { readonly from: number; readonly answer: Promise<JsonObject | undefined> }
  >();

  constructor(options: HeadsOptions, pool: EndpointPool) {
    this.#options = options;
    this.#pool = pool;
  }

  /** Throws CLIENT_GENESIS. */
  async genesis(): Promise<LoadedGenesis> {
    const { genesisBytes } = this.#options;
    if (genesisBytes !== undefined) this.#genesis ??= this.#pinned(genesisBytes);
    this.#genesis ??= await this.#pool.ask('/v1/genesis', async ({ body }) => this.#pinned(body));
    return this.#genesis;
  }

  /** The genesis was checked when it was pinned, and its hash proves that it is still the same. */
  #pinned(bytes: Uint8Array): LoadedGenesis {
    const { genesisHash } = this.#options;
    const loaded = pinnedGenesis(bytes, genesisHash, sha256) ?? openGenesis(bytes, sha256);
    if (loaded.hash !== this.#options.genesisHash)
      throw new ChainError('CLIENT_GENESIS', { expected: this.#options.genesisHash, found: loaded.hash });
    return loaded;
  }

  async history(): Promise<ValidatorHistory> {
    const genesis = await this.genesis();
    return (this.#sets ??= new ValidatorHistory(genesis));
  }

  /** With the set that decides its height, which the handovers from the genesis on prove. */
  async verify(head: CertifiedHead, endpoint: string): Promise<void> {
    const history = await this.history();
    if (!history.knows(head)) await this.#follow(history, head, endpoint);
    // The handovers may have come from another replica than the head.
    if (!history.knows(head) && this.#pool.failover.hasReplicas) {
      await new Promise((resolve) => setTimeout(resolve, REPLICA_LAG_MS));
      await this.#follow(history, head, endpoint);
    }
    history.verify(head);
  }

  /** One after the other, because the next caller may already know what the first one requests. */
  #follow(history: ValidatorHistory, head: CertifiedHead, endpoint: string): Promise<void> {
    const next = this.#following.then(async () => {
      let known = -1;
      while (!history.knows(head) && history.newest.n > known) {
        known = history.newest.n;
        const path = `/v1/handovers?from=${history.wanted}`;
        const items = listOf(objectOf(await this.#pool.get(endpoint, path), path), 'items', path);
        if (items.length === 0) return;
        history.extend(items);
      }
    });
    this.#following = next.catch(() => undefined);
    return next;
  }

  /** The sets from the genesis up to the newest head that was verified; none before the first head. */
  get provenSets(): readonly ProvenValidatorSet[] {
    return this.#verified === undefined ? [] : (this.#sets?.sets ?? []);
  }

  /** The head of the latest answer; undefined before the first one. */
  get verifiedHead(): CertifiedHead | undefined {
    return this.#verified?.head;
  }

  /** All validator sets that the asked node knows. */
  async validatorSets(): Promise<readonly ProvenValidatorSet[]> {
    const history = await this.history();
    // A later set may be equal to an earlier one, and then a head does not show that there were changes. So always ask for them.
    for (let known = -1; history.newest.n > known;) {
      known = history.newest.n;
      const path = `/v1/handovers?from=${history.wanted}`;
      await this.#pool.ask(path, async (answer) => history.extend(listOf(objectOf(answer, path), 'items', path)));
    }
    return history.sets;
  }

  /** Verifies a head, checks that it extends the newest one seen, and remembers it. */
  async verified(json: Json, endpoint: string): Promise<CertifiedHead> {
    const head = await this.#valid(json, endpoint);
    const { height, timeMs } = head.header;
    const blockId = blockIdOf(head.header, sha256);
    const seen = this.#options.lastSeen.get();
    try {
      if (seen !== null) {
        if (height < seen.height) throw new ChainError('CLIENT_BEHIND', { height, seen: seen.height });
        if (height === seen.height && blockId !== seen.blockId) throw new ChainError('CLIENT_ROLLED_BACK', { height });
        if (height > seen.height)
          await this.requireContinued(endpoint, { size: seen.logSize, root: seen.logRoot }, head);
      }
    } catch (error) {
      const mayBeLost = seen !== null && timeMs > decidedByMs(seen);
      throw (mayBeLost ? await this.#recordedLoss(seen, endpoint) : undefined) ?? error;
    }
    this.#pool.failover.hasReplicas = hasReplicas(this.provenSets.at(-1)?.validators ?? []);
    this.#pool.newestHeight = Math.max(this.#pool.newestHeight, height);
    const { logSize, logRoot } = head.state;
    const nowMs = this.#options.nowMs();
    const early = timeMs > nowMs + AHEAD_MAX_MS && { seenMs: nowMs };
    // Answers that arrive together have the same head, and each write waits for the disk.
    if (height > (this.#options.lastSeen.get()?.height ?? 0))
      this.#options.lastSeen.put({ height, blockId, logSize, logRoot, timeMs, ...early });
    return head;
  }

  /** The better error, if the node proves that a restore gave up the head that was seen. */
  async #recordedLoss(seen: LastSeen, endpoint: string): Promise<ChainError | undefined> {
    const anyHead = { verified: (json: Json) => this.#valid(json, endpoint) };
    const state = await this.#pool
      .get(endpoint, statePath([LOSSES_KEY]))
      .then((answer) => stateValues(anyHead, [LOSSES_KEY], answer, endpoint))
      .catch(() => undefined);
    const loss = state && lossOf(documentOf(state.values, LOSSES_KEY), seen);
    return loss && new ChainError('CLIENT_DATA_LOSS', { seen: seen.height, loss: describeLoss(loss) });
  }

  async #valid(json: Json, endpoint: string): Promise<CertifiedHead> {
    const text = JSON.stringify(json);
    if (this.#verified?.text === text) return this.#verified.head;
    const head = decodeHeadJson(json);
    await this.verify(head, endpoint);
    this.#verified = { text, head };
    return head;
  }

  /** Requests the proof that this node's newest head extends the last one seen, so that it arrives together with that head. */
  askAhead(endpoint: string): void {
    const from = this.#options.lastSeen.get()?.logSize;
    if (from === undefined) return;
    const path = `/v1/consistency?from=${from}`;
    const answer = this.#pool.get(endpoint, path).then((found) => objectOf(found, path));
    this.#proofsAhead.set(endpoint, { from, answer: answer.catch(() => undefined) });
  }

  /** Throws LEDGER_CONSISTENCY unless the log of the head begins with the older tree. */
  async requireContinued(
    endpoint: string,
    older: { readonly size: number; readonly root: Hash },
    head: CertifiedHead,
  ): Promise<void> {
    const { logSize, logRoot } = head.state;
    const { height } = head.header;
    if (older.size > logSize) throw new ChainError('CLIENT_BEHIND', { height, seen: height + 1 });
    if (older.size === logSize && older.root === logRoot) return;
    const path = `/v1/consistency?from=${older.size}&to=${logSize}`;
    const ahead = this.#proofsAhead.get(endpoint);
    const early = ahead?.from === older.size ? await ahead.answer : undefined;
    const { proof } = early?.['to'] === logSize ? early : objectOf(await this.#pool.get(endpoint, path), path);
    verifyConsistency(
      sha256,
      older.size,
      logSize,
      decodeMerkleProofJson(proof ?? null),
      fromHex(older.root),
      fromHex(logRoot),
    );
  }
}
