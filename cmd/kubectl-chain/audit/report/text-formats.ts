import { jsonText } from '../../core/output/json.ts';
import { apiVersion } from '../../core/output/print.ts';
import { tableLine } from '../../core/output/table.ts';
import { sourceText } from '../../../../src/review/proposal/source.ts';
import { passkeyApprovers } from '../history/approvals/approvers.ts';
import type { Report, Summary } from './collect.ts';
import { headline, piecesOf } from './headline.ts';
import { passkeyLines, termText } from './owners.ts';
import { approverText, effectText, ratificationText, referenceOf, shortTime, type Row } from './row.ts';
import { verdictTitle } from './verdict.ts';
import { COLUMNS, inline, multiline } from '../../../../src/text/terminal.ts';

type Column = readonly [header: string, cell: (row: Row) => string];

const numberCell = (value: number | null): string => (value === null ? '' : String(value));
const unresolvedCell = ({ unresolved }: Row): string => (unresolved ? 'UNRESOLVED' : '');
/** The verdict says why a gap counts, so that its line stays as earlier releases wrote it. */
const harmlessCell = (row: Row): string => (row.effect?.harmless === true ? effectText(row) : '');
const approversCell = ({ approvers }: Row): string => approvers.map(approverText).join(', ');

export function* jsonLines(report: Report): Generator<string> {
  yield `${jsonText({ apiVersion, kind: 'ReportSummary', ...report.summary })}\n`;
  for (const row of report.rows()) yield `${jsonText({ apiVersion, kind: 'ReportRow', ...row })}\n`;
}

const TABLE: readonly Column[] = [
  ['EXCEPTION', ({ exception }) => exception ?? ''],
  ['TIME', ({ time }) => `${time.slice(0, 19)}Z`],
  ['RECORD', referenceOf],
  ['CLUSTER', ({ cluster }) => cluster],
  ['NAMESPACE', ({ namespace }) => namespace],
  ['OPERATION', ({ operation }) => operation],
  ['OBJECT', ({ object }) => object],
  ['AUTHOR', ({ author }) => author],
  ['APPROVERS', approversCell],
  ['POLICY', ({ policies }) => policies.join(',')],
  ['APPLIED-BY', ({ appliedBy }) => appliedBy],
  ['STORED', ({ stored }) => stored],
  ['BASIS', ({ basis }) => basis],
  [
    'REASON',
    (row) =>
      [
        unresolvedCell(row),
        row.reason,
        sourceText(row.source),
        ratificationText(row),
        row.agreedBy ?? '',
        ...row.notes,
        harmlessCell(row),
      ]
        .filter((text) => text !== '')
        .join('; '),
  ],
];
/** A longer cell moves the rest of its line, and does not widen all others. */
const COLUMN_WIDTH_MAX = 80;

function wrapped(pieces: readonly string[]): string {
  const lines: string[] = [];
  for (const piece of pieces.map(inline)) {
    const fits = lines.length > 0 && `  ${lines.at(-1)} ${piece}`.length <= COLUMNS;
    lines.push(fits ? `${lines.pop()} ${piece}` : piece);
  }
  return lines.join('\n  ');
}

/** A company in which no team owns anything needs no word about its committee. */
function ownerLines(summary: Summary): readonly string[] {
  const { committees, owners } = summary;
  if (owners.length === 0) return [];
  return [
    ...committees.map((term) => `committee of ${term.org}, ${termText(term, summary)}: ${term.members.join(', ')}`),
    ...owners.map(
      (term) =>
        `owner of ${term.namespaces.join(', ')}, ${termText(term, summary)}: team ${term.team}; a change needs ${term.votes}`,
    ),
  ].map(inline);
}

/** Like `table`, without holding the rows. */
export function* tableLines(report: Report, withHeaders: boolean): Generator<string> {
  const headers = TABLE.map(([header]) => header);
  const cellsOf = (row: Row): readonly string[] => TABLE.map(([, cell]) => inline(cell(row)) || '<none>');
  let widths = headers.map(({ length }) => length);
  let isEmpty = true;
  for (const row of report.listedRows()) {
    widths = cellsOf(row).map(({ length }, i) => Math.max(widths[i] ?? 0, Math.min(length, COLUMN_WIDTH_MAX)));
    isEmpty = false;
  }
  const firstLines = [
    wrapped(verdictTitle(report.summary.verdict).split(' ')),
    ...headline(report.summary).map((line) => wrapped(piecesOf(line))),
    ...ownerLines(report.summary),
    ...passkeyLines(report.summary).map(inline),
  ];
  if (withHeaders) yield `${firstLines.join('\n')}\n`;
  if (withHeaders && !isEmpty) yield `\n${tableLine(headers, widths)}`;
  for (const row of report.listedRows()) yield tableLine(cellsOf(row), widths);
}

/** Where a spreadsheet would begin a formula. It may also split cells at semicolons and line breaks, depending on its language. */
const FORMULA = /(^|[;\n])(?=[\s"]*[=+\-@\uff1d\uff0b\uff0d\uff20])/g;
/** Text that a spreadsheet would turn into a number, a date or a truth value, such as the ticket 0042. */
const CONVERTED = /^\s*(?:[$(.]?\d[\d\s.,:/eE+%)-]*|true|false)\s*$/i;

/** Text of other people stays text: an apostrophe keeps a spreadsheet from interpreting it. */
function textCell(text: string): string {
  const visible = multiline(text);
  return CONVERTED.test(visible) ? `'${visible}` : visible.replace(FORMULA, "$1'");
}

const CSV: readonly Column[] = [
  ['Exception', ({ exception }) => exception ?? ''],
  ['Time (UTC)', ({ time }) => shortTime(time)],
  ['Type', ({ type }) => type],
  ['Cluster', ({ cluster }) => textCell(cluster)],
  ['Namespace', ({ namespace }) => textCell(namespace)],
  ['Operation', ({ operation }) => operation],
  ['Object', ({ object }) => textCell(object)],
  ['Author', ({ author }) => textCell(author)],
  ['Approvers (UTC)', (row) => textCell(approversCell(row))],
  ['Reason or ticket', ({ reason }) => textCell(reason)],
  ['Policy', ({ policies }) => textCell(policies.join(', '))],
  ['Applied by', ({ appliedBy }) => textCell(appliedBy)],
  ['Stored', ({ stored }) => stored],
  ['Ratification', (row) => textCell(ratificationText(row))],
  ['Notes', ({ notes }) => textCell(notes.join('; '))],
  ['Proposal', ({ proposal }) => numberCell(proposal)],
  ['Record', ({ record }) => numberCell(record)],
  ['Entry', ({ entry }) => numberCell(entry)],
  ['Basis', ({ basis }) => basis],
  ['Unresolved', unresolvedCell],
  ['Second person', ({ secondPerson }) => (secondPerson === undefined ? '' : secondPerson ? 'yes' : 'no')],
  ['Source (stated by the proposer)', ({ source }) => textCell(source?.url ?? '')],
  ['Commit (stated by the proposer)', ({ source }) => textCell(source?.commit ?? '')],
  ['Finding', ({ finding }) => numberCell(finding ?? null)],
  ['Effect of an outage', (row) => textCell(effectText(row))],
  ['Agreed by', ({ agreedBy = '' }) => agreedBy],
  ['Team', ({ team = '' }) => textCell(team)],
  ['Step-in', ({ stepIn }) => numberCell(stepIn ?? null)],
  ['Signed with a passkey', (row) => textCell(row.passkey ? row.author : passkeyApprovers(row.approvers).join(', '))],
];

/** RFC 4180. Without the byte order mark, Excel does not read it as UTF-8. */
export function* csvLines(report: Report, withHeaders: boolean, columnCount = CSV.length): Generator<string> {
  const columns = CSV.slice(0, columnCount);
  const quoted = (cell: string): string => (/[",;\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
  const line = (cells: readonly string[]): string => `${cells.map(quoted).join(',')}\r\n`;
  if (withHeaders) yield `\uFEFF${line(columns.map(([header]) => header))}`;
  for (const row of report.rows()) yield line(columns.map(([, cell]) => cell(row)));
}
