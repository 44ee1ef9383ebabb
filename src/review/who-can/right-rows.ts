/** The rights from approvals as `who-can` prints them. */
import { timeOf } from '../../client/time-text.ts';
import type { Subject } from '../cluster/rbac.ts';
import { zonedTime } from '../../text/zoned-time.ts';
import type { HeldRight } from './approval-rights.ts';
import type { Way } from './ways.ts';

/** These admit only what people have accepted. The keys are in the JSON for scripts. */
export const RIGHTS = {
  apply: 'apply',
  test: 'run the tests of',
  attach: 'attach to the Pod of',
  discard: 'delete the Pod of',
  'roll-back': 'roll back',
  'undo-releases': 'roll back any release',
  'repair-drift': 'correct drift',
} as const;

/** Fields may be added, never removed. */
export interface RightRow {
  readonly subject: Subject;
  readonly right: keyof typeof RIGHTS;
  /** The latest deadline; null if there is none. */
  readonly until: string | null;
  readonly proposals: readonly number[];
  /** Those whose releases it may undo. Present only if the chain has several. */
  readonly companies?: readonly string[];
}

/** One for each subject and right. */
export function rightRows(rights: readonly HeldRight[]): readonly RightRow[] {
  const bySubject = [...Map.groupBy(rights, ({ subject }) => subject)].sort(([a], [b]) => (a < b ? -1 : 1));
  return bySubject.flatMap(([subject, own]) =>
    (Object.keys(RIGHTS) as RightRow['right'][]).flatMap((right) => {
      const same = own.filter((one) => one.right === right);
      if (same.length === 0) return [];
      const untilMs = same.reduce((latest, one) => Math.max(latest, one.untilMs), 0);
      const proposals = [...new Set(same.flatMap(({ proposal }) => proposal ?? []))].sort((a, b) => b - a);
      const companies = [...new Set(same.flatMap(({ company }) => company ?? []))].sort();
      const until = untilMs === Infinity ? null : timeOf(untilMs);
      return [{ subject, right, until, proposals, ...(companies.length > 0 && { companies }) }];
    }),
  );
}

/** When a right to write Helm's Secrets ends. */
export function storageEndText({ release, untilMs }: HeldRight): string {
  if (release?.isUnderWay) return 'while it is applied, and then as its review says';
  return untilMs === Infinity ? 'until the next release' : `until ${zonedTime(untilMs)}`;
}

/** Nobody reviews what is written to Helm's Secrets, or done under an access, so these rights are ways. */
export const grantedWays = (rights: readonly HeldRight[]): readonly Way[] =>
  rights.flatMap((held): readonly Way[] => {
    const { subject, right, proposal } = held;
    if (right === 'access') return [{ subject, way: 'access', how: `use the access of proposal/${proposal}` }];
    if (right !== 'helm-storage') return [];
    const how = `influence Helm's next command, as the deployer of proposal/${proposal} (${storageEndText(held)})`;
    const needs = subject.startsWith('ServiceAccount ') ? 'uid' : 'name';
    return [{ subject, way: 'helm-release', how, remedy: 'release again, with another --applier', needs }];
  });
