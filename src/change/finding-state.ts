import type { Finding, FindingKind } from '../modules/findings/types.ts';

/** Rules about findings that the chain and its observers must apply in the same way. */

export function isOpenFinding({ state }: Pick<Finding, 'state'>): boolean {
  return state === 'SEEN' || state === 'CONFIRMED';
}

/** An event in the past cannot be undone; only people can close its finding. */
export function isRepairable(kind: FindingKind): boolean {
  return kind !== 'failed-open' && kind !== 'unasked' && kind !== 'impersonation' && kind !== 'refused-write';
}

/** The subject of an `unasked` finding about a gate that was removed and installed again while no observer looked. */
export const GATE_SUBJECT = 'gate';

/** When what a finding reports may have begun. For a gate that was removed unseen, `coverage` says when an observer last saw it. */
export function findingBeganMs({ kind, subject, openedMs, reports }: Finding): number {
  // An observer without one was running, and saw the gate until the finding.
  if (kind === 'webhook')
    return Math.min(openedMs, Math.max(...reports.map(({ coverage }) => coverage?.sinceMs ?? openedMs)));
  if (kind !== 'unasked' || subject !== GATE_SUBJECT) return openedMs;
  return Math.min(openedMs, ...reports.flatMap(({ coverage }) => coverage?.sinceMs ?? []));
}
