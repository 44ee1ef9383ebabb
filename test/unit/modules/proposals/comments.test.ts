import { expect, test } from 'vitest';
import { validateGenesis } from '../../../../src/ledger/genesis-rules.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { withRoles } from '../committee/member-keys.ts';
import { alone, changeOf, genesisOf, signerOf, type TestChain } from '../../state-machine/test-chain.ts';

const ROLE = 'REFUSED GOVERNANCE_ROLE';
const CAP = 'REFUSED GOVERNANCE_COMMENTS_CAP';
let nonce = 0;

const commentOf = (org: string, member: string, text = 'why?') =>
  ({ kind: 'comment', org: org as OrgId, member, nonce: `n${(nonce += 1)}`, proposal: 1, text }) as const;
const say = (chain: TestChain, org: string, member = 'ann'): string => chain.verdict(commentOf(org, member));

function proposed(chain = alone()): TestChain {
  chain.ready().propose('alpha', [changeOf('v2')]);
  return chain.held(1);
}

test('P9 comments need version 7', () => {
  const chain = proposed(alone({ appVersion: 5 }));
  expect(chain.app.checkTx(chain.sign(commentOf('beta', 'ann')), chain.nowMs)).toMatchObject({ code: 'LEDGER_RULES' });
});

test('a comment changes nothing else of its proposal, and its author can answer a rejection', () => {
  const chain = proposed();
  const before = chain.proposal(1);
  expect([say(chain, 'beta'), say(chain, 'beta', 'eve')]).toEqual(['DONE OK', ROLE]);
  expect(chain.proposal(1)).toEqual({ ...before, comments: [expect.objectContaining({ id: 1, org: 'beta' })] });
  for (const org of ['beta', 'gamma']) chain.vote(org, 1, { choice: 'reject' });
  expect([chain.proposal(1).state, say(chain, 'alpha')]).toEqual(['REJECTED', 'DONE OK']);
});

test('the member of a refused Kubernetes user may comment without a role', () => {
  const genesis = genesisOf();
  const bindings = [{ ...genesis.bindings[0]!, user: 'eve@alpha', org: 'alpha' as OrgId, member: 'eve' }];
  const chain = alone({ ...genesis, bindings }).ready();
  chain.review(changeOf('v2', { user: 'eve@alpha' }));
  expect([say(chain, 'alpha', 'eve'), say(chain, 'beta', 'eve')]).toEqual(['DONE OK', ROLE]);
});

test('each member and each organisation has its own limit, and the comments leave the state with their proposal', () => {
  const genesis = genesisOf();
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => ({ ...one, roles: ['member' as const] })),
  }));
  const chain = proposed(alone({ ...genesis, orgs }));
  const write = (member: string, count: number): unknown =>
    chain.block(...Array.from({ length: count }, () => chain.sign(commentOf('beta', member, '🙂'.repeat(1_000)))));
  write('ann', 20);
  expect(say(chain, 'beta')).toBe(CAP);
  write('bob', 20);
  write('eve', 10);
  expect([say(chain, 'beta', 'eve'), say(chain, 'gamma')]).toEqual([CAP, 'DONE OK']);
  expect(chain.app.stateGet('comment/50')?.length).toBeLessThan(900);
  chain.withdraw('alpha', 1);
  chain.advance(chain.app.params().proposalRetentionMs + 1).block();
  expect([chain.app.proposal(1), chain.app.stateGet('comment/1'), chain.app.stateGet('comment/51')]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});

/** eve of each organisation is its pipeline. */
function withPipelines(require: object, options: Parameters<typeof genesisOf>[0] = {}): TestChain {
  const spec = { clusters: ['*'], match: [{}], require: { approvals: 1, ...require } };
  const genesis = genesisOf({ policies: [{ name: 'production', spec }], ...options });
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => (one.name === 'eve' ? { ...one, roles: ['proposer' as const] } : one)),
  }));
  return alone({ ...genesis, orgs }).ready();
}
const ci = { member: 'eve' };

test('P1 a proposer proposes, comments and withdraws, and cannot vote', () => {
  const chain = withPipelines({ excludeAuthor: 'none' });
  expect(chain.propose('alpha', [changeOf('v2')], ci)).toBe('DONE OK');
  expect([chain.held(1).vote('alpha', 1, ci), chain.vote('beta', 1, ci)]).toEqual([ROLE, ROLE]);
  expect([say(chain, 'alpha', 'eve'), chain.withdraw('alpha', 1, 'eve')]).toEqual(['DONE OK', 'DONE OK']);
});

test.each(['proposal', 'claim'])('P1 the %s of a proposer is not the consent of its organisation', (how) => {
  const chain = withPipelines({ requiredOrgs: ['alpha'] });
  if (how === 'proposal') chain.propose('alpha', [changeOf('v2')], ci);
  else chain.claim('alpha', chain.review(changeOf('v2', { user: 'robot' })).result.proposal ?? 0, ci);
  chain.held(1).vote('beta', 1);
  expect(chain.proposal(1).state).toBe('OPEN');
  chain.vote('alpha', 1);
  expect(chain.proposal(1).state).toBe('APPROVED');
});

test('P1 a proposer is none of the signatures that a sole organisation needs', () => {
  const chain = withPipelines({ excludeAuthor: 'person' }, { orgs: ['alpha'], votesRequired: 2 });
  chain.propose('alpha', [changeOf('v2')], ci);
  chain.vote('alpha', 1);
  expect(chain.proposal(1).state).toBe('OPEN');
  chain.vote('alpha', 1, { member: 'bob' });
  expect(chain.proposal(1).state).toBe('APPROVED');
});

test('the signature of a proposer is void once a vote has taken its role', () => {
  const chain = withPipelines({});
  chain.propose('alpha', [changeOf('v2')], ci);
  chain.configure('beta', [withRoles(chain, 'alpha', 'eve', [])]);
  for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, 2);
  expect(chain.proposal(1).claims).toMatchObject([{ member: 'eve', frozen: true }]);
});

test('P9 the role proposer needs version 7, in a genesis and in a vote', () => {
  const { genesis } = withPipelines({});
  expect(() => validateGenesis({ ...genesis, appVersion: 5 }, () => true)).toThrow(
    'the role proposer needs appVersion 7',
  );
  const chain = alone({ appVersion: 5 });
  const member = { name: 'ci', key: signerOf('ci').publicKey, roles: ['proposer' as const] };
  chain.configure('alpha', [{ type: 'member-put', org: 'alpha' as OrgId, member, replaces: null }]);
  expect(chain.app.proposal(1)).toBeUndefined();
});
