import type { LoggedBlock, LoggedRecord } from '../../../../src/client/log-range.ts';
import type { Finding } from '../../../../src/modules/findings/types.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { Admissions } from '../report/admissions.ts';
import { dataLosses } from '../report/observed/data-losses.ts';
import type { Decisions } from '../report/decisions.ts';
import { eventsIn, opposedBy, oppositionOf } from '../report/events.ts';
import { bypassesIn } from '../history/approvals/bypasses.ts';
import { bypassRow, findingRow, foundText, writesOf } from '../report/observed/findings.ts';
import { openGates } from '../report/gate/open-gates.ts';
import { openZoneGaps } from '../report/gate/open-zones.ts';
import { ratificationText, UNKNOWN_AUTHOR, type Row } from '../report/row.ts';
import { ALL_CHANGES, scopeUpTo } from '../report/scope.ts';
import type { Source } from '../report/source/source.ts';
import { linesOf, outcomeLine, type Account, type Line, type Outcome } from './lines.ts';

/** Makes the lines of consecutive blocks, with the code of `report`. They have only what was known at their block, so every reader gets the same bytes. */
export class Narrator {
  readonly #chain: string;
  readonly #source: Source;
  readonly #decisions: Decisions;
  readonly #admissions: Admissions;
  /** The time of the previous block. */
  #lastMs: number;
  /** Outcomes that only the state has, the next one last. */
  #due: (readonly [timeMs: number, row: Outcome])[] = [];

  constructor(chain: string, source: Source, decisions: Decisions, lastMs: number) {
    this.#chain = chain;
    this.#source = source;
    this.#decisions = decisions;
    this.#admissions = new Admissions(source, decisions);
    this.#lastMs = lastMs;
  }

  /** Call this whenever the decisions were read. */
  plan(): void {
    const { configuration, lapses, findings } = this.#decisions;
    const votes = [
      ...configuration.changes.map(({ row }) => row),
      ...[...lapses].toSorted(([a], [b]) => a - b).map(([, row]) => row),
    ];
    const turns = findings
      .toSorted((a, b) => a.openedLeaf - b.openedLeaf)
      .flatMap((finding) =>
        Object.entries({ CONFIRM: finding.confirmedMs, CLOSE: finding.closedMs }).flatMap(([operation, timeMs]) =>
          timeMs === null || timeMs <= this.#lastMs
            ? []
            : [[timeMs, this.#turnOf(finding, operation, timeMs)] as const],
        ),
      );
    this.#due = [...votes.map((row) => [Date.parse(row.time), row] as const), ...turns]
      .filter(([timeMs]) => timeMs > this.#lastMs)
      .toSorted(([a], [b]) => a - b)
      .toReversed();
  }

  async linesOf(logged: LoggedBlock): Promise<readonly Line[]> {
    const { timeMs } = logged.block;
    const validators = this.#decisions.configuration.validatorsAt(timeMs);
    const lines: Line[] = [];
    for (const record of logged.records)
      lines.push(...linesOf(this.#chain, record, timeMs, await this.#accountsOf(record, timeMs), validators));
    const due = this.#due.splice(this.#due.findLastIndex(([dueMs]) => dueMs > timeMs) + 1).toReversed();
    const outcomes = [...due.map(([, row]) => row), ...(await this.#openTimesIn(logged))];
    this.#lastMs = timeMs;
    return [...lines, ...outcomes.map((row, entry) => outcomeLine(this.#chain, logged, entry, row))];
  }

  /** A finding is confirmed or closed. Only a closed one has all its changes, and its ratifiers. */
  #turnOf(finding: Finding, operation: string, timeMs: number): Outcome {
    const writes = writesOf(finding, timeMs);
    const row = { ...findingRow(this.#decisions, finding, timeMs, writes), operation };
    if (operation !== 'CLOSE') return row;
    const bypasses = bypassesIn([{ finding, writes }], () => true);
    const notes = [...when(row.ratification !== null, ratificationText(row)), ...row.notes];
    return { ...row, notes, changes: bypasses.map((bypass) => bypassRow(this.#decisions, bypass, timeMs)) };
  }

  /** By entry. */
  async #accountsOf(record: LoggedRecord, timeMs: number): Promise<readonly Account[]> {
    const { payload } = record.transaction;
    const retryOf = this.#admissions.history.add(record, timeMs);
    if (payload.kind === 'mutation')
      return [{ ...(await this.#admissions.ofMutation(record, payload, timeMs))?.row, retryOf }];
    if (payload.kind === 'spooled-record')
      return payload.entries.map((one, entry) =>
        'gap' in one ? { exception: 'unobserved' } : this.#admissions.ofSpooled(one, record.index, entry, timeMs),
      );
    if (payload.kind === 'finding' && record.leaf.result.decision === 'DONE')
      return [
        { exception: 'finding', author: UNKNOWN_AUTHOR, notes: payload.objects.map((object) => foundText(object)) },
      ];
    if (payload.kind === 'data-loss') {
      const { rows } = await dataLosses(this.#source, { ...ALL_CHANGES, sinceMs: 0, untilMs: timeMs });
      return rows.filter((row) => row.record === record.index);
    }
    const opposed = opposedBy(record);
    if (opposed !== undefined) return [oppositionOf(record, timeMs, await this.#decisions.proposal(opposed))];
    return eventsIn(record, timeMs, { ...ALL_CHANGES, sinceMs: timeMs, untilMs: timeMs });
  }

  /** The gaps and times with an open gate that the reports in this block have begun or ended. */
  async #openTimesIn({ index, block, records }: LoggedBlock): Promise<readonly Row[]> {
    const clusters = records.flatMap(({ transaction: { payload } }) =>
      payload.kind === 'scope-seen' || (payload.kind === 'canary-report' && payload.transitions.length > 0)
        ? [payload.cluster]
        : [],
    );
    const changed: Row[] = [];
    for (const cluster of new Set(clusters)) {
      const upTo = async (leaf: number, timeMs: number): Promise<readonly Row[]> => {
        const scope = scopeUpTo({ ...block, index: leaf });
        const gaps = await openZoneGaps(this.#source, scope, cluster, this.#decisions.configuration);
        return [
          ...(gaps ?? []),
          ...(await openGates(
            this.#source,
            scopeUpTo({ ...block, index: leaf, timeMs }),
            cluster,
            this.#decisions.configuration,
          )),
        ];
      };
      const before = new Set(
        (await upTo(index - records.length - 1, block.timeMs - 1)).map((row) => JSON.stringify(row)),
      );
      for (const row of await upTo(index, block.timeMs))
        if (!before.has(JSON.stringify(row))) changed.push({ ...row, operation: row.until === null ? 'BEGIN' : 'END' });
    }
    return changed;
  }
}
