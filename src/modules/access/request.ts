import { ChainError } from '../../errors/chain-error.ts';
import { isSamePerson, mayVote, signedAuthors } from '../../governance/author.ts';
import { canVote, electorsOf, thresholdsOf, voters } from '../../governance/electors.ts';
import { deadlinesOf, requirementsOf } from '../../governance/requirement.ts';
import { tally } from '../../governance/tally.ts';
import { versionHash } from '../../ledger/version-hash.ts';
import { activePolicies, clusterByName, organisations } from '../../execution/active-config.ts';
import type { Execution } from '../../execution/execution.ts';
import type { LeafIndex } from '../../types/brand.ts';
import { readProposal, type Draft } from '../proposals/proposals.ts';
import type { Requirement, Vote } from '../proposals/types.ts';
import { isBoundToGrantee, openAccess } from './access.ts';
import { overriddenPolicies, policyRequirements, SECOND_PERSON } from './coverage.ts';
import type { AccessGrant } from './types.ts';
import { rosterOf } from '../../governance/teams/roster.ts';
import { actingTeams, actsForTeam } from '../committee/teams.ts';

/** A late vote must not open an access that its grantee has forgotten. So a request waits as long as the access would last, but at least this long. */
const VOTING_MIN_MS = 3_600_000;

const refusal = (reason: string): ChainError => new ChainError('GOVERNANCE_ACCESS_REFUSED', { reason });

/** The votes that a grant needs. `draft` has the claim of its proposer. Throws GOVERNANCE_ACCESS_REFUSED. */
export function accessTerms(x: Execution, draft: Draft, grant: AccessGrant): Draft {
  if (!isSamePerson(draft.requester, grant)) throw refusal(`only ${grant.org}/${grant.member} can ask for it`);
  if (draft.reason.trim() === '') throw refusal('it needs a reason');
  const overridden = overriddenPolicies(activePolicies(x), grant);
  if (overridden.length === 0)
    throw refusal('it is not needed, because no enforced policy requires votes for these requests');
  const hasOtherVoter = organisations(x.docs).some(
    (org) => canVote(org) && voters(org).some(({ name }) => !isSamePerson(grant, { org: org.name, member: name })),
  );
  if (!hasOtherVoter) throw refusal('nobody else can approve it; use kubectl chain breakglass open');
  const votingMs = Math.min(deadlinesOf(overridden).votingMs, Math.max(VOTING_MIN_MS, grant.forMs));
  const terms = { ...draft, requirements: requirementsOf(overridden), votingMs };
  return decidesAlone(x, terms, grant)
    ? { ...terms, requirements: [...terms.requirements, secondPerson(x, grant)] }
    : terms;
}

function decidesAlone(x: Execution, draft: Draft, { org, member }: AccessGrant): boolean {
  const orgs = organisations(x.docs);
  const electors = electorsOf(orgs);
  const roster = rosterOf(draft.requirements, orgs, actingTeams(x.docs), draft.requester);
  const own: Vote = { org, member, choice: 'approve', sequence: 1, reason: '', atMs: 0, leaf: 0 as LeafIndex };
  return (
    tally({ ...draft, electors, thresholds: thresholdsOf(orgs, electors), roster, votes: [own] }, () => 1).kind ===
    'approved'
  );
}

const secondPerson = (x: Execution, grant: AccessGrant): Requirement => ({
  policy: SECOND_PERSON,
  policyDigest: versionHash(x.chain.sha256, grant),
  approvals: 1,
  requiredOrgs: [],
  veto: [],
  excludeAuthor: 'person',
  binding: 'strict',
});

/** Throws GOVERNANCE_ACCESS_REFUSED, LEDGER_CLUSTER_UNKNOWN. */
export function grantAccess(x: Execution, grant: AccessGrant, id: number): void {
  const { org, member, cluster, user, verbs, replicas, forMs } = grant;
  clusterByName(x.docs, cluster);
  if (!isBoundToGrantee(x, grant))
    throw refusal(
      `the Kubernetes user ${user} is not mapped to ${org}/${member}; to map it, run kubectl chain propose binding`,
    );
  if (verbs.includes('scale') ? replicas === undefined || replicas.min > replicas.max : replicas !== undefined)
    throw refusal('the verb scale needs a range of replicas, and no other verb takes one');
  const proposal = readProposal(x.docs, id);
  // `tryConfiguration` has no proposal.
  if (proposal === undefined) return;
  if (signedAuthors(proposal).length === 0) throw refusal('the key that signed the request is no longer valid');
  const named = proposal.roster?.map(({ name }) => name) ?? [];
  const approvers = proposal.votes
    .filter((vote) => vote.choice === 'approve' && vote.frozen !== true && mayVote(proposal, vote))
    .map((vote) => ({
      org: vote.org,
      member: vote.member,
      ...(vote.passkey && { passkey: vote.passkey }),
      teams: named.filter((team) => actsForTeam(x.docs, vote, team)),
    }));
  // An organisation may have lowered its threshold since `accessTerms`.
  if (approvers.every((approver) => isSamePerson(approver, grant))) throw refusal('nobody else has approved it');
  openAccess(x, {
    proposal: id,
    grant,
    reason: proposal.reason,
    requirements: policyRequirements(proposal).map(({ policy, policyDigest, veto }) => ({
      policy,
      policyDigest,
      veto,
    })),
    approvers,
    untilMs: x.timeMs + forMs,
    useCount: 0,
    recentUses: [],
  });
}
