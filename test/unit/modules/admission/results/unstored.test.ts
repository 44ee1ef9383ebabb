import { describe, expect, test } from 'vitest';
import type { ProposedChange } from '../../../../../src/modules/proposals/types.ts';
import { applied, approve, chainOf, decisionOf, gone, leading, RESULT_RULES, SPEC } from './results.ts';
import { notPersisted, type TestChain } from '../../../state-machine/test-chain.ts';

const ADMIN = { user: 'admin' } as const;
const LATER_MS = 2 * 3_600_000;

/** Admitted, but another webhook or a quota refuses it afterwards. Returns its leaf. */
function stopped(chain: TestChain, change: ProposedChange): number {
  const { leaf, result } = chain.review(change);
  expect(result.decision).toBe('ADMITTED');
  return leaf;
}

function report(chain: TestChain, ...leaves: readonly number[]): void {
  for (const org of ['alpha', 'beta', 'gamma']) chain.observe(org, leaves.map(notPersisted));
}

describe.each(RESULT_RULES)('under rules %i, a change that was never stored did not happen', (appVersion) => {
  test('a release that was requested twice', () => {
    const chain = chainOf([SPEC], appVersion);
    const made = (uid: string): ProposedChange => leading({ to: 'v1', by: uid }, { operation: 'CREATE', uid });
    approve(chain, made('uid-1'));
    const leaves = ['uid-1', 'uid-2'].map((uid) => stopped(chain, made(uid)));
    report(chain, ...leaves);
    chain.advance(LATER_MS).block();
    expect(decisionOf(chain, made('uid-3'))).toBe('REFUSED');
  });

  test('of two requests, the first: the second one counts by itself', () => {
    const chain = chainOf([SPEC], appVersion);
    const made = (uid: string): ProposedChange => leading({ to: 'v1', by: uid }, { operation: 'CREATE', uid });
    approve(chain, made('uid-1'));
    const [first] = ['uid-1', 'uid-2'].map((uid) => stopped(chain, made(uid)));
    report(chain, first as number);
    chain.advance(LATER_MS).block();
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }, { uid: 'uid-2' }))).toBe('ADMITTED');
  });

  test('a rollback: the release that it should have replaced stays valid', () => {
    const chain = chainOf([SPEC], appVersion);
    for (const to of ['v1', 'v2']) applied(chain, leading({ to }));
    report(chain, stopped(chain, leading({ to: 'v1', by: 'rollback' })));
    chain.advance(LATER_MS).block();
    expect(decisionOf(chain, leading({ to: 'v1', by: 'late rollback' }))).toBe('REFUSED');
    expect(decisionOf(chain, leading({ to: 'v2', by: 'heal' }))).toBe('ADMITTED');
  });

  test.each([['ann@alpha'], ['admin']])('the deletion of a namespace by %s', (user) => {
    const chain = chainOf([SPEC], appVersion);
    const ns = { user, group: '', resource: 'namespaces', namespace: 'prod-web', name: 'prod-web' } as const;
    applied(chain, leading({ to: 'v1' }));
    const removal = gone('uid-ns', ns);
    if (user !== 'admin') approve(chain, removal);
    const leaf = stopped(chain, removal);
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal' }))).toBe('REFUSED');
    report(chain, leaf);
    expect(decisionOf(chain, leading({ to: 'v1', by: 'heal again' }))).toBe('ADMITTED');
  });

  test('a change without votes: it ends no approval', () => {
    const chain = chainOf([SPEC], appVersion);
    applied(chain, leading({ to: 'v1' }));
    const next = leading({ to: 'v2' });
    approve(chain, next);
    report(chain, stopped(chain, leading({ to: 'v1 with a fix' }, ADMIN)));
    expect(decisionOf(chain, next)).toBe('ADMITTED');
  });

  test('but one observer alone cannot say so', () => {
    const chain = chainOf([SPEC], appVersion);
    for (const to of ['v1', 'v2']) applied(chain, leading({ to }));
    const leaf = stopped(chain, leading({ to: 'v1', by: 'rollback' }));
    for (let i = 0; i < 3; i += 1) chain.observe('alpha', [notPersisted(leaf)]);
    chain.advance(LATER_MS).block();
    expect(decisionOf(chain, leading({ to: 'v2', by: 'heal' }))).toBe('REFUSED');
  });
});

// Later rules compare the old object of the request with the reviewed one instead: base.slow.test.ts.
describe('before version 7, a proposal whose object has changed', () => {
  test('ends when its change is requested again', () => {
    const chain = chainOf([SPEC], 6);
    const next = leading({ to: 'v2' });
    const { proposal: open } = chain.review(next).result;
    expect(decisionOf(chain, leading({ to: 'a fix' }, ADMIN))).toBe('ADMITTED');
    const { proposal: newer } = chain.review(next).result;
    expect(chain.proposal(open as number)).toMatchObject({ state: 'SUPERSEDED', endCode: 'GOVERNANCE_OBJECT_CHANGED' });
    expect(chain.proposal(newer as number).state).toBe('OPEN');

    approve(chain, next);
    expect(decisionOf(chain, leading({ to: 'another fix' }, ADMIN))).toBe('ADMITTED');
    expect(decisionOf(chain, next)).toBe('REFUSED');
    expect(chain.state(newer as number)).toBe('APPROVED REVOKED');
  });

  test('keeps its other changes', () => {
    const chain = chainOf([SPEC], 6);
    const make = (name: string): ProposedChange => leading({ to: name }, { operation: 'CREATE', name });
    for (const name of ['web', 'api']) chain.review(make(name));
    expect(decisionOf(chain, leading({ to: 'a fix' }, { ...ADMIN, name: 'web' }))).toBe('ADMITTED');
    expect(chain.review(make('web')).result.proposal).toBe(2);
    expect([1, 2].map((id) => chain.proposal(id).state)).toEqual(['OPEN', 'OPEN']);
  });
});
