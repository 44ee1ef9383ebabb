import type { Subject } from '../../../../src/client/approvals/approval-file.ts';
import { usesOf } from '../../../../src/client/approvals/approval.ts';
import { isLive } from '../../../../src/governance/transitions.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { breakGlassKey } from '../../../../src/modules/emergency/state-keys.ts';
import { findingKey, openFindingsKey } from '../../../../src/modules/findings/state-keys.ts';
import type { Finding } from '../../../../src/modules/findings/types.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { RELEASED_MAX } from '../../../../src/schema/limits.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { isOpposed } from '../../../../src/review/context/objections.ts';
import { amendmentText } from '../../../../src/review/records/record.ts';
import { inForceMs } from '../history/approvals/approvers.ts';
import {
  emergencyVotes,
  openUses,
  outcomeOf,
  votedUses,
  type EmergencyUse,
  type FindingOutcome,
} from '../history/approvals/ratifications.ts';
import { Configuration } from './configuration.ts';
import { lapseOf } from './events.ts';
import type { Progress } from './progress.ts';
import { type Row } from './row.ts';
import { documentsOf, type Source } from './source/source.ts';
import { titledChange } from '../../../../src/codec/change-title.ts';

const PROPOSALS_PER_REQUEST = 100;
/** Proposals are mostly used in the order of their ids. */
const READ_AHEAD = 20;
const CACHED_MAX = 2_000;

const idsBetween = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

/** A proposal does not say whether it is part of a task, so one Job for several clusters counts as none. */
const isRelease = ({ release, changeCount, title }: Proposal): boolean =>
  release !== undefined &&
  !(release.proposals.length > 1 && changeCount === 1 && titledChange(title)?.resource === 'jobs');

/**
 * What the committee and the observers decided. The log has ballots and reports, but only the state says what came of them. The ids of proposals and
 * findings have no gaps, so no source can hide one.
 */
export class Decisions {
  /** By the index of the record. */
  readonly emergencyUses = new Map<number, EmergencyUse>();
  /** By the record that opened it: when the chain began the vote on its uses. */
  readonly breakGlassEnds = new Map<number, readonly number[]>();
  /** Proposals of changes that somebody voted against. */
  readonly opposed = new Map<number, Proposal>();
  /** Proposals that have left the state, and that no node has archived. */
  readonly missing = new Set<number>();
  /** By proposal. */
  readonly lapses = new Map<number, Row>();
  readonly #source: Source;
  readonly #aboutConfiguration = new Map<number, Proposal>();
  readonly #aboutFindings = new Map<number, Proposal>();
  readonly #findings = new Map<string, Finding>();
  readonly #releases = new Map<number, Pick<Proposal, 'cluster' | 'openedMs'>>();
  readonly #live = new Set<number>();
  readonly #cached = new Map<number, Proposal>();
  readonly #unusual: (() => Promise<readonly number[]>) | undefined;
  #expected: readonly number[] = [];
  #lastId = 0;
  #built: { readonly inputs: number; readonly configuration: Configuration } | undefined;

  /** With `unusual`, the first `read` skips all other proposals, which are then read only if a record names them. */
  constructor(source: Source, unusual?: () => Promise<readonly number[]>) {
    this.#source = source;
    this.#unusual = unusual;
  }

  get configuration(): Configuration {
    return this.#built?.configuration as Configuration;
  }

  get findings(): readonly Finding[] {
    return [...this.#findings.values()];
  }

  /** The earliest time at which an approved configuration is due. It may wait some blocks longer, for an epoch or a handover. */
  get dueMs(): number {
    return Math.min(
      ...this.#aboutConfiguration
        .values()
        .filter(({ state }) => state === 'APPROVED')
        .map(inForceMs),
    );
  }

  /** Call this first, with the time of the source's last block. A further call reads only what may have changed. */
  async read(headMs: number, progress?: Progress): Promise<this> {
    const [{ genesis }, sets] = [await this.#source.genesis(), await this.#source.validatorSets()];
    // Before the proposals: if break-glass ends in between, its uses are in one of them.
    const orgs = new Set(
      sets.flatMap(({ fromMs, validators }) => (fromMs <= headMs ? validators.map(({ org }) => org) : [])),
    );
    for (const glass of await documentsOf(this.#source, [...orgs].map(breakGlassKey)))
      for (const [index, use] of openUses(glass)) this.emergencyUses.set(index, use);
    await this.#readProposals(progress);
    await this.#readFindings();
    const proposals = [...this.#aboutConfiguration.values()];
    this.#noteRatifications(proposals, headMs);
    const executed = proposals.filter((one) => one.state === 'EXECUTED' && inForceMs(one) <= headMs);
    const inputs = executed.length + sets.length;
    if (inputs !== this.#built?.inputs)
      this.#built = { inputs, configuration: new Configuration(genesis, executed, sets, this.findings) };
    return this;
  }

  /** With what votes have said about its record, or about these other records of the same change. */
  amended(row: Row, others: readonly number[] = []): Row {
    const { configuration } = this;
    const amendments = [row.record ?? -1, ...others].flatMap((index) => configuration.amendments.get(index) ?? []);
    const erased = configuration.erased.has(row.bodyHash);
    if (amendments.length === 0 && !erased) return row;
    const notes = [
      ...row.notes,
      ...when(erased, 'the committee voted to erase its content'),
      ...amendments.map((amendment) => amendmentText({ amendment })),
    ];
    return { ...row, erased, retracted: amendments.some(({ action }) => action === 'retract'), notes };
  }

  /** Records that were retracted after this time, as far as the source happens to know. */
  retractedAfter(timeMs: number): readonly number[] {
    return [...this.#aboutConfiguration.values()]
      .flatMap((one) => (one.state === 'EXECUTED' && inForceMs(one) > timeMs ? one.config : []))
      .flatMap((change) => (change.type === 'amendment-put' && change.action === 'retract' ? [change.record] : []));
  }

  /** Since when the cluster has had a release, as of this time; Infinity if it has none, or the chain no longer lists one. */
  releasedMs(cluster: string, timeMs: number): number {
    const listed = [...this.#releases.values()].filter(({ openedMs }) => openedMs <= timeMs).slice(-RELEASED_MAX);
    return listed.find((part) => part.cluster === cluster)?.openedMs ?? Infinity;
  }

  emergencyUseOf(record: Subject): EmergencyUse | undefined {
    return usesOf(record)
      .map((index) => this.emergencyUses.get(index))
      .find(Boolean);
  }

  /** As it stood at this time. */
  outcomeOf(finding: Finding, timeMs: number): FindingOutcome {
    return outcomeOf(finding, [...this.#aboutFindings.values()], timeMs);
  }

  /** Names the proposals that will be asked for, in that order, so that one request can fetch many of them. */
  expect(ids: readonly number[]): void {
    this.#expected = [...new Set(ids)];
  }

  /** Undefined if it is missing. */
  async proposal(id: number): Promise<Proposal | undefined> {
    if (!this.#cached.has(id) && !this.missing.has(id)) await this.#load(this.#idsFrom(id));
    return this.#cached.get(id);
  }

  #idsFrom(id: number): readonly number[] {
    const at = this.#expected.indexOf(id);
    if (at < 0) return idsBetween(id, Math.min(id + READ_AHEAD, this.#lastId));
    return this.#expected.slice(at, at + PROPOSALS_PER_REQUEST);
  }

  async #load(ids: readonly number[]): Promise<readonly Proposal[]> {
    const found = await this.#source.proposals(ids);
    if (this.#cached.size > CACHED_MAX) this.#cached.clear();
    for (const proposal of found) this.#cached.set(proposal.id, proposal);
    for (const id of ids) if (!this.#cached.has(id)) this.missing.add(id);
    return found;
  }

  async #readProposals(progress: Progress | undefined): Promise<void> {
    const [meta] = await documentsOf(this.#source, [KEY.meta]);
    const lastId = meta?.proposals ?? 0;
    const unusual = this.#lastId === 0 ? await this.#unusual?.() : undefined;
    const ids = unusual?.filter((id) => id <= lastId) ?? [...this.#live, ...idsBetween(this.#lastId + 1, lastId)];
    for (let at = 0; at < ids.length; at += PROPOSALS_PER_REQUEST) {
      progress?.show('proposals', at, ids.length);
      for (const proposal of await this.#load(ids.slice(at, at + PROPOSALS_PER_REQUEST))) {
        if (isLive(proposal)) this.#live.add(proposal.id);
        else this.#live.delete(proposal.id);
        if (proposal.kind === 'configuration') this.#aboutConfiguration.set(proposal.id, proposal);
        if (proposal.config.some(({ type }) => type === 'finding-ratify'))
          this.#aboutFindings.set(proposal.id, proposal);
        if (isRelease(proposal))
          this.#releases.set(proposal.id, { cluster: proposal.cluster, openedMs: proposal.openedMs });
        if (isOpposed(proposal)) this.opposed.set(proposal.id, proposal);
        const lapse = lapseOf(proposal);
        if (lapse !== undefined) this.lapses.set(proposal.id, lapse);
      }
    }
    this.#lastId = lastId;
  }

  async #readFindings(): Promise<void> {
    const [clusters = []] = await documentsOf(this.#source, [KEY.clusters]);
    const lists = await documentsOf(this.#source, clusters.map(openFindingsKey));
    const keys = clusters
      .flatMap((cluster, i) => idsBetween(1, lists[i]?.last ?? 0).map((id) => findingKey(cluster, id)))
      .filter((key) => (this.#findings.get(key)?.closedMs ?? null) === null);
    for (const finding of await documentsOf(this.#source, keys))
      if (finding !== undefined) this.#findings.set(findingKey(finding.cluster, finding.id), finding);
  }

  #noteRatifications(proposals: readonly Proposal[], headMs: number): void {
    for (const [index, use] of votedUses(proposals, headMs)) this.emergencyUses.set(index, use);
    // An incident that went on has ended several times.
    for (const [id, votes] of emergencyVotes(proposals))
      this.breakGlassEnds.set(
        id,
        votes.map(({ openedMs }) => openedMs).filter((ms) => ms <= headMs),
      );
  }
}
