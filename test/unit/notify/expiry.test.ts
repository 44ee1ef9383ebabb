import { expect, test } from 'vitest';
import { expiringTickets } from '../../../src/notify/expiry.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import { decide } from '../modules/committee/set-changes.ts';
import { DAY_MS, issue, ticketed, ticketsOf } from '../modules/emergency/tickets.ts';

test("an organisation is told two weeks before a member's last tickets expire, until they are renewed", () => {
  const chain = ticketed();
  const { untilMs, org } = ticketsOf(chain)[0]!;
  const at = (days: number, own = org): string[] =>
    expiringTickets(chain.app, own, untilMs + days * DAY_MS).map(
      ({ state, remindMs = 0 }) => `${state}, again in ${remindMs / DAY_MS}`,
    );
  expect([-15, -14, -7, 0, 15].map((days) => at(days))).toEqual([
    [],
    ['expiring, again in 7'],
    ['expiring, again in 1'],
    ['expired, again in 1'],
    [],
  ]);
  expect(at(-7, 'gamma' as OrgId)).toEqual([]);
  decide(chain, [issue({ untilMs: untilMs + 90 * DAY_MS })]);
  expect(at(-7)).toEqual([]);
});
