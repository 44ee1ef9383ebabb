import { scopedDigest } from '../../codec/caller.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { addDue } from '../../execution/due.ts';
import type { Execution } from '../../execution/execution.ts';
import { KEY } from '../../execution/state-keys.ts';
import { currentVotes } from '../../governance/progress/later-votes.ts';
import type { Policy } from '../../governance/policy.ts';
import { ofPolicies, requirementsOf } from '../../governance/requirement.ts';
import { asksSameTeams } from '../../governance/teams/owners.ts';
import { idOf, membersNamed } from '../../governance/teams/roster.ts';
import type { Hash, StateKey } from '../../types/brand.ts';
import type { ChainParams } from '../../types/chain.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { reviewedChanges } from '../admission/results/reviewed-base.ts';
import { digestsOfProposal, dueId, othersOfRelease, proposalById, readProposal, saveProposal } from './proposals.ts';
import { rejectedKey, rejectedObjectKey, type RejectedDocument } from './state-keys.ts';
import { targetsOfProposal } from './targets.ts';
import type { Proposal } from './types.ts';

/** Long enough to revert a commit after a weekend. Retries do not extend it. */
const STANDS_MS = 7 * 86_400_000;
/** A review shows this many earlier rejections. */
const LINKED_MAX = 8;

const rejectedIn = (docs: ReadDocuments, key: StateKey<RejectedDocument>): number | undefined =>
  docs.get(key)?.proposal;

export const hasObjection = (proposal: Proposal): boolean =>
  currentVotes(proposal).some(({ choice, frozen }) => choice === 'reject' && frozen !== true);

/** The rejected proposal because of which no refusal may open another one for this scoped digest. */
export function standingRejection(docs: ReadDocuments, digest: Hash, timeMs: number): Proposal | undefined {
  const id = rejectedIn(docs, rejectedKey(digest));
  const proposal = id === undefined ? undefined : readProposal(docs, id);
  return timeMs < (proposal?.rejectedUntilMs ?? 0) ? proposal : undefined;
}

/**
 * Whether a rejection stands for a change that these policies match. Where a team owns one, it must be the team's own, or
 * that of a vote under these policies alone: a proposer can add any policy, and have its voters reject the change.
 */
export function bindsOwners(rejected: Proposal, matched: readonly Policy[]): boolean {
  const teams = matched.flatMap(({ spec }) => spec.owner ?? []);
  if (teams.length === 0) return true;
  if (!asksSameTeams(rejected.requirements, requirementsOf(matched))) return false;
  const owners = teams.flatMap((team) => membersNamed(rejected.roster, team));
  return (
    currentVotes(rejected).some((vote) => vote.choice === 'reject' && owners.includes(idOf(vote))) ||
    ofPolicies(rejected.requirements).every(({ policy }) => matched.some(({ name }) => name === policy))
  );
}

/** Call this when the count has rejected or stopped a proposal. Abstentions alone are no rejection that stands. */
export function recordRejection(x: Execution, rejected: Proposal): void {
  if (x.appVersion < SINCE_VERSION.deadProposals || rejected.kind !== 'change' || !hasObjection(rejected)) return;
  const { proposalRetentionMs } = x.docs.get(KEY.params) as ChainParams;
  const rejectedUntilMs = x.timeMs + Math.min(STANDS_MS, proposalRetentionMs);
  saveProposal(x, rejected, { ...rejected, rejectedUntilMs });
  // Nodes refuse from the last block: without a new one, they would refuse for longer.
  addDue(x, { dueMs: rejectedUntilMs, id: dueId(rejected.id, 'rejection') });
  // The other parts of a release point to this one, which has the ballots and their reasons. A stop is for one cluster.
  for (const part of [rejected, ...(rejected.stop === undefined ? othersOfRelease(x.docs, rejected) : [])])
    for (const key of keysOf(x, part)) x.docs.put(key, { proposal: rejected.id });
}

/** Lists on a new proposal the rejections of its changes from index `from` on, and of other changes of their objects. */
export function linkRejections(x: Execution, id: number, from = 0): void {
  if (x.appVersion < SINCE_VERSION.deadProposals) return;
  const proposal = proposalById(x, id);
  const found = keysOf(x, proposal, from).flatMap((key) => rejectedIn(x.docs, key) ?? []);
  if (found.length === 0) return;
  const rejections = [...new Set([...(proposal.rejections ?? []), ...found])].slice(0, LINKED_MAX);
  saveProposal(x, proposal, { ...proposal, rejections });
}

/** An approval overrules earlier rejections of its changes. */
export function overruleRejections(x: Execution, approved: Proposal): void {
  if (approved.rejections === undefined) return;
  drop(x, approved, (id) => asksSameTeams(approved.requirements, readProposal(x.docs, id)?.requirements ?? []));
}

/** Call this before a proposal leaves the state. */
export function dropRejection(x: Execution, proposal: Proposal): void {
  if (x.appVersion < SINCE_VERSION.deadProposals || (proposal.state !== 'REJECTED' && !proposal.stop)) return;
  drop(x, proposal, (id) => (proposal.release?.proposals ?? [proposal.id]).includes(id));
}

function drop(x: Execution, proposal: Proposal, isDropped: (rejected: number) => boolean): void {
  for (const key of keysOf(x, proposal)) {
    const id = rejectedIn(x.docs, key);
    if (id !== undefined && isDropped(id)) x.docs.delete(key);
  }
}

/** For its digests, then its objects. Reviews count too, because nodes check those, and a proposer could misstate a target. */
function keysOf(x: Execution, { id, caller }: Proposal, from = 0): readonly StateKey<RejectedDocument>[] {
  const digests = digestsOfProposal(x.docs, id).slice(from);
  const named = [...reviewedChanges(x.docs, id), ...targetsOfProposal(x.docs, id)];
  const objects = new Set(named.filter(({ change }) => change >= from).map(({ object }) => object));
  const scoped = (hash: Hash): Hash => scopedDigest(x.chain.sha256, hash, caller);
  return [...digests.map(scoped).map(rejectedKey), ...[...objects].map(scoped).map(rejectedObjectKey)];
}
