import { KEY } from '../../../../../src/execution/state-keys.ts';
import type { Finding } from '../../../../../src/modules/findings/types.ts';
import type { Session } from '../../../core/chain/session.ts';
import { documentOf } from '../../../../../src/review/chain/state-documents.ts';
import { ageOf } from '../../../../../src/text/durations.ts';
import { printPaged } from '../../../core/output/pager.ts';
import type { RecordJson } from '../../../../../src/review/records/record.ts';
import { paintDiff } from '../../../core/terminal/terminal.ts';
import { isFiltered, type AuditOptions, type Query } from '../audit-query.ts';
import type { SearchResult, Sources } from '../audit-search.ts';
import { ApprovalWords } from './approval-words.ts';
import { contentReader, type ContentReader } from './content-reader.ts';
import {
  bypassesFor,
  bypassRow,
  FINDING_HEADERS,
  findingCells,
  findingsFor,
  isRelevant,
  nextStep,
} from './finding-rows.ts';
import { recordRows } from './record-rows.ts';
import { withoutRetries } from './retries.ts';
import type { LogRow, RowContext } from './row.ts';
import { wrappedRows, type Cells } from './wrapped-table.ts';
import { tell } from '../../../core/terminal/tell.ts';
import { inline } from '../../../../../src/text/terminal.ts';

const COLUMNS_DEFAULT = 100;
/** `show` and `--diff` have the whole reason. */
const REASON_CHARS_MAX = 120;
/** With --follow, each round reads the open findings and this many of the newest. */
const FOLLOWED_FINDINGS = 10;

interface Printed {
  readonly count: number;
  readonly hasMore: boolean;
}

interface Context extends RowContext {
  readonly namesCluster: boolean;
}

const versionOf = ({ cluster, id, state, objects }: Finding): string => `${cluster} ${id} ${state} ${objects.length}`;

/** `audit` as people read it: who changed what, who approved, and why. With --follow, `print` is called for each round. */
export class Log {
  readonly #session: Session;
  readonly #options: AuditOptions;
  /** A finding is shown again when it has changed. */
  readonly #seenFindings = new Set<string>();
  #contentReader: Promise<ContentReader> | undefined;
  #isContinued = false;

  constructor(session: Session, options: AuditOptions) {
    this.#session = session;
    this.#options = options;
  }

  async printLines(lines: readonly RecordJson[], sources: Sources): Promise<void> {
    await this.#write(await recordRows(await this.#context(sources, null), lines, sources), true);
  }

  async print(found: SearchResult, query: Query, limit: number): Promise<Printed> {
    const [session, options] = [this.#session, this.#options];
    // A finding has no actor, operation, decision or proposal for a filter to match.
    const hasFindings = !isFiltered(options) && options.proposal === undefined;
    // In parallel, so that both connections to the node are open before many contents are requested at once.
    const [context, all] = await Promise.all([
      this.#context(found, query.namespace),
      findingsFor(session, query, this.#isContinued || !hasFindings ? FOLLOWED_FINDINGS : Infinity),
    ]);
    const findings = all.filter(
      (one) => hasFindings && !this.#seenFindings.has(versionOf(one)) && isRelevant(one, query),
    );
    const printed =
      options.findings === true && hasFindings
        ? await this.#printFindings(context, found, findings, limit)
        : await this.#printHistory(context, found, findings, query, limit);
    if (printed.count === 0 && !this.#isContinued) session.terminal.stderr('No resources found\n');
    for (const finding of findings) this.#seenFindings.add(versionOf(finding));
    this.#isContinued = true;
    return printed;
  }

  async #printHistory(
    context: Context,
    found: SearchResult,
    findings: readonly Finding[],
    query: Query,
    limit: number,
  ): Promise<Printed> {
    // A cut list must not seem to reach further back than its records do.
    const oldest = found.hasMore ? found.lines.at(-1) : undefined;
    const sinceMs = oldest === undefined ? 0 : Date.parse(oldest.time);
    const shownFindings = findings.filter(({ closedMs }) => (closedMs ?? Infinity) >= sinceMs);
    const { bypasses: all, cut } = await bypassesFor(this.#session, shownFindings, query);
    const bypasses = all
      .filter(({ last }) => last.reportedMs >= sinceMs)
      .toSorted((a, b) => b.last.reportedMs - a.last.reportedMs);
    const lines = this.#options.all === true ? found.lines : await withoutRetries(this.#session.reader, found);
    const rows = [...(await recordRows(context, lines, found))];
    for (const bypass of bypasses.slice(0, limit)) rows.push(await bypassRow(context, bypass));
    const shown = rows.toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time)).slice(0, limit);
    await this.#write(shown, query.chain?.by !== 'object', context.namesCluster && query.chain === null);
    for (const { id, objects } of cut)
      this.#session.terminal.stderr(
        `note: finding/${id} lists only its first ${objects.length} objects, so changes may be missing here\n`,
      );
    return { count: shown.length, hasMore: found.hasMore || lines.length + bypasses.length > limit };
  }

  async #printFindings(
    context: Context,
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
    for (const finding of shown) cells.push(await findingCells(context, finding, context.namesCluster));
    if (cells.length > 0) terminal.stdout(this.#table(FINDING_HEADERS, cells).join(''));
    // Double signing, and approved changes that were never stored, are records and have no number.
    const rows = [...(await recordRows(context, found.lines, found))];
    if (cells.length > 0 && rows.length > 0) terminal.stdout('\n');
    await this.#write(rows, true, context.namesCluster);
    tell(terminal, ...nextStep(shown, context.namesCluster));
    return { count: shown.length + rows.length, hasMore: found.hasMore || findings.length > limit };
  }

  async #context({ proposals }: Sources, namespace: string | null): Promise<Context> {
    const session = this.#session;
    const { values } = await session.reader.state([KEY.orgs, KEY.clusters]);
    return {
      session,
      namespace,
      approvals: new ApprovalWords(
        session.reader,
        proposals,
        documentOf(values, KEY.orgs) ?? [],
        session.terminal.nowMs(),
      ),
      identity: async () => (await (this.#contentReader ??= contentReader(session, this.#options))).identity,
      withDiffs: this.#options.diff === true,
      namesCluster: (documentOf(values, KEY.clusters) ?? []).length > 1,
    };
  }

  async #write(rows: readonly LogRow[], namesObject: boolean, namesCluster = false): Promise<void> {
    if (rows.length === 0) return;
    const { terminal } = this.#session;
    const { diff = false, pager = true, follow, watch } = this.#options;
    const shortened = (text: string): string =>
      diff || text.length <= REASON_CHARS_MAX ? text : `${text.slice(0, REASON_CHARS_MAX).toWellFormed()}...`;
    const columns: Readonly<Record<string, (row: LogRow) => readonly string[]>> = {
      INDEX: ({ index }) => [index],
      AGE: ({ time }) => [ageOf(time, terminal.nowMs())],
      BY: ({ by }) => [by],
      ...(namesCluster && { CLUSTER: ({ cluster }) => [cluster] }),
      ...(namesObject && { OBJECT: ({ object }) => [object] }),
      CHANGE: ({ change }) => change,
      'APPROVED BY': ({ approvedBy }) => [approvedBy],
      REASON: ({ reason }) => [shortened(reason)],
    };
    const cells = rows.map((row) => Object.values(columns).map((cell) => cell(row)));
    const [header = '', ...texts] = this.#table(Object.keys(columns), cells);
    const entries = rows.map(
      (row, i) => `${texts[i]}${row.diff.length === 0 ? '' : `${paintDiff(terminal, row.diff.map(inline))}\n`}`,
    );
    await printPaged(terminal, { pager: pager && diff && !follow && !watch }, 'stdout', header + entries.join(''));
    const { note } = (await this.#contentReader) ?? {};
    if (note !== undefined && !this.#isContinued) tell(terminal, `note: ${note}`);
  }

  #table(headers: readonly string[], rows: readonly Cells[]): readonly string[] {
    return wrappedRows([headers.map((header) => [header]), ...rows], this.#session.terminal.columns ?? COLUMNS_DEFAULT);
  }
}
