import type { ChainReader } from '../../client/reader.ts';
import { documentOf } from '../../client/state-values.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { clusterKey, KEY, orgKey, userBindingKey, userBindingsKey } from '../../execution/state-keys.ts';
import type { ClusterId, StateKey } from '../../types/brand.ts';
import type { ClusterRecord, Organisation, UserBinding } from '../../types/chain.ts';
import type { ChainAccess } from '../sources.ts';

export { documentOf };

/** One document of the proven state; undefined if it does not exist. */
export async function readDocument<T>(reader: Pick<ChainReader, 'state'>, key: StateKey<T>): Promise<T | undefined> {
  return documentOf<T>((await reader.state([key])).values, key);
}

/** The proven document of each subject that has one, in their order. Without subjects, no node is asked. */
export async function documentsBy<T, Subject = string>(
  reader: Pick<ChainReader, 'state'>,
  subjects: readonly Subject[],
  keyOf: (subject: Subject) => StateKey<T>,
): Promise<ReadonlyMap<Subject, T>> {
  const found = new Map<Subject, T>();
  if (subjects.length === 0) return found;
  const { values } = await reader.state([...new Set(subjects.map(keyOf))]);
  for (const subject of subjects) {
    const document = documentOf(values, keyOf(subject));
    if (document !== undefined) found.set(subject, document);
  }
  return found;
}

/** All documents that a list in the state names, such as every policy in force. */
export async function listedDocuments<T, Name>(
  reader: Pick<ChainReader, 'state'>,
  list: StateKey<readonly Name[]>,
  keyOf: (name: Name) => StateKey<T>,
): Promise<readonly T[]> {
  const names = (await readDocument(reader, list)) ?? [];
  return [...(await documentsBy(reader, names, keyOf)).values()];
}

export const registeredClusters = async (reader: Pick<ChainReader, 'state'>): Promise<readonly ClusterId[]> =>
  (await readDocument(reader, KEY.clusters)) ?? [];

export const clusterRecords = (reader: Pick<ChainReader, 'state'>): Promise<readonly ClusterRecord[]> =>
  listedDocuments(reader, KEY.clusters, clusterKey);

/** The Kubernetes users of a cluster that are mapped to members. */
export const userBindings = (reader: Pick<ChainReader, 'state'>, cluster: string): Promise<readonly UserBinding[]> =>
  listedDocuments(reader, userBindingsKey(cluster), (user) => userBindingKey(nativeBackend.sha256, cluster, user));

/** Runs a rule of the chain on proven state. `rule` is called again whenever it has asked for documents that were not read yet. */
export async function evaluateOnState<T>(
  reader: Pick<ChainReader, 'state'>,
  rule: (docs: ReadDocuments) => T,
): Promise<T> {
  const known = new Map<string, unknown>();
  for (;;) {
    const missing = new Set<StateKey>();
    const get = <D>(key: StateKey<D>): D | undefined => {
      if (!known.has(key)) missing.add(key);
      return known.get(key) as D | undefined;
    };
    try {
      const outcome = rule({ get });
      if (missing.size === 0) return outcome;
    } catch (error) {
      // A rule may fail only because it has not been given all of its documents yet.
      if (missing.size === 0) throw error;
    }
    const { values } = await reader.state([...missing]);
    for (const key of missing) known.set(key, documentOf(values, key));
  }
}

export function organisations({ reader }: Pick<ChainAccess, 'reader'>): Promise<readonly Organisation[]> {
  return listedDocuments(reader, KEY.orgs, orgKey);
}
