import type { LoggedRecord } from '../../../../src/client/log-range.ts';
import { counted } from '../../../../src/codec/english.ts';
import { basisOf } from '../../../../src/governance/basis.ts';
import type { MutationPayload, SpooledRecordPayload } from '../../../../src/modules/admission/types.ts';
import { ticketName } from '../../../../src/modules/emergency/tickets.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { objectionsTo } from '../../../../src/review/context/objections.ts';
import {
  undecidedText,
  UndecidedWrites,
  type UndecidedWrite,
} from '../../../../src/review/records/undecided-writes.ts';
import { Admissions, type Change } from './admissions.ts';
import type { Decisions } from './decisions.ts';
import { NOT_OPENED, type Ratification } from '../history/approvals/ratifications.ts';
import { Impersonations } from './observed/impersonations.ts';
import { coversPlace, reachesScope } from './places.ts';
import { RETRY_MS } from '../history/log/retries.ts';
import { newRow, referenceOf, shortTime, timeText, type Row } from './row.ts';
import { isInPeriod, type Scope } from './scope.ts';
import type { Source } from './source/source.ts';

interface Waiting {
  readonly change: Change;
  readonly timeMs: number;
  readonly retries: number[];
  readonly witnesses?: readonly number[];
}

const ratifiedMs = ({ time }: Ratification): number => (time === null ? Infinity : Date.parse(time));

/** Makes one row of each change in the period, however many records it has, with what the committee said about it afterwards. */
export class Changes {
  refused = 0;
  controlPlaneWrites = 0;
  /** Connections to the chain's own nodes, by `referenceOf`. */
  readonly reads = new Set<string>();
  readonly #source: Source;
  readonly #scope: Scope;
  readonly #decisions: Decisions;
  readonly #emit: (change: Change) => void;
  readonly #admissions: Admissions;
  readonly #impersonations: Impersonations;
  /** Each webhook's node records the use of a ticket, possibly days apart. */
  readonly #ticketUses = new Set<string>();
  readonly #undecided = new UndecidedWrites();
  /** Rows that may still get retries, oldest first. */
  readonly #waiting: Waiting[] = [];
  /** Changes that were recorded outside the period. */
  readonly #outside: Row[] = [];
  /** By cluster and user. */
  readonly #exempt = new Map<
    string,
    { readonly first: Row; readonly policies: Set<string>; last: string; count: number }
  >();

  constructor(source: Source, scope: Scope, decisions: Decisions, emit: (change: Change) => void) {
    this.#source = source;
    this.#scope = scope;
    this.#decisions = decisions;
    this.#emit = emit;
    this.#admissions = new Admissions(source, decisions);
    this.#impersonations = new Impersonations(decisions.findings, scope);
  }

  /**
   * Call this before `add`. A change with a ticket belongs to the period of its first record, which is the one that its ratification names. An emergency
   * change appears in every later period that begins before its ratification.
   */
  async recallEmergencies(before: number): Promise<void> {
    const listed = new Set<string>();
    for (const [index, { id, ratification }] of [...this.#decisions.emergencyUses].toSorted(([a], [b]) => a - b)) {
      // A ticket's change has the id of its own first record, and a break-glass that of the record that opened it.
      if (index >= before || (ratifiedMs(ratification) < this.#scope.sinceMs && index !== id)) continue;
      const record = await this.#source.record(index);
      const { payload } = record.transaction;
      if (payload.kind !== 'mutation') continue;
      this.#isNewUse(payload);
      const timeMs = await this.#source.timeOf(record);
      const change = await this.#admissions.ofMutation(record, payload, timeMs);
      const request = `${id} ${payload.attestation.digest.diff}`;
      if (change === undefined || listed.has(request) || !this.#reaches(payload.attestation.attributes, timeMs))
        continue;
      listed.add(request);
      if (ratifiedMs(ratification) >= this.#scope.sinceMs)
        this.#addOutside(await this.#withRatification(change.row, record), 'made before the period');
    }
  }

  /** A change with a ticket reaches the log after the outage, so one of this period may be among the records from `after` on. */
  async addLateTickets(after: number): Promise<void> {
    const { head, usesLaterReports = false } = this.#scope;
    const end = usesLaterReports && this.#source.isEarlierExport !== true ? Infinity : head.state.logSize;
    for (const [index, { id }] of this.#decisions.emergencyUses) {
      if (index !== id || index < after || index >= end) continue;
      const record = await this.#source.record(index);
      const { payload } = record.transaction;
      if (payload.kind !== 'mutation' || payload.ticket === undefined) continue;
      const { timeMs } = payload.ticket;
      if (!isInPeriod(this.#scope, timeMs) || !this.#reaches(payload.attestation.attributes, timeMs)) continue;
      const change = await this.#admissions.ofMutation(record, payload, timeMs);
      if (change !== undefined)
        this.#addOutside({ ...change.row, incident: id, unresolved: true }, 'recorded after the period');
    }
  }

  #addOutside(change: Row, note: string): void {
    const { secondPerson: _, ...row } = change;
    this.#outside.push({ ...row, type: 'event', basis: '', stored: '', bodyHash: '', notes: [note, ...row.notes] });
  }

  async add(record: LoggedRecord, timeMs: number): Promise<void> {
    const retried = this.#admissions.history.add(record, timeMs);
    if (!isInPeriod(this.#scope, timeMs)) return;
    this.#flush(timeMs - RETRY_MS);
    const { payload } = record.transaction;
    for (const write of this.#undecided.add(record))
      if (this.#reaches(write.change.attributes, timeMs)) this.#addUndecided(write, timeMs);
    if (payload.kind === 'spooled-record') this.#addSpooled(payload, record.index, timeMs);
    if (payload.kind !== 'mutation') return;
    const { attributes } = payload.attestation;
    const isEmergency = ['break-glass', 'ticket'].includes(basisOf(record).kind);
    if (!(isEmergency ? this.#reaches(attributes, timeMs) : this.#covers(attributes, timeMs))) return;
    const first =
      retried === undefined
        ? undefined
        : this.#waiting.findLast(({ change, retries }) => (retries.at(-1) ?? change.row.record) === retried);
    if (first === undefined) await this.#addMutation(record, payload, timeMs);
    else first.retries.push(record.index);
  }

  /** Emits the last changes, and returns the rows that are about changes, but are none of this period. */
  finish(): readonly Row[] {
    this.#flush(Infinity);
    const sums = this.#exempt.values().map(({ first: { time, cluster, author, appliedBy }, policies, last, count }) =>
      newRow('event', Date.parse(time), {
        exception: 'exempt',
        cluster,
        author,
        appliedBy,
        count,
        policies: [...policies],
        object: `${counted(count, 'exempt write')} of ${appliedBy}`,
        notes: [`the last one on ${shortTime(last)} UTC`],
      }),
    );
    return [...this.#outside, ...sums];
  }

  #flush(beforeMs: number): void {
    const young = this.#waiting.findIndex(({ timeMs }) => timeMs >= beforeMs);
    for (const { change, retries, witnesses = [] } of this.#waiting.splice(0, young < 0 ? Infinity : young))
      this.#emit({
        ...change,
        row: this.#decisions.amended(withRetries(change.row, retries), [...retries, ...witnesses]),
      });
  }

  #covers(change: ChangeAttributes, timeMs: number): boolean {
    return coversPlace(this.#scope, this.#decisions.configuration, change, timeMs);
  }

  /** For a governed change without votes, which also counts if it reaches into the scope from outside. */
  #reaches(change: ChangeAttributes, timeMs: number): boolean {
    return reachesScope(this.#scope, this.#decisions.configuration, change, timeMs);
  }

  #addSpooled({ entries }: SpooledRecordPayload, index: number, timeMs: number): void {
    for (const [entry, write] of entries.entries()) {
      if ('gap' in write || 'undecided' in write || !this.#covers(write.attributes, timeMs)) continue;
      const row = this.#impersonations.mark(this.#admissions.ofSpooled(write, index, entry, timeMs), write.attributes);
      this.controlPlaneWrites += 1;
      this.#countIfExempt(row);
      if (
        this.#scope.withControlPlane ||
        row.exception !== null ||
        (row.basis === 'observed' && row.policies.length > 0)
      )
        this.#waiting.push({ change: { row }, timeMs, retries: [] });
    }
  }

  #addUndecided({ change, code, index, entry, witnesses, admitted }: UndecidedWrite, timeMs: number): void {
    const spooled = this.#admissions.ofSpooled(change, index, entry, timeMs);
    if (spooled.secondPerson === undefined && !this.#covers(change.attributes, timeMs)) return;
    if (this.#isSkippedRead(spooled)) return;
    const row: Row = {
      ...spooled,
      // A write that the chain has admitted too has its row already, and counts once.
      ...(admitted !== undefined && { type: 'event', basis: '' }),
      notes: [
        `made at about ${timeText(change.receivedMs)}, according to the node of ${witnesses[0]?.org}`,
        admitted === undefined ? undecidedText(code) : `admitted before the decision, which is record ${admitted}`,
      ],
    };
    this.#waiting.push({ change: { row }, timeMs, retries: [] });
  }

  async #addMutation(record: LoggedRecord, payload: MutationPayload, timeMs: number): Promise<void> {
    const isRefused = record.leaf.result.decision === 'REFUSED';
    const change = await this.#admissions.ofMutation(record, payload, timeMs);
    if (change === undefined && isRefused) this.refused += 1;
    if (change === undefined || (!this.#isNewUse(payload) && !isRefused)) return;
    if (this.#isSkippedRead(change.row)) return;
    let row = this.#impersonations.mark(
      await this.#withRatification(change.row, record),
      payload.attestation.attributes,
    );
    const spooled = this.#undecided.spooledIn(payload);
    if (spooled !== undefined)
      row = { ...row, notes: [...row.notes, `the same write as the one without a quorum in record ${spooled}`] };
    this.#countIfExempt(row);
    this.#waiting.push({ change: { ...change, row }, timeMs, retries: [], witnesses: record.leaf.result.witnesses });
  }

  #isSkippedRead(row: Row): boolean {
    if (row.readsChain !== true) return false;
    this.reads.add(referenceOf(row));
    return !this.#scope.withControlPlane;
  }

  #isNewUse({ ticket, attestation }: MutationPayload): boolean {
    if (ticket === undefined) return true;
    const known = this.#ticketUses.size;
    return this.#ticketUses.add(`${ticketName(ticket)} ${attestation.digest.strict}`).size > known;
  }

  async #withRatification(row: Row, record: LoggedRecord): Promise<Row> {
    if (row.basis !== 'emergency') return row;
    const { id = record.index, incident = '', ratification = null } = this.#decisions.emergencyUseOf(record) ?? {};
    const unresolved = ratifiedMs(ratification ?? NOT_OPENED) > this.#scope.untilMs;
    const opposed = this.#source.isEarlierExport === true ? [] : this.#decisions.opposed.values();
    const notes = [...row.notes, ...(await objectionsTo(this.#source, record, Date.parse(row.time), opposed))];
    return { ...row, incident: id, reason: row.reason || incident, ratification, unresolved, notes };
  }

  #countIfExempt(row: Row): void {
    if (row.basis !== 'exemption' || row.exception === 'finding') return;
    const key = `${row.cluster}/${row.appliedBy}`;
    const sum = this.#exempt.get(key) ?? { first: row, policies: new Set(), last: '', count: 0 };
    this.#exempt.set(key, sum);
    sum.count += 1;
    sum.last = row.time;
    for (const policy of row.policies) sum.policies.add(policy);
  }
}

function withRetries(row: Row, retries: readonly number[]): Row {
  if (retries.length === 0) return row;
  return {
    ...row,
    retries,
    notes: [...row.notes, `the same request was reviewed again as record ${retries.join(', ')}`],
  };
}
