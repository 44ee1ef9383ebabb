import { entry } from '../../errors/define.ts';

export const READ_PROPOSAL = 'See the proposal: kubectl chain show proposal/ID.';
export const REQUEST_AGAIN = 'Run the refused command again, which opens a new proposal.';

export const proposalsErrors = {
  LEDGER_BODY_HELD: entry<{ proposal: number; reason: string }>(
    409,
    (p) => `a node's confirmation that it has the content of proposal ${p.proposal} was ignored: ${p.reason}`,
    'No action needed.',
  ),
  GOVERNANCE_CHANGE_REPEATED: entry<{ index: number }>(
    400,
    (p) => `change ${p.index} of the proposal is listed twice`,
    'List each change once.',
  ),
  GOVERNANCE_REVIEWS: entry<{ problem: string }>(
    400,
    (p) => `the old object versions listed in the proposal are invalid: ${p.problem}`,
    'Propose the change again.',
  ),
  GOVERNANCE_PROPOSAL_EXISTS: entry<{ proposal: number }>(
    409,
    (p) => `proposal ${p.proposal} already contains the same change`,
    'Vote on that proposal, or apply it if it is already approved. To propose the change again, withdraw that proposal first.',
  ),
  GOVERNANCE_PROPOSALS_CAP: entry<{ who: string; max: number }>(
    429,
    (p) => `${p.who} already has ${p.max} open proposals`,
    'First vote on some of these proposals, or withdraw them.',
  ),
  GOVERNANCE_COMMENTS_CAP: entry<{ proposal: number; who: string; max: number }>(
    409,
    (p) => `${p.who} has already written ${p.max} comments on proposal ${p.proposal}`,
    'Continue the discussion elsewhere. You can still add a --reason to your vote.',
  ),
  GOVERNANCE_PROPOSAL_UNKNOWN: entry<{ proposal: number }>(
    404,
    (p) => `proposal ${p.proposal} does not exist`,
    'List the proposals: kubectl chain proposals.',
  ),
  GOVERNANCE_PROPOSAL_CLOSED: entry<{ proposal: number; state: string; remedy?: string }>(
    409,
    (p) => `proposal ${p.proposal} is ${p.state}`,
    READ_PROPOSAL,
  ),
  GOVERNANCE_CLAIM_NOT_POSSIBLE: entry<{ proposal: number; reason: string }>(
    409,
    (p) => `cannot claim authorship of proposal ${p.proposal}: ${p.reason}`,
    READ_PROPOSAL,
  ),
  GOVERNANCE_CLAIM_SEQUENCE: entry<{ proposal: number; sequence: number; last: number }>(
    409,
    (p) => `claim ${p.sequence} on proposal ${p.proposal} is older than claim ${p.last}`,
    'Use a higher sequence.',
  ),
  GOVERNANCE_CLAIM_MISSING: entry<{ proposal: number }>(
    409,
    (p) => `you have no claim on proposal ${p.proposal} to withdraw`,
    READ_PROPOSAL,
  ),
  GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE: entry<{ proposal: number; reason: string; remedy?: string }>(
    403,
    (p) => `cannot withdraw proposal ${p.proposal}: ${p.reason}`,
    'Only the member who proposed it can withdraw a proposal. While it is open, its voters can reject it.',
  ),
  GOVERNANCE_REASON_REQUIRED: entry<{ policies: readonly string[]; needs: string; isGiven: boolean }>(
    400,
    (p) =>
      `${p.policies.length === 1 ? `policy ${p.policies[0]} requires` : `policies ${p.policies.join(', ')} require`} ${p.needs}${p.isGiven ? ', but the given reason does not match' : ''}`,
    'Run the command again with --reason TEXT. The pattern only has to match part of the text.',
  ),
  GOVERNANCE_REASON_MISSING: entry<{ proposal: number; needs?: string; remedy?: string }>(
    409,
    (p) => `proposal ${p.proposal} cannot be approved before it has ${p.needs ?? 'the reason that a policy requires'}`,
    'Its author must give the reason: kubectl chain claim ID --reason TEXT.',
  ),
  GOVERNANCE_REASON_FIXED: entry<{ proposal: number; why: string }>(
    409,
    (p) => `the reason for proposal ${p.proposal} cannot be set: ${p.why}`,
    'Add what is missing as a comment: kubectl chain comment ID -m TEXT.',
  ),
  GOVERNANCE_POLICY_NOT_IN_FORCE: entry<{ digest: string }>(
    409,
    (p) => `no current policy has the digest ${p.digest}`,
    'Read the current policies and propose the change again.',
  ),
  GOVERNANCE_DETAILS: entry<{ proposal: number; part: string }>(
    409,
    (p) => `the content of proposal ${p.proposal} does not match the chain: ${p.part} differs`,
    'Do not approve the proposal: the proposer misstated its content, or the policies have changed. Propose the change again.',
  ),
  GOVERNANCE_BALLOT_STRANGER: entry<{ proposal: number; org: string }>(
    403,
    (p) => `${p.org} may not vote on proposal ${p.proposal}`,
    'Only organisations that belonged to the chain when the proposal opened may vote on it.',
  ),
  GOVERNANCE_BALLOT_EXCLUDED: entry<{ proposal: number; org: string; member: string }>(
    403,
    (p) => `${p.member} of ${p.org} is an author of proposal ${p.proposal} and may not vote on it`,
    'Ask somebody else to vote.',
  ),
  GOVERNANCE_BALLOT_NOT_NAMED: entry<{ proposal: number; org: string; member: string; teams?: readonly string[] }>(
    403,
    (p) =>
      `${p.member} of ${p.org} is not an approver of proposal ${p.proposal}${p.teams ? `, which belongs to team ${p.teams.join(' and team ')}` : ''}`,
    '`kubectl chain show proposal/ID` shows whose votes are still needed. Any member can comment.',
  ),
  GOVERNANCE_BALLOT_COMMITTEE: entry<{ proposal: number; member: string }>(
    403,
    (p) => `only the committee votes on proposal ${p.proposal}, and ${p.member} is not in it`,
    '`kubectl chain show proposal/ID` shows whose votes are still needed. Any member can comment.',
  ),
  GOVERNANCE_AUTHOR_IS_APPROVER: entry<{ policy: string; needs: string; author: string }>(
    409,
    (p) => `policy ${p.policy} needs ${p.needs}, but too few of them could vote if ${p.author} is the author`,
    'Ask somebody else to propose the change, or add an approver: kubectl chain propose team NAME --add ORG/MEMBER.',
  ),
  GOVERNANCE_BALLOT_OWN: entry<{ proposal: number; org: string; member: string }>(
    403,
    (p) =>
      `proposal ${p.proposal} removes ${p.member} of ${p.org} or takes a role or team from them, so they may approve it, but not reject it or abstain`,
    'Ask a colleague or another organisation to reject the proposal.',
  ),
  GOVERNANCE_BALLOT_RECUSED: entry<{ proposal: number; org: string; member: string }>(
    403,
    (p) =>
      `proposal ${p.proposal} is about ${p.member} of ${p.org}, or about their changes, so they may not vote on it`,
    '`kubectl chain show proposal/ID` shows whose votes are still needed. You can still comment.',
  ),
  GOVERNANCE_BALLOT_LATE: entry<{ proposal: number; deadlineMs: number }>(
    409,
    (p) => `voting on proposal ${p.proposal} has ended`,
    REQUEST_AGAIN,
  ),
  GOVERNANCE_BALLOT_TERMS: entry<{ proposal: number }>(
    409,
    (p) => `the vote does not match the terms of proposal ${p.proposal}`,
    'Read the proposal again and vote again.',
  ),
  GOVERNANCE_BALLOT_REPEATED: entry<{ proposal: number; sequence: number }>(
    409,
    (p) => `you already cast ballot ${p.sequence} on proposal ${p.proposal}`,
    'Use a higher sequence to change your vote.',
  ),
  GOVERNANCE_BALLOT_SUPERSEDED: entry<{ proposal: number; sequence: number; last: number }>(
    409,
    (p) => `ballot ${p.sequence} on proposal ${p.proposal} is older than ballot ${p.last}`,
    'Use a higher sequence to change your vote.',
  ),
  GOVERNANCE_BALLOT_IN_USE: entry<{ proposal: number }>(
    409,
    (p) => `the approval of proposal ${p.proposal} is already in use or has ended, so this vote comes too late`,
    'Since version 10 of the chain rules, you can still stop an approval that is in use by rejecting it. With an earlier version, run kubectl chain brake.',
  ),
  GOVERNANCE_APPROVAL_IMPOSSIBLE: entry<{ proposal: number }>(
    409,
    (p) => `proposal ${p.proposal} can no longer get enough votes`,
    'Resolve the objections. For another vote, propose the change again: kubectl chain propose change -f FILE.',
  ),
  GOVERNANCE_VETOED: entry<{ proposal: number }>(
    409,
    (p) => `proposal ${p.proposal} was vetoed`,
    'See the reason for the veto: kubectl chain show proposal/ID.',
  ),
  GOVERNANCE_VOTING_OVER: entry<{ proposal: number }>(
    409,
    (p) => `voting on proposal ${p.proposal} ended without enough votes`,
    REQUEST_AGAIN,
  ),
  GOVERNANCE_UNCLAIMED_TOO_LONG: entry<{ proposal: number }>(
    409,
    (p) => `nobody claimed proposal ${p.proposal} as its author before voting ended`,
    'Propose the change yourself, or run the same command again and claim the new proposal in time.',
  ),
  GOVERNANCE_BODIES_UNAVAILABLE: entry<{ proposal: number }>(
    409,
    (p) => `too few organisations received the content of proposal ${p.proposal}`,
    'Check the nodes, then run the same command again.',
  ),
  GOVERNANCE_PROPOSED_BY_PERSON: entry<{ proposal: number }>(
    409,
    (p) => `a member proposed the change of proposal ${p.proposal} again`,
    'Vote on the newer proposal.',
  ),
  GOVERNANCE_OBJECT_CHANGED: entry<{ proposal: number; first?: string; remedy?: string }>(
    409,
    (p) =>
      `the object has changed since proposal ${p.proposal} was opened, so an approval does not count${p.first === undefined ? '' : `: ${p.first}`}`,
    'Propose the change again, or run the refused command again, which opens a new proposal.',
  ),
  GOVERNANCE_INCIDENT_ENDED: entry<{ proposal: number }>(
    409,
    (p) => `proposal ${p.proposal} was opened by a refused request during an incident that has since ended`,
    'If you still need the change, run the refused command again, which opens a new proposal.',
  ),
  GOVERNANCE_RELEASE_REPLACED: entry<{ proposal: number }>(
    409,
    (p) => `a later release replaced the unapplied changes of proposal ${p.proposal}`,
    'Apply the later release: kubectl chain releases.',
  ),
  GOVERNANCE_REQUEST_REPLACED: entry<{ proposal: number }>(
    409,
    (p) => `a newer request of the same user for the same object has replaced proposal ${p.proposal}`,
    'Vote on the newer proposal. To keep a proposal open, claim it or vote on it.',
  ),
  GOVERNANCE_MADE_ROOM: entry<{ proposal: number }>(
    409,
    (p) =>
      `proposal ${p.proposal} was closed to make room: too many proposals were open, and nobody had claimed it or voted on it`,
    'Run the refused command again to open a new proposal, and claim that one as its author.',
  ),
  GOVERNANCE_POLICY_CHANGED: entry<{ proposal: number }>(
    409,
    (p) => `the policies for proposal ${p.proposal} have changed`,
    REQUEST_AGAIN,
  ),
  GOVERNANCE_WITHDRAWN: entry<{ proposal: number }>(
    409,
    (p) => `proposal ${p.proposal} was withdrawn`,
    'Propose the change again if you still need it.',
  ),
  GOVERNANCE_TRANSITION: entry<{ from: string; to: string }>(
    500,
    (p) => `a proposal cannot go from ${p.from} to ${p.to}`,
    'This is a bug: report it with the block height.',
  ),
};
