import { describe, expect, test } from 'vitest';
import type { ObservedResult } from '../../../../src/modules/admission/types.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { alone, changeOf, notPersisted, persisted } from '../../state-machine/test-chain.ts';
import { DAY_MS, EDITOR, running, Shop, V1, V2 } from './grants/shop.ts';
import { approve, SPEC } from './results/results.ts';

const IN_USE = 'GOVERNANCE_APPROVAL_IN_USE';
const UNSTORED = { ...EDITOR, isStored: false };
const [DEPLOYER, BYSTANDER] = ['ann@alpha', 'dana'];
const JOB = { operation: 'CREATE', group: 'batch', resource: 'jobs', name: 'migrate', resourceVersion: '' } as const;

/** Proposal 1 approves this request once, for the deployer. */
function approved(attributes: Partial<ChangeAttributes>, appVersion: number = SINCE_VERSION.rights) {
  const chain = alone({ appVersion, policies: [{ name: 'production', spec: { ...SPEC, binding: 'diff' } }] }).ready();
  const send = (user: string, more: Partial<ChangeAttributes> = {}) => {
    const { leaf, result } = chain.review(changeOf('approved', { ...attributes, user, ...more }));
    return { leaf, code: result.code };
  };
  const observe = (...results: ObservedResult[]): string => {
    for (const org of ['beta', 'gamma']) chain.observe(org, results);
    return chain.state(1);
  };
  approve(chain, changeOf('approved', { ...attributes, user: DEPLOYER }));
  return { chain, send, observe };
}

describe("P1 a bystander's reservation of a CREATE", () => {
  function takenOver() {
    const made = approved(JOB);
    const [first, second] = [made.send(BYSTANDER, { uid: 'hers' }), made.send(DEPLOYER, { uid: 'his' })];
    expect([first.code, second.code]).toEqual(['OK', 'OK']);
    return { ...made, hers: first.leaf, his: second.leaf };
  }

  test('is taken over once, and only by a named deployer', () => {
    const { send } = approved(JOB);
    const codes = [BYSTANDER, 'erik', DEPLOYER, BYSTANDER, DEPLOYER].map(
      (user, i) => send(user, { uid: `u${i}` }).code,
    );
    expect(codes).toEqual(['OK', IN_USE, 'OK', IN_USE, IN_USE]);
  });

  test('is not taken over under rules 9', () => {
    const { send } = approved(JOB, SINCE_VERSION.grants);
    expect([BYSTANDER, DEPLOYER].map((user) => send(user, { uid: user }).code)).toEqual(['OK', IN_USE]);
  });

  test('is not taken over once a single observer has seen the object', () => {
    const { chain, send } = approved(JOB);
    chain.observe('beta', [persisted(send(BYSTANDER, { uid: 'hers' }).leaf, 'hers')]);
    expect(send(DEPLOYER, { uid: 'his' }).code).toBe(IN_USE);
  });

  test('is not taken over once the gate has seen the object', () => {
    const { chain, send } = approved(JOB);
    send(BYSTANDER, { uid: 'hers' });
    chain.review(changeOf('gone', { ...JOB, operation: 'DELETE', uid: 'hers', user: 'admin' }));
    expect(send(DEPLOYER, { uid: 'his' }).code).toBe(IN_USE);
  });

  test.each(['hers', 'his'] as const)('spends the approval if the stored object is %s', (uid) => {
    const made = takenOver();
    expect(made.observe(notPersisted(uid === 'his' ? made.hers : made.his))).toBe('APPROVED RESERVED');
    expect(made.observe(persisted(made[uid], uid))).toBe('APPROVED EXECUTED');
    expect(made.chain.app.use(1, 0)?.decision).toBe(made[uid]);
  });

  test('frees the approval if neither was stored', () => {
    const { observe, hers, his } = takenOver();
    expect(observe(notPersisted(hers), notPersisted(his))).toBe('APPROVED READY');
  });

  test("does not free the approval if a single observer has seen the bystander's object", () => {
    const { chain, observe, hers, his } = takenOver();
    chain.observe('delta', [persisted(hers, 'hers')]);
    expect(observe(notPersisted(hers), notPersisted(his))).toBe('APPROVED RESERVED');
  });

  test('lets a Job with an approved result run once', () => {
    const shop = new Shop();
    shop.approve([[shop.migration, V1]]);
    expect([shop.ask(shop.migration, V1, UNSTORED), shop.ask(shop.migration, V1)]).toEqual(['apply', 'apply']);
    shop.migration.report();
    expect(shop.migration.put(null).admits(V1)).toBe(false);
  });

  test('does not hold up a recreation if it was sent while the object existed', () => {
    const shop = new Shop();
    shop.release([[shop.migration, V1]]);
    shop.approve([
      [shop.migration, null],
      [shop.migration, V2, null],
    ]);
    expect(shop.ask(shop.migration, V2, { ...EDITOR, isCreate: true })).toBe('apply');
    expect([shop.ask(shop.migration, null), shop.ask(shop.migration, V2)]).toEqual(['apply', 'recreate']);
  });

  test('does not hold up a recreation after the deadline', () => {
    const shop = running();
    shop.approve([
      [shop.web, null],
      [shop.web, V2, null],
    ]);
    shop.ask(shop.web, null);
    shop.pass(DAY_MS);
    expect([shop.ask(shop.web, V2, UNSTORED), shop.ask(shop.web, V2)]).toEqual(['recreate', 'recreate']);
  });
});

describe("P1 a bystander's reservation", () => {
  test.each([
    ['7', 'OK'],
    ['8', IN_USE],
  ])('of an update of version 7, after another admitted write: a deployer at version %s gets %s', (version, code) => {
    const { chain, send } = approved({ resourceVersion: '7' });
    send(BYSTANDER);
    chain.review(changeOf('other', { user: 'admin' }));
    expect(send(DEPLOYER, { resourceVersion: version }).code).toBe(code);
  });

  test('of an eviction is not taken over, because a second one could hit the next Pod of that name', () => {
    const pod = { group: '', resource: 'pods', subresource: 'eviction', name: 'db-0', uid: '' };
    const { send } = approved({ ...JOB, ...pod });
    expect([BYSTANDER, DEPLOYER].map((user) => send(user).code)).toEqual(['OK', IN_USE]);
  });
});

describe('P1 a generated name', () => {
  const GENERATED = { ...JOB, generatedName: true, name: 'migrate-bcdfg' };
  const OTHER = { name: 'migrate-hjklm', uid: 'other' };

  test("spends the approval at a deployer's request", () => {
    const { chain, send } = approved(GENERATED);
    send(DEPLOYER);
    expect(chain.state(1)).toBe('APPROVED EXECUTED');
  });

  test("is observed at a bystander's request, and is never taken over", () => {
    const { send, observe } = approved(GENERATED);
    const { leaf } = send(BYSTANDER);
    expect(send(DEPLOYER, OTHER).code).toBe(IN_USE);
    expect(observe(persisted(leaf))).toBe('APPROVED EXECUTED');
  });

  test("is left to the deployers after a bystander's request was not stored", () => {
    const { send, observe } = approved(GENERATED);
    observe(notPersisted(send(BYSTANDER).leaf));
    expect([BYSTANDER, DEPLOYER].map((user) => send(user, OTHER).code)).toEqual(['GOVERNANCE_OTHER_APPLIER', 'OK']);
  });
});
