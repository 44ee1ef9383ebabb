import { expect, test } from 'vitest';
import { Rbac } from '../../../../src/review/cluster/rbac.ts';
import { exemptionOf } from '../../../../cmd/kubectl-chain/configuration/exemptions/exemption.ts';
import { controllerLayers } from '../../../../cmd/kubectl-chain/installation/gate/controller-layer.ts';
import { layerJson, type LayerJson } from '../../../../cmd/kubectl-chain/installation/gate/layer.ts';
import type { Facts } from '../../../../src/review/who-can/facts.ts';
import { zoneEntries } from '../../../../src/change/gate/zone-entries.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import { requiredScope } from '../../../../src/governance/zone.ts';
import { governing, shopExcluding } from '../../governance/governed-namespace.ts';
import { zonedCluster } from '../../governance/random-policies.ts';
import { account, siteOf } from '../exemptions/sites.ts';

const user = account('manager');
const VOTED = [
  ':pods,secrets:create,patch',
  ':configmaps:update:lock',
  'db.example:dbs,dbs/status',
  'rbac.authorization.k8s.io:roles',
  'apiextensions.k8s.io:customresourcedefinitions:update:dbs.db.example',
];
const exempting = (rules: readonly string[]): PolicySpec =>
  shopExcluding(exemptionOf(siteOf([{ user, rules }]), { user, allowed: [] }).entries);

function layerOf(spec: PolicySpec, rules = VOTED, facts: Partial<Facts> = {}): LayerJson | undefined {
  return controllerLayers({
    ...siteOf([{ user, rules }]),
    rules: { cluster: zonedCluster, policies: [{ name: 'shop', spec }] },
    people: { orgs: [], bindings: [] },
    namespaces: new Map(),
    gate: undefined,
    chainNamespace: undefined,
    networkPolicies: [],
    mutatingWebhooks: [],
    tokenSecrets: undefined,
    unread: [],
    ...facts,
  }).map(layerJson)[0];
}

test.each([
  ['batch:jobs:create', 'CREATE jobs.batch'],
  [':pods:delete', 'DELETE pods'],
  [':configmaps:update', 'UPDATE configmaps'],
])('RBAC that has gained %s is reported, until the next vote', (rule, writes) => {
  const grown = [...VOTED, rule];
  expect(layerOf(exempting(VOTED), grown)).toMatchObject({
    state: 'missing',
    warnings: [
      expect.stringContaining(
        `in shop: ${writes}. To exempt them: kubectl chain propose exemption --serviceaccount ops:manager -n shop`,
      ),
    ],
  });
  expect(layerOf(exempting(grown), grown)).toMatchObject({ state: 'ok' });
});

test.each([
  ['is the same', VOTED],
  ['has shrunk', VOTED.slice(1)],
  ['reads more', [...VOTED, '*:*:get,list']],
  ['reports more status', [...VOTED, ':services/status:patch']],
  ['writes more outside namespaces', [...VOTED, ':nodes']],
  ['has a right that the vote did not grant', [...VOTED, ':pods/exec']],
])('RBAC that %s is fine', (_what, rules) => {
  expect(layerOf(exempting(VOTED), rules)).toMatchObject({ state: 'ok', warnings: [], notes: [] });
});

test('a controller without an exemption is only a note', () => {
  expect(layerOf(shopExcluding([]))).toMatchObject({ state: 'ok', notes: [expect.stringContaining('ops:manager')] });
});

test('RBAC that cannot be read is never fine', () => {
  expect(layerOf(exempting(VOTED), [], { rbac: new Rbac({}, ['clusterroles']) })?.state).toBe('unknown');
});

test('an older policy is told how to get the newer rules', () => {
  expect(layerOf(shopExcluding([], 8))?.warnings).toEqual([expect.stringContaining('propose govern shop')]);
});

test('only a gate that still closes status reports must be installed again', () => {
  const warnings = [8, 9].map((appVersion) => {
    const webhooks = zoneEntries({}, requiredScope(zonedCluster, [governing('shop', appVersion)]).zone!);
    return layerOf(exempting(VOTED), VOTED, { gate: { webhooks } })?.warnings;
  });
  expect(warnings).toEqual([[expect.stringContaining('run kubectl chain install')], []]);
});

test('a policy that only warns has no such layer', () => {
  expect(layerOf({ ...exempting(VOTED), mode: 'warn' })).toBeUndefined();
});
