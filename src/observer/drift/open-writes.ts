/** In the open zone a write may pass without a record. That is no bypass unless a policy governs it. */
import { at, isObservedOnly } from '../../change/index.ts';
import { possiblePolicy } from '../../governance/possible-policy.ts';
import type { Policy } from '../../governance/policy.ts';
import type { ZoneRequest } from '../../governance/zone-rules.ts';
import { isClosed } from '../../governance/zone.ts';
import type { ClusterId } from '../../types/brand.ts';
import type { Zone } from '../../types/zone.ts';
import type { ObjectVersion, TrackedObject } from './tracked-object.ts';

export type NeedsNoRecord = (write: ZoneRequest) => boolean;

/** By the rules in force. A spooled record is one node's word, and plays no part. */
export function ungovernedOpenWrites(
  cluster: ClusterId,
  zone: () => Zone | undefined,
  policies: () => readonly Policy[],
): NeedsNoRecord {
  return (write) =>
    !isObservedOnly(write.group) &&
    !isClosed(zone(), write) &&
    possiblePolicy(policies(), { ...write, cluster }) === undefined;
}

/** The requests that may have made this version. */
export function possibleWrites({ name, base }: TrackedObject, version: ObjectVersion): readonly ZoneRequest[] {
  if (version.isDeleted) return [{ ...name, operation: 'DELETE', subresource: '' }];
  const [shown] = version.objects.values();
  const create = { ...name, operation: 'CREATE', subresource: '' } as const;
  if (base === undefined && (version.isNew || at(shown?.object, 'metadata', 'generation') === 1)) return [create];
  const subresources = [
    '',
    ...(at(shown?.object, 'spec', 'replicas') === undefined ? [] : ['scale']),
    ...(name.group === '' && name.resource === 'pods' ? ['ephemeralcontainers', 'resize'] : []),
  ];
  const updates = subresources.map((subresource) => ({ ...name, operation: 'UPDATE' as const, subresource }));
  return base === undefined ? [create, ...updates] : updates;
}
