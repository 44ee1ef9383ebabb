import { at, jsonEqual } from '../json.ts';
import { allOf, type Condition } from './exclusion-conditions.ts';
import type { Exclusion } from './exclusion.ts';

/** The API server writes only those of these objects that carry its label. */
const OWN_LABELS: Readonly<Record<string, string>> = {
  apiservices: 'kube-aggregator.kubernetes.io/automanaged',
  ipaddresses: 'ipaddress.kubernetes.io/managed-by',
};

/** Their exclusions allow any label, but their controllers change none. */
const NEVER_RELABELLED = [...Object.keys(OWN_LABELS), 'csinodes', 'persistentvolumes', 'volumeattachments'];

/**
 * The exclusions that explain a stored version. An installed entry can never be narrowed, and some trust their actor with more than it does. A stored
 * version does not show its actor, so that margin would hide a bypass.
 */
export function explainingExclusions(exclusions: readonly Exclusion[]): readonly Exclusion[] {
  return exclusions.map((exclusion) => {
    const { resources, where = allOf() } = exclusion;
    if (!resources.some((one) => one === 'pods/status' || NEVER_RELABELLED.includes(one.replace('/status', ''))))
      return exclusion;
    return { ...exclusion, where: { ...where, holds: (review) => where.holds(review) && isPlausible(review) } };
  });
}

function isPlausible({
  operation,
  resource,
  subresource,
  object,
  oldObject,
}: Parameters<Condition['holds']>[0]): boolean {
  const [after, before] = [object, oldObject].map((side) => at(side, 'metadata', 'labels') ?? {});
  if (operation === 'UPDATE' && resource !== 'nodes' && !jsonEqual(after, before)) return false;
  const label = subresource === '' ? OWN_LABELS[resource] : undefined;
  return label === undefined || at(operation === 'CREATE' ? after : before, label) !== undefined;
}
