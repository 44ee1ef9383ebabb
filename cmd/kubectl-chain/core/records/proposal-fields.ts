import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { proposalsOf } from '../../../../src/client/approvals/ratification.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { basisOf, usedGrant } from '../../../../src/governance/basis.ts';
import type { Proposal, ProposalSource } from '../../../../src/modules/proposals/types.ts';
import type { UsedGrant } from '../../../../src/types/grant.ts';

const PROPOSALS_PER_REQUEST = 100;

export interface ProposalFields {
  /** Only if a grant admitted the change. After a rollback it names the release, and `proposal` the restored approval. */
  readonly grant?: UsedGrant;
  /** Of a proposal, and of the changes that it admitted. Only its proposer says so. */
  readonly source?: ProposalSource;
}

/** What only its proposal tells about each record. */
export async function proposalFields(
  reader: ChainReader,
  records: readonly VerifiedRecord[],
): Promise<readonly ProposalFields[]> {
  const bases = records.map(basisOf);
  const ids = [...new Set(bases.flatMap((basis) => ('proposal' in basis ? [basis.proposal] : [])))];
  const proposals = new Map<number, Proposal>();
  for (let at = 0; at < ids.length; at += PROPOSALS_PER_REQUEST)
    for (const one of await proposalsOf(reader, ids.slice(at, at + PROPOSALS_PER_REQUEST))) proposals.set(one.id, one);
  return records.map((record) => {
    const [basis, { payload }] = [basisOf(record), record.transaction];
    const proposal = 'proposal' in basis ? proposals.get(basis.proposal) : undefined;
    const [grant, source] = [
      usedGrant(basis, proposal),
      payload.kind === 'proposal' ? payload.source : proposal?.source,
    ];
    return { ...(grant && { grant }), ...(source && { source }) };
  });
}
