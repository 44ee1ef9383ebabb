import { describe, expect, it } from 'vitest';
import { APP_VERSION_NEWEST } from '../../src/ledger/index.ts';
import { scenarioOf } from './scenarios/scenario.ts';
import { rulesOf } from './world/rules.ts';
import { World } from './world/world.ts';

const all = Array.from({ length: 1_000 }, (_, i) => scenarioOf(i + 1));
const drawn = all.map(rulesOf);

describe('the rules that a seed draws', () => {
  it('are mostly the newest, with and without receipts', () => {
    const newest = drawn.filter(({ first }) => first === APP_VERSION_NEWEST);
    expect(newest.filter(({ hasReceipts }) => hasReceipts).length).toBeGreaterThan(all.length / 3);
    expect(newest.filter(({ hasReceipts }) => !hasReceipts).length).toBeGreaterThan(all.length / 3);
  });

  it('are otherwise any older version, which is upgraded to the newest', () => {
    expect(drawn.filter(({ first }) => first < APP_VERSION_NEWEST).length).toBeGreaterThan(all.length / 6);
    expect(new Set(drawn.map(({ first }) => first)).size).toBe(APP_VERSION_NEWEST);
    expect(new Set(drawn.map(({ last }) => last))).toEqual(new Set([APP_VERSION_NEWEST]));
  });

  it('give way to a pinned version, which stays', () => {
    for (const options of all.slice(0, 20))
      expect(rulesOf({ ...options, rules: 3 })).toEqual({ first: 3, last: 3, hasReceipts: false });
  });

  it('have receipts if a pinned version leaves the choice, unless they are turned off', () => {
    for (const options of all.slice(0, 20)) {
      expect(rulesOf({ ...options, rules: 7 }).hasReceipts).toBe(true);
      expect(rulesOf({ ...options, rules: 7, receipts: 'off' }).hasReceipts).toBe(false);
    }
  });

  it('are those of the run: its chain goes from version 1 to the newest', async () => {
    const seed = drawn.findIndex(({ first }) => first === 1) + 1;
    const world = new World({
      seed,
      nodes: 4,
      byzantine: 0,
      heights: 3,
      stormMs: 1_000,
      phases: 'short',
      without: ['set-change'],
    });
    const version = (): number => world.checker.chain.reference.info().appVersion;
    expect(version()).toBe(1);
    expect((await world.run()).violation).toBeUndefined();
    expect(version()).toBe(APP_VERSION_NEWEST);
  });
});
