import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { Hash, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { OPEN_PER_REQUESTER_MAX } from '../../../../src/modules/committee/proposal-room.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { alone, changeOf, hashOf, ORGS, sha256, signerOf, type TestChain } from '../../state-machine/test-chain.ts';

const byCi = changeOf('image v2');
const byAnn = changeOf('image v2', { user: 'ann@alpha' });
const MANY = OPEN_PER_REQUESTER_MAX;
const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;

/** Proposal 1: requested by ann of alpha; the nodes have the bodies, so that voting has started. */
function voting(options: ConstructorParameters<typeof TestChain>[0] = {}): TestChain {
  const chain = alone(options).ready();
  chain.review(byAnn);
  return chain.held(1);
}

const policies = (require: object, more: object = {}) => [
  {
    name: 'production',
    spec: { clusters: ['*'], match: [{ namespaces: ['prod-*'] }], require: { approvals: 2, ...require }, ...more },
  },
];

describe('a ballot', () => {
  test('is counted and shown with its voter', () => {
    const chain = voting();
    expect(chain.vote('beta', 1, { reason: 'fine' })).toBe('DONE OK');
    expect(chain.proposal(1).votes).toMatchObject([
      { org: 'beta', member: 'ann', choice: 'approve', reason: 'fine', sequence: 1 },
    ]);
  });

  test('is awaited from the start of the oldest vote that still needs it', () => {
    const chain = voting();
    chain.advance(MINUTE_MS).review(changeOf('image v3'));
    chain.held(2).vote('beta', 1);
    const begin = (id: number): number => chain.proposal(id).deadlineVotingMs! - chain.proposal(id).votingMs;
    const since = { alpha: begin(2), beta: begin(2), gamma: begin(1), delta: begin(1) };
    expect(Object.fromEntries(chain.app.askedSince())).toEqual(since);
  });

  test('of the author is refused', () => {
    expect(voting().vote('alpha', 1)).toBe('REFUSED GOVERNANCE_BALLOT_EXCLUDED');
  });

  test('of another member of the author is accepted under excludeAuthor: person', () => {
    const chain = voting({ policies: policies({ excludeAuthor: 'person' }) });
    expect(chain.vote('alpha', 1)).toBe('REFUSED GOVERNANCE_BALLOT_EXCLUDED');
    expect(chain.vote('alpha', 1, { member: 'bob' })).toBe('DONE OK');
  });

  test('of the only colleague of the author may be the last missing one: it also counts if he claims during the vote', () => {
    const chain = alone({ policies: policies({ excludeAuthor: 'person', approvals: 4 }) }).ready();
    const org = 'alpha' as OrgId;
    const bob = chain.genesis.orgs[0]!.members[1]!;
    const configure = (change: ConfigChange): void => {
      expect(chain.configure('beta', [change])).toBe('DONE OK');
      const { id } = chain.app.liveProposals().at(-1)!;
      for (const other of ['beta', 'gamma', 'delta']) chain.vote(other, id);
      expect(chain.proposal(id).state).toBe('EXECUTED');
    };
    chain.review(byAnn);
    chain.held(1);
    configure({ type: 'member-delete', org, name: 'bob', replaces: versionHash(sha256, bob) });
    for (const other of ['beta', 'gamma', 'delta']) chain.vote(other, 1);
    expect(chain.proposal(1).state).toBe('OPEN');
    configure({ type: 'member-put', org, member: bob, replaces: null });
    expect(chain.vote('alpha', 1, { member: 'bob' })).toBe('DONE OK');
    expect(chain.proposal(1).state).toBe('APPROVED');
  });

  test('for other terms is refused', () => {
    expect(voting().vote('beta', 1, { termsHash: hashOf('other') })).toBe('REFUSED GOVERNANCE_BALLOT_TERMS');
  });

  test('of a member without the role is refused', () => {
    expect(voting().vote('beta', 1, { member: 'eve' })).toBe('REFUSED GOVERNANCE_ROLE');
  });

  test('of an unregistered member is refused', () => {
    expect(voting().vote('beta', 1, { member: 'mallory' })).toBe('LEDGER_SIGNER_UNKNOWN');
  });

  test('with the key of another member is refused', () => {
    const chain = voting();
    const forged = chain.sign(chain.ballot('beta', 1), signerOf('ann of gamma'));
    expect(chain.app.checkTx(forged, chain.nowMs)).toMatchObject({ ok: false, code: 'LEDGER_TX_KEY' });
    expect(chain.block(forged).txs).toEqual([]);
  });

  test('for a missing proposal is refused', () => {
    expect(voting().vote('beta', 7)).toBe('REFUSED GOVERNANCE_PROPOSAL_UNKNOWN');
  });

  test('twice with the same sequence is refused, and a lower one too', () => {
    const chain = voting();
    chain.vote('beta', 1, { sequence: 5 });
    // Its natural key has expired, but the proposal itself still knows the vote.
    chain.advance(2 * MINUTE_MS);
    expect(chain.vote('beta', 1, { sequence: 4, choice: 'reject' })).toBe('REFUSED GOVERNANCE_BALLOT_SUPERSEDED');
    expect(chain.vote('beta', 1, { sequence: 5, choice: 'reject' })).toBe('REFUSED GOVERNANCE_BALLOT_REPEATED');
    expect(chain.vote('beta', 1, { sequence: 6, choice: 'reject' })).toBe('DONE OK');
    expect(chain.proposal(1).votes).toMatchObject([{ choice: 'reject', sequence: 6 }]);
  });

  test('with other bytes under the same natural key is a conflict', () => {
    const chain = voting();
    chain.vote('beta', 1);
    expect(chain.vote('beta', 1, { choice: 'reject' })).toBe('LEDGER_CONFLICT');
  });

  test('is stored before enough organisations have the bodies, and decides nothing until then', () => {
    const chain = alone().ready();
    chain.review(byAnn);
    chain.vote('beta', 1);
    chain.vote('gamma', 1);
    expect(chain.state(1)).toBe('OPEN OPEN');
    expect(chain.hold('beta', 1)).toBe('DONE OK');
    expect(chain.state(1)).toBe('OPEN OPEN');
    chain.hold('gamma', 1);
    expect(chain.state(1)).toBe('APPROVED READY');
  });

  test('after the deadline is refused', () => {
    const chain = voting();
    chain.advance(DAY_MS);
    expect(chain.vote('beta', 1)).toBe('REFUSED GOVERNANCE_PROPOSAL_CLOSED');
    expect(chain.state(1)).toBe('REJECTED OPEN');
    expect(chain.proposal(1).endCode).toBe('GOVERNANCE_VOTING_OVER');
  });

  test('that is withdrawn before the approval is used revokes it', () => {
    const chain = voting();
    chain.vote('beta', 1);
    chain.vote('gamma', 1);
    expect(chain.vote('gamma', 1, { choice: 'abstain', sequence: 2 })).toBe('DONE OK');
    expect(chain.state(1)).toBe('APPROVED REVOKED');
    expect(chain.review(byAnn).result).toMatchObject({ decision: 'REFUSED', proposal: 2 });
  });

  test('adds no approval once the approval is in use', () => {
    const chain = voting();
    chain.vote('beta', 1);
    chain.vote('gamma', 1);
    chain.review(byAnn);
    expect(chain.vote('delta', 1)).toBe('REFUSED GOVERNANCE_BALLOT_IN_USE');
  });

  test('that is cast late does not move the deadline, nor does an organisation that gets the bodies late', () => {
    const chain = alone().ready();
    chain.review(byAnn);
    chain.held(1, ['beta', 'gamma']);
    const { deadlineVotingMs } = chain.proposal(1);
    chain.advance(60 * MINUTE_MS);
    chain.vote('beta', 1);
    expect(chain.hold('delta', 1)).toBe('DONE OK');
    expect(chain.proposal(1).deadlineVotingMs).toBe(deadlineVotingMs);
  });

  test('of two members counts if two votes per organisation are needed', () => {
    const chain = voting({ votesRequired: 2 });
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect(chain.state(1)).toBe('OPEN OPEN');
    for (const org of ['beta', 'gamma']) chain.vote(org, 1, { member: 'bob' });
    expect(chain.state(1)).toBe('APPROVED READY');
  });

  test('of a seventeenth member of an organisation replaces its oldest one', () => {
    const genesis = alone().genesis;
    const crowd = Array.from({ length: 17 }, (_, i) => ({
      name: `m${i}`,
      key: signerOf(`m${i} of beta`).publicKey,
      roles: ['member'] as const,
    }));
    const orgs = genesis.orgs.map((org) => (org.name === 'beta' ? { ...org, members: crowd } : org));
    const chain = alone({ ...genesis, orgs }).ready();
    chain.review(byAnn);
    chain.held(1);
    chain.vote('gamma', 1);
    chain.block(...crowd.map(({ name }) => chain.sign(chain.ballot('beta', 1, { member: name, choice: 'abstain' }))));
    const [first, ...others] = chain.proposal(1).votes;
    expect(first).toMatchObject({ org: 'gamma' });
    expect(others.map((vote) => vote.member)).toEqual(crowd.slice(1).map(({ name }) => name));
  });

  test('of an organisation that was no elector when the proposal was created is refused', () => {
    const genesis = alone({ votesRequired: 2 }).genesis;
    const orgs = genesis.orgs.map((org) => (org.name === 'delta' ? { ...org, members: org.members.slice(0, 1) } : org));
    const chain = alone({ ...genesis, orgs }).ready();
    chain.review(byAnn);
    chain.held(1);
    expect(chain.vote('delta', 1)).toBe('REFUSED GOVERNANCE_BALLOT_STRANGER');
  });
});

describe('the end of a vote', () => {
  test('is rejection as soon as approval is impossible', () => {
    const chain = voting();
    chain.vote('beta', 1, { choice: 'reject' });
    chain.vote('gamma', 1, { choice: 'reject' });
    expect(chain.proposal(1)).toMatchObject({ state: 'REJECTED', endCode: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' });
  });

  test('is rejection by a veto with a reason, if the policy lists it', () => {
    const chain = voting({ policies: policies({ veto: ['beta'] }) });
    chain.vote('beta', 1, { choice: 'reject', reason: 'freeze' });
    expect(chain.proposal(1)).toMatchObject({ state: 'REJECTED', endCode: 'GOVERNANCE_VETOED' });
  });

  test('is final', () => {
    const chain = voting();
    chain.vote('beta', 1, { choice: 'reject' });
    chain.vote('gamma', 1, { choice: 'reject' });
    const before = chain.proposal(1);
    for (const org of ORGS) chain.vote(org, 1, { sequence: 2 });
    chain.claim('delta', 1);
    chain.hold('delta', 1);
    chain.advance(DAY_MS).block();
    expect(chain.proposal(1)).toEqual(before);
  });

  test.each([
    ['at once under rules 7', 7, 0],
    ['once the rejection no longer stands', APP_VERSION_NEWEST, 7 * DAY_MS],
  ])('allows the next instance %s, which has its own ballots', (_when, appVersion, waitMs) => {
    const chain = voting({ appVersion });
    const ballot = chain.ballot('beta', 1);
    chain.vote('beta', 1, { choice: 'reject' });
    chain.vote('gamma', 1, { choice: 'reject' });
    chain.advance(waitMs).review(byAnn);
    chain.held(2);
    expect(chain.proposal(2).instance).toBe(2);
    expect(chain.verdict({ ...ballot, proposal: 2 })).toBe('REFUSED GOVERNANCE_BALLOT_TERMS');
  });

  test('happens on time, even if later proposals end earlier', () => {
    const chain = voting();
    chain.review(changeOf('image v3', { user: 'ann@alpha' }));
    chain.advance(10 * MINUTE_MS).block();
    expect(chain.state(2)).toBe('UNAVAILABLE OPEN');
    chain.advance(DAY_MS).block();
    expect(chain.state(1)).toBe('REJECTED OPEN');
  });

  test('comes after ten minutes without the bodies', () => {
    const chain = alone().ready();
    chain.review(byAnn);
    chain.advance(10 * MINUTE_MS).block();
    expect(chain.proposal(1)).toMatchObject({ state: 'UNAVAILABLE', endCode: 'GOVERNANCE_BODIES_UNAVAILABLE' });
  });
});

describe('a request without a known author', () => {
  function unclaimed(): TestChain {
    const chain = alone().ready();
    chain.review(byCi);
    return chain.held(1);
  }

  test('is neither approved nor rejected before a member claims it', () => {
    const chain = unclaimed();
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect(chain.state(1)).toBe('OPEN OPEN');
    expect(chain.claim('alpha', 1)).toBe('DONE OK');
    expect(chain.state(1)).toBe('APPROVED READY');
  });

  test('cannot be approved by its own author, who claims after voting', () => {
    const chain = unclaimed();
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    chain.claim('beta', 1);
    expect(chain.state(1)).toBe('OPEN OPEN');
    expect(chain.vote('beta', 1, { sequence: 2 })).toBe('REFUSED GOVERNANCE_BALLOT_EXCLUDED');
    chain.vote('delta', 1);
    expect(chain.state(1)).toBe('APPROVED READY');
  });

  test('is rejected when so many claim it that nobody else can approve', () => {
    const chain = unclaimed();
    for (const org of ['beta', 'gamma', 'delta']) chain.claim(org, 1);
    expect(chain.proposal(1)).toMatchObject({ state: 'REJECTED', endCode: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' });
  });

  test('is open and unclaimed again when the claim is withdrawn', () => {
    const chain = unclaimed();
    chain.claim('alpha', 1);
    expect(chain.claim('alpha', 1, { claim: false, sequence: 2 })).toBe('DONE OK');
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect(chain.state(1)).toBe('OPEN OPEN');
    expect(chain.claim('alpha', 1, { sequence: 1, member: 'ann' })).toBe('LEDGER_CONFLICT');
  });

  test('has its claims in the order of their sequence, and only an existing one can be withdrawn', () => {
    const chain = unclaimed();
    chain.claim('alpha', 1, { sequence: 4 });
    expect(chain.claim('alpha', 1, { sequence: 3 })).toBe('REFUSED GOVERNANCE_CLAIM_SEQUENCE');
    expect(chain.claim('beta', 1, { claim: false })).toBe('REFUSED GOVERNANCE_CLAIM_MISSING');
    // Also after it was withdrawn, and its natural keys have expired.
    expect(chain.claim('alpha', 1, { claim: false, sequence: 5 })).toBe('DONE OK');
    chain.advance(2 * MINUTE_MS);
    for (const sequence of [4, 5])
      expect(chain.claim('alpha', 1, { sequence })).toBe('REFUSED GOVERNANCE_CLAIM_SEQUENCE');
  });

  test('cannot be claimed by somebody without a vote', () => {
    expect(unclaimed().claim('beta', 1, { member: 'eve' })).toBe('REFUSED GOVERNANCE_ROLE');
  });

  test('expires when nobody claimed it before the vote ended', () => {
    const chain = unclaimed();
    chain.advance(DAY_MS).block();
    expect(chain.proposal(1)).toMatchObject({ state: 'EXPIRED', endCode: 'GOVERNANCE_UNCLAIMED_TOO_LONG' });
  });

  test('needs no claim if the author may vote', () => {
    const chain = alone({ policies: policies({ excludeAuthor: 'none' }) }).ready();
    chain.review(byCi);
    chain.held(1);
    for (const org of ['alpha', 'beta']) chain.vote(org, 1);
    expect(chain.state(1)).toBe('APPROVED READY');
  });
});

describe('a proposal by a person', () => {
  test('holds many changes, each used once', () => {
    const chain = alone().ready();
    const other = changeOf('api v2', { name: 'api', uid: 'uid-2' });
    expect(chain.propose('alpha', [byCi, other])).toBe('DONE OK');
    chain.held(1);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect(chain.review(other).result.decision).toBe('ADMITTED');
    expect(chain.proposal(1).changes.map((change) => change.state)).toEqual(['READY', 'RESERVED']);
    expect(chain.review(byCi).result.decision).toBe('ADMITTED');
  });

  test('cannot be made by somebody without a vote', () => {
    expect(alone().ready().propose('alpha', [byCi], { member: 'eve' })).toBe('REFUSED GOVERNANCE_ROLE');
  });

  test('names its author, who does not vote', () => {
    const chain = alone().ready();
    chain.propose('alpha', [byCi]);
    chain.held(1);
    expect(chain.proposal(1).requester).toEqual({ user: 'alpha/ann', org: 'alpha', member: 'ann' });
    expect(chain.vote('alpha', 1, { member: 'bob' })).toBe('REFUSED GOVERNANCE_BALLOT_EXCLUDED');
    expect(chain.claim('beta', 1)).toBe('REFUSED GOVERNANCE_CLAIM_NOT_POSSIBLE');
  });

  test('replaces an unclaimed one that a refusal created', () => {
    const chain = alone().ready();
    chain.review(byCi);
    expect(chain.propose('alpha', [byCi])).toBe('DONE OK');
    expect(chain.proposal(1)).toMatchObject({ state: 'SUPERSEDED', endCode: 'GOVERNANCE_PROPOSED_BY_PERSON' });
    expect(chain.proposal(2)).toMatchObject({ state: 'OPEN', instance: 2 });
  });

  test('replaces one of a service account, also if an organisation owns the account: any member may have merged it', () => {
    const { genesis } = alone();
    const robot = {
      cluster: 'prod' as never,
      user: 'system:serviceaccount:gitops:deployer',
      org: 'alpha' as OrgId,
      member: null,
    };
    const chain = alone({ ...genesis, bindings: [...genesis.bindings, robot] }).ready();
    const byRobot = changeOf('image v3', { user: robot.user });
    chain.review(byRobot);
    expect(chain.proposal(1).requester).toMatchObject({ org: 'alpha', member: null });
    expect(chain.propose('beta', [byRobot])).toBe('DONE OK');
    expect(chain.state(1)).toContain('SUPERSEDED');
  });

  test('does not replace one that somebody claimed', () => {
    const chain = alone().ready();
    chain.review(byCi);
    chain.claim('beta', 1);
    expect(chain.propose('alpha', [byCi])).toBe('REFUSED GOVERNANCE_PROPOSAL_EXISTS');
    chain.review(changeOf('other', { user: 'ann@beta' }));
    expect(chain.propose('alpha', [changeOf('other')])).toBe('REFUSED GOVERNANCE_PROPOSAL_EXISTS');
    expect(chain.propose('beta', [changeOf('other')], { member: 'bob' })).toBe('REFUSED GOVERNANCE_PROPOSAL_EXISTS');
    expect(chain.propose('beta', [changeOf('other')])).toBe('DONE OK');
  });

  test.each([
    ['the same change twice', [byCi, byCi], {}, 'GOVERNANCE_CHANGE_REPEATED'],
    ['a policy that is not in force', [byCi], { policies: [hashOf('other')] }, 'GOVERNANCE_POLICY_NOT_IN_FORCE'],
  ])('with %s is refused, and changes nothing', (_what, changes, more, code) => {
    const chain = alone().ready();
    chain.review(byCi);
    expect(chain.propose('alpha', changes, more)).toBe(`REFUSED ${code}`);
    expect(chain.state(1)).toBe('OPEN OPEN');
    expect(chain.app.proposal(2)).toBeUndefined();
  });

  test('can be withdrawn by its author while it is open', () => {
    const chain = alone().ready();
    chain.propose('alpha', [byCi]);
    expect(chain.withdraw('alpha', 1, 'bob')).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    expect(chain.withdraw('alpha', 1)).toBe('DONE OK');
    expect(chain.proposal(1)).toMatchObject({ state: 'WITHDRAWN', endCode: 'GOVERNANCE_WITHDRAWN' });
  });

  test.each([
    [10, 'REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE'],
    [11, 'DONE OK'],
  ])('that her own refused request opened is withdrawn under rules %i: %s', (appVersion, answer) => {
    const chain = alone({ appVersion }).ready();
    chain.review(changeOf('image v3', { user: 'ann@alpha' }));
    expect(chain.withdraw('alpha', 1, 'bob')).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    expect(chain.withdraw('alpha', 1)).toBe(answer);
  });

  test.each([
    ['change', byCi],
    ['connection', changeOf('shell', { operation: 'CONNECT', group: '', resource: 'pods', subresource: 'exec' })],
  ])(
    "that a pipeline's refused %s opened can be withdrawn once by each member, and not after a vote",
    (_what, request) => {
      const match = [{ namespaces: ['prod-*'], operations: ['CREATE', 'UPDATE', 'CONNECT'] }];
      const chain = alone({ policies: policies({}, { match }) }).ready();
      chain.review(request);
      expect(chain.withdraw('alpha', 1)).toBe('DONE OK');
      chain.review(request);
      expect(chain.withdraw('alpha', 2)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
      expect(chain.withdraw('alpha', 2, 'bob')).toBe('DONE OK');
      chain.review(request);
      chain.vote('beta', 3);
      expect(chain.withdraw('gamma', 3)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    },
  );

  test('is one of at most a hundred, and the next is refused', () => {
    expect(MANY).toBe(100);
    const chain = alone().ready();
    for (let i = 0; i < MANY; i++) expect(chain.propose('alpha', [changeOf(`c${i}`)])).toBe('DONE OK');
    expect(chain.propose('alpha', [changeOf('next')])).toBe('REFUSED GOVERNANCE_PROPOSALS_CAP');
    chain.withdraw('alpha', 3);
    expect(chain.propose('alpha', [changeOf('next')])).toBe('DONE OK');
  });
});

describe('a flood of refusals', () => {
  test('closes the oldest unclaimed proposal first', () => {
    const chain = alone().ready();
    for (let i = 0; i < MANY; i++) chain.review(changeOf(`c${i}`, { name: `web-${i}` }));
    chain.claim('alpha', 1);
    // An organisation that fills the limit must not cancel a vote.
    chain.vote('beta', 2);
    expect(chain.review(changeOf('next')).result).toMatchObject({
      code: 'GOVERNANCE_VOTES_REQUIRED',
      proposal: MANY + 1,
    });
    expect([1, 2].map((id) => chain.proposal(id).state)).toEqual(['OPEN', 'OPEN']);
    expect(chain.proposal(3)).toMatchObject({ state: 'EXPIRED', endCode: 'GOVERNANCE_MADE_ROOM' });
  });

  test('is refused without a proposal when all of them are claimed', () => {
    const chain = alone().ready();
    for (let i = 0; i < MANY; i++) {
      chain.review(changeOf(`c${i}`));
      chain.claim('alpha', i + 1);
    }
    expect(chain.review(changeOf('next')).result).toMatchObject({
      code: 'GOVERNANCE_NO_PROPOSAL_OPENED',
      proposal: null,
    });
  });
});

describe("a node's own transactions", () => {
  test('about bodies count once, for all of them, while they matter', () => {
    const chain = alone().ready();
    chain.review(byAnn);
    const held = { kind: 'body-held' as const, node: 'beta' as ValidatorId, proposal: 1 };
    expect(chain.verdict({ ...held, details: hashOf('other') })).toBe('LEDGER_BODY_HELD');
    expect(chain.hold('beta', 1)).toBe('DONE OK');
    expect(
      chain.verdict({ ...held, details: chain.proposal(1).details as Hash, notAfterMs: chain.nowMs + 9_000 }),
    ).toBe('LEDGER_CONFLICT');
    // Also later, when its natural key has expired: otherwise one organisation would count as two.
    chain.advance(2 * MINUTE_MS);
    expect(chain.hold('beta', 1)).toBe('LEDGER_BODY_HELD');
    expect(chain.proposal(1)).toMatchObject({ bodyHeldBy: ['beta'], deadlineVotingMs: null });
    chain.hold('gamma', 1);
    chain.vote('beta', 1);
    chain.vote('gamma', 1);
    expect(chain.hold('delta', 1)).toBe('LEDGER_BODY_HELD');
  });

  test('about bodies do not count for the organisation of the requester', () => {
    const chain = alone().ready();
    chain.review(byAnn);
    chain.held(1, ['alpha', 'beta']);
    expect(chain.proposal(1)).toMatchObject({ bodyHeldBy: ['alpha', 'beta'], deadlineVotingMs: null });
  });

  test('set the key of a cluster once, and only the first organisation of the first hook can do it', () => {
    const chain = alone().ready();
    const key = {
      kind: 'cluster-key' as const,
      node: 'alpha' as ValidatorId,
      cluster: 'prod' as never,
      keyId: hashOf('second'),
    };
    expect(chain.verdict(key)).toBe('LEDGER_CLUSTER_KEY_SET');
    expect(chain.verdict({ ...key, cluster: 'nowhere' as never })).toBe('LEDGER_CLUSTER_UNKNOWN');
    expect(chain.verdict({ ...key, node: 'beta' as ValidatorId })).toBe('LEDGER_NOT_THE_KEY_MAKER');
    expect(chain.app.clusterKeyId('prod')).toBe(hashOf('cluster key'));
  });

  test('are accepted from nodes that the cluster names', () => {
    const genesis = alone().genesis;
    const clusters = genesis.clusters.map((cluster) => ({
      ...cluster,
      hooks: [{ name: 'h', orgs: ['alpha' as OrgId] }],
      observers: ['alpha' as OrgId],
    }));
    const chain = alone({ ...genesis, clusters }).ready();
    expect(chain.app.checkTx(chain.attest(byCi, 'beta'), chain.nowMs)).toMatchObject({
      ok: false,
      code: 'LEDGER_NOT_A_HOOK',
    });
    expect(chain.observe('beta', [{ decision: 0 as never, persisted: true, uid: '', resourceVersion: '' }])).toBe(
      'LEDGER_NOT_AN_OBSERVER',
    );
  });

  test('of an observer are in the order of their sequence', () => {
    const chain = alone().ready();
    const results = [{ decision: 0 as never, persisted: true, uid: '', resourceVersion: '' }];
    const observation = {
      kind: 'observation' as const,
      node: 'beta' as ValidatorId,
      cluster: 'prod' as never,
      results,
    };
    expect(chain.verdict({ ...observation, sequence: 3 })).toBe('DONE OK');
    chain.advance(300_000).block();
    expect(chain.verdict({ ...observation, sequence: 3 })).toBe('LEDGER_SEQUENCE');
    expect(chain.verdict({ ...observation, sequence: 2 })).toBe('LEDGER_SEQUENCE');
    expect(chain.app.observationSequence('prod', 'beta')).toBe(3);
  });
});
