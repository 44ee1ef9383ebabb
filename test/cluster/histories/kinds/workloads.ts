import { bytes, cpu, maybe, text, word, type Contents, type Draw } from './kind.ts';

export const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1024Mi' } } };

function podSpec({ random }: Draw) {
  const container = {
    name: 'main',
    image: random.pick([`app:${word(random)}`, word(random)]),
    args: maybe(random, random.pick([[], [text(random)]])),
    env: maybe(random, [
      { name: 'TEXT', value: text(random) },
      { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
    ]),
    ports: maybe(random, [{ containerPort: random.between(8_000, 8_002) }]),
    resources: random.pick([{}, {}, { limits: { cpu: cpu(random) } }, { requests: { memory: bytes(random) } }]),
    readinessProbe: maybe(random, { httpGet: { port: random.pick([80, 'http']) } }),
  };
  const volumes = [
    { name: 'scratch', emptyDir: {} },
    { name: 'settings', configMap: { name: 'kube-root-ca.crt' } },
    { name: 'token', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } },
    { name: 'claim', ephemeral: { volumeClaimTemplate: { spec: CLAIM } } },
  ];
  return {
    containers: [container],
    initContainers: maybe(random, [{ name: 'first', image: 'init:1', restartPolicy: maybe(random, 'Always') }], 0.2),
    resources: maybe(random, { limits: { cpu: '500m' } }),
    volumes: maybe(random, [random.pick(volumes)]),
    hostNetwork: maybe(random, random.chance(0.5), 0.2),
    serviceAccount: maybe(random, 'default', 0.2),
    automountServiceAccountToken: maybe(random, false, 0.2),
    tolerations: maybe(random, [{ key: word(random), operator: 'Exists' }], 0.2),
    terminationGracePeriodSeconds: maybe(random, random.below(3)),
  };
}

const immutable = (draw: Draw): Draw => ({ ...draw, random: draw.fixed });
const replicas = ({ random }: Draw) => maybe(random, random.pick([0, 1, 1, 2]), 0.7);

const template = (draw: Draw, more: object = {}) => ({
  metadata: { labels: { app: draw.name } },
  spec: { ...podSpec(draw), ...more },
});

const selected = (draw: Draw) => ({ selector: { matchLabels: { app: draw.name } }, template: template(draw) });

const job = (draw: Draw) => ({
  template: template(immutable(draw), { restartPolicy: 'Never' }),
  ...maybe(draw.fixed, { completionMode: 'Indexed', completions: 2 }),
  suspend: maybe(draw.random, draw.random.chance(0.5)),
  ttlSecondsAfterFinished: maybe(draw.random, draw.random.pick([0, 3_600]), 0.3),
});

export const WORKLOADS: Contents = {
  Pod: (draw) => ({ spec: podSpec(immutable(draw)) }),
  PodTemplate: (draw) => ({ template: template(draw) }),
  ReplicationController: (draw) => ({ spec: { template: template(draw), replicas: replicas(draw) } }),
  'ReplicaSet.apps': (draw) => ({ spec: { ...selected(draw), replicas: replicas(draw) } }),
  'Deployment.apps': (draw) => ({
    spec: {
      ...selected(draw),
      replicas: replicas(draw),
      revisionHistoryLimit: draw.random.below(3),
      paused: draw.random.chance(0.1),
      strategy: draw.random.pick([
        {},
        { type: 'Recreate', rollingUpdate: null },
        { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } },
      ]),
    },
  }),
  'StatefulSet.apps': (draw) => ({
    spec: {
      ...selected(draw),
      replicas: replicas(draw),
      podManagementPolicy: maybe(draw.fixed, 'Parallel'),
      volumeClaimTemplates: maybe(draw.fixed, [{ metadata: { name: 'data' }, spec: CLAIM }]),
      persistentVolumeClaimRetentionPolicy: maybe(draw.random, { whenDeleted: 'Delete', whenScaled: 'Delete' }),
    },
  }),
  'DaemonSet.apps': (draw) => ({
    spec: { ...selected(draw), updateStrategy: { type: draw.random.pick(['OnDelete', 'RollingUpdate']) } },
  }),
  'ControllerRevision.apps': ({ random, fixed }) => ({ revision: random.below(9), data: { value: word(fixed) } }),
  'Job.batch': (draw) => ({ spec: job(draw) }),
  'CronJob.batch': (draw) => ({
    spec: {
      schedule: draw.random.pick(['* * * * *', '@yearly']),
      successfulJobsHistoryLimit: maybe(draw.random, 0),
      jobTemplate: { spec: job({ ...draw, fixed: draw.random }) },
    },
  }),
  'HorizontalPodAutoscaler.autoscaling': ({ random, name, version }) => ({
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
      maxReplicas: random.between(2, 9),
      ...(version === 'v1'
        ? { targetCPUUtilizationPercentage: maybe(random, 60) }
        : {
            behavior: maybe(random, { scaleDown: { stabilizationWindowSeconds: 10 } }),
            metrics: maybe(random, [
              {
                type: 'Resource',
                resource: { name: 'memory', target: { type: 'AverageValue', averageValue: bytes(random) } },
              },
            ]),
          }),
    },
  }),
  'PodDisruptionBudget.policy': ({ random, name }) => ({
    spec: { maxUnavailable: random.pick([0, 1, '50%']), selector: { matchLabels: { app: name } } },
  }),
};
