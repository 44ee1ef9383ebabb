import type { Hash, LeafIndex } from '../../types/brand.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { ObservedResult } from '../../modules/admission/types.ts';
import type { AdmittedRecord } from '../drift/admitted-record.ts';
import { changesContent } from '../watch/normalised-object.ts';
import type { ObjectHistory } from '../watch/object-history.ts';
import { clockSlackMs, settledAfterMs } from './persistence-tracker.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import { hasRead, type ResourceWatch } from '../watch/resource-watch.ts';

/** Leaves that are checked together, and so the maximum number of results in one transaction. */
const leavesPerBatch = 500;
/** How long a resource that cannot be watched delays the others. After that, nothing is reported about its writes. */
const waitMaxMs = 120_000;
/** How often the size of the log is noted. It shows later which decisions are too old for the API server to store. */
const markEveryMs = 1_000;
/** A replica that takes over checks this much of the log again, because the one before it may not have finished. */
const takeoverMs = 30_000;
/** Records whose result was seen, remembered until their turn comes. For older ones the object's history must tell. */
const rememberedMax = 100_000;

/** An admitted change, except one that used up an approval: `persistence-tracker.ts` reports on these. */
export interface RecordedWrite {
  readonly leaf: LeafIndex;
  readonly attributes: ChangeAttributes;
  /** Commitment of base and result: equal for two writes of one base that leave the same. */
  readonly commitment: Hash;
  readonly decidedMs: number;
}

export type TrackedWatch = Pick<ResourceWatch, 'resource' | 'isSynced' | 'position' | 'requestBookmark'> & {
  readonly history: Pick<
    ObjectHistory,
    'first' | 'after' | 'current' | 'contentAt' | 'completeSinceMs' | 'forgottenMs'
  >;
};

interface Deps {
  /** Leaves of the log that are executed here. */
  readonly logSize: () => number;
  /** Recorded writes of the cluster among these leaves, oldest first. */
  readonly records: (from: number, to: number) => AsyncIterable<RecordedWrite>;
  readonly isObserver: () => boolean;
  /** Another replica reports. The state does not show what it has reported, so this one cannot wait for its turn. */
  readonly isStandby?: () => boolean;
  /** The watch that follows the resource; undefined if there is none. */
  readonly watchOf: (attributes: ChangeAttributes) => TrackedWatch | undefined;
  /** A version of the resource that holds everything which was stored before the call. Throws if there is no answer. */
  readonly revision: (watch: TrackedWatch, attributes: ChangeAttributes) => Promise<bigint | undefined>;
  /** True if it is on the log. */
  readonly publish: (results: readonly ObservedResult[]) => Promise<boolean>;
  /** All records before this leaf are reported; kept over restarts. */
  readonly position: { readonly load: () => number | undefined; readonly save: (leaf: number) => void };
  readonly missed: (count: number) => void;
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
}

/**
 * Reports which recorded changes were never stored: another webhook or a quota refused them after ours, the object had
 * changed meanwhile, or the API server died. It reports only these, many at a time, once no API server can store them
 * any more. The log serves as the queue, so nothing is kept in memory. It says nothing where it cannot know: if the
 * resource was not followed, or not long enough, or if the content changed and no record explains the next version.
 */
export class NeverStoredReporter {
  readonly #deps: Deps;
  readonly #marks: { readonly logSize: number; readonly atMs: number }[] = [];
  readonly #stored = new Set<number>();
  /** For each object and base version, the record that made the next version. */
  readonly #next = new Map<string, { readonly leaf: LeafIndex; readonly commitment: Hash }>();
  /** How far each resource must be read to judge the current leaves. */
  readonly #through = new Map<string, bigint>();
  #from: number | undefined;
  #waitingMs: number | undefined;
  #working = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** A version of an object was found to be exactly what this record admitted. */
  stored({ leaf, attestation }: AdmittedRecord, isNext: boolean): void {
    remember(this.#stored, leaf);
    const { uid, resourceVersion, operation } = attestation.attributes;
    if (isNext && operation === 'UPDATE')
      remember(this.#next, `${uid} ${resourceVersion}`, { leaf, commitment: attestation.commitment.strict });
  }

  /** Checks the decisions that have become old enough since the last check. Those without an answer yet are checked again. */
  async check(): Promise<void> {
    this.#mark();
    if (this.#working) return;
    this.#working = true;
    try {
      this.#from ??= this.#begin();
      const isStandby = this.#deps.isStandby?.() === true;
      const settled = this.#settled(isStandby ? takeoverMs : 0);
      // A new observer does not report on earlier changes.
      if (isStandby || !this.#deps.isObserver()) this.#passed(Math.max(this.#from, settled));
      while (this.#from < settled) {
        const to = Math.min(this.#from + leavesPerBatch, settled);
        if (!(await this.#report(this.#from, to))) return;
        this.#passed(to);
      }
    } finally {
      this.#working = false;
    }
  }

  #begin(): number {
    const known = this.#deps.position.load();
    if (known !== undefined) return known;
    const from = this.#deps.logSize();
    this.#deps.position.save(from);
    return from;
  }

  #mark(): void {
    const atMs = this.#deps.now();
    if (atMs - (this.#marks.at(-1)?.atMs ?? -Infinity) >= markEveryMs)
      this.#marks.push({ logSize: this.#deps.logSize(), atMs });
  }

  /** Leaves that were executed so long ago that no API server can still store their changes. */
  #settled(extraMs: number): number {
    const before = this.#deps.now() - settledAfterMs - extraMs;
    while ((this.#marks[1]?.atMs ?? Infinity) <= before) this.#marks.shift();
    const [oldest] = this.#marks;
    return oldest !== undefined && oldest.atMs <= before ? oldest.logSize : 0;
  }

  #passed(to: number): void {
    if (to === this.#from) return;
    this.#from = to;
    this.#waitingMs = undefined;
    this.#through.clear();
    this.#deps.position.save(to);
    for (const leaf of this.#stored) if (leaf < to) this.#stored.delete(leaf);
  }

  /** Returns false while a part of it cannot be judged yet. */
  async #report(from: number, to: number): Promise<boolean> {
    const suspects: (RecordedWrite & { readonly watch: TrackedWatch })[] = [];
    for await (const record of this.#deps.records(from, to)) {
      const watch = isStorable(record.attributes) ? this.#deps.watchOf(record.attributes) : undefined;
      if (watch === undefined || this.#stored.has(record.leaf)) continue;
      if (!watch.isSynced || this.#judge(record, watch) === 'missing') suspects.push({ ...record, watch });
    }
    const unread = new Set<TrackedWatch>();
    for (const [watch, { attributes }] of new Map(suspects.map((suspect) => [suspect.watch, suspect])))
      if (!(await this.#isRead(watch, attributes))) unread.add(watch);
    if (unread.size > 0) {
      this.#waitingMs ??= this.#deps.now();
      if (this.#deps.now() - this.#waitingMs < waitMaxMs) return false;
    }
    // No `await` from here on, so that what was read and what is judged are the same.
    const missing = suspects.filter((one) => !unread.has(one.watch) && this.#judge(one, one.watch) === 'missing');
    this.#deps.missed(suspects.filter(({ watch }) => unread.has(watch)).length);
    if (missing.length === 0) return true;
    // The record itself names the object.
    const results = missing.map(({ leaf }) => ({ decision: leaf, persisted: false, uid: '', resourceVersion: '' }));
    return this.#deps.publish(results);
  }

  /** Whether this watch has shown everything that was stored until now, which is long after the decision. */
  async #isRead(watch: TrackedWatch, attributes: ChangeAttributes): Promise<boolean> {
    const { group, version, resource } = watch.resource;
    const key = `${group}/${version}/${resource}`;
    if (!this.#through.has(key)) {
      const revision = await this.#deps.revision(watch, attributes).catch(() => undefined);
      if (revision === undefined) return false;
      this.#through.set(key, revision);
    }
    return hasRead(watch, this.#through.get(key) as bigint);
  }

  #judge({ attributes, commitment, decidedMs, leaf }: RecordedWrite, watch: TrackedWatch): 'missing' | 'other' {
    const { history } = watch;
    const { operation, uid, resourceVersion, subresource } = attributes;
    const current = history.current(uid);
    if (operation === 'CREATE') {
      // An object that was created and deleted before the watch began, or that was forgotten, looks like one that was never stored.
      const isCovered = Math.max(history.completeSinceMs, history.forgottenMs) + clockSlackMs <= decidedMs;
      return history.first(uid).kind === 'unknown' && isCovered ? 'missing' : 'other';
    }
    // Only if the object still exists can the write be proven never stored.
    if (current.kind !== 'version' || current.content === null) return 'other';
    if (operation === 'DELETE') return current.deleting ? 'other' : 'missing';
    if (revisionOf(resourceVersion) === undefined) return 'other';
    const next = history.after(uid, resourceVersion);
    if (next.kind === 'unchanged') return 'missing';
    if (subresource !== '') return 'other';
    const winner = this.#next.get(`${uid} ${resourceVersion}`);
    if (winner !== undefined) return winner.leaf !== leaf && winner.commitment !== commitment ? 'missing' : 'other';
    // A write without a record, as of `managedFields`, can win too. The next version tells that from an update that was stored and undone.
    // If the content has changed since, a retry may have been stored: a report would put the first use of its approval in doubt.
    const base = history.contentAt(uid, resourceVersion);
    const isKept = next.kind === 'version' && next.content === base && current.content === base;
    return isKept && attributes.version === watch.resource.version && changesContent(attributes) ? 'missing' : 'other';
  }
}

/** Whether this write changes the uid or version of an object. A stream, a token or a binding of another object does not. */
function isStorable({ operation, subresource, uid }: ChangeAttributes): boolean {
  if (uid === '' || operation === 'CONNECT') return false;
  return subresource === '' || operation === 'UPDATE';
}

function remember(set: Set<number>, leaf: number): void;
function remember<T>(map: Map<string, T>, key: string, value: T): void;
function remember<T>(known: Set<number> | Map<string, T>, key: number | string, value?: T): void {
  if (known instanceof Set) known.add(key as number);
  else known.set(key as string, value as T);
  for (const oldest of known.keys()) {
    if (known.size <= rememberedMax) return;
    (known as { delete(key: unknown): boolean }).delete(oldest);
  }
}
