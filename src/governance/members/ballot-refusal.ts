import { ChainError } from '../../errors/chain-error.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { isRecused, mayVote, speaksForOrg, type Person } from '../author.ts';
import { isOnRoster } from '../teams/roster.ts';

/** Why this voter has no ballot on this proposal. The chain refuses with it, and the plugin says it before anything is signed. */
export function ballotRefusal(proposal: Proposal, person: Person): ChainError | undefined {
  const { id, electors, requirements, roster } = proposal;
  const { org, member } = person;
  const who = { proposal: id, org, member };
  if (!electors.includes(org)) return new ChainError('GOVERNANCE_BALLOT_STRANGER', { proposal: id, org });
  if (isRecused(proposal, person)) return new ChainError('GOVERNANCE_BALLOT_RECUSED', who);
  if (mayVote(proposal, { org, member })) return undefined;
  const open = requirements.filter((one) => speaksForOrg(proposal, one, person));
  if (open.length === 0) return new ChainError('GOVERNANCE_BALLOT_COMMITTEE', { proposal: id, member });
  if (open.some(({ approvals }) => approvals > 0) || isOnRoster(roster, person))
    return new ChainError('GOVERNANCE_BALLOT_EXCLUDED', who);
  const teams = [...new Set(requirements.flatMap(({ team }) => team ?? []))];
  return new ChainError('GOVERNANCE_BALLOT_NOT_NAMED', { ...who, ...(teams.length > 0 && { teams }) });
}
