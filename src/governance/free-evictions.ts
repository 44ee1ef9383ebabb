/** What a policy means by `traits: [replaced-pod]`. No block calls this file: blocks read the attested trait. */
import type { ChangeAttributes } from '../types/change.ts';
import { isAbout } from './match.ts';
import type { Policy, PolicySpec } from './policy.ts';
import { unknownChange } from './possible-policy.ts';

export const EVICTION = { operation: 'CREATE', group: '', resource: 'pods', subresource: 'eviction' } as const;

/** Whether some policy applies to this eviction only if the Pod is not replaced. */
export function dependsOnReplacement(policies: readonly Policy[], eviction: ChangeAttributes): boolean {
  return policies.some(({ spec }) => isAbout(spec, eviction) && !isAbout(spec, { ...eviction, trait: 'replaced-pod' }));
}

/** Whether anybody may evict every replaced Pod of these namespaces. A `*` is matched as a character, which only another `*` covers. */
export function freesEvictions({ exclude }: PolicySpec, namespaces: readonly string[] = ['*']): boolean {
  const forAnybody = exclude.filter(({ traits, users, groups }) => traits && !users && !groups);
  const everything = { clusters: ['*'], match: [{}], exclude: forAnybody };
  return namespaces.every(
    (namespace) =>
      !isAbout(everything, { ...unknownChange({ ...EVICTION, namespace, name: '*' }), trait: 'replaced-pod' }),
  );
}
