/** The open zone of a cluster, as its record and the policies require it. The installed gate may differ. */
import type { ClusterRecord } from '../types/chain.ts';
import type { ChangeAttributes } from '../types/change.ts';
import type { Zone } from '../types/zone.ts';
import { policyMatches } from './match.ts';
import type { Policy, Selector } from './policy.ts';
import type { ZoneRequest } from './zone-rules.ts';
import { requiredScope } from './zone.ts';

/** The closed zone under the rules in force; undefined if everything is closed. `policies` must return the same array until one of them changes. */
export function currentZone(
  cluster: () => ClusterRecord | undefined,
  policies: () => readonly Policy[],
): () => Zone | undefined {
  let last:
    { readonly text: string; readonly policies: readonly Policy[]; readonly zone: Zone | undefined } | undefined;
  return () => {
    const record = cluster();
    if (record?.failClosed !== 'governed') return undefined;
    const now = { text: JSON.stringify(record), policies: policies() };
    if (last?.text !== now.text || last.policies !== now.policies)
      last = { ...now, zone: requiredScope(record, now.policies).zone };
    return last.zone;
  };
}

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
