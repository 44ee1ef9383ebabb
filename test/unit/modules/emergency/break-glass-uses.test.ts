import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ClusterId, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { emergencyGenesis, HOUR_MS, openBreakGlass } from './acts.ts';
import { GovernedObject } from '../admission/results/governed-object.ts';
import { applied, approve, leading, keeping } from '../admission/results/results.ts';
import { alone, hashOf, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { fix, glassOf } from './tickets.ts';

const EMERGENCY = 'GOVERNANCE_BREAK_GLASS';
const newChain = (options: ChainOptions = {}): TestChain => alone(emergencyGenesis(options)).ready();
const codeOf = (chain: TestChain, change: ProposedChange): string => chain.review(change).result.code;

describe('an open break-glass is not used up by', () => {
  test.each<[string, (chain: TestChain) => ProposedChange]>([
    ['a change that no policy matches', () => fix('v1', { namespace: 'dev' })],
    ['an approved change', (chain) => (approve(chain, fix('v1')), fix('v1'))],
    ['restoring the approved object', (chain) => (applied(chain, fix('v1')), keeping('v1', { uid: 'uid-2' }))],
  ])('%s', (_what, prepare) => {
    const chain = newChain();
    const change = prepare(chain);
    openBreakGlass(chain);
    expect([codeOf(chain, change), glassOf(chain).open?.usesLeft]).toEqual(['OK', 1]);
  });
});

test('break-glass for one cluster admits nothing in another, although the person has the same name there', () => {
  const genesis = emergencyGenesis();
  const shop = 'shop' as ClusterId;
  const chain = alone({
    ...genesis,
    clusters: [...genesis.clusters, { ...genesis.clusters[0]!, name: shop }],
    bindings: [...genesis.bindings, { ...genesis.bindings[0]!, cluster: shop }],
  }).ready();
  chain.run({ kind: 'cluster-key', node: 'alpha' as ValidatorId, cluster: shop, keyId: hashOf('cluster key') });
  openBreakGlass(chain);
  expect([codeOf(chain, fix('x', { cluster: shop })), codeOf(chain, fix('x'))]).toEqual([
    'GOVERNANCE_VOTES_REQUIRED',
    EMERGENCY,
  ]);
});

describe('the vote on what was changed without votes', () => {
  const ratification = (id: number, uses: readonly number[]): ConfigChange => ({
    type: 'breakglass-ratify',
    org: 'alpha' as OrgId,
    id,
    uses,
  });

  test('is up to the organisation itself if there is no other', () => {
    const spec = { clusters: ['*'], match: [{}], require: { approvals: 1 } };
    const chain = newChain({ orgs: ['alpha'], policies: [{ name: 'all', spec }] });
    openBreakGlass(chain);
    expect(codeOf(chain, fix())).toBe(EMERGENCY);
    expect([chain.vote('alpha', 1, { member: 'bob' }), glassOf(chain).unratified]).toEqual(['DONE OK', []]);
  });

  test('is not lost because a second proposal for the same records is rejected', () => {
    const chain = newChain();
    openBreakGlass(chain);
    chain.review(fix());
    const { id, uses } = glassOf(chain).unratified[0]!;
    expect(chain.configure('beta', [ratification(id, uses)])).toBe('DONE OK');
    for (const org of ['beta', 'gamma']) chain.vote(org, 2, { choice: 'reject' });
    expect([chain.state(1), chain.state(2), openBreakGlass(chain)]).toEqual(['OPEN', 'REJECTED', 'DONE OK']);
  });

  test.each([
    [20, 'REFUSED GOVERNANCE_CONFIG_INVALID'],
    [21, 'LEDGER_RULES'],
  ])('P9 with %i unknown records is, under version 5: %s', (length, verdict) => {
    const uses = Array.from({ length }, (_, i) => i + 1);
    expect(newChain({ appVersion: 5 }).configure('beta', [ratification(1, uses)])).toBe(verdict);
  });
});

test.each<[string, Partial<ChangeAttributes>, boolean]>([
  ['the same field', {}, false],
  ['a field above it', { paths: ['/spec'] }, false],
  ['a field below it', { paths: ['/spec/template/spec'] }, false],
  ['another field', { paths: ['/spec/templates'] }, true],
  ['the same field of another object', { name: 'api' }, true],
  ['a new object of its name', { operation: 'CREATE' }, false],
  ['a request for a subresource', { operation: 'CREATE', subresource: 'token' }, true],
])('after somebody else wrote %s (%j), a second review still belongs to the same use: %s', (_what, other, isSame) => {
  const chain = newChain();
  const paths = ['/spec/template'];
  openBreakGlass(chain);
  expect(codeOf(chain, fix('fix', { paths }))).toBe(EMERGENCY);
  expect(codeOf(chain, fix('other', { paths, user: 'admin', ...other }))).toBe('OK');
  expect(codeOf(chain, fix('fix', { paths })) === EMERGENCY).toBe(isSame);
});

test.each([
  ['somebody who needs no votes', 'admin', 'ADMITTED'],
  ['break-glass', 'ann@alpha', 'REFUSED'],
])(
  'under version 5, after scaling by %s (%s), a tool that restores the approved replicas is %s',
  (_who, user, decision) => {
    const chain = newChain({ appVersion: 5 });
    applied(chain, leading({ to: 'v1', replicas: { asked: 3, was: 1 } }));
    openBreakGlass(chain);
    expect(chain.review(fix('five', { subresource: 'scale', user })).result.decision).toBe('ADMITTED');
    const restore = leading({ to: 'v1', replicas: { asked: 3, was: 5 } }, { user: 'ci' });
    expect(chain.review(restore).result.decision).toBe(decision);
  },
);

describe('under break-glass, a switch between two releases is a repair', () => {
  /** With the time of the second release. */
  function released(options?: ChainOptions): readonly [GovernedObject, number] {
    const web = new GovernedObject({ chain: newChain(options) });
    web.voted({ image: 'v1' });
    web.approve(web.request({ image: 'v2' }).proposal);
    const { nowMs } = web.chain.advance(1_000);
    web.patch({ image: 'v2' });
    return [web, nowMs];
  }

  test('also in the last millisecond for a rollback', () => {
    const [web, releasedMs] = released();
    openBreakGlass(web.chain.advance(60_000));
    web.chain.nowMs = releasedMs + HOUR_MS;
    expect(web.request({ image: 'v1' }).code).toBe(EMERGENCY);
  });

  test.each([
    [1_000, APP_VERSION_NEWEST, EMERGENCY],
    [2 * HOUR_MS, APP_VERSION_NEWEST, EMERGENCY],
    // Without grants, the newest approval stays valid although its object was rolled back.
    [1_000, 8, EMERGENCY],
    [2 * HOUR_MS, 8, 'OK'],
  ])('and the return from a rollback after %i ms is, under rules %i, %s', (ms, appVersion, code) => {
    const [web] = released({ appVersion });
    expect(web.patch({ image: 'v1' })).toBe(true);
    web.pass(ms);
    openBreakGlass(web.chain);
    expect(web.request({ image: 'v2' }).code).toBe(code);
  });
});
