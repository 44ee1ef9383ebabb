import type { Selector } from '../../../src/governance/policy.ts';

const core = (resource: string): Pick<Selector, 'resources'> => ({ resources: [{ group: '', resource }] });

/** They can rewrite every Pod after its template was approved. */
const MUTATORS = ['mutatingwebhookconfigurations', 'mutatingadmissionpolicies', 'mutatingadmissionpolicybindings'];

/** The writes in a governed namespace that need no votes. They are recorded. */
export const FREE_WRITES: readonly { readonly title: string; readonly selector: Selector }[] = [
  {
    title: 'evicting a Pod that its controller replaces',
    selector: { operations: ['CREATE'], ...core('pods/eviction') },
  },
  { title: "Helm's release Secrets", selector: { ...core('secrets'), names: ['sh.helm.release.v1.*'] } },
  { title: 'creating the empty namespace', selector: { operations: ['CREATE'], ...core('namespaces') } },
];

/** The policy of `propose govern` and `init --govern`, as people would write it. */
export function namespacePolicy(namespace: string, require: object): { readonly name: string; readonly spec: object } {
  const mutators = MUTATORS.map((resource) => ({ group: 'admissionregistration.k8s.io', resource }));
  return {
    name: namespace,
    spec: {
      clusters: ['*'],
      match: [{ namespaces: [namespace] }, { resources: mutators }],
      exclude: FREE_WRITES.map(({ selector }) => selector),
      require,
      binding: 'result',
      baseline: 'adopt',
    },
  };
}
