import type { ChainReader } from '../../../../src/client/reader.ts';
import { canonicalText } from '../../../../src/codec/index.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { loadProposals, proposalIds } from '../proposals/proposal.ts';

export async function liveProposals(reader: ChainReader): Promise<readonly Proposal[]> {
  const { live } = await proposalIds(reader);
  return (await loadProposals(reader, live, false)).map(({ proposal }) => proposal);
}

export async function liveProposalWith(
  reader: ChainReader,
  config: readonly ConfigChange[],
): Promise<Proposal | undefined> {
  return (await liveProposals(reader)).find((proposal) => canonicalText(proposal.config) === canonicalText(config));
}
