import type { Hash, LeafIndex } from '../../types/brand.ts';
import type { ResultParts } from '../../types/change.ts';
import type { Release, ProposalPayload } from './types.ts';
import { resultDigest } from '../../codec/change-digest.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { repeatsHelmRelease } from './succession.ts';
import { isReplaceableBy } from '../../governance/transitions.ts';
import type { Policy } from '../../governance/policy.ts';
import { partyTerms } from '../../governance/members/recusal.ts';
import { deadlinesOf, requirementsOf } from '../../governance/requirement.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { hashOfReviews } from './review-hashes.ts';
import { asksSameTeams } from '../../governance/teams/owners.ts';
import { electorateOf } from '../../governance/electors.ts';
import { companyRequirement, decidersOf, teamRequirements } from '../committee/deciders.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import {
  activePolicies,
  clusterByName,
  configPolicy,
  organisations,
  readPolicies,
} from '../../execution/active-config.ts';
import { checkProposer } from '../committee/frozen-signers.ts';
import { claimOf } from './claim.ts';
import { delayOf, tryConfiguration } from './configuration.ts';
import { done, type Execution, type Outcome, configKindOf } from '../../execution/execution.ts';
import { votesForKeys } from '../committee/member-keys.ts';
import { subjectTerms } from '../committee/subject.ts';
import { closeProposal, heldDigest, openProposal, useOf, type Draft } from './proposals.ts';
import { endIfReplaced } from './reconcile.ts';
import { noteRelease, partsOf } from './release.ts';
import { isSuperseded, objectStateOf } from '../admission/results/reviewed-base.ts';
import type { Terms } from '../../types/grant.ts';
import { MONTH_MS } from '../admission/grants/rules.ts';
import { addReviews, statedReviews } from './reviews.ts';
import { scopedDigest } from '../../codec/caller.ts';
import { linkRejections } from './rejections.ts';
import { addTargets } from './targets.ts';
import { grantOf } from '../access/coverage.ts';
import { accessTerms } from '../access/request.ts';
import { checkApproversLeft } from './roster.ts';
import { checkReason } from '../../governance/reasons/required.ts';
import { givesWayToPass, passRequirements } from '../emergency/passing.ts';

/** A person proposes changes or a new configuration. Proposing is not voting. Returns the first proposal of a release. */
export function executeProposal(x: Execution, payload: ProposalPayload, leaf: LeafIndex): Outcome {
  checkProposer(x, payload);
  const release = noteRelease(x, payload);
  const [first = null] = partsOf(payload).map((part) => open(x, part, leaf, release));
  return done(first);
}

function open(x: Execution, payload: ProposalPayload, leaf: LeafIndex, release: Release | undefined): number {
  const draft = payload.config.length > 0 ? configurationDraft(x, payload) : changeDraft(x, payload, release);
  checkReason(draft.requirements, draft.reason);
  const outdated = payload.digests.flatMap((digest) => holderOf(x, payload, digest)?.proposal ?? []);
  const passed = payload.digests.flatMap((digest) => {
    const held = holderOf(x, payload, digest);
    return held !== undefined && isPassedOver(x, payload, held) ? held.proposal.id : [];
  });
  const hasReviews = x.appVersion >= SINCE_VERSION.reviewedBases && draft.kind === 'change';
  const reviews = statedReviews(x, payload);
  const opened = openProposal(
    x,
    leaf,
    hasReviews ? { ...draft, reviews: hashOfReviews(x.chain.sha256, reviews) } : draft,
  );
  checkApproversLeft(opened);
  addReviews(x, opened.id, reviews);
  addTargets(x, opened.id, payload.targets ?? []);
  linkRejections(x, opened.id);
  for (const other of new Set(outdated))
    endIfReplaced(x, other, passed.includes(other.id) ? 'GOVERNANCE_WITHDRAWN' : undefined);
  return opened.id;
}

/**
 * Digests and policies are those that the proposer states, if the policies are in force: with wrong ones, the approval
 * matches no request. The nodes with the body check them before the vote starts, and every voter does (details.ts).
 */
function changeDraft(x: Execution, payload: ProposalPayload, release: Release | undefined): Draft {
  const { details, title, digests, grants } = payload;
  const { name: cluster } = clusterByName(x.docs, payload.cluster);
  const stated = statedPolicies(x, payload.policies);
  const deadlines = deadlinesOf(stated);
  checkDistinct(digests);
  checkWindow(grants ?? {}, x.timeMs);
  const parts = (payload.outdated ?? []).map((one) => ({ ...one, cluster }));
  const outdated = new Map(parts.map((one) => [resultDigest(x.chain.sha256, one), one]));
  for (const digest of digests) supersedeOrRefuse(x, payload, digest, outdated, release);
  return {
    ...personal(payload),
    kind: 'change',
    cluster,
    claims: [claimOf(x, payload, 0)],
    requirements: [...requirementsOf(stated), ...passRequirements(x, grants ?? {})],
    details,
    title,
    digests,
    config: [],
    ...(release && { release }),
    ...(payload.caller !== undefined && { caller: payload.caller }),
    ...(grants && { grants }),
    ...deadlines,
    votingMs: Math.min(deadlines.votingMs, (grants?.notAfterMs ?? Infinity) - x.timeMs),
  };
}

const holderOf = (x: Execution, { cluster, caller }: ProposalPayload, digest: Hash): ReturnType<typeof heldDigest> =>
  heldDigest(x.docs, cluster, scopedDigest(x.chain.sha256, digest, caller));

const isPassedOver = (
  x: Execution,
  payload: ProposalPayload,
  held: NonNullable<ReturnType<typeof heldDigest>>,
): boolean =>
  payload.grants?.passesBrakes !== undefined &&
  givesWayToPass(
    held.proposal,
    payload,
    payload.grants,
    { policies: payload.policies, inForce: activePolicies(x) },
    held.failed,
  );

function statedPolicies(x: Execution, digests: readonly Hash[]): readonly Policy[] {
  const inForce = new Map(readPolicies(x.docs).map((policy) => [policy.digest, policy]));
  return digests.map((digest) => {
    const policy = inForce.get(digest);
    if (policy === undefined) throw new ChainError('GOVERNANCE_POLICY_NOT_IN_FORCE', { digest });
    return policy;
  });
}

function configurationDraft(x: Execution, payload: ProposalPayload): Draft {
  // Tried now, so that the proposer learns at once if it could never be executed; tried again once it is approved.
  tryConfiguration(x, payload.config);
  const removed = payload.config.flatMap((change) => {
    const { voters } = configKindOf(x.chain.configKinds, change);
    return voters === 'all' ? [] : voters.except(x, change);
  });
  const required = payload.config.flatMap((change) => {
    const { requiredOrgs } = configKindOf(x.chain.configKinds, change);
    return requiredOrgs === 'none' ? [] : requiredOrgs(x, change);
  });
  const suspects = payload.config.flatMap(
    (change) => configKindOf(x.chain.configKinds, change).suspected?.(x, change) ?? [],
  );
  const alone = payload.config.find((change) => configKindOf(x.chain.configKinds, change).isAlone);
  if (payload.config.length > 1 && alone !== undefined)
    throw invalidConfig(alone.type, 'it must be the only change in its proposal');
  // Otherwise a ratification would take the ballots of those on call from any other change.
  if (suspects.length > 0 && payload.config.some(({ type }) => type !== 'finding-ratify'))
    throw invalidConfig(
      'finding-ratify',
      'a finding that may be a repair during an outage cannot be ratified together with other kinds of change',
    );
  if (payload.config.some(({ type }) => type === 'step-in') && payload.reason.trim() === '')
    throw invalidConfig('step-in', 'it needs a reason, which the team will read');
  const deciders = decidersOf(x, payload.config, payload);
  const requirement = companyRequirement(x, deciders === 'everybody' ? deciders : 'committee', removed);
  const draft: Draft = {
    ...personal(payload),
    kind: 'configuration',
    cluster: '',
    claims: [],
    requirements: [
      {
        ...votesForKeys(x, payload.config, requirement),
        requiredOrgs: [...new Set(required)].sort(),
        ...subjectTerms(x, payload.config),
        ...partyTerms(electorateOf(organisations(x.docs), requirement), suspects),
      },
    ],
    details: '',
    title: '',
    digests: [],
    config: payload.config,
    votingMs: configPolicy(x.docs).votingMs,
    executionMs: delayOf(x, payload.config),
  };
  const requirements = alone && configKindOf(x.chain.configKinds, alone).requirements?.(x, alone);
  if (requirements !== undefined) return { ...draft, requirements };
  const grant = grantOf(payload);
  const signed = (): Draft => ({ ...draft, claims: [claimOf(x, payload, 0)] });
  if (grant !== undefined) return accessTerms(x, signed(), grant);
  return typeof deciders === 'string' ? draft : { ...signed(), requirements: teamRequirements(deciders) };
}

function personal({
  org,
  member,
  nonce,
  reason,
  source,
}: ProposalPayload): Pick<Draft, 'origin' | 'nonce' | 'reason' | 'source' | 'requester'> {
  return {
    origin: 'propose',
    nonce,
    reason,
    ...(source && { source }),
    requester: { user: `${org}/${member}`, org, member },
  };
}

function checkDistinct(digests: readonly Hash[]): void {
  const index = digests.findIndex((digest, i) => digests.indexOf(digest) !== i);
  if (index >= 0) throw new ChainError('GOVERNANCE_CHANGE_REPEATED', { index });
}

/**
 * There is at most one live proposal for a digest. One that a refusal opened, and that nobody has claimed, is replaced
 * by the proposal of a person; and so is one whose object has changed since. A release may repeat changes of those that
 * it replaces.
 */
function supersedeOrRefuse(
  x: Execution,
  payload: ProposalPayload,
  digest: Hash,
  outdated: ReadonlyMap<Hash, ResultParts>,
  release: Release | undefined,
): void {
  const held = holderOf(x, payload, digest);
  if (held === undefined || release?.replaces.includes(held.proposal.id)) return;
  const { proposal: other, index } = held;
  const successor = { policies: payload.policies, inForce: activePolicies(x), helm: payload.grants?.helm };
  // One team in common is enough, or an outsider could hold a change for ever by adding the policy of their own.
  const owners = other.requirements.filter(({ team }) => team !== undefined);
  const stated = requirementsOf(statedPolicies(x, payload.policies));
  if (owners.length > 0 && !owners.some((owner) => asksSameTeams(stated, [owner])))
    throw new ChainError('GOVERNANCE_PROPOSAL_EXISTS', { proposal: other.id });
  if (repeatsHelmRelease(successor, other)) return;
  if (isReplaceableBy(other, payload, held.failed)) {
    // A member's proposal keeps its other changes, or each of them could be used to end all of it.
    if (other.origin === 'refusal' || other.changeCount === 1)
      closeProposal(x, other, 'SUPERSEDED', 'GOVERNANCE_PROPOSED_BY_PERSON');
    return;
  }
  const parts = outdated.get(digest);
  const isUsed = useOf(x.docs, other.id, index) !== undefined;
  if (!isUsed && isPassedOver(x, payload, held)) return;
  if (parts === undefined || !isSuperseded(objectStateOf(x.docs, x.chain.sha256, parts), held, isUsed, parts.replicas))
    throw new ChainError('GOVERNANCE_PROPOSAL_EXISTS', { proposal: other.id });
}

/** Throws GOVERNANCE_WINDOW. */
export function checkWindow({ notBeforeMs = 0, notAfterMs }: Terms, nowMs: number): void {
  const refuse = (problem: string): ChainError => new ChainError('GOVERNANCE_WINDOW', { problem });
  if (notAfterMs !== undefined && notAfterMs <= nowMs) throw refuse('ends in the past');
  if (notAfterMs !== undefined && notAfterMs <= notBeforeMs) throw refuse('does not end after it begins');
  if ((notAfterMs ?? notBeforeMs) > nowMs + MONTH_MS) throw refuse('is more than 30 days away');
}
