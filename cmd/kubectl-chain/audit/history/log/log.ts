import { KEY } from '../../../../../src/execution/state-keys.ts';
import type { Finding } from '../../../../../src/modules/findings/types.ts';
import { documentOf } from '../../../../../src/review/chain/state-documents.ts';
import type { RecordJson } from '../../../../../src/review/records/record.ts';
import { inline } from '../../../../../src/text/terminal.ts';
import type { Session } from '../../../core/chain/session.ts';
import { printPaged } from '../../../core/output/pager.ts';
import { formatOf, hasRows, isTable, printList, printOne } from '../../../core/output/print.ts';
import { tell } from '../../../core/terminal/tell.ts';
import { paintDiff } from '../../../core/terminal/terminal.ts';
import { isFiltered, type AuditOptions, type Query } from '../audit-query.ts';
import type { SearchResult, Sources } from '../audit-search.ts';
import { passes } from '../vote-filter.ts';
import { auditView, columnsForPeople, type Layout } from './columns.ts';
import { contentReader, type ContentReader } from './content-reader.ts';
import {
  bypassesFor,
  bypassRow,
  FINDING_HEADERS,
  findingCells,
  findingsFor,
  isRelevant,
  nextStep,
  openFindingNotes,
} from './finding-rows.ts';
import { recordRows } from './record-rows.ts';
import { withoutRetries } from './retries.ts';
import type { AuditRow, RowContext } from './row.ts';
import { NO_VOTE } from './vote-facts.ts';
import { wrappedRows, type Cells } from './wrapped-table.ts';

const COLUMNS_DEFAULT = 100;
/** With --follow, each round reads the open findings and this many of the newest. */
const FOLLOWED_FINDINGS = 10;

interface Printed {
  readonly count: number;
  readonly hasMore: boolean;
}

const versionOf = ({ cluster, id, state, objects }: Finding): string => `${cluster} ${id} ${state} ${objects.length}`;

/** Makes the rows of `audit`, and prints them in the requested format. With --follow, `print` is called for each round. */
export class Log {
  readonly #session: Session;
  readonly #options: AuditOptions;
  /** True for the layout for people. */
  readonly #isLog: boolean;
  readonly #context: RowContext;
  /** A finding is shown again when it has changed. */
  readonly #seenFindings = new Set<string>();
  #contentReader: Promise<ContentReader> | undefined;
  #isContinued = false;
  #hasHeaders = false;
  #hasNotedHiddenValues = false;

  constructor(session: Session, options: AuditOptions, isLog: boolean) {
    this.#session = session;
    this.#options = options;
    this.#isLog = isLog;
    this.#context = {
      session,
      identity: async () => (await (this.#contentReader ??= contentReader(session, options, isLog))).identity,
      withDiffs: options.diff === true,
    };
  }

  /** The lines of one record. */
  async printLines(lines: readonly RecordJson[], sources: Sources): Promise<void> {
    const rows = await this.#recordRows(lines, sources);
    const [only] = rows;
    if (this.#isLog) await this.#write(rows, { ...(await this.#layout(null)), namesCluster: false });
    else if (only !== undefined && rows.length === 1)
      await printOne(this.#session.terminal, this.#options, auditView, only);
    else await printList(this.#session.terminal, this.#options, auditView, rows);
    await this.#noteHiddenValues();
  }

  /** `extra` has the fields of the list in JSON. */
  async print(found: SearchResult, query: Query, limit: number, extra: object = {}): Promise<Printed> {
    // In parallel, so that both connections to the node are open before many contents are requested at once.
    const [layout, findings] = await Promise.all([this.#layout(query.namespace), this.#newFindings(found, query)]);
    const printed =
      this.#isLog && this.#options.findings === true && !isFiltered(this.#options)
        ? await this.#printFindings(layout, found, findings, limit)
        : await this.#printHistory(layout, found, findings, query, limit, extra);
    await this.#noteHiddenValues();
    if (printed.count === 0 && this.#isLog && !this.#isContinued) this.#session.terminal.stderr('No resources found\n');
    for (const finding of findings) this.#seenFindings.add(versionOf(finding));
    this.#isContinued = true;
    return printed;
  }

  async #newFindings({ votes, proposals }: Sources, query: Query): Promise<readonly Finding[]> {
    // A finding has no actor, operation or decision for a filter to match.
    if (isFiltered(this.#options) || this.#options.raw === true) return [];
    // Names and custom columns list only records.
    if (hasRows(formatOf(this.#options.output)) && !isTable(this.#options)) return [];
    const findings: Finding[] = [];
    for (const one of await findingsFor(this.#session, query, this.#isContinued ? FOLLOWED_FINDINGS : Infinity)) {
      if (this.#seenFindings.has(versionOf(one)) || !isRelevant(one, query)) continue;
      if (query.votes === undefined || passes(query.votes, await votes.ofFinding(one), proposals)) findings.push(one);
    }
    return findings;
  }

  async #recordRows(lines: readonly RecordJson[], sources: Sources): Promise<readonly AuditRow[]> {
    const isBare = this.#options.raw === true || this.#options.output === 'name';
    return isBare
      ? lines.map((line) => ({ ...line, ...NO_VOTE, change: [] }))
      : recordRows(this.#context, lines, sources);
  }

  async #printHistory(
    layout: Layout,
    found: SearchResult,
    findings: readonly Finding[],
    query: Query,
    limit: number,
    extra: object,
  ): Promise<Printed> {
    const [{ reader, terminal }, options] = [this.#session, this.#options];
    const lines = options.all === true || !this.#isLog ? found.lines : await withoutRetries(reader, found);
    const recorded = await this.#recordRows(lines, found);
    const unrecorded = await this.#unrecordedRows(found, findings, query, limit + 1);
    // Scripts expect each item of a list to be a record, so only tables have both kinds of row in one list.
    const all = [...recorded, ...(isTable(options) ? unrecorded : [])];
    const rows = all.toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time)).slice(0, limit);
    const [namesObject, namesCluster] = [query.chain?.by !== 'object', layout.namesCluster && query.chain === null];
    if (this.#isLog) await this.#write(rows, { ...layout, namesObject, namesCluster });
    else if (rows.length + unrecorded.length > 0 || !this.#isContinued) {
      const cut = unrecorded.length > limit && { truncated: true, provenComplete: false };
      const fields = { ...extra, ...cut, unrecorded: unrecorded.slice(0, limit) };
      await printList(terminal, { ...options, isContinued: this.#hasHeaders }, auditView, rows, fields);
      this.#hasHeaders ||= rows.length > 0;
    }
    if (!this.#isLog && options.findings === true && isTable(options)) tell(terminal, ...openFindingNotes(findings));
    const count = isTable(options) ? rows.length : rows.length + unrecorded.length;
    return { count, hasMore: found.hasMore || all.length > limit };
  }

  async #unrecordedRows(
    found: SearchResult,
    findings: readonly Finding[],
    query: Query,
    limit: number,
  ): Promise<readonly AuditRow[]> {
    // A cut list must not seem to reach further back than its records do.
    const oldest = found.hasMore ? found.lines.at(-1) : undefined;
    const sinceMs = oldest === undefined ? 0 : Date.parse(oldest.time);
    const shownFindings = findings.filter(({ closedMs }) => (closedMs ?? Infinity) >= sinceMs);
    const { bypasses, cut } = await bypassesFor(this.#session, shownFindings, query);
    for (const { id, objects } of cut)
      this.#session.terminal.stderr(
        `note: finding/${id} lists only its first ${objects.length} objects, so changes may be missing here\n`,
      );
    const newest = bypasses
      .filter(({ last }) => last.reportedMs >= sinceMs)
      .toSorted((a, b) => b.last.reportedMs - a.last.reportedMs);
    const rows: AuditRow[] = [];
    for (const bypass of newest.slice(0, limit))
      rows.push(await bypassRow(this.#context, bypass, await found.votes.ofFinding(bypass.finding)));
    return rows;
  }

  async #printFindings(
    layout: Layout,
    found: SearchResult,
    findings: readonly Finding[],
    limit: number,
  ): Promise<Printed> {
    const { terminal } = this.#session;
    // The limit must cut closed findings before open ones.
    const shown = findings
      .toSorted((a, b) => Number(a.closedMs !== null) - Number(b.closedMs !== null))
      .slice(0, limit);
    const cells: Cells[] = [];
    for (const finding of shown) {
      const ratified = finding.state === 'RATIFIED' ? (await found.votes.ofFinding(finding)).approval : '';
      cells.push(findingCells(finding, layout.plain(ratified), layout));
    }
    if (cells.length > 0) terminal.stdout(this.#table(FINDING_HEADERS, cells).join(''));
    // Double signing, and approved changes that were never stored, are records and have no number.
    const rows = await this.#recordRows(found.lines, found);
    if (cells.length > 0 && rows.length > 0) terminal.stdout('\n');
    await this.#write(rows, layout);
    tell(terminal, ...nextStep(shown, layout.namesCluster));
    return { count: shown.length + rows.length, hasMore: found.hasMore || findings.length > limit };
  }

  async #layout(namespace: string | null): Promise<Layout> {
    const { reader, terminal } = this.#session;
    const { values } = await reader.state([KEY.orgs, KEY.clusters]);
    const [org, ...others] = documentOf(values, KEY.orgs) ?? [];
    // Unlike `withoutOrg`, this also shortens the names of former members. The company may be called `proposal`.
    const prefix = new RegExp(`(?<=^| )${RegExp.escape(org ?? '')}/(?!\\d+\\b)`, 'g');
    return {
      nowMs: terminal.nowMs(),
      namespace,
      namesCluster: (documentOf(values, KEY.clusters) ?? []).length > 1,
      namesObject: true,
      withDiffs: this.#context.withDiffs,
      plain: (text) => (others.length === 0 ? text.replace(prefix, '') : text),
    };
  }

  async #write(rows: readonly AuditRow[], layout: Layout): Promise<void> {
    if (rows.length === 0) return;
    const { terminal } = this.#session;
    const { diff = false, pager = true, follow, watch } = this.#options;
    const columns = columnsForPeople(layout);
    const cells = rows.map((row) => Object.values(columns).map((cell) => cell(row)));
    const [header = '', ...texts] = this.#table(Object.keys(columns), cells);
    const entries = rows.map(
      ({ diff: lines = [] }, i) =>
        `${texts[i]}${lines.length === 0 ? '' : `${paintDiff(terminal, lines.map(inline))}\n`}`,
    );
    await printPaged(terminal, { pager: pager && diff && !follow && !watch }, 'stdout', header + entries.join(''));
  }

  /** Says once why the values are hidden, if a row needed them. */
  async #noteHiddenValues(): Promise<void> {
    const { note } = (await this.#contentReader) ?? {};
    if (note === undefined || this.#hasNotedHiddenValues) return;
    tell(this.#session.terminal, `note: ${note}`);
    this.#hasNotedHiddenValues = true;
  }

  #table(headers: readonly string[], rows: readonly Cells[]): readonly string[] {
    return wrappedRows([headers.map((header) => [header]), ...rows], this.#session.terminal.columns ?? COLUMNS_DEFAULT);
  }
}
