import { parsePolicySpec } from '../../../governance/policy-parse.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import { teamRule } from '../../../governance/teams/owners.ts';
import { APP_VERSION_NEWEST } from '../../../ledger/index.ts';
import { CLUSTER_WIDE, hasMutators, withoutMutators } from './cluster-wide.ts';
import { governsAll, HARMLESS_MUTATORS, MUTATORS, namespacePolicy } from './namespace-policy.ts';
import { requiredVotes, type Electorate } from './required-votes.ts';

/** The policy of a namespace before anybody has edited it, and with the mutators. */
export const standardSpec = (namespace: string, orgs: Electorate): PolicySpec =>
  parsePolicySpec(namespacePolicy(namespace, requiredVotes(orgs)).spec, APP_VERSION_NEWEST);

export function clusterWideSpec(orgs: Electorate): PolicySpec {
  const { require, ...spec } = standardSpec(CLUSTER_WIDE, orgs);
  return { ...spec, match: [MUTATORS], exclude: [HARMLESS_MUTATORS], require: { ...require, committee: true } };
}

/** The standard policy that has the same name, owner and form as this one. Undefined for a policy that `propose govern` cannot have written. */
export function nearestStandard(name: string, spec: PolicySpec, orgs: Electorate): PolicySpec | undefined {
  if (!governsAll(spec, name))
    return name === CLUSTER_WIDE
      ? { ...clusterWideSpec(orgs), ...(spec.indirectChanges && { indirectChanges: true }) }
      : undefined;
  const whole = standardSpec(name, orgs);
  const { owner } = spec;
  return {
    ...(hasMutators(spec) ? whole : withoutMutators(whole)),
    ...(owner !== undefined && { owner, require: teamRule(owner) }),
  };
}
