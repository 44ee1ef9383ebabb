import type { Selector } from '../../../src/governance/policy.ts';

const core = (resource: string): Pick<Selector, 'resources'> => ({ resources: [{ group: '', resource }] });

/** They can rewrite every Pod after its template was approved. */
const MUTATORS = ['mutatingwebhookconfigurations', 'mutatingadmissionpolicies', 'mutatingadmissionpolicybindings'];

/** The writes in a governed namespace that need no votes. They are recorded. */
export const FREE_WRITES: readonly { readonly title: string; readonly selector: Selector }[] = [
  {
    title: 'evicting a Pod that its controller replaces, as often as its PodDisruptionBudget allows',
    selector: { operations: ['CREATE'], ...core('pods/eviction'), traits: ['replaced-pod'] },
  },
  {
    title: "Helm's release Secrets",
    selector: { ...core('secrets'), names: ['sh.helm.release.v1.*'], secretTypes: ['helm.sh/release.v1'] },
  },
  {
    title: 'creating the empty namespace',
    selector: { operations: ['CREATE'], ...core('namespaces'), traits: ['empty-namespace'] },
  },
];

/** What anybody with the permission may do there without a record, under any policy: no webhook is called. Resources are globs of `GROUP/RESOURCE`. */
export const NEVER_ASKED: readonly { readonly title: string; readonly resources: readonly string[] }[] = [
  { title: 'Leases and Events', resources: ['coordination.k8s.io/leases', '/events', 'events.k8s.io/events'] },
  {
    title: 'access reviews, which store nothing',
    resources: ['authorization.k8s.io/*reviews', 'authentication.k8s.io/*reviews'],
  },
  { title: "reading, also of Secrets, logs and a kubelet's metrics", resources: [] },
];

/** The policy of `propose govern` and `init --govern`, as people would write it. */
export function namespacePolicy(namespace: string, require: object): { readonly name: string; readonly spec: object } {
  const mutators = MUTATORS.map((resource) => ({ group: 'admissionregistration.k8s.io', resource }));
  return {
    name: namespace,
    spec: {
      clusters: ['*'],
      match: [{ namespaces: [namespace] }, { resources: mutators, scopes: ['Cluster'] }],
      exclude: FREE_WRITES.map(({ selector }) => ({ ...selector, namespaces: [namespace] })),
      require,
      binding: 'result',
      baseline: 'adopt',
    },
  };
}
