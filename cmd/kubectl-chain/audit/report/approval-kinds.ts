/** How a change was approved. Each governed change is of exactly one kind, so the numbers in the first lines of a report add up. */
import { WITH_PIPELINE } from '../../../../src/review/who-can/with-pipeline.ts';
import type { Row } from './row.ts';

/** Each text follows a number of changes. */
export const APPROVAL_TEXT = {
  'two-people': 'by two people',
  'two-people-access': 'under an access that two people approved',
  pipeline: `by ${WITH_PIPELINE}`,
  'one-person': 'by one person',
  'one-person-access': 'under an access that one person approved',
  'self-approved': 'approved only by the author',
  baseline: 'keeping an accepted state',
  rollback: 'restoring an accepted state',
  'other-company': 'in a rollback by another company',
  exemption: 'under an exemption',
  warned: 'under a policy that only warned',
  'emergency-ratified': 'in an emergency and ratified',
  emergency: 'in an emergency and not ratified',
  'repair-ratified': 'as a repair during an outage and ratified',
  'bypass-ratified': 'bypassing the gate and ratified',
  bypass: 'bypassing the gate and not ratified',
  'no-quorum': 'let in during an outage',
  impersonated: 'under a false name',
  unknown: 'with votes that are not available',
} as const;
export type ApprovalKind = keyof typeof APPROVAL_TEXT;
export const APPROVAL_KINDS = Object.keys(APPROVAL_TEXT) as readonly ApprovalKind[];

/** As of the end of the period. Undefined unless the row is a governed change. */
export function approvalKindOf(row: Row): ApprovalKind | undefined {
  const { type, basis, exception, secondPerson, bypass, unresolved } = row;
  if (type !== 'change' || secondPerson === undefined || isHelmHistory(row)) return undefined;
  if (row.effect?.harmless === true) return 'repair-ratified';
  if (bypass !== undefined) return bypass.state === 'ratified' && !unresolved ? 'bypass-ratified' : 'bypass';
  if (exception === 'finding') return 'impersonated';
  if (secondPerson) return basis === 'access' ? 'two-people-access' : 'two-people';
  if (basis === 'emergency') return unresolved ? 'emergency' : 'emergency-ratified';
  if (basis === 'access' && row.approvers.length > 0) return 'one-person-access';
  if (exception === 'other-company' || exception === 'self-approved') return exception;
  if (row.agreedBy !== undefined) return 'pipeline';
  if (row.approvers.length > 0) return 'one-person';
  if (basis === 'warning') return 'warned';
  if (row.proposal !== null) return 'unknown';
  return APPROVAL_KINDS.find((kind) => kind === basis) ?? 'unknown';
}

/** Helm's history of an approved release changes nothing that runs, and would read as so many unreviewed changes. */
export const isHelmHistory = ({ basis, exception }: Row): boolean => basis === 'helm-storage' && exception === null;
