import { policyMatches } from '../../governance/match.ts';
import { matchesAnyGlob, globsOverlap } from '../../governance/pattern.ts';
import type { Policy, Selector } from '../../governance/policy.ts';
import { unknownChange } from '../../governance/possible-policy.ts';
import type { AttestedChange } from '../../types/change.ts';
import type { Proposal, Requirement } from '../proposals/types.ts';
import type { AccessGrant } from './types.ts';
import { ACCESS_REQUESTS, attestedReplicas, verbOf } from '../../change/index.ts';
import { ofPolicies } from '../../governance/requirement.ts';

/** The requirement of a grant that its grantee could otherwise approve alone. No policy can have this name. */
export const SECOND_PERSON = 'access:second-person';

export function grantCovers(
  { cluster, user, namespaces, names = ['*'], verbs, replicas }: AccessGrant,
  change: AttestedChange,
): boolean {
  const { attributes } = change;
  if (attributes.cluster !== cluster || attributes.user !== user) return false;
  if (!namespaces.includes(attributes.namespace) || !matchesAnyGlob(names, attributes.name)) return false;
  const verb = verbOf(attributes);
  if (verb === undefined || !verbs.includes(verb)) return false;
  if (verb !== 'scale') return true;
  const asked = attestedReplicas(change);
  return asked !== undefined && replicas !== undefined && replicas.min <= asked && asked <= replicas.max;
}

/** The enforced policies that could match a request which the grant covers. Conditions and the user's groups are unknown, so they count as matched. */
export function overriddenPolicies(
  policies: readonly Policy[],
  {
    cluster,
    user,
    namespaces,
    names = ['*'],
    verbs,
  }: Pick<AccessGrant, 'cluster' | 'user' | 'namespaces' | 'names' | 'verbs'>,
): readonly Policy[] {
  const shapes = ACCESS_REQUESTS.filter(({ verb }) => verbs.includes(verb));
  // The glob stands in for the name: an exclusion that matches it as text matches every name of it.
  const overrides = ({ spec }: Policy, name: string): boolean => {
    const match = spec.match.flatMap(({ groups: _groups, names: globs = ['*'], ...entry }): Selector[] =>
      globs.some((glob) => globsOverlap(glob, name)) ? [entry] : [],
    );
    return namespaces.some((namespace) =>
      shapes.some(({ verb: _verb, paths, ...shape }) => {
        const request = { ...unknownChange({ ...shape, cluster, namespace, name }), user };
        return policyMatches(
          { ...spec, match },
          shape.operation === 'UPDATE' ? { ...request, paths, pathsTruncated: false } : request,
        );
      }),
    );
  };
  return policies.filter((policy) => names.some((name) => overrides(policy, name)));
}

export const grantOf = ({ config }: Pick<Proposal, 'config'>): AccessGrant | undefined =>
  config.find((change) => change.type === 'access-grant');

/** The requirements of a proposal that come from policies. */
export function policyRequirements(proposal: Proposal): readonly Requirement[] {
  if (proposal.kind === 'configuration' && grantOf(proposal) === undefined) return [];
  return ofPolicies(proposal.requirements).filter(({ policy }) => policy !== SECOND_PERSON);
}
