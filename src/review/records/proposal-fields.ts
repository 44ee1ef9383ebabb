import type { VerifiedRecord } from '../../client/answer.ts';
import { basisOf, usedGrant } from '../../governance/basis.ts';
import type { ProposalSource } from '../../modules/proposals/types.ts';
import type { UsedGrant } from '../../types/grant.ts';
import type { ProposalCache } from './proposal-cache.ts';

export interface ProposalFields {
  /** Only if a grant admitted the change. After a rollback it names the release, and `proposal` the restored approval. */
  readonly grant?: UsedGrant;
  /** Of a proposal, and of the changes that it admitted. Only its proposer says so. */
  readonly source?: ProposalSource;
}

/** What only its proposal tells about each record. */
export async function proposalFields(
  proposals: ProposalCache,
  records: readonly VerifiedRecord[],
): Promise<readonly ProposalFields[]> {
  const bases = records.map(basisOf);
  await proposals.load(bases.flatMap((basis) => ('proposal' in basis ? [basis.proposal] : [])));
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
