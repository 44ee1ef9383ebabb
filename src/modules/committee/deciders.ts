/** Who votes on a proposal about the configuration. It is the committee, unless the kind of each change names the same others. */
import { configPolicy, organisations } from '../../execution/active-config.ts';
import { configKindOf, type ChainView, type Deciders, type Execution } from '../../execution/execution.ts';
import type { Person } from '../../governance/author.ts';
import type { Policy } from '../../governance/policy.ts';
import { configurationRequirement, requirementsOf } from '../../governance/requirement.ts';
import { versionHash } from '../../ledger/version-hash.ts';
import type { OrgId } from '../../types/brand.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { Requirement } from '../proposals/types.ts';

export function decidersOf(x: ChainView, config: readonly ConfigChange[], proposer: Person): Deciders {
  const all = config.map(
    (change) => configKindOf(x.chain.configKinds, change).decidedBy?.(x, change, proposer) ?? 'committee',
  );
  return commonDeciders(all);
}

export function commonDeciders(all: readonly Deciders[]): Deciders {
  if (all.every((one) => one === 'everybody')) return 'everybody';
  const owned = all.filter((one) => typeof one !== 'string');
  const isOneTeam = owned.length === all.length && new Set(owned.flat().map(({ spec }) => spec.owner)).size === 1;
  return isOneTeam ? owned.flat() : 'committee';
}

/** The votes of the committee, or of all voters. The organisations in `without` have no say. */
export function companyRequirement(
  x: Execution,
  deciders: 'committee' | 'everybody',
  without: readonly OrgId[] = [],
): Requirement {
  const policy = configPolicy(x.docs);
  const requirement = configurationRequirement(
    policy,
    versionHash(x.chain.sha256, policy),
    organisations(x.docs),
    without,
  );
  const { committee: _committee, ...ofEverybody } = requirement;
  return deciders === 'committee' ? requirement : ofEverybody;
}

/** A team decides with the votes that its policies ask for a change. It needs no ticket for that, and no passkey can take part. */
export const teamRequirements = (policies: readonly Policy[]): readonly Requirement[] =>
  requirementsOf(policies).map(({ reason: _reason, passkeys: _passkeys, ...votes }) => ({
    ...votes,
    binding: 'strict',
  }));
