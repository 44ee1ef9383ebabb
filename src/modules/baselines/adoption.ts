import { parsePolicySpec } from '../../governance/policy-parse.ts';
import type { Policy, PolicySpec } from '../../governance/policy.ts';
import { isLive } from '../../governance/transitions.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import { policyKey } from '../../execution/state-keys.ts';
import { readProposal } from '../proposals/proposals.ts';
import type { Proposal } from '../proposals/types.ts';
import { adoptionKey } from './state-keys.ts';
import type { Adoption } from './types.ts';

export interface AdoptingPolicy extends Adoption {
  readonly spec: PolicySpec;
  readonly isEnforced: boolean;
}

const hasBaseline = (spec: PolicySpec | undefined): boolean => spec?.baseline === 'adopt' && spec.mode !== 'warn';

/** Other edits adopt nothing, or each would accept what exempt users have written since. */
export const adopts = (before: PolicySpec | undefined, after: PolicySpec | undefined): boolean =>
  hasBaseline(after) && !hasBaseline(before);

const specInForce = (docs: ReadDocuments, policy: string): PolicySpec | undefined => docs.get(policyKey(policy))?.spec;

/** Call this before a proposal replaces the policy. */
export function noteAdoption(x: Execution, policy: string, spec: PolicySpec, proposal: number): void {
  const leaf = adopts(specInForce(x.docs, policy), spec) ? readProposal(x.docs, proposal)?.openedLeaf : undefined;
  if (leaf !== undefined) x.docs.put(adoptionKey(policy), { policy, proposal, leaf });
}

export function enforcedAdoptions(docs: ReadDocuments, policies: readonly Policy[]): readonly AdoptingPolicy[] {
  return policies
    .filter(({ spec }) => hasBaseline(spec))
    .map(({ name: policy, spec }) => {
      const adoption = docs.get(adoptionKey(policy)) ?? { policy, proposal: 0, leaf: -1 };
      return { ...adoption, spec, isEnforced: true };
    });
}

/** The adoptions that a live proposal would begin. */
export function proposedAdoptions(
  docs: ReadDocuments,
  proposal: Proposal | undefined,
  appVersion: number,
): readonly AdoptingPolicy[] {
  if (proposal === undefined || !isLive(proposal)) return [];
  return proposal.config.flatMap((change) => {
    // A spec without the field may be from older rules, which today's parser refuses.
    if (change.type !== 'policy-put' || !hasBaseline(change.spec as PolicySpec)) return [];
    const spec = parsePolicySpec(change.spec, appVersion);
    if (!adopts(specInForce(docs, change.name), spec)) return [];
    return { policy: change.name, proposal: proposal.id, leaf: proposal.openedLeaf, spec, isEnforced: false };
  });
}
