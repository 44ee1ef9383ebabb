import { boundDigest } from '../../../codec/change-digest.ts';
import type { Expiring } from '../../../execution/documents.ts';
import type { Execution } from '../../../execution/execution.ts';
import { putExpiring } from '../../../execution/expiry.ts';
import { HELM_RELEASE, helmReleaseIn } from '../../../governance/rights.ts';
import { unusedCount } from '../../../governance/transitions.ts';
import type { ChangeAttributes } from '../../../types/change.ts';
import type { FollowUp, GrantList, GrantName, HelmTerms, Terms } from '../../../types/grant.ts';
import { liveProposalIds, readProposal } from '../../proposals/proposals.ts';
import { objectHash } from '../../proposals/review-hashes.ts';
import type { Proposal } from '../../proposals/types.ts';
import type { Request, Standing } from '../request.ts';
import { isOutdated, type ValidResults } from '../results/history.ts';
import { isMet } from '../results/valid-result.ts';
import { followUpKey, helmReleaseKey } from '../state-keys.ts';
import { isGrantee, isUser } from './grantees.ts';
import { isOpen, rolloutOf } from './rollout.ts';
import { actionOf, GRANTS, MONTH_MS } from './rules.ts';

// The grants of a Helm release that belong to none of its changes.

/** Stored under `helm/<release>`: the proposal that was applied last. */
interface ReleaseDocument extends Pick<Proposal, 'id' | 'requirements'>, Pick<GrantList, 'deployer'> {}

/** Stored under `follow-up/<object>`. */
interface FollowUpDocument extends Expiring {
  readonly proposal: number;
  readonly uses: number;
}

type ReleaseName = Pick<HelmTerms, 'namespace' | 'name'>;

/** The release whose Secret a request writes. */
export function storedRelease({ namespace, name, secretType }: ChangeAttributes): ReleaseName | undefined {
  const release = secretType === HELM_RELEASE ? helmReleaseIn(name) : undefined;
  return release === undefined ? undefined : { namespace, name: release };
}

const standing = (proposal: number, name: GrantName): Standing => ({
  proposal,
  valid: undefined,
  switches: false,
  isAdopted: false,
  grant: { proposal, name },
});

/** Helm trusts what its Secrets say, so whoever writes them steers the next Helm command of anybody. */
export function storageGrant(request: Request): Standing | undefined {
  const { docs, sha256, change, matched, timeMs } = request;
  const { attributes } = change;
  const release = storedRelease(attributes);
  if (release === undefined) return undefined;
  // Helm writes its Secret before any object.
  const approved = waitingReleases(request).flatMap(({ grants, ...proposal }) =>
    grants !== undefined && proposal.unused === 'READY' && timeMs >= (grants.notBeforeMs ?? 0)
      ? [{ ...proposal, deployer: grants.deployer }]
      : [],
  );
  const last = docs.get<ReleaseDocument>(helmReleaseKey(sha256, attributes.cluster, release));
  const found = [...approved, ...(last ? [last] : [])].find(
    ({ deployer, requirements }) =>
      isUser(deployer, attributes) && matched.every((policy) => isMet(policy, requirements)),
  );
  return found && standing(found.id, 'helm-storage');
}

/** The live proposals, newest first, for which Helm sends this request besides their changes. */
export function waitingReleases(request: Request): readonly Proposal[] {
  const { docs, change } = request;
  const release = storedRelease(change.attributes);
  if (release === undefined && !change.commitment.passing) return [];
  const isWaiting = (proposal: Proposal): boolean => {
    const { helm, followUps = [] } = proposal.grants ?? {};
    if (helm === undefined || proposal.cluster !== change.attributes.cluster || unusedCount(proposal) === 0)
      return false;
    if (release === undefined) return followUps.some((one) => isFollowUp(request, one));
    return helm.namespace === release.namespace && helm.name === release.name;
  };
  return liveProposalIds(docs)
    .flatMap((id) => readProposal(docs, id) ?? [])
    .filter(isWaiting)
    .toReversed();
}

export function isFollowUp(
  { sha256, change, binding }: Pick<Request, 'sha256' | 'change' | 'binding'>,
  { name, object, digest }: FollowUp,
): boolean {
  const { actions, result } = GRANTS[name];
  if (!actions.includes(actionOf(change))) return false;
  if (result === 'hook' && change.attributes.operation === 'DELETE')
    return change.commitment.passing === true && object === objectHash(sha256, change.attributes);
  return digest === boundDigest(change.digest, binding);
}

/** A test, or a step of a rollback, that the voters of the release read. A later vote on the object or the release ends it. */
export function followUpGrant(request: Request, results: ValidResults): Standing | undefined {
  const { docs, sha256, change, matched, timeMs } = request;
  const { attributes } = change;
  const used = docs.get<FollowUpDocument>(followUpKey(objectHash(sha256, attributes)));
  const rollout = used && rolloutOf(docs, used.proposal);
  if (used === undefined || rollout?.helm === undefined) return undefined;
  const isCurrent =
    !hasLaterRelease(request, used.proposal, rollout) &&
    !isOutdated(results, { id: used.proposal }, { leaf: rollout.openedLeaf, isUsed: false }) &&
    matched.every((policy) => isMet(policy, rollout.requirements));
  const found = rollout.followUps?.find((one) => {
    const { user, period, times = Infinity } = GRANTS[one.name];
    return (
      isFollowUp(request, one) &&
      (attributes.operation === 'DELETE' || used.uses < times) &&
      isOpen(docs, period, rollout, attributes, timeMs) &&
      isGrantee(user, rollout, attributes, matched)
    );
  });
  return isCurrent && found !== undefined ? standing(used.proposal, found.name) : undefined;
}

export function hasLaterRelease({ docs, sha256, change }: Request, proposal: number, { helm }: Terms): boolean {
  return (
    helm !== undefined &&
    docs.get<ReleaseDocument>(helmReleaseKey(sha256, change.attributes.cluster, helm))?.id !== proposal
  );
}

export function countFollowUp(x: Execution, request: ChangeAttributes): void {
  const key = followUpKey(objectHash(x.chain.sha256, request));
  const used = x.docs.get<FollowUpDocument>(key);
  if (used !== undefined && request.operation !== 'DELETE') x.docs.put(key, { ...used, uses: used.uses + 1 });
}

/** Call this at the first use of a proposal, by whomever: a quicker bystander must not lock Helm out. The grants of the release before it end. */
export function beginRelease(
  x: Execution,
  { id, cluster, requirements, executionMs }: Proposal,
  grants: GrantList,
): void {
  const { helm, deployer, followUps = [] } = grants;
  const key = helm && helmReleaseKey(x.chain.sha256, cluster, helm);
  if (key === undefined) return;
  const last: ReleaseDocument = { id, requirements, deployer };
  // After an uninstallation, no unchanged upgrade needs the Secrets.
  if (grants.release) x.docs.put(key, last);
  else putExpiring(x, key, { ...last, untilMs: x.timeMs + executionMs });
  const unused: FollowUpDocument = { untilMs: x.timeMs + MONTH_MS, proposal: id, uses: 0 };
  for (const { object } of followUps) putExpiring(x, followUpKey(object), unused);
}
