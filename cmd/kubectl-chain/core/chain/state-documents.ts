import type { ChainReader } from '../../../../src/client/reader.ts';
import { documentOf } from '../../../../src/client/state-values.ts';
import type { ReadDocuments } from '../../../../src/execution/documents.ts';

export { documentOf };

/** All documents that a list in the state names, such as every policy in force. */
export async function listedDocuments<T>(
  reader: Pick<ChainReader, 'state'>,
  list: string,
  keyOf: (name: string) => string,
): Promise<readonly T[]> {
  const names = documentOf<readonly string[]>((await reader.state([list])).values, list) ?? [];
  if (names.length === 0) return [];
  const { values } = await reader.state(names.map(keyOf));
  return names.flatMap((name) => documentOf<T>(values, keyOf(name)) ?? []);
}

/** Runs a rule of the chain on proven state. `rule` is called again whenever it has asked for documents that were not read yet. */
export async function evaluateOnState<T>(
  reader: Pick<ChainReader, 'state'>,
  rule: (docs: ReadDocuments) => T,
): Promise<T> {
  const known = new Map<string, unknown>();
  for (;;) {
    const missing = new Set<string>();
    const get = <D>(key: string): D | undefined => {
      if (!known.has(key)) missing.add(key);
      return known.get(key) as D | undefined;
    };
    const outcome = rule({ get });
    if (missing.size === 0) return outcome;
    const { values } = await reader.state([...missing]);
    for (const key of missing) known.set(key, documentOf(values, key));
  }
}
