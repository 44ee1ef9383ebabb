import type { LeafIndex } from '../../types/brand.ts';
import type { ChangeAttributes, AttestedChange } from '../../types/change.ts';
import type { RecentUse } from './types.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { isEviction, hasRandomSuffix } from '../../change/index.ts';
import { REVIEWS_PER_USE_MAX } from '../../schema/limits.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import { objectKey } from '../admission/state-keys.ts';
import { RECENT_USES_KEY } from './state-keys.ts';

/**
 * One command can cause several admission requests: a forced deletion first marks the object and then removes it, the API server reviews an UPDATE again after a
 * conflict, and `kubectl drain` repeats an eviction that a budget has refused. Together they are one use of break-glass or of a ticket.
 */

/** An API server ends a request after this time. */
export const REPEAT_MS = 60_000;

/**
 * Equal for the admission requests of one change of one object by one user. Undefined if a second admission request could have a second effect: a CREATE makes another object,
 * a CONNECT runs its command again, and an eviction without a uid could remove the next pod of a StatefulSet.
 */
export function repeatKeyOf({ attributes, digest }: AttestedChange): string | undefined {
  const { operation, uid, name, user } = attributes;
  const isOfOneObject = isEviction(attributes)
    ? uid !== '' || hasRandomSuffix(name)
    : uid !== '' && (operation === 'UPDATE' || operation === 'DELETE');
  return isOfOneObject ? JSON.stringify([digest.diff, uid, user]) : undefined;
}

function recentUses(docs: ReadDocuments): readonly RecentUse[] {
  return docs.get(RECENT_USES_KEY) ?? [];
}

/** The use of break-glass of which this is one more admission request. */
export function repeatedUse(docs: ReadDocuments, change: AttestedChange, timeMs: number): RecentUse | undefined {
  const uses = recentUses(docs);
  const key = uses.length === 0 ? undefined : repeatKeyOf(change);
  return uses.find((use) => use.key === key && timeMs < use.untilMs && use.records.length < REVIEWS_PER_USE_MAX);
}

/** The record with which the use of this one began. */
export function firstRecordOf(docs: ReadDocuments, leaf: number): number {
  return recentUses(docs).find(({ records }) => records.includes(leaf))?.records[0] ?? leaf;
}

/** Call this with the first admission request of a use. `glass.untilMs`: when the break-glass ends. */
export function noteUse(
  x: Execution,
  glass: Pick<RecentUse, 'org' | 'team' | 'member' | 'id' | 'untilMs'>,
  change: AttestedChange,
  leaf: LeafIndex,
): void {
  const key = repeatKeyOf(change);
  if (x.appVersion < SINCE_VERSION.repeatedReviews || key === undefined) return;
  const { attributes } = change;
  const use: RecentUse = {
    ...glass,
    untilMs: Math.min(glass.untilMs, x.timeMs + REPEAT_MS),
    key,
    object: objectKey(x.chain.sha256, attributes),
    paths: attributes.operation === 'UPDATE' ? attributes.paths : [],
    records: [leaf],
  };
  x.docs.put(RECENT_USES_KEY, [...recentUses(x.docs).filter((other) => other.key !== key), use]);
}

export function noteRepeat(x: Execution, { key }: RecentUse, leaf: LeafIndex): void {
  const uses = recentUses(x.docs).map((use) => (use.key === key ? { ...use, records: [...use.records, leaf] } : use));
  x.docs.put(RECENT_USES_KEY, uses);
}

/**
 * Call this after any record of a write. If it may have undone a use, the same request is a new change from now on. A write of other fields does not
 * count: that is the conflict after which the API server asks again.
 */
export function endUndoneUses(x: Execution, attributes: ChangeAttributes, leaf: LeafIndex): void {
  const { operation, subresource, paths } = attributes;
  const isCreated = operation === 'CREATE' && subresource === '';
  const mayUndo = (use: RecentUse): boolean =>
    isCreated || (operation === 'UPDATE' && use.paths.some((one) => paths.some((other) => overlap(one, other))));
  endUses(
    x,
    (use) => !use.records.includes(leaf) && use.object === objectKey(x.chain.sha256, attributes) && mayUndo(use),
  );
}

/** Also forgets those whose time is over. */
export function endUses(x: Execution, hasEnded: (use: RecentUse) => boolean): void {
  if (x.appVersion < SINCE_VERSION.repeatedReviews) return;
  const uses = recentUses(x.docs);
  const left = uses.filter((use) => x.timeMs < use.untilMs && !hasEnded(use));
  if (left.length === uses.length) return;
  if (left.length === 0) x.docs.delete(RECENT_USES_KEY);
  else x.docs.put(RECENT_USES_KEY, left);
}

/** Of JSON pointers: one is the other, or contains it. */
const overlap = (a: string, b: string): boolean => `${a}/`.startsWith(`${b}/`) || `${b}/`.startsWith(`${a}/`);
