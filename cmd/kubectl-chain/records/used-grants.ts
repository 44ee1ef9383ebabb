import type { VerifiedRecord } from '../../../src/client/answer.ts';
import { proposalsOf } from '../../../src/client/approvals/ratification.ts';
import type { ChainReader } from '../../../src/client/reader.ts';
import { basisOf, usedGrant } from '../../../src/governance/basis.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import type { UsedGrant } from '../../../src/types/grant.ts';

const PROPOSALS_PER_REQUEST = 100;

/** The grant that admitted each record. For first uses, this reads their proposals. */
export async function usedGrants(
  reader: ChainReader,
  records: readonly VerifiedRecord[],
): Promise<readonly (UsedGrant | undefined)[]> {
  const bases = records.map(basisOf);
  const ids = [...new Set(bases.flatMap((basis) => (basis.kind === 'approval' ? [basis.proposal] : [])))];
  const proposals = new Map<number, Proposal>();
  for (let at = 0; at < ids.length; at += PROPOSALS_PER_REQUEST)
    for (const one of await proposalsOf(reader, ids.slice(at, at + PROPOSALS_PER_REQUEST))) proposals.set(one.id, one);
  return bases.map((basis) => usedGrant(basis, basis.kind === 'approval' ? proposals.get(basis.proposal) : undefined));
}
