import type { ClusterId } from '../types/brand.ts';
import type { ChangeAttributes } from '../types/change.ts';
import { isEviction } from './effects.ts';
import { policyMatches } from './match.ts';
import type { Policy, Selector } from './policy.ts';
import type { ZoneRequest } from './zone-rules.ts';
import { candidatePolicies } from './matching/policy-index.ts';

/** The attributes of a request of which only the target is known. */
export function unknownChange(write: ZoneRequest & { readonly cluster?: ClusterId }): ChangeAttributes {
  const empty = { cluster: '' as ClusterId, version: '', uid: '', resourceVersion: '', options: '', user: '' };
  return { ...empty, generatedName: false, groups: [], ...write, paths: [], pathsTruncated: true };
}

/**
 * An enforced policy that could match a write that no webhook has attested. Whatever is unknown counts as matched: the changed paths, conditions, an
 * empty name, and the user unless `actor` is given.
 */
export function possiblePolicy(
  policies: readonly Policy[],
  write: ZoneRequest & Pick<ChangeAttributes, 'cluster'>,
  actor?: Pick<ChangeAttributes, 'user' | 'groups' | 'credential'>,
): Policy | undefined {
  // Observers judge an eviction by its Pod, and a status by the metadata that it leaves.
  const change: ChangeAttributes = {
    ...unknownChange(write),
    ...actor,
    ...(isEviction(write) && { trait: 'drain' }),
    ...(write.subresource === 'status' && { trait: 'status-report' }),
  };
  const widened = ({ users, groups, names, ...selector }: Selector): Selector => ({
    ...selector,
    ...(actor && users && { users }),
    ...(actor && groups && { groups }),
    ...(write.name !== '' && names && { names }),
  });
  return candidatePolicies(policies, change).find(({ spec }) =>
    policyMatches({ ...spec, match: spec.match.map(widened) }, change),
  );
}
