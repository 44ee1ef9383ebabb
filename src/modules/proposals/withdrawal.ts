import type { WithdrawalPayload } from './types.ts';
import type { OrgId } from '../../types/brand.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isSupported } from '../../governance/author.ts';
import { isRenounceable } from '../../governance/transitions.ts';
import { checkRole } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { keepsKey } from '../committee/member-keys.ts';
import { closeProposal, proposalById, readProposal } from './proposals.ts';
import { canBeStopped, endApproval } from './stop.ts';
import { removesFromTeam } from '../committee/teams.ts';

/**
 * The proposer withdraws an open proposal, or gives up its approval. One that a refusal opened cannot be withdrawn,
 * but a claim on it can. A member whose key would be replaced as lost can end the proposal too.
 */
export function executeWithdrawal(x: Execution, { org, member, proposal: id }: WithdrawalPayload): Outcome {
  const named = readProposal(x.docs, id);
  const isProposer = named?.requester.org === org && named.requester.member === member;
  if (named !== undefined && !(isProposer && named.state === 'OPEN') && keepsKey(x, named, org, member)) {
    closeProposal(x, named, named.state === 'OPEN' ? 'WITHDRAWN' : 'FAILED', 'GOVERNANCE_WITHDRAWN');
    return done(id);
  }
  checkRole(x.docs, org, member, 'member', 'proposer');
  const proposal = proposalById(x, id);
  const refuse = (reason: string): ChainError =>
    new ChainError('GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE', { proposal: id, reason });
  if (proposal.origin !== 'propose') throw refuse('a refusal opened it; its voters can reject it');
  if (proposal.requester.org !== org || proposal.requester.member !== member) throw refuse('somebody else proposed it');
  const isGivenUp =
    (x.appVersion >= SINCE_VERSION.pullRequests && isRenounceable(proposal)) || canBeStopped(x, proposal);
  if (proposal.state !== 'OPEN' && !isGivenUp) throw refuse(`it is ${proposal.stop ? 'stopped' : proposal.state}`);
  if (x.appVersion >= SINCE_VERSION.signedAuthors && isSupported(proposal)) {
    // Each push repeats most changes of a pull request. Such a proposal gives way instead: see `isReplaceableBy`.
    if (proposal.repeated === true && proposal.source === undefined)
      throw refuse('you have proposed this change before, and others have approved it');
    if (
      proposal.config.some(
        (change) => isAbout(change, org, member) || removesFromTeam(x.docs, change, `${org}/${member}`),
      )
    )
      throw refuse('it is about you or your organisation, and others have approved it');
  }
  if (isGivenUp) endApproval(x, proposal, { code: 'GOVERNANCE_WITHDRAWN', by: `${org}/${member}` });
  else closeProposal(x, proposal, 'WITHDRAWN', 'GOVERNANCE_WITHDRAWN');
  return done(id);
}

/** Others rely on such a vote, and do not open their own: its subject could let it run, and end it before the last ballot. */
function isAbout(change: ConfigChange, org: OrgId, member: string): boolean {
  if (change.type === 'member-put') return change.org === org && change.member.name === member;
  if (change.type === 'member-delete') return change.org === org && change.name === member;
  if (change.type === 'brake-set') return change.org === org && change.untilMs === 0;
  return (change.type === 'validator-remove' || change.type === 'votes-required-put') && change.org === org;
}
