/** Absent on a chain without the store. */
export const STORE_KEY = 'store';
export const STORE_ANCHOR_KEY = 'store/anchor';
/** The last batches that the node of an organisation refused. */
export const refusedBatchesKey = (org: string): string => `store/refused/${org}`;
