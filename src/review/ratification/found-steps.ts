import {
  comparable,
  contentPaths,
  difference,
  openBody,
  pathsOfChanges,
  SERVER_MADE,
  withChanges,
  withoutJobUid,
} from '../../change/index.ts';
import { at, without } from '../../change/json.ts';
import { canonicalText } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { observersNeeded } from '../../execution/active-config.ts';
import { newestVersionFirst } from '../../execution/resource-version.ts';
import { clusterKey, KEY } from '../../execution/state-keys.ts';
import { acceptedState } from '../../modules/admission/results/accepted-state.ts';
import type { Finding, ListedSnapshot } from '../../modules/findings/types.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { documentOf, evaluateOnState } from '../chain/state-documents.ts';
import { fetchBody, requestBody } from '../records/bodies.ts';
import { admittedIn, isWriteTo, writesIn } from '../records/latest-change.ts';
import { isNeverStored } from '../records/record.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { withReplicas, type Side, type Step } from './net-change.ts';
import { READ_AT_ONCE_MAX, recentHistory } from './recent-records.ts';
import type { ChainAccess, Requester } from '../sources.ts';
import { acceptedIn } from '../records/history.ts';

const { sha256 } = nativeBackend;

export interface FoundStep extends Step {
  readonly resourceVersion: string;
}

/**
 * The versions that a finding lists, oldest first. A version, and each of its sides, counts only if as many observers
 * attest it as confirm a finding, because a ratification accepts no others.
 */
export async function foundSteps(
  sources: ChainAccess,
  requester: Requester | undefined,
  finding: Finding,
): Promise<readonly FoundStep[]> {
  const { cluster } = finding;
  const { values } = await sources.reader.state([KEY.validators, clusterKey(cluster)]);
  const observers = documentOf(values, clusterKey(cluster))?.observers ?? [];
  const needed = observersNeeded(documentOf(values, KEY.validators)?.length ?? 0, { observers });
  const isAgreed = ({ by }: Pick<ListedSnapshot, 'by'>): boolean =>
    by.filter((org) => observers.includes(org)).length >= needed;
  const read = async (object: number, side: ListedSnapshot['side']): Promise<Side> => {
    const hash = finding.snapshots?.find((one) => one.object === object && one.side === side && isAgreed(one))?.body;
    if (hash === null || hash === undefined) return hash;
    return (
      requester &&
      requestBody(sources, requester, hash, (bytes) => openBody(bytes, hash, sha256).whole.new).catch(orUndefined)
    );
  };
  const listed = finding.objects
    .map((object, index) => ({ ...object, index, cluster }))
    .filter(isAgreed)
    .toSorted((a, b) => newestVersionFirst(b.resourceVersion, a.resourceVersion));
  return mapConcurrently(listed, READ_AT_ONCE_MAX, async (object) => {
    const { group, resource, namespace, name, uid, resourceVersion, reason, index } = object;
    const place = { cluster, group, resource, namespace, name, subresource: '' };
    const asRecorded = (side: Side): Side => side && withoutJobUid(side, place, uid);
    const before = asRecorded(await read(index, 'before'));
    const after = reason === 'deleted' ? null : asRecorded(await read(index, 'after'));
    const step = { place, uid, leaf: finding.openedLeaf, resourceVersion, before, after };
    const isFirst = listed.find((other) => auditKey.object(other) === auditKey.object(place)) === object;
    if (before || !isFirst || (before === null && !(await replacesAccepted(sources, finding, step)))) return step;
    return { ...step, before: requester && (await lastRecorded(sources, requester, finding, step)) };
  });
}

/** Whether a new object took the place of an accepted one, whose deletion no observer saw. */
function replacesAccepted({ reader }: ChainAccess, { openedLeaf }: Finding, { place }: Step): Promise<boolean> {
  return evaluateOnState(reader, (docs) => {
    const results = acceptedIn(docs, place);
    const accepted = acceptedState(results);
    return results.voted < openedLeaf && accepted !== undefined && !accepted.removed && !accepted.passing;
  });
}

/** The object as the log has it before this step. After a long outage, observers have not seen that version. */
async function lastRecorded(
  sources: ChainAccess,
  requester: Requester,
  { openedLeaf }: Finding,
  { place, resourceVersion, after }: FoundStep,
): Promise<Side> {
  const { values } = await sources.reader.state([KEY.validators, clusterKey(place.cluster)]);
  const isEarlier = (write: ChangeAttributes): boolean =>
    newestVersionFirst(resourceVersion, write.resourceVersion) < 0;
  let replicas: number | undefined;
  for (const record of (await recentHistory(sources, place)).records) {
    if (record.index > openedLeaf || isNeverStored(record, values)) continue;
    const writes = writesIn(record).filter(isWriteTo(place)).filter(isEarlier);
    if (writes.some(({ operation }) => operation === 'DELETE')) return null;
    replicas ??= writes.find(({ scaleTo }) => scaleTo !== undefined)?.scaleTo;
    const attestation = admittedIn(record);
    if (attestation?.attributes.subresource !== '' || writes.length === 0) continue;
    const recorded = (await fetchBody(sources, requester, attestation).catch(orUndefined))?.whole.new;
    if (!recorded) return undefined;
    const stored = after ? withAssignedValues(attestation.attributes, recorded, after) : recorded;
    return replicas === undefined || at(stored, 'spec', 'replicas') === undefined
      ? stored
      : withReplicas(stored, replicas);
  }
  return undefined;
}

/** A record lacks what the cluster assigned afterwards, such as an address or a volume. That is no part of the bypass. */
function withAssignedValues(attributes: ChangeAttributes, recorded: JsonObject, found: JsonObject): JsonObject {
  const base = comparable(without(recorded, ['status']));
  const assigned = difference(base, comparable(found)).filter((change) => {
    if ('order' in change || 'added' in change) return false;
    if (change.old !== undefined)
      return [SERVER_MADE, [SERVER_MADE]].some((mark) => canonicalText(mark) === canonicalText(change.old ?? null));
    const { paths } = pathsOfChanges([change]);
    // The time of a restart is no content either, but somebody has set it.
    return (
      contentPaths({ ...attributes, paths }).length === 0 && !paths.some((path) => path.startsWith('/spec/template/'))
    );
  });
  return withChanges(base, assigned) ?? base;
}
