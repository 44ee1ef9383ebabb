import type { ErrorCode } from '../../src/errors/registry.ts';
import { isUser } from '../../src/governance/accounts.ts';
import { describeRestriction } from '../../src/governance/progress/restriction.ts';
import type { Proposal } from '../../src/modules/proposals/types.ts';
import type { ChangeAttributes } from '../../src/types/change.ts';

const time = (ms: number): string => new Date(ms).toISOString();

/** For a change that has its votes, and comes too early or from another user. Undefined for all other codes. */
export function obstacleText(
  { grants }: Proposal,
  code: ErrorCode | undefined,
  request: ChangeAttributes,
): string | undefined {
  if (code === 'GOVERNANCE_WINDOW_NOT_OPEN') return `is approved, but not before ${time(grants?.notBeforeMs ?? 0)}`;
  if (code !== 'GOVERNANCE_OTHER_APPLIER') return undefined;
  return grants !== undefined && isUser(grants.deployer, request)
    ? `needs a new proposal: user ${request.user} has lost the right to apply it, because a member has left`
    : `is approved, but only for user ${grants?.deployer}`;
}

export function restrictionLines({ state, grants }: Proposal): readonly string[] {
  const text = describeRestriction(grants, time);
  return text === '' || state === 'REJECTED' ? [] : [`terms: ${text}`];
}
