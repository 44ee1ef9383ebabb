/** A member whose key is frozen keeps their rights, but cannot use them. No vote freezes a key, so only the log says when it happened. */
import { timeOf } from '../../../../../src/client/time-text.ts';
import { idOf } from '../../../../../src/governance/teams/roster.ts';
import type { OrgId } from '../../../../../src/types/brand.ts';
import type { Era } from '../configuration.ts';
import type { Scope } from '../scope.ts';
import type { Source } from '../source/source.ts';

/** Fields may be added, never removed. */
export interface FrozenKey {
  /** ORG/MEMBER, like `by`. */
  readonly member: string;
  readonly since: string;
  readonly by: string;
  /** The directory no longer listed this person. */
  readonly isLeaver: boolean;
  readonly record: number;
  /** When a vote replaced or thawed the key, or removed the member. This and `endedBy` are null if none had by the end of the period. */
  readonly until: string | null;
  readonly endedBy: number | null;
}

export async function frozenKeys(source: Source, scope: Scope, eras: readonly Era[]): Promise<readonly FrozenKey[]> {
  const records = [...(await source.search('key-freeze')), ...(await source.search('directory-report'))];
  const found: FrozenKey[] = [];
  for (const record of records.toSorted((a, b) => a.index - b.index)) {
    const { payload } = record.transaction;
    if (payload.kind !== 'key-freeze' && payload.kind !== 'directory-report') continue;
    const names = payload.kind === 'key-freeze' ? [payload.who] : payload.leavers;
    if (names.length === 0 || record.leaf.result.decision !== 'DONE' || record.index >= scope.head.state.logSize)
      continue;
    const timeMs = await source.timeOf(record);
    if (timeMs > scope.untilMs) break;
    for (const name of names) {
      const member = idOf({ org: payload.org, member: name });
      const end = eras.find((era) => era.fromMs >= timeMs && endsFreeze(era, payload.org, name))?.vote;
      const [until, endedBy] = [end?.time ?? null, end?.proposal ?? null];
      // A second operator may confirm a freeze.
      if (found.some((one) => one.member === member && one.endedBy === endedBy)) continue;
      const isLeaver = payload.kind === 'directory-report';
      found.push({ member, since: timeOf(timeMs), by: idOf(payload), isLeaver, record: record.index, until, endedBy });
    }
  }
  return found;
}

const endsFreeze = ({ changes, withNewKey }: Era, org: OrgId, name: string): boolean =>
  withNewKey.includes(idOf({ org, member: name })) ||
  changes.some((change) =>
    change.type === 'member-delete' || change.type === 'member-thaw'
      ? change.org === org && change.name === name
      : change.type === 'validator-remove' && change.org === org,
  );
