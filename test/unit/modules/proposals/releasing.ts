import {
  digestsOf,
  encodeDetails,
  hashOfDetails,
  policiesOf,
  titleOf,
} from '../../../../src/modules/proposals/details.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ProposalPayload, ProposedChange, ReleasePart } from '../../../../src/modules/proposals/types.ts';
import { sha256, type TestChain } from '../../state-machine/test-chain.ts';

let nonce = 0;

/** Proposes changes of several clusters as one release; returns the verdict. */
export function proposeRelease(
  chain: TestChain,
  changes: readonly ProposedChange[],
  more: Partial<ProposalPayload['release']> = {},
): string {
  const parts = changes.map((change): ReleasePart => {
    const details = chain.details([change]);
    return {
      cluster: details.cluster,
      details: hashOfDetails(encodeDetails(details), sha256),
      title: titleOf(details),
      digests: digestsOf(details, sha256),
      policies: policiesOf(details, chain.policies(), sha256),
    };
  });
  const [first, ...also] = parts;
  nonce += 1;
  return chain.verdict({
    kind: 'proposal',
    org: 'alpha' as OrgId,
    member: 'ann',
    nonce: `release-${nonce}`,
    reason: 'release',
    ...(first as ReleasePart),
    config: [],
    release: { also, replaces: [], ...more },
  });
}
