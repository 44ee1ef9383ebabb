import { describe, expect, test } from 'vitest';
import { EDITOR, HOOK, NEEDS_VOTES, running, Shop, V1, V2 } from '../grants/shop.ts';
import { NOON } from '../results/governed-object.ts';
import { ARGO, MALLORY, voteScale } from './company.ts';

describe('P1 an approved restart', () => {
  const awaitingRestart = (): Shop => {
    const shop = new Shop();
    shop.release([[shop.web, { ...V1, replicas: 2 }]]);
    shop.approve([[shop.web, { ...V1, replicas: 2, restartedAt: NOON }]]);
    return shop;
  };

  test.each<[string, (shop: Shop) => void]>([
    ['kubectl scale', ({ web }) => voteScale(web, 3)],
    ['a patch', (shop) => void shop.release([[shop.web, { ...V1, replicas: 3 }]])],
  ])('survives an approved scaling by %s', (_how, scale) => {
    const shop = awaitingRestart();
    scale(shop);
    expect(shop.ask(shop.web, { ...V1, replicas: 3, restartedAt: NOON })).toBe('apply');
  });

  test('keeps what others have written since, and brings nothing back', () => {
    const shop = awaitingRestart();
    shop.web.control({ team: 'ops' });
    const restarted = { ...V1, replicas: 2, restartedAt: NOON };
    expect(shop.chain.app.evaluate(shop.web.change(shop.web.live, restarted)).kind).not.toBe('approved');
    expect(shop.ask(shop.web, { ...restarted, team: 'ops' })).toBe('apply');
  });

  test.each([
    ['2026-01-01T13:00:00+01:00', 'apply'],
    ['now; echo unvoted', NEEDS_VOTES],
    [`${NOON}\necho unvoted`, NEEDS_VOTES],
  ])('at %j: %s', (restartedAt, outcome) => {
    const shop = awaitingRestart();
    expect(shop.ask(shop.web, { ...V1, replicas: 2, restartedAt }, EDITOR)).toBe(outcome);
  });
});

test('P1 a new image brings no text into the annotation of a restart', () => {
  const shop = running();
  shop.approve([[shop.web, V2]]);
  expect(shop.ask(shop.web, { ...V2, restartedAt: 'now; echo unvoted' }, EDITOR)).toBe(NEEDS_VOTES);
});

test('P1 an approval that sets replicas does not undo a later vote on them', () => {
  const shop = new Shop();
  shop.release([[shop.web, { ...V1, replicas: 2 }]]);
  shop.approve([[shop.web, { ...V2, replicas: 3 }]]);
  voteScale(shop.web, 10);
  expect(shop.ask(shop.web, { ...V2, replicas: 3 })).toBe(NEEDS_VOTES);
});

test('P1 a proposal without a list of grants, as an earlier plugin sends it, has only its first uses', () => {
  const shop = running();
  const { chain, web, migration } = shop;
  chain.propose('alpha', [web.change(V1, V2), migration.change(null, HOOK)], { listsGrants: false });
  web.approve(chain.app.liveProposals().at(-1)?.id);
  expect([web.admits(V2), migration.admits(HOOK)]).toEqual([true, true]);
  expect([web.admits(V1), migration.admits(null), migration.put(null).admits(HOOK)]).toEqual([false, false, false]);
});

test('P1 the API server may repeat the admission of a first use whose proposal has no list of grants', () => {
  const shop = running();
  const { chain, web } = shop;
  chain.propose('alpha', [web.change(V1, V2)], { listsGrants: false });
  web.approve(chain.app.liveProposals().at(-1)?.id);
  expect(shop.ask(web, V2, { isStored: false })).toBe('apply');
  expect(shop.ask(web, V2)).toBe('apply');
});

test('P1 an editor who sends an approved Job in vain holds it against Argo CD only once', () => {
  const shop = new Shop();
  shop.approve([[shop.migration, V1]]);
  const round = (): string[] => [
    shop.ask(shop.migration, V1, { ...MALLORY, isStored: false }),
    shop.ask(shop.migration, V1, ARGO),
  ];
  expect(round()).toEqual(['apply', 'GOVERNANCE_APPROVAL_IN_USE']);
  shop.pass(70_000);
  expect(round()).toEqual(['apply', 'apply']);
});
