import type { Hash } from '../../types/brand.ts';
import type { Adoption } from './types.ts';

export const adoptionKey = (policy: string): string => `adoption/${policy}`;
export const baselineKey = (cluster: string, { policy, proposal }: Omit<Adoption, 'leaf'>): string =>
  `baseline/${cluster}/${policy}/${proposal}`;
/** The organisations that have attested one content, until they are enough. */
export const attestedKey = (content: Hash): string => `attested/${content}`;
