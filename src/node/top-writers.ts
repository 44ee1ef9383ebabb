import type { NodeDatabase } from '../db/index.ts';
import type { VolumeStatus } from '../ports/api-backend.ts';
import { payloadOf, recordAt } from '../views/stored-leaf.ts';

/** Reading these blocks the event loop for some milliseconds, and finds a share within about five points. */
const LEAVES_READ_MAX = 400;
const WRITERS_MAX = 3;
/** Bounds what is stored for each hour, also where every login has a new user name. */
const USERS_KEPT_MAX = 30;
/** Its multiples spread evenly, and fall into step with no pattern of the log, such as one record in each block. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

type Store = Pick<NodeDatabase, 'readLeaf' | 'storedBodyBytes'>;

/** The largest first. */
export type BytesByUser = readonly (readonly [user: string, bytes: number])[];

export function summed(...counts: readonly BytesByUser[]): BytesByUser {
  const sums = new Map<string, number>();
  for (const [user, bytes] of counts.flat()) sums.set(user, (sums.get(user) ?? 0) + Math.round(bytes));
  return [...sums].toSorted((a, b) => b[1] - a[1]).slice(0, USERS_KEPT_MAX);
}

/** Of the records among the leaves `[from, to)`, with their bodies. A long range is sampled, which can miss a rare large write, so count short ones. */
export function bytesWritten(store: Store, from: number, to: number): BytesByUser {
  const { writes, weight } = sampleOf(store, from, to);
  return summed(writes.map(([user, bytes]) => [user, bytes * weight]));
}

/** The users with the most writes among the leaves `[from, to)`, whatever their size. */
export function topWriters(store: Store, from: number, to: number): VolumeStatus['writers'] {
  const { writes } = sampleOf(store, from, to);
  return largestShares(summed(writes.map(([user]) => [user, 1])), writes.length);
}

export function largestShares(
  sums: BytesByUser,
  total = sums.reduce((all, [, sum]) => all + sum, 0),
): VolumeStatus['writers'] {
  return sums.slice(0, WRITERS_MAX).map(([user, sum]) => ({ user, percent: Math.round((100 * sum) / total) }));
}

/** Each write stands for `weight` writes of the range. */
function sampleOf(store: Store, from: number, to: number): { writes: BytesByUser; weight: number } {
  const count = Math.max(0, to - from);
  const read = Math.min(count, LEAVES_READ_MAX);
  const writes = Array.from({ length: read }, (_, i) =>
    writesAt(store, from + (read === count ? i : Math.floor(((i * GOLDEN_RATIO) % 1) * count))),
  );
  return { writes: writes.flat(), weight: count / read };
}

/** A record counts with its unpacked size, which stands in for its index entries too. */
function writesAt(store: Store, index: number): BytesByUser {
  const record = recordAt(store, index);
  if (record === undefined) return [];
  const [payload, bytes] = [payloadOf(record), record.tx.payload.length];
  if (payload.kind === 'mutation')
    return [[payload.attestation.attributes.user, bytes + store.storedBodyBytes(payload.attestation.bodyHash)]];
  if (payload.kind !== 'spooled-record') return [];
  const { entries } = payload;
  return entries.flatMap((entry) =>
    'attributes' in entry ? [[entry.attributes.user, bytes / entries.length] as const] : [],
  );
}
