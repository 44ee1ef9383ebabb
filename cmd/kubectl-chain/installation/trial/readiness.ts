import { textAt } from '../../../../src/change/json.ts';
import type { Pod } from '../../../../src/kube/objects.ts';
import { version } from '../../../../src/version.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { poll } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { isPodReady } from '../node/rollout.ts';
import { conditionOf } from '../../core/cluster/replica-pods.ts';
import { organisations, refuse, type Trial } from './layout.ts';

const POLL_EVERY_MS = 1_000;
const START_MAX_MS = 240_000;
/** The cluster may have to create a volume or a node first. */
const UNSCHEDULED_MAX_MS = 60_000;

const IMAGE_REASONS = ['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName'];
const BROKEN_REASONS = ['CreateContainerConfigError', 'CreateContainerError', 'RunContainerError', 'CrashLoopBackOff'];

/** Returns when every node answers. Throws CLI_TRIAL with the reason of Kubernetes if a pod does not start. */
export async function untilNodesReady(terminal: Terminal, kube: KubeApi, trial: Trial, image: string): Promise<void> {
  let reported = -1;
  await poll(terminal, POLL_EVERY_MS, async ({ elapsedMs }) => {
    const pods = await kube.items<Pod>(`/api/v1/namespaces/${trial.namespace}/pods`);
    const ready = pods.filter(isPodReady).length;
    if (ready === organisations.length) return true;
    if (ready !== reported) terminal.stderr(`  ${ready} of ${organisations.length} nodes are ready\n`);
    reported = ready;
    const waitedMs = elapsedMs();
    for (const pod of pods) await refuseBroken(kube, pod, image, waitedMs);
    if (waitedMs > START_MAX_MS || (pods.length === 0 && waitedMs > UNSCHEDULED_MAX_MS))
      refuse(
        `${ready} of ${organisations.length} nodes are ready after ${Math.round(waitedMs / 1000)} s`,
        (await warningsIn(kube, trial)) || 'Kubernetes reports no reason; the machine may be too slow.',
      );
    return undefined;
  });
}

async function refuseBroken(kube: KubeApi, pod: Pod, image: string, waitedMs: number): Promise<void> {
  const name = `pod ${pod.metadata?.name}`;
  const { containerStatuses = [] } = pod.status ?? {};
  for (const { reason = '', message = '' } of containerStatuses.map(({ state }) => state?.waiting ?? {})) {
    if (IMAGE_REASONS.includes(reason)) refuse(`${name}: ${reason}: ${message}`, imageHelp(image));
    if (BROKEN_REASONS.includes(reason))
      refuse(
        `${name} does not start: ${reason}: ${(await containerLog(kube, pod)) || message}`,
        `The image ${image} must have the same version as this plugin, ${version}.`,
      );
  }
  const scheduled = conditionOf(pod, 'PodScheduled');
  if (scheduled?.status === 'False' && waitedMs > UNSCHEDULED_MAX_MS)
    refuse(
      `Kubernetes cannot schedule ${name}: ${scheduled.message ?? ''}`,
      `The trial needs four volumes of 1 GiB: see \`kubectl get storageclass,persistentvolume\`, and choose another class with --storage-class.`,
    );
}

/** The output of the container before it ended; empty if it never ran. Between two starts, only one of the two logs exists. */
async function containerLog(kube: KubeApi, pod: Pod): Promise<string> {
  const args = ['logs', pod.metadata?.name ?? '', `--namespace=${pod.metadata?.namespace}`];
  for (const which of ['--previous=true', '--previous=false']) {
    const reported = await kube.run([...args, '--tail=5', which]).catch(() => '');
    if (reported.length > 0) return Buffer.from(reported).toString('utf8').trim();
  }
  return '';
}

function imageHelp(image: string): string {
  return [
    `The cluster cannot pull the image ${image}. Load the release's image archive (ARCHIVE) for your cluster's architecture: kubectl-chain-${version}-image-linux-amd64.tar or -arm64.tar`,
    '  kind:      kind load image-archive ARCHIVE',
    '  minikube:  minikube image load ARCHIVE',
    '  k3s:       k3s ctr images import ARCHIVE',
    '  others:    push it to a registry that the cluster can reach, and set --image',
  ].join('\n');
}

async function warningsIn(kube: KubeApi, { namespace }: Trial): Promise<string> {
  const events = await kube.items(`/api/v1/namespaces/${namespace}/events`);
  const lines = events
    .filter((event) => textAt(event, 'type') === 'Warning')
    .map((event) => `${textAt(event, 'involvedObject', 'name')}: ${textAt(event, 'message')}`);
  return [...new Set(lines)].slice(-5).join('\n');
}
