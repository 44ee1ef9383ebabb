/** Whether one gate covers at least what another does. */
import type { GateScope, Zone } from '../types/zone.ts';
import { containsRule } from './zone-rules.ts';

/** It closes nothing. */
export const NO_ZONE: Zone = { governed: [], recovery: [], always: [] };

/** True only if `outer` fails closed for every request for which `inner` does. */
export function coversScope(outer: GateScope, inner: GateScope): boolean {
  const { namespaces, zone } = outer;
  const hasNamespaces =
    namespaces === undefined || inner.namespaces?.every((namespace) => namespaces.includes(namespace)) === true;
  return hasNamespaces && (zone === undefined || (inner.zone !== undefined && coversZone(zone, inner.zone)));
}

function coversZone(outer: Zone, inner: Zone): boolean {
  const outside = [...outer.always, ...outer.governed];
  const opensNoMore =
    outer.recovery.every((rule) => containsRule(inner.recovery, rule)) &&
    (outer.recoveryUsers ?? []).every((user) => inner.recoveryUsers?.includes(user)) &&
    (outer.recoveryUsers === undefined || outer.guardsSecrets === true || inner.guardsSecrets !== true);
  return (
    inner.always.every((rule) => containsRule(outer.always, rule)) &&
    inner.governed.every((rule) => containsRule(outside, rule)) &&
    (inner.governed.length === 0 || opensNoMore)
  );
}
