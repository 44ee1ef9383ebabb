import { ChainError } from '../../errors/chain-error.ts';
import { nameKey, type StateSpace } from './key.ts';
import type { Table, Write } from './table.ts';

/**
 * Heights that a database lacks: those above `through` and below `from`. It has both of these blocks (`through` is 0 if it has none before the gap).
 * Block `from` still lacks its audit indexes, so it must be executed too.
 */
export interface HistoryGap {
  readonly through: number;
  readonly from: number;
  /** First leaf of block `from`. */
  readonly fromLeaf: number;
}

/**
 * A database has room for three states, so that no state is ever half replaced. `live` is the state after the last block. A snapshot is written to an
 * unused place, chunk by chunk, and becomes the live state in the transaction that also records this. If that skipped heights, `history` is the state
 * after the last height before the gap. The missing heights are executed on it.
 */
export interface Spaces {
  readonly live: StateSpace;
  readonly history: { readonly space: StateSpace; readonly gap: HistoryGap } | null;
}

const all: readonly StateSpace[] = [0, 1, 2];
const key = nameKey('meta', 'spaces');
const whole: Spaces = { live: 0, history: null };

/** Throws STORE_DAMAGED. */
export function spacesOf(table: Table): Spaces {
  const bytes = table.get(key);
  if (bytes === undefined) return whole;
  try {
    const read = JSON.parse(Buffer.from(bytes).toString('utf8')) as Spaces;
    const { live, history } = read;
    const isSpace = (space: unknown): boolean => all.includes(space as StateSpace);
    const isGap = ({ through, from, fromLeaf }: HistoryGap): boolean =>
      [through, from, fromLeaf].every((value) => Number.isSafeInteger(value) && value >= 0) && from > through;
    if (isSpace(live) && (history === null || (isSpace(history.space) && isGap(history.gap)))) return read;
  } catch {
    // Reported below.
  }
  throw new ChainError('STORE_DAMAGED', { where: 'meta spaces', detail: 'the location of the state is missing' });
}

export function spacesWrite(spaces: Spaces): Write {
  return [key, Buffer.from(JSON.stringify(spaces), 'utf8')];
}

/** In readable form: `from` itself is named only if nothing but its indexes is missing. */
export function lackedHeights({ through, from }: HistoryGap): { readonly from: number; readonly to: number } {
  return { from: through + 1, to: Math.max(through + 1, from - 1) };
}

/** A place that holds neither the live state nor the history state. */
export function freeSpace({ live, history }: Spaces): StateSpace {
  return all.find((space) => space !== live && space !== history?.space) as StateSpace;
}
