import type { StateKey, Hash, LeafIndex } from '../../types/brand.ts';
import type { StoreRecord, StoreAnchor } from './types.ts';

/** Absent on a chain without the store. */
export const STORE_KEY = 'store' as StateKey<StoreRecord>;
export const STORE_ANCHOR_KEY = 'store/anchor' as StateKey<StoreAnchor>;
/** The last batches that the node of an organisation refused. */
export const refusedBatchesKey = (org: string) => `store/refused/${org}` as StateKey<readonly RefusedBatch[]>;

export interface RefusedBatch {
  readonly batch: Hash;
  readonly leaf: LeafIndex;
}
