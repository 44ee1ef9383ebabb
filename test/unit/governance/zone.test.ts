import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { policyMatches } from '../../../src/governance/match.ts';
import { POLICIES_MAX, type Selector } from '../../../src/governance/policy.ts';
import { coversScope } from '../../../src/governance/scope-order.ts';
import { isClosed, recoveryReach, requiredScope } from '../../../src/governance/zone.ts';
import type { ZoneRequest } from '../../../src/governance/zone-rules.ts';
import type { ChangeAttributes, Operation } from '../../../src/types/change.ts';
import { change } from './policy-fixtures.ts';
import { matching, randomSelector, randomSelectors, resources, zonedCluster, zoneFor } from './random-policies.ts';
import { parsePolicySpec } from '../../../src/governance/policy-parse.ts';
import { namespacePolicy } from '../../../src/review/configuration/policies/namespace-policy.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import { NAMESPACES } from './large-company.ts';
import { candidatePolicies } from '../../../src/governance/matching/policy-index.ts';
import { governsObject } from '../../../src/governance/governed-object.ts';

/** From `OPERATION GROUP/RESOURCE/SUBRESOURCE NAMESPACE/NAME`. It changes every path, which has the most indirect effects. */
function request(text: string): ChangeAttributes {
  const [operation, group = '', resource = '', subresource = '', namespace = '', ...name] = text.split(/[ /]/);
  const target = { group, resource, subresource, namespace, name: name.join(' ') };
  return { ...change, ...target, operation: operation as Operation, paths: [''], pathsTruncated: true };
}

const written = (...targets: readonly string[]): readonly string[] =>
  ['CREATE', 'UPDATE', 'DELETE'].flatMap((operation) => targets.map((target) => `${operation} ${target}`));
const inNamespaces = (...objects: readonly string[]): readonly ChangeAttributes[] =>
  [
    ...written('/pods/', '/configmaps/', 'apps/deployments/', 'example.com/widgets/'),
    ...[
      'UPDATE /pods/status',
      'UPDATE apps/deployments/scale',
      'UPDATE example.com/widgets/status',
      'CONNECT /pods/exec',
    ],
    ...['CREATE /pods/eviction', 'CREATE /pods/binding', 'CREATE /bindings/'],
  ].flatMap((kind) => objects.map((object) => request(`${kind} ${object}`)));
const OUTSIDE_RECOVERY = [
  ...inNamespaces('shop/web', 'shop/a.b', 'dev/web'),
  ...[
    ...written(
      '/namespaces/ shop/shop',
      'apiregistration.k8s.io/apiservices/ /v1.example.com',
      'apiregistration.k8s.io/apiservices/ /v1.',
    ),
    ...written('apiextensions.k8s.io/customresourcedefinitions/ /widgets.example.com'),
    ...written(
      "rbac.authorization.k8s.io/clusterroles/ /it's (a|b)",
      'rbac.authorization.k8s.io/roles/ kube-system/web',
    ),
    ...['UPDATE /namespaces/finalize shop/shop', 'UPDATE /namespaces/status shop/shop'],
    'UPDATE apiextensions.k8s.io/customresourcedefinitions/status /widgets.example.com',
    ...['CONNECT /services/proxy shop/http:web:80', 'CONNECT /nodes/proxy /web:10250'],
  ].map(request),
];
const ALL = [...OUTSIDE_RECOVERY, ...inNamespaces('kube-system/web'), ...written('/nodes/ /web').map(request)];

test('P1 outside the recovery set, the closed zone has every request that a policy matches', async () => {
  await fc.assert(
    fc.property(randomSelector, (selector) => {
      const [spec, zone] = [matching(selector), zoneFor(selector)];
      expect(OUTSIDE_RECOVERY.filter((one) => policyMatches(spec, one) && !isClosed(zone, one))).toEqual([]);
    }),
    { numRuns: 1_000 },
  );
});

test('the index of policies leaves out none that concerns a request, and keeps their order', async () => {
  await fc.assert(
    fc.property(fc.array(randomSelector, { minLength: 9, maxLength: 20 }), (selectors) => {
      const policies = selectors.map((selector) => ({ spec: matching(selector) }));
      const concerned = (some: Readonly<typeof policies>, one: ChangeAttributes): string =>
        some
          .flatMap((policy) =>
            policyMatches(policy.spec, one) || governsObject(policy.spec, one) ? policies.indexOf(policy) : [],
          )
          .join();
      expect(
        ALL.filter((one) => concerned(candidatePolicies(policies, one), one) !== concerned(policies, one)),
      ).toEqual([]);
    }),
    { numRuns: 100 },
  );
});

const shop = { namespaces: ['shop'] };
const deployments = { ...shop, resources: resources('apps deployments') };

test.each<[Selector, string, 'closed' | 'open']>([
  [shop, 'CREATE /configmaps/ shop/c', 'closed'],
  [shop, 'CREATE /configmaps/ shop2/c', 'open'],
  [shop, 'DELETE /namespaces/ dev/dev', 'open'],
  [shop, 'UPDATE /nodes/ /n', 'open'],
  [deployments, 'CREATE /pods/eviction shop/web', 'open'],
  [deployments, 'CONNECT /nodes/proxy /n', 'open'],
  [deployments, 'UPDATE apiextensions.k8s.io/customresourcedefinitions/ /ciliumnodes.cilium.io', 'open'],
  [{ ...deployments, names: ['web'] }, 'UPDATE apps/deployments/ shop/other', 'open'],
  [{}, 'UPDATE /nodes/ /n', 'open'],
  [{}, 'UPDATE storage.k8s.io/volumeattachments/status /v', 'open'],
  [{}, 'CREATE /serviceaccounts/token kube-system/driver', 'open'],
  [{}, 'UPDATE apps/statefulsets/ chain/acme', 'open'],
  [{}, 'DELETE /namespaces/ chain/chain', 'closed'],
  [{ resources: resources('longhorn.io nodes') }, 'UPDATE longhorn.io/nodes/ kube-system/n', 'open'],
  [{ namespaces: ['kube-*'] }, 'CREATE /pods/ kube-system/p', 'open'],
  [{ namespaces: ['*', 'kube-system'] }, 'CREATE /pods/ kube-system/p', 'closed'],
  [{ resources: resources('* *', 'nodes') }, 'UPDATE /nodes/ /n', 'closed'],
])('P6 under the selector %j, %s is %s', (selector, text, expected) => {
  expect(isClosed(zoneFor(selector), request(text)) ? 'closed' : 'open').toBe(expected);
});

test('a policy that only warns, or is for another cluster, closes nothing', () => {
  const specs = [
    { ...matching({}), mode: 'warn' as const },
    { ...matching({}), clusters: ['other'] },
  ];
  const { zone } = requiredScope(
    zonedCluster,
    specs.map((spec) => ({ spec })),
  );
  expect(ALL.filter((one) => isClosed(zone, one))).toEqual([]);
});

test('P4 a zone counts as wider after any further policy, and never while it leaves a request open', async () => {
  await fc.assert(
    fc.property(randomSelectors, randomSelectors, (first, second) => {
      const [a, b] = [{ zone: zoneFor(...first) }, { zone: zoneFor(...second) }];
      expect(coversScope({ zone: zoneFor(...second, ...first) }, a)).toBe(true);
      expect(coversScope(a, b) && ALL.some((one) => isClosed(b.zone, one) && !isClosed(a.zone, one))).toBe(false);
    }),
    { numRuns: 300 },
  );
});

test('the largest policies give a zone that fits into a transaction, covers them, and leaves the recovery set open', () => {
  const selectors = Array.from({ length: 32 }, (_, i) => ({
    namespaces: Array.from({ length: 64 }, (_, k) => `team-${i}-${k}`),
    resources: resources(...Array.from({ length: 64 }, (_, k) => `* kind-${i}-${k}`)),
  }));
  const zone = zoneFor(...selectors);
  expect(JSON.stringify(zone).length).toBeLessThan(35_000);
  expect(selectors.filter((selector) => !coversScope({ zone }, { zone: zoneFor(selector) }))).toEqual([]);
  expect(['UPDATE /nodes/ /n', 'DELETE /pods/ chain/acme-0'].filter((text) => isClosed(zone, request(text)))).toEqual(
    [],
  );
});

const standardZone = (namespaces: readonly string[]) =>
  requiredScope(
    zonedCluster,
    namespaces.map((name) => ({
      spec: parsePolicySpec(namespacePolicy(name, { approvals: 1 }).spec, APP_VERSION_NEWEST),
    })),
  );

test('the zone of 200 governed namespaces closes only those, and leaves their drains and status reports open', () => {
  const { zone } = standardZone(NAMESPACES);
  const last = NAMESPACES.at(-1);
  expect(NAMESPACES.filter((name) => !isClosed(zone, request(`CREATE /configmaps/ ${name}/c`)))).toEqual([]);
  const free: readonly ZoneRequest[] = [
    request(`CREATE /configmaps/ ${last}2/c`),
    request('DELETE /namespaces/ dev/dev'),
    { ...request(`CREATE /pods/eviction ${last}/p`), trait: 'drain' },
    { ...request(`UPDATE /pods/status ${last}/p`), trait: 'status-report' },
  ];
  expect(free.filter((one) => isClosed(zone, one))).toEqual([]);
});

test('P4 if the names of the namespaces do not fit, the zone keeps their beginnings, and still only grows', () => {
  const names = Array.from({ length: POLICIES_MAX }, (_, i) => `${NAMESPACES[i % 200]}-${i}`.padEnd(63, 'x'));
  const scopes = [1, 30, 60, 120, 250, POLICIES_MAX].map((count) => standardZone(names.slice(0, count)));
  expect(scopes.slice(1).map((scope, i) => coversScope(scope, scopes[i]!))).toEqual([true, true, true, true, true]);
  const { zone } = scopes.at(-1)!;
  expect(JSON.stringify(zone).length).toBeLessThan(30_000);
  expect(names.filter((name) => !isClosed(zone, request(`CREATE /configmaps/ ${name}/c`)))).toEqual([]);
  expect(isClosed(zone, request('CREATE /configmaps/ dev/c'))).toBe(false);
});

test('voters learn which parts of the recovery set a policy closes, and which stay open', () => {
  const reach = (selector: Selector) => recoveryReach(zonedCluster, matching(selector));
  expect(reach(shop)).toEqual({ closed: [], open: [] });
  expect(reach({ resources: resources('rbac.authorization.k8s.io *') })).toEqual({ closed: [], open: [] });
  expect(reach({ namespaces: ['*', 'kube-system'], resources: resources('p*', 'nodes') })).toEqual({
    closed: ['the namespace kube-system', 'nodes'],
    open: ['the namespace chain', 'persistentvolumes'],
  });
  const both = matching({ namespaces: ['chain*'] }, { namespaces: ['chain'], names: ['decoy'] });
  expect(recoveryReach(zonedCluster, both)).toEqual({ closed: ['the namespace chain'], open: ['the namespace chain'] });
});
