/** The objects of a large chart, and their review as lines. */
import { bodyBetween, type ObjectChange } from '../../../../src/review/objects/object-change.ts';
import { reviewObjects } from '../../../../src/review/objects/objects-review.ts';
import { objectLines } from '../../../../src/review/terminal/objects.ts';
import type { Plain } from '../../change/reviews.ts';

const RBAC = 'rbac.authorization.k8s.io';
const NETWORKING = 'networking.k8s.io';
const GROUPS: Readonly<Record<string, string>> = {
  deployments: 'apps', statefulsets: 'apps', jobs: 'batch', roles: RBAC, rolebindings: RBAC, ingresses: NETWORKING, networkpolicies: NETWORKING,
  databases: 'db.example', customresourcedefinitions: 'apiextensions.k8s.io',
}; // prettier-ignore

export const changeOf = (resource: string, name: string, old: Plain | null, changed: Plain | null): ObjectChange => ({
  place: { group: GROUPS[resource] ?? '', resource, subresource: '', namespace: 'shop', name },
  body: bodyBetween(old, changed),
});

export const linesOf = (...changes: ObjectChange[]): readonly string[] => objectLines(reviewObjects(changes, false));

export const kindsIn = (...changes: ObjectChange[]): readonly string[] =>
  reviewObjects(changes, false).risks.map(({ kind }) => kind);

export const podOf = (workload: Plain): Plain => workload['spec'].template.spec;
export const containerOf = (workload: Plain): Plain => podOf(workload)['containers'][0];

/** One component of the chart, by resource. */
export function component(name: string, version: string) {
  const metadata = () => ({ labels: { 'app.kubernetes.io/version': version, 'helm.sh/chart': `shop-${version}` } });
  const object = (fields: Plain): Plain => ({ metadata: metadata(), ...fields });
  const workload = (): Plain => {
    const container = { name, image: `shop:${version}`, args: ['serve'], securityContext: { runAsNonRoot: true } };
    return object({ spec: { replicas: 2, template: { metadata: metadata(), spec: { containers: [container] } } } });
  };
  return {
    deployments: workload(),
    statefulsets: workload(),
    services: object({ spec: { type: 'ClusterIP', selector: { app: name }, ports: [{ port: 80 }] } }),
    configmaps: object({ data: { login: 'required' } }),
    secrets: object({ data: { password: 'hash-1' } }),
    serviceaccounts: object({}),
    roles: object({ rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }] }),
    rolebindings: object({ roleRef: { kind: 'Role', name }, subjects: [{ kind: 'ServiceAccount', name }] }),
    persistentvolumeclaims: object({ spec: { resources: { requests: { storage: '20Gi' } } } }),
    ingresses: object({ spec: { rules: [{ host: 'shop.example' }] } }),
    networkpolicies: object({ spec: { policyTypes: ['Ingress'] } }),
    databases: object({ spec: {} }),
  };
}

export type Resource = keyof ReturnType<typeof component>;

/** Twelve objects for each name; null for a version in which they do not exist. */
export const release = (names: readonly string[], from: string | null, to: string | null): ObjectChange[] =>
  names.flatMap((name) =>
    (Object.keys(component(name, '')) as Resource[]).map((resource) => {
      const at = (version: string | null) => (version === null ? null : component(name, version)[resource]);
      return changeOf(resource, name, at(from), at(to));
    }),
  );
