import type { ChainReader } from '../../client/reader.ts';
import { canonicalText } from '../../codec/index.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { loadProposals, proposalIds } from '../proposal/proposal.ts';

export async function liveProposals(reader: ChainReader): Promise<readonly Proposal[]> {
  const { live } = await proposalIds(reader);
  return (await loadProposals(reader, live, false)).map(({ proposal }) => proposal);
}

export const proposalWith = (proposals: readonly Proposal[], config: readonly ConfigChange[]): Proposal | undefined =>
  proposals.find((proposal) => canonicalText(proposal.config) === canonicalText(config));

export async function liveProposalWith(
  reader: ChainReader,
  config: readonly ConfigChange[],
): Promise<Proposal | undefined> {
  return proposalWith(await liveProposals(reader), config);
}
