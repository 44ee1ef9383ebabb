/** The two tables in which `audit` prints its rows. */
import { shortUser } from '../../../../../src/governance/accounts.ts';
import { referenceText, resourceCell, type RecordJson } from '../../../../../src/review/records/record.ts';
import { ageOf } from '../../../../../src/text/durations.ts';
import type { Column, View } from '../../../core/output/print.ts';
import { recordView } from '../../../core/records/record-view.ts';
import { markedName } from './vote-facts.ts';
import { isChange, objectWords } from './change-words.ts';
import type { AuditRow, Unrecorded } from './row.ts';

/** `show`, `--diff` and the table for programs have the whole reason. */
const REASON_CHARS_MAX = 120;

/** What `show` takes. */
const indexOf = (row: RecordJson | Unrecorded): string =>
  'finding' in row ? `finding/${row.finding}` : referenceText(row);

/** Nobody gave a reason for a change that was not admitted, so its row says why it was not. */
function reasonCell(row: AuditRow): string {
  if ('finding' in row || !isChange(row)) return row.reason;
  // The cell for the approval already says NO-QUORUM.
  if (row.decision === 'RECORDED') return '';
  if (row.decision === 'ADMITTED' || row.reason !== '') return row.reason;
  if (row.decision === 'WAITING') return 'a witness is missing';
  return row.code === 'GOVERNANCE_VOTES_REQUIRED' ? 'needed votes' : row.code;
}

export interface Layout {
  readonly nowMs: number;
  /** The namespace that was asked for, which the rows need not repeat. */
  readonly namespace: string | null;
  readonly namesCluster: boolean;
  readonly namesObject: boolean;
  readonly withDiffs: boolean;
  /** Removes the name of the only company from the members in a text. */
  readonly plain: (text: string) => string;
}

/** By header. Each text of a cell begins a line. */
export function columnsForPeople(layout: Layout): Readonly<Record<string, (row: AuditRow) => readonly string[]>> {
  const { nowMs, namespace, namesCluster, namesObject, withDiffs, plain } = layout;
  const shortened = (text: string): string =>
    withDiffs || text.length <= REASON_CHARS_MAX ? text : `${text.slice(0, REASON_CHARS_MAX).toWellFormed()}...`;
  const objectOf = (row: AuditRow): string =>
    'finding' in row || isChange(row) || row.proposal === null
      ? objectWords(row, namespace)
      : `proposal/${row.proposal}`;
  return {
    INDEX: (row) => [indexOf(row)],
    AGE: ({ time }) => [ageOf(time, nowMs)],
    BY: (row) => ['finding' in row ? 'unknown' : isChange(row) ? shortUser(row.actor) : plain(row.actor)],
    ...(namesCluster && { CLUSTER: ({ cluster }) => [cluster] }),
    ...(namesObject && { OBJECT: (row) => [objectOf(row)] }),
    CHANGE: ({ change }) => change,
    'APPROVED BY': ({ approval }) => [plain(approval)],
    REASON: (row) => [shortened(reasonCell(row))],
  };
}

/** A change without a record has only these cells of a record. */
const UNRECORDED_CELLS: Readonly<Record<string, (row: Unrecorded, nowMs: number) => string>> = {
  INDEX: indexOf,
  AGE: ({ time }, nowMs) => ageOf(time, nowMs),
  RESOURCE: (row) => resourceCell({ ...row, subresource: '' }),
  NAMESPACE: ({ namespace }) => namespace,
  NAME: ({ name }) => name,
  DECISION: () => 'UNRECORDED',
  CLUSTER: ({ cluster }) => cluster,
};

const ofRecord = (column: Column<RecordJson>): Column<AuditRow> => ({
  ...column,
  cell: (row, nowMs) =>
    'finding' in row ? (UNRECORDED_CELLS[column.header]?.(row, nowMs) ?? '') : column.cell(row, nowMs),
});

/** Scripts split a row at spaces, so the cells with spaces come last. Only the very last may have several in a row. */
export const auditView: View<AuditRow> = {
  kind: recordView.kind,
  name: (row) => ('finding' in row ? indexOf(row) : recordView.name(row)),
  columns: [
    ...recordView.columns.map(ofRecord),
    ofRecord({ header: 'SIGNED-WITH', cell: ({ passkey }) => (passkey ? 'passkey' : '') }),
    { header: 'AUTHOR', cell: ({ author }) => author.replaceAll(', ', ',') },
    { header: 'APPROVERS', cell: ({ approvers }) => approvers.map((one) => markedName(one, '')).join(',') },
    {
      header: 'RATIFIERS',
      cell: ({ ratification }) => (ratification?.approvers ?? []).map((one) => markedName(one, '')).join(','),
    },
    { header: 'APPROVAL', cell: ({ approval }) => approval },
    { header: 'CHANGE', cell: ({ change }) => change.join('; ').replaceAll(/ +/g, ' ') },
    { header: 'REASON', cell: reasonCell },
  ],
};
