import { entry } from '../../errors/define.ts';

export const admissionErrors = {
  LEDGER_SPOOL: entry<{ node: string; next: number; found: number }>(
    409,
    (p) => `the spool of ${p.node} must continue with entry ${p.next}, not ${p.found}`,
    "No action needed: the node continues with the correct entry. If the error persists, either two processes are using the same key, or somebody changed the spool (the node's queue of records for the log).",
  ),
  LEDGER_CLUSTER_KEY: entry<{ cluster: string; expected: string; found: string }>(
    409,
    (p) =>
      `the change was hashed with cluster key ${p.found || '-'}, but cluster ${p.cluster} uses ${p.expected || 'none yet'}`,
    'Try again when the node has received the key from another node of the cluster.',
  ),
  LEDGER_CLUSTER_KEY_SET: entry<{ cluster: string }>(
    409,
    (p) => `cluster ${p.cluster} already has a key`,
    'Get the key from a node of the cluster.',
  ),
  LEDGER_NOT_THE_KEY_MAKER: entry<{ cluster: string; node: string }>(
    403,
    (p) => `${p.node} may not create the key of cluster ${p.cluster}`,
    'Only the node of the first organisation of the first webhook creates the key.',
  ),
  LEDGER_REFUSALS: entry<{ node: string; reason: string }>(
    409,
    (p) => `the refusal summary of node ${p.node} was not used: ${p.reason}`,
    'No action needed: the node adds the counts to its next summary.',
  ),
  LEDGER_DIGEST: entry<{ expected: string; found: string }>(
    400,
    (p) => `the digest is ${p.found}, but its content has ${p.expected}`,
    'Compute the digest from the attributes and commitments in the transaction.',
  ),
  GOVERNANCE_VOTES_NOT_ENFORCED: entry<Record<string, never>>(
    403,
    () => 'a policy in warn mode requires votes for this change',
    'No action needed. When the policy is enforced, this change needs votes first.',
  ),
  GOVERNANCE_VOTES_REQUIRED: entry<{ proposal: number | null }>(
    403,
    (p) => `the change needs votes on proposal ${p.proposal ?? '-'}`,
    'Ask the voters to approve it, then run the same command again.',
  ),
  GOVERNANCE_VOTES_MISSING: entry<{ proposal: number }>(
    403,
    (p) => `proposal ${p.proposal} does not have enough votes yet`,
    'Wait for the votes, then run the same command again.',
  ),
  GOVERNANCE_REJECTED: entry<{ proposal: number }>(
    403,
    (p) => `voters rejected this change in proposal ${p.proposal}, so repeating it does not open a new proposal`,
    'Correct or revert the change. A member can ask for another vote with the command that the refusal shows.',
  ),
  GOVERNANCE_AUTHOR_UNKNOWN: entry<{ proposal: number }>(
    403,
    (p) => `the author of proposal ${p.proposal} is unknown, or has not signed`,
    'The member who requested the change must claim it: kubectl chain claim ID.',
  ),
  GOVERNANCE_BODIES_MISSING: entry<{ proposal: number }>(
    403,
    (p) => `too few organisations have a copy of the content of proposal ${p.proposal}`,
    'Check that the other nodes are running and connected; voting then starts automatically.',
  ),
  GOVERNANCE_APPROVAL_IN_USE: entry<{ proposal: number }>(
    403,
    (p) => `the approval of proposal ${p.proposal} is reserved for an earlier request`,
    "Wait until the node knows whether that request was stored, which takes at most two minutes. Since version 10 of the chain rules, a deployer named in the proposal or the policy does not have to wait for another user's request.",
  ),
  GOVERNANCE_POD_NOT_SEEN: entry<{ proposal: number }>(
    403,
    (p) => `kubectl-chain has not yet seen the Pod or container that proposal ${p.proposal} approved`,
    'If it was created, try kubectl attach again in a few seconds. If that keeps failing, check that the node can watch the cluster: kubectl chain status.',
  ),
  GOVERNANCE_WINDOW: entry<{ problem: string }>(
    400,
    (p) => `the time window ${p.problem}`,
    'Correct --not-before and --not-after.',
  ),
  GOVERNANCE_WINDOW_NOT_OPEN: entry<{ proposal: number; opens: string }>(
    403,
    (p) => `proposal ${p.proposal} is approved, but not before ${p.opens}`,
    'Run the same command again when its time window opens. To wait for that: kubectl chain wait ID --for=approved --timeout=DURATION.',
  ),
  GOVERNANCE_OTHER_APPLIER: entry<{ proposal: number }>(
    403,
    (p) => `proposal ${p.proposal} is approved for another user`,
    'Apply it as the user named in the proposal: kubectl chain show proposal/ID.',
  ),
  GOVERNANCE_APPROVAL_OUTDATED: entry<{ proposal: number }>(
    403,
    (p) => `the policies for this change have changed since proposal ${p.proposal} was approved`,
    'Propose the change again.',
  ),
  GOVERNANCE_PROPOSED_AS_UPDATE: entry<{ proposal: number }>(
    403,
    (p) => `proposal ${p.proposal} changes an existing object, but this request creates it`,
    'Update the object, as kubectl apply does. If it is gone, withdraw or reject the proposal, and create the object again.',
  ),
  GOVERNANCE_NO_PROPOSAL_OPENED: entry<{ max: number }>(
    429,
    (p) => `the change needs votes, but ${p.max} proposals are already open`,
    'Vote on the open proposals, or propose the change yourself: kubectl chain propose change.',
  ),
};
