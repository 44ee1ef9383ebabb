import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { mixesOperations } from '../../../../src/modules/admission/grants/list.ts';
import { baselineProgress } from '../../../../src/modules/baselines/baseline-report.ts';
import type { BaselineReportPayload } from '../../../../src/modules/baselines/types.ts';
import { committedDocuments } from '../../../../src/replica/state-document.ts';
import { alone, CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';
import { GovernedObject, type Content } from '../admission/results/governed-object.ts';
import { SPEC } from '../admission/results/results.ts';
import { baselineReport, baseOf } from './reports.ts';

const HOUR_MS = 3_600_000;
const ADOPTING = { ...SPEC, baseline: 'adopt' };
const [V1, V2, EVIL] = [{ image: 'v1' }, { image: 'v2' }, { image: 'evil' }];
const ADOPTED = { isAdmitted: true, proposal: null, code: 'GOVERNANCE_BASELINE' };
const RESTORED = { ...ADOPTED, grant: { proposal: 1, name: 'restore' } };
/** The last rules whose approvals have no list of grants. */
const BEFORE_GRANTS = 8;
const HONEST = ['beta', 'gamma'];

const chainWith = (spec: object = ADOPTING, appVersion = APP_VERSION_NEWEST): TestChain =>
  alone({ appVersion, policies: [{ name: 'production', spec }] as never }).ready();
const objectIn = (chain: TestChain, resource = 'apps', group = 'shop.example'): GovernedObject =>
  new GovernedObject({ chain, kind: { group, resource } });
const existing = (spec?: object, appVersion?: number): GovernedObject => objectIn(chainWith(spec, appVersion)).put(V1);

function attest(
  object: GovernedObject,
  content: Content,
  orgs = HONEST,
  more: Partial<BaselineReportPayload> = {},
): GovernedObject {
  const { chain } = object;
  for (const org of orgs)
    chain.block(chain.sign(baselineReport(chain, org, [baseOf(object.change(content, content))], more)));
  return object;
}

function proposePolicy(chain: TestChain, spec: object, name = 'production'): number {
  const replaces = chain.policies().find((one) => one.name === name)?.digest ?? null;
  expect(chain.configure('alpha', [{ type: 'policy-put', name, spec, replaces }])).toBe('DONE OK');
  return chain.app.liveProposals().at(-1)?.id as number;
}

function carry(chain: TestChain, id: number): number {
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, id);
  chain.advance(1_000).block();
  expect(chain.proposal(id).state).toBe('EXECUTED');
  return id;
}

const putPolicy = (chain: TestChain, spec: object, name?: string): number =>
  carry(chain, proposePolicy(chain, spec, name));

/** One approved proposal, applied. */
function release(chain: TestChain, ...steps: readonly (readonly [GovernedObject, Content | null])[]): void {
  const changes = steps.map(([object, wanted]) => object.change(object.live, wanted));
  // As the plugin states it.
  const isRelease = chain.app.info().appVersion > BEFORE_GRANTS && mixesOperations(chain.details(changes).changes);
  expect(chain.propose('alpha', changes, isRelease ? { body: { terms: { release: true } } } : {})).toBe('DONE OK');
  steps[0]?.[0].approve(chain.app.liveProposals().at(-1)?.id);
  for (const [object, wanted] of steps) expect(object.admits(wanted)).toBe(true);
}

/** Whether a rollback of the next release leads to this content as a baseline. */
function rollsBack(web: GovernedObject, content: Content): boolean {
  web.voted(V2);
  return web.request(content).code === ADOPTED.code;
}

describe('P1 a baseline admits the rollback of a first release, and nothing else', () => {
  test('for the time of a rollback, without naming a proposal', () => {
    const web = attest(existing(), V1);
    const proposal = web.voted(V2);
    expect(web.request(V1)).toEqual(RESTORED);
    expect(web.request(V2)).toMatchObject({ isAdmitted: true, proposal });
    web.pass(HOUR_MS + 1_000);
    expect(web.admits(V1)).toBe(false);
  });

  test('a second attempt may roll back too', () => {
    const web = attest(existing(), V1);
    expect(rollsBack(web, V1)).toBe(true);
    web.pass(2 * HOUR_MS);
    const proposal = web.voted({ image: 'v3' });
    expect(web.request(V1)).toEqual({ ...ADOPTED, grant: { proposal, name: 'restore' } });
  });

  test('what an exempt program wrote cannot be reverted, and a rollback may keep it', () => {
    const web = attest(existing(), V1);
    web.control({ hash: 'rotated' });
    expect(web.admits(V1)).toBe(false);
    web.voted({ ...V2, hash: 'rotated' });
    expect(web.patch(V1)).toBe(true);
  });

  test.each([
    ['before', 9],
    ['after', 9],
    ['after', BEFORE_GRANTS],
  ])('attested %s the release, it does not bring back a bypass under rules %i', (order, appVersion) => {
    const web = existing(ADOPTING, appVersion);
    if (order === 'before') attest(web, V1);
    web.put(EVIL).voted(V2);
    if (order === 'after') attest(web, V1);
    expect([web.admits(EVIL), web.admits(V1)]).toEqual([false, true]);
    web.pass(2 * HOUR_MS);
    // With grants, a release that stays rolled back needs votes again.
    expect(web.admits(V2)).toBe(appVersion === BEFORE_GRANTS);
  });

  test.each(['before', 'after'])('attested %s a release over a bypass, it leaves no way back at once', (order) => {
    const web = existing();
    if (order === 'before') attest(web, V1);
    web.put(EVIL).voted(V2);
    if (order === 'after') attest(web, V1);
    expect([web.admits(EVIL), web.admits(V1)]).toEqual([false, false]);
  });

  function released(appVersion?: number) {
    const web = attest(existing(ADOPTING, appVersion), V1);
    const { chain } = web;
    const pruned = attest(objectIn(chain, 'olds').put(V1), V1);
    const job = attest(objectIn(chain, 'jobs', 'batch').put(V1), V1);
    const [added, claim] = [objectIn(chain, 'news'), objectIn(chain, 'persistentvolumeclaims', '')];
    release(chain, [web, V2], [pruned, null], [job, null], [added, V2], [claim, V2]);
    return { web, pruned, job, added, claim };
  }

  test('pruned objects come back and added ones go, except Jobs and claims', () => {
    const { web, pruned, job, added, claim } = released();
    expect([added.admits(null, { user: 'ci' }), pruned.admits(EVIL), job.admits(V1)]).toEqual([false, false, false]);
    expect([pruned.request(V1), web.request(V1)]).toEqual([RESTORED, RESTORED]);
    expect(added.request(null)).toEqual({
      isAdmitted: true,
      proposal: 1,
      code: 'OK',
      grant: { proposal: 1, name: 'remove-data' },
    });
    expect([claim.admits(null), web.admits(null), added.admits(V2)]).toEqual([false, false, true]);
    web.pass(HOUR_MS + 1_000);
    expect(added.admits(null)).toBe(false);
  });

  test('before grants, added objects go only after another one has gone back to its baseline', () => {
    const { web, pruned, job, added, claim } = released(BEFORE_GRANTS);
    expect([added.admits(null), pruned.admits(EVIL), job.admits(V1)]).toEqual([false, false, false]);
    expect([pruned.request(V1), web.request(V1), added.request(null)]).toEqual([ADOPTED, ADOPTED, ADOPTED]);
    expect([claim.admits(null), web.admits(null), added.admits(V2)]).toEqual([false, false, true]);
    web.pass(HOUR_MS + 1_000);
    expect(added.admits(null)).toBe(false);
  });

  test.each([BEFORE_GRANTS, APP_VERSION_NEWEST])('what a vote only deletes stays away under rules %i', (appVersion) => {
    const web = attest(existing(ADOPTING, appVersion), V1);
    release(web.chain, [web, null], [attest(objectIn(web.chain, 'olds').put(V1), V1), null]);
    expect(web.admits(V1)).toBe(false);
  });

  test('an edit ends it only if the policy then requires more', () => {
    const web = attest(existing(), V1);
    putPolicy(web.chain, { ...ADOPTING, exclude: [] });
    expect([rollsBack(web, V1), web.admits(V2)]).toEqual([true, true]);
    putPolicy(web.chain, { ...ADOPTING, require: { approvals: 3 } });
    expect(web.admits(V1)).toBe(false);
  });
});

describe('P1 adoption', () => {
  test('a lying observer neither adopts nor blocks', () => {
    const web = attest(attest(existing(), EVIL, ['delta', 'delta']), V1, ['beta']);
    expect([rollsBack(web, EVIL), web.request(V1, { isStored: false }).code]).toEqual([false, 'OK']);
    web.report();
    attest(web, V1, ['gamma']);
    expect([web.admits(EVIL), web.request(V1).code]).toEqual([false, ADOPTED.code]);
  });

  test('an observer cannot restate its revision, or attest more than it listed', () => {
    const web = attest(existing(), V1, ['delta']);
    for (const more of [{ revision: '8' }, { handled: 10 }, { handled: 0 }, { listed: 99 }])
      attest(web, EVIL, ['delta'], more);
    const { observers } = baselineProgress(committedDocuments(web.chain.app), CLUSTER, {
      policy: 'production',
      proposal: 0,
    });
    expect(observers).toEqual([{ org: 'delta', revision: '7', listed: 9, handled: 1 }]);
  });

  test('once three of four observers have finished, the last one cannot help a liar', () => {
    const web = attest(existing(), V1, ['delta'], { listed: 1 });
    attest(objectIn(web.chain, 'others').put(V1), V1, HONEST, { listed: 1 });
    expect(rollsBack(attest(web, V1, ['alpha']), V1)).toBe(false);
  });

  test('a policy that warns adopts only after the vote that enforces it', () => {
    const web = attest(existing({ ...ADOPTING, mode: 'warn' }), EVIL);
    const proposal = proposePolicy(web.chain, ADOPTING);
    attest(web, EVIL, ['alpha', 'delta'], { proposal });
    carry(web.chain, proposal);
    attest(web, V1, HONEST, { proposal });
    expect([rollsBack(web, EVIL), web.admits(V1)]).toEqual([false, true]);
  });

  test('an edit adopts nothing', () => {
    const web = existing();
    attest(web, V1, HONEST, { proposal: putPolicy(web.chain, { ...ADOPTING, exclude: [] }) });
    expect(rollsBack(web, V1)).toBe(false);
  });

  test.each(['baseline', 'approval'])('under rules 9, enforcing again replaces no %s', (earlier) => {
    const web = earlier === 'baseline' ? attest(existing(ADOPTING, 9), V1) : objectIn(chainWith(ADOPTING, 9));
    if (earlier === 'approval') web.voted(V1);
    putPolicy(web.chain, { ...ADOPTING, mode: 'warn' });
    expect(web.admits(EVIL)).toBe(true);
    attest(web, EVIL, HONEST, { proposal: putPolicy(web.chain, ADOPTING) });
    expect([rollsBack(web, EVIL), web.admits(V1)]).toEqual([false, true]);
  });

  test.each([
    ['production', 'accepts what the object became while that policy only warned', true],
    ['second', 'accepts no drift of an object that another policy has governed all along', false],
  ])('enforcing the policy %s %s', (policy, _what, isAdopted) => {
    const web = attest(existing(), V1);
    if (policy === 'production') putPolicy(web.chain, { ...ADOPTING, mode: 'warn' });
    web.control(EVIL);
    attest(web, EVIL, HONEST, { policy, proposal: putPolicy(web.chain, ADOPTING, policy) });
    expect(rollsBack(web, EVIL)).toBe(isAdopted);
  });

  test('an approval under an earlier policy counts under the adopting one', () => {
    const web = objectIn(chainWith(SPEC));
    const proposal = web.voted(V1);
    attest(web, V1, HONEST, { policy: 'shop', proposal: putPolicy(web.chain, ADOPTING, 'shop') });
    const grant = { proposal: web.voted(V2), name: 'restore' };
    expect(web.request(V1)).toEqual({ isAdmitted: true, proposal, code: 'OK', grant });
  });
});
