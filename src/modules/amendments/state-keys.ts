import type { StateKey, Hash } from '../../types/brand.ts';
import type { Amendment } from './types.ts';

/** Records that have an amendment, ascending. */
export const AMENDED_KEY = 'list/amended' as StateKey<readonly number[]>;
/** Hashes of the last erased bodies, so that a node that was offline deletes them when it starts. */
export const ERASED_KEY = 'tombstones/latest' as StateKey<readonly Hash[]>;

export const amendmentKey = (record: number) => `amendment/${record}` as StateKey<Amendment>;
