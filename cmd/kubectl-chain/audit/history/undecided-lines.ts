import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { referenceText, shownDecision, type RecordJson } from '../../../../src/review/records/record.ts';
import { UndecidedWrites } from '../../../../src/review/records/undecided-writes.ts';

const isUndecided = (line: RecordJson): boolean => shownDecision(line) === 'NO-QUORUM';

/** One line for a write that several nodes have spooled in these records, with all of them as witnesses. */
export function mergeUndecided(
  lines: readonly RecordJson[],
  records: readonly VerifiedRecord[],
): readonly RecordJson[] {
  if (!lines.some(isUndecided)) return lines;
  const undecided = new UndecidedWrites();
  const writes = records.toSorted((a, b) => a.index - b.index).flatMap((record) => undecided.add(record));
  const byReference = new Map(writes.map((write) => [referenceText(write), write]));
  return lines.flatMap((line) => {
    if (!isUndecided(line)) return [line];
    const write = byReference.get(referenceText(line));
    return write === undefined ? [] : [{ ...line, witnesses: write.witnesses }];
  });
}

export function undecidedNote(lines: readonly RecordJson[]): string {
  if (!lines.some(isUndecided)) return '';
  return 'note: NO-QUORUM means that the write was admitted while too few nodes were available to decide, so only the nodes that saw it vouch for it. Another line with the same digest (-o wide) may be the same write\n';
}
