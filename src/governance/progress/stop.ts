import type { Stop } from '../../modules/proposals/types.ts';

export const STOP_ENDS = 'its unused changes, retries, Helm tests, and going forward after a rollback';
export const STOP_LEAVES = 'what was applied, rollback, drift repair, and a recreation that has begun';

/** Follows the name of the proposal. `escape` is applied to the name that a member chose. */
export function stopText({ code, by }: Omit<Stop, 'atMs'>, escape = (name: string): string => name): string {
  if (by === undefined) return 'was stopped, because its signatures no longer suffice';
  return `was stopped by the ${code === 'GOVERNANCE_WITHDRAWN' ? 'withdrawal' : 'ballot'} of ${escape(by)}`;
}
