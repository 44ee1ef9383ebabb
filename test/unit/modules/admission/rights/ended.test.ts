/** The rights that rules 11 have ended. Each case also shows what rules 10 still admit. */
import { describe, expect, test } from 'vitest';
import { upgradeMark } from '../../../../../src/ledger/app-version.ts';
import { versionHash } from '../../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import { CLUSTER, ORGS, sha256 } from '../../../state-machine/test-chain.ts';
import { baselineReport, baseOf } from '../../baselines/reports.ts';
import { decideByAll, removal } from '../../committee/member-keys.ts';
import {
  CI,
  DAY_MS,
  EDITOR,
  HELM,
  HOOK,
  MINUTE_MS,
  NEEDS_VOTES,
  ONE_COMPANY,
  RELEASE,
  running,
  Shop,
  V1,
  V2,
} from '../grants/shop.ts';
import { GovernedObject, NOON, type How } from '../results/governed-object.ts';
import { SPEC } from '../results/results.ts';
import { ARGO, V3, writeUnreported } from './company.ts';

const ADMIN = { user: 'admin' };
const OF_BETA = { user: 'ann@beta' };
const HELM_SECRETS = { secretTypes: ['helm.sh/release.v1'] };

/** The outcome under rules 10, and under rules 11. */
const underBoth = <T>(play: (appVersion: number) => T): T[] =>
  [SINCE_VERSION.rights, SINCE_VERSION.fewerRights].map(play);

function decide({ chain }: Shop, change: ConfigChange): number {
  expect(decideByAll(chain, [change], ORGS.slice(0, 3))).toBe('EXECUTED');
  chain.block();
  return chain.policies()[0]?.enforcedBy ?? 0;
}

const upgrade = (shop: Shop, version: number): number =>
  decide(shop, { type: 'tombstone', body: upgradeMark(sha256, version), replaces: null });

describe('P1 once a change is stored', () => {
  test.each<[string, How, string]>([
    ['an editor no longer', EDITOR, NEEDS_VOTES],
    ["the proposal's user still", {}, 'repeat'],
  ])('%s writes it again', (_who, how, outcome) => {
    const outcomes = underBoth((appVersion) => {
      const shop = running({ appVersion });
      shop.web.control({ image: 'drift' });
      return shop.ask(shop.web, V1, how);
    });
    expect(outcomes).toEqual(['repeat', outcome]);
  });

  test('but until observers have confirmed that, anybody retries', () => {
    const shop = running();
    shop.approve([[shop.web, V2]]);
    writeUnreported(shop, V2, {});
    shop.web.control({ team: 'ops' });
    expect(shop.web.admits(V2, EDITOR)).toBe(true);
  });

  test.each<[string, How, string]>([
    ['an editor no longer', EDITOR, NEEDS_VOTES],
    ['the controller that applied it still', ARGO, 'rerun'],
  ])('%s runs a hook again', (_who, how, outcome) => {
    const outcomes = underBoth((appVersion) => {
      const shop = new Shop({ ...ONE_COMPANY, appVersion });
      shop.approve([[shop.migration, HOOK]]);
      expect([shop.ask(shop.migration, HOOK, ARGO), shop.ask(shop.migration, null, ARGO)]).toEqual(['apply', 'rerun']);
      return shop.ask(shop.migration, HOOK, how);
    });
    expect(outcomes).toEqual(['rerun', outcome]);
  });

  test.each<[string, How, string]>([
    ['no editor', EDITOR, NEEDS_VOTES],
    ["not the proposal's user", {}, NEEDS_VOTES],
    ['only a controller', ARGO, 'repeat'],
  ])('%s brings back a custom resource that its operator has deleted', (_who, how, outcome) => {
    const outcomes = underBoth((appVersion) => {
      const shop = new Shop({ ...ONE_COMPANY, appVersion });
      shop.approve([[shop.database, V1]]);
      shop.ask(shop.database, V1, ARGO);
      shop.ask(shop.database, null, ADMIN);
      return shop.ask(shop.database, V1, how);
    });
    expect(outcomes).toEqual(['repeat', outcome]);
  });

  test.each([
    ['a tool without a token', CI, true],
    ['no voter', OF_BETA, false],
  ])('as a deployer of the policy, %s brings it back', (_who, how, isAdmitted) => {
    const shop = new Shop({ spec: { deployers: [how.user] } });
    shop.release([[shop.database, V1]]);
    shop.ask(shop.database, null, ADMIN);
    expect(shop.database.admits(V1, how)).toBe(isAdmitted);
  });

  test("the proposal's user deletes a hook that has run for longer than a rollback may take", () => {
    const shop = new Shop({ spec: { deadlines: { rollback: '1m' } } });
    shop.release([[shop.migration, HOOK]]);
    shop.pass(10 * MINUTE_MS);
    expect(shop.ask(shop.migration, null)).toBe('rerun');
  });

  test('its deletion shows that, before observers do', () => {
    const shop = new Shop();
    shop.approve([[shop.database, V1]]);
    expect(shop.chain.review(shop.database.change(null, V1)).result.decision).toBe('ADMITTED');
    shop.chain.review(shop.database.put(V1).change(V1, null, ADMIN.user));
    expect(shop.database.put(null).admits(V1, EDITOR)).toBe(false);
  });
});

describe('P1 a first use whose review left the replicas alone', () => {
  test.each([
    ['sets no other number', 9, { ...V2 }, NEEDS_VOTES],
    ['sets the number that it showed', 1, { ...V2 }, 'apply'],
    ['sets none in a restart', 1, { ...V1, restartedAt: NOON }, NEEDS_VOTES],
  ])('%s', (_title, reviewed, content, outcome) => {
    const outcomes = underBoth((appVersion) => {
      const shop = new Shop({ appVersion });
      shop.release([[shop.web, { ...V1, replicas: 1 }]]);
      if (reviewed !== 1) shop.web.control({ replicas: reviewed });
      shop.approve([[shop.web, { ...content, replicas: reviewed }]]);
      shop.web.control({ replicas: 12 });
      return shop.ask(shop.web, { ...content, replicas: 1 }, EDITOR);
    });
    expect(outcomes).toEqual(['apply', outcome]);
  });
});

test.each([
  ['as reviewed', false, 'remove'],
  ['filled by an operator', true, NEEDS_VOTES],
])("P1 a controller rolls back a release's new Secret that is %s: %s", (_how, isFilled, outcome) => {
  const outcomes = underBoth((appVersion) => {
    const shop = running({ ...ONE_COMPANY, appVersion });
    const secret = new GovernedObject({ chain: shop.chain, kind: { group: '', resource: 'secrets' }, name: 'key' });
    shop.approve([[secret, V1]], RELEASE);
    shop.ask(secret, V1, ARGO);
    if (isFilled) secret.control({ password: 'Z2VuZXJhdGVk' });
    return shop.ask(secret, null, ARGO);
  });
  expect(outcomes).toEqual(['remove', outcome]);
});

describe("P1 a member who has left writes none of Helm's Secrets", () => {
  const leaver = { user: 'ann@delta' };
  const isAdmitted = (shop: Shop): boolean => shop.requestSecret(leaver).isAdmitted;

  test.each([
    ['the field', { deployers: [leaver.user] }],
    ['a pattern', { exclude: [{ ...HELM_SECRETS, users: ['*@delta'] }] }],
  ])('as a deployer by %s', (_how, spec) => {
    const shop = new Shop({ spec });
    expect(isAdmitted(shop)).toBe(true);
    decide(shop, removal(shop.chain, 'delta', 'ann'));
    expect(isAdmitted(shop)).toBe(false);
  });

  test('as a deployer of a released policy, from the upgrade on', () => {
    const spec = { exclude: [{ ...HELM_SECRETS, users: [leaver.user] }] };
    const shop = new Shop({ spec, appVersion: SINCE_VERSION.rights });
    decide(shop, removal(shop.chain, 'delta', 'ann'));
    expect(isAdmitted(shop)).toBe(true);
    upgrade(shop, SINCE_VERSION.fewerRights);
    expect(isAdmitted(shop)).toBe(false);
  });

  test('as the user of a release, although rules 9 forgot whose user that was', () => {
    const shop = new Shop({ appVersion: SINCE_VERSION.grants });
    shop.release([[shop.web, V1]], { ...HELM, applier: leaver.user });
    const binding = { cluster: CLUSTER, user: leaver.user, org: 'delta' as OrgId, member: 'ann' };
    decide(shop, { type: 'binding-delete', cluster: CLUSTER, ...leaver, replaces: versionHash(sha256, binding) });
    decide(shop, removal(shop.chain, 'delta', 'ann'));
    upgrade(shop, SINCE_VERSION.rights);
    expect(isAdmitted(shop)).toBe(true);
    upgrade(shop, SINCE_VERSION.fewerRights);
    expect(isAdmitted(shop)).toBe(false);
    shop.release([[shop.web, V2]], { ...HELM, applier: CI.user });
    shop.pass(DAY_MS);
    expect(shop.store(CI)).toBe('helm-storage');
  });
});

describe.each(['ungovern', 'warn'])('P1 a policy that is enforced again after %s', (how) => {
  const spec = { ...SPEC, baseline: 'adopt' };

  /** Returns the proposal that adopts. */
  function interrupt(shop: Shop, meanwhile = (): void => undefined): number {
    const digest = () => shop.chain.policies()[0]?.digest ?? null;
    const put = (changed: object): number =>
      decide(shop, { type: 'policy-put', name: 'production', spec: changed, replaces: digest() });
    if (how === 'warn') put({ ...spec, mode: 'warn' });
    else decide(shop, { type: 'policy-delete', name: 'production', replaces: digest()! });
    meanwhile();
    return put(spec);
  }

  test('admits no object that was deleted meanwhile', () => {
    const outcomes = underBoth((appVersion) => {
      const shop = new Shop({ spec, appVersion });
      shop.release([[shop.settings, V1]], { applier: CI.user });
      shop.pass(DAY_MS);
      interrupt(shop, () => void shop.ask(shop.settings, null));
      return shop.ask(shop.settings, V1, CI);
    });
    expect(outcomes).toEqual(['keep', NEEDS_VOTES]);
  });

  test("admits neither an earlier rollback nor Helm's Secrets", () => {
    const outcomes = underBoth((appVersion) => {
      const shop = running({ spec, appVersion });
      shop.release(
        [
          [shop.web, V2],
          [shop.firewall, V1],
        ],
        HELM,
      );
      interrupt(shop);
      return [shop.store(), shop.ask(shop.web, V1), shop.ask(shop.firewall, null)];
    });
    expect(outcomes).toEqual([
      ['helm-storage', 'restore', 'remove'],
      [NEEDS_VOTES, NEEDS_VOTES, NEEDS_VOTES],
    ]);
  });

  test('admits no change whose first request was never stored', () => {
    const shop = running({ spec });
    shop.approve([[shop.web, V2]]);
    shop.ask(shop.web, V2, { isStored: false });
    interrupt(shop);
    expect(shop.web.admits(V2)).toBe(false);
  });

  test.each([
    ['as it was accepted', V1],
    ['as it was changed', V2],
  ])('adopts an object %s, and the next release rolls back there', (_how, content) => {
    const shop = running({ spec });
    const { chain, web } = shop;
    const proposal = interrupt(shop, () => {
      if (content !== V1) shop.ask(web, content);
    });
    for (const org of ['beta', 'gamma'])
      chain.run(baselineReport(chain, org, [baseOf(web.change(content, content))], { proposal }));
    shop.release([[web, V3]]);
    expect(web.request(content)).toMatchObject({ code: 'GOVERNANCE_BASELINE', grant: { name: 'restore' } });
  });
});

test('P1 an object that is deleted while its policy matches other names does not come back', () => {
  const outcomes = underBoth((appVersion) => {
    const shop = new Shop({ appVersion });
    const put = (spec: object): number =>
      decide(shop, { type: 'policy-put', name: 'production', spec, replaces: shop.chain.policies()[0]!.digest });
    shop.release([[shop.settings, V1]], { applier: CI.user });
    shop.pass(DAY_MS);
    put({ ...SPEC, match: [{ namespaces: ['prod-db'] }] });
    shop.ask(shop.settings, null);
    put(SPEC);
    return shop.ask(shop.settings, V1, CI);
  });
  expect(outcomes).toEqual(['keep', NEEDS_VOTES]);
});

describe('P1 between companies', () => {
  test.each<[string, object, How, string]>([
    ["another company's deployer", { user: OF_BETA.user }, OF_BETA, NEEDS_VOTES],
    ['a deployer of no company', { user: CI.user }, CI, NEEDS_VOTES],
    ["a deployer of the proposer's company", { user: 'ann@alpha' }, {}, 'restore'],
    ['a deployer for any company', { user: OF_BETA.user, anyCompany: true }, OF_BETA, 'restore'],
  ])('%s rolls back: %j', (_who, deployer, how, outcome) => {
    const shop = running({ spec: { deployers: [deployer] } });
    shop.release([[shop.web, V2]], { applier: 'ann@gamma' });
    expect(shop.ask(shop.web, V1, how)).toBe(outcome);
  });

  test("the deployer of a released policy keeps only Helm's Secrets and drift repair", () => {
    const outcomes = underBoth((appVersion) => {
      const shop = running({
        appVersion,
        spec: { exclude: [ADMIN, OF_BETA].map(({ user }, i) => ({ users: [user], ...(i === 1 && HELM_SECRETS) })) },
      });
      shop.release([[shop.web, V2]]);
      shop.web.control({ image: 'drift' });
      const heals = shop.web.admits(V2, OF_BETA);
      return [shop.requestSecret(OF_BETA).isAdmitted, heals, shop.web.admits(V1, OF_BETA)];
    });
    expect(outcomes).toEqual([
      [true, true, true],
      [true, true, false],
    ]);
  });

  test.each<[string, How, string]>([
    ['a deployer that may not roll back', CI, 'rerun'],
    ['a controller that nobody has named', ARGO, 'rerun'],
    ['no editor', EDITOR, NEEDS_VOTES],
  ])('%s deletes the hook that it has run', (_who, how, outcome) => {
    const shop = new Shop({ spec: { deployers: [CI.user] } });
    shop.approve([[shop.settings, HOOK]]);
    expect([shop.ask(shop.settings, HOOK, how), shop.ask(shop.settings, null, how)]).toEqual(['apply', outcome]);
  });

  test('no controller becomes a deployer by applying first', () => {
    const outcomes = underBoth((appVersion) => {
      const shop = running({ appVersion });
      shop.approve([[shop.web, V2]]);
      shop.ask(shop.web, V2, ARGO);
      shop.web.control({ image: 'drift' });
      return [shop.web.admits(V2, ARGO), shop.web.admits(V1, ARGO)];
    });
    expect(outcomes).toEqual([
      [true, true],
      [false, false],
    ]);
  });

  test("a deployer of the proposer's company rolls back a release from before the upgrade", () => {
    const shop = running({
      appVersion: SINCE_VERSION.rights,
      spec: { exclude: [{ ...HELM_SECRETS, users: ['ann@alpha'] }] },
    });
    shop.chain.propose('alpha', [shop.web.change(V1, V2, 'pipeline')]);
    shop.web.approve(shop.chain.app.liveProposals().at(-1)?.id);
    shop.ask(shop.web, V2);
    upgrade(shop, SINCE_VERSION.fewerRights);
    expect(shop.ask(shop.web, V1)).toBe('restore');
  });

  test('a controller from before the upgrade heals until the next approval, and rolls nothing back', () => {
    const shop = running({ appVersion: SINCE_VERSION.rights });
    shop.approve([[shop.web, V2]]);
    shop.ask(shop.web, V2, ARGO);
    upgrade(shop, SINCE_VERSION.fewerRights);
    shop.web.control({ image: 'drift' });
    expect([shop.web.admits(V2, ARGO), shop.web.admits(V1, ARGO)]).toEqual([true, false]);
    shop.release([[shop.web, V3]]);
    shop.web.control({ image: 'drift' });
    expect(shop.web.admits(V3, ARGO)).toBe(false);
  });
});
