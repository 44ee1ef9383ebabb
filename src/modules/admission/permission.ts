import type { Sha256 } from '../../ports/crypto.ts';
import type { BindingMode, AttestedChange, ChangeAttributes } from '../../types/change.ts';
import type { Brake, Holder, PlannedStop } from '../emergency/types.ts';
import type { Policy } from '../../governance/policy.ts';
import { breakGlassFor } from '../emergency/break-glass.ts';
import { brakeOn } from '../emergency/brake.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { approvalStatus, type ApprovalStatus } from './approval-status.ts';
import { accessFor } from '../access/access.ts';
import type { Access } from '../access/types.ts';
import { verbOf } from '../../change/index.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { plannedStopOf } from '../emergency/planned-brake.ts';
import { plannedStopOfApproval, plannedStopOfRight } from './planned-stop.ts';

/** The state of a change by its votes, unless an act for an emergency decides. */
export type Permission =
  | ApprovalStatus
  /** It has no approval of its own, but its user has access for an incident. */
  | { readonly kind: 'access'; readonly binding: BindingMode; readonly access: Access }
  /** The votes of this proposal, or else a baseline, would admit it, but an organisation or a planned brake has stopped it. */
  | {
      readonly kind: 'braked';
      readonly binding: BindingMode;
      readonly proposal: number | null;
      readonly brake: Brake | PlannedStop;
    }
  /** Votes or a brake would refuse it, but its user has opened the break-glass of this holder. */
  | { readonly kind: 'emergency'; readonly binding: BindingMode; readonly holder: Holder };

/** Read-only, so that a dry run and an admission get the same answer. */
export function permissionOf(
  docs: ReadDocuments,
  sha256: Sha256,
  matched: readonly Policy[],
  change: AttestedChange,
  timeMs: number,
  appVersion: number,
): Permission {
  const status = approvalStatus(docs, sha256, matched, change, timeMs, appVersion);
  if (status.kind === 'unmatched') return status;
  const { binding } = status;
  const permission = unlessBraked(withAccess(status));
  // A rollback under break-glass is a repair: nobody may go back to the other release afterwards.
  if (permission.kind === 'usable' || (permission.kind === 'valid-result' && !permission.switches)) return permission;
  // Only break-glass keeps a tool from restoring the approved replicas. The other uses of an access would spend it for nothing.
  if (permission.kind === 'access' && verbOf(change.attributes) !== 'scale') return permission;
  const holder = breakGlassFor(docs, sha256, matched, change, timeMs, appVersion);
  return holder === undefined ? permission : { kind: 'emergency', binding, holder };

  function withAccess(voted: ApprovalStatus): Permission {
    if (voted.kind === 'usable' || voted.kind === 'valid-result') return voted;
    // Without that mark, the annotation of a restart has other text than a time.
    if (appVersion >= SINCE_VERSION.rights && verbOf(change.attributes) === 'restart' && !change.commitment.restart)
      return voted;
    // The request is then refused like that of a colleague without an access, which opens a proposal.
    if (appVersion >= SINCE_VERSION.stoppedRights && plannedStopOf(docs, change.attributes, timeMs)) return voted;
    const access = accessFor(docs, matched, change, timeMs);
    return access === undefined ? voted : { kind: 'access', binding, access };
  }

  /** Other changes are refused anyway, and collect votes meanwhile. */
  function unlessBraked(found: Permission): Permission {
    if (found.kind !== 'usable' && found.kind !== 'valid-result' && found.kind !== 'access') return found;
    const { attributes } = change;
    const planned = plannedStopFor(docs, sha256, found, attributes, timeMs);
    const pulled = brakeOn(docs, attributes, timeMs);
    // A refusal names the one to wait for.
    const brake = (pulled?.untilMs ?? 0) > (planned?.untilMs ?? 0) ? pulled : planned;
    return brake === undefined ? found : { kind: 'braked', binding, proposal: admittingProposal(found), brake };
  }
}

/** The planned brake that stops a request which would otherwise be admitted. */
export function plannedStopFor(
  docs: ReadDocuments,
  sha256: Sha256,
  found: Permission,
  request: ChangeAttributes,
  timeMs: number,
): PlannedStop | undefined {
  if (found.kind === 'usable') return plannedStopOfApproval(docs, sha256, found.proposal, request, timeMs);
  if (found.kind === 'valid-result') return plannedStopOfRight(docs, sha256, found, request, timeMs);
  return found.kind === 'access' ? plannedStopOf(docs, request, timeMs) : undefined;
}

function admittingProposal(found: Extract<Permission, { kind: 'usable' | 'valid-result' | 'access' }>): number | null {
  if (found.kind === 'usable') return found.proposal.id;
  if (found.kind === 'access') return found.access.proposal;
  return found.isAdopted ? null : found.proposal;
}
