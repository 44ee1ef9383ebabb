import { fromHex, toHex } from '../codec/index.ts';
import { verifyBody } from '../change/index.ts';
import type { BodyInfo, NodeDatabase } from '../db/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import {
  reviewedRequests,
  decodeDetails,
  detailsOf,
  encodeDetails,
  ungovernedRequests,
} from '../modules/proposals/details.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { PeerNetwork } from '../ports/network.ts';
import type { Hash, LeafIndex, OrgId, ValidatorId } from '../types/brand.ts';
import type { ChangeAttestation } from '../types/change.ts';
import type { Proposal, ProposalDetails } from '../modules/proposals/types.ts';
import type { BodyCopies } from './copies/body-copies.ts';
import { PassingBodies } from './passing-bodies.ts';

/** Enough for a proposal's body of up to 15 MiB; a peer without the body answers immediately. */
export const BODY_TIMEOUT_MS = 10_000;
/** Time until the next attempt for an incomplete proposal. */
const retryMs = 1_000;
/** Bodies of one proposal that are fetched at the same time. Each costs a request to a peer and a synced write, and many share one sync. */
const fetchedAtOnceMax = 16;
/** A draft that is never proposed is deleted after this time. */
export const DRAFT_LIFE_MS = 3_600_000;
/** Used instead of an organisation: everybody may read the body. Bodies of proposals contain only metadata, like the chain itself. */
export const ANYBODY = '*';
/** Used beside the organisations: a node that serves this cluster later may fetch the body too. */
export const nodesOfCluster = (cluster: string): string => `cluster/${cluster}`;

const reportOf = ({ id, details }: Proposal): string => `${id}/${details}`;

/** A body that a proposal names, with the organisations and people who may read it because of that. */
export interface ProposedBody {
  readonly bytes: Uint8Array;
  readonly readers: readonly string[];
}

interface Deps {
  readonly store: Pick<NodeDatabase, 'bodyInfo' | 'getBody' | 'putBody' | 'deleteBody' | 'expiredBodies'>;
  readonly network: PeerNetwork;
  readonly sha256: Sha256;
  readonly org: OrgId;
  readonly proposal: (id: number) => Proposal | undefined;
  readonly live: () => readonly Proposal[];
  /** Throws GOVERNANCE_DETAILS if the details differ from the proposal on the chain. */
  readonly checkDetails: (proposal: Proposal, details: ProposalDetails) => void;
  /** The body of a proposal that refusals made, if the state has it. */
  readonly gathered: (proposal: number) => ProposalDetails | undefined;
  /** The refused change, for a proposal that was opened automatically. */
  readonly refusedAt: (leaf: LeafIndex) => ChangeAttestation | undefined;
  /** Each cluster, with the organisations that serve it today. */
  readonly clusters: () => readonly { readonly name: string; readonly orgs: ReadonlySet<string> }[];
  readonly isErased: (hash: Hash) => boolean;
  /** Anybody can name any hash in a proposal, so that alone gives nobody the body. */
  readonly readers: {
    passesOn(proposal: Proposal, hash: Hash): boolean;
    proposed(proposal: Proposal, hash: Hash): Promise<ProposedBody | undefined>;
  };
  /** How long a body is kept after it was last needed. */
  readonly retentionMs: () => number;
  readonly nowMs: () => number;
  /** The time of the last block. */
  readonly chainTimeMs: () => number;
  /** Signs and submits that this node has the bodies. Resolves when this is in the log, or its outcome is unknown. */
  readonly publish: (proposal: number, details: Hash) => Promise<void>;
  readonly warn: (message: string, details: object) => void;
  /** Protects a draft from the deletion of an earlier proposal of the same change. */
  readonly onDraft?: (hash: Hash, lifeMs: number) => void;
  readonly onStored?: (hash: Hash) => void;
  /** The other replicas of this company, if it can have any. */
  readonly copies?: Pick<BodyCopies, 'stored' | 'share' | 'fetch'>;
}

/**
 * Stores bodies off the chain, under the hash of their bytes. When a proposal opens, each elector's node fetches its
 * body and those of its changes from other nodes and compares them with the chain. Only then it signs that it holds
 * them, and voting starts when enough nodes have signed. Bodies expire by policy, but never while a proposal that names
 * them is open. A body that was erased by vote is never accepted again.
 */
export class Bodies {
  readonly #deps: Deps;
  /** Proposals that wait for this node, with the number of attempts to fetch their bodies. */
  readonly #wanted = new Map<number, number>();
  /** Hashes of the changes' bodies that a proposal's body lists, by its hash; for open proposals. */
  readonly #named = new Map<Hash, ReadonlySet<Hash>>();
  /** Bodies of the changes of a wanted proposal that are here and were compared with the chain. */
  readonly #checked = new Map<number, Set<Hash>>();
  /** In this round, and not changed since. */
  readonly #tried = new Set<number>();
  /** The reports of this node that are on their way to the log, by proposal and its body. */
  readonly #reporting = new Set<string>();
  readonly #passing = new PassingBodies();
  #working = false;
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Proposals that a block changed, or that are open at the start. */
  consider(proposals: Iterable<number>): void {
    for (const id of proposals) {
      const proposal = this.#deps.proposal(id);
      if (proposal?.state !== 'OPEN') this.#checked.delete(id);
      this.#tried.delete(id);
      if (!this.#wanted.has(id) && this.#isWanted(proposal)) this.#wanted.set(id, 0);
    }
    void this.#work();
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }

  /**
   * Keeps a body for these organisations and for all that could read it before. Also keeps the hidden values for its voters, if given or known. Never
   * accepts an erased body.
   */
  async keep(
    hash: Hash,
    bytes: Uint8Array,
    orgs: readonly string[],
    lifeMs = this.#deps.retentionMs(),
    sealed?: string,
  ): Promise<void> {
    const { store, isErased, nowMs, chainTimeMs } = this.#deps;
    if (isErased(hash)) return;
    const before = store.bodyInfo(hash);
    const known = before?.orgs ?? [];
    // By a clock that is far behind, the body would expire as soon as that clock is corrected.
    const expiresMs = Math.max(nowMs(), chainTimeMs()) + lifeMs;
    const isLonger = before !== undefined && (before.expiresMs === null || before.expiresMs >= expiresMs);
    const hidden = before?.sealed ?? sealed;
    await this.#put(hash, bytes, {
      orgs: [...new Set([...known, ...orgs])],
      expiresMs: isLonger ? before.expiresMs : expiresMs,
      ...(hidden === undefined ? {} : { sealed: hidden }),
    });
  }

  /** Keeps what a client is about to propose. Its next request may reach another replica, and this one may be gone by then. */
  async keepDraft(hash: Hash, bytes: Uint8Array, orgs: readonly string[]): Promise<void> {
    this.#deps.onDraft?.(hash, DRAFT_LIFE_MS);
    await Promise.all([this.keep(hash, bytes, orgs, DRAFT_LIFE_MS), this.#deps.copies?.share()]);
  }

  /** Lets the nodes of these organisations find a body for a few seconds, without storing it. */
  keepInMemory(hash: Hash, bytes: Uint8Array, orgs: readonly string[]): void {
    this.#passing.add(hash, { bytes, orgs });
  }

  /** Call this before you ask who may read a body: that is stored with the body, which may not have come from another replica yet. */
  async copyFromReplicas(hash: Hash): Promise<void> {
    await this.#deps.copies?.fetch(hash);
  }

  /** The encrypted hidden values of a body, as given to `keep` or `seal`. */
  sealed(hash: Hash): string | undefined {
    return this.#deps.isErased(hash) ? undefined : this.#deps.store.bodyInfo(hash)?.sealed;
  }

  /** Adds the hidden values to a stored body. */
  async seal(hash: Hash, sealed: string): Promise<void> {
    const { store } = this.#deps;
    const [bytes, info] = [store.getBody(hash), store.bodyInfo(hash)];
    if (bytes !== undefined && info !== undefined) await this.#put(hash, bytes, { ...info, sealed });
  }

  #put(hash: Hash, bytes: Uint8Array, info: BodyInfo): Promise<void> {
    this.#deps.copies?.stored(hash);
    this.#deps.onStored?.(hash);
    return this.#deps.store.putBody(hash, bytes, info);
  }

  /** Deletes at most `max` expired bodies, with one sync, and returns their number. A body that an open proposal names gets a new retention time instead. */
  async dropExpired(max: number): Promise<number> {
    const { store, nowMs, retentionMs, live } = this.#deps;
    const proposals = live();
    const dropped = store.expiredBodies(nowMs(), max).map((hash) => {
      const isNeeded = proposals.some((proposal) => proposal.details === hash || this.#names(proposal, hash));
      const bytes = isNeeded && !this.#deps.isErased(hash) ? store.getBody(hash) : undefined;
      return bytes === undefined ? store.deleteBody(hash) : this.keep(hash, bytes, [], retentionMs());
    });
    return (await Promise.all(dropped)).length;
  }

  /** Whether the node of an organisation may have a body: the database names it, or it votes on the body. */
  mayRead(org: string, hash: Hash): boolean {
    const { store, readers, isErased } = this.#deps;
    if (isErased(hash)) return false;
    const orgs = store.bodyInfo(hash)?.orgs ?? [];
    if (orgs.includes(org) || orgs.includes(ANYBODY)) return true;
    return this.proposalsNaming(hash).some(
      (proposal) => proposal.electors.some((elector) => elector === org) && readers.passesOn(proposal, hash),
    );
  }

  /** The proposals that can still change, and list a change with this body. */
  proposalsNaming(hash: Hash): readonly Proposal[] {
    return this.#deps.live().filter((proposal) => this.#names(proposal, hash));
  }

  /** Answers a peer, which belongs to the organisation `from`. Throws BODY_UNKNOWN or BODY_FORBIDDEN. */
  serve(from: OrgId, request: Uint8Array): Uint8Array {
    const hash = toHex(request) as Hash;
    const passing = this.#passing.get(hash);
    if (passing?.orgs.includes(from) === true) return passing.bytes;
    const bytes = this.#deps.isErased(hash) ? undefined : this.#deps.store.getBody(hash);
    if (bytes === undefined) throw new ChainError('BODY_UNKNOWN', { hash });
    if (!this.mayRead(from, hash) && !this.#servesClusterOf(from, hash))
      throw new ChainError('BODY_FORBIDDEN', { hash, org: from });
    return bytes;
  }

  /** A later observer compares objects with earlier changes. A body that names no cluster, as before 0.3, could be of any. */
  #servesClusterOf(org: string, hash: Hash): boolean {
    const clusters = this.#deps.clusters();
    const readers = this.#deps.store.bodyInfo(hash)?.orgs ?? [];
    const named = clusters.filter(({ name }) => readers.includes(nodesOfCluster(name)));
    return clusters.length > 0 && (named.length > 0 ? named : clusters).every(({ orgs }) => orgs.has(org));
  }

  /** The body, from this node or from a peer; asks those in `likely` first. Undefined if no connected peer has it. */
  async find(hash: Hash, likely: readonly ValidatorId[] = []): Promise<Uint8Array | undefined> {
    const { store, network, sha256, isErased } = this.#deps;
    if (isErased(hash)) return undefined;
    const here = store.getBody(hash) ?? this.#passing.get(hash)?.bytes;
    if (here !== undefined) return here;
    const connected = network.connected();
    const isLikely = (peer: ValidatorId): boolean => likely.includes(peer);
    for (const peer of [...connected.filter(isLikely), ...connected.filter((other) => !isLikely(other))]) {
      const bytes = await network.request(peer, 'body', fromHex(hash), BODY_TIMEOUT_MS).catch(() => null);
      if (bytes !== null && toHex(sha256(bytes)) === hash) return bytes;
    }
    return undefined;
  }

  /** The body of a proposal, which everybody may read; undefined for any other body. */
  async details(hash: Hash): Promise<Uint8Array | undefined> {
    const named = this.#deps.live().find((proposal) => proposal.details === hash);
    // Somebody may look at what was asked for a moment ago, before any node has stored it.
    if (named !== undefined) return (await this.find(hash)) ?? this.#detailsOf(named);
    await this.copyFromReplicas(hash);
    return this.#deps.store.bodyInfo(hash)?.orgs.includes(ANYBODY) === true ? this.find(hash) : undefined;
  }

  /** The body of a proposal, without asking a peer. A node that was slower than the vote has never stored it. */
  localDetails(proposal: Proposal): Uint8Array | undefined {
    if (proposal.details === '') return undefined;
    return this.#deps.store.getBody(proposal.details) ?? this.#derivedDetails(proposal);
  }

  #isWanted(proposal: Proposal | undefined): proposal is Proposal {
    return (
      proposal !== undefined &&
      proposal.kind === 'change' &&
      proposal.state === 'OPEN' &&
      proposal.electors.includes(this.#deps.org) &&
      !proposal.bodyHeldBy.includes(this.#deps.org)
    );
  }

  #names({ details }: Proposal, hash: Hash): boolean {
    if (details === '') return false;
    let named = this.#named.get(details);
    if (named === undefined) {
      // A proposer can also name the body of a change as the body of its proposal.
      const { store } = this.#deps;
      const bytes = store.bodyInfo(details)?.orgs.includes(ANYBODY) === true ? store.getBody(details) : undefined;
      if (bytes === undefined) return false;
      const { changes, followUps = [], ungoverned } = decodeDetails(bytes);
      named = new Set([...changes, ...followUps, ...(ungoverned?.changes ?? [])].map((change) => change.bodyHash));
      const goOn = new Set(this.#deps.live().map((proposal) => proposal.details));
      for (const known of this.#named.keys()) if (!goOn.has(known)) this.#named.delete(known);
      this.#named.set(details, named);
    }
    return named.has(hash);
  }

  async #work(): Promise<void> {
    if (this.#working || this.#stopped) return;
    this.#working = true;
    try {
      this.#tried.clear();
      for (let id = this.#next(); id !== undefined && !this.#stopped; id = this.#next()) {
        this.#tried.add(id);
        this.#wanted.set(id, (this.#wanted.get(id) ?? 0) + 1);
        const proposal = this.#deps.proposal(id);
        if (!this.#isWanted(proposal)) this.#wanted.delete(id);
        else if (!this.#reporting.has(reportOf(proposal)) && (await this.#hold(proposal))) await this.#report(proposal);
      }
    } catch (error) {
      this.#deps.warn('could not fetch all the content of a proposal', { reason: (error as Error).message });
    } finally {
      this.#working = false;
    }
    clearTimeout(this.#timer);
    if (this.#wanted.size > 0 && !this.#stopped) this.#timer = setTimeout(() => void this.#work(), retryMs);
  }

  /**
   * Does not wait for the log. The chain drops a report if another replica was quicker, or if the proposal has grown or ended, and that must not
   * hold up the next proposal.
   */
  async #report(proposal: Proposal): Promise<void> {
    const { copies, publish, warn } = this.#deps;
    // The report counts for the company, and ends the fetching on its other replicas.
    await copies?.share();
    this.#reporting.add(reportOf(proposal));
    void publish(proposal.id, proposal.details as Hash)
      .catch((error: Error) => warn('could not report the content of a proposal', { reason: error.message }))
      .finally(() => this.#reporting.delete(reportOf(proposal)));
  }

  /**
   * The proposal with the fewest attempts, and the newest of these. Somebody may propose a hundred bodies that nobody has, and each search takes
   * seconds: later proposals must not wait for that.
   */
  #next(): number | undefined {
    let next: number | undefined;
    let least = Infinity;
    for (const [id, attempts] of this.#wanted) {
      if (this.#tried.has(id) || attempts > least) continue;
      next = id;
      least = attempts;
    }
    return next;
  }

  /** True when the proposal's body and every body that it names are here, checked and durable. */
  async #hold(proposal: Proposal): Promise<boolean> {
    const { sha256, warn, checkDetails, readers } = this.#deps;
    const bytes = await this.#detailsOf(proposal);
    if (bytes === undefined) return false;
    try {
      const details = decodeDetails(bytes);
      checkDetails(proposal, details);
      await this.keep(proposal.details as Hash, bytes, [ANYBODY]);
      // A proposal that grows is held again after each change.
      const known = this.#checked.get(proposal.id) ?? new Set();
      const named = [...reviewedRequests(details, sha256), ...ungovernedRequests(details, sha256)];
      const left = named.filter(({ bodyHash }) => !known.has(bodyHash));
      const worker = async (): Promise<boolean> => {
        for (let change = left.pop(); change !== undefined; change = left.pop()) {
          const body = await readers.proposed(proposal, change.bodyHash);
          if (body === undefined) return false;
          verifyBody(body.bytes, change, sha256);
          // A proposal that only names somebody else's body does not prolong its life.
          if (body.readers.length > 0) await this.keep(change.bodyHash, body.bytes, body.readers);
          this.#checked.set(proposal.id, known.add(change.bodyHash));
        }
        return true;
      };
      const done = await Promise.all(Array.from({ length: fetchedAtOnceMax }, worker));
      return done.every(Boolean);
    } catch (error) {
      warn('the content of a change does not match its hash on the chain', {
        proposal: proposal.id,
        reason: (error as Error).message,
      });
      return false;
    }
  }

  /** For a proposal by a person, the node of the proposer has them first. */
  async #detailsOf(proposal: Proposal): Promise<Uint8Array | undefined> {
    return this.#derivedDetails(proposal) ?? (proposal.details === '' ? undefined : this.find(proposal.details));
  }

  /** For a refused change the details follow from the record. */
  #derivedDetails(proposal: Proposal): Uint8Array | undefined {
    const gathered = this.#deps.gathered(proposal.id);
    if (gathered !== undefined) return encodeDetails(gathered);
    const refused = proposal.origin === 'refusal' ? this.#deps.refusedAt(proposal.openedLeaf) : undefined;
    if (refused === undefined) return undefined;
    for (const binding of ['diff', 'strict', 'result'] as const) {
      const details = detailsOf([{ ...refused, binding }]);
      const bytes = details === undefined ? undefined : encodeDetails(details);
      if (bytes !== undefined && toHex(this.#deps.sha256(bytes)) === proposal.details) return bytes;
    }
    return undefined;
  }
}
