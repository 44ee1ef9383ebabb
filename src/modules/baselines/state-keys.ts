import type { Hash, StateKey, OrgId } from '../../types/brand.ts';
import type { Adoption, BaselineProgress } from './types.ts';
import type { Expiring } from '../../execution/documents.ts';

export const adoptionKey = (policy: string) => `adoption/${policy}` as StateKey<Adoption>;
export const baselineKey = (cluster: string, { policy, proposal }: Omit<Adoption, 'leaf'>) =>
  `baseline/${cluster}/${policy}/${proposal}` as StateKey<BaselineProgress>;
/** The organisations that have attested one content, until they are enough. */
export const attestedKey = (content: Hash) => `attested/${content}` as StateKey<Attested>;

export interface Attested extends Expiring {
  readonly orgs: readonly OrgId[];
}
