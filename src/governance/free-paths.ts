import type { ChangeAttributes } from '../types/change.ts';
import { policyMatches } from './match.ts';
import type { Policy, PolicySpec, Selector } from './policy.ts';
import { candidatePolicies } from './matching/policy-index.ts';

/** Tells the paths of an object that anybody may UPDATE without votes, whatever the user, the conditions of the policies and the effects of the field. */
export function freePathTest(policies: readonly Policy[], object: ChangeAttributes): (path: string) => boolean {
  const specs = updateSpecs(policies, object);
  return (path) => specs.every((spec) => !policyMatches(spec, updateOf(object, [path], false)));
}

/** Whether a policy for the object protects some of its fields, and not others. */
export function singlesOutPaths(policies: readonly Policy[], object: ChangeAttributes): boolean {
  const namesPaths = ({ spec }: Policy): boolean =>
    [...spec.match, ...spec.exclude].some(({ paths }) => paths !== undefined);
  return updateSpecs(candidatePolicies(policies, object).filter(namesPaths), object).length > 0;
}

const updateSpecs = (policies: readonly Policy[], object: ChangeAttributes): readonly PolicySpec[] =>
  candidatePolicies(policies, object)
    .map(({ spec }) => forAnybody(spec))
    .filter((spec) => policyMatches(spec, updateOf(object, [''], true)));

function updateOf(object: ChangeAttributes, paths: readonly string[], pathsTruncated: boolean): ChangeAttributes {
  return { ...object, operation: 'UPDATE', subresource: '', paths, pathsTruncated };
}

/** The policy as it applies to the user whom it treats most strictly. */
function forAnybody(spec: PolicySpec): PolicySpec {
  return {
    ...spec,
    match: spec.match.map(({ users: _users, groups: _groups, ...selector }): Selector => selector),
    deployers: [],
    exclude: spec.exclude.filter(({ users, groups }) => users === undefined && groups === undefined),
  };
}
