/** Who was the committee in the period of a report, which teams owned its namespaces, and where passkeys could vote. */
import { timeOf } from '../../../../src/client/time-text.ts';
import { counted } from '../../../../src/codec/english.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { ownedNamespaces } from '../../../../src/governance/teams/owners.ts';
import { approversText } from '../../../../src/governance/approvers.ts';
import type { Configuration } from './configuration.ts';
import { shortTime } from './row.ts';
import type { Scope } from './scope.ts';
import type { Version } from './versions.ts';

/** A part of the report's period. */
export interface Term {
  readonly since: string;
  readonly until: string;
}

/** Fields may be added, never removed. */
export interface CommitteeTerm extends Term {
  readonly org: string;
  readonly members: readonly string[];
  readonly votesRequired: number;
}

/** Fields may be added, never removed. */
export interface OwnerTerm extends Term {
  readonly team: string;
  /** `ORG/MEMBER`. */
  readonly members: readonly string[];
  readonly namespaces: readonly string[];
  readonly clusters: readonly string[];
  readonly policy: string;
  readonly votes: string;
}

/** Fields may be added, never removed. */
export interface PasskeyTerm extends Term {
  readonly policy: string;
  /** How many approvals of one proposal could come from passkeys. */
  readonly cap: number;
}

export function committeeTerms({ committees, votesRequired }: Configuration, scope: Scope): readonly CommitteeTerm[] {
  return committees.seats.names.flatMap((org) =>
    termsOf(scope, [...committees.seats.of(org), ...votesRequired.of(org)], (timeMs) => {
      const members = committees.seats.at(org, timeMs);
      return members && { org, members, votesRequired: votesRequired.at(org, timeMs) ?? 1 };
    }),
  );
}

export function ownerTerms({ policies, teams }: Configuration, scope: Scope): readonly OwnerTerm[] {
  return policies.names.toSorted().flatMap((policy) => {
    const owners = new Set(policies.of(policy).flatMap(({ value }) => value?.spec.owner ?? []));
    return termsOf(scope, [...policies.of(policy), ...[...owners].flatMap((team) => teams.of(team))], (timeMs) => {
      const spec = policies.at(policy, timeMs)?.spec;
      if (spec?.owner === undefined || (scope.team ?? spec.owner) !== spec.owner) return undefined;
      const { owner: team, clusters, require } = spec;
      const namespaces = ownedNamespaces(spec).filter((one) => (scope.namespace ?? one) === one);
      if (namespaces.length === 0 || (scope.cluster !== null && !matchesAnyGlob(clusters, scope.cluster)))
        return undefined;
      const members = teams.at(team, timeMs)?.members ?? [];
      return { team, members, namespaces, clusters, policy, votes: approversText(require.approvers ?? []) };
    });
  });
}

export function passkeyTerms({ policies }: Configuration, scope: Scope): readonly PasskeyTerm[] {
  return policies.names.toSorted().flatMap((policy) =>
    termsOf(scope, policies.of(policy), (timeMs) => {
      const spec = policies.at(policy, timeMs)?.spec;
      const cap = spec?.require.passkeys ?? 0;
      if (spec === undefined || cap === 0) return undefined;
      return scope.cluster === null || matchesAnyGlob(spec.clusters, scope.cluster) ? { policy, cap } : undefined;
    }),
  );
}

export const passkeyLines = (summary: Term & { readonly passkeys: readonly PasskeyTerm[] }): readonly string[] =>
  summary.passkeys.map(
    (term) =>
      `passkeys under policy ${term.policy}, ${termText(term, summary)}: at most ${counted(term.cap, 'approval')} of each proposal`,
  );

/** One term for each stretch of the period in which `stateAt` stays the same. It can change only with one of the `versions`. */
function termsOf<T extends object>(
  { sinceMs, untilMs }: Scope,
  versions: readonly Version<unknown>[],
  stateAt: (timeMs: number) => T | undefined,
): readonly (T & Term)[] {
  const times = versions.map(({ fromMs }) => fromMs).filter((ms) => ms > sinceMs && ms <= untilMs);
  const steps = [sinceMs, ...times.sort((a, b) => a - b)]
    .map((timeMs) => ({ timeMs, state: stateAt(timeMs) }))
    .filter(({ state }, i, all) => i === 0 || JSON.stringify(state) !== JSON.stringify(all[i - 1]?.state));
  return steps.flatMap(({ timeMs, state }, i) =>
    state === undefined ? [] : [{ ...state, since: timeOf(timeMs), until: timeOf(steps[i + 1]?.timeMs ?? untilMs) }],
  );
}

export function termText({ since, until }: Term, period: Term): string {
  const [from, to] = [
    since === period.since ? '' : `from ${shortTime(since)}`,
    until === period.until ? '' : `until ${shortTime(until)}`,
  ];
  return `${from} ${to}`.trim() || 'the whole period';
}
