import type { Container, Pod } from '../../../../../src/kube/objects.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { largerOf } from '../claim.ts';
import { getObjects } from '../installed.ts';
import { DO_NOT_DISRUPT } from '../objects/disruption.ts';
import { containerSettings, podSettings, when } from '../objects/parts.ts';
import { refuse } from '../refuse.ts';
import { failureOf, lastWarning, START_TIMEOUT_MS } from '../rollout.ts';
import { valueAt, type NodeSpec, type NodeValues } from '../values.ts';

/** Ends after a day, if an interrupted command leaves it behind. */
const IDLE = "process.on('SIGTERM', () => process.exit()); setTimeout(() => {}, 86400000)";

interface HelperPod extends NodeSpec {
  /** Its volumes, and other fields of a pod's spec. */
  readonly spec: object;
  /** Not for a pod with a new claim, whose volume would be created where the node cannot run. */
  readonly mayUseDrained?: boolean;
  /** If it does not start. */
  readonly remedy?: string;
  readonly volumeMounts: Container['volumeMounts'];
}

/** It must fit beside the node's pod, and work for a node that crashes because its memory limit is too low. */
function resourcesFor({ resources }: NodeValues): object {
  const limits = (valueAt(resources, ['limits']) ?? {}) as Readonly<Record<string, string>>;
  const { memory } = limits;
  return {
    requests: { cpu: '10m', memory: '64Mi' },
    limits: { ...limits, ...(memory && { memory: largerOf(memory, '1Gi') }) },
  };
}

/** Fields of a pod's spec that put it on the machine which has this claim mounted, if any: a ReadWriteOnce volume can be shared only there. */
export async function besideUserOf(kube: KubeApi, namespace: string, claimName: string): Promise<object> {
  const machine = (await getObjects<Pod>(kube, ['pods', `--namespace=${namespace}`])).find(
    ({ spec, status }) =>
      spec?.nodeName !== undefined &&
      !['Succeeded', 'Failed'].includes(status?.phase ?? '') &&
      spec.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === claimName),
  )?.spec?.nodeName;
  if (machine === undefined) return {};
  // `nodeName` would skip the scheduler, which binds new claims.
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [machine] }] }];
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
}

/** Runs `body` while an idle pod mounts some volumes. `exec` is the start of the kubectl arguments that run a command there. */
export async function withHelperPod<T>(
  terminal: Terminal,
  kube: KubeApi,
  {
    name,
    namespace,
    values,
    spec,
    volumeMounts,
    mayUseDrained = false,
    remedy = 'Correct this, and run the command again.',
  }: HelperPod,
  body: (exec: readonly string[]) => Promise<T>,
): Promise<T> {
  const target = [`pod/${name}`, `--namespace=${namespace}`];
  const remove = ['delete', ...target, '--ignore-not-found', '--timeout=60s'];
  const env = values.env.filter((variable) => variable.name === 'TMPDIR');
  // A drained machine still has its local volumes.
  const tolerations = [
    ...values.tolerations,
    ...when(mayUseDrained, { key: 'node.kubernetes.io/unschedulable', operator: 'Exists' }),
  ];
  const containers = [
    {
      name: 'helper',
      ...containerSettings(values, resourcesFor(values)),
      env,
      command: ['node', '-e', IDLE],
      volumeMounts,
    },
  ];
  const manifest = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, annotations: DO_NOT_DISRUPT },
    spec: {
      ...podSettings(values),
      ...spec,
      tolerations,
      automountServiceAccountToken: false,
      restartPolicy: 'Never',
      containers,
    },
  };
  await kube.run(remove);
  await kube.run(['create', '--filename=-'], JSON.stringify(manifest));
  try {
    const fail = (reason: string): never => refuse(`pod ${namespace}/${name} does not start${reason}`, remedy);
    const isRunning = await pollUntil(terminal, START_TIMEOUT_MS, async () => {
      const [pod] = await getObjects<Pod>(kube, target);
      const failure = failureOf(pod);
      return failure === undefined ? pod?.status?.phase === 'Running' : fail(`: ${failure}`);
    });
    if (!isRunning) fail(await lastWarning(kube, manifest.metadata));
    return await body(['exec', ...target, '--container=helper']);
  } finally {
    await kube.attempt(remove);
  }
}
