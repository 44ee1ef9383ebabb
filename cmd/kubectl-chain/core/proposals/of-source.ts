import type { ChainReader } from '../../../../src/client/reader.ts';
import { isSamePerson, isUnclaimedAutomatic } from '../../../../src/governance/author.ts';
import { isUnusedApproval } from '../../../../src/governance/transitions.ts';
import { proposalKey } from '../../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Identity } from '../chain/identity.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';
import { proposalIds } from '../../../../src/review/proposal/proposal.ts';

/** Ended proposals only explain why there is no approval, so it does no harm to miss an older one. */
const RECENT_MAX = 100;

export const isOwn = ({ origin, requester }: Proposal, { org, member }: Identity): boolean =>
  origin === 'propose' && isSamePerson(requester, { org, member: member.name });

export const isWithdrawable = (proposal: Proposal): boolean => proposal.state === 'OPEN' || isUnusedApproval(proposal);

/** A refusal opened it, for this member's user or for one who is nobody in person, and nobody has voted on it or claimed it. */
export function isWithdrawableRefusal(proposal: Proposal, { org, member }: Identity): boolean {
  const { kind, state, votes, requester } = proposal;
  if (kind !== 'change' || state !== 'OPEN' || !isUnclaimedAutomatic(proposal) || votes.length > 0) return false;
  return requester.member === null || isSamePerson(requester, { org, member: member.name });
}

/** The live and the recent proposals of this member for a URL, newest first. Anybody can name any source, so those of others never count. */
export async function proposalsOfSource(
  reader: ChainReader,
  identity: Identity,
  url: string,
): Promise<readonly Proposal[]> {
  const { last, live } = await proposalIds(reader);
  if (last === 0) return [];
  const recent = Array.from({ length: Math.min(last, RECENT_MAX) }, (_, i) => last - i);
  const keys = [...new Set([...recent, ...live.toReversed()])].map(proposalKey);
  const { values } = await reader.state(keys);
  const found = keys.flatMap((key) => documentOf(values, key) ?? []);
  return found.filter((one) => one.source?.url === url && isOwn(one, identity));
}
