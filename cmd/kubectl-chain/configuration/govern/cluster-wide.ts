/** Moves what is outside a namespace from the policy of that namespace into the committee's policy `cluster-wide`. From rules 12 on. */
import { isDeepStrictEqual } from 'node:util';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { PolicySpec, Selector } from '../../../../src/governance/policy.ts';
import { entriesOutside } from '../../../../src/governance/teams/owners.ts';
import { missingIn, when } from '../../../../src/review/configuration/change-review.ts';
import {
  CLUSTER_WIDE,
  concerns,
  hasMutators,
  INDIRECT,
  withoutMutators,
} from '../../../../src/review/configuration/policies/cluster-wide.ts';
import { governsAll, MUTATORS } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { uncovered } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import type { Electorate } from '../../../../src/review/configuration/policies/required-votes.ts';
import { clusterWideSpec } from '../../../../src/review/configuration/policies/standard-spec.ts';
import type { NamedSpec } from '../../../../src/review/coverage/requests.ts';
import { distinct, overlaps } from '../../../../src/review/coverage/selectors.ts';
import { refuse } from './namespaces.ts';

const isOfNamespace = ({ name, spec }: NamedSpec): boolean => governsAll(spec, name) || spec.owner !== undefined;
const isEnforced = ({ mode }: PolicySpec): boolean => mode !== 'warn';

/** Returns the planned policies, the other policies of namespaces that still match mutators, and `cluster-wide`, each as it should become. */
export function withClusterWide(
  planned: readonly NamedSpec[],
  inForce: readonly NamedSpec[],
  orgs: Electorate,
): readonly NamedSpec[] {
  const others = inForce.filter((one) => isOfNamespace(one) && !planned.some(({ name }) => name === one.name));
  const all = [...planned, ...others];
  if (all.some(({ name }) => name === CLUSTER_WIDE))
    refuse(
      `the policy name ${CLUSTER_WIDE} is reserved`,
      'Write a policy with another name for the namespace of that name: docs/guides/policies.md.',
    );
  const specOf = (name: string): PolicySpec | undefined => inForce.find((one) => one.name === name)?.spec;
  const before = specOf(CLUSTER_WIDE);
  const reach = reachOf(all, before ?? clusterWideSpec(orgs), before === undefined);
  const exclude = distinct([...(before?.exclude ?? []), ...carriedExclusions(all, inForce, reach)]);
  const changed = [...planned, ...others.filter(({ spec }) => hasMutators(spec))].map(({ name, spec }) => {
    // Without its owner, the policy matches CRDs again, so it needs the exemptions for them.
    const isTakenBack = spec.owner === undefined && specOf(name)?.owner !== undefined;
    const regained = isTakenBack ? exclude.filter((entry) => entry.users && concerns(entry, [INDIRECT])) : [];
    return { name, spec: insideOnly({ ...spec, exclude: distinct([...spec.exclude, ...regained]) }) };
  });
  return [...changed, { name: CLUSTER_WIDE, spec: { ...reach, exclude } }];
}

/** The entries of `match` that a policy leaves to `cluster-wide`. Without an owner it keeps its covers. */
const givenUp = (spec: PolicySpec): readonly Selector[] =>
  spec.owner === undefined ? when(hasMutators(spec), MUTATORS) : entriesOutside(spec);

function insideOnly(whole: PolicySpec): PolicySpec {
  const spec = withoutMutators(whole);
  if (spec.owner === undefined) return spec;
  const match = missingIn(entriesOutside(spec), spec.match);
  // The exemptions of a trial move when it is enforced.
  const stays = (entry: Selector): boolean => !isEnforced(spec) || match.some((one) => overlaps(entry, one));
  return { ...spec, match, exclude: spec.exclude.filter(stays) };
}

/** `cluster-wide` is enforced as soon as one namespace is, and in all clusters in which one is. */
function reachOf(policies: readonly NamedSpec[], start: PolicySpec, isNew: boolean): PolicySpec {
  const { mode: _mode, indirectChanges: _indirectChanges, ...spec } = start;
  const all = policies.map((one) => one.spec);
  const warns = !all.some(isEnforced);
  const served = warns ? all : all.filter(isEnforced);
  const early = missingIn(served, all).find((one) => givenUp(withoutMutators(one)).length > 0);
  if (early !== undefined)
    refuse(
      `the covers of team ${early.owner} belong to the policy ${CLUSTER_WIDE}, which is enforced`,
      'Leave out --cover or --team until you enforce the policy of this namespace.',
    );
  const isWidened = !isNew && (warns || isEnforced(start));
  const clusters = distinct([...(isWidened ? start.clusters : []), ...served.flatMap((one) => one.clusters)]);
  return {
    ...spec,
    clusters: clusters.filter((one) => !matchesAnyGlob(missingIn([one], clusters), one)),
    match: [...spec.match, ...uncovered(distinct(served.flatMap(givenUp)), spec.match)],
    ...(served.some(({ owner }) => owner !== undefined) && { indirectChanges: true }),
    ...(warns && { mode: 'warn' }),
  };
}

/** What a policy governs outside namespaces today, as far as `cluster-wide` may take it over. */
function outsideToday({ name, spec }: NamedSpec): readonly Selector[] {
  const matchesIndirect = name === CLUSTER_WIDE ? spec.indirectChanges === true : spec.owner === undefined;
  return [...entriesOutside(spec), ...when(matchesIndirect, INDIRECT)];
}

/** A write is free today only if every policy that matches it excludes it, so only such exclusions move. Exemptions that the user has just chosen move too. */
function carriedExclusions(
  policies: readonly NamedSpec[],
  inForce: readonly NamedSpec[],
  { match, indirectChanges }: PolicySpec,
): readonly Selector[] {
  const governed = [...match, ...when(indirectChanges === true, INDIRECT)];
  const isOwned = (name: string): boolean => policies.some((one) => one.name === name && one.spec.owner !== undefined);
  const holders = inForce
    .filter((one) => (one.name === CLUSTER_WIDE || isOfNamespace(one)) && isEnforced(one.spec))
    .map((one) => ({
      exclude: one.spec.exclude,
      // A policy that keeps governing these writes also keeps refusing them.
      match: one.name === CLUSTER_WIDE || isOwned(one.name) ? outsideToday(one) : givenUp(one.spec),
    }));
  const isFreeToday = (entry: Selector): boolean =>
    holders.every((one) => !concerns(entry, one.match) || uncovered([entry], one.exclude).length === 0);
  return policies.flatMap(({ name, spec }) => {
    const old = inForce.find((one) => one.name === name && isEnforced(one.spec))?.spec.exclude ?? [];
    const isChosen = (entry: Selector): boolean =>
      entry.users !== undefined && !old.some((one) => isDeepStrictEqual(one, entry));
    const handed = spec.owner === undefined ? givenUp(spec) : governed;
    return spec.exclude.filter(
      (entry) => concerns(entry, handed) && ((isChosen(entry) && isEnforced(spec)) || isFreeToday(entry)),
    );
  });
}
