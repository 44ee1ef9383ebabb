import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { Brake } from '../../../../src/modules/emergency/types.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { applied, approve, DEPLOYED, keeping, leading } from '../admission/results/results.ts';
import {
  alone,
  ORGS,
  persisted,
  sha256,
  signerOf,
  TestChain,
  type ChainOptions,
} from '../../state-machine/test-chain.ts';
import { freeze } from '../committee/member-keys.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const policies = [{ name: 'production', spec: DEPLOYED }];
const options = { policies } as const;
const chainOf = (more: ChainOptions = {}): TestChain => new TestChain({ ...options, ...more }).ready();

let nonce = 0;
const brake = (org: string, more: object = {}) =>
  ({
    kind: 'brake',
    org: org as OrgId,
    member: 'ann',
    nonce: `n${(nonce += 1)}`,
    clusters: ['*'],
    match: [{}],
    reason: 'odd images',
    forMs: HOUR_MS,
    ...more,
  }) as const;
const brakes = (chain: TestChain): readonly Brake[] =>
  JSON.parse(Buffer.from(chain.app.stateGet('brakes') ?? Buffer.from('[]')).toString()) as Brake[];
const set = (chain: TestChain, org: string, untilMs: number): ConfigChange => {
  const found = brakes(chain).find((one) => one.org === org) as Brake;
  return { type: 'brake-set', org: org as OrgId, untilMs, replaces: versionHash(sha256, found) };
};
function decide(chain: TestChain, change: ConfigChange): string {
  const proposed = chain.configure('delta', [change]);
  if (proposed !== 'DONE OK') return proposed;
  const id = chain.app.liveProposals().at(-1)!.id;
  for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, id);
  return chain.state(id);
}
const codeOf = (chain: TestChain, change = keeping('v1')): string => {
  const { decision, code } = chain.review(change).result;
  return `${decision} ${code}`;
};

describe('a brake', () => {
  test('of one organisation stops what was approved, without a vote, and ends by itself', () => {
    const chain = chainOf();
    const id = applied(chain, keeping('v1'));
    expect(chain.verdict(brake('delta'))).toBe('DONE OK');
    expect(chain.review(keeping('v1')).result).toMatchObject({
      decision: 'REFUSED',
      code: 'GOVERNANCE_BRAKE',
      proposal: id,
    });
    expect(chain.app.brakeOn(keeping('v1'))).toMatchObject({ org: 'delta', reason: 'odd images' });
    expect(chain.app.evaluate(keeping('v1'))).toMatchObject({ kind: 'braked', brake: { org: 'delta' } });
    chain.advance(HOUR_MS - 10).block();
    expect(codeOf(chain)).toBe('REFUSED GOVERNANCE_BRAKE');
    // A node whose clock has passed its end requests a block, because nodes answer from the last one.
    const { untilMs } = brakes(chain)[0]!;
    expect(chain.app.nextDue()).toEqual({ id: 'brake/delta', dueMs: untilMs });
    chain.nowMs = untilMs;
    chain.block();
    expect(chain.app.brakeOn(keeping('v1'))).toBeNull();
    expect(codeOf(chain)).toBe('ADMITTED OK');
  });

  test('covers what it names, and nothing that no policy matches', () => {
    const chain = chainOf();
    applied(chain, keeping('v1'));
    const service = leading({ to: 's' }, { group: '', resource: 'services' });
    applied(chain, service);
    const match = [{ resources: [{ group: 'apps', resource: 'deployments/*' }], namespaces: ['prod-web'] }];
    chain.run(brake('beta', { match }));
    expect(codeOf(chain)).toBe('REFUSED GOVERNANCE_BRAKE');
    expect(codeOf(chain, service)).toBe('ADMITTED OK');
    chain.run(brake('delta'));
    expect(codeOf(chain, service)).toBe('REFUSED GOVERNANCE_BRAKE');
    expect(codeOf(chain, leading({ to: 'x' }, { namespace: 'dev' }))).toBe('ADMITTED OK');
    const other = chainOf();
    applied(other, keeping('v1'));
    other.run(brake('beta', { clusters: ['staging'] }));
    expect(codeOf(other)).toBe('ADMITTED OK');
  });

  test.each<[string, Partial<ChangeAttributes>]>([
    [
      'deleting the namespace',
      { operation: 'DELETE', group: '', resource: 'namespaces', name: 'prod-web', namespace: 'prod-web' },
    ],
    ['another owner, who is deleted', { paths: ['/metadata/ownerReferences/0'] }],
    ['an eviction', { operation: 'CREATE', group: '', resource: 'pods', subresource: 'eviction' }],
    ['a scale', { subresource: 'scale' }],
  ])('has no way around it: %s', (_name, attributes) => {
    const chain = chainOf();
    const change = leading({ to: 'gone' }, attributes);
    approve(chain, change);
    const resources = [
      { group: 'apps', resource: 'deployments/*' },
      { group: '', resource: 'pods/*' },
    ];
    chain.run(brake('delta', { match: [{ resources, namespaces: ['prod-web'] }] }));
    expect(codeOf(chain, change)).toBe('REFUSED GOVERNANCE_BRAKE');
  });

  test('stops no vote, proposal, key, observation or report', () => {
    const chain = chainOf();
    const { leaf } = chain.review(leading({ to: 'free' }, { namespace: 'dev' }));
    chain.run(brake('delta'));
    const { proposal } = chain.review(leading({ to: 'v2' })).result;
    const id = proposal as number;
    chain.held(id);
    expect([chain.vote('beta', id), chain.vote('gamma', id)]).toEqual(['DONE OK', 'DONE OK']);
    expect(chain.state(id)).toBe('APPROVED READY');
    expect(chain.propose('beta', [leading({ to: 'v3' })])).toBe('DONE OK');
    expect(chain.withdraw('beta', id + 1)).toBe('DONE OK');
    const member = { name: 'new', key: signerOf('new').publicKey, roles: ['member'] as const };
    const put: ConfigChange = { type: 'member-put', org: 'beta' as OrgId, member, replaces: null };
    expect(decide(chain, put)).toBe('EXECUTED');
    expect(chain.observe('beta', [persisted(leaf)])).toBe('DONE OK');
  });

  test('needs a role, and a day between two of one organisation', () => {
    const chain = chainOf();
    expect(chain.verdict(brake('beta', { member: 'eve' }))).toBe('REFUSED GOVERNANCE_ROLE');
    expect(chain.verdict(brake('beta', { forMs: MINUTE_MS }))).toBe('DONE OK');
    chain.advance(DAY_MS).block();
    expect(chain.verdict(brake('beta', { member: 'bob' }))).toBe('REFUSED GOVERNANCE_BRAKE_AGAIN');
    chain.advance(MINUTE_MS).block();
    expect(chain.verdict(brake('beta', { member: 'bob' }))).toBe('DONE OK');
  });

  test('is in no block of older rules, also as part of a proposal', () => {
    const chain = new TestChain({ appVersion: 3 }, true, 3).ready();
    expect(chain.verdict(brake('beta'))).toBe('LEDGER_RULES');
    const replaces = versionHash(sha256, chain.genesis.configPolicy);
    expect(chain.configure('beta', [{ type: 'brake-set', org: 'beta' as OrgId, untilMs: 0, replaces }])).toBe(
      'LEDGER_RULES',
    );
  });
});

describe('a vote on a brake', () => {
  const slow = { configPolicy: { delayMs: DAY_MS } };

  test('releases it without the delay of the configuration, and does not allow the next one sooner', () => {
    const chain = chainOf(slow);
    applied(chain, keeping('v1'));
    chain.run(brake('alpha'));
    const { againMs } = brakes(chain)[0]!;
    expect(decide(chain, set(chain, 'alpha', 0))).toBe('EXECUTED');
    expect(codeOf(chain)).toBe('ADMITTED OK');
    expect(brakes(chain)).toMatchObject([{ org: 'alpha', againMs }]);
    expect(chain.verdict(brake('alpha'))).toBe('REFUSED GOVERNANCE_BRAKE_AGAIN');
    expect(decide(chain, set(chain, 'alpha', 0))).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
  });

  test('extends it by up to a day, and the pause with it', () => {
    const chain = chainOf(slow);
    applied(chain, keeping('v1'));
    chain.run(brake('alpha'));
    const end = chain.nowMs + 20 * HOUR_MS;
    expect(decide(chain, set(chain, 'alpha', chain.nowMs + DAY_MS + HOUR_MS))).toBe(
      'REFUSED GOVERNANCE_CONFIG_INVALID',
    );
    expect(decide(chain, set(chain, 'alpha', end))).toBe('EXECUTED');
    chain.advance(19 * HOUR_MS).block();
    expect(codeOf(chain)).toBe('REFUSED GOVERNANCE_BRAKE');
    chain.nowMs = end;
    chain.block();
    expect(codeOf(chain)).toBe('ADMITTED OK');
    chain.advance(DAY_MS - MINUTE_MS).block();
    expect(chain.verdict(brake('alpha'))).toBe('REFUSED GOVERNANCE_BRAKE_AGAIN');
  });

  test('does not apply to another brake than the one that was voted on', () => {
    const chain = chainOf();
    chain.run(brake('alpha'));
    const release = set(chain, 'alpha', 0);
    expect(decide(chain, set(chain, 'alpha', chain.nowMs + 2 * HOUR_MS))).toBe('EXECUTED');
    expect(decide(chain, release)).toBe('REFUSED GOVERNANCE_CONFIG_CONFLICT');
  });
});

describe('the time to use an approval', () => {
  const deadline = (chain: TestChain, id: number): number => chain.proposal(id).deadlineExecutionMs! - chain.nowMs;

  test('is paused during a brake, and two at the same time count once', () => {
    const chain = chainOf();
    const id = approve(chain, keeping('v1'));
    expect(deadline(chain, id)).toBe(HOUR_MS);
    chain.advance(50 * MINUTE_MS);
    chain.run(brake('alpha', { forMs: 30 * MINUTE_MS }));
    expect(deadline(chain, id)).toBe(40 * MINUTE_MS);
    chain.advance(10 * MINUTE_MS);
    chain.run(brake('beta', { forMs: 30 * MINUTE_MS }));
    expect(deadline(chain, id)).toBe(40 * MINUTE_MS);
    // Approved during the brake: all of its time is left when the brake ends.
    const later = approve(chain, leading({ to: 'v1' }, { name: 'api' }));
    expect(chain.proposal(later).deadlineExecutionMs).toBe(brakes(chain)[1]!.untilMs + HOUR_MS);
    chain.advance(39 * MINUTE_MS).block();
    expect(codeOf(chain)).toBe('ADMITTED OK');
  });

  test('continues when a vote releases the brake, and is over afterwards', () => {
    const chain = chainOf();
    const id = approve(chain, keeping('v1'));
    chain.advance(30 * MINUTE_MS);
    chain.run(brake('alpha'));
    chain.advance(10 * MINUTE_MS);
    expect(decide(chain, set(chain, 'alpha', 0))).toBe('EXECUTED');
    expect(Math.round(deadline(chain, id) / MINUTE_MS)).toBe(30);
    chain.advance(30 * MINUTE_MS).block();
    expect(chain.state(id)).toBe('APPROVED LAPSED');
    expect(chain.app.nextDue()).toBeNull();
  });

  test('of another cluster is not paused', () => {
    const chain = chainOf();
    const id = approve(chain, keeping('v1'));
    chain.run(brake('alpha', { clusters: ['staging'] }));
    expect(Math.round(deadline(chain, id) / MINUTE_MS)).toBe(60);
  });
});

test('no sequence of brakes keeps a cluster closed for longer than an hour of each organisation in any 25 hours', async () => {
  const STEP_MS = 30 * MINUTE_MS;
  const WINDOW = (25 * HOUR_MS) / STEP_MS;
  /** After so many steps without a transaction, every brake has ended. */
  const OVER = 3;
  let engaged = 0;
  const step = fc.record({
    org: fc.nat({ max: ORGS.length - 1 }),
    member: fc.constantFrom('ann', 'bob'),
    forMs: fc.constantFrom(HOUR_MS, HOUR_MS, STEP_MS),
    // Alone, an organisation can also propose and vote.
    vote: fc.boolean(),
    restart: fc.boolean(),
    steps: fc.constantFrom(1, 2, 2, 2, 3, 46, 48, 50),
  });
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: ORGS.length }),
      fc.array(step, { minLength: 8, maxLength: 14, size: 'max' }),
      (orgs, steps) => {
        const chain = alone(options).ready();
        applied(chain, keeping('v1'));
        const closed: boolean[] = [];
        for (const { org: which, member, forMs, vote, restart, steps: wait } of steps) {
          const org = ORGS[which % orgs]!;
          if (chain.verdict(brake(org, { member, forMs })) === 'DONE OK') engaged += 1;
          if (vote && brakes(chain).some((one) => one.org === org)) {
            const proposed = chain.configure(org, [set(chain, org, chain.nowMs + DAY_MS)], member);
            const id = chain.app.liveProposals().at(-1)?.id ?? 0;
            if (proposed === 'DONE OK') for (const who of ['ann', 'bob']) chain.vote(org, id, { member: who });
          }
          if (restart) chain.app = chain.restarted();
          const isClosed = (): boolean => chain.app.brakeOn(keeping('v1')) !== null;
          for (let i = 0; i < Math.min(wait, OVER); i += 1) {
            closed.push(isClosed());
            chain.advance(STEP_MS).block();
          }
          if (wait <= OVER) continue;
          // Only a transaction could close it again.
          expect(isClosed()).toBe(false);
          closed.push(...Array.from({ length: wait - OVER }, () => false));
          chain.advance((wait - OVER) * STEP_MS).block();
        }
        for (let from = 0; from < closed.length; from += 1) {
          const inWindow = closed.slice(from, from + WINDOW).filter(Boolean).length;
          expect(inWindow * STEP_MS).toBeLessThanOrEqual(orgs * HOUR_MS);
        }
      },
    ),
    { numRuns: 8, seed: 17, endOnFailure: true },
  );
  expect(engaged).toBeGreaterThan(15);
});

describe('the times of a brake', () => {
  function braked(): TestChain {
    const chain = alone(options).ready();
    chain.run(brake('delta'));
    return chain;
  }

  test.each([
    [0, 'REFUSED GOVERNANCE_CONFIG_INVALID'],
    [1, 'DONE OK'],
    [DAY_MS, 'DONE OK'],
    [DAY_MS + 1, 'REFUSED GOVERNANCE_CONFIG_INVALID'],
  ])('a proposal to end it %i ms from now: %s', (ms, verdict) => {
    const chain = braked().advance(1_000);
    expect(chain.configure('beta', [set(chain, 'delta', chain.nowMs + ms)])).toBe(verdict);
  });

  test('at its end it cannot be released any more, and exactly a day later its organisation may brake again', () => {
    const chain = braked();
    chain.nowMs = brakes(chain)[0]!.untilMs;
    expect(chain.configure('beta', [set(chain, 'delta', 0)])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    expect(chain.advance(DAY_MS).verdict(brake('delta'))).toBe('DONE OK');
  });

  test('a vote that extends it while it holds keeps its beginning', () => {
    const chain = braked();
    const { sinceMs } = brakes(chain)[0]!;
    expect(decide(chain, set(chain, 'delta', chain.nowMs + 2 * HOUR_MS))).toBe('EXECUTED');
    expect(brakes(chain)[0]?.sinceMs).toBe(sinceMs);
  });

  test.each([
    ['of another member', 'bob', 0],
    ['after its end', 'ann', 2 * HOUR_MS],
  ])('freezing a key %s does not move it', (_when, member, ms) => {
    const chain = braked();
    const before = brakes(chain);
    expect(freeze(chain.advance(ms), 'delta', member)).toBe('DONE OK');
    expect(brakes(chain)).toEqual(before);
  });

  test('it gives no more time to an approval whose deadline has passed', () => {
    const chain = alone(options).ready();
    const id = applied(chain, keeping('v1'));
    chain.nowMs = chain.proposal(id).deadlineExecutionMs! - 1;
    chain.review(keeping('v1'));
    const { deadlineExecutionMs } = chain.proposal(id);
    expect(chain.advance(1).verdict(brake('delta'))).toBe('DONE OK');
    expect(chain.proposal(id).deadlineExecutionMs).toBe(deadlineExecutionMs);
  });
});
