import { counted } from '../../../../src/codec/english.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { identityIfAny, type Identity } from '../../core/chain/identity.ts';
import { followCommittee, withSession, type Session } from '../../core/chain/session.ts';
import type { KeyOptions } from '../../core/output/options.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { Report } from './collect.ts';
import { diffsOf, hasContent } from './diffs.ts';
import { headline, lineText } from './headline.ts';
import { openZoneLimit } from './gate/open-zones.ts';
import { diffLine } from './page/markup.ts';
import { pagePieces, type Piece } from './page/page.ts';
import { Progress } from './progress.ts';
import { EXCEPTIONS, UNGUARDED, type Row } from './row.ts';
import { flagsOf, scopeOf, type ScopeOptions } from './scope.ts';
import { NodeSource } from './source/node-source.ts';
import { csvLines, jsonLines, tableLines } from './text-formats.ts';
import { verdictTitle } from './verdict.ts';
import { earlierFormatOf, verifyReport } from './verify-report.ts';
import { tell, warn } from '../../core/terminal/tell.ts';

export interface ReportOptions extends ScopeOptions, KeyOptions {
  readonly maxDiffs?: string;
  readonly ungovernedDiffs?: boolean;
  readonly verify?: string;
}

const FORMATS: Readonly<Record<string, (report: Report, withHeaders: boolean) => Iterable<Piece>>> = {
  table: tableLines,
  csv: csvLines,
  html: pagePieces,
  jsonl: jsonLines,
};
/** A node hands out about 150 contents a second. */
const DIFFS_DEFAULT_MAX = 2_000;
const PIECES_PER_WRITE = 100;

/** Returns 2 for a report that is not proven complete or a file that could not be checked, and 1 for a file that differs from it. */
export async function report(terminal: Terminal, options: ReportOptions): Promise<number> {
  const { output = 'table', maxDiffs = String(DIFFS_DEFAULT_MAX), verify: file } = options;
  const format = Object.hasOwn(FORMATS, output) ? FORMATS[output] : undefined;
  if (format === undefined) throw usageError(`unknown output format "${output}": use table, csv, html or jsonl`);
  if (!/^\d{1,9}$/.test(maxDiffs)) throw usageError(`--max-diffs ${maxDiffs}: must be a whole number, or 0 for none`);
  if (file !== undefined && options.asOf === undefined)
    throw usageError('--verify needs the flags that were printed with the report, including --as-of');
  const isBareTable = output === 'table' && options.headers === false;
  await terminal.limitHeapGrowth?.();
  return withSession(terminal, options, async (session) => {
    const scope = await scopeOf(session, { ...options, all: options.all ?? options.ungovernedDiffs ?? false });
    await followCommittee(session);
    const identity = output === 'html' && Number(maxDiffs) > 0 ? await identityIfAny(session, options) : undefined;
    const progress = new Progress(terminal);
    return Report.with(new NodeSource(session.reader, scope.head, progress), scope, progress, async (made) => {
      const earlier = file === undefined ? undefined : await earlierFormatOf(file, isBareTable, made);
      const columnCount = output === 'csv' ? earlier?.csvColumns : undefined;
      const pieces =
        columnCount === undefined ? format(made, options.headers !== false) : csvLines(made, true, columnCount);
      const verdict = file === undefined ? exitCode.ok : await verifyReport(session, identity, pieces, file, earlier);
      if (verdict === exitCode.refused) return verdict;
      if (file === undefined) {
        const withDiff = rowsWithDiff(made, identity ? Number(maxDiffs) : 0, options.ungovernedDiffs === true);
        await print(session, identity, pieces, withDiff, progress);
        const flags = `${flagsOf(scope)} -o ${output}${options.headers === false ? ' --no-headers' : ''}`;
        const { summary } = made;
        const hasFirstLines = output === 'table' && !isBareTable;
        const firstLines = hasFirstLines ? [] : [verdictTitle(summary.verdict), ...headline(summary).map(lineText)];
        for (const line of [...firstLines, ...summary.verdict.notes]) tell(terminal, `note: ${line}`);
        terminal.stderr(summaryNote(made, output));
        // Nobody verifies a table that was only shown on a screen.
        if (output !== 'table' || !terminal.isStdoutTerminal)
          tell(terminal, `note: to verify it: kubectl chain report ${flags} --verify FILE`);
        if (output === 'html' && identity === undefined && Number(maxDiffs) > 0)
          terminal.stderr('note: the page has no diffs: only members may read contents; use --key\n');
      } else await warnOfLaterExceptions(session, made, progress);
      for (const cluster of made.summary.openZones) tell(terminal, `note: ${openZoneLimit(cluster)}`);
      for (const problem of made.summary.problems) warn(terminal, `NOT PROVEN COMPLETE: ${problem}`);
      return made.summary.provenComplete ? verdict : exitCode.couldNot;
    });
  });
}

/** The maker of a report chooses --as-of, and could so leave out what the log learnt later about the period, such as an outage. */
async function warnOfLaterExceptions({ reader, terminal }: Session, made: Report, progress: Progress): Promise<void> {
  const { scope, summary } = made;
  const head = await reader.head();
  if (head === undefined || head.header.timeMs <= scope.asOfMs) return;
  const source = new NodeSource(reader, head, progress);
  const today = await Report.with(
    source,
    { ...scope, head, asOfMs: head.header.timeMs },
    progress,
    async (one) => one.summary,
  );
  if (EXCEPTIONS.some((kind) => today.exceptions[kind] > summary.exceptions[kind]))
    warn(
      terminal,
      `more exceptions in this period were recorded after --as-of. A report made today would begin: ${verdictTitle(today.verdict)}`,
      ...headline(today).map((line) => `  ${lineText(line)}`),
    );
}

/** The rows of one finding share a record. */
const contentKey = ({ record, bypass }: Row): string => `${record} ${bypass?.object ?? ''}`;

/** The first `max` changes with a content: those that needed votes before all others. A page is passed on, so it has the values of ungoverned writes only on request. */
function rowsWithDiff(made: Report, max: number, withUngoverned: boolean): ReadonlySet<string> {
  if (max === 0) return new Set();
  const [first, others]: [string[], string[]] = [[], []];
  for (const row of made.listedRows()) {
    if (row.basis === 'no-policy' && !withUngoverned) continue;
    const isFirst = row.proposal !== null || (row.exception !== null && row.exception !== 'warned');
    const list = isFirst ? first : others;
    if (hasContent(row) && list.length < max) list.push(contentKey(row));
  }
  return new Set([...first, ...others].slice(0, max));
}

async function print(
  session: Session,
  identity: Identity | undefined,
  pieces: Iterable<Piece>,
  withDiff: ReadonlySet<string>,
  progress: Progress,
): Promise<void> {
  const { terminal } = session;
  const batch: Piece[] = [];
  let [asked, unavailable] = [0, 0];
  const write = async (): Promise<void> => {
    const isWanted = (row: Row): boolean => hasContent(row) && withDiff.has(contentKey(row));
    const rows = batch.flatMap((piece) => (typeof piece !== 'string' && isWanted(piece.row) ? [piece.row] : []));
    const diffs = await diffsOf(session, identity, rows);
    const textOf = (piece: Piece): string => {
      if (typeof piece === 'string') return piece;
      const diff = diffs[rows.indexOf(piece.row)] ?? null;
      return diff === null ? piece.text : `${piece.text}${diffLine(diff)}\n`;
    };
    terminal.stdout(batch.splice(0).map(textOf).join(''));
    asked += rows.length;
    unavailable += diffs.filter((diff) => diff === null).length;
    if (rows.length > 0) progress.show('diffs', asked, withDiff.size);
    await terminal.drained?.();
  };
  for (const piece of pieces) if (batch.push(piece) === PIECES_PER_WRITE) await write();
  await write();
  progress.clear();
  if (unavailable > 0)
    terminal.stderr(
      `note: no node provided the content of ${counted(unavailable, 'change')}: it has expired, or this key may not read it\n`,
    );
}

function summaryNote({ summary, scope }: Report, output: string): string {
  const { exceptions, since, until, namespace, provenComplete, controlPlaneWrites } = summary;
  const all = summary.team === null ? 'all namespaces' : `the namespaces of team ${summary.team}`;
  const where = `${namespace === null ? all : `namespace ${namespace}`} of ${summary.clusters.join(', ')}`;
  const gates = Object.entries(summary.gates).map(
    ([cluster, namespaces]) => `note: the gate of ${cluster} covers only the namespaces ${namespaces.join(', ')}\n`,
  );
  const isGuarded = summary.openZones.length === 0 && UNGUARDED.every((kind) => exceptions[kind] === 0);
  const verdict = isGuarded ? ': proven complete' : ': proven complete for the log only';
  const hasUnlisted = ['table', 'html'].includes(output) && summary.changes > summary.governed;
  const unlisted = [
    ...when(hasUnlisted, 'the writes that needed no approval'),
    ...when(controlPlaneWrites > 0, `${counted(controlPlaneWrites, 'write')} of the control plane`),
  ];
  return [
    `note: the report covers ${where}, from ${since} to ${until}${provenComplete ? verdict : ''}\n`,
    ...when(!scope.withControlPlane && unlisted.length > 0, `note: use --all to list ${unlisted.join(', and ')}\n`),
    ...gates,
  ].join('');
}
