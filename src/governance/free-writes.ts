/** What a policy leaves free by `traits`. No block calls this file: blocks read the attested trait. */
import type { ChangeAttributes } from '../types/change.ts';
import { isAbout } from './match.ts';
import type { Policy, PolicySpec } from './policy.ts';
import { unknownChange } from './possible-policy.ts';
import type { ZoneRequest } from './zone-rules.ts';

export const EVICTION = { operation: 'CREATE', group: '', resource: 'pods', subresource: 'eviction' } as const;

/** Whether some policy applies to this eviction unless it has a trait. */
export function dependsOnReplacement(policies: readonly Policy[], eviction: ChangeAttributes): boolean {
  return policies.some(({ spec }) => isAbout(spec, eviction) && !isAbout(spec, { ...eviction, trait: 'drain' }));
}

/** The policies that leave this eviction free only as part of a drain. */
export const askingForDrain = (policies: readonly Policy[], eviction: ChangeAttributes): readonly Policy[] =>
  policies.filter((policy) => dependsOnReplacement([policy], { ...eviction, trait: 'replaced-pod' }));

export const ONLY_DRAINS = 'it is free only for those who may cordon Nodes, and for exempt controllers';

const STATUS_REPORT = { operation: 'UPDATE', group: '*', resource: '*', subresource: 'status' } as const;

/** Whether anybody may evict every replaced Pod of these namespaces. */
export const freesEvictions = (spec: PolicySpec, namespaces?: readonly string[]): boolean =>
  frees(spec, { ...EVICTION, trait: 'replaced-pod' }, namespaces);

/** Whether a drain may evict them. */
export const freesDrains = (spec: PolicySpec, namespaces?: readonly string[]): boolean =>
  frees(spec, { ...EVICTION, trait: 'drain' }, namespaces);

/** Whether anybody may report the status of every object in these namespaces. */
export const freesReports = (spec: PolicySpec, namespaces?: readonly string[]): boolean =>
  frees(spec, { ...STATUS_REPORT, trait: 'status-report' }, namespaces);

/** A `*` is matched as a character, which only another `*` covers. */
function frees(
  { exclude }: PolicySpec,
  write: Omit<ZoneRequest, 'namespace' | 'name'>,
  namespaces: readonly string[] = ['*'],
): boolean {
  const forAnybody = exclude.filter(({ traits, users, groups }) => traits && !users && !groups);
  const everything = { clusters: ['*'], match: [{}], exclude: forAnybody };
  return namespaces.every((namespace) => !isAbout(everything, unknownChange({ ...write, namespace, name: '*' })));
}
