import type { Hash, LeafIndex, OrgId, StateKey } from '../../types/brand.ts';
import type { ChangeState, ChangeUse, Proposal, ProposalState } from './types.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { ChainError } from '../../errors/chain-error.ts';
import type { ErrorCode } from '../../errors/registry.ts';
import { organisationsOf } from '../../governance/replicas.ts';
import { bodyHolders, bodyHoldersNeeded } from '../../governance/tally.ts';
import { electorsOf } from '../../governance/electors.ts';
import { thresholdsFor } from '../../governance/members/recusal.ts';
import {
  checkChangeTransition,
  checkProposalTransition,
  holdsDigest,
  isLive,
  unusedCount,
} from '../../governance/transitions.ts';
import { areRivals, repeatsHelmRelease, successorOf } from './succession.ts';
import { termsHashOf } from './terms.ts';
import { activePolicies, metaOf, organisations } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import type { Execution } from '../../execution/execution.ts';
import { noteEnded } from './ended.ts';
import {
  changeUseKey,
  digestKey,
  orgOpenKey,
  proposalDigestsKey,
  proposalKey,
  requesterKey,
  LIVE_PROPOSALS_KEY,
  type DigestDocument,
} from './state-keys.ts';
import { KEY } from '../../execution/state-keys.ts';
import { scopedDigest } from '../../codec/caller.ts';
import { displacedIn, hasReservedRoom, OPEN_PER_ORG_MAX, OPEN_PER_REQUESTER_MAX } from '../committee/proposal-room.ts';
import { withCurrentRoster } from './roster.ts';
import { deployerMemberOf } from '../../execution/users.ts';

/** If nobody could fetch the bodies in ten minutes, they will probably never arrive. The requester is then told so. */
export const BODIES_WAIT_MS = 600_000;

/** A proposal before it has an id. */
export type Draft = Pick<
  Proposal,
  | 'kind'
  | 'origin'
  | 'cluster'
  | 'nonce'
  | 'reason'
  | 'source'
  | 'requester'
  | 'claims'
  | 'requirements'
  | 'details'
  | 'title'
  | 'config'
  | 'release'
  | 'reviews'
  | 'caller'
  | 'grants'
  | 'rollbackMs'
  | 'votingMs'
  | 'executionMs'
> & { readonly digests: readonly Hash[] };

export const dueId = (
  proposal: number,
  what: 'bodies' | 'voting' | 'window' | 'execution' | 'configuration' | 'rejection',
): string => `${proposal}/${what}`;
export const leaseId = (proposal: number, change: number): string => `${proposal}/lease/${change}`;

export function readProposal(docs: ReadDocuments, id: number): Proposal | undefined {
  return docs.get(proposalKey(id));
}

/** Throws GOVERNANCE_PROPOSAL_UNKNOWN. */
export function proposalById(x: Execution, id: number): Proposal {
  const found = readProposal(x.docs, id);
  if (found === undefined) throw new ChainError('GOVERNANCE_PROPOSAL_UNKNOWN', { proposal: id });
  return found;
}

export function liveProposalIds(docs: ReadDocuments): readonly number[] {
  return docs.get(LIVE_PROPOSALS_KEY) ?? [];
}

/** The approved digests, in the order of the proposal's body. */
export function digestsOfProposal(docs: ReadDocuments, id: number): readonly Hash[] {
  return docs.get(proposalDigestsKey(id))?.digests ?? [];
}

export function useOf(docs: ReadDocuments, id: number, index: number): ChangeUse | undefined {
  return docs.get(changeUseKey(id, index));
}

export function stateOfChange(docs: ReadDocuments, proposal: Proposal, index: number): ChangeState {
  return useOf(docs, proposal.id, index)?.state ?? proposal.unused;
}

/** The live proposal for a digest (see `scopedDigest`), if there is one, and the index of the digest's change in it. */
export function heldDigest(
  docs: ReadDocuments,
  cluster: string,
  digest: Hash,
): (Required<Omit<DigestDocument, 'proposal' | 'instance'>> & { readonly proposal: Proposal }) | undefined {
  const latest = docs.get(digestKey(cluster, digest));
  const proposal = latest === undefined ? undefined : readProposal(docs, latest.proposal);
  if (latest === undefined || proposal === undefined) return undefined;
  const { index, leaf = proposal.openedLeaf, failed = [] } = latest;
  return holdsDigest(proposal, stateOfChange(docs, proposal, index)) ? { proposal, index, leaf, failed } : undefined;
}

/** `isLimited`: false if no limit may prevent the proposal. */
export function openProposal(x: Execution, leaf: LeafIndex, { digests, ...draft }: Draft, isLimited = true): Proposal {
  if (isLimited) makeRoom(x, draft);
  const meta = metaOf(x.docs);
  const id = meta.proposals + 1;
  x.docs.put(KEY.meta, { ...meta, proposals: id });
  const orgs = organisations(x.docs);
  const scoped = digests.map((digest) => scopedDigest(x.chain.sha256, digest, draft.caller));
  const terms = {
    ...draft,
    v: 1 as const,
    id,
    instance: nextInstance(x, draft.cluster, scoped),
    openedMs: x.timeMs,
    openedHeight: x.height,
    electors: electorsOf(orgs),
  };
  const isRepeated =
    draft.origin === 'propose' &&
    scoped.some((digest) => failedWith(x, draft.cluster, digest).includes(draft.requester.user));
  const grants = x.appVersion < SINCE_VERSION.rights ? undefined : draft.grants;
  const deployerMember = grants && deployerMemberOf(x.docs, x.chain.sha256, draft, grants);
  const opened: Proposal = {
    ...terms,
    state: 'OPEN',
    openedLeaf: leaf,
    changeCount: digests.length,
    unused: 'OPEN',
    reserved: [],
    executed: 0,
    uncertain: 0,
    withdrawnClaims: [],
    bodyHeldBy: [],
    deadlineVotingMs: null,
    deadlineExecutionMs: null,
    termsHash: termsHashOf(x.chain.sha256, x.chain.hash, terms, digests),
    votes: [],
    endCode: '',
    ...(x.appVersion >= SINCE_VERSION.signedAuthors && { thresholds: thresholdsFor(orgs, terms) }),
    ...(isRepeated && { repeated: true }),
    ...(deployerMember && { deployerMember }),
  };
  const { cluster, instance } = opened;
  if (digests.length > 0) x.docs.put(proposalDigestsKey(id), { digests });
  const replaces = (earlier: Proposal): boolean =>
    draft.release?.replaces.includes(earlier.id) === true ||
    repeatsHelmRelease(successorOf(draft, activePolicies(x)), earlier);
  scoped.forEach((digest, index) => {
    // Until a release is approved, the same change of an earlier one can be applied.
    const earlier = heldDigest(x.docs, cluster, digest)?.proposal;
    if (earlier !== undefined && replaces(earlier)) return;
    holdDigest(x, cluster, digest, { proposal: id, instance, index });
  });
  x.docs.put(LIVE_PROPOSALS_KEY, [...liveProposalIds(x.docs), id]);
  for (const key of openLists(x, opened)) x.docs.put(key, [...openList(x, key), id]);
  return beginVotingIfHeld(x, withCurrentRoster(x.docs, opened), true);
}

function holdDigest(x: Execution, cluster: string, digest: Hash, place: DigestDocument): void {
  const failed = failedWith(x, cluster, digest);
  x.docs.put(digestKey(cluster, digest), { ...place, ...(failed.length > 0 && { failed }) });
}

/** `failed` for the next proposal with this digest. To be superseded is no failure of the proposer. */
function failedWith(x: Execution, cluster: string, digest: Hash): readonly string[] {
  const latest = x.docs.get(digestKey(cluster, digest));
  if (latest === undefined || x.appVersion < SINCE_VERSION.signedAuthors) return [];
  const { state, origin, requester, endCode } = proposalById(x, latest.proposal);
  if (state === 'APPROVED' && endCode !== 'GOVERNANCE_WITHDRAWN') return [];
  const { failed = [] } = latest;
  const isFailure = origin === 'propose' && state !== 'OPEN' && state !== 'SUPERSEDED';
  return isFailure ? [...new Set([...failed, requester.user])] : failed;
}

/** Requests for the changes of a proposal use its approvals from now on, except those for the digests in `left`. */
export function takeDigests(x: Execution, { id, cluster, instance }: Proposal, left: readonly Hash[] = []): void {
  digestsOfProposal(x.docs, id).forEach((digest, index) => {
    if (!left.includes(digest)) x.docs.put(digestKey(cluster, digest), { proposal: id, instance, index });
  });
}

const isWaiting = (proposal: Proposal): boolean => holdsDigest(proposal, proposal.unused);

/** The rivals of a Helm release whose approvals can still admit one of its changes, such as a hook. */
export function rivalsOf(docs: ReadDocuments, proposal: Proposal): readonly Proposal[] {
  if (proposal.grants?.helm === undefined || proposal.source === undefined) return [];
  const digests = new Set(digestsOfProposal(docs, proposal.id));
  return liveProposalIds(docs)
    .flatMap((id) => readProposal(docs, id) ?? [])
    .filter((other) => other.cluster === proposal.cluster && other.unused === 'READY' && areRivals(proposal, other))
    .filter(({ id }) => digestsOfProposal(docs, id).some((digest) => digests.has(digest)));
}

/** Only one proposal holds a digest. When it ends, an approved rival gets the changes that neither has used. An open one must not, or its proposer could hold them for ever. */
function passDigests(x: Execution, ended: Proposal): void {
  for (const rival of rivalsOf(x.docs, ended))
    digestsOfProposal(x.docs, rival.id).forEach((digest, index) => {
      const key = digestKey(rival.cluster, digest);
      const held = x.docs.get(key);
      if (held?.proposal === ended.id && !useOf(x.docs, ended.id, held.index) && !useOf(x.docs, rival.id, index))
        x.docs.put(key, { ...held, proposal: rival.id, index });
    });
}

/** Adds changes to a proposal without votes. Nodes must then fetch all its bodies again. */
export function extendProposal(
  x: Execution,
  leaf: LeafIndex,
  before: Proposal,
  added: readonly Hash[],
  terms: Pick<Draft, 'details' | 'reviews' | 'grants' | 'requirements' | 'votingMs' | 'executionMs' | 'rollbackMs'>,
): Proposal {
  const { id, cluster, changeCount } = before;
  const digests = [...digestsOfProposal(x.docs, id), ...added];
  const instance = Math.max(before.instance, nextInstance(x, cluster, added));
  const extended = {
    ...before,
    ...terms,
    instance,
    changeCount: digests.length,
    bodyHeldBy: [],
    deadlineVotingMs: null,
  };
  x.docs.put(proposalDigestsKey(id), { digests });
  added.forEach((digest, i) =>
    holdDigest(x, cluster, digest, { proposal: id, instance, index: changeCount + i, leaf }),
  );
  removeDue(x, new Set([dueId(id, 'bodies'), dueId(id, 'voting')]));
  const termsHash = termsHashOf(x.chain.sha256, x.chain.hash, extended, digests);
  return beginVotingIfHeld(x, withCurrentRoster(x.docs, { ...extended, termsHash }), true);
}

/** Stores the proposal, and updates the lists of open and of live proposals. */
export function saveProposal(x: Execution, before: Proposal, after: Proposal): Proposal {
  if (before.state !== after.state) checkProposalTransition(before.state, after.state);
  x.docs.put(proposalKey(after.id), after);
  x.changedProposals.add(after.id);
  if (isWaiting(before) && !isWaiting(after)) passDigests(x, after);
  if (before.state === 'OPEN' && after.state !== 'OPEN') {
    removeDue(x, new Set([dueId(after.id, 'bodies'), dueId(after.id, 'voting')]));
    for (const key of openLists(x, after)) {
      const left = openList(x, key).filter((id) => id !== after.id);
      if (left.length > 0) x.docs.put(key, left);
      else x.docs.delete(key);
    }
  }
  if (isLive(before) && !isLive(after)) {
    removeDue(x, new Set([dueId(after.id, 'execution'), dueId(after.id, 'configuration')]));
    const left = liveProposalIds(x.docs).filter((id) => id !== after.id);
    x.docs.put(LIVE_PROPOSALS_KEY, left);
    noteEnded(x, after.id);
  }
  // The late second step of a recreation: observers report only on live proposals.
  if (before.reserved.length < after.reserved.length && !isLive(before))
    x.docs.put(
      LIVE_PROPOSALS_KEY,
      [...liveProposalIds(x.docs), after.id].toSorted((a, b) => a - b),
    );
  return after;
}

/** If it belongs to a release that is still open, this ends in all clusters. */
export function closeProposal(x: Execution, proposal: Proposal, state: ProposalState, endCode: ErrorCode): Proposal {
  for (const other of othersOfRelease(x.docs, proposal))
    if (other.state === 'OPEN') saveProposal(x, other, { ...other, state, endCode });
  return saveProposal(x, proposal, { ...proposal, state, endCode });
}

/** The proposals of the same release for other clusters. */
export function othersOfRelease(docs: ReadDocuments, { id, release }: Proposal): readonly Proposal[] {
  const others = release?.proposals.filter((other) => other !== id) ?? [];
  return others.flatMap((other) => readProposal(docs, other) ?? []);
}

/** Changes the state of all changes that are not in use; these have no documents of their own. */
export function withUnused(proposal: Proposal, unused: Proposal['unused']): Proposal {
  if (unusedCount(proposal) > 0) checkChangeTransition(proposal.unused, unused);
  return { ...proposal, unused };
}

/** Stores the use of one change. The caller saves the returned proposal. */
export function putUse(x: Execution, proposal: Proposal, index: number, use: ChangeUse): Proposal {
  const from = stateOfChange(x.docs, proposal, index);
  if (from !== use.state) checkChangeTransition(from, use.state);
  x.docs.put(changeUseKey(proposal.id, index), use);
  return { ...proposal, ...recounted(proposal, index, from, use.state) };
}

/** Ends the use of a reserved change, which then has the same state as all unused changes. */
export function dropUse(x: Execution, proposal: Proposal, index: number): Proposal {
  checkChangeTransition(stateOfChange(x.docs, proposal, index), proposal.unused);
  x.docs.delete(changeUseKey(proposal.id, index));
  return { ...proposal, ...recounted(proposal, index, 'RESERVED', proposal.unused) };
}

function recounted(
  { reserved, executed, uncertain }: Proposal,
  index: number,
  from: ChangeState,
  to: ChangeState,
): Pick<Proposal, 'reserved' | 'executed' | 'uncertain'> {
  const others = reserved.filter((other) => other !== index);
  const moved = (state: ChangeState): number => Number(to === state) - Number(from === state);
  return {
    reserved: to === 'RESERVED' ? [...others, index].sort((a, b) => a - b) : others,
    executed: executed + moved('EXECUTED'),
    uncertain: uncertain + moved('UNCERTAIN'),
  };
}

/** The vote starts when enough organisations have the bodies. A configuration proposal contains everything itself. */
export function beginVotingIfHeld(x: Execution, proposal: Proposal, isNew = false): Proposal {
  const orgs = organisationsOf(x.validators);
  const needed = proposal.kind === 'configuration' ? 0 : bodyHoldersNeeded(proposal.requester.org, orgs);
  const begins = proposal.deadlineVotingMs === null && bodyHolders(proposal).length >= needed;
  const deadlineMs = x.timeMs + proposal.votingMs;
  if (begins) {
    removeDue(x, new Set([dueId(proposal.id, 'bodies')]));
    addDue(x, { dueMs: deadlineMs, id: dueId(proposal.id, 'voting') });
  } else if (isNew) addDue(x, { dueMs: x.timeMs + BODIES_WAIT_MS, id: dueId(proposal.id, 'bodies') });
  return saveProposal(x, proposal, begins ? { ...proposal, deadlineVotingMs: deadlineMs } : proposal);
}

/** Higher than that of every earlier proposal with one of these changes, so that a lapsed proposal can be made again. */
function nextInstance(x: Execution, cluster: string, digests: readonly Hash[]): number {
  const earlier = digests.map((digest) => x.docs.get(digestKey(cluster, digest))?.instance ?? 0);
  return 1 + Math.max(0, ...earlier);
}

/** Makes room for a new proposal if a limit is reached. Throws GOVERNANCE_PROPOSALS_CAP. */
function makeRoom(x: Execution, draft: Pick<Draft, 'kind' | 'cluster' | 'requester' | 'requirements'>): void {
  const [requester, org] = openLists(x, draft);
  const caps = [
    { key: requester, max: OPEN_PER_REQUESTER_MAX, who: draft.requester.user },
    { key: org, max: OPEN_PER_ORG_MAX, who: draft.requester.org ?? 'nobody' },
  ];
  const listed = (key: StateKey<readonly number[]>): readonly Proposal[] =>
    openList(x, key).map((id) => proposalById(x, id));
  for (const { key, max, who } of caps) {
    if (openList(x, key).length < max || hasReservedRoom(x, draft, () => listed(requester))) continue;
    const queue = listed(key).filter(
      ({ kind }) => x.appVersion < SINCE_VERSION.loopingControllers || kind === draft.kind,
    );
    if (queue.length < max) continue;
    const displaced = displacedIn(x, queue);
    if (displaced === undefined) throw new ChainError('GOVERNANCE_PROPOSALS_CAP', { who, max });
    closeProposal(x, displaced, 'EXPIRED', 'GOVERNANCE_MADE_ROOM');
  }
}

function openLists(
  x: Execution,
  { cluster, requester }: Pick<Proposal, 'cluster' | 'requester'>,
): readonly [StateKey<readonly number[]>, StateKey<readonly number[]>] {
  const org: OrgId | null = requester.org;
  return [requesterKey(x.chain.sha256, cluster, requester.user), orgOpenKey(org)];
}

function openList(x: Execution, key: StateKey<readonly number[]>): readonly number[] {
  return x.docs.get(key) ?? [];
}
