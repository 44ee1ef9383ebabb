/** Fills the empty volume of a replica, whose pod waits in its init container. The archive has the keys, so it only passes through this process. */
import { PassThrough, type Readable } from 'node:stream';
import { tell } from '../../../core/terminal/tell.ts';
import { isChainError } from '../../../../../src/errors/chain-error.ts';
import type { Pod } from '../../../../../src/kube/objects.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../../core/output/options.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { podName, replicaNumbers } from '../objects/replicas.ts';
import { refuse } from '../refuse.ts';
import { failureOf, lastWarning, START_TIMEOUT_MS } from '../rollout.ts';
import type { NodeSpec } from '../values.ts';
import { isServing, podsOf } from './pods.ts';

const CONFIG = '--config=/config/node.yaml';
const HAS_DATA = "fs.existsSync('/data/node/descriptor.json')";
/** The status of a pod follows its containers with a delay. */
const STATUS_DELAY_MS = 10_000;

export const execIn = (node: NodeSpec, replica: number, container: string): readonly string[] => [
  'exec',
  podName(node, replica),
  `--namespace=${node.namespace}`,
  `--container=${container}`,
];

function keysStateOf(pod: Pod | undefined): 'pending' | 'running' | 'done' {
  if (pod?.metadata?.deletionTimestamp !== undefined) return 'pending';
  const { state } = pod?.status?.initContainerStatuses?.find(({ name }) => name === 'keys') ?? {};
  if (state?.terminated?.exitCode === 0) return 'done';
  return state?.running === undefined ? 'pending' : 'running';
}

/** The init container of a pod with data runs for a moment too, so only the volume can tell. */
export async function hasEmptyVolume(kube: KubeApi, node: NodeSpec, replica: number): Promise<boolean> {
  if (keysStateOf((await podsOf(kube, node)).get(replica)) !== 'running') return false;
  const answer = await kube.run([...execIn(node, replica, 'keys'), '--', 'node', '-p', HAS_DATA]);
  return Buffer.from(answer).toString().trim() === 'false';
}

/** Waits for the pod, and calls `fill` if its volume is empty. Returns whether it was. Throws CLI_NODE. */
export async function fillIfEmpty(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  replica: number,
  fill: () => Promise<void>,
): Promise<boolean> {
  const { namespace } = node;
  const name = podName(node, replica);
  const remedy = `See \`kubectl describe pod ${name} -n ${namespace}\`, and run this command again.`;
  const read = async (): Promise<Pod | undefined> => (await podsOf(kube, node)).get(replica);
  const hasStarted = async (): Promise<boolean> => {
    const pod = await read();
    if (keysStateOf(pod) !== 'pending') return true;
    const failure = pod?.metadata?.deletionTimestamp === undefined ? failureOf(pod) : undefined;
    return failure !== undefined && refuse(`pod ${namespace}/${name} does not start: ${failure}`, remedy);
  };
  if (!(await pollUntil(terminal, START_TIMEOUT_MS, hasStarted)))
    refuse(`pod ${namespace}/${name} has not started${await lastWarning(kube, { name, namespace })}`, remedy);
  let isEmpty = false;
  try {
    isEmpty = await hasEmptyVolume(kube, node, replica);
    if (isEmpty) await fill();
  } catch (error) {
    // The container ends as soon as its volume is complete, and takes the commands that run in it along.
    const hasEnded = async (): Promise<boolean> => keysStateOf(await read()) === 'done';
    if (!isChainError(error) || !(await pollUntil(terminal, STATUS_DELAY_MS, hasEnded))) throw error;
  }
  return isEmpty;
}

/** The replica is fenced afterwards. If this is interrupted, the pod goes on waiting. */
export async function restoreInto(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  replica: number,
  archive: Readable,
  flags: readonly string[] = [],
): Promise<void> {
  const command = ['chain-node', 'restore', CONFIG, '--from=-', '--as-replica', ...flags];
  const onLine = (line: string): void => tell(terminal, `${podName(node, replica)}: ${line}`);
  const exec = [...execIn(node, replica, 'keys'), '--stdin', '--', ...command];
  const output = await kube.run(exec, undefined, { stdin: archive, onLine });
  // kubectl may exit with 0 when a proxy closes an idle stream.
  if (!/^restored at height/m.test(Buffer.from(output).toString()))
    refuse('the connection to the pod ended before the copy was complete', 'Run this command again.');
}

/** A replica is ready only while it is a validator and has the newest state, so the copy knows whom its fence must ask. */
async function readySource(terminal: Terminal, kube: KubeApi, node: NodeSpec): Promise<number> {
  let source: number | undefined;
  const hasSource = async (): Promise<boolean> => {
    source = [...(await podsOf(kube, node))].find(([, pod]) => isServing(pod))?.[0];
    return source !== undefined;
  };
  const first = { name: podName(node, 0), namespace: node.namespace };
  const describe = `kubectl describe pod ${first.name} -n ${first.namespace}`;
  if (!(await hasSource())) {
    terminal.stderr(`waiting for a ready replica to copy; if this takes long, see: ${describe}\n`);
    await pollUntil(terminal, START_TIMEOUT_MS, hasSource);
  }
  return (
    source ??
    refuse(
      `no replica of ${node.name} is ready, so there is nothing to copy${await lastWarning(kube, first)}`,
      `See \`${describe}\` and \`kubectl chain status\`, then run this command again.`,
    )
  );
}

/** Gives one replica a copy of a ready one, if its volume is empty. Returns whether it was. */
export function copyIfEmpty(
  terminal: Terminal,
  options: GlobalOptions,
  node: NodeSpec,
  replica: number,
): Promise<boolean> {
  const kube = new KubeApi(terminal, options);
  return fillIfEmpty(terminal, kube, node, replica, async () => {
    const source = await readySource(terminal, kube, node);
    terminal.stderr(`copying ${podName(node, source)} to ${podName(node, replica)}\n`);
    const archive = new PassThrough().on('error', () => undefined);
    const backup = [
      ...execIn(node, source, 'node'),
      '--',
      'chain-node',
      'backup',
      CONFIG,
      '--archive=-',
      '--for-replica',
    ];
    // Both must run at once, which one KubeApi does not allow while a credential plugin may prompt.
    const sending = new KubeApi(terminal, options).run(backup, undefined, { stdout: archive });
    const receiving = restoreInto(terminal, kube, node, replica, archive).finally(() => archive.destroy());
    // The failure of one side ends the other, so the first error is the cause.
    const both = Promise.all([sending, receiving]);
    await Promise.allSettled([both, sending, receiving]);
    await both;
  });
}

/** One after the other, because each copy costs the source some disk and time. Returns whether any volume was empty. */
export async function copyToEmpty(
  terminal: Terminal,
  options: GlobalOptions,
  node: NodeSpec,
  count: number,
): Promise<boolean> {
  const filled = [];
  for (const replica of replicaNumbers(count)) filled.push(await copyIfEmpty(terminal, options, node, replica));
  return filled.includes(true);
}

/** Fails unless the user may run commands in the pods, which a copy needs. */
export async function checkMayExec(kube: KubeApi, node: NodeSpec, replica: number): Promise<void> {
  await kube.run([...execIn(node, replica, 'node'), '--', 'node', '--version']);
}
