import { describe, expect, test } from 'vitest';
import type { OrgId } from '../../../../../src/types/brand.ts';
import { START_MS } from '../../../state-machine/test-chain.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS, NEEDS_VOTES, RELEASE, running, Shop, V1, V2 } from './shop.ts';
import { NOON } from '../results/governed-object.ts';

const notBeforeMs = START_MS + 2 * DAY_MS;
const notAfterMs = notBeforeMs + 4 * HOUR_MS;

function brake({ chain }: Shop, forMs: number): void {
  const everything = { clusters: ['*'], match: [{}], reason: 'odd images', nonce: 'n', forMs };
  expect(chain.verdict({ kind: 'brake', org: 'delta' as OrgId, member: 'ann', ...everything })).toBe('DONE OK');
}

describe('P1 a window', () => {
  test.each([
    ['just before it', notBeforeMs - 1, 'GOVERNANCE_WINDOW_NOT_OPEN'],
    ['at its start', notBeforeMs, 'apply'],
    ['just before its end', notAfterMs - 1, 'apply'],
    ['just after it', notAfterMs + 1, NEEDS_VOTES],
  ])('decides a request %s', (_, timeMs, outcome) => {
    const shop = running();
    shop.approve([[shop.web, V2]], { notBeforeMs, notAfterMs });
    shop.chain.nowMs = timeMs;
    expect(shop.ask(shop.web, V2)).toBe(outcome);
    expect(shop.chain.app.liveProposals().length).toBeLessThan(2);
  });

  test.each([
    ['in the past', { notAfterMs: START_MS }],
    ['empty', { notBeforeMs, notAfterMs: notBeforeMs }],
    ['too far away', { notBeforeMs: START_MS + 31 * DAY_MS }],
  ])('is refused if it is %s', (_, terms) => {
    const shop = new Shop();
    expect(shop.propose([[shop.web, V1]], terms)).toContain('GOVERNANCE_WINDOW');
  });

  test('under rules 9, ends the way forward, but neither drift correction nor the rollback', () => {
    const shop = running({ appVersion: 9 });
    shop.release([[shop.web, V2]], { notAfterMs: START_MS + MINUTE_MS });
    shop.pass(5 * MINUTE_MS);
    expect(shop.ask(shop.web.put(V1), V2)).toBe('keep');
    expect(shop.ask(shop.web, V1)).toBe('restore');
    expect(shop.ask(shop.web, V2)).toBe(NEEDS_VOTES);
  });

  test.each([
    ['does not move an end that voters signed', { notBeforeMs, notAfterMs }, notAfterMs],
    ['otherwise gives back only the time that it took from it', { notBeforeMs }, notBeforeMs + 80 * MINUTE_MS],
  ])('and a brake, which %s', (_, terms, deadlineMs) => {
    const shop = running();
    const id = shop.approve([[shop.web, V2]], terms);
    shop.chain.nowMs = notBeforeMs - 10 * MINUTE_MS;
    brake(shop, 30 * MINUTE_MS);
    shop.pass(20 * MINUTE_MS);
    expect(shop.ask(shop.web, V2)).toBe('GOVERNANCE_BRAKE');
    expect(shop.chain.proposal(id).deadlineExecutionMs).toBe(deadlineMs);
  });
});

describe('P1 the time for a rollback', () => {
  test.each([
    [{}, 59, 'restore'],
    [{}, 60, NEEDS_VOTES],
    [{ rollback: '5m' }, 5, NEEDS_VOTES],
    [{ rollback: '96h' }, 95 * 60, 'restore'],
    [{ rollback: '96h' }, 96 * 60, NEEDS_VOTES],
  ])('with the deadlines %j, after %i minutes: %s', (deadlines, minutes, outcome) => {
    const shop = running({ spec: { deadlines } });
    shop.release([[shop.web, V2]]);
    shop.pass(minutes * MINUTE_MS);
    expect(shop.ask(shop.web, V1)).toBe(outcome);
  });

  test('under rules 9, begins with the last change of a release, and a brake pauses it', () => {
    const shop = running({ appVersion: 9 });
    shop.approve(
      [
        [shop.web, V2],
        [shop.firewall, V1],
      ],
      RELEASE,
    );
    expect(shop.ask(shop.web, V2)).toBe('apply');
    shop.pass(50 * MINUTE_MS);
    expect(shop.ask(shop.firewall, V1)).toBe('apply');
    brake(shop, 30 * MINUTE_MS);
    shop.pass(89 * MINUTE_MS);
    expect(shop.ask(shop.web, V1)).toBe('restore');
    shop.pass(MINUTE_MS);
    expect(shop.ask(shop.firewall, null)).toBe(NEEDS_VOTES);
  });

  test.each([
    ['5m', 30, NEEDS_VOTES],
    ['24h', 120, 'restore'],
  ])('of %s is neither reopened nor ended by a restart after %i minutes', (rollback, minutes, outcome) => {
    const shop = running({ spec: { deadlines: { rollback } } });
    shop.release([[shop.web, V2]]);
    shop.pass(minutes * MINUTE_MS);
    shop.release([[shop.web, { ...V2, restartedAt: NOON }]]);
    expect(shop.ask(shop.web, { ...V1, restartedAt: NOON })).toBe(outcome);
  });
});
