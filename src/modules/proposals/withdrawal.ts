import type { Proposal, WithdrawalPayload } from './types.ts';
import type { OrgId } from '../../types/brand.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { scopedDigest } from '../../codec/caller.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isSamePerson, isSupported, isUnclaimedAutomatic, type Person } from '../../governance/author.ts';
import { isRenounceable } from '../../governance/transitions.ts';
import { checkRole } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { keepsKey } from '../committee/member-keys.ts';
import { outsiderProblem } from '../committee/outsiders.ts';
import { closeProposal, digestsOfProposal, proposalById, readProposal } from './proposals.ts';
import { digestKey } from './state-keys.ts';
import { canBeStopped, endApproval } from './stop.ts';
import { removesFromTeam } from '../committee/teams.ts';

/**
 * The proposer withdraws an open proposal, or gives up its approval. For one that a refusal opened, see
 * `withdrawRefusal`. A member whose key would be replaced as lost can end the proposal too.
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
  const problem = proposal.origin === 'refusal' ? outsiderProblem(x.docs, proposal, { org, member }) : undefined;
  if (problem !== undefined) throw refuse(problem);
  if (x.appVersion >= SINCE_VERSION.withdrawnRefusals && withdrawRefusal(x, proposal, { org, member })) return done(id);
  if (proposal.origin !== 'propose')
    throw refuse('it was opened by a refused request; its voters can reject it instead');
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

/**
 * Ends a proposal that a refusal opened, and that nobody has voted on or claimed. This gives nobody a new power: the
 * same member could replace it with an own proposal, and withdraw that. False if the member may not.
 */
function withdrawRefusal(x: Execution, proposal: Proposal, person: Person): boolean {
  const { id, cluster, kind, state, votes, requester, caller } = proposal;
  if (kind !== 'change' || state !== 'OPEN' || !isUnclaimedAutomatic(proposal) || votes.length > 0) return false;
  if (!isSamePerson(requester, person)) {
    // A pipeline's user is nobody in person. Each member may end its request only once, or one could block it for good.
    const name = `${person.org}/${person.member}`;
    const held = digestsOfProposal(x.docs, id).flatMap((digest) => {
      const key = digestKey(cluster, scopedDigest(x.chain.sha256, digest, caller));
      const place = x.docs.get(key);
      return place?.proposal === id ? [{ key, place, failed: place.failed ?? [] }] : [];
    });
    if (requester.member !== null || held.some(({ failed }) => failed.includes(name))) return false;
    for (const { key, place, failed } of held) x.docs.put(key, { ...place, failed: [...failed, name] });
  }
  closeProposal(x, proposal, 'WITHDRAWN', 'GOVERNANCE_WITHDRAWN');
  return true;
}

/** Others rely on such a vote, and do not open their own: its subject could let it run, and end it before the last ballot. */
function isAbout(change: ConfigChange, org: OrgId, member: string): boolean {
  if (change.type === 'member-put') return change.org === org && change.member.name === member;
  if (change.type === 'member-delete') return change.org === org && change.name === member;
  if (change.type === 'brake-set') return change.org === org && change.untilMs === 0;
  return (change.type === 'validator-remove' || change.type === 'votes-required-put') && change.org === org;
}
