import { BOOTSTRAP_WRITES, isExcludedWrite } from '../../change/index.ts';
import type { ObjectVersion, TrackedObject, WatchedObject } from './tracked-object.ts';

/** With their mark, the entries match no stored object. */
const SHAPES = BOOTSTRAP_WRITES.map(({ isBootstrap: _isBootstrap, ...shape }) => shape);
/** A controller writes their rules at any time. */
const AGGREGATED_ROLES = ['admin', 'edit', 'view'];

/** Whether a starting API server could have made this version from the last judged one. `ApiServerStarts` knows whether one has started. */
export function isBootstrapVersion({ base }: TrackedObject, { objects, isDeleted }: ObjectVersion): boolean {
  return [...objects].some(([served, { resource, object }]) => {
    if (isDeleted) return isBootstrapDeletion({ resource, object });
    const before = base?.get(served)?.object ?? null;
    return isExcludedWrite(SHAPES, before === null ? 'CREATE' : 'UPDATE', resource, object, before);
  });
}

export const isBootstrapDeletion = ({ resource, object }: WatchedObject): boolean =>
  isExcludedWrite(SHAPES, 'DELETE', resource, null, object);

/** Its built-in name does not justify a role that the observer sees for the first time: somebody may have added rules while the observer was down. */
export function isBootstrapRole(tracked: TrackedObject, version: ObjectVersion): boolean {
  const { resource, name } = tracked.name;
  const isRole = resource === 'roles' || (resource === 'clusterroles' && !AGGREGATED_ROLES.includes(name));
  return isRole && isBootstrapVersion(tracked, version);
}
