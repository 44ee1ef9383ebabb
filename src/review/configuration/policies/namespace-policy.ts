import { MUTATOR_GROUP, MUTATOR_RESOURCES } from '../../../change/index.ts';
import { entryOf, HELM_SECRET_NAMES } from '../../../governance/deployers/entries.ts';
import type { PolicySpec, Selector } from '../../../governance/policy.ts';
import { HELM_RELEASE } from '../../../governance/rights.ts';
import { isForHelm } from '../../coverage/deployers.ts';

const core = (resource: string): Pick<Selector, 'resources'> => ({ resources: [{ group: '', resource }] });

/** They can rewrite every Pod after its template was approved. */
export const MUTATORS: Selector = {
  resources: MUTATOR_RESOURCES.map((resource) => ({ group: MUTATOR_GROUP, resource })),
  scopes: ['Cluster'],
};

export const HARMLESS_MUTATORS: Selector = { traits: ['harmless-mutator'] };

interface FreeWrite {
  readonly title: string;
  readonly selector: Selector;
}

/** A deployer as an entry of `exclude`, so that it can be compared with the entries of a policy. */
export const deployerEntry = (namespace: string, user: string, isImpersonated = false): Selector => ({
  ...core('secrets'),
  namespaces: [namespace],
  names: [HELM_SECRET_NAMES],
  secretTypes: [HELM_RELEASE],
  ...entryOf({ user, ...(isImpersonated && { impersonation: true }) }),
});

/** What needs no votes under the policy of a namespace. */
export function freeWrites(namespace: string): readonly FreeWrite[] {
  const namespaces = [namespace];
  return [
    {
      title: 'evicting a Pod that its controller replaces, for those who may drain Nodes',
      selector: { operations: ['CREATE'], ...core('pods/eviction'), namespaces, traits: ['drain'] },
    },
    {
      title: 'creating the empty namespace',
      selector: { operations: ['CREATE'], ...core('namespaces'), namespaces, traits: ['empty-namespace'] },
    },
    { title: 'status reports', selector: { namespaces, traits: ['status-report'] } },
    {
      title: 'changes to mutating webhooks and policies that do not affect governed objects',
      selector: HARMLESS_MUTATORS,
    },
  ];
}

/** Whether an entry of `match` names the namespace, and nothing that narrows it. */
export const governsAll = ({ match }: Pick<PolicySpec, 'match'>, namespace: string): boolean =>
  match.some(
    ({ namespaces, ...others }) => namespaces?.includes(namespace) === true && Object.keys(others).length === 0,
  );

/** Whoever has removed only one of the two entries has chosen so. */
export const predatesAddOns = ({ exclude }: PolicySpec): boolean =>
  !exclude.some(({ traits = [] }) => traits.includes('status-report') || traits.includes('harmless-mutator'));

const isForAnybody = ({ users, groups }: Selector): boolean => (users ?? groups) === undefined;

/** Whether an entry leaves Helm's release Secrets, or evictions, to every editor. */
export const opensHelm = (entry: Selector): boolean => isForAnybody(entry) && isForHelm(entry);
export const opensEvictions = (entry: Selector): boolean =>
  isForAnybody(entry) && entry.traits?.includes('replaced-pod') === true;

/** What anybody with the permission may do there without a record, under any policy: no webhook is called. Resources are globs of `GROUP/RESOURCE`. */
export const NEVER_ASKED: readonly { readonly title: string; readonly resources: readonly string[] }[] = [
  { title: 'Leases and Events', resources: ['coordination.k8s.io/leases', '/events', 'events.k8s.io/events'] },
  {
    title: 'access reviews, which store nothing',
    resources: ['authorization.k8s.io/*reviews', 'authentication.k8s.io/*reviews'],
  },
  { title: 'reads, even of Secrets, logs and kubelet metrics', resources: [] },
];

/** All that `propose govern` and `init --govern` govern for a namespace, as one policy. From rules 12 on, its mutators go into `cluster-wide`. */
export function namespacePolicy(namespace: string, require: object): { readonly name: string; readonly spec: object } {
  return {
    name: namespace,
    spec: {
      clusters: ['*'],
      match: [{ namespaces: [namespace] }, MUTATORS],
      exclude: freeWrites(namespace).map(({ selector }) => selector),
      require,
      binding: 'result',
      baseline: 'adopt',
    },
  };
}
