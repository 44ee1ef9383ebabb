/** A policy names its deployers in the field `deployers`, or in entries of `exclude`. What is here treats both forms alike. */
import { canonicalText } from '../../../../src/codec/index.ts';
import { freesAllHelmSecrets } from '../../../../src/governance/deployers/entries.ts';
import { groupedSpec } from '../../../../src/governance/exemptions.ts';
import type { Policy, PolicySpec, Selector } from '../../../../src/governance/policy.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { missingIn } from '../../../../src/review/configuration/change-review.ts';
import { onlyNamesDeployers, placedDeployers } from '../../../../src/review/coverage/deployers.ts';
import { overlaps, without } from '../../../../src/review/coverage/selectors.ts';

/** The field `deployers` holds for the whole policy, so its users lose all namespaces. */
export function withoutListed({ deployers = [], ...spec }: PolicySpec, users: readonly string[]): PolicySpec {
  const left = deployers.filter(({ user }) => !users.includes(user));
  return { ...spec, ...(left.length > 0 && { deployers: left }) };
}

/** `names`: users, patterns or groups, as the policy spells them. An entry of `exclude` keeps its other namespaces. */
export function withoutDeployers(
  spec: PolicySpec,
  names: readonly string[],
  namespaces: readonly string[],
): PolicySpec {
  const exclude = spec.exclude.flatMap((entry): readonly Selector[] => {
    const field = entry.users === undefined ? 'groups' : 'users';
    const kept = missingIn(names, entry[field] ?? []);
    const taken = missingIn(kept, entry[field] ?? []);
    if (taken.length === 0 || !freesAllHelmSecrets(entry) || !overlaps(entry, { namespaces })) return [entry];
    const elsewhere = without({ ...entry, [field]: taken }, { namespaces });
    return kept.length === 0 ? elsewhere : [{ ...entry, [field]: kept }, ...elsewhere];
  });
  return withoutListed({ ...spec, exclude }, names);
}

/** A file that names the deployers in `exclude` asks for no vote on a policy that has the same ones in the field. The other way is a wish to rewrite it. */
export function meansTheSame(inForce: PolicySpec | undefined, proposed: PolicySpec): boolean {
  const meaning = (spec: PolicySpec): object => ({
    ...spec,
    exclude: spec.exclude.filter((entry) => !onlyNamesDeployers(entry)),
    deployers: placedDeployers(spec)
      .map((entry) => canonicalText(entry))
      .toSorted(),
  });
  if (inForce === undefined) return false;
  const hasOtherForm = inForce.deployers !== undefined && proposed.deployers === undefined;
  const [one, other] = [inForce, proposed].map((spec) => canonicalText(hasOtherForm ? meaning(spec) : spec));
  return one === other;
}

export const policyPut = ({ name, spec, digest }: Policy): ConfigChange => ({
  type: 'policy-put',
  name,
  spec: groupedSpec(spec),
  replaces: digest,
});
