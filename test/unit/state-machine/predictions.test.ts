import { describe, expect, test } from 'vitest';
import type { ProposedChange } from '../../../src/modules/proposals/types.ts';
import { grantAccess, restart } from '../modules/access/grants.ts';
import { HOUR_MS, MINUTE_MS, V1, V2, type Shop } from '../modules/admission/grants/shop.ts';
import { leading } from '../modules/admission/results/results.ts';
import { company } from '../modules/admission/rights/company.ts';
import { emergencyGenesis, engageBrake, openBreakGlass } from '../modules/emergency/acts.ts';
import { alone, ORGS, type TestChain } from './test-chain.ts';

/** Each prepares a request whose answer changes after an hour. */
const CASES: readonly (readonly [string, before: string, after: string, (shop: Shop) => ProposedChange])[] = [
  [
    'an unused approval',
    'approved',
    'needs-votes',
    (shop) => {
      shop.approve([[shop.web, V2]]);
      return shop.web.change(V1, V2);
    },
  ],
  [
    'a rollback',
    'approved',
    'needs-votes',
    (shop) => {
      shop.release([[shop.web, V2]]);
      return shop.web.change(V2, V1);
    },
  ],
  [
    "a repair of drift by the proposal's user",
    'approved',
    'needs-votes',
    ({ web }) => {
      web.control({ image: 'drift' });
      return web.change(web.live, V1);
    },
  ],
  [
    'an approval for later',
    'needs-votes',
    'approved',
    (shop) => {
      shop.approve([[shop.web, V2]], { notBeforeMs: shop.chain.nowMs + HOUR_MS });
      return shop.web.change(V1, V2);
    },
  ],
  [
    'an access',
    'access',
    'needs-votes',
    ({ chain }) => {
      grantAccess(chain);
      return restart();
    },
  ],
  [
    'break-glass',
    'emergency',
    'needs-votes',
    ({ chain, web }) => {
      openBreakGlass(chain);
      return web.change(V1, V2);
    },
  ],
  [
    'a brake',
    'braked',
    'approved',
    (shop) => {
      shop.approve([[shop.web, V2]], { notAfterMs: shop.chain.nowMs + 2 * HOUR_MS });
      engageBrake(shop.chain, 'delta');
      return shop.web.change(V1, V2);
    },
  ],
];

function expectPrediction(chain: TestChain, change: ProposedChange, kind: string): void {
  expect(chain.app.evaluate(change).kind).toBe(kind);
  const real = chain.prepare([chain.attest(change, 'alpha')]).txs[0]?.result.decision;
  expect(real).toBe(['needs-votes', 'braked'].includes(kind) ? 'REFUSED' : 'ADMITTED');
}

describe('P1 on an idle chain, a prediction agrees with the real request', () => {
  test.for(CASES)('before and after the deadline of %s', ([, before, after, prepare]) => {
    const shop = company();
    const change = prepare(shop);
    expectPrediction(shop.chain.advance(HOUR_MS - MINUTE_MS), change, before);
    expectPrediction(shop.chain.advance(2 * MINUTE_MS), change, after);
  });

  test('when delayed changes of a policy become due, one after the other', () => {
    const chain = alone(emergencyGenesis({ configPolicy: { delayMs: HOUR_MS } })).ready();
    const { name, spec, digest } = chain.policies()[0]!;
    const ofDev = { ...spec, match: [{ ...spec.match[0], namespaces: ['dev'] }] };
    chain.configure('alpha', [{ type: 'policy-put', name: 'dev', spec: ofDev, replaces: null }] as never);
    for (const org of ORGS.slice(0, 3)) chain.vote(org, 1);
    chain.advance(10 * MINUTE_MS).configure('alpha', [{ type: 'policy-delete', name, replaces: digest }]);
    for (const org of ORGS.slice(0, 3)) chain.vote(org, 2);
    const [inDev, inProduction] = [leading({ to: 'v1' }, { namespace: 'dev' }), leading({ to: 'v1' })];

    expectPrediction(chain, inDev, 'unmatched');
    expectPrediction(chain.advance(55 * MINUTE_MS), inDev, 'needs-votes');
    expectPrediction(chain, inProduction, 'needs-votes');
    expectPrediction(chain.advance(10 * MINUTE_MS), inProduction, 'unmatched');
    expect(chain.policies().map((policy) => policy.name)).toEqual([name]);
  });
});

test('a prediction uses the newest block, even if as many deadlines have passed as before it', () => {
  const shop = company();
  const { chain, web } = shop;
  engageBrake(chain, 'delta', MINUTE_MS);
  expect(chain.advance(2 * MINUTE_MS).app.evaluate(web.change(V1, V2)).kind).toBe('needs-votes');
  shop.approve([[web, V2]]);
  engageBrake(chain, 'beta', MINUTE_MS);
  expect(chain.advance(2 * MINUTE_MS).app.evaluate(web.change(V1, V2)).kind).toBe('approved');
});

test("a node whose clock is behind predicts by the chain's time", () => {
  const shop = company();
  shop.release([[shop.web, V2]]);
  shop.pass(2 * HOUR_MS);
  expect(shop.chain.advance(-2 * HOUR_MS).app.evaluate(shop.web.change(V2, V1)).kind).toBe('needs-votes');
});

test('a refusal tells the member on call how much of the break-glass is left now', () => {
  const { chain, web } = company();
  openBreakGlass(chain);
  const breakGlass = () => chain.app.senderOf(web.change(V1, V2).attributes)?.breakGlass;
  chain.advance(45 * MINUTE_MS);
  expect(breakGlass()).toMatchObject({ state: 'open', leftMs: 15 * MINUTE_MS });
  chain.advance(20 * MINUTE_MS);
  expect(breakGlass()).toMatchObject({ leftMs: 0, usesLeft: 0 });
});

test('a node does not refuse from its own state for a brake that has ended', () => {
  const shop = company();
  shop.approve([[shop.web, V2]]);
  engageBrake(shop.chain, 'delta', MINUTE_MS);
  expect(shop.chain.app.brakeOn(shop.web.change(V1, V2))).toMatchObject({ org: 'delta' });
  expect(shop.chain.advance(2 * MINUTE_MS).app.brakeOn(shop.web.change(V1, V2))).toBeNull();
});
