import { at, textAt } from '../../../../src/change/json.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { writesIn, type LatestChange } from '../../../../src/review/records/latest-change.ts';

/** Their status changes without a record, so the log may not show the write that won a conflict. */
const UNRECORDED_STATUS = ['pods', 'nodes', 'customresourcedefinitions', 'apiservices'];

/**
 * Whether the API server rejected a change after its admission, because the object existed or another write came first. Observers report that only a
 * minute later, and only for governed objects.
 */
export function lossOf(
  { record, attributes }: LatestChange,
  live: JsonObject,
  records: readonly VerifiedRecord[],
): 'certain' | 'possible' | undefined {
  const { operation, resource, uid, resourceVersion } = attributes;
  const isSameObject = uid === textAt(live, 'metadata', 'uid');
  if (operation === 'CREATE') return isSameObject ? undefined : 'certain';
  if (!isSameObject) return undefined;
  if (resourceVersion === textAt(live, 'metadata', 'resourceVersion')) return 'certain';
  const hasRival = records
    .filter(({ index }) => index !== record.index)
    .flatMap(writesIn)
    .some((other) => other.uid === uid && other.resourceVersion === resourceVersion);
  return hasRival || UNRECORDED_STATUS.includes(resource) ? 'possible' : undefined;
}

/** The API server restores the APIServices of its own groups, and those of CRDs, without a record. */
export function isAutoRegistered(live: JsonObject | undefined): boolean {
  return (
    textAt(live, 'apiVersion') === 'apiregistration.k8s.io/v1' &&
    at(live, 'metadata', 'labels', 'kube-aggregator.kubernetes.io/automanaged') !== undefined &&
    at(live, 'spec', 'service') === undefined
  );
}
