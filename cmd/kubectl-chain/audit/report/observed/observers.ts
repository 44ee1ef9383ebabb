import { counted } from '../../../../../src/codec/english.ts';
import { OBSERVER_HEARTBEAT_MS } from '../../../../../src/modules/admission/observation.ts';
import { LEASE_MS } from '../../../../../src/modules/admission/reservation.ts';
import type { ObservationPayload } from '../../../../../src/modules/admission/types.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import type { Change } from '../admissions.ts';
import type { Span } from '../gate/span.ts';
import { newRow, timeText, type Row } from '../row.ts';
import { overlapsPeriod, type Scope } from '../scope.ts';
import { TemporaryFile } from '../spool.ts';

const HEARTBEAT_VALID_MS = 2.5 * OBSERVER_HEARTBEAT_MS;
/** For each record, two sets of observers with one bit each: those that saw it stored, and those that did not. */
const REPORT_BYTES = 8;

const recordsOf = ({ record, retries = [] }: Row): readonly number[] => [record ?? 0, ...retries];

/** Only a cluster with a release has heartbeats. Otherwise its observers are presumed to see it, unless enough of them deny that. */
interface HeartbeatDuty {
  /** From then on, observers owe heartbeats, and `add` gets all of them. */
  readonly sinceMs: number;
  readonly hasRelease: (timeMs: number) => boolean;
  readonly needed: number;
}

interface Sight {
  readonly atMs: number;
  /** Whether the rules of that time require a release that first compares everything, and also looks for deleted objects. */
  readonly isProven: boolean;
}

/** What the observers of one cluster reported: which changes were stored, and when they did not see the cluster. */
export class Observers {
  readonly #cluster: string;
  readonly #scope: Scope;
  readonly #firstRecord: number;
  /** A report may come any time after its change, so they are kept on disk, at the position of the record. */
  readonly #reports = new TemporaryFile();
  readonly #nodes: string[] = [];
  /** Until when the last heartbeat of each node says that it sees the cluster. */
  readonly #seesUntilMs = new Map<string, number>();
  /** A silence that has lasted since before the log that was read, or since the first release, counts from here. */
  readonly #firstDueMs: number;
  readonly #duty: HeartbeatDuty;
  readonly #gaps: { readonly row: Row; readonly span: Span }[] = [];
  /** When each node said that it sees the cluster, up to the end of the period. */
  readonly #sights = new Map<string, Sight[]>();
  #unreported: { readonly first: Row; readonly lastMs: number; readonly count: number } | undefined;

  constructor(cluster: string, scope: Scope, firstRecord: number, duty: HeartbeatDuty) {
    this.#duty = duty;
    this.#cluster = cluster;
    this.#scope = scope;
    this.#firstRecord = firstRecord;
    this.#firstDueMs = duty.sinceMs + HEARTBEAT_VALID_MS;
  }

  /** Only for observations that the chain accepted. */
  add({ node, results, sees }: ObservationPayload, record: number, timeMs: number, appVersion: number): void {
    if (!this.#nodes.includes(node)) this.#nodes.push(node);
    // More than 32 observers in one period share bits, which can only make a result unknown.
    const bit = 2 ** (this.#nodes.indexOf(node) % 32);
    for (const { decision, persisted } of results) {
      if (decision < this.#firstRecord || decision >= record) continue;
      const position = (decision - this.#firstRecord) * REPORT_BYTES + (persisted ? 0 : 4);
      const set = this.#reports.read(4, position);
      set.writeUInt32LE((set.readUInt32LE() | bit) >>> 0);
      this.#reports.write(set, position);
    }
    if (sees === undefined) return;
    if (sees) this.#endBlindness(timeMs);
    if (sees && timeMs <= this.#scope.untilMs) {
      const times = this.#sights.get(node) ?? [];
      this.#sights.set(node, times);
      times.push({ atMs: timeMs, isProven: appVersion >= SINCE_VERSION.stricterFindings });
    }
    const untilMs = sees
      ? this.#believedUntilMs(timeMs)
      : Math.min(timeMs, this.#seesUntilMs.get(node) ?? this.#firstDueMs);
    this.#seesUntilMs.set(node, untilMs);
  }

  /** When so many observers had compared the cluster after a gap that ended at `untilMs`. Until then, none of them says that it sees the cluster. */
  comparison(untilMs: number, needed: number, latestMs: number): Sight | undefined {
    const enough = (isProven: boolean): Sight | undefined =>
      [...this.#sights.values()]
        .flatMap((times) => times.find((one) => one.atMs >= untilMs && one.isProven === isProven) ?? [])
        .toSorted((a, b) => a.atMs - b.atMs)[Math.max(1, needed) - 1];
    const proven = enough(true);
    return proven !== undefined && proven.atMs <= latestMs ? proven : (enough(false) ?? proven);
  }

  /** By the rule of `audit`: `no` needs so many observers that one of them is honest. */
  stored(row: Row, needed: number): Row['stored'] {
    const verdicts = recordsOf(row).map((record) => {
      const [yes, no] = this.#reportsOn(record);
      return no > 0 && no >= needed && yes < needed ? 'no' : yes > 0 ? 'yes' : 'unknown';
    });
    return verdicts.includes('yes') ? 'yes' : (verdicts.at(-1) ?? 'unknown');
  }

  /** Observers must report on each approved change. Call this for those in order, after all reports were added. */
  expectReport({ row, isUncertain }: Change): void {
    const timeMs = Date.parse(row.time);
    if (
      recordsOf(row)
        .flatMap((record) => this.#reportsOn(record))
        .some((count) => count > 0)
    )
      return this.#endUnreported();
    if (isUncertain !== true || timeMs + LEASE_MS > this.#scope.head.header.timeMs) return;
    const { first = row, count = 0 } = this.#unreported ?? {};
    this.#unreported = { first, lastMs: timeMs, count: count + 1 };
  }

  /** The times in which nobody observed. Call this once, last. `outages`: the harmless gaps, each until its comparison. */
  gaps(outages: readonly Span[]): readonly Row[] {
    this.#endUnreported();
    this.#endBlindness(Math.min(this.#scope.untilMs, this.#scope.asOfMs));
    const effect = {
      harmless: true,
      why: 'the cluster was unwatched only during a harmless gap',
    };
    // A change just before an outage is not reported on either.
    const isExplained = ([fromMs, toMs]: Span): boolean =>
      outages.some(([sinceMs, untilMs]) => fromMs >= sinceMs - LEASE_MS && toMs <= untilMs);
    return this.#gaps.map(({ row, span }) => (isExplained(span) ? { ...row, effect } : row));
  }

  close(): void {
    this.#reports.close();
  }

  #reportsOn(record: number): readonly [yes: number, no: number] {
    if (this.#nodes.length === 0) return [0, 0];
    const sets = this.#reports.read(REPORT_BYTES, (record - this.#firstRecord) * REPORT_BYTES);
    const [yes, no] = [sets.readUInt32LE(0), sets.readUInt32LE(4)];
    const size = (set: number): number => (set >>> 0).toString(2).replaceAll('0', '').length;
    return [size(yes), size(no & ~yes)];
  }

  #believedUntilMs(saidMs: number): number {
    const dueMs = saidMs + HEARTBEAT_VALID_MS;
    return dueMs >= this.#firstDueMs || this.#duty.hasRelease(saidMs) ? dueMs : this.#firstDueMs;
  }

  #endBlindness(timeMs: number): void {
    const presumedMs = this.#seesUntilMs.size < Math.max(1, this.#duty.needed) ? this.#firstDueMs : 0;
    const fromMs = Math.max(presumedMs, ...this.#seesUntilMs.values());
    if (fromMs < timeMs && overlapsPeriod(this.#scope, fromMs, timeMs))
      this.#addGap([fromMs, timeMs], null, `until ${timeText(timeMs)}, no observer said that it saw the cluster`);
  }

  #endUnreported(): void {
    if (this.#unreported === undefined) return;
    const { first, lastMs, count } = this.#unreported;
    const note = `until at least ${timeText(lastMs + LEASE_MS)}, no observer reported on ${counted(count, 'approved change')}`;
    this.#addGap([Date.parse(first.time), lastMs], first.record, note);
    this.#unreported = undefined;
  }

  #addGap(span: Span, record: number | null, note: string): void {
    const cluster = this.#cluster;
    const object = `nobody observed cluster ${cluster}`;
    const row = newRow('event', span[0], { exception: 'unobserved', record, cluster, object, notes: [note] });
    this.#gaps.push({ row, span });
  }
}
