import type { StateKey } from '../../types/brand.ts';
import type { Access } from './types.ts';

/** The proposals that have an entry under `accessKey`. */
export const ACCESSES_KEY = 'list/accesses' as StateKey<readonly string[]>;

export const accessKey = (proposal: number | string) => `access/${proposal}` as StateKey<Access>;
