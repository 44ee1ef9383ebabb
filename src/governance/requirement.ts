import type { Hash, OrgId } from '../types/brand.ts';
import type { ConfigPolicy, Organisation } from '../types/chain.ts';
import type { BindingMode } from '../types/change.ts';
import type { Proposal, Requirement } from '../modules/proposals/types.ts';
import { quorumOf } from '../math/quorum.ts';
import { impliesApprovers } from './approvers.ts';
import { hasCommittee } from './electors.ts';
import { durationMs } from './duration.ts';
import { CONFIGURATION_POLICY, type Policy, type PolicySpec } from './policy.ts';

/** The name of the requirement that a proposal has if it passes a planned brake. No policy can have this name. */
export const BRAKE_PASS = 'brake:pass';

/** The requirements of a proposal of changes that come from its policies. */
export const ofPolicies = <T extends Pick<Requirement, 'policy'>>(requirements: readonly T[]): readonly T[] =>
  requirements.filter(({ policy }) => policy !== BRAKE_PASS);

/** What the matching policies ask for, each policy once, sorted by name. All of them must be met. */
export function requirementsOf(matched: readonly Policy[]): readonly Requirement[] {
  const byName = new Map(matched.map((policy) => [policy.name, policy]));
  return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1)).map(requirementOf);
}

function requirementOf(policy: Policy): Requirement {
  const { require, binding } = policy.spec;
  return {
    policy: policy.name,
    policyDigest: policy.digest,
    approvals: require.approvals,
    ...(require.approvers && { approvers: require.approvers }),
    ...(require.committee && { committee: true }),
    ...(policy.spec.owner !== undefined && { team: policy.spec.owner }),
    requiredOrgs: require.requiredOrgs,
    veto: require.veto,
    excludeAuthor: require.excludeAuthor,
    ...(require.signedAuthor && { signedAuthor: true }),
    ...(require.reason !== undefined && { reason: require.reason }),
    ...(require.passkeys !== undefined && { passkeys: require.passkeys }),
    binding,
  };
}

/** Whether both ask for the same votes, with the same approval scope and deadlines. */
export function haveSameTerms(one: PolicySpec, other: PolicySpec): boolean {
  // A stored policy has another order of keys than a parsed one.
  const sorted = (_key: string, value: unknown): unknown =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
      : value;
  const termsOf = ({ require, binding, deadlines }: PolicySpec): string =>
    JSON.stringify([require, binding, deadlines], sorted);
  return termsOf(one) === termsOf(other);
}

export function strictest(modes: readonly BindingMode[]): BindingMode {
  const order = ['strict', 'diff', 'result'] as const;
  return order.find((mode) => modes.includes(mode)) ?? 'diff';
}

/** The shortest of each deadline among the policies. */
export function deadlinesOf(matched: readonly Policy[]): Pick<Proposal, 'votingMs' | 'executionMs' | 'rollbackMs'> {
  const all = matched.map(({ spec }) => spec.deadlines);
  const shortest = (which: keyof PolicySpec['deadlines']): number =>
    Math.min(...all.map((deadlines) => durationMs(deadlines[which] ?? deadlines.execution) ?? 0));
  return {
    votingMs: shortest('voting'),
    executionMs: shortest('execution'),
    ...(all.some(({ rollback }) => rollback !== undefined) && { rollbackMs: shortest('rollback') }),
  };
}

/** The versions of a policy whose proposals are valid, newest first. */
export const digestsOfPolicy = ({ digest, formerDigests = [] }: Policy): readonly Hash[] => [digest, ...formerDigests];

/** The digest in force for one that a live proposal names. */
export const currentDigest = (policies: readonly Policy[], digest: Hash): Hash =>
  policies.find((policy) => digestsOfPolicy(policy).includes(digest))?.digest ?? digest;

/** True if every policy that matches now was voted on as it is now, apart from its exemptions. */
export function coversPolicies(
  requirements: readonly Pick<Requirement, 'policy' | 'policyDigest'>[],
  matched: readonly Policy[],
): boolean {
  return matched.every((policy) =>
    requirements.some((r) => r.policy === policy.name && digestsOfPolicy(policy).includes(r.policyDigest)),
  );
}

/**
 * How the committee of n organisations decides on its own configuration. Every rule keeps the floor: a majority, and
 * two organisations where there are three or more. Proposing is not voting, and nobody is excluded.
 */
export function configurationRequirement(
  policy: ConfigPolicy,
  policyDigest: Hash,
  orgs: readonly Organisation[],
  removed: readonly OrgId[],
): Requirement {
  // An organisation that is to be removed has no say in it; two thirds of the others are needed.
  const others = orgs.filter(({ name }) => !removed.includes(name)).length;
  const approvals = configurationApprovals(policy.rule, others);
  return {
    policy: CONFIGURATION_POLICY,
    policyDigest,
    approvals: others === orgs.length ? approvals : Math.max(approvals, Math.ceil((2 * others) / 3)),
    ...(others === orgs.length ? {} : { excludedOrgs: removed }),
    ...(hasCommittee(orgs) && { committee: true }),
    requiredOrgs: [],
    veto: [],
    excludeAuthor: 'none',
    binding: 'strict',
  };
}

export function configurationApprovals(rule: ConfigPolicy['rule'], n: number): number {
  switch (rule) {
    case 'majority':
      return Math.floor(n / 2) + 1;
    case 'two-thirds':
      return quorumOf(n);
    case 'all':
      return n;
  }
}

/** The requirements of a policy. An edit of its other fields ends no approval, and neither do a required reason and fewer passkeys: what runs stays accepted. */
export type ApprovedRequirement = Pick<
  Requirement,
  'policy' | 'approvals' | 'approvers' | 'committee' | 'requiredOrgs' | 'veto' | 'excludeAuthor' | 'signedAuthor'
> &
  Pick<Policy, 'enforcedBy'>;

/** Each value excludes more voters than the one before it. */
const EXCLUSIONS = ['none', 'person', 'org'];

/** `proposal`: the one that has these requirements, unless they are those of an accepted state. */
export function isMet(
  { name, spec, enforcedBy = 0, inherited = [] }: Policy,
  requirements: readonly ApprovedRequirement[],
  proposal = 0,
): boolean {
  const asked = requirements.find(({ policy }) => policy === name);
  return (
    asked !== undefined &&
    (asked.enforcedBy ?? proposal) >= enforcedBy &&
    [spec.require, ...inherited].some((require) => impliesVotes(asked, require))
  );
}

type Votes = Omit<PolicySpec['require'], 'reason' | 'passkeys'>;

/** Whether all approvals that meet `asked` also meet `require`. */
export function impliesVotes(asked: Votes, require: Votes): boolean {
  return (
    asked.approvals >= require.approvals &&
    impliesApprovers(asked.approvers, require.approvers) &&
    (asked.committee === true || require.committee !== true) &&
    require.requiredOrgs.every((org) => asked.requiredOrgs.includes(org)) &&
    require.veto.every((org) => asked.veto.includes(org)) &&
    (asked.signedAuthor === true || require.signedAuthor !== true) &&
    EXCLUSIONS.indexOf(asked.excludeAuthor) >= EXCLUSIONS.indexOf(require.excludeAuthor)
  );
}

/** What an accepted state keeps of a requirement of its proposal. */
export function approvedRequirement(requirement: Requirement, policies: readonly Policy[]): ApprovedRequirement {
  const { policy, approvals, approvers, committee, requiredOrgs, veto, excludeAuthor, signedAuthor } = requirement;
  const enforcedBy = policies.find(({ name }) => name === policy)?.enforcedBy;
  const optional = {
    ...(approvers && { approvers }),
    ...(committee && { committee }),
    ...(signedAuthor && { signedAuthor }),
    ...(enforcedBy && { enforcedBy }),
  };
  return { policy, approvals, requiredOrgs, veto, excludeAuthor, ...optional };
}

/** What a policy requires today, for a state that is accepted under it without a proposal of changes. */
export function requirementOfPolicy({ name, spec, enforcedBy }: Policy): ApprovedRequirement {
  const { signedAuthor, reason: _reason, passkeys: _passkeys, ...votes } = spec.require;
  return { policy: name, ...votes, ...(signedAuthor && { signedAuthor }), ...(enforcedBy && { enforcedBy }) };
}
