import { canVote } from '../../../src/governance/electors.ts';
import type { PolicySpec } from '../../../src/governance/policy.ts';
import type { Organisation } from '../../../src/types/chain.ts';

/** Always the keys of two people: a cluster administrator can make any user name the author of a change. */
export function requiredVotes(orgs: readonly Organisation[]): Partial<PolicySpec['require']> {
  const [first, ...others] = orgs.filter(canVote);
  if (first === undefined || others.length > 0)
    return { approvals: 2, excludeAuthor: others.length > 1 ? 'org' : 'none' };
  // The company stays required when others join.
  const company = { approvals: 1, requiredOrgs: [first.name] };
  return first.votesRequired > 1
    ? { ...company, excludeAuthor: 'none' }
    : { ...company, excludeAuthor: 'person', signedAuthor: true };
}
