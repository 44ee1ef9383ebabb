/**
 * Deletes the contents of changes that never reached the cluster: those of a refusal that ended without approval or
 * opened no proposal, and of a withdrawn proposal. Each node follows its own log, so this needs no rule of the chain,
 * and a node that was down or is restored from a backup catches up by itself. Unlike an erasure by vote, a deletion is
 * not final: whoever requests the same change again brings its body back for the new vote.
 *
 * Any proposer can name any hash. So nothing is deleted until the node has read the whole log, and has noted every body
 * that was admitted or approved.
 */
import type { Logger } from 'pino';
import { isChangeBody } from '../../change/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { KEY } from '../../execution/state-keys.ts';
import { losesContents } from '../../governance/transitions.ts';
import type { DetailedChange, Proposal } from '../../modules/proposals/types.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { Hash } from '../../types/brand.ts';
import { payloadOf, recordAt } from '../../views/stored-leaf.ts';
import { DRAFT_LIFE_MS } from '../../replica/bodies.ts';
import { stateDocument } from '../../replica/state-document.ts';
import { archivedProposal, bodiesOfProposal, bodiesOfRecord, type Log } from './named-bodies.ts';

const STEP_INTERVAL_MS = 200;
/** The webhook cannot answer during a step, so each of its parts stops after this time. */
const WORK_MS_MAX = 20;
/** After a restart, at most this many leaves are read again. An idle node thus writes next to nothing. */
const SAVED_EVERY_LEAVES = 200;
/** A deleted body that comes back may belong to a request that another replica is still deciding. */
const RETURNED_WAIT_MS = 10_000;
/** How long after its request the record of a change with an uncertain outcome may still arrive. */
const UNCERTAIN_WAIT_MS = 60_000;
const WARN_INTERVAL_MS = 60_000;

/** A position in the chain. */
interface Seen {
  /** The number of leaves. */
  readonly leaves: number;
  /** The id of the newest proposal. */
  readonly proposal: number;
  /** The proposals that had not ended yet. */
  readonly live: readonly number[];
}

/** A body that is deleted unless something else needs it. */
interface Due {
  /** When it came back, if it was deleted before. */
  readonly returnedMs?: number;
}

/** Keeps a body for somebody who is about to propose it. */
interface Loan {
  readonly untilMs: number;
  /** The id of the newest proposal at that time. A later one is what the loan was for. */
  readonly after: number;
}

interface Deps {
  readonly app: Pick<LedgerReader, 'proposal' | 'liveProposals' | 'stateGet'>;
  readonly store: Log & Pick<NodeDatabase, 'local' | 'bodyInfo' | 'getBody' | 'putBody' | 'deleteBody'>;
  readonly logSize: () => number;
  /** False while the node lacks blocks, any of which might need a body. */
  readonly isCurrent: () => boolean;
  readonly details: (proposal: Proposal) => Uint8Array | undefined;
  readonly sha256: Sha256;
  readonly nowMs: () => number;
  readonly log: Logger;
}

/** There is a row for each admitted change, so its name is short. A collision only keeps a body. */
const neededName = (hash: Hash): string => `n/${hash.slice(0, 16)}`;

export class UnapprovedBodies {
  readonly #deps: Deps;
  readonly #local: NodeDatabase['local'];
  /** What an earlier release left. The contents that it kept stay until their retention ends. */
  readonly #inherited: Seen;
  readonly #due = new Map<Hash, Due>();
  /** How many requests with each body the webhook is deciding. */
  readonly #deciding = new Map<Hash, number>();
  /** The oldest first. */
  readonly #loans = new Map<Hash, Loan>();
  /** The bodies of live proposals, until a record mentions the proposal again. A flood of refusals would otherwise read all of them at each step. */
  readonly #ofLive = new Map<number, readonly Hash[]>();
  #seen: Seen;
  #savedLeaves: number;
  #timer: NodeJS.Timeout | undefined;
  #warnedMs = -Infinity;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#local = deps.store.local.within('gc/');
    for (const name of this.#local.names('due/'))
      this.#due.set(name.slice('due/'.length) as Hash, this.#local.json<Due>(name) as Due);
    this.#inherited = this.#local.json<Seen>('inherited') ?? this.#now();
    this.#seen = this.#local.json<Seen>('seen') ?? { leaves: 0, proposal: 0, live: [] };
    this.#savedLeaves = this.#seen.leaves;
  }

  start(): void {
    this.#local.save('inherited', JSON.stringify(this.#inherited));
    this.#timer = setInterval(() => void this.step().catch((error: unknown) => this.#failed(error)), STEP_INTERVAL_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Keeps a body while the webhook decides about it, because no record names it yet. `decide` must not reject. */
  async whileDeciding<T extends { readonly kind: string }>(hash: Hash, decide: () => Promise<T>): Promise<T> {
    const count = (added: number): void => {
      const requests = (this.#deciding.get(hash) ?? 0) + added;
      if (requests === 0) this.#deciding.delete(hash);
      else this.#deciding.set(hash, requests);
    };
    count(1);
    const outcome = await decide();
    // With a receipt or a ticket, the record follows later, and perhaps only after a restart or a long outage.
    const isAllowed = outcome.kind === 'admitted' || outcome.kind === 'ticket';
    if (isAllowed && this.#deps.store.bodyInfo(hash) !== undefined) this.#markNeeded([hash]);
    if (outcome.kind === 'unknown') setTimeout(count, UNCERTAIN_WAIT_MS, -1).unref();
    else count(-1);
    return outcome;
  }

  /** Call this for a body that somebody is about to propose. The deletion that an earlier proposal causes may still be ahead. */
  lend(hash: Hash, lifeMs: number): void {
    const nowMs = this.#deps.nowMs();
    const untilMs = Math.max(nowMs + lifeMs, this.#loans.get(hash)?.untilMs ?? 0);
    for (const [earlier, loan] of this.#loans) {
      if (loan.untilMs > nowMs) break;
      this.#loans.delete(earlier);
    }
    this.#loans.delete(hash);
    this.#loans.set(hash, { untilMs, after: this.#lastProposal() });
  }

  /** Call this for every body that is stored. A replica that was away still offers the ones that were deleted here. */
  stored(hash: Hash): void {
    const wasDeleted = this.#local.get(`deleted/${hash}`) !== undefined;
    if (wasDeleted && !this.#due.has(hash)) this.#setDue(hash, { returnedMs: this.#deps.nowMs() });
  }

  /** Decides on one state of the chain, without waiting in between. Resolves when its deletions are durable. */
  async step(): Promise<void> {
    const { isCurrent, logSize, store } = this.#deps;
    const isBehind = (): boolean => this.#seen.leaves < logSize() || this.#seen.proposal < this.#lastProposal();
    if ((!isBehind() && this.#due.size === 0) || !isCurrent() || store.readLeaf(logSize() - 1) === undefined) return;
    if (isBehind()) this.#follow();
    if (!isBehind()) await Promise.all(this.#deleteDue());
  }

  #follow(): void {
    const now = this.#now();
    const live = new Set(now.live);
    const endMs = performance.now() + WORK_MS_MAX;
    let { leaves, proposal } = this.#seen;
    const known = [...this.#seen.live];
    for (const id of known) if (!live.has(id)) this.#noteEnd(id);
    while (proposal < now.proposal && performance.now() < endMs) {
      proposal += 1;
      known.push(proposal);
      if (!live.has(proposal)) this.#noteEnd(proposal);
    }
    const leavesEndMs = performance.now() + WORK_MS_MAX;
    for (; leaves < now.leaves && performance.now() < leavesEndMs; leaves += 1) this.#noteRecord(leaves, live);
    this.#seen = { leaves, proposal, live: known.filter((id) => live.has(id)) };
    if (this.#due.size === 0 && leaves < this.#savedLeaves + SAVED_EVERY_LEAVES) return;
    this.#local.save('seen', JSON.stringify(this.#seen), 'soon');
    this.#savedLeaves = leaves;
  }

  #noteRecord(index: number, live: ReadonlySet<number>): void {
    const record = recordAt(this.#deps.store, index);
    // The record of the last witness has the decision.
    if (record === undefined || record.result.decision === 'WAITING') return;
    const { decision, proposal } = record.result;
    if (proposal !== null) this.#ofLive.delete(proposal);
    const payload = decision === 'REFUSED' ? payloadOf(record) : undefined;
    // A ticket has admitted its change before the chain sees it.
    const hadTicket = payload?.kind === 'mutation' && payload.ticket !== undefined;
    if (hadTicket || (decision !== 'REFUSED' && decision !== 'EXPIRED')) this.#markNeeded(bodiesOfRecord(record));
    else if (index >= this.#inherited.leaves && (proposal === null || !live.has(proposal)))
      for (const hash of bodiesOfRecord(record)) this.#setDue(hash, {});
  }

  #noteEnd(id: number): void {
    const { app, store, sha256 } = this.#deps;
    this.#ofLive.delete(id);
    const proposal = app.proposal(id) ?? archivedProposal(store, id, sha256);
    if (proposal?.kind !== 'change') return;
    if (!losesContents(proposal)) return this.#markNeeded(this.#bodiesOf(proposal));
    if (id <= this.#inherited.proposal && !this.#inherited.live.includes(id)) return;
    // A proposed deletion shows only what is in the cluster already, and `propose again` needs it.
    const isDue = ({ operation }: DetailedChange): boolean => operation !== 'DELETE' || proposal.origin === 'refusal';
    for (const hash of this.#bodiesOf(proposal, isDue)) {
      if (id > (this.#loans.get(hash)?.after ?? Infinity)) this.#loans.delete(hash);
      this.#setDue(hash, {});
    }
  }

  #deleteDue(): readonly Promise<unknown>[] {
    const { app, nowMs } = this.#deps;
    const ready = [...this.#due].filter(
      ([hash, { returnedMs = -Infinity }]) => !this.#deciding.has(hash) && returnedMs + RETURNED_WAIT_MS <= nowMs(),
    );
    if (ready.length === 0) return [];
    const ofLive = new Set(app.liveProposals().flatMap((proposal) => this.#bodiesOfLive(proposal)));
    const endMs = performance.now() + WORK_MS_MAX;
    const writes: Promise<unknown>[] = [];
    for (const [hash, due] of ready) {
      if (!ofLive.has(hash) && !this.#stays(hash, due))
        writes.push(this.#local.put(`deleted/${hash}`, new Uint8Array(0)), this.#delete(hash));
      this.#due.delete(hash);
      writes.push(this.#local.delete(`due/${hash}`));
      if (performance.now() > endMs) break;
    }
    return writes;
  }

  /** A lent body expires at the end of its loan instead. */
  #delete(hash: Hash): Promise<unknown> {
    const { store, nowMs } = this.#deps;
    const expiresMs = this.#loans.get(hash)?.untilMs ?? 0;
    if (expiresMs <= nowMs()) return store.deleteBody(hash);
    const [bytes, info] = [store.getBody(hash), store.bodyInfo(hash)];
    return bytes && info ? store.putBody(hash, bytes, { ...info, expiresMs }) : store.deleteBody(hash);
  }

  #stays(hash: Hash, { returnedMs }: Due): boolean {
    const { store, nowMs } = this.#deps;
    if (this.#local.get(neededName(hash)) !== undefined) return true;
    const bytes = store.getBody(hash);
    if (bytes === undefined) return false;
    // Somebody is about to propose the change again. If they do not, the draft expires.
    const isDraft =
      returnedMs !== undefined && (store.bodyInfo(hash)?.expiresMs ?? Infinity) <= nowMs() + DRAFT_LIFE_MS;
    return isDraft || !isChangeBody(bytes);
  }

  #markNeeded(hashes: readonly Hash[]): void {
    for (const name of hashes.map(neededName))
      if (this.#local.get(name) === undefined) this.#local.save(name, '', 'soon');
  }

  #setDue(hash: Hash, due: Due): void {
    this.#due.set(hash, due);
    this.#local.save(`due/${hash}`, JSON.stringify(due));
  }

  #bodiesOf(proposal: Proposal, isWanted?: (change: DetailedChange) => boolean): readonly Hash[] {
    return bodiesOfProposal(this.#deps.store, proposal, this.#deps.details(proposal), isWanted);
  }

  #bodiesOfLive(proposal: Proposal): readonly Hash[] {
    const known = this.#ofLive.get(proposal.id);
    if (known !== undefined) return known;
    const hashes = this.#bodiesOf(proposal);
    if (this.#deps.details(proposal) !== undefined) this.#ofLive.set(proposal.id, hashes);
    return hashes;
  }

  #now(): Seen {
    const { app, logSize } = this.#deps;
    return { leaves: logSize(), proposal: this.#lastProposal(), live: app.liveProposals().map(({ id }) => id) };
  }

  #lastProposal(): number {
    return stateDocument(this.#deps.app, KEY.meta)?.proposals ?? 0;
  }

  #failed(error: unknown): void {
    const { nowMs, log } = this.#deps;
    if (isChainError(error, 'STORE_CLOSED') || nowMs() - this.#warnedMs < WARN_INTERVAL_MS) return;
    this.#warnedMs = nowMs();
    log.warn({ err: error }, 'could not delete the content of a change that was not approved');
  }
}
