import * as fc from 'fast-check';
import type { PolicySpec, Selector } from '../../../src/governance/policy.ts';
import { requiredScope } from '../../../src/governance/zone.ts';
import type { ClusterId } from '../../../src/types/brand.ts';
import type { Zone } from '../../../src/types/zone.ts';
import { specOf } from './policy-fixtures.ts';

export const zonedCluster = { name: 'prod' as ClusterId, failClosed: 'governed', chainNamespace: 'chain' } as const;

export const matching = (...match: readonly Selector[]): PolicySpec => ({ ...specOf(), match });

export const zoneFor = (...match: readonly Selector[]): Zone =>
  requiredScope(zonedCluster, [{ spec: matching(...match) }]).zone!;

/** From `GROUP RESOURCE`, or `RESOURCE` for the core group. */
export const resources = (...names: readonly string[]): NonNullable<Selector['resources']> =>
  names.map((name) => name.split(' ').toReversed()).map(([resource = '', group = '']) => ({ group, resource }));

const some = <T>(values: readonly T[]): fc.Arbitrary<T[]> => fc.subarray([...values], { minLength: 1, maxLength: 2 });

export const randomSelector: fc.Arbitrary<Selector> = fc
  .record({
    operations: fc.option(some(['CREATE', 'UPDATE', 'DELETE', 'CONNECT']), { freq: 3 }),
    resources: fc.option(some(resources(
      'pods', 'pods/*', 'pods/exec', 'pods/binding', 'pods/eviction', 'bindings', 'configmaps', 'services/proxy', 'nodes', 'nodes/*', 'namespaces',
      '* *', '* */*', '* */scale', 'apps deploy*', 'example.com widgets', '*.com */status', 'rbac.authorization.k8s.io *',
    ))), // prettier-ignore
    namespaces: fc.option(some(['shop', 'sh*', '*op', '*', 'dev', 'kube-system', 'kube-*']), { freq: 3 }),
    names: fc.option(some(['web', 'w*', 'a.b', 'a b', "it's (a|b)", 'shop']), { freq: 2 }),
  })
  .map((fields) => Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null)));

export const randomSelectors = fc.array(randomSelector, { maxLength: 3 });
