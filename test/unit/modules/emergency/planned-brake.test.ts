import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { PLANNED_BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import { GovernedObject } from '../admission/results/governed-object.ts';
import { decide } from '../committee/set-changes.ts';
import { alone, changeOf, type TestChain } from '../../state-machine/test-chain.ts';
import { brakeUntil, emergencyGenesis, engageBrake, HOUR_MS, openBreakGlass, planBrake, planOf } from './acts.ts';
import { HELM, HOOK, running, V2 } from '../admission/grants/shop.ts';
import { SPEC } from '../admission/results/results.ts';

const DAY_MS = 24 * HOUR_MS;

function released(appVersion = APP_VERSION_NEWEST): { web: GovernedObject; chain: TestChain } {
  const web = new GovernedObject({ chain: alone(emergencyGenesis({ appVersion })).ready() });
  web.voted({ image: 'v1' });
  return { web, chain: web.chain };
}

const approved = (web: GovernedObject, image: string): number => web.approve(web.request({ image }).proposal);
const plannedIn = (chain: TestChain) => stateDocument(chain.app, PLANNED_BRAKES_KEY) ?? [];
const end = (chain: TestChain, brake: number, untilMs = 0): string =>
  decide(chain, [{ type: 'brake-end', brake, untilMs }]);
const proposePass = (web: GovernedObject, passesBrakes: readonly number[], org = 'alpha'): string =>
  web.chain.propose(org, [web.change(web.live, { image: 'v2' })], { body: { terms: { passesBrakes } } });
const newest = (chain: TestChain): number => chain.app.liveProposals().at(-1)!.id;

describe('a planned brake', () => {
  test.each([
    [9_999, 'approved'],
    [10_000, 'braked'],
    [19_999, 'braked'],
    [20_000, 'approved'],
  ])('from 10 s until 20 s: after %i ms without a block, an approved change is %s', (ms, kind) => {
    const { web, chain } = released();
    approved(web, 'v2');
    planBrake(chain, 10_000, 20_000);
    chain.nowMs = plannedIn(chain)[0]!.sinceMs - 10_000 + ms;
    expect(chain.app.evaluate(web.change(web.live, { image: 'v2' })).kind).toBe(kind);
    expect(web.admits({ image: 'v2' })).toBe(kind === 'approved');
  });

  test('asks for a block at its start and its end, is no emergency, and then leaves the state', () => {
    const chain = alone(emergencyGenesis()).ready();
    const startMs = chain.nowMs + 10_000;
    planBrake(chain, 10_000, 20_000);
    expect(chain.app.nextDue()?.dueMs).toBe(startMs);
    chain.advance(10_000).block();
    expect([chain.app.nextDue()?.dueMs, chain.app.emergencies().brake]).toEqual([startMs + 10_000, 0]);
    chain.advance(10_000).block();
    expect(plannedIn(chain)).toEqual([]);
  });

  test('lets a rollback and break-glass through, but not the way forward again', () => {
    const { web, chain } = released();
    web.voted({ image: 'v2' });
    planBrake(chain, 0, DAY_MS);
    expect(web.admits({ image: 'v1' })).toBe(true);
    expect(web.admits({ image: 'v2' })).toBe(false);
    openBreakGlass(chain);
    expect(web.request({ image: 'hotfix' }).code).toBe('GOVERNANCE_BREAK_GLASS');
  });

  test('lets a deployer repair drift on its second day', () => {
    const web = new GovernedObject({ spec: { ...SPEC, deployers: ['ann@alpha'] } });
    web.voted({ image: 'v1' });
    planBrake(web.chain, 0, 7 * DAY_MS);
    web.pass(2 * DAY_MS);
    web.control({ image: 'drifted' });
    expect(web.admits({ image: 'v1' })).toBe(true);
  });

  test('stops the test of a Helm release', () => {
    const shop = running();
    shop.approve([[shop.web, V2]], HELM, { test: [shop.probe, HOOK] });
    expect(shop.ask(shop.web, V2)).toBe('apply');
    planBrake(shop.chain, 0, DAY_MS);
    expect(shop.probe.request(HOOK).code).toBe('GOVERNANCE_VOTES_REQUIRED');
  });

  test.each([true, false])('lets a deleted object be created again (its plugin lists grants: %s)', (listsGrants) => {
    const { web, chain } = released();
    chain.propose('alpha', [web.change(web.live, null), web.change(null, { image: 'v2' })], { listsGrants });
    web.approve(newest(chain));
    expect(web.admits(null)).toBe(true);
    planBrake(chain, 0, DAY_MS);
    expect(web.admits({ image: 'v2' })).toBe(true);
  });

  test('stops the retry of a way forward that was admitted before it, but not stored', () => {
    const { web, chain } = released();
    web.voted({ image: 'v2' });
    expect(web.admits({ image: 'v1' })).toBe(true);
    expect(web.admits({ image: 'v2' }, { isStored: false })).toBe(true);
    planBrake(chain, 0, DAY_MS);
    expect(web.admits({ image: 'v2' })).toBe(false);
  });

  test("stops no connection, no eviction, and nothing in another namespace or in the chain's own", () => {
    const genesis = emergencyGenesis();
    const clusters = genesis.clusters.map((one) => ({ ...one, chainNamespace: 'prod-chain' }));
    const chain = alone({ ...genesis, clusters }).ready();
    planBrake(chain, 0, DAY_MS, ['prod-web', 'prod-chain']);
    const pod = { group: '', resource: 'pods', namespace: 'prod-web' };
    const stops = (more: object): boolean =>
      chain.app.plannedStop(changeOf('x', { ...pod, ...more }).attributes, undefined) !== undefined;
    expect(stops({})).toBe(true);
    expect(stops({ operation: 'CONNECT', subresource: 'exec' })).toBe(false);
    expect(stops({ operation: 'CREATE', subresource: 'eviction' })).toBe(false);
    expect([stops({ namespace: 'prod-db' }), stops({ namespace: 'prod-chain' })]).toEqual([false, false]);
  });

  test("ends by one vote, and neither that nor the release of a member's brake ends another one", () => {
    const { web, chain } = released();
    approved(web, 'v2');
    const [first, second] = [planBrake(chain, 0, DAY_MS), planBrake(chain, 0, 2 * DAY_MS)];
    engageBrake(chain, 'delta');
    expect([decide(chain, [brakeUntil(chain, 'delta', 0)]), end(chain, second)]).toEqual(['EXECUTED', 'EXECUTED']);
    expect(decide(chain, [{ type: 'brake-end', brake: first, untilMs: 0 }], ['alpha'])).toBe('OPEN');
    expect(web.admits({ image: 'v2' })).toBe(false);
    expect(end(chain, first)).toBe('EXECUTED');
    expect(web.admits({ image: 'v2' })).toBe(true);
    expect(end(chain, first)).toContain('GOVERNANCE_CONFIG_CONFLICT');
  });

  test('can be shortened, but not prolonged, by the vote that ends it', () => {
    const { chain } = released();
    const id = planBrake(chain, 0, DAY_MS);
    expect(end(chain, id, chain.nowMs + DAY_MS)).toContain('GOVERNANCE_CONFIG_INVALID');
    const untilMs = chain.nowMs + HOUR_MS;
    expect(end(chain, id, untilMs)).toBe('EXECUTED');
    expect(plannedIn(chain)).toMatchObject([{ id, untilMs }]);
  });

  test.each([
    [15_000, 'EXECUTED', 1],
    [20_000, 'FAILED', 0],
  ])('from 10 s until 20 s, with its last vote after %i ms, is %s', (ms, state, count) => {
    const { chain } = released();
    decide(chain, [planOf(chain, 10_000, 20_000)], ['alpha', 'beta']);
    const id = newest(chain);
    chain.advance(ms).vote('gamma', id);
    expect(chain.proposal(id).state).toBe(state);
    expect(plannedIn(chain).map(({ sinceMs }) => sinceMs)).toEqual(Array(count).fill(chain.nowMs));
  });

  test('is limited in its length, its distance and its number', () => {
    const { chain } = released();
    const verdict = (fromMs: number, untilMs: number): string => decide(chain, [planOf(chain, fromMs, untilMs)]);
    for (const [from, until] of [
      [2, 2],
      [0, 90 * DAY_MS + 1],
      [367 * DAY_MS, 368 * DAY_MS],
    ] as const)
      expect(verdict(from, until)).toContain('GOVERNANCE_CONFIG_INVALID');
    for (let i = 0; i < 20; i += 1) expect(verdict(0, 90 * DAY_MS)).toBe('EXECUTED');
    expect(verdict(0, DAY_MS)).toContain('GOVERNANCE_CONFIG_INVALID');
  });

  test('is unknown to rules 10, and so are the terms that pass one', () => {
    const { web, chain } = released(10);
    for (const verdict of [decide(chain, [planOf(chain, 0, DAY_MS)]), end(chain, 1), proposePass(web, [1])])
      expect(verdict).toBe('LEDGER_RULES');
  });
});

describe('a proposal that passes a brake', () => {
  test('needs the votes of the brake besides those of its policy, and outlives other votes', () => {
    const { web, chain } = released();
    expect(proposePass(web, [planBrake(chain, 0, DAY_MS)])).toBe('DONE OK');
    const id = web.approve(newest(chain));
    expect([chain.proposal(id).state, web.admits({ image: 'v2' })]).toEqual(['OPEN', false]);
    planBrake(chain, 2 * DAY_MS, 3 * DAY_MS);
    chain.vote('delta', id);
    expect(web.request({ image: 'v2' })).toMatchObject({ isAdmitted: true, proposal: id });
    approved(web, 'v3');
    expect(web.request({ image: 'v3' }).code).toBe('GOVERNANCE_BRAKE');
  });

  test.each([
    ['planned later', (chain: TestChain) => planBrake(chain, 0, DAY_MS)],
    ['of a member', (chain: TestChain) => engageBrake(chain, 'delta')],
  ])('does not pass a brake %s', (_which, brake) => {
    const { web, chain } = released();
    proposePass(web, [planBrake(chain, 0, DAY_MS)]);
    chain.vote('delta', web.approve(newest(chain)));
    brake(chain);
    expect(web.request({ image: 'v2' }).code).toBe('GOVERNANCE_BRAKE');
  });

  test('cannot name a brake that is not planned yet', () => {
    const { web, chain } = released();
    decide(chain, [planOf(chain, 0, DAY_MS)], []);
    expect(proposePass(web, [newest(chain)])).toContain('GOVERNANCE_BRAKE_UNKNOWN');
  });

  test('replaces an approval that is stopped, but only for its author', () => {
    const { web, chain } = released();
    const stopped = web.approve(web.propose(web.live, { image: 'v2' }));
    const brake = planBrake(chain, 0, DAY_MS);
    expect(proposePass(web, [brake], 'delta')).toContain('GOVERNANCE_PROPOSAL_EXISTS');
    expect(proposePass(web, [brake])).toBe('DONE OK');
    expect(chain.proposal(stopped)).toMatchObject({ unused: 'REVOKED', endCode: 'GOVERNANCE_WITHDRAWN' });
    chain.vote('delta', web.approve(newest(chain)));
    expect(web.admits({ image: 'v2' })).toBe(true);
  });

  test("replaces a pipeline's approval only after voters have rejected it", () => {
    const { web, chain } = released();
    const stopped = web.request({ image: 'v2' }, { user: 'ci' }).proposal!;
    chain.claim('delta', stopped);
    web.approve(stopped);
    const brake = planBrake(chain, 0, DAY_MS);
    expect(chain.proposal(stopped).state).toBe('APPROVED');
    expect(proposePass(web, [brake], 'delta')).toContain('GOVERNANCE_PROPOSAL_EXISTS');
    for (const org of ['beta', 'gamma']) chain.vote(org, stopped, { choice: 'reject', sequence: 2 });
    expect(proposePass(web, [brake], 'delta')).toBe('DONE OK');
  });

  test("does not end the votes on a pipeline's request that nobody has claimed", () => {
    const { web, chain } = released();
    web.approve(web.request({ image: 'v2' }, { user: 'ci' }).proposal);
    expect(proposePass(web, [planBrake(chain, 0, DAY_MS)], 'delta')).toContain('GOVERNANCE_PROPOSAL_EXISTS');
  });

  test('replaces nothing if it leaves out a policy of the earlier proposal', () => {
    const { web, chain } = released();
    web.approve(web.propose(web.live, { image: 'v2' }));
    const terms = { passesBrakes: [planBrake(chain, 0, DAY_MS)] };
    decide(chain, [
      { type: 'policy-put', name: 'dev', spec: { ...SPEC, match: [{ namespaces: ['dev'] }] }, replaces: null },
    ]);
    const policies = chain.policies().flatMap(({ name, digest }) => (name === 'dev' ? digest : []));
    const verdict = chain.propose('alpha', [web.change(web.live, { image: 'v2' })], { policies, body: { terms } });
    expect(verdict).toContain('GOVERNANCE_PROPOSAL_EXISTS');
  });
});
