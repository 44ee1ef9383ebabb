import { recordOf, type VerifiedRecord } from '../../../../src/client/answer.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Session } from '../chain/session.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { RecordJson } from '../../../../src/review/records/record.ts';

/** `17`, or `17.3`: one entry of a record of many. */
export interface RecordReference {
  readonly index: number;
  readonly entry: number | null;
}

export function parseReference(text: string): RecordReference | null {
  const found = /^(\d{1,15})(?:\.(\d{1,3}))?$/.exec(text);
  if (found === null) return null;
  return { index: Number(found[1]), entry: found[2] === undefined ? null : Number(found[2]) };
}

/** The selected lines of one record. Throws CLI_NOT_FOUND for a missing entry. */
export function linesAt(described: readonly RecordJson[], { index, entry }: RecordReference): readonly RecordJson[] {
  const meant = entry === null ? described : described.filter((line) => line.entry === entry);
  if (meant.length === 0) throw new ChainError('CLI_NOT_FOUND', { what: `record ${index}.${entry}` });
  return meant;
}

/** One record by index, with the results of the observers. Throws CLI_NOT_FOUND for the leaf of a block or an index beyond the log. */
export async function recordByIndex({ reader }: Session, index: number): Promise<VerifiedRecord> {
  const head = await reader.head();
  const missing = new ChainError('CLI_NOT_FOUND', { what: `record ${index}` });
  if (head === undefined || index >= head.state.logSize) throw missing;
  const [leaf] = await reader.leaves([index]);
  if (leaf?.decoded.kind !== 'transaction') throw missing;
  const record = recordOf(leaf);
  if (record.transaction.payload.kind !== 'mutation') return record;
  // The page with this record also contains its observations.
  const kind = record.transaction.payload.kind;
  const page = await reader.records({ kind, before: String(index + 1), limit: '1' });
  return page.records.find((candidate) => candidate.index === index) ?? record;
}

/** `7` or `record/7`. Throws CLI_USAGE. */
export function recordIndex(word: string): number {
  const index = /^(?:records?\/)?(0|[1-9]\d{0,14})$/.exec(word)?.[1];
  if (index === undefined) throw usageError(`"${word}" is not a record: write record/7 or 7`);
  return Number(index);
}
