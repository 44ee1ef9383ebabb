/** Workloads to whose Pods controllers, defaults and built-in admission add as much as they can. */
import type { Plain } from '../../unit/change/reviews.ts';

export const NS = 'templated';

const objectOf = (apiVersion: string, kind: string, name: string, rest: Plain): Plain => ({
  apiVersion,
  kind,
  metadata: { name },
  ...rest,
});

const main = { name: 'main', image: 'main:1', ports: [{ containerPort: 80 }], resources: { limits: { cpu: '0.01' } } };
const templateOf = (app: string, spec: Plain = {}): Plain => ({
  metadata: {
    labels: { app },
    annotations: { 'container.apparmor.security.beta.kubernetes.io/main': 'runtime/default' },
  },
  spec: { terminationGracePeriodSeconds: 0, containers: [main], ...spec },
});
const workload = (kind: string, app: string, pod: Plain = {}, spec: Plain = {}): Plain =>
  objectOf('apps/v1', kind, app, {
    spec: { selector: { matchLabels: { app } }, template: templateOf(app, pod), ...spec },
  });

const claim = { accessModes: ['ReadWriteOnce'], storageClassName: NS, resources: { requests: { storage: '1Gi' } } };
const volume = (name: string): Plain =>
  objectOf('v1', 'PersistentVolume', name, {
    spec: {
      accessModes: claim.accessModes,
      storageClassName: NS,
      capacity: { storage: '1Gi' },
      hostPath: { path: '/disk' },
    },
  });
const legacy = { labels: { app: 'legacy' } };
const spread = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'ScheduleAnyway', labelSelector: {} };
const expression =
  '[JSONPatch{op: "add", path: "/spec/containers/-", value: Object.spec.containers{name: "proxy", image: "proxy:1"}}]';

/** They exist before the policy. */
export const ADOPTED: readonly Plain[] = [
  ...['first', 'second'].map(volume),
  objectOf('v1', 'LimitRange', 'limits', { spec: { limits: [{ type: 'Container', default: { memory: '8Mi' } }] } }),
  objectOf('v1', 'ServiceAccount', 'puller', { imagePullSecrets: [{ name: 'registry' }] }),
  objectOf('node.k8s.io/v1', 'RuntimeClass', 'sandbox', {
    handler: 'sandbox',
    overhead: { podFixed: { cpu: '1m' } },
    scheduling: { nodeSelector: { sandbox: 'yes' }, tolerations: [{ key: 'sandbox', operator: 'Exists' }] },
  }),
  objectOf('resource.k8s.io/v1', 'ResourceClaimTemplate', 'gpu', {
    spec: { metadata: legacy, spec: { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu' } }] } } },
  }),
  objectOf('admissionregistration.k8s.io/v1', 'MutatingAdmissionPolicy', 'mesh', {
    spec: {
      reinvocationPolicy: 'Never',
      matchConstraints: {
        objectSelector: { matchLabels: { app: 'meshed' } },
        resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
      },
      mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
    },
  }),
  objectOf('admissionregistration.k8s.io/v1', 'MutatingAdmissionPolicyBinding', 'mesh', {
    spec: { policyName: 'mesh' },
  }),
  workload('Deployment', 'web', {
    serviceAccountName: 'puller',
    topologySpreadConstraints: [{ ...spread, matchLabelKeys: ['pod-template-hash'] }],
  }),
];

export const WORKLOADS: readonly Plain[] = [
  workload(
    'DaemonSet',
    'agent',
    { hostNetwork: true },
    { updateStrategy: { rollingUpdate: { maxUnavailable: '100%' } } },
  ),
  workload(
    'StatefulSet',
    'db',
    { volumes: [{ name: 'cache', emptyDir: {} }] },
    {
      replicas: 2,
      serviceName: 'db',
      updateStrategy: { rollingUpdate: { partition: 1 } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  ),
  objectOf('batch/v1', 'Job', 'shards', {
    spec: {
      completionMode: 'Indexed',
      completions: 1,
      backoffLimitPerIndex: 1,
      template: templateOf('shards', { restartPolicy: 'Never', initContainers: [{ name: 'init', image: 'init' }] }),
    },
  }),
  objectOf('batch/v1', 'CronJob', 'nightly', {
    spec: {
      schedule: '@every 3s',
      // A test copies the oldest Job, so it must stay.
      successfulJobsHistoryLimit: 100,
      jobTemplate: { spec: { template: templateOf('nightly', { restartPolicy: 'Never' }) } },
    },
  }),
  objectOf('v1', 'ReplicationController', 'legacy', {
    spec: {
      template: templateOf('legacy', {
        runtimeClassName: 'sandbox',
        resources: { limits: { cpu: '1' } },
        resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }],
        volumes: [
          {
            name: 'scratch',
            ephemeral: {
              volumeClaimTemplate: {
                metadata: legacy,
                spec: {
                  ...claim,
                  storageClassName: 'none',
                  dataSource: { kind: 'PersistentVolumeClaim', name: 'seed' },
                },
              },
            },
          },
        ],
      }),
    },
  }),
  workload('Deployment', 'meshed'),
];
