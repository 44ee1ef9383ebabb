import type { NodeDatabase } from '../db/index.ts';
import type { VolumeStatus } from '../ports/api-backend.ts';
import { payloadOf, recordAt } from '../views/stored-leaf.ts';

/** Reading these blocks the event loop for some milliseconds, and finds a share within about five points. */
const LEAVES_READ_MAX = 400;
const WRITERS_MAX = 3;
/** Its multiples spread evenly, and fall into step with no pattern of the log, such as one record in each block. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

/** The users with the most writes among the leaves `[from, to)`. */
export function topWriters(store: Pick<NodeDatabase, 'readLeaf'>, from: number, to: number): VolumeStatus['writers'] {
  const count = to - from;
  const users = Array.from({ length: Math.min(count, LEAVES_READ_MAX) }, (_, i) =>
    usersAt(store, from + (count <= LEAVES_READ_MAX ? i : Math.floor(((i * GOLDEN_RATIO) % 1) * count))),
  ).flat();
  return [...Map.groupBy(users, (user) => user)]
    .map(([user, { length }]) => ({ user, percent: Math.round((100 * length) / users.length) }))
    .toSorted((a, b) => b.percent - a.percent)
    .slice(0, WRITERS_MAX);
}

function usersAt(store: Pick<NodeDatabase, 'readLeaf'>, index: number): readonly string[] {
  const record = recordAt(store, index);
  const payload = record && payloadOf(record);
  if (payload?.kind === 'mutation') return [payload.attestation.attributes.user];
  if (payload?.kind !== 'spooled-record') return [];
  return payload.entries.flatMap((entry) => ('attributes' in entry ? [entry.attributes.user] : []));
}
