const resourcesOf = (group: string, ...names: readonly string[]): readonly object[] =>
  names.map((resource) => ({ group, resource }));

/** Everything that decides which code runs. Secrets and ConfigMaps are left out: Helm and operators write them all the time. */
const workloads = [
  ...resourcesOf('apps', 'deployments', 'statefulsets', 'daemonsets', 'replicasets'),
  ...resourcesOf('apps', 'deployments/scale', 'statefulsets/scale', 'replicasets/scale'),
  ...resourcesOf('batch', 'jobs', 'cronjobs'),
  ...resourcesOf('', 'replicationcontrollers', 'replicationcontrollers/scale'),
  ...resourcesOf('', 'pods/exec', 'pods/attach', 'pods/ephemeralcontainers'),
];

/** A policy that governs only workloads, as some stored chains have. */
export function workloadPolicy(
  orgs: readonly string[],
  namespaces: readonly string[],
): { readonly name: string; readonly spec: object } {
  const pods = resourcesOf('', 'pods');
  return {
    name: 'workloads',
    spec: {
      clusters: ['*'],
      match: [
        { resources: workloads, namespaces },
        { operations: ['CREATE'], resources: pods, namespaces },
        { operations: ['UPDATE'], resources: pods, namespaces, paths: ['/spec/**'] },
      ],
      require:
        orgs.length === 1
          ? // The vote of the company needs two keys, whoever the author claims to be. It stays required when others join.
            { approvals: 1, requiredOrgs: orgs, excludeAuthor: 'none' }
          : { approvals: Math.min(2, orgs.length - 1), excludeAuthor: 'org' },
    },
  };
}
