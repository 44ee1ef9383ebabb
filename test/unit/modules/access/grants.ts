import { ACCESS_VERBS } from '../../../../src/modules/access/formats.ts';
import type { AccessGrant } from '../../../../src/modules/access/types.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';
import { leading } from '../admission/results/results.ts';

export const GRANT: AccessGrant = {
  type: 'access-grant',
  org: 'alpha' as OrgId,
  member: 'ann',
  cluster: CLUSTER,
  user: 'ann@alpha',
  namespaces: ['prod-web'],
  verbs: ACCESS_VERBS,
  replicas: { min: 1, max: 10 },
  forMs: 3_600_000,
};

export const RESTARTED_AT = '/spec/template/metadata/annotations/kubectl.kubernetes.io~1restartedAt';

/** Signed by ann of alpha. */
export function requestAccess(chain: TestChain, grant = GRANT, reason = 'INC-7'): string {
  return chain.verdict({
    ...configProposal([grant], `access-${chain.blocks.length}`, reason),
    org: GRANT.org,
    member: 'ann',
  });
}

/** Approved by beta and gamma. Returns the proposal. */
export function grantAccess(chain: TestChain, grant = GRANT): number {
  requestAccess(chain, grant);
  const id = chain.app.liveProposals().at(-1)?.id ?? 0;
  for (const org of ['beta', 'gamma']) chain.vote(org, id);
  return id;
}

export const closeAccess = (chain: TestChain, proposal: number, org = 'alpha', member = 'ann'): string =>
  chain.verdict({ kind: 'access-close', org: org as OrgId, member, nonce: `close-${chain.blocks.length}`, proposal });

export const restart = (more: Partial<ChangeAttributes> = {}) =>
  leading(
    { to: 'v1', by: `restart ${JSON.stringify(more)}`, restart: true },
    { user: GRANT.user, paths: [RESTARTED_AT], ...more },
  );
