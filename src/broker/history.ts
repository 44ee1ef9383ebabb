import { amendmentsOf } from '../client/amendments.ts';
import type { ChainReader } from '../client/reader.ts';
import { documentOf } from '../client/state-values.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { suggestedResource } from '../client/builtin-resources.ts';
import { auditKey } from '../schema/audit-keys.ts';
import { changesOf } from '../ledger/audit-index.ts';
import { KEY } from '../execution/state-keys.ts';
import { namespaceKey, objectKey } from '../modules/admission/state-keys.ts';
import type { ClusterId } from '../types/brand.ts';
import type { ChangeAttributes } from '../types/change.ts';
import type { Nodes } from './nodes.ts';

export interface HistoryQuery {
  /** May be absent if the chain has one cluster. */
  readonly cluster: string | undefined;
  /** Empty for an object outside of namespaces. */
  readonly namespace: string;
  /** Undefined for the whole namespace. */
  readonly object: Pick<ChangeAttributes, 'group' | 'resource' | 'name'> | undefined;
  readonly limit: number;
}

export interface History {
  /** The newest changes, newest first, proven to have no gap. */
  readonly records: readonly object[];
  /** False if there are older ones. */
  readonly complete: boolean;
  /** Only if the log has never seen the name: an empty list alone would read as "nothing has changed". */
  readonly unknown?: string;
}

/** Throws BROKER_BAD_REQUEST for an unknown or ambiguous cluster and a misspelt resource, BROKER_UNAVAILABLE. */
export async function readHistory(nodes: Nodes, query: HistoryQuery): Promise<History> {
  const found = await nodes.askCurrent(async (reader) => {
    const clusters = documentOf((await reader.state([KEY.clusters])).values, KEY.clusters) ?? [];
    const [cluster, ...others] = clusters.filter((name) => name === (query.cluster ?? name));
    if (cluster !== undefined && others.length === 0) return historyIn(reader, cluster, query);
    return new ChainError('BROKER_BAD_REQUEST', { field: 'cluster', problem: `must be one of ${clusters.join(', ')}` });
  });
  if (found instanceof ChainError) throw found;
  const { object } = query;
  const meant = object && found.unknown !== undefined ? suggestedResource(object.group, object.resource) : undefined;
  if (meant === undefined) return found;
  const plural = meant.group === '' ? meant.resource : `${meant.resource}.${meant.group}`;
  throw new ChainError('BROKER_BAD_REQUEST', { field: 'resource', problem: `is unknown to the log: write ${plural}` });
}

async function historyIn(reader: ChainReader, cluster: ClusterId, query: HistoryQuery): Promise<History> {
  const { namespace, object, limit } = query;
  const place = { cluster, namespace, ...object } as ChangeAttributes;
  const [by, keyOf, latestKey] =
    object === undefined
      ? (['namespace', (of: ChangeAttributes) => auditKey.namespace(of.cluster, of.namespace), namespaceKey] as const)
      : (['object', auditKey.object, objectKey] as const);
  const key = keyOf(place);
  // A change usually has a record for each of two webhooks.
  const { records, isProvenComplete } = await reader.history(
    by,
    key,
    latestKey(nativeBackend.sha256, place),
    2 * limit + 16,
  );
  const witnesses = new Set<number>(records.flatMap(({ leaf }) => leaf.result.witnesses));
  // One record of the control plane has the changes of many namespaces.
  const changes = records
    .filter(({ index }) => !witnesses.has(index))
    .flatMap((record) =>
      changesOf(record.transaction.payload)
        .filter((change) => keyOf(change) === key)
        .map((change) => ({ record, change }))
        .toReversed(),
    );
  const shown = changes.slice(0, limit);
  const shownRecords = shown.map(({ record }) => record);
  const times = await reader.times(shownRecords);
  const amendments = await amendmentsOf(
    reader,
    shownRecords.map(({ index }) => index),
  );
  return {
    records: shown.map(({ record: { index, leaf }, change }) => ({
      record: index,
      time: new Date(times.get(leaf.height) ?? 0).toISOString(),
      cluster,
      actor: change.user,
      operation: change.operation,
      group: change.group,
      resource: change.resource,
      subresource: change.subresource,
      namespace: change.namespace,
      name: change.name,
      decision: leaf.result.decision,
      code: leaf.result.code,
      proposal: leaf.result.proposal,
      amendment: amendments.get(index) ?? null,
    })),
    complete: isProvenComplete && changes.length <= limit,
    ...(records.length === 0 && { unknown: `the log has never seen this ${by}; check the spelling` }),
  };
}
