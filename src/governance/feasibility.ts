import { ChainError } from '../errors/chain-error.ts';
import type { OrgId } from '../types/brand.ts';
import type { ClusterRecord, Organisation } from '../types/chain.ts';
import { canVote, electorateOf, voters } from './electors.ts';
import { isLeftOut } from './operators.ts';
import { matchesAnyGlob } from './pattern.ts';
import type { PolicySpec, ResourcePattern, Selector } from './policy.ts';

/** The API server asks no webhook about these (src/observer/detectors/README.md). `*` names the whole group. */
const NEVER_REVIEWED: readonly ResourcePattern[] = [
  { group: 'coordination.k8s.io', resource: 'leases' },
  { group: 'coordination.k8s.io', resource: '*' },
  { group: '', resource: 'events' },
  { group: 'events.k8s.io', resource: '*' },
  { group: 'events.k8s.io', resource: 'events' },
  { group: 'authentication.k8s.io', resource: '*' },
  { group: 'authentication.k8s.io', resource: 'tokenreviews' },
  { group: 'authentication.k8s.io', resource: 'selfsubjectreviews' },
  { group: 'authorization.k8s.io', resource: '*' },
  { group: 'authorization.k8s.io', resource: 'subjectaccessreviews' },
  { group: 'authorization.k8s.io', resource: 'localsubjectaccessreviews' },
  { group: 'authorization.k8s.io', resource: 'selfsubjectaccessreviews' },
  { group: 'authorization.k8s.io', resource: 'selfsubjectrulesreviews' },
];

/**
 * Refuses a policy that these organisations could never meet, or that matches nothing a webhook is ever asked about.
 * Checked when the policy is proposed, when it takes effect, and whenever organisations or clusters change. Throws
 * GOVERNANCE_POLICY_NEVER_MET or _NEVER_MATCHES.
 */
export function checkFeasible(
  name: string,
  spec: PolicySpec,
  orgs: readonly Organisation[],
  clusters: readonly ClusterRecord[],
): void {
  const able = electorateOf(orgs, spec.require).filter(canVote);
  const isElector = (org: OrgId): boolean => able.some((other) => other.name === org);
  for (const org of [...spec.require.requiredOrgs, ...spec.require.veto]) {
    if (!isElector(org)) throw neverMet(name, `${org} is not an organisation with enough members who vote`);
  }
  const most = eligibleMax(spec, able);
  if (spec.require.approvals > most) {
    throw neverMet(
      name,
      `it asks for ${spec.require.approvals} approvals, but at most ${most} organisations can be eligible to vote`,
    );
  }
  if (spec.match.every(neverReviewed)) {
    throw new ChainError('GOVERNANCE_POLICY_NEVER_MATCHES', {
      policy: name,
      reason: 'it matches only resources that the gate never sees',
    });
  }
  const left = clusters.flatMap(({ name, operators = [] }) => (matchesAnyGlob(spec.clusters, name) ? [operators] : []));
  const isOperators = (selector: Selector): boolean => left.every((operators) => isLeftOut(selector, operators));
  if (left.length > 0 && spec.match.every((selector) => neverReviewed(selector) || isOperators(selector))) {
    throw new ChainError('GOVERNANCE_POLICY_NEVER_MATCHES', {
      policy: name,
      reason: 'it matches only writes that the gate never sees, because the cluster record exempts them for operators',
    });
  }
  if (spec.exclude.some((selector) => Object.keys(selector).length === 0)) {
    throw new ChainError('GOVERNANCE_POLICY_NEVER_MATCHES', {
      policy: name,
      reason: 'an empty entry in exclude excludes everything',
    });
  }
}

/**
 * False if the policy excludes the author, and there is only one voter. From app version 7 on no vote may bring this about. Where it is so already,
 * that voter decides alone.
 */
export function hasSecondVoter(spec: PolicySpec, orgs: readonly Organisation[]): boolean {
  const { approvals, excludeAuthor } = spec.require;
  return (
    approvals === 0 ||
    excludeAuthor !== 'person' ||
    electorateOf(orgs, spec.require).filter(canVote).flatMap(voters).length > 1
  );
}

/** Throws GOVERNANCE_POLICY_NEVER_MET unless `hasSecondVoter`. */
export function checkSecondVoter(name: string, spec: PolicySpec, orgs: readonly Organisation[]): void {
  if (!hasSecondVoter(spec, orgs))
    throw neverMet(
      name,
      'it excludes the author, and there is no second voting member: add one, or set excludeAuthor: none',
    );
}

/** The most organisations that can be eligible for one proposal, since its author's own may be excluded. */
function eligibleMax(spec: PolicySpec, able: readonly Organisation[]): number {
  const all = able.length;
  // The only organisation there is decides alone; see author.ts.
  if (all <= 1) return all;
  if (spec.require.excludeAuthor === 'org') return all - 1;
  if (spec.require.excludeAuthor === 'none') return all;
  const someoneCanStepAside = able.some((org) => voters(org).length > org.votesRequired);
  return someoneCanStepAside ? all : all - 1;
}

function neverReviewed(selector: Selector): boolean {
  return selector.resources?.every((pattern) => NEVER_REVIEWED.some((never) => sameResource(never, pattern))) ?? false;
}

function sameResource(never: ResourcePattern, pattern: ResourcePattern): boolean {
  return never.group === pattern.group && never.resource === pattern.resource.split('/')[0];
}

function neverMet(policy: string, reason: string): ChainError<'GOVERNANCE_POLICY_NEVER_MET'> {
  return new ChainError('GOVERNANCE_POLICY_NEVER_MET', { policy, reason });
}
