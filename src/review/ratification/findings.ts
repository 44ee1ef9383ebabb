import { GATE_SUBJECT } from '../../change/index.ts';
import type { ChainReader } from '../../client/reader.ts';
import { timeOf } from '../../client/time-text.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { findingKey, findingOfKey, openFindingsKey } from '../../modules/findings/state-keys.ts';
import type { Finding } from '../../modules/findings/types.ts';
import { FINDING_OBJECTS_MAX } from '../../schema/limits.ts';
import { documentOf, readDocument } from '../chain/state-documents.ts';
import { qualifiedResource } from '../cluster/objects.ts';
import { objectName } from '../objects/names.ts';
import type { RecordJson } from '../records/record.ts';
import { usageError } from '../../errors/usage-error.ts';

/** A finding in JSON for scripts; fields may be added, never removed. */
export interface FindingJson {
  readonly id: number;
  readonly cluster: string;
  readonly type: Finding['kind'];
  readonly subject: string;
  readonly episode: number;
  readonly state: Finding['state'];
  readonly opened: string;
  readonly closed: string | null;
  readonly detail: string;
  readonly observers: readonly { readonly org: string; readonly record: number; readonly holds: boolean }[];
  readonly objectCount: number;
  readonly objects: Finding['objects'];
  /** The coverage of the observer that compared most, and since when it watched the cluster without a gap. */
  readonly compared: number | null;
  readonly watchedSince: string | null;
}

export function describeFinding(finding: Finding): FindingJson {
  const { id, cluster, kind, subject, episode, state, openedMs, closedMs, detail, reports, objects } = finding;
  // For a gate that was removed unseen, `coverage` is about the time in which nobody watched.
  const watching = kind === 'webhook' || (kind === 'unasked' && subject === GATE_SUBJECT) ? [] : reports;
  const coverages = watching.flatMap(({ coverage }) => coverage ?? []).sort((a, b) => b.compared - a.compared);
  return {
    id,
    cluster,
    type: kind,
    subject,
    episode,
    state,
    opened: timeOf(openedMs),
    closed: closedMs === null ? null : timeOf(closedMs),
    detail,
    observers: reports.map(({ org, leaf, holds }) => ({ org, record: leaf, holds })),
    objectCount: Math.max(0, ...reports.map(({ objectCount }) => objectCount)),
    objects,
    compared: coverages[0]?.compared ?? null,
    watchedSince: coverages[0] === undefined ? null : timeOf(coverages[0].sinceMs),
  };
}

/** Open findings of these clusters, all proven. `newest`: and as many of the newest ones of each cluster, also closed ones. */
export async function openFindings(
  reader: ChainReader,
  clusters: readonly string[],
  newest = 0,
): Promise<readonly Finding[]> {
  if (clusters.length === 0) return [];
  const { values } = await reader.state(clusters.map(openFindingsKey));
  const keys = clusters.flatMap((cluster) => {
    const { open, last } = documentOf(values, openFindingsKey(cluster)) ?? { open: [], last: 0 };
    const also = Array.from({ length: Math.min(newest, last) }, (_, i) => last - i);
    return [...new Set([...open, ...also])].map((id) => findingKey(cluster, id));
  });
  if (keys.length === 0) return [];
  const state = await reader.state(keys);
  return keys.flatMap((key) => documentOf(state.values, key) ?? []);
}

/** The observers' findings about the real author of a recorded change, from the API server's audit log; undefined if there are none. */
export async function impersonationOf(
  reader: ChainReader,
  record: Pick<RecordJson, 'type' | 'cluster' | 'actor' | 'group' | 'resource' | 'namespace' | 'name'>,
): Promise<FindingJson | undefined> {
  if (record.type !== 'mutation' || record.actor === '') return undefined;
  const key = findingOfKey(nativeBackend.sha256, record.cluster, 'impersonation', record.actor);
  const id = (await readDocument(reader, key))?.id;
  if (id === undefined) return undefined;
  const findings = [await findingById(reader, record.cluster, id), ...(await openFindings(reader, [record.cluster]))];
  const isOfIt = ({ group, resource, namespace, name }: Finding['objects'][number]): boolean =>
    group === record.group && resource === record.resource && namespace === record.namespace && name === record.name;
  const finding = findings.find(
    ({ kind, subject, objects }) => kind === 'impersonation' && subject === record.actor && objects.some(isOfIt),
  );
  return finding && describeFinding(finding);
}

/** Throws CLI_NOT_FOUND. */
export async function findingById(reader: ChainReader, cluster: string, id: number): Promise<Finding> {
  const key = findingKey(cluster, id);
  const found = await readDocument(reader, key);
  if (found === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `finding/${id} of cluster ${cluster}` });
  return found;
}

/** `7` or `finding/7`. Throws CLI_USAGE. */
export function findingNumber(text: string): number {
  const number = /^(?:findings?\/)?([1-9]\d{0,14})$/.exec(text)?.[1];
  if (number === undefined) throw usageError(`"${text}" is not a finding: write finding/7 or 7`);
  return Number(number);
}

/** The complete finding in readable form. */
export function findingLines(finding: FindingJson): readonly string[] {
  const { compared, watchedSince, objects, objectCount, observers } = finding;
  // Observers count what is wrong at one moment, and the list has a line for each write.
  const named = new Set(objects.map((object) => objectName({ ...object, subresource: '' }))).size;
  const isCut = objects.length >= FINDING_OBJECTS_MAX || objectCount > objects.length;
  const writes = named < objects.length ? `, with ${objects.length} writes` : '';
  return [
    `Finding:    ${finding.id} (${finding.type} ${finding.subject}, episode ${finding.episode})`,
    `Cluster:    ${finding.cluster}`,
    `State:      ${finding.state}`,
    `Opened:     ${finding.opened}`,
    `Detail:     ${finding.detail}`,
    ...observers.map(
      ({ org, record, holds }) => `Observer:   ${org} ${holds ? 'sees it' : 'no longer sees it'} (record ${record})`,
    ),
    ...(watchedSince === null ? [] : [`Coverage:   watched since ${watchedSince}, ${compared ?? 0} objects compared`]),
    ...(objectCount === 0
      ? []
      : [`Objects:    ${isCut ? `at least ${Math.max(objectCount, named)}, ${named} listed` : named}${writes}`]),
    ...objects.map(
      ({ group, resource, namespace, name, reason, by, reportedMs }) =>
        `  ${qualifiedResource({ group, resource })} ${namespace === '' ? '' : `${namespace}/`}${name}: ${reason} (${by.join(',')})` +
        (reportedMs === undefined ? '' : ` at ${timeOf(reportedMs)}`),
    ),
  ];
}
