import type { ChangeAttributes } from '../types/change.ts';
import { policyMatches } from './match.ts';
import type { Policy, Selector } from './policy.ts';
import type { ZoneRequest } from './zone-rules.ts';

/**
 * An enforced policy that could match a write that no hook has attested. Whatever is unknown counts as matched: the changed paths, conditions, an
 * empty name, and the user unless `actor` is given.
 */
export function possiblePolicy(
  policies: readonly Policy[],
  write: ZoneRequest & Pick<ChangeAttributes, 'cluster'>,
  actor?: Pick<ChangeAttributes, 'user' | 'groups'>,
): Policy | undefined {
  const unknown = {
    version: '',
    uid: '',
    resourceVersion: '',
    generatedName: false,
    options: '',
    user: '',
    groups: [],
  };
  const change = { ...unknown, ...write, ...actor, paths: [], pathsTruncated: true };
  const widened = ({ users, groups, names, ...selector }: Selector): Selector => ({
    ...selector,
    ...(actor && users && { users }),
    ...(actor && groups && { groups }),
    ...(write.name !== '' && names && { names }),
  });
  return policies.find(({ spec }) => policyMatches({ ...spec, match: spec.match.map(widened) }, change));
}
