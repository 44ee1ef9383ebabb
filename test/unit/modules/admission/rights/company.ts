import { expect } from 'vitest';
import type { OrgId } from '../../../../../src/types/brand.ts';
import { alone, ORGS, persisted, type TestChain } from '../../../state-machine/test-chain.ts';
import { emergencyGenesis } from '../../emergency/acts.ts';
import { findingBy, found } from '../../findings/findings.ts';
import { running, type Shop } from '../grants/shop.ts';
import type { Content, GovernedObject, How } from '../results/governed-object.ts';
import { approve, SPEC } from '../results/results.ts';

/** A controller that no policy and no proposal names. */
export const ARGO = { user: 'system:serviceaccount:argocd:controller', hasToken: true };
/** The ServiceAccount of an editor. */
export const MALLORY = { user: 'system:serviceaccount:prod-web:default', hasToken: true };
export const V3 = { image: 'v3' };
export const HOTFIX = { image: 'hotfix' };

/** `web` runs V1, and every member may open break-glass. */
export const company = (spec: object = SPEC): Shop =>
  running({ chain: alone(emergencyGenesis({ policies: [{ name: 'production', spec }] as never })).ready() });

/** Closes the break-glass of alpha; returns the proposal that ratifies it. */
export function closeBreakGlass(chain: TestChain): number {
  const closing = { kind: 'breakglass', org: 'alpha' as OrgId, member: 'ann', open: null } as const;
  expect(chain.verdict({ ...closing, nonce: `close-${chain.blocks.length}` })).toBe('DONE OK');
  return chain.app.liveProposals().at(-1)!.id;
}

export function ratifyBreakGlass(chain: TestChain, proposal: number): void {
  for (const org of ORGS.slice(1)) if (chain.state(proposal) === 'OPEN') chain.vote(org, proposal);
  expect(chain.state(proposal)).toBe('EXECUTED');
}

/** Two observers report the Deployment as it is now, as finding/1. */
export function reportBypass(web: GovernedObject): void {
  const { attributes, commitment } = web.change(web.live, web.live);
  const { group, resource, uid, resourceVersion } = attributes;
  const content = { forms: [commitment.base!], replicas: web.live?.replicas ?? null };
  const objects = [found(web.name, { group, resource, uid, resourceVersion, content })];
  for (const org of ['beta', 'gamma'])
    web.chain.run(findingBy(org, { finding: 'unattributed', subject: 'objects', objects, objectCount: 1 }));
}

/** Approved, applied and observed. */
export function voteScale(web: GovernedObject, replicas: number): void {
  const { chain } = web;
  approve(chain, web.scaling(replicas));
  const { leaf, result } = chain.review(web.scaling(replicas));
  expect(result.decision).toBe('ADMITTED');
  for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf, web.uid)]);
  web.put({ ...web.live!, replicas });
}

/** Stored, and not yet reported by observers; returns its leaf. */
export function writeUnreported({ web, chain }: Shop, content: Content, { user, hasToken }: How): number {
  const { leaf, result } = chain.review(web.change(web.live, content, user, hasToken));
  expect(result.decision).toBe('ADMITTED');
  web.put(content);
  return leaf;
}
