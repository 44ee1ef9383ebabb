import { expect } from 'vitest';
import type { TestChain } from '../../../state-machine/test-chain.ts';
import { decideBy, newestProposal } from '../company.ts';
import { changeIn, FOUNDERS, twoTeams } from '../two-teams.ts';
import { Page, policyWithCap } from './page.ts';

export const DONE = 'DONE OK';

/** Team pay allows this many passkeys, and team shop none. These people have one. */
export function withPage(cap = 1, enrolled = ['ian', 'joy']): { chain: TestChain; page: Page } {
  const chain = twoTeams();
  const page = new Page(chain);
  expect(decideBy(chain, FOUNDERS, page.registration(), policyWithCap(chain, 'pay', cap))).toBe('EXECUTED');
  for (const name of enrolled) expect(page.enrol(name)).toBe(DONE);
  return { chain, page };
}

/** By the pipeline, so it needs two members of the team. */
export function proposed(chain: TestChain, namespace = 'pay', content = 'v2'): number {
  expect(chain.propose('alpha', [changeIn(namespace, 'ci', content)], { member: 'ci' })).toBe(DONE);
  return newestProposal(chain);
}
