/** The kinds that run Pods. */

export interface WorkloadKind {
  readonly group: string;
  readonly resource: string;
  /** Absent if it cannot be changed. */
  readonly podSpec?: string;
  readonly isScaled?: true;
}

export const TEMPLATED = { podSpec: '/spec/template/spec', isScaled: true } as const;
export const BUILT_IN_WORKLOADS: readonly WorkloadKind[] = [
  { group: '', resource: 'pods', podSpec: '/spec' },
  { group: 'apps', resource: 'deployments', ...TEMPLATED },
  { group: 'apps', resource: 'replicasets', ...TEMPLATED },
  { group: 'apps', resource: 'statefulsets', ...TEMPLATED },
  { group: 'apps', resource: 'daemonsets', podSpec: TEMPLATED.podSpec },
  { group: 'batch', resource: 'jobs' },
  { group: 'batch', resource: 'cronjobs', podSpec: '/spec/jobTemplate/spec/template/spec' },
  { group: '', resource: 'replicationcontrollers', ...TEMPLATED },
];
/** The operations on a workload that start a Pod with any spec. The specs of Pods and Jobs are immutable. */
export const startingOperations = ({ resource, podSpec }: WorkloadKind): readonly ('CREATE' | 'UPDATE')[] =>
  podSpec === undefined || resource === 'pods' ? ['CREATE'] : ['CREATE', 'UPDATE'];
