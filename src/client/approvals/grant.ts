import { isObservedOnly } from '../../change/index.ts';
import { boundDigest } from '../../codec/change-digest.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { isGrantee } from '../../modules/admission/legacy/grantees.ts';
import { isUser } from '../../modules/admission/grants/deployers.ts';
import { isFollowUp, helmReleaseOf } from '../../modules/admission/grants/helm.ts';
import { actionOf } from '../../modules/admission/grants/rules.ts';
import { hasGrantsOf } from '../../modules/proposals/details.ts';
import type { Proposal, ProposalDetails } from '../../modules/proposals/types.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { Hash } from '../../types/brand.ts';
import type { AttestedChange, BindingMode, ChangeAttributes } from '../../types/change.ts';
import { FOLLOW_UP_GRANTS, type GrantList, type GrantName, type UsedGrant } from '../../types/grant.ts';
import { EARLIER_GRANTS, type EarlierGrant } from '../../modules/admission/legacy/grants.ts';

const { sha256 } = nativeBackend;

/** `validators`: the file cannot tell, so only their decision says so. */
export type GrantCheck = 'proven' | 'validators' | 'failed';

/** The grant that admitted a record. How often it was used, and what came before it, always rests on the validators. */
export interface ProvenGrant extends UsedGrant {
  /** `list`: the proposal's grants follow from the body that the voters signed. The others compare the record with that list. */
  readonly checks: Readonly<Record<'list' | 'object' | 'user' | 'time', GrantCheck>>;
}

interface Voted {
  readonly proposal: Pick<Proposal, 'id' | 'cluster' | 'grants'>;
  readonly digests: readonly Hash[];
  readonly details: ProposalDetails | undefined;
}

interface Admitted {
  readonly change: AttestedChange;
  readonly binding: BindingMode;
  readonly timeMs: number;
}

const UNCHECKED = { list: 'validators', object: 'validators', user: 'validators', time: 'validators' } as const;

const checked = (holds: boolean): GrantCheck => (holds ? 'proven' : 'failed');

export function proveGrant(grant: UsedGrant, admitted: Admitted, voted: Voted): ProvenGrant {
  const { proposal, details } = voted;
  // After a rollback, the file has the approval of the restored object, not the release.
  if (proposal.id !== grant.proposal) return { ...grant, checks: UNCHECKED };
  const list = proposal.grants;
  if (list === undefined) return { ...grant, checks: { ...UNCHECKED, list: 'failed' } };
  const rule = EARLIER_GRANTS[grant.name];
  const checks: ProvenGrant['checks'] = {
    list: details === undefined ? 'validators' : checked(hasGrantsOf(proposal, details, sha256)),
    object: checkObject(grant.name, list, admitted, voted),
    user: checkUser(rule, list, admitted.change.attributes),
    time: checkTime(rule, list, admitted.timeMs),
  };
  return { ...grant, checks };
}

function checkObject(
  name: GrantName,
  { groups, followUps = [], helm }: GrantList,
  { change, binding }: Admitted,
  { proposal: { cluster }, digests, details }: Voted,
): GrantCheck {
  const { attributes } = change;
  if (attributes.cluster !== cluster || !EARLIER_GRANTS[name].actions.includes(actionOf(change))) return 'failed';
  if (name === 'helm-storage') {
    const release = helmReleaseOf(attributes);
    return checked(helm !== undefined && release?.namespace === helm.namespace && release.name === helm.name);
  }
  if (FOLLOW_UP_GRANTS.some((one) => one === name))
    return checked(followUps.some((one) => one.name === name && isFollowUp({ sha256, change, binding }, one)));
  const granted = groups.flatMap(({ names, changes }) => (names.some((one) => one === name) ? changes : []));
  if (granted.includes(digests.indexOf(boundDigest(change.digest, binding)))) return 'proven';
  if (details === undefined) return granted.length === 0 ? 'failed' : 'validators';
  const object = auditKey.object(attributes);
  const reviewed = granted.flatMap((index) => details.changes[index] ?? []);
  return checked(reviewed.some((one) => auditKey.object({ ...one, cluster: details.cluster }) === object));
}

function checkUser({ user }: EarlierGrant, list: GrantList, request: ChangeAttributes): GrantCheck {
  if (user === 'anybody' || user === 'applier') return checked(isGrantee(user, list, request, []));
  // The other deployers follow from earlier records, and from the policies at the time of this one.
  return isObservedOnly(request.group) || isUser(list.deployer, request) ? 'proven' : 'validators';
}

/** Voters sign only the ends of a window. The other periods count from earlier records, and brakes pause them. */
function checkTime(
  { period }: EarlierGrant,
  { notBeforeMs = 0, notAfterMs, helm }: GrantList,
  timeMs: number,
): GrantCheck {
  if (timeMs < notBeforeMs) return 'failed';
  if (notAfterMs === undefined || (period !== 'window' && period !== 'retry')) return 'validators';
  if (timeMs <= notAfterMs) return 'proven';
  return timeMs <= notAfterMs + (helm?.finishMs ?? 0) ? 'validators' : 'failed';
}
