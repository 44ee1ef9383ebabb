import type { ObjectPlace } from '../../types/change.ts';
import { startsWith, type Line, type Row } from './row.ts';
import { yamlScalar } from './yaml.ts';

/** What a diff is about. It is attested, unlike the `kind` in a proposed object. */
export type Place = Pick<ObjectPlace, 'group' | 'resource' | 'namespace' | 'name'> & { readonly subresource: string };

// A field is written as its path, with spaces and without positions in lists, and its value in YAML.

const under = (path: string, fields: readonly string[]): readonly string[] => fields.map((field) => `${path} ${field}`);

const PROBE = ['failureThreshold: 3', 'periodSeconds: 10', 'successThreshold: 1', 'timeoutSeconds: 1'];

/** Not `imagePullPolicy`, which decides what runs when a tag has moved. */
const CONTAINER = [
  'ports protocol: TCP',
  'resources: {}',
  'terminationMessagePath: /dev/termination-log',
  'terminationMessagePolicy: File',
  ...['livenessProbe', 'readinessProbe', 'startupProbe'].flatMap((probe) => under(probe, PROBE)),
];

const POD = [
  'dnsPolicy: ClusterFirst',
  'schedulerName: default-scheduler',
  'securityContext: {}',
  'terminationGracePeriodSeconds: 30',
  ...under('containers', CONTAINER),
  ...under('initContainers', CONTAINER),
];

const TEMPLATE = ['template metadata creationTimestamp: null', ...under('template spec', POD)];

const BARE_POD = ['enableServiceLinks: true', 'preemptionPolicy: PreemptLowerPriority', 'priority: 0'];

const JOB = [
  'backoffLimit: 6',
  'completionMode: NonIndexed',
  'completions: 1',
  'manualSelector: false',
  'parallelism: 1',
  'podReplacementPolicy: TerminatingOrFailed',
  'suspend: false',
];

/** A controller of the group `apps` allows no other `restartPolicy`. */
const ofApps = (kind: string, spec: readonly string[]): readonly string[] => [
  'apiVersion: apps/v1',
  `kind: ${kind}`,
  ...under('spec', [...spec, ...TEMPLATE, 'template spec restartPolicy: Always', 'revisionHistoryLimit: 10']),
];

/** What the API server fills in, and what is harmless with exactly this value. Any other field or value is shown. */
const DEFAULTS = new Map([
  [
    'apps/deployments',
    ofApps('Deployment', [
      'progressDeadlineSeconds: 600',
      ...under('strategy', [
        'type: RollingUpdate',
        'rollingUpdate maxSurge: "25%"',
        'rollingUpdate maxUnavailable: "25%"',
      ]),
    ]),
  ],
  [
    'apps/statefulsets',
    ofApps('StatefulSet', [
      'podManagementPolicy: OrderedReady',
      ...under('persistentVolumeClaimRetentionPolicy', ['whenDeleted: Retain', 'whenScaled: Retain']),
      ...under('updateStrategy', ['type: RollingUpdate', 'rollingUpdate partition: 0']),
    ]),
  ],
  [
    'apps/daemonsets',
    ofApps(
      'DaemonSet',
      under('updateStrategy', ['type: RollingUpdate', 'rollingUpdate maxSurge: 0', 'rollingUpdate maxUnavailable: 1']),
    ),
  ],
  ['batch/jobs', ['apiVersion: batch/v1', 'kind: Job', ...under('spec', [...TEMPLATE, ...JOB])]],
  ['batch/cronjobs', ['apiVersion: batch/v1', 'kind: CronJob', ...under('spec jobTemplate spec', TEMPLATE)]],
  ['/pods', ['apiVersion: v1', 'kind: Pod', ...under('spec', [...POD, ...BARE_POD])]],
]);

/** With the fields that its title says. Undefined if the object is no workload. */
export function defaultsOf({ group, resource, subresource, namespace, name }: Place): ReadonlySet<string> | undefined {
  const defaults = subresource === '' ? DEFAULTS.get(`${group}/${resource}`) : undefined;
  return defaults && new Set([...defaults, ...under('metadata', [`name: ${name}`, `namespace: ${namespace}`])]);
}

/** The diff of a workload without the harmless defaults in its whole objects, and without what its title says. A changed field is always shown. */
export function foldDefaults(diff: readonly Row[], place: Place | undefined): readonly Row[] {
  const known = place && defaultsOf(place);
  if (known === undefined) return diff;
  const rows = diff.map((row) =>
    row.kind === 'sentence' && row.rows ? { ...row, rows: foldDefaults(row.rows, place) } : row,
  );
  const lines = rows.filter((row) => row.kind === 'line');
  const hidden = new Set<Row>();
  let nextShown: Line | undefined;
  for (const [at, line] of [...lines.entries()].reverse()) {
    const { path, indent, text } = line;
    const contains = (other: Line | undefined): boolean => other !== undefined && startsWith(other.path, path);
    const above = path.slice(0, -1).flatMap((step) => (typeof step === 'string' ? yamlScalar(step) : []));
    const isDefault = contains(lines[at + 1]) ? !contains(nextShown) : known.has([...above, text].join(' '));
    // The dash of an element stays, or its fields would seem to be those of the element before.
    if (isDefault && typeof path.at(-1) === 'string' && indent.trim() === '') hidden.add(line);
    else nextShown = line;
  }
  if (hidden.size < 2) return rows;
  return [...rows.filter((row) => !hidden.has(row)), { kind: 'fold', reason: 'defaults', count: hidden.size }];
}
