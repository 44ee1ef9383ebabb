import { AMENDED_KEY, amendmentKey } from '../modules/amendments/state-keys.ts';
import type { Amendment } from '../modules/amendments/types.ts';
import type { VerifiedRecord } from './answer.ts';
import { entriesFor } from './bundle.ts';
import type { ChainReader } from './reader.ts';
import { documentOf } from './state-values.ts';

/** What votes have said about these records since, for example that one is retracted. */
export async function amendmentsOf(
  reader: ChainReader,
  records: readonly number[],
): Promise<ReadonlyMap<number, Amendment>> {
  if (records.length === 0) return new Map();
  const listed = documentOf((await reader.state([AMENDED_KEY])).values, AMENDED_KEY) ?? [];
  const amended = listed.filter((index) => records.includes(index));
  if (amended.length === 0) return new Map();
  const { values } = await reader.state(amended.map(amendmentKey));
  return new Map(amended.map((index) => [index, documentOf(values, amendmentKey(index)) as Amendment]));
}

/** The state entries for the bundle of a record. Released verifiers refuse the entry of an amendment, so it is added only if it contradicts the record. */
export async function entriesToExport(
  reader: ChainReader,
  { index, transaction }: VerifiedRecord,
): Promise<readonly string[]> {
  const action = (await amendmentsOf(reader, [index])).get(index)?.action;
  return [
    ...entriesFor(transaction.payload),
    ...(action === 'retract' || action === 'correct' ? [amendmentKey(index)] : []),
  ];
}
