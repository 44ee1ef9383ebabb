import { describe, expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { AccessGrant } from '../../../../src/modules/access/types.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import {
  changeOf,
  CLUSTER,
  hashOf,
  sha256,
  signerOf,
  TestChain,
  type ChainOptions,
} from '../../state-machine/test-chain.ts';
import { applied, leading, SPEC } from '../admission/results/results.ts';
import { decide } from '../committee/set-changes.ts';
import { emergencyGenesis, engageBrake, HOUR_MS, openBreakGlass } from '../emergency/acts.ts';
import { closeAccess, GRANT, grantAccess, requestAccess, restart, RESTARTED_AT } from './grants.ts';
import { requiring, team } from '../committee/teams.ts';
import { accessKey } from '../../../../src/modules/access/state-keys.ts';

const ADMITTED = 'ADMITTED GOVERNANCE_ACCESS';
const NEEDS_VOTES = 'REFUSED GOVERNANCE_VOTES_REQUIRED';
const REFUSED = 'REFUSED GOVERNANCE_ACCESS_REFUSED';

function chainOf(specs: Record<string, object> = { production: {} }, options: ChainOptions = {}): TestChain {
  const policies = Object.entries(specs).map(([name, spec]) => ({ name, spec: { ...SPEC, ...spec } }));
  return new TestChain(emergencyGenesis({ policies, ...options })).ready();
}

function granted(grant = GRANT): TestChain {
  const chain = chainOf();
  expect(chain.state(grantAccess(chain, grant))).toBe('EXECUTED');
  return chain;
}

function outcome(chain: TestChain, change: ProposedChange = restart()): string {
  const { decision, code } = chain.review(change).result;
  return `${decision} ${code}`;
}

const pod = (operation: ChangeAttributes['operation'], subresource = '', name = 'web-0') =>
  restart({ operation, group: '', resource: 'pods', subresource, name, paths: [''], pathsTruncated: true });
const scale = (more: Partial<ChangeAttributes>) =>
  restart({ subresource: 'scale', paths: ['/spec/replicas'], ...more });
const patchReplicas = (asked: number) =>
  leading({ to: 'v1', replicas: { asked, was: 2 } }, { paths: ['/spec/replicas'] });
const accessIn = (chain: TestChain) => stateDocument(chain.app, accessKey(1));
const requiredBy = (chain: TestChain) => chain.proposal(1).requirements.map(({ policy }) => policy);
const freeze = (chain: TestChain, org: string) =>
  chain.verdict({
    kind: 'key-freeze',
    org: org as OrgId,
    member: 'ann',
    who: 'ann',
    key: signerOf(`ann of ${org}`).publicKey,
  });
const newPolicy = (namespace: string): ConfigChange => ({
  type: 'policy-put',
  name: 'later',
  spec: { ...SPEC, match: [{ namespaces: [namespace] }] },
  replaces: null,
});
const { replicas: _replicas, ...UNBOUNDED } = GRANT;

describe('P1 an access', () => {
  test.each(
    Object.entries({
      exec: pod('CONNECT', 'exec'),
      'a port-forward': pod('CONNECT', 'portforward'),
      'the deletion of a Pod': pod('DELETE'),
      'an eviction': pod('CREATE', 'eviction'),
      'a restart': restart(),
      'the lower bound': scale({ scaleTo: 1 }),
      'the upper bound': scale({ scaleTo: 10 }),
      'a patch of the replicas': patchReplicas(5),
    }),
  )('admits %s, also if it was refused before', (_what, change) => {
    const chain = chainOf();
    expect(outcome(chain, change)).toBe(NEEDS_VOTES);
    const proposal = grantAccess(chain);
    expect(chain.app.refusedOpenProposal(change)).toBeNull();
    expect(chain.app.evaluate(change)).toEqual({ kind: 'access', proposal });
    expect(chain.review(change).result).toMatchObject({ decision: 'ADMITTED', code: 'GOVERNANCE_ACCESS', proposal });
  });

  test.each(
    Object.entries({
      'another user': restart({ user: 'ann@beta' }),
      'another namespace': restart({ namespace: 'prod-api' }),
      'a restart with an image': restart({ paths: [RESTARTED_AT, '/spec/template/spec/containers/0/image'] }),
      'truncated paths': restart({ pathsTruncated: true }),
      'a kind of the same name': restart({ group: 'shop.example' }),
      'too few replicas': scale({ scaleTo: 0 }),
      'too many replicas': scale({ scaleTo: 11 }),
      'too many replicas by a patch': patchReplicas(11),
      'replicas that nobody attested': scale({}),
      'an old ReplicaSet': scale({ scaleTo: 2, resource: 'replicasets' }),
      'the deletion of a workload': restart({ operation: 'DELETE' }),
      'a new Pod': pod('CREATE'),
      'a debug container': pod('UPDATE', 'ephemeralcontainers'),
      'a proxy': pod('CONNECT', 'proxy'),
    }),
  )('does not cover %s', (_what, change) => {
    expect(outcome(granted(), change)).toBe(NEEDS_VOTES);
  });

  test('covers only the verbs and names that were asked for', () => {
    const chain = granted({ ...UNBOUNDED, verbs: ['exec'], names: ['web-*'] });
    const requests = [pod('CONNECT', 'exec'), pod('CONNECT', 'exec', 'db-0'), pod('DELETE')];
    expect(requests.map((one) => outcome(chain, one))).toEqual([ADMITTED, NEEDS_VOTES, NEEDS_VOTES]);
  });

  test('obeys a brake, and spends no break-glass unless a brake stops it', () => {
    const chain = granted();
    openBreakGlass(chain);
    expect(outcome(chain)).toBe(ADMITTED);
    engageBrake(chain, 'delta');
    expect(outcome(chain, pod('CONNECT', 'exec'))).toBe('REFUSED GOVERNANCE_BRAKE');
    expect(outcome(chain)).toBe('ADMITTED GOVERNANCE_BREAK_GLASS');
  });

  test('leaves a scaling to an open break-glass, which no tool may undo', () => {
    const chain = granted();
    openBreakGlass(chain);
    expect(outcome(chain, scale({ scaleTo: 8 }))).toBe('ADMITTED GOVERNANCE_BREAK_GLASS');
  });

  test('ends no approved result', () => {
    const chain = granted();
    const release = (was: number) => leading({ to: 'v1', base: hashOf('result v1'), replicas: { asked: 2, was } });
    const proposal = applied(chain, release(1));
    for (const use of [restart(), scale({ scaleTo: 7 }), patchReplicas(5)]) expect(outcome(chain, use)).toBe(ADMITTED);
    expect(chain.review(release(5)).result).toMatchObject({ decision: 'ADMITTED', code: 'OK', proposal });
  });

  test('admits only a time in the annotation of a restart', () => {
    const text = changeOf('restart with a shell command', { user: GRANT.user, paths: [RESTARTED_AT] });
    expect(outcome(granted(), text)).toBe('REFUSED GOVERNANCE_VOTES_REQUIRED');
  });

  test('counts each exec, but the reviews of one write once', () => {
    const chain = granted();
    for (const use of [pod('DELETE'), pod('DELETE'), pod('CONNECT', 'exec'), pod('CONNECT', 'exec')]) chain.review(use);
    expect(accessIn(chain)?.useCount).toBe(3);
  });
});

describe('P1 a request for access', () => {
  const matching = (entry: object) => ({ match: [{ namespaces: ['prod-*'], ...entry }] });

  test('needs the votes of every policy that it overrides, and of no other', () => {
    const chain = chainOf({
      production: {},
      groups: { ...matching({ groups: ['staff'] }), require: { approvals: 1, requiredOrgs: ['delta'] } },
      names: matching({ names: ['*-0'] }),
      condition: { when: 'has(object.spec)' },
      'other-names': matching({ names: ['db-*', 'cache'] }),
      'other-users': matching({ users: ['ci'] }),
      images: matching({ operations: ['UPDATE'], paths: ['/spec/template/spec/**'] }),
      exempt: { exclude: [{ users: [GRANT.user] }] },
      warning: { mode: 'warn' },
    });
    grantAccess(chain, { ...GRANT, names: ['web*'] });
    expect(requiredBy(chain)).toEqual(['condition', 'groups', 'names', 'production']);
    expect(outcome(chain)).toBe(NEEDS_VOTES);
    chain.vote('delta', 1);
    expect(outcome(chain)).toBe(ADMITTED);
  });

  test('has its grantee as author, and no delay', () => {
    const chain = chainOf(undefined, { configPolicy: { delayMs: HOUR_MS } });
    requestAccess(chain);
    expect(chain.vote('alpha', 1, { member: 'bob' })).toBe('REFUSED GOVERNANCE_BALLOT_EXCLUDED');
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect(outcome(chain)).toBe(ADMITTED);
  });

  test.each<[object, ChainOptions]>([
    [{ approvals: 1 }, {}],
    [{ approvals: 1 }, { orgs: ['alpha'] }],
    [{ approvals: 1 }, { orgs: ['alpha'], votesRequired: 2 }],
  ])('needs one other person where authors may approve: %j %j', (require, options) => {
    const chain = chainOf({ lax: { require: { ...require, excludeAuthor: 'none' } } }, options);
    requestAccess(chain);
    chain.vote('alpha', 1);
    expect(chain.state(1)).toBe('OPEN');
    chain.vote('alpha', 1, { member: 'bob' });
    expect(outcome(chain)).toBe(ADMITTED);
  });

  test.each<[string, AccessGrant, string?]>([
    ['for another member', { ...GRANT, org: 'beta' as OrgId, user: 'ann@beta' }],
    ["for another member's user", { ...GRANT, user: 'ann@beta' }],
    ['for an unbound user', { ...GRANT, user: 'ci' }],
    ['where no policy asks for votes', { ...GRANT, namespaces: ['dev'] }],
    ['to scale without bounds', UNBOUNDED],
    ['without a reason', GRANT, ' '],
  ])('is refused %s', (_what, grant, reason) => {
    expect(requestAccess(chainOf(), grant, reason)).toBe(REFUSED);
  });

  test('cannot carry another change of the configuration', () => {
    const proposal = configProposal([GRANT, newPolicy('dev')], 'n', 'INC-7');
    expect(chainOf().verdict({ ...proposal, org: GRANT.org, member: 'ann' })).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
  });

  test.each<[string, string, (chain: TestChain) => unknown]>([
    ['an hour has passed', 'REJECTED', (chain) => chain.advance(HOUR_MS + 1).block()],
    ['its key was frozen', 'FAILED', (chain) => freeze(chain, 'alpha')],
    ['a new policy applies', 'SUPERSEDED', (chain) => decide(chain, [newPolicy('prod-web')])],
  ])('opens nothing once %s', (_what, state, act) => {
    const chain = chainOf();
    requestAccess(chain);
    act(chain);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect([chain.state(1), outcome(chain)]).toEqual([state, NEEDS_VOTES]);
  });

  test('P9 gets into no block of earlier rules, and neither does the attribute of its bounds', () => {
    const chain = chainOf(undefined, { appVersion: 7 });
    requestAccess(chain);
    closeAccess(chain, 1);
    chain.review(scale({ scaleTo: 0 }));
    expect(chain.blocks.slice(-3).flatMap(({ txs }) => txs)).toEqual([]);
  });
});

describe('P1 with named approvers, an access', () => {
  function requested(excludeAuthor: string): { chain: TestChain; id: number } {
    const chain = chainOf();
    decide(chain, [
      team(chain, 'sre', 'alpha/ann', 'beta/bob', 'gamma/bob'),
      requiring(chain, { approvers: [{ teams: ['sre'] }], excludeAuthor }),
    ]);
    requestAccess(chain);
    chain.vote('alpha', 2);
    expect(chain.state(2)).toBe('OPEN');
    return { chain, id: 2 };
  }

  test('needs one of them who is not the grantee, and ends when that one leaves the team', () => {
    const { chain, id } = requested('person');
    for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, id);
    expect(chain.state(id)).toBe('OPEN');
    chain.vote('beta', id, { member: 'bob' });
    expect(outcome(chain)).toBe(ADMITTED);
    decide(chain, [team(chain, 'sre', 'alpha/ann', 'gamma/bob')]);
    expect(outcome(chain)).toBe(NEEDS_VOTES);
  });

  test('waits for a second person if the grantee may approve for the team', () => {
    const { chain, id } = requested('none');
    chain.vote('delta', id);
    expect(outcome(chain)).toBe(ADMITTED);
  });
});

describe('an access ends', () => {
  test('on time, and later leaves the state', () => {
    const chain = granted();
    expect(outcome(chain.advance(HOUR_MS - 1))).toBe(ADMITTED);
    expect(chain.app.emergencies().access).toBe(1);
    expect(outcome(chain.advance(1))).toBe(NEEDS_VOTES);
    expect(accessIn(chain)?.end).toBe('expired');
    chain.advance(HOUR_MS).block();
    expect(accessIn(chain)).toBeUndefined();
  });

  test.each(['alpha', 'beta'])('when a member of %s closes it, but not for an auditor or a bystander', (org) => {
    const chain = granted();
    expect([closeAccess(chain, 1, 'delta'), closeAccess(chain, 1, org, 'eve')]).toEqual([
      REFUSED,
      'REFUSED GOVERNANCE_ROLE',
    ]);
    expect([closeAccess(chain, 1, org, 'bob'), closeAccess(chain, 1, org)]).toEqual(['DONE OK', REFUSED]);
    expect(outcome(chain)).toBe(NEEDS_VOTES);
  });

  const unbind = (chain: TestChain) =>
    decide(chain, [
      {
        type: 'binding-delete',
        cluster: CLUSTER,
        user: GRANT.user,
        replaces: versionHash(sha256, chain.genesis.bindings[0]!),
      },
    ]);
  test.each<[string, (chain: TestChain) => unknown]>([
    ["the grantee's key is frozen", (chain) => freeze(chain, 'alpha')],
    ["an approver's key is frozen", (chain) => freeze(chain, 'beta')],
    ['its user is unbound', unbind],
    ['a new policy applies', (chain) => decide(chain, [newPolicy('prod-web')])],
  ])('when %s', (_what, act) => {
    const chain = granted();
    act(chain);
    expect([accessIn(chain)?.end, outcome(chain)]).toEqual(['revoked', NEEDS_VOTES]);
  });

  test('for no unrelated vote or key', () => {
    const chain = granted();
    expect([decide(chain, [newPolicy('dev')]), freeze(chain, 'delta')]).toEqual(['EXECUTED', 'DONE OK']);
    expect(outcome(chain)).toBe(ADMITTED);
  });
});
