import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { BreakGlass } from '../../../../src/modules/emergency/types.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { applied, gone, leading, SPEC } from '../admission/results/results.ts';
import { admit, decide, join } from '../committee/set-changes.ts';
import { CLUSTER, genesisOf, sha256, signerOf, TestChain, type ChainOptions } from '../../state-machine/test-chain.ts';

const HOUR_MS = 3_600_000;
const policies = [{ name: 'production', spec: SPEC }];

/** `ann` of each organisation may open break-glass. */
function chainOf(more: ChainOptions = {}): TestChain {
  const genesis = genesisOf({ policies, ...more });
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((member) =>
      member.name === 'ann' ? { ...member, roles: ['member', 'emergency'] as const } : member,
    ),
  }));
  return new TestChain({ ...genesis, orgs }).ready();
}

let nonce = 0;
const glass = (more: object | null = {}, org = 'alpha', member = 'ann') => {
  const open = {
    cluster: CLUSTER as ClusterId,
    match: [{ resources: [{ group: 'apps', resource: 'deployments/*' }], namespaces: ['prod-web'] }],
    incident: 'INC-7',
    forMs: HOUR_MS,
    uses: 3,
    ...more,
  };
  nonce += 1;
  return {
    kind: 'breakglass',
    org: org as OrgId,
    member,
    nonce: `g${nonce}`,
    open: more === null ? null : open,
  } as const;
};
const stateOf = (chain: TestChain, org = 'alpha'): BreakGlass =>
  JSON.parse(Buffer.from(chain.app.stateGet(`breakglass/${org}`)!).toString()) as BreakGlass;
const codeOf = (chain: TestChain, change: ProposedChange, nodes?: readonly string[]): string => {
  const { decision, code } = chain.review(change, nodes).result;
  return `${decision} ${code}`;
};
const fix = (to = 'fix', more: Partial<ChangeAttributes> = {}): ProposedChange => leading({ to }, more);
const ADMITTED = 'ADMITTED GOVERNANCE_BREAK_GLASS';

describe('break-glass', () => {
  test('admits the change that was refused a minute ago, once for two hooks, and the committee votes on it', () => {
    const chain = chainOf({ hooks: 2 });
    expect(codeOf(chain, fix(), ['alpha', 'beta'])).toBe('REFUSED GOVERNANCE_VOTES_REQUIRED');
    expect(chain.verdict(glass())).toBe('DONE OK');
    // No node answers from its state that votes are missing.
    expect(chain.app.refusedOpenProposal(fix())).toBeNull();
    expect(chain.app.evaluate(fix())).toEqual({ kind: 'emergency', org: 'alpha' });
    expect(codeOf(chain, fix(), ['alpha', 'beta'])).toBe(ADMITTED);
    // The same change again would belong to the same use.
    expect(codeOf(chain, fix('second'), ['gamma', 'alpha'])).toBe(ADMITTED);
    expect(stateOf(chain).open).toMatchObject({ usesLeft: 1, uses: { length: 2 } });
    expect(codeOf(chain, fix('third'), ['alpha', 'beta'])).toBe(ADMITTED);
    expect(stateOf(chain)).toMatchObject({ open: null, unratified: [{ incident: 'INC-7', proposal: 2 }] });
    expect(codeOf(chain, fix('more'), ['alpha', 'beta'])).toMatch(/^REFUSED/);
  });

  test('is for one person, one scope and one hour', () => {
    const chain = chainOf();
    chain.run(glass());
    for (const user of ['ci', 'bob', 'ann@beta']) expect(codeOf(chain, fix('x', { user }))).toMatch(/^REFUSED/);
    for (const attributes of [{ namespace: 'prod-api' }, { group: '', resource: 'secrets' }])
      expect(codeOf(chain, fix('x', attributes))).toMatch(/^REFUSED/);
    chain.advance(HOUR_MS - 20).block();
    expect(codeOf(chain, fix())).toBe(ADMITTED);
    chain.advance(20).block();
    expect(codeOf(chain, fix('y'))).toMatch(/^REFUSED/);
    expect(stateOf(chain)).toMatchObject({ open: null, unratified: [{ uses: { length: 1 } }] });
  });

  test.each<[string, Partial<ChangeAttributes>]>([
    ['the namespace', { operation: 'DELETE', group: '', resource: 'namespaces', name: 'prod-web' }],
    ['another owner of the namespace', { group: '', resource: 'namespaces', paths: ['/metadata/ownerReferences/0'] }],
    ['a role', { group: 'rbac.authorization.k8s.io', resource: 'roles' }],
    [
      'a kind',
      { operation: 'DELETE', group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions', name: 'a.b' },
    ],
  ])('never covers more than it names: %s', (_name, attributes) => {
    const chain = chainOf();
    chain.run(glass());
    expect(codeOf(chain, fix('gone', attributes))).toMatch(/^REFUSED/);
  });

  test.each([
    ['everything', [{}]],
    ['a glob', [{ resources: [{ group: 'apps', resource: '*' }] }]],
    ['access rules', [{ resources: [{ group: 'rbac.authorization.k8s.io', resource: 'roles' }] }]],
    ['namespaces', [{ resources: [{ group: '', resource: 'namespaces' }] }]],
    ['the identity of others', [{ resources: [{ group: '', resource: 'serviceaccounts/token' }] }]],
    ['certificates', [{ resources: [{ group: 'certificates.k8s.io', resource: 'certificatesigningrequests/*' }] }]],
  ])('cannot be opened for %s', (_name, match) => {
    expect(chainOf().verdict(glass({ match }))).toBe('REFUSED GOVERNANCE_BREAK_GLASS_REFUSED');
  });

  test('needs the role, is open once for an organisation, and anybody of it closes it', () => {
    const chain = chainOf();
    expect(chain.verdict(glass({}, 'alpha', 'bob'))).toBe('REFUSED GOVERNANCE_ROLE');
    expect(chain.verdict(glass(null))).toBe('REFUSED GOVERNANCE_BREAK_GLASS_REFUSED');
    expect(chain.verdict(glass())).toBe('DONE OK');
    expect(chain.verdict(glass())).toBe('REFUSED GOVERNANCE_BREAK_GLASS_REFUSED');
    expect(chain.verdict(glass(null, 'alpha', 'bob'))).toBe('DONE OK');
    expect(codeOf(chain, fix())).toMatch(/^REFUSED/);
    expect(stateOf(chain)).toEqual({ open: null, unratified: [] });
    expect(chain.app.nextDue()).not.toMatchObject({ id: 'breakglass/alpha' });
  });

  test('goes around a brake, and no tool reverts the repair without votes', () => {
    const chain = chainOf();
    applied(chain, fix('v1'));
    const brake = {
      kind: 'brake',
      org: 'beta' as OrgId,
      member: 'ann',
      nonce: 'b',
      clusters: ['*'],
      match: [{}],
    } as const;
    chain.run({ ...brake, reason: 'stop', forMs: HOUR_MS / 2 });
    expect(codeOf(chain, fix('v1'))).toBe('REFUSED GOVERNANCE_BRAKE');
    chain.run(glass());
    expect(codeOf(chain, fix('repaired'))).toBe(ADMITTED);
    chain.run(glass(null));
    chain.advance(HOUR_MS / 2).block();
    expect(codeOf(chain, fix('v1'))).toBe('REFUSED GOVERNANCE_VOTES_REQUIRED');
  });

  test('ends when its member loses the role', () => {
    const chain = chainOf();
    chain.run(glass());
    const ann = chain.app.organisation('alpha' as OrgId)!.members.find(({ name }) => name === 'ann')!;
    const member = { ...ann, roles: ['member'] as const };
    const put: ConfigChange = { type: 'member-put', org: 'alpha' as OrgId, member, replaces: versionHash(sha256, ann) };
    expect(decide(chain, [put], ['beta', 'gamma', 'delta'])).toBe('EXECUTED');
    expect(codeOf(chain, fix())).toMatch(/^REFUSED/);
  });

  test('ends when the key of its member is frozen', () => {
    const chain = chainOf();
    chain.run(glass());
    expect(codeOf(chain, fix())).toBe(ADMITTED);
    const key = signerOf('ann of alpha').publicKey;
    expect(chain.verdict({ kind: 'key-freeze', org: 'alpha' as OrgId, member: 'ann', who: 'ann', key })).toBe(
      'DONE OK',
    );
    expect(codeOf(chain, fix('theft'))).toMatch(/^REFUSED/);
    expect(stateOf(chain)).toMatchObject({ open: null, unratified: [{ uses: { length: 1 } }] });
  });

  test('is in no block of older rules', () => {
    expect(new TestChain({ appVersion: 3, policies }, true, 3).ready().verdict(glass())).toBe('LEDGER_RULES');
  });
});

describe('the reviews of one command', () => {
  const match = [
    { resources: [{ group: 'apps', resource: 'deployments/*' }] },
    { resources: [{ group: '', resource: 'pods/*' }] },
  ];
  const pod = { group: '', resource: 'pods', name: 'web-x7k2p' };
  const eviction = { ...pod, operation: 'CREATE', subresource: 'eviction', uid: '' } as const;
  const image = { paths: ['/spec/template/spec/containers'] };
  function opened(uses = 1, appVersion = APP_VERSION_NEWEST): TestChain {
    const chain = chainOf({ appVersion });
    expect(chain.verdict(glass({ uses, match }))).toBe('DONE OK');
    return chain;
  }

  test.each<[string, Partial<ChangeAttributes>]>([
    ['a forced deletion', { ...pod, operation: 'DELETE', options: '{"gracePeriodSeconds":0}' }],
    ['an update after a conflict', image],
    ['an eviction that a budget refused', eviction],
  ])('are one use, and the committee votes on all their records: %s', (_what, attributes) => {
    const chain = opened();
    const reviews = ['1', '2', '3'].map((resourceVersion) =>
      chain.review(fix('x', { ...attributes, resourceVersion })),
    );
    expect(reviews.map(({ result }) => `${result.decision} ${result.code}`)).toEqual([ADMITTED, ADMITTED, ADMITTED]);
    const uses = reviews.map(({ leaf }) => leaf);
    expect(stateOf(chain)).toMatchObject({ open: null, unratified: [{ uses }] });
    const { proposal } = stateOf(chain).unratified[0]!;
    expect(chain.proposal(proposal).config).toMatchObject([{ uses }]);
    for (const org of ['beta', 'gamma']) expect(chain.vote(org, proposal)).toBe('DONE OK');
    expect([chain.state(proposal), stateOf(chain).unratified]).toEqual(['EXECUTED', []]);
  });

  test('take one use each under earlier rules', () => {
    const chain = opened(1, 5);
    expect([codeOf(chain, fix()), codeOf(chain, fix())]).toEqual([ADMITTED, expect.stringMatching(/^REFUSED/)]);
  });

  test('leave the other uses, also if a controller writes other fields between them', () => {
    const chain = opened(2);
    expect(codeOf(chain, fix('x', image))).toBe(ADMITTED);
    expect(codeOf(chain, fix('noted', { user: 'admin', paths: ['/metadata/annotations/a'] }))).toBe('ADMITTED OK');
    expect(codeOf(chain, fix('x', image))).toBe(ADMITTED);
    expect(stateOf(chain).open).toMatchObject({ usesLeft: 1, uses: { length: 2 } });
  });

  test('are not ratified by a ballot that was signed before the last of them', () => {
    const chain = opened();
    codeOf(chain, fix());
    const early = chain.ballot('beta', stateOf(chain).unratified[0]!.proposal);
    codeOf(chain, fix());
    expect(chain.verdict(early)).toMatch(/^REFUSED/);
  });

  test.each<[string, Partial<ChangeAttributes>, Partial<ChangeAttributes>?, string?]>([
    ['another change', {}, {}, 'y'],
    ['another object of the same name', { operation: 'DELETE' }, { uid: 'next' }],
    ['an eviction of another pod of the same name', { ...eviction, uid: 'one' }, { uid: 'next' }],
    ['a deletion with other options', { operation: 'DELETE' }, { options: '{"propagationPolicy":"Orphan"}' }],
    ['another user', {}, { user: 'ann@beta' }],
    ['a second creation', { operation: 'CREATE' }],
    ['a second exec', { ...pod, operation: 'CONNECT', subresource: 'exec' }],
    ['an eviction that could hit the next pod of a StatefulSet', { ...eviction, name: 'db-0' }],
  ])('do not include %s', (_what, first, other = {}, to = 'x') => {
    const chain = opened();
    expect(codeOf(chain, fix('x', first))).toBe(ADMITTED);
    expect(codeOf(chain, fix(to, { ...first, ...other }))).toMatch(/^REFUSED/);
  });

  const key = signerOf('ann of alpha').publicKey;
  test.each<[string, number, (chain: TestChain) => unknown]>([
    ['a minute', 1, (chain) => chain.advance(60_000)],
    ['a write that may have undone the change', 1, (chain) => chain.review(fix('back', { user: 'admin', paths: ['/spec/template'] }))],
    ['the first vote', 1, (chain) => chain.vote('beta', stateOf(chain).unratified[0]!.proposal)],
    ['break-glass was closed', 2, (chain) => chain.run(glass(null))],
    ['the key was frozen', 1, (chain) => chain.run({ kind: 'key-freeze', org: 'alpha' as OrgId, member: 'ann', who: 'ann', key })],
  ])('end after %s', (_what, uses, happen) => {
    const chain = opened(uses);
    expect(codeOf(chain, fix('x', image))).toBe(ADMITTED);
    happen(chain);
    expect(codeOf(chain, fix('x', image))).toMatch(/^REFUSED/);
  }); // prettier-ignore

  test('are at most sixteen, and a later vote can name them all', () => {
    const chain = opened(2);
    for (let i = 0; i < 32; i += 1) expect(codeOf(chain, fix())).toBe(ADMITTED);
    expect(codeOf(chain, fix())).toMatch(/^REFUSED/);
    chain.advance(72 * HOUR_MS).block();
    const { id, uses } = stateOf(chain).unratified[0]!;
    const ratify: ConfigChange = { type: 'breakglass-ratify', org: 'alpha' as OrgId, id, uses };
    expect([uses.length, chain.configure('beta', [ratify])]).toEqual([32, 'DONE OK']);
    expect(opened(1, 5).configure('beta', [ratify])).toBe('LEDGER_RULES');
    codeOf(chain, fix('any', { user: 'admin' }));
    expect(chain.app.stateGet('recent-uses')).toBeUndefined();
  });
});

describe('the vote on changes without votes', () => {
  function used(more: ChainOptions = {}): { chain: TestChain; id: number } {
    const chain = chainOf(more);
    chain.run(glass({ uses: 1 }));
    expect(codeOf(chain, fix())).toBe(ADMITTED);
    return { chain, id: stateOf(chain).unratified[0]!.proposal };
  }

  test('belongs to the others, and nobody can withdraw it or push it out', () => {
    const { chain, id } = used({ configPolicy: { delayMs: 24 * HOUR_MS } });
    expect(chain.vote('alpha', id)).toBe('REFUSED GOVERNANCE_BALLOT_EXCLUDED');
    expect(chain.withdraw('alpha', id)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    expect(chain.claim('alpha', id, { claim: false })).toBe('REFUSED GOVERNANCE_CLAIM_NOT_POSSIBLE');
    const erase = (i: number): ConfigChange => ({
      type: 'tombstone',
      body: i.toString(16).padStart(64, '0') as never,
      replaces: null,
    });
    const many = Array.from({ length: 101 }, (_, i) => {
      return chain.sign({ ...configProposal([erase(i)], `p${i}`), org: 'alpha' as OrgId, member: 'ann' });
    });
    chain.block(...many);
    expect(chain.state(id)).toBe('OPEN');
    // Its own limit does not prevent the next one either.
    chain.run(glass({ uses: 1 }));
    expect(codeOf(chain, fix('again'))).toBe(ADMITTED);
    expect(stateOf(chain).unratified).toHaveLength(2);
    chain.vote('beta', id);
    chain.vote('gamma', id);
    expect(chain.state(id)).toBe('EXECUTED');
    expect(stateOf(chain).unratified).toHaveLength(1);
  });

  test.each([
    [
      'rejects it',
      (chain: TestChain, id: number) => ['beta', 'gamma'].map((org) => chain.vote(org, id, { choice: 'reject' })),
    ],
    ['does not decide in time', (chain: TestChain) => chain.advance(72 * HOUR_MS).block()],
  ])('%s, and the organisation may do it again only after a vote that accepts it', (_name, end) => {
    const { chain, id } = used();
    end(chain, id);
    expect(chain.state(id)).toBe('REJECTED');
    const [overdue] = stateOf(chain).unratified;
    expect(overdue).toMatchObject({ isOverdue: true });
    expect(chain.verdict(glass())).toBe('REFUSED GOVERNANCE_BREAK_GLASS_REFUSED');

    const org = 'alpha' as OrgId;
    const { id: opened, uses } = overdue!;
    const ratify: ConfigChange = { type: 'breakglass-ratify', org, id: opened, uses };
    expect(chain.configure('beta', [{ ...ratify, uses: [...uses, 1] }])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    expect(chain.configure('beta', [ratify])).toBe('DONE OK');
    const again = chain.app.liveProposals().at(-1)!.id;
    expect(chain.vote('alpha', again)).toBe('REFUSED GOVERNANCE_BALLOT_EXCLUDED');
    chain.vote('beta', again);
    chain.vote('delta', again);
    expect(chain.state(again)).toBe('EXECUTED');
    expect(chain.verdict(glass())).toBe('DONE OK');
  });

  test('cannot carry other changes, on which the organisation has a vote', () => {
    const { chain } = used();
    const { id, uses } = stateOf(chain).unratified[0]!;
    const ratify: ConfigChange = { type: 'breakglass-ratify', org: 'alpha' as OrgId, id, uses };
    const erase: ConfigChange = { type: 'tombstone', body: 'a'.repeat(64) as never, replaces: null };
    expect(chain.configure('beta', [ratify, erase])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
  });

  test('begins again when the committee changes', () => {
    const { chain, id } = used();
    expect(admit(chain)).toBe('EXECUTED');
    expect(join(chain)).toBe('DONE OK');
    expect(chain.state(id)).toBe('SUPERSEDED');
    const { proposal } = stateOf(chain).unratified[0]!;
    expect(chain.state(proposal)).toBe('OPEN');
    expect(chain.proposal(proposal).electors).toContain('epsilon');
  });

  test('waits for at most three, so that nobody works without votes for ever', () => {
    const { chain } = used();
    for (const to of ['b', 'c']) {
      chain.run(glass({ uses: 1 }));
      expect(codeOf(chain, fix(to))).toBe(ADMITTED);
    }
    expect(chain.verdict(glass())).toBe('REFUSED GOVERNANCE_BREAK_GLASS_REFUSED');
    expect(codeOf(chain, gone('uid-1'))).toMatch(/^REFUSED/);
  });
});

test('break-glass ends exactly at its time', () => {
  const chain = chainOf();
  chain.run(glass());
  chain.nowMs = stateOf(chain).open!.untilMs;
  expect(codeOf(chain, fix())).toMatch(/^REFUSED/);
});
