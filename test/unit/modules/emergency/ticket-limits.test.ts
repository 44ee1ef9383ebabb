import { expect, test } from 'vitest';
import type { ClusterId, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { emergencyGenesis } from './acts.ts';
import { decide } from '../committee/set-changes.ts';
import { alone, START_MS, type TestChain } from '../../state-machine/test-chain.ts';
import { DAY_MS, fix, issue, ticketed, ticketsOf, use } from './tickets.ts';

const INVALID = 'REFUSED GOVERNANCE_CONFIG_INVALID';
const newChain = (): TestChain => alone(emergencyGenesis()).ready();

test('one proposal issues tickets only once, because its number names them', () => {
  expect(newChain().configure('alpha', [issue(), issue({ org: 'beta' })])).toBe(INVALID);
});

test('tickets of 32 proposals may be valid at a time, and there is room again when they end', () => {
  const chain = newChain();
  for (let id = 1; id <= 32; id += 1) {
    chain.configure('alpha', [issue()]);
    chain.block(...['alpha', 'beta', 'gamma'].map((org) => chain.sign(chain.ballot(org, id))));
  }
  expect(ticketsOf(chain)).toHaveLength(32);
  chain.nowMs = START_MS + DAY_MS - 1;
  const later = issue({ untilMs: START_MS + 2 * DAY_MS });
  expect([chain.configure('alpha', [later]), chain.configure('alpha', [later])]).toEqual([INVALID, 'DONE OK']);
});

test.each([
  [-1, [1, 2]],
  [0, [2]],
])('%i ms after their last 90 days, a new vote leaves the tickets of proposals %j in the state', (ms, ids) => {
  const chain = newChain();
  decide(chain, [issue()]);
  const endMs = START_MS + 91 * DAY_MS;
  chain.nowMs = endMs - 1_000;
  chain.configure('alpha', [issue({ untilMs: endMs + DAY_MS })]);
  for (const org of ['alpha', 'beta']) chain.vote(org, 2);
  chain.nowMs = endMs + ms;
  chain.vote('gamma', 2);
  expect(ticketsOf(chain).map(({ id }) => id)).toEqual(ids);
});

test('a ticket cannot be made ready in another cluster, although its owner has a user there', () => {
  const genesis = emergencyGenesis({ hooks: 2 });
  const cluster = 'shop' as ClusterId;
  const chain = alone({
    ...genesis,
    clusters: [...genesis.clusters, { ...genesis.clusters[0]!, name: cluster }],
    bindings: [...genesis.bindings, { ...genesis.bindings[0]!, cluster }],
  });
  decide(chain, [issue()]);
  const request = { cluster, user: 'ann@alpha', org: 'alpha' as OrgId, nowMs: chain.nowMs };
  expect(chain.app.ticketProblem(request, use(chain))).toBe('it is for cluster prod');
});

test('the record of a node that the ticket does not name this time is no witness', () => {
  const chain = ticketed();
  const record = (node: string, orgs: readonly string[]): string =>
    chain.verdict({
      kind: 'mutation',
      node: node as ValidatorId,
      attestation: { ...fix(), admissionUid: 'review' },
      ticket: use(chain, { orgs: orgs as OrgId[] }),
    });
  expect([record('gamma', ['alpha', 'gamma']), record('alpha', ['alpha', 'beta'])]).toEqual([
    'WAITING OK',
    'WAITING OK',
  ]);
});
