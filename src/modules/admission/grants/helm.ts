import { shortensGracePeriod } from '../../../change/index.ts';
import { boundDigest } from '../../../codec/change-digest.ts';
import type { Execution } from '../../../execution/execution.ts';
import { putExpiring } from '../../../execution/expiry.ts';
import { HELM_RELEASE, helmReleaseIn } from '../../../governance/rights.ts';
import { isLive } from '../../../governance/transitions.ts';
import type { ChangeAttributes } from '../../../types/change.ts';
import type { FollowUp, GrantList, GrantName, HelmTerms } from '../../../types/grant.ts';
import { liveProposalIds, readProposal } from '../../proposals/proposals.ts';
import { objectHash } from '../../proposals/review-hashes.ts';
import type { Proposal } from '../../proposals/types.ts';
import type { Request, Standing } from '../request.ts';
import { isOutdated, type AcceptedStates } from '../results/accepted-state.ts';
import { isMet, ofPolicies } from '../../../governance/requirement.ts';
import { isUser } from '../../../governance/accounts.ts';
import { deadlineOf, rolloutOf, type Rollout } from './rollout.ts';
import { actionOf, GRANTS, MONTH_MS } from './rules.ts';
import { followUpKey, helmReleaseKey, type HelmReleaseDocument, type Listed } from '../state-keys.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import type { Ruled } from '../../../execution/users.ts';
import type { Policy } from '../../../governance/policy.ts';
import { mayHaveLeftEarlier, wasEarlierApplier } from '../legacy/carried-over.ts';
import { isHolderOf } from './rights.ts';

// The grants of a Helm release that belong to none of its changes.

/** The release that runs, and those that began since without a stored change. */
const LISTED_MAX = 4;

type ReleaseName = Pick<HelmTerms, 'namespace' | 'name'>;

/** The release whose Secret a request writes. */
export function helmReleaseOf({ namespace, name, secretType }: ChangeAttributes): ReleaseName | undefined {
  const release = secretType === HELM_RELEASE ? helmReleaseIn(name) : undefined;
  return release === undefined ? undefined : { namespace, name: release };
}

export const standing = (proposal: number, name: GrantName): Standing => ({
  proposal,
  valid: undefined,
  switches: false,
  isAdopted: false,
  grant: { proposal, name },
});

/** Helm trusts what its Secrets say, so whoever writes them steers the next Helm command of anybody. */
export function storageGrant(request: Request): Standing | undefined {
  const { change, matched, timeMs, appVersion } = request;
  const release = helmReleaseOf(change.attributes);
  if (release === undefined) return undefined;
  // Helm writes its Secret before any object, and again before observers have confirmed the last one.
  const underWay = liveHelmReleases(request).flatMap(
    ({ id, requirements, grants, unused, reserved, deployerMember }) =>
      grants !== undefined && (reserved.length > 0 || (unused === 'READY' && timeMs >= (grants.notBeforeMs ?? 0)))
        ? [{ id, requirements, deployer: grants.deployer, deployerMember }]
        : [],
  );
  const stored = lastReleases(request, change.attributes.cluster, release, matched);
  const deploys = (one: HelmReleaseDocument): boolean =>
    appVersion < SINCE_VERSION.rights
      ? isUser(one.deployer, change.attributes)
      : isHolderOf(request, one, 'helm-storage');
  const found = [...underWay, ...stored.filter((one) => timeMs <= storageEndOf(request, one, change.attributes))].find(
    (one) => deploys(one) && matched.every((policy) => isMet(policy, one.requirements, one.id)),
  );
  return found && standing(found.id, 'helm-storage');
}

/**
 * When the user of a stored release loses its Secrets, unless the next release comes first. An applier is a deployer, and
 * keeps them. Anybody else needs them only for a rollback.
 */
export function storageEndOf(rules: Ruled, last: HelmReleaseDocument, request: ChangeAttributes): number {
  const { storageEndMs = Infinity, isApplier = wasEarlierApplier(rules, request.cluster, last) } = last;
  if (rules.appVersion < SINCE_VERSION.helmSecretDeadlines || isApplier) return storageEndMs;
  const rollout = rolloutOf(rules.docs, last.id);
  return Math.min(storageEndMs, rollout === undefined ? 0 : deadlineOf(rules.docs, 'rollback', rollout, request));
}

/** The approvals that give the grant `helm-storage` under these policies, until `storageEndOf`. */
export const lastReleases = (
  rules: Ruled,
  cluster: string,
  release: ReleaseName,
  policies: readonly Pick<Policy, 'name' | 'enforcedBy'>[],
): HelmReleaseDocument[] =>
  policies.flatMap((policy) => {
    const last = rules.docs.get(helmReleaseKey(rules.sha256, cluster, release, policy.name));
    return last && last.id >= (policy.enforcedBy ?? 0) && !mayHaveLeftEarlier(rules, cluster, last) ? last : [];
  });

const storedHelmReleases = ({ docs, sha256, change, matched }: Request, release: ReleaseName): HelmReleaseDocument[] =>
  matched.flatMap(({ name }) => docs.get(helmReleaseKey(sha256, change.attributes.cluster, release, name)) ?? []);

/** The live proposals, newest first, for which Helm sends this request besides their changes. */
export function liveHelmReleases(request: Request): readonly Proposal[] {
  const { docs, change } = request;
  const release = helmReleaseOf(change.attributes);
  if (release === undefined && !change.commitment.passing) return [];
  const sendsRequest = ({ cluster, grants }: Proposal): boolean => {
    const { helm, followUps = [] } = grants ?? {};
    if (helm === undefined || cluster !== change.attributes.cluster) return false;
    if (release === undefined) return followUps.some((one) => isFollowUp(request, one));
    return helm.namespace === release.namespace && helm.name === release.name;
  };
  return liveProposalIds(docs)
    .flatMap((id) => readProposal(docs, id) ?? [])
    .filter(sendsRequest)
    .toReversed();
}

export function isFollowUp(
  { sha256, change, binding }: Pick<Request, 'sha256' | 'change' | 'binding'>,
  { name, object, digest }: FollowUp,
): boolean {
  const { actions, result } = GRANTS[name];
  if (!actions.includes(actionOf(change)) || shortensGracePeriod(change.attributes)) return false;
  if (result === 'hook' && change.attributes.operation === 'DELETE')
    return change.commitment.passing === true && object === objectHash(sha256, change.attributes);
  return digest === boundDigest(change.digest, binding);
}

/** Whether the user of a request has a grant now: `holds`, or its like under earlier rules. */
export type HoldsTest = (request: Request, results: AcceptedStates, rollout: Rollout, name: GrantName) => boolean;

/** A test, or a step of a rollback, that the voters of the release read. A later vote on the object or the release ends it. */
export function followUpGrant(request: Request, results: AcceptedStates, holds: HoldsTest): Standing | undefined {
  const { docs, sha256, change } = request;
  const { listed = [] } = docs.get(followUpKey(objectHash(sha256, change.attributes))) ?? {};
  return listed.flatMap((one) => listedGrant(request, results, holds, one) ?? [])[0];
}

function listedGrant(
  request: Request,
  results: AcceptedStates,
  holds: HoldsTest,
  { proposal, uses }: Listed,
): Standing | undefined {
  const { docs, change, matched } = request;
  const { attributes } = change;
  const rollout = rolloutOf(docs, proposal);
  if (rollout === undefined || wasNeverApplied(request, proposal)) return undefined;
  const isCurrent =
    !hasLaterRelease(request, proposal, rollout) &&
    !isOutdated(results, { id: proposal }, { leaf: rollout.openedLeaf, isUsed: false }) &&
    matched.every((policy) => isMet(policy, rollout.requirements, proposal));
  const found = rollout.followUps?.find((one) => {
    const { times = Infinity } = GRANTS[one.name];
    return (
      isFollowUp(request, one) &&
      (attributes.operation === 'DELETE' || uses < times) &&
      holds(request, results, rollout, one.name)
    );
  });
  return isCurrent && found !== undefined ? standing(proposal, found.name) : undefined;
}

const hasStoredChange = ({ executed, uncertain }: Proposal): boolean => executed + uncertain > 0;

/** Until its own first change is confirmed, the stored release is an earlier one. */
export function hasLaterRelease(request: Request, id: number, { helm }: Rollout): boolean {
  if (helm === undefined || storedHelmReleases(request, helm).every((stored) => stored.id === id)) return false;
  const proposal = readProposal(request.docs, id);
  return proposal === undefined || hasStoredChange(proposal);
}

/** Its first use was never stored, and then its approval ended. */
function wasNeverApplied({ docs }: Request, id: number): boolean {
  const proposal = readProposal(docs, id);
  return proposal !== undefined && !isLive(proposal) && !hasStoredChange(proposal);
}

/** Call this at the first use of a proposal. */
export function listFollowUps(x: Execution, proposal: number, { followUps = [] }: GrantList): void {
  for (const key of new Set(followUps.map(({ object }) => followUpKey(object)))) {
    const earlier = x.docs.get(key)?.listed ?? [];
    const listed = [{ proposal, uses: 0 }, ...earlier].slice(0, LISTED_MAX);
    putExpiring(x, key, { untilMs: x.timeMs + MONTH_MS, listed });
  }
}

export function countFollowUp(x: Execution, proposal: number, request: ChangeAttributes): void {
  const key = followUpKey(objectHash(x.chain.sha256, request));
  const document = x.docs.get(key);
  if (document === undefined || request.operation === 'DELETE') return;
  const listed = document.listed.map((one) => (one.proposal === proposal ? { proposal, uses: one.uses + 1 } : one));
  x.docs.put(key, { ...document, listed });
}

/**
 * Call this before the approval of a change is spent, by whomever. The grants of the release before it end. An admission is not enough: any editor can send a
 * request that is never stored.
 */
export function noteStoredHelmRelease(x: Execution, proposal: Proposal): void {
  const { id, cluster, requirements, executionMs, grants } = proposal;
  if (grants?.helm === undefined) return;
  const deployerMember = proposal.deployerMember ?? (x.appVersion < SINCE_VERSION.fewerRights ? undefined : null);
  const end = grants.release ? {} : { storageEndMs: x.timeMs + executionMs };
  const role = x.appVersion < SINCE_VERSION.helmSecretDeadlines ? {} : { isApplier: grants.applier !== undefined };
  for (const { policy } of ofPolicies(requirements)) {
    const key = helmReleaseKey(x.chain.sha256, cluster, grants.helm, policy);
    // What is left of a release does not bring it back after the next one.
    if (!hasStoredChange(proposal) || x.docs.get(key)?.id === id)
      x.docs.put(key, { id, requirements, deployer: grants.deployer, deployerMember, ...role, ...end });
  }
}
