import type { Member } from '../../types/chain.ts';

/** The member after a vote that is not about the key, which stays as the member has replaced or frozen it since. */
export function withKeptKey({ key, frozen }: Member, voted: Member): Member {
  return { ...voted, key, ...(frozen && { frozen }) };
}
