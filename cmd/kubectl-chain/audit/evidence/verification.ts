import { amendmentsOf } from '../../../../src/client/amendments.ts';
import type { ProvenApproval } from '../../../../src/client/approvals/approval.ts';
import type { Amendment } from '../../../../src/modules/amendments/types.ts';
import { fileKey } from '../../../../src/modules/notary/state-keys.ts';
import type { NotarisedFile } from '../../../../src/modules/notary/types.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import type { Session } from '../../core/chain/session.ts';
import { notarisedIn, notarisedText, type Notarised } from '../notary/notarised.ts';
import type { View } from '../../core/output/print.ts';
import { amendmentText } from '../../../../src/review/records/record.ts';
import type { Summary } from '../report/collect.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';

type Outcome =
  | 'VALID'
  | 'MATCH'
  | 'DRIFT'
  | 'RETRACTED'
  | 'STALE'
  | 'BODY_ERASED'
  | 'BODY_UNAVAILABLE'
  | 'NOT_LOGGED'
  | 'TAMPERED'
  | 'TOO_NEW'
  | 'UNPROVEN'
  | 'INCOMPLETE';

export interface Verification {
  readonly subject: string;
  readonly outcome: Outcome;
  readonly record: number | null;
  /** Whose votes the object rests on; absent where that was not asked, null where none were needed. */
  readonly proposal?: number | null;
  /** The object is a baseline, which observers attested and nobody voted on. */
  readonly adopted?: true;
  /** Paths at which the object differs from the approved one, because somebody wrote them who needed no votes. */
  readonly unapproved?: readonly string[];
  /** Paths that the control plane has written since the record; their values were not compared. */
  readonly controllerPaths?: readonly string[];
  /** Running Pods of a workload that differ from its template. */
  readonly pods?: readonly {
    readonly name: string;
    readonly outcome: 'MATCH' | 'DRIFT' | 'UNPROVEN';
    readonly differences: readonly string[];
    readonly reason: string;
  }[];
  /** Only if a vote has retracted, corrected or annotated the record. */
  readonly amendment?: Amendment;
  /** Only for a ballot that a passkey signed, with the page on which it did. */
  readonly passkey?: true;
  readonly origin?: string;
  /** Only for a file, oldest first. */
  readonly notarised?: readonly Notarised[];
  /** Only for a bundle. */
  readonly proven?: {
    /** Hash of the genesis. */
    readonly chain: string;
    /** Time of the newest block in the bundle: it proves nothing about later ones. */
    readonly asOf: string;
    readonly time: string | null;
    readonly actor: string | null;
    readonly decision: string | null;
  };
  /** Only for an export with approvals; null if no vote belongs to the record. */
  readonly approval?: ProvenApproval | null;
  /** Only for the export of a period: its chain, its ends, and numbers of records. */
  readonly period?: Readonly<Record<string, string | number>>;
  /** Only for the export of a period: the summary of its report; null if it has no account. */
  readonly account?: Summary | null;
  readonly reason: string;
}

export type Verdict = Omit<Verification, 'subject' | 'record'>;

export const outcomeCode: Readonly<Record<Outcome, number>> = {
  VALID: exitCode.ok, MATCH: exitCode.ok, TAMPERED: exitCode.refused, DRIFT: exitCode.refused, NOT_LOGGED: exitCode.refused,
  RETRACTED: exitCode.refused, UNPROVEN: exitCode.couldNot, INCOMPLETE: exitCode.couldNot, TOO_NEW: exitCode.couldNot,
  STALE: exitCode.couldNot, BODY_ERASED: exitCode.couldNot, BODY_UNAVAILABLE: exitCode.couldNot,
}; // prettier-ignore

export const verificationView: View<Verification> = {
  kind: 'Verification',
  name: ({ subject }) => subject,
  columns: [
    { header: 'SUBJECT', cell: ({ subject }) => subject },
    { header: 'OUTCOME', cell: ({ outcome }) => outcome },
    { header: 'RECORD', cell: ({ record }) => (record === null ? '' : String(record)) },
    { header: 'REASON', cell: ({ reason }) => reason },
  ],
};

/** Adds what a vote has said about the record. Only a negative outcome takes precedence over a retraction. */
export function withAmendment(found: Verification, amendment: Amendment | undefined): Verification {
  if (amendment === undefined) return found;
  const isRetracted = amendment.action === 'retract' && outcomeCode[found.outcome] !== exitCode.refused;
  // Quoted, so that the text cannot go on as a verdict.
  const said = amendmentText({ amendment: { ...amendment, text: JSON.stringify(amendment.text) } });
  return {
    ...found,
    outcome: isRetracted ? 'RETRACTED' : found.outcome,
    amendment,
    reason: `the record was ${said}; ${found.reason}`,
  };
}

/** Since when, and by whom. */
export async function verifyFile(
  { reader, freshness }: Session,
  { name, sha256 }: NotarisedFile,
): Promise<Verification> {
  const { isFresh, reason: problem } = await freshness();
  const { head, values } = await reader.state([fileKey(sha256)]);
  const notarised = notarisedIn(values, sha256);
  const result = (outcome: Verification['outcome'], record: number | null, reason: string): Verification => ({
    subject: `file/${name}`,
    outcome,
    record,
    notarised,
    reason,
  });
  const amendments = await amendmentsOf(
    reader,
    notarised.map(({ record }) => record),
  );
  const standing = notarised.filter(({ record }) => amendments.get(record)?.action !== 'retract');
  const shown = standing.length > 0 ? standing : notarised;
  const [first] = shown;
  // This stays true, however old the state is.
  if (first !== undefined)
    return result('MATCH', first.record, `unchanged since it was notarised by ${notarisedText(shown)}`);
  if (!isFresh) return result('STALE', null, `not notarised up to block ${head.header.height}; ${problem}`);
  const { records } = await reader.records({ object: auditKey.file(name), limit: '1' });
  const [other] = records;
  if (other?.transaction.payload.kind !== 'notarisation')
    return result('NOT_LOGGED', null, `nobody has notarised this content up to block ${head.header.height}`);
  const { org, member } = other.transaction.payload;
  return result('DRIFT', other.index, `${org}/${member} notarised a file with this name, but with different content`);
}
