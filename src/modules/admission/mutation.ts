// This file holds the rule that admits or refuses a change of the cluster. It checks the node's attestation, finds the
// policies that match, and asks permission.ts whether votes or an emergency allow the change. If the change is governed
// and nobody has proposed it, the refusal opens a proposal. If it is approved, the approval is reserved for this
// request until an observer reports the outcome (observation.ts).

import type { LeafIndex, StateKey } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { BindingMode, ChangeAttestation, ChangeAttributes } from '../../types/change.ts';
import type { Prev } from '../../types/leaf.ts';
import type { Proposal, ProposalDetails } from '../proposals/types.ts';
import type { MutationPayload } from './types.ts';
import type { TxResult } from '../../types/transaction.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { bindingOf, warningPolicies } from '../../governance/match.ts';
import type { Policy } from '../../governance/policy.ts';
import { deadlinesOf, requirementsOf } from '../../governance/requirement.ts';
import { boundDigest } from '../../codec/change-digest.ts';
import { detailsOf, encodeDetails, hashOfDetails, titleOf } from '../proposals/details.ts';
import { hashOfReviews, reviewsOf } from '../proposals/review-hashes.ts';
import type { DecodedTransaction } from '../../ledger/transaction.ts';
import { useBreakGlass } from '../emergency/break-glass.ts';
import { userBindingOf, hookNode, activePolicies } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { policiesFor, ruled } from '../../execution/users.ts';
import { INCLUSION_WINDOW_BLOCKS } from '../receipts/epoch.ts';
import { attempt, txResult, type Chain, type Execution, type Outcome } from '../../execution/execution.ts';
import { isGathered, joinGathering, noteGathered } from './gathering.ts';
import { clusterKeyIdKey, namespaceKey, objectKey, type LeafDocument } from './state-keys.ts';
import { pairWitness } from './pairing.ts';
import { permissionOf } from './permission.ts';
import { heldDigest, openProposal, type Draft } from '../proposals/proposals.ts';
import { endIfReplaced, endOutdated } from '../proposals/reconcile.ts';
import { recordResult } from './results/record-result.ts';
import { addReviews } from '../proposals/reviews.ts';
import { endReuseOfOthers, reserve } from './reservation.ts';
import { noteRefundable } from '../emergency/refund.ts';
import { endUndoneUses } from '../emergency/repeated-reviews.ts';
import { isHeightBound } from '../receipts/height-bound.ts';
import { hasTimeLimit, possibleAttesters } from '../receipts/time-limit.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { callerOf } from '../../codec/caller.ts';
import { linkRejections } from '../proposals/rejections.ts';
import { addTargets, targetsOf } from '../proposals/targets.ts';
import { grantsOf } from './grants/list.ts';
import { startGrants, useGrant } from './grants/use.ts';
import { noteIncidentWrite } from './incident-refusals.ts';
import { noteOtherCompany } from './other-company.ts';
import { noteOvertaking } from './overtaking.ts';
import { noteRecreationStep } from './recreation.ts';
import { hasComeBack, replaceEarlierAttempts } from './repetition.ts';
import { useAccess } from '../access/access.ts';
import { statesBase } from '../../change/index.ts';

/**
 * Executes one node's attestation of an admission request. If the cluster has a single webhook, the change is decided
 * at once. If it has several, each must attest the same change: the earlier attestations wait, and the last one
 * triggers the decision. Throws LEDGER_CLUSTER_UNKNOWN, LEDGER_NOT_A_HOOK, LEDGER_CLUSTER_KEY or LEDGER_DIGEST.
 */
export function executeMutation(
  x: Execution,
  tx: DecodedTransaction,
  payload: MutationPayload,
  leaf: LeafIndex,
): Outcome {
  const { attestation, notAfterMs } = payload;
  const { cluster, hook, org } = checkAttestation(x.docs, x.chain, x.validators, payload);
  const untilHeight = isHeightBound(payload) ? { untilHeight: x.height + 2 * INCLUSION_WINDOW_BLOCKS } : {};
  const witness = { hook, org, tx: tx.hash, leaf, notAfterMs, ...untilHeight };
  const partners = pairWitness(x, cluster, attestation, witness, () => hasTimeLimit(x, payload));
  const prev = chainLeaf(x, attestation.attributes, leaf);
  if (partners === undefined) return { result: txResult('WAITING', 'OK'), prev };
  const witnesses = partners.map((partner) => partner.leaf).sort((a, b) => a - b);
  const result = { ...decide(x, tx, attestation, leaf), witnesses };
  if (result.decision === 'ADMITTED') endUndoneUses(x, attestation.attributes, leaf);
  for (const hash of [...partners.map((partner) => partner.tx), tx.hash]) x.decisions.push({ tx: hash, leaf, result });
  return { result, prev };
}

/**
 * Checks an attestation without deciding it. The node must serve one of the cluster's webhooks, it must have used the
 * cluster's key, and the digests must match the attested change.
 */
export function checkAttestation(
  docs: ReadDocuments,
  chain: Chain,
  validators: readonly Validator[],
  payload: MutationPayload,
): ReturnType<typeof hookNode> {
  const { node, attestation } = payload;
  const attester = hookNode(docs, possibleAttesters(docs, validators, payload), attestation.attributes.cluster, node);
  checkContent(docs, chain, attestation);
  return attester;
}

/**
 * Checks that the attestation uses the cluster's key, and that its digests match the attested change. Throws
 * LEDGER_CLUSTER_KEY or LEDGER_DIGEST.
 */
export function checkContent(docs: ReadDocuments, chain: Chain, attestation: ChangeAttestation): void {
  const { attributes, digest, keyId } = attestation;
  checkKeyId(docs, attributes.cluster, keyId);
  const expected = chain.changeHashes.digests(attestation);
  const isSame =
    expected.diff === digest.diff && expected.strict === digest.strict && expected.result === digest.result;
  if (!isSame) throw new ChainError('LEDGER_DIGEST', { expected: expected.diff, found: digest.diff });
}

/**
 * Throws LEDGER_CLUSTER_KEY unless this is the key that is registered for the cluster. Hashes made with another key
 * could not be compared with those of the other nodes.
 */
export function checkKeyId(docs: ReadDocuments, cluster: string, keyId: string): void {
  const registered = docs.get(clusterKeyIdKey(cluster))?.keyId;
  if (registered !== keyId)
    throw new ChainError('LEDGER_CLUSTER_KEY', { cluster, expected: registered ?? '', found: keyId });
}

function decide(x: Execution, tx: DecodedTransaction, attestation: ChangeAttestation, leaf: LeafIndex): TxResult {
  const { attributes } = attestation;
  const policies = activePolicies(x);
  const matched = policiesFor(ruled(x), policies, attributes);
  const admitted = warningPolicies(policies, attributes).length === 0 ? 'OK' : 'GOVERNANCE_VOTES_NOT_ENFORCED';
  const status = permissionOf(x.docs, x.chain.sha256, matched, attestation, x.timeMs, x.appVersion);
  switch (status.kind) {
    case 'unmatched':
      endReuseOfOthers(x, attributes, undefined);
      recordResult(x, attestation, leaf, undefined);
      return txResult('ADMITTED', admitted);
    case 'usable': {
      const { index, binding, grant } = status;
      endReuseOfOthers(x, attributes, { proposal: status.proposal.id, change: index });
      // Only an ordinary first use starts the rights that come with an approval. The second step of a recreation may
      // come weeks later, and must not start them again.
      const proposal = grant === undefined ? startGrants(x, status.proposal, attestation, matched) : status.proposal;
      reserve(x, proposal, index, attestation, leaf, matched);
      recordResult(x, attestation, leaf, { ...status, proposal });
      noteOvertaking(x, attributes, leaf, proposal.id);
      noteRecreationStep(x, attributes, status);
      return txResult('ADMITTED', admitted, { proposal: proposal.id, binding, ...(grant && { grant }) });
    }
    case 'valid-result': {
      const { proposal, binding, grant } = status;
      endReuseOfOthers(x, attributes, undefined);
      const otherCompany = grant && noteOtherCompany(x, grant, attestation, leaf);
      recordResult(x, attestation, leaf, status);
      if (grant !== undefined) useGrant(x, grant, attestation, matched);
      const how = { binding, ...(grant && { grant }), ...(otherCompany && { otherCompany }) };
      if (status.isAdopted) return txResult('ADMITTED', 'GOVERNANCE_BASELINE', how);
      return txResult('ADMITTED', admitted, { proposal, ...how });
    }
    case 'access':
      endReuseOfOthers(x, attributes, undefined);
      // Record this like a change that needs no votes. The approved state of the object then stays valid, so a tool may
      // restore it.
      recordResult(x, attestation, leaf, undefined);
      noteOvertaking(x, attributes, leaf, undefined);
      useAccess(x, status.access, attestation, leaf);
      return txResult('ADMITTED', 'GOVERNANCE_ACCESS', { proposal: status.access.proposal, binding: status.binding });
    case 'emergency':
      endReuseOfOthers(x, attributes, undefined);
      recordResult(x, attestation, leaf, 'emergency');
      noteOvertaking(x, attributes, leaf, undefined);
      noteRecreationStep(x, attributes, undefined);
      noteIncidentWrite(x, attributes, leaf);
      noteRefundable(x, status.holder, useBreakGlass(x, status.holder, matched, attestation, leaf), leaf);
      return txResult('ADMITTED', 'GOVERNANCE_BREAK_GLASS', { binding: status.binding });
    case 'braked':
      return txResult('REFUSED', 'GOVERNANCE_BRAKE', { proposal: status.proposal, binding: status.binding });
    case 'pending':
      return txResult('REFUSED', status.code, { proposal: status.proposal.id, binding: status.binding });
    case 'rejected':
      return txResult('REFUSED', 'GOVERNANCE_REJECTED', { proposal: status.proposal.id, binding: status.binding });
    case 'outdated':
    case 'unproposed':
      if (status.kind === 'outdated') endOutdated(x, status.proposal);
      return refuseAndPropose(x, tx, attestation, leaf, matched);
  }
}

/**
 * Refuses a governed change that has no usable proposal, and opens one. If an earlier proposal has the same digest but
 * its voters saw a different object, the new proposal replaces it.
 */
function refuseAndPropose(
  x: Execution,
  tx: DecodedTransaction,
  attestation: ChangeAttestation,
  leaf: LeafIndex,
  matched: readonly Policy[],
): TxResult {
  const { attributes, digest } = attestation;
  const binding = bindingOf(matched, attributes, digest.result !== undefined);
  const outdated = heldDigest(x.docs, attributes.cluster, boundDigest(digest, binding))?.proposal;
  const isBack = hasComeBack(x, attributes, boundDigest(digest, binding));
  const result = createProposal(x, tx, { ...attestation, binding }, leaf, matched);
  if (outdated !== undefined) endIfReplaced(x, outdated);
  if (x.appVersion >= SINCE_VERSION.loopingControllers && result.proposal !== null)
    replaceEarlierAttempts(x, attributes, result.proposal, isBack);
  return result;
}

function createProposal(
  x: Execution,
  tx: DecodedTransaction,
  change: ChangeAttestation & { readonly binding: BindingMode },
  leaf: LeafIndex,
  matched: readonly Policy[],
): TxResult {
  const { attributes, binding } = change;
  const details = detailsOf([change]) as ProposalDetails;
  const reviews = reviewsOf(details, x.chain.sha256);
  const owner = userBindingOf(x.docs, x.chain, attributes.cluster, attributes.user);
  const caller = x.appVersion < SINCE_VERSION.boundCallers ? undefined : callerOf(attributes);
  const draft: Draft = {
    kind: 'change',
    origin: 'refusal',
    cluster: attributes.cluster,
    // The transaction's hash is a value that nobody can choose, and that no two proposals share.
    nonce: tx.hash,
    reason: '',
    requester: { user: attributes.user, org: owner?.org ?? null, member: owner?.member ?? null },
    claims: [],
    requirements: requirementsOf(matched),
    details: hashOfDetails(encodeDetails(details), x.chain.sha256),
    title: titleOf(details),
    digests: [boundDigest(change.digest, binding)],
    config: [],
    ...(caller !== undefined && { caller }),
    ...(statesBase(change.commitment) && { reviews: hashOfReviews(x.chain.sha256, reviews) }),
    ...(x.appVersion >= SINCE_VERSION.grants && { grants: grantsOf(details, x.chain.sha256) }),
    ...deadlinesOf(matched),
  };
  const { imperative } = tx.payload as MutationPayload;
  const gathers = isGathered(change, matched);
  const joined = gathers ? joinGathering(x, leaf, draft, details, activePolicies(x), imperative) : undefined;
  const refusedFor = ({ id, changeCount }: Proposal): TxResult => {
    const asLast = <T>(one: T): T => ({ ...one, change: changeCount - 1 });
    addReviews(x, id, reviews.map(asLast), leaf);
    addTargets(x, id, targetsOf(details, x.chain.sha256).map(asLast));
    linkRejections(x, id, changeCount - 1);
    return txResult('REFUSED', 'GOVERNANCE_VOTES_REQUIRED', { proposal: id, binding });
  };
  if (joined !== undefined) return refusedFor(joined);
  try {
    const opened = attempt(x, () => openProposal(x, leaf, draft));
    if (gathers) noteGathered(x, opened.id, details, imperative);
    return refusedFor(opened);
  } catch (error) {
    if (!isChainError(error, 'GOVERNANCE_PROPOSALS_CAP')) throw error;
    return txResult('REFUSED', 'GOVERNANCE_NO_PROPOSAL_OPENED', { binding });
  }
}

/**
 * Makes this record the newest one of its object and of its namespace, and returns the previous ones. Every record
 * stores these links, so that `audit` can prove that a history is complete.
 */
export function chainLeaf(x: Execution, attributes: ChangeAttributes, leaf: LeafIndex): Prev {
  return {
    object: swapLatest(x, objectKey(x.chain.sha256, attributes), leaf),
    namespace: attributes.namespace === '' ? null : swapLatest(x, namespaceKey(x.chain.sha256, attributes), leaf),
  };
}

function swapLatest(x: Execution, key: StateKey<LeafDocument>, leaf: LeafIndex): number | null {
  const before = x.docs.get(key)?.leaf ?? null;
  x.docs.put(key, { leaf });
  return before;
}
