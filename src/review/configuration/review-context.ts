import type { VerifiedRecord } from '../../client/answer.ts';
import type { RecordQuery } from '../../client/history.ts';
import type { RecordList } from '../../client/log-reader.ts';
import { isLive } from '../../governance/transitions.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { readDocument } from '../chain/state-documents.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { StateKey } from '../../types/brand.ts';
import type { Step } from './net-effect/vote.ts';
import type { Sources } from '../sources.ts';

/** A node answers for 500 records a second, so a search ends after this many. */
const SEARCHED_MAX = 2_000;
const RECORDS_PER_PAGE = 200;

/** What the review of one proposal reads. Everything is proven. */
export class ReviewContext {
  readonly sources: Sources;
  /** What earlier changes of the same proposal made of their subjects: they are executed in order. */
  readonly changed = new Map<string, unknown>();
  /** The changes whose documents are known, in their order. Their weakenings are judged together. */
  readonly steps: Step[] = [];
  /** Exempt users of whom the review has said who can act as them. */
  readonly describedUsers = new Set<string>();
  /** Undefined while it is not proposed yet. */
  readonly proposal: Proposal | undefined;
  readonly #pages = new Map<string, Promise<RecordList | undefined>>();

  constructor(sources: Sources, proposal: Proposal | undefined) {
    this.sources = sources;
    this.proposal = proposal;
  }

  /** False once the proposal has ended: the present state then says nothing about its effect. */
  get isPending(): boolean {
    return this.proposal === undefined || isLive(this.proposal);
  }

  async document<T>(key: StateKey<T>): Promise<T | undefined> {
    return readDocument(this.sources.reader, key);
  }

  /** Records from before the proposal, newest first. A node could leave some out, so they serve only to find what a hash names. */
  async *earlierRecords(query: RecordQuery): AsyncGenerator<VerifiedRecord> {
    let before: number | null | undefined = this.proposal?.openedLeaf;
    for (let read = 0; before !== null && read < SEARCHED_MAX; read += RECORDS_PER_PAGE) {
      const page: RecordList | undefined = await this.#page(query, before);
      yield* page?.records ?? [];
      before = page?.next ?? null;
    }
  }

  /** Undefined if no node answers: a search that finds nothing must not keep anybody from voting. */
  #page(query: RecordQuery, before: number | undefined): Promise<RecordList | undefined> {
    const paged = {
      ...query,
      limit: String(RECORDS_PER_PAGE),
      ...(before !== undefined && { before: String(before) }),
    };
    const key = JSON.stringify(paged);
    const page = this.#pages.get(key) ?? this.sources.reader.records(paged).catch(orUndefined);
    this.#pages.set(key, page);
    return page;
  }

  /** The changes that earlier proposals asked for, whatever became of them. */
  async *earlierChanges(): AsyncGenerator<readonly [change: ConfigChange, proposal: number]> {
    for await (const { transaction, leaf } of this.earlierRecords({ kind: 'proposal' })) {
      const { payload } = transaction;
      if (payload.kind !== 'proposal' || leaf.result.proposal === null) continue;
      for (const change of payload.config) yield [change, leaf.result.proposal];
    }
  }
}
