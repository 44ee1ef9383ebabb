import type { StateKey } from '../../types/brand.ts';
import type { Epoch } from './types.ts';

export const EPOCH_KEY = 'epoch' as StateKey<Epoch>;

/** When a validator last asked for a new epoch. */
export const renewedKey = (validator: string) => `renewed/${validator}` as StateKey<{ readonly atMs: number }>;
