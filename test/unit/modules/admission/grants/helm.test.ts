import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST, upgradeMark } from '../../../../../src/ledger/app-version.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import { alone, ORGS, sha256 } from '../../../state-machine/test-chain.ts';
import { decideByAll, removal } from '../../committee/member-keys.ts';
import { GovernedObject } from '../results/governed-object.ts';
import { SPEC } from '../results/results.ts';
import {
  CI,
  DAY_MS,
  EDITOR,
  HELM,
  HOOK,
  HOUR_MS,
  MINUTE_MS,
  NEEDS_VOTES,
  ONE_COMPANY,
  running,
  type Shop,
  V1,
  V2,
} from './shop.ts';

describe("P1 Helm's Secrets", () => {
  test('wait for the votes, the window and the deployer, and open no proposal meanwhile', () => {
    const shop = running();
    const id = shop.propose([[shop.web, V2]], { ...HELM, notBeforeMs: shop.chain.nowMs + HOUR_MS }) as number;
    expect(shop.requestSecret()).toMatchObject({ isAdmitted: false, proposal: id });
    shop.web.approve(id);
    expect(shop.store()).toBe('GOVERNANCE_WINDOW_NOT_OPEN');
    shop.pass(HOUR_MS);
    expect([shop.store(EDITOR), shop.store()]).toEqual(['GOVERNANCE_OTHER_APPLIER', 'helm-storage']);
  });

  test.each([
    [10, ['GOVERNANCE_WINDOW_NOT_OPEN', NEEDS_VOTES]],
    [APP_VERSION_NEWEST, ['GOVERNANCE_OTHER_APPLIER', 'GOVERNANCE_OTHER_APPLIER']],
  ])('are refused under rules %i if their deployer has left before the release began: %j', (appVersion, refusals) => {
    const shop = running({ appVersion });
    const leaver = { user: 'ann@delta' };
    shop.approve([[shop.web, V2]], { ...HELM, applier: leaver.user, notBeforeMs: shop.chain.nowMs + HOUR_MS });
    expect(shop.store(leaver)).toBe('GOVERNANCE_WINDOW_NOT_OPEN');
    expect(decideByAll(shop.chain, [removal(shop.chain, 'delta', 'ann')], ORGS.slice(0, 3))).toBe('EXECUTED');
    const beforeWindow = shop.store(leaver);
    shop.pass(HOUR_MS);
    expect([beforeWindow, shop.store(leaver)]).toEqual(refusals);
  });

  test('are only those of this release and of their type', () => {
    const shop = running();
    shop.release([[shop.web, V2]], HELM);
    expect([shop.store({}, 'shop.v1'), shop.store({}, 'shop', 'Opaque')]).toEqual([NEEDS_VOTES, NEEDS_VOTES]);
  });

  test('stay with the applier, for unchanged upgrades, until the next release', () => {
    const shop = running();
    shop.release([[shop.web, V2]], { ...HELM, applier: 'ci' });
    shop.pass(100 * DAY_MS);
    expect([shop.store(), shop.store(CI)]).toEqual([NEEDS_VOTES, 'helm-storage']);
    shop.release([[shop.web, V1]], HELM);
    expect([shop.store(), shop.store(CI)]).toEqual(['helm-storage', NEEDS_VOTES]);
  });

  test('stay with a proposer who is no deployer until the rollback deadline, and return with the next approval', () => {
    const shop = running({ spec: { deadlines: { rollback: '3h' } } });
    shop.release([[shop.web, V2]], HELM);
    shop.pass(3 * HOUR_MS - MINUTE_MS);
    expect(shop.store()).toBe('helm-storage');
    shop.pass(2 * MINUTE_MS);
    expect(shop.store()).toBe(NEEDS_VOTES);
    shop.pass(100 * DAY_MS);
    expect(shop.store()).toBe(NEEDS_VOTES);
    shop.approve([[shop.web, V1]], HELM);
    expect(shop.store()).toBe('helm-storage');
  });

  test.each([
    ['proposer', HELM, {}, NEEDS_VOTES],
    ['pipeline that was the applier', { ...HELM, applier: 'ci' }, CI, 'helm-storage'],
  ])('of a release under rules 11 follow rules 12 after the upgrade, for the %s', (_who, terms, user, outcome) => {
    const shop = running({ appVersion: SINCE_VERSION.helmSecretDeadlines - 1 });
    shop.release([[shop.web, V2]], terms);
    shop.pass(100 * DAY_MS);
    expect(shop.store(user)).toBe('helm-storage');
    const body = upgradeMark(sha256, SINCE_VERSION.helmSecretDeadlines);
    expect(decideByAll(shop.chain, [{ type: 'tombstone', body, replaces: null }], ORGS.slice(0, 3))).toBe('EXECUTED');
    shop.chain.block();
    expect(shop.store(user)).toBe(outcome);
  });

  test('are not granted by an approval that lapsed', () => {
    const shop = running();
    shop.approve([[shop.web, V2]], HELM);
    shop.pass(HOUR_MS);
    expect(shop.store()).toBe(NEEDS_VOTES);
  });

  test('are neither won nor blocked by a bystander who applies the changes first', () => {
    const shop = running();
    shop.approve([[shop.web, V2]], HELM);
    expect(shop.ask(shop.web, V2, EDITOR)).toBe('apply');
    expect([shop.store(EDITOR), shop.store()]).toEqual([NEEDS_VOTES, 'helm-storage']);
  });

  test('are still granted between the last change and its confirmation', () => {
    const shop = running();
    shop.approve([[shop.web, V2]], HELM);
    expect([shop.ask(shop.web, V2, { isStored: false }), shop.store()]).toEqual(['apply', 'helm-storage']);
  });

  test('are granted only for the retry period after an uninstallation, which also ends the tests', () => {
    const shop = running();
    shop.release([[shop.web, V2]], HELM, { test: [shop.probe, HOOK] });
    shop.release([[shop.web, null]], { helm: HELM.helm });
    shop.pass(59 * MINUTE_MS);
    expect(shop.store()).toBe('helm-storage');
    shop.pass(2 * MINUTE_MS);
    expect([shop.store(), shop.ask(shop.probe, HOOK)]).toEqual([NEEDS_VOTES, NEEDS_VOTES]);
  });

  test('need the token of a ServiceAccount', () => {
    const shop = running();
    const user = 'system:serviceaccount:prod-web:deployer';
    shop.release([[shop.web, V2]], { ...HELM, applier: user });
    expect([shop.store({ user }), shop.store({ user, hasToken: true })]).toEqual([NEEDS_VOTES, 'helm-storage']);
  });
});

describe('P1 follow-ups', () => {
  test('a test runs as reviewed, after the release began, for the deployer, ten times', () => {
    const shop = running();
    shop.approve([[shop.web, V2]], HELM, { test: [shop.probe, HOOK] });
    expect(shop.ask(shop.probe, HOOK)).toBe(NEEDS_VOTES);
    expect(shop.ask(shop.web, V2)).toBe('apply');
    shop.pass(29 * DAY_MS);
    expect(shop.ask(shop.probe, HOOK, EDITOR)).toBe(NEEDS_VOTES);
    expect(shop.ask(shop.probe, { ...HOOK, image: 'evil' })).toBe(NEEDS_VOTES);
    for (let run = 0; run < 10; run++)
      expect([shop.ask(shop.probe, HOOK), shop.ask(shop.probe, null)]).toEqual(['test', 'test']);
    expect(shop.ask(shop.probe, HOOK)).toBe(NEEDS_VOTES);
  });

  test('a test ends with an approval of which nothing was stored', () => {
    const shop = running();
    shop.approve([[shop.web, V2]], HELM, { test: [shop.probe, HOOK] });
    expect(shop.ask(shop.web, V2, { isStored: false })).toBe('apply');
    shop.pass(2 * HOUR_MS);
    expect(shop.ask(shop.probe, HOOK)).toBe(NEEDS_VOTES);
  });

  test('a test deletes no object of its name that is no hook', () => {
    const shop = running();
    shop.release([[shop.web, V2]], HELM, { test: [shop.probe, HOOK] });
    expect(shop.ask(shop.probe.put(V1), null)).toBe(NEEDS_VOTES);
  });

  test.each<[string, (shop: Shop) => unknown]>([
    ['30 days', (shop) => shop.pass(30 * DAY_MS)],
    ['the next release', (shop) => shop.release([[shop.firewall, V1]], HELM)],
    ['a vote on its object', (shop) => shop.release([[shop.probe, V1]])],
  ])('a test ends after %s', (_, end) => {
    const shop = running();
    shop.release([[shop.web, V2]], HELM, { test: [shop.probe, HOOK] });
    end(shop);
    expect(shop.ask(shop.probe.put(null), HOOK)).toBe(NEEDS_VOTES);
  });

  test.each([
    [59, ['rollback-hook', 'revert']],
    [60, [NEEDS_VOTES, NEEDS_VOTES]],
  ])('the reviewed way back, after %i minutes: %j', (minutes, outcomes) => {
    const shop = running();
    const older = { image: 'v0' };
    shop.release([[shop.web, V2]], HELM, { 'rollback-hook': [shop.cleanup, HOOK], revert: [shop.web, older] });
    shop.pass(minutes * MINUTE_MS);
    expect(shop.ask(shop.web, older, EDITOR)).toBe(NEEDS_VOTES);
    expect([shop.ask(shop.cleanup, HOOK), shop.ask(shop.web, older)]).toEqual(outcomes);
  });
});

describe('a Helm command that begins in time gets time to finish, once', () => {
  test('an upgrade', () => {
    const shop = running();
    shop.approve(
      [
        [shop.web, V2],
        [shop.firewall, V1],
      ],
      { ...HELM, notAfterMs: shop.chain.nowMs + MINUTE_MS },
    );
    expect(shop.store()).toBe('helm-storage');
    shop.pass(14 * MINUTE_MS);
    expect(shop.ask(shop.web, V2)).toBe('apply');
    shop.pass(MINUTE_MS);
    expect(shop.ask(shop.firewall, V1)).toBe(NEEDS_VOTES);
  });

  test('a rollback', () => {
    const shop = running();
    shop.release(
      [
        [shop.web, V2],
        [shop.firewall, V1],
        [shop.settings, V1],
      ],
      HELM,
    );
    shop.pass(59 * MINUTE_MS);
    expect(shop.ask(shop.web, V1)).toBe('restore');
    shop.pass(14 * MINUTE_MS);
    expect(shop.ask(shop.firewall, null)).toBe('remove');
    shop.pass(MINUTE_MS);
    expect(shop.ask(shop.settings, null)).toBe(NEEDS_VOTES);
  });
});

describe('no release is left half done', () => {
  test('a corrected release repeats the unused changes of the failed one, and outlasts it', () => {
    const shop = running();
    const failed = shop.approve(
      [
        [shop.web, V2],
        [shop.migration, HOOK],
      ],
      HELM,
    );
    expect([shop.ask(shop.web, V2), shop.ask(shop.web, V1)]).toEqual(['apply', 'restore']);
    shop.pass(50 * MINUTE_MS);
    const corrected = shop.approve(
      [
        [shop.web, { image: 'v3' }],
        [shop.migration, HOOK],
      ],
      HELM,
    );
    expect(shop.chain.proposal(failed).unused).toBe('REVOKED');
    shop.pass(30 * MINUTE_MS);
    expect(shop.migration.request(HOOK)).toMatchObject({ isAdmitted: true, proposal: corrected });
  });

  test('no retry begins after a part of the release has lapsed', () => {
    const shop = running();
    shop.approve(
      [
        [shop.web, V2],
        [shop.migration, HOOK],
      ],
      HELM,
    );
    shop.pass(30 * MINUTE_MS);
    expect([shop.ask(shop.web, V2), shop.ask(shop.web, V1)]).toEqual(['apply', 'restore']);
    shop.pass(40 * MINUTE_MS);
    expect(shop.ask(shop.web, V2)).toBe(NEEDS_VOTES);
  });

  test('no retry begins after a step of the reviewed way back', () => {
    const shop = running();
    const older = { image: 'v0' };
    shop.release([[shop.web, V2]], HELM, { revert: [shop.settings, older] });
    expect([shop.ask(shop.web, V1), shop.ask(shop.settings, older)]).toEqual(['restore', 'revert']);
    expect(shop.ask(shop.web, V2)).toBe(NEEDS_VOTES);
  });

  test('P1 the next release ends the rollback of this one', () => {
    const shop = running();
    shop.release([[shop.database, V1]], HELM);
    shop.release([[shop.web, V2]], HELM);
    expect([shop.ask(shop.database, null), shop.ask(shop.web, V1)]).toEqual([NEEDS_VOTES, 'restore']);
  });
});

describe('two pull requests that share a hook', () => {
  function withTwo() {
    const shop = running();
    const [first = 0, second = 0] = [shop.web, shop.settings].map((object, i) => {
      shop.source = `https://git.example/pulls/${i}`;
      return Number(
        shop.propose(
          [
            [shop.migration, HOOK],
            [object, V2],
          ],
          HELM,
        ),
      );
    });
    return { shop, first, second };
  }

  test.each([
    [0, 0],
    [0, 1],
    [1, 0],
    [1, 1],
  ])('both stay approved, and either is applied whole (%i is approved first, %i is merged)', (early, merged) => {
    const { shop, first, second } = withTwo();
    const ids = [first, second];
    for (const id of [ids[early]!, ids[1 - early]!]) shop.web.approve(id);
    expect(ids.map((id) => shop.chain.proposal(id).unused)).toEqual(['READY', 'READY']);
    expect(shop.chain.withdraw('alpha', ids[1 - merged]!)).toBe('DONE OK');
    const admitted = { isAdmitted: true, proposal: ids[merged] };
    expect(shop.migration.request(HOOK)).toMatchObject(admitted);
    expect([shop.web, shop.settings][merged]!.request(V2)).toMatchObject(admitted);
  });

  test('an approval takes the hook from an open proposal, but not from a release that is under way', () => {
    const { shop, first, second } = withTwo();
    shop.web.approve(second);
    expect([shop.chain.proposal(first).state, shop.ask(shop.settings, V2)]).toEqual(['OPEN', 'apply']);
    shop.web.approve(first);
    expect(shop.migration.request(HOOK)).toMatchObject({ isAdmitted: true, proposal: second });
  });

  test('P1 an open proposal neither admits the hook nor inherits it, until it is approved', () => {
    const { shop, first, second } = withTwo();
    shop.chain.withdraw('alpha', shop.web.approve(second));
    const refused = shop.migration.request(HOOK);
    expect([refused.isAdmitted, refused.proposal]).toEqual([false, second + 1]);
    shop.web.approve(first);
    expect(shop.migration.request(HOOK)).toMatchObject({ isAdmitted: true, proposal: first });
  });

  test('what is left of a release that failed gives way to its fix', () => {
    const { shop, first, second } = withTwo();
    shop.web.approve(first);
    expect(shop.ask(shop.web, V2)).toBe('apply');
    shop.web.approve(second);
    expect(shop.chain.withdraw('alpha', first)).toBe('DONE OK');
    expect(shop.migration.request(HOOK)).toMatchObject({ isAdmitted: true, proposal: second });
  });

  test('a later proposal for the same pull request still replaces the earlier one', () => {
    const { shop, second } = withTwo();
    shop.approve(
      [
        [shop.migration, HOOK],
        [shop.firewall, V2],
      ],
      HELM,
    );
    expect(shop.chain.proposal(second).endCode).toBe('GOVERNANCE_RELEASE_REPLACED');
  });
});

describe('P1 a release keeps its grants', () => {
  const remaining = (shop: Shop) => [shop.store(), shop.ask(shop.probe, HOOK), shop.ask(shop.database, null)];

  /** The release runs in production, and another policy governs the namespace of `sandbox`. */
  function withDevelopment(): { readonly shop: Shop; readonly sandbox: GovernedObject } {
    const development = { ...SPEC, match: [{ ...SPEC.match[0], namespaces: ['dev'] }] };
    const policies = [
      { name: 'development', spec: development },
      { name: 'production', spec: SPEC },
    ];
    const chain = alone({ policies }).ready();
    return { shop: running({ chain }), sandbox: new GovernedObject({ chain, namespace: 'dev' }) };
  }

  test("when a bystander's request for the next one is never stored", () => {
    const shop = running();
    shop.release([[shop.database, V1]], HELM, { test: [shop.probe, HOOK] });
    const next = { ...HELM, notAfterMs: shop.chain.nowMs + MINUTE_MS };
    shop.approve([[shop.web, V2]], next, { test: [shop.probe, { ...HOOK, image: 'next' }] });
    expect(shop.ask(shop.web, V2, { ...EDITOR, isStored: false })).toBe('apply');
    shop.pass(20 * MINUTE_MS);
    expect(remaining(shop)).toEqual(['helm-storage', 'test', 'remove-data']);
  });

  test('when a bystander applies what is left of the one before', () => {
    const shop = running();
    shop.approve(
      [
        [shop.firewall, V1],
        [shop.settings, V1],
      ],
      HELM,
      { test: [shop.cleanup, HOOK] },
    );
    expect(shop.ask(shop.firewall, V1)).toBe('apply');
    shop.release([[shop.database, V1]], HELM, { test: [shop.probe, HOOK] });
    expect([shop.ask(shop.settings, V1, EDITOR), shop.ask(shop.cleanup, HOOK)]).toEqual(['apply', NEEDS_VOTES]);
    expect(remaining(shop)).toEqual(['helm-storage', 'test', 'remove-data']);
  });

  test('when a proposal under another policy states its name', () => {
    const { shop, sandbox } = withDevelopment();
    shop.release([[shop.database, V1]], HELM, { test: [shop.probe, HOOK] });
    shop.release([[sandbox, V1]], { ...HELM, applier: 'ci' });
    expect(shop.store(CI)).toBe(NEEDS_VOTES);
    expect(remaining(shop)).toEqual(['helm-storage', 'test', 'remove-data']);
  });

  test('and its approval, when a proposal with only some of its policies repeats a change', () => {
    const { shop, sandbox } = withDevelopment();
    shop.approve(
      [
        [shop.web, V2],
        [sandbox, V1],
      ],
      HELM,
    );
    expect(shop.propose([[sandbox, V1]], HELM)).toContain('GOVERNANCE_PROPOSAL_EXISTS');
  });
});

test.each([
  ['prod-web', 'remove-data'],
  ['prod-blog', NEEDS_VOTES],
])('P1 a cluster-scoped object of the release is rolled back by a deployer of %s: %s', (namespace, outcome) => {
  const match = [{ resources: SPEC.match[0]?.resources }];
  const exclude = [{ users: ['ci'], secretTypes: ['helm.sh/release.v1'], namespaces: [namespace] }];
  const shop = running({ ...ONE_COMPANY, spec: { match, exclude } });
  const pool = new GovernedObject({ chain: shop.chain, namespace: '' });
  shop.release([[pool, V1]], HELM);
  expect(shop.ask(pool, null, CI)).toBe(outcome);
});

test.each([
  [{}, 'remove-data'],
  [{ names: ['sh.helm.release.v1.blog.*'] }, NEEDS_VOTES],
  [{ operations: ['CREATE'] }, NEEDS_VOTES],
])("P1 only whoever may write all of Helm's Secrets is a deployer of the policy: %j", (narrowing, outcome) => {
  const shop = running({
    ...ONE_COMPANY,
    spec: { exclude: [{ users: ['ci'], secretTypes: ['helm.sh/release.v1'], ...narrowing }] },
  });
  shop.release([[shop.database, V1]], HELM);
  expect(shop.ask(shop.database, null, CI)).toBe(outcome);
});

test('P1 whoever impersonates the named applier gets no rollback', () => {
  const shop = running();
  const user = 'system:serviceaccount:prod-web:deployer';
  shop.release([[shop.firewall, V1]], { ...HELM, applier: user });
  expect(shop.ask(shop.firewall, null, { user })).toBe(NEEDS_VOTES);
  expect(shop.ask(shop.firewall, null, { user, hasToken: true })).toBe('remove');
});
