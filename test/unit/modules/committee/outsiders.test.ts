import { describe, expect, test } from 'vitest';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { TestChain } from '../../state-machine/test-chain.ts';
import { closeAccess, GRANT } from '../access/grants.ts';
import { ALPHA, decideBy, newestProposal } from './company.ts';
import { withRoles } from './member-keys.ts';
import { ballots, changeIn, FOUNDERS, twoTeams } from './two-teams.ts';

describe.each([
  ['claim', (chain: TestChain, id: number, member: string) => chain.claim('alpha', id, { member })],
  ['withdraw', (chain: TestChain, id: number, member: string) => chain.withdraw('alpha', id, member)],
])("who may %s what a refusal opened in a team's namespace", (_act, act) => {
  test.each([
    ['a member of the team', 'flux', 'ian', 'DONE OK'],
    ['a member of the committee', 'flux', 'ann', 'DONE OK'],
    ['the outsider who sent the request', 'sam', 'sam', 'DONE OK'],
    ['no member of another team', 'flux', 'sam', 'NOT_POSSIBLE'],
  ])('%s', (_who, sender, member, verdict) => {
    const chain = twoTeams();
    const id = chain.review(changeIn('pay', sender)).result.proposal ?? 0;
    expect(act(chain, id, member)).toContain(verdict);
  });
});

describe("an access to a team's namespace", () => {
  function askedBy(chain: TestChain, member: string): number {
    const grant = { ...GRANT, member, user: `${member}@alpha`, namespaces: ['pay'] };
    expect(chain.verdict({ ...configProposal([grant], 'n', 'INC-7'), org: ALPHA, member })).toBe('DONE OK');
    return newestProposal(chain);
  }

  test('needs a member of the team, whatever another team and the committee say', () => {
    const chain = twoTeams();
    const id = askedBy(chain, 'sam');
    ballots(chain, id, ['sam', 'sue', ...FOUNDERS]);
    expect(chain.state(id)).toBe('OPEN');
    ballots(chain, id, ['ian']);
    expect(chain.state(id)).toBe('EXECUTED');
  });

  test.each([
    ['its holder', 'sam', 'member', 'DONE OK'],
    ['a member of the team', 'kim', 'member', 'DONE OK'],
    ['a member of the committee', 'cat', 'member', 'DONE OK'],
    ['an operator', 'sue', 'operator', 'DONE OK'],
    ['no member of another team', 'sue', 'member', 'GOVERNANCE_ACCESS_REFUSED'],
  ] as const)('can be closed by %s', (_who, member, role, verdict) => {
    const chain = twoTeams();
    decideBy(chain, FOUNDERS, withRoles(chain, 'alpha', member, [...new Set(['member', role] as const)]));
    const id = askedBy(chain, 'sam');
    ballots(chain, id, ['ian', 'joy']);
    expect(closeAccess(chain, id, 'alpha', member)).toContain(verdict);
  });
});
