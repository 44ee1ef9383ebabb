import { describe, expect, test } from 'vitest';
import type { BallotChoice } from '../../../../src/modules/proposals/types.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { alone, ORGS } from '../../state-machine/test-chain.ts';
import { DAY_MS, EDITOR, HELM, HOOK, NEEDS_VOTES, RELEASE, running, Shop, V1, V2 } from '../admission/grants/shop.ts';
import { SPEC } from '../admission/results/results.ts';
import { decideByAll, freeze, removal } from '../committee/member-keys.ts';
import { requiring, team } from '../committee/teams.ts';

const REJECTED = 'GOVERNANCE_REJECTED';

/** Ann of beta and of gamma have approved, each with sequence 1. */
const change = ({ chain }: Shop, org: string, id: number, choice: BallotChoice = 'reject'): string =>
  chain.vote(org, id, { choice, sequence: 2, reason: 'bad image' });

/** A list of which only `settings` is applied. */
function begun(shop = running()): { readonly shop: Shop; readonly id: number } {
  const id = shop.approve(
    [
      [shop.settings, V1],
      [shop.web, V2],
    ],
    RELEASE,
  );
  expect(shop.ask(shop.settings, V1)).toBe('apply');
  return { shop, id };
}

describe('P1 an approval that has begun', () => {
  test('is stopped by a rejection, which stands against refusals and leaves the admitting ballots', () => {
    const { shop, id } = begun();
    const { votes } = shop.chain.proposal(id);
    expect(change(shop, 'gamma', id)).toBe('DONE OK');
    expect(shop.chain.proposal(id)).toMatchObject({ votes, unused: 'REVOKED', stop: { by: 'gamma/ann' } });
    expect([shop.ask(shop.web, V2), shop.ask(shop.web, V2, EDITOR)]).toEqual([REJECTED, REJECTED]);
    expect(shop.ask(shop.settings, null)).toBe('remove');
    expect(change(shop, 'beta', id)).toBe('REFUSED GOVERNANCE_PROPOSAL_CLOSED');
    shop.release([[shop.web, V2]]);
  });

  test.each([
    ['an abstention', (shop: Shop, id: number) => change(shop, 'gamma', id, 'abstain')],
    ['a withdrawal', ({ chain }: Shop, id: number) => chain.withdraw('alpha', id)],
    ['a frozen signer', ({ chain }: Shop) => freeze(chain, 'gamma', 'ann')],
  ])('is stopped by %s, after which a refusal opens another proposal', (_, stop) => {
    const { shop, id } = begun();
    expect(stop(shop, id)).toBe('DONE OK');
    expect(shop.chain.proposal(id).stop).toBeDefined();
    expect(shop.ask(shop.web, V2)).toBe(NEEDS_VOTES);
  });

  test('goes on while the other approvals suffice', () => {
    const shop = running();
    const id = shop.approve([
      [shop.settings, V1],
      [shop.firewall, V1],
      [shop.web, V2],
    ]);
    shop.chain.vote('delta', id);
    shop.ask(shop.settings, V1);
    change(shop, 'gamma', id);
    expect(shop.ask(shop.firewall, V1)).toBe('apply');
    shop.chain.vote('gamma', id, { choice: 'abstain', sequence: 4 });
    expect(shop.chain.vote('gamma', id, { choice: 'reject', sequence: 3 })).toBe(
      'REFUSED GOVERNANCE_BALLOT_SUPERSEDED',
    );
    change(shop, 'delta', id);
    expect(shop.ask(shop.web, V2)).toBe(REJECTED);
  });

  test('returns after a rollback while the rest of it can still be applied', () => {
    const { shop } = begun();
    expect([shop.ask(shop.settings, null), shop.ask(shop.settings, V1)]).toEqual(['remove', 'reapply']);
  });

  test('takes no further approval, and no withdrawal but that of its proposer', () => {
    const { shop, id } = begun();
    expect(shop.chain.vote('delta', id)).toBe('REFUSED GOVERNANCE_BALLOT_IN_USE');
    expect(shop.chain.withdraw('beta', id)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    expect(shop.ask(shop.web, V2)).toBe('apply');
  });

  test('cannot be stopped under rules 9', () => {
    const { shop, id } = begun(running({ appVersion: SINCE_VERSION.grants }));
    expect(change(shop, 'gamma', id)).toBe('REFUSED GOVERNANCE_BALLOT_IN_USE');
    expect(shop.chain.withdraw('alpha', id)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
  });

  test('that a refusal opened is stopped by its voters', () => {
    const shop = running();
    const id = shop.web.voted(V2);
    expect(shop.chain.withdraw('alpha', id)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    change(shop, 'gamma', id);
    expect([shop.ask(shop.web, V1), shop.ask(shop.web, V2)]).toEqual(['restore', REJECTED]);
  });

  test('with a request that was never stored does not serve it again', () => {
    const shop = running();
    const id = shop.approve([[shop.web, V2]]);
    shop.ask(shop.web, V2, { isStored: false });
    change(shop, 'gamma', id);
    expect(shop.ask(shop.web, V2)).toBe('GOVERNANCE_APPROVAL_IN_USE');
    shop.web.report();
    expect([shop.chain.state(id), shop.ask(shop.web, V2)]).toEqual(['APPROVED REVOKED', REJECTED]);
  });

  test('still completes a recreation', () => {
    const shop = running();
    const id = shop.approve([
      [shop.web, null],
      [shop.web, V2, null],
      [shop.settings, V1],
    ]);
    shop.ask(shop.web, null);
    change(shop, 'gamma', id);
    expect([shop.ask(shop.settings, V1), shop.ask(shop.web, V2)]).toEqual([REJECTED, 'recreate']);
  });

  test('leaves no rejection in the state after its retirement', () => {
    const { shop, id } = begun();
    change(shop, 'gamma', id);
    shop.pass(400 * DAY_MS);
    expect(shop.chain.app.proposal(id)).toBeUndefined();
    expect(shop.chain.proposal(shop.web.propose(V1, V2)!).rejections).toBeUndefined();
  });
});

describe('P1 an approval that is wholly applied', () => {
  function released(shop = running()): { readonly shop: Shop; readonly id: number } {
    const id = shop.release(
      [
        [shop.web, V2],
        [shop.migration, HOOK],
      ],
      HELM,
      { test: [shop.probe, HOOK] },
    );
    return { shop, id };
  }
  const isForward = (shop: Shop): readonly boolean[] => [
    shop.migration.put(null).admits(HOOK),
    shop.probe.admits(HOOK),
    shop.web.admits(V1) && shop.web.admits(V2),
  ];

  test('has retries, tests and the return from a rollback', () => {
    expect(isForward(released().shop)).toEqual([true, true, true]);
  });

  test.each([
    ['a rejection', (shop: Shop, id: number) => change(shop, 'gamma', id)],
    ['a withdrawal', ({ chain }: Shop, id: number) => chain.withdraw('alpha', id)],
    ['a frozen signer', ({ chain }: Shop) => freeze(chain, 'gamma', 'ann')],
    ['a signer who leaves', ({ chain }: Shop) => decideByAll(chain, [removal(chain, 'gamma', 'ann')], ORGS)],
  ])('loses them by %s, and keeps its rollback and its ballots', (_, stop) => {
    const { shop, id } = released();
    const { votes } = shop.chain.proposal(id);
    stop(shop, id);
    expect(isForward(shop)).toEqual([false, false, false]);
    expect(shop.web.live).toEqual(V1);
    expect(shop.chain.proposal(id).votes).toEqual(votes);
  });

  test('does not count a signer who was frozen since', () => {
    const shop = running();
    const id = shop.approve([[shop.web, V2]]);
    shop.chain.vote('delta', id);
    shop.ask(shop.web, V2);
    freeze(shop.chain, 'delta', 'ann');
    expect(shop.chain.proposal(id).stop).toBeUndefined();
    change(shop, 'gamma', id);
    expect(shop.chain.proposal(id).stop).toBeDefined();
  });

  test('does not count a named approver who has left the team since', () => {
    const chain = alone({ appVersion: SINCE_VERSION.rights, policies: [{ name: 'production', spec: SPEC }] }).ready();
    const require = { approvers: [{ teams: ['security'], count: 1 }] };
    const security = team(chain, 'security', 'beta/ann', 'gamma/ann');
    expect(decideByAll(chain, [security, requiring(chain, require)], ORGS)).toBe('EXECUTED');
    const shop = new Shop({ chain });
    const id = shop.release([[shop.web, V1]]);
    decideByAll(chain, [team(chain, 'security', 'gamma/ann')], ORGS);
    change(shop, 'gamma', id);
    expect(chain.proposal(id).stop).toBeDefined();
  });
});
