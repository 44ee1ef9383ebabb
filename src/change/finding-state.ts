import type { Finding, FindingKind } from '../modules/findings/types.ts';

/** Rules about findings that the chain and its observers must apply in the same way. */

export function isOpenFinding({ state }: Pick<Finding, 'state'>): boolean {
  return state === 'SEEN' || state === 'CONFIRMED';
}

/** An event in the past cannot be undone; only people can close its finding. */
export function isRepairable(kind: FindingKind): boolean {
  return kind !== 'failed-open' && kind !== 'unasked' && kind !== 'impersonation' && kind !== 'refused-write';
}
