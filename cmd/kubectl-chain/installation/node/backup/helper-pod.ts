import type { Container, Pod } from '../../../../../src/kube/objects.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { getObjects } from '../installed.ts';
import { containerSettings, podSettings } from '../objects/parts.ts';
import { refuse } from '../refuse.ts';
import { failureOf, lastWarning, START_TIMEOUT_MS } from '../rollout.ts';
import type { NodeSpec } from '../values.ts';

/** Ends after a day, if an interrupted command leaves it behind. */
const IDLE = "process.on('SIGTERM', () => process.exit()); setTimeout(() => {}, 86400000)";

interface HelperPod extends NodeSpec {
  /** Its volumes, and other fields of a pod's spec. */
  readonly spec: object;
  readonly volumeMounts: Container['volumeMounts'];
}

/** Runs `body` while an idle pod mounts some volumes. `exec` is the start of the kubectl arguments that run a command there. */
export async function withHelperPod<T>(
  terminal: Terminal,
  kube: KubeApi,
  { name, namespace, values, spec, volumeMounts }: HelperPod,
  body: (exec: readonly string[]) => Promise<T>,
): Promise<T> {
  const target = [`pod/${name}`, `--namespace=${namespace}`];
  const remove = ['delete', ...target, '--ignore-not-found', '--timeout=60s'];
  const containers = [{ name: 'helper', ...containerSettings(values), command: ['node', '-e', IDLE], volumeMounts }];
  const manifest = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace },
    spec: { ...podSettings(values), ...spec, automountServiceAccountToken: false, restartPolicy: 'Never', containers },
  };
  await kube.run(remove);
  await kube.run(['create', '--filename=-'], JSON.stringify(manifest));
  try {
    const fail = (reason: string): never =>
      refuse(`pod ${namespace}/${name} does not start${reason}`, 'Correct this, and run the command again.');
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
