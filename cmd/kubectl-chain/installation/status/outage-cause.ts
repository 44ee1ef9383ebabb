/** Why a node's pod does not serve, and what repairs it. Only the Pod is required, because a member may not be allowed to read the rest. */
import { fault, offered, onNode, prefixed, type Problem } from '../../../../src/client/problems/problem.ts';
import { command, joined, partsOf, say, type Part, type Sentence, type Text } from '../../../../src/text/sentence.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../../../src/kube/objects.ts';
import { conditionOf, containersOf, isBeingRestored } from '../../core/cluster/replica-pods.ts';

export interface NodeFacts {
  /** Of the StatefulSet. */
  readonly name: string;
  readonly namespace: string;
  /** The number of the pod, and how many the node should have. By default it has one. */
  readonly replica?: number;
  readonly replicas?: number;
  readonly pod?: Pod | undefined;
  /** Null: it does not exist. Undefined: it cannot be read. */
  readonly set?: StatefulSet | null | undefined;
  readonly claim?: PersistentVolumeClaim | null | undefined;
  /** `node move` has begun, and not ended. */
  readonly isMoving?: boolean;
  /** The newest warning Event about the pod, or without a pod about the StatefulSet. */
  readonly warning?: { readonly reason?: string; readonly message?: string } | undefined;
}

const MESSAGE_CHARS_MAX = 400;
/** The grace period of the pod is 40 s. */
const STUCK_MS = 30_000;
const NO_SPACE = /STORE_FULL|ENOSPC|no space left/i;
const DAMAGED = /corrupt|damaged|STORE_IO|STORE_NOT_FOUND/i;
export const RESTORE = onNode('restore BACKUP --accept-data-loss REASON');
/** With its data in place, the init container ends sooner. */
const KEYS_MS = 15_000;

/** Undefined if the pod is ready. */
export function outageCause(facts: NodeFacts, nowMs: number): Problem | undefined {
  const { pod } = facts;
  if (isBeingRestored(facts.set))
    return fault(
      'restore-unfinished',
      `a restore of the node ${facts.name} has not finished, so the volumes of its replicas may disagree`,
      say`do not start the replicas yourself. If the restore was interrupted, run \`${command('kubectl chain node restore')}\` again`,
    );
  if (pod === undefined) return withoutPod(facts);
  const found =
    machineCause(facts, pod, nowMs) ??
    claimCause(facts) ??
    schedulingCause(facts, pod) ??
    containerCause(facts, pod) ??
    emptyVolumeCause(facts, pod, nowMs) ??
    startCause(facts, pod);
  return found && prefixed(`pod ${facts.namespace}/${podNameOf(facts)} `, found);
}

const podNameOf = ({ name, replica = 0 }: NodeFacts): string => `${name}-${replica}`;
const podOf = (facts: NodeFacts): string => `${podNameOf(facts)} -n ${facts.namespace}`;

const toDescribe = (facts: NodeFacts, verb?: string) =>
  offered('read-pod', `kubectl describe pod ${podOf(facts)}`, verb);

/** The command for a volume that is lost. A replica gets its data from the others, so nothing is given up. */
const recoveryOf = (facts: NodeFacts): Text => ((facts.replicas ?? 1) > 1 ? toRebuild(podNameOf(facts)) : RESTORE);

export const RESTORE_FROM_SURVIVOR = say`back up a surviving replica (${offered('enter-pod', 'kubectl chain node backup FILE')}), and then restore all replicas from that backup (${onNode('restore FILE --accept-data-loss REASON')})`;

/** `node rebuild` refuses while the other replicas have no quorum. This empty part marks where a remedy must then say so. */
const BEFORE_REBUILD: Part = { type: 'words', value: '' };

export const toRebuild = (pod: string): Sentence => ({ parts: [BEFORE_REBUILD, ...onNode(`rebuild ${pod}`).parts] });

/** The problem of one replica while the others have no quorum. `otherwise` follows a remedy that needs one. */
export function withoutQuorum(problem: Problem, ...otherwise: readonly Text[]): Problem {
  const waiting = (part: Part): Part =>
    part === BEFORE_REBUILD ? { type: 'words', value: 'once the others have a quorum again, ' } : part;
  const remedies = problem.remedies
    .map(partsOf)
    .flatMap((parts) => [{ parts: parts.map(waiting) }, ...(parts.includes(BEFORE_REBUILD) ? otherwise : [])]);
  return { ...problem, remedies };
}

/** The end of a message, on one line: a container's last words say why it ended. */
function quoted(message = ''): string {
  const line = message.trim().replaceAll(/\s+/g, ' ');
  return line === '' ? '' : `: ${line.length > MESSAGE_CHARS_MAX ? `...${line.slice(-MESSAGE_CHARS_MAX)}` : line}`;
}

function withoutPod(facts: NodeFacts): Problem {
  const { name, namespace, replica = 0, replicas = 1, set, warning, isMoving } = facts;
  if (isMoving === true)
    return fault(
      'moving',
      `the node ${name} is being moved to another volume`,
      say`do not start the node yourself. If the move was interrupted, run the same \`${command('kubectl chain node move')}\` again`,
    );
  const title = `statefulset ${namespace}/${name}`;
  const scale = say`a cluster-admin must run: ${command(`kubectl scale statefulset/${name} -n ${namespace} --replicas=${replicas}`)}`;
  const describe = (verb?: string) =>
    offered('read-node', `kubectl describe statefulset/${name} -n ${namespace}`, verb);
  if (set === null)
    return fault(
      'no-statefulset',
      `${title} does not exist`,
      say`install it again: whoever ran init (or prepare) must run \`${command('kubectl chain join INVITATION')}\` on the same machine. If Helm installed it, use Helm. Only if its volume claim is gone too: ${RESTORE}`,
    );
  if (set?.spec?.replicas === 0) return fault('scaled-down', `${title} is scaled to zero`, scale);
  const scaledTo = set?.spec?.replicas ?? replicas;
  if (scaledTo <= replica) return fault('scaled-down', `${title} is scaled to ${scaledTo}`, scale);
  if (set === undefined)
    return fault(
      'no-pod',
      `${title} has no pod: it is scaled to zero, deleted, or cannot create one`,
      say`${scale}; if no pod appears, ${describe('see')}`,
    );
  return fault(
    'pod-refused',
    `${title} has not created its pod${replicas > 1 ? ` ${podNameOf(facts)}` : ''}${quoted(warning?.message)}`,
    say`find and remove whatever blocks the pod, such as a quota or an admission policy: ${describe()}`,
  );
}

/** A kubelet that is gone leaves its containers "ready", and never finishes a deletion. */
function machineCause(facts: NodeFacts, pod: Pod, nowMs: number): Problem | undefined {
  const { containerStatuses = [], phase, reason, message } = pod.status ?? {};
  const { nodeName: machine = '' } = pod.spec ?? {};
  const deletedMs = Date.parse(String(pod.metadata?.deletionTimestamp ?? ''));
  const isAbandoned =
    conditionOf(pod, 'Ready')?.status === 'False' &&
    containerStatuses.length > 0 &&
    containerStatuses.every(({ ready }) => ready);
  const isLost = phase === 'Unknown' || reason === 'NodeLost' || conditionOf(pod, 'Ready')?.status === 'Unknown';
  if (isLost || isAbandoned || nowMs - deletedMs > STUCK_MS)
    return fault(
      'machine-down',
      `is on the machine ${machine}, which does not answer`,
      say`start that machine. Only if you are sure that it is switched off, release the pod and its volume: ${offered('change-machine', `kubectl taint node ${machine} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`)}. If the volume was on its disk: ${recoveryOf(facts)}`,
    );
  if (!Number.isNaN(deletedMs)) return fault('stopping', 'is shutting down', 'wait a minute for the new pod to start');
  if (phase !== 'Failed' || reason === undefined) return undefined;
  return fault(
    'evicted',
    `was stopped by the kubelet (${reason})${quoted(message)}`,
    offered('delete-pod', `kubectl delete pod ${podOf(facts)}`),
  );
}

function claimCause(facts: NodeFacts): Problem | undefined {
  const { claim } = facts;
  if (claim !== null && claim?.status?.phase !== 'Lost') return undefined;
  return fault(
    'volume-lost',
    `has lost its volume: the claim data-${podNameOf(facts)} is ${claim === null ? 'gone' : 'Lost'}`,
    recoveryOf(facts),
  );
}

const schedulingRepairs = (recovery: Text): readonly (readonly [RegExp, Text])[] => [
  [
    /unbound .*PersistentVolumeClaims|persistent volumes to bind/,
    'its volume claim is not bound: check the StorageClass and its driver',
  ],
  [/persistentvolume(claim)? .*(not found|being deleted)|non-existent/i, say`its volume is lost: ${recovery}`],
  [/were unschedulable/, say`after a drain: ${offered('change-machine', 'kubectl uncordon NODE')}, or add a machine`],
  [
    /volume node affinity|PersistentVolume's node affinity|not-ready|unreachable/,
    say`start the machine that can reach its volume. If that machine is gone for good: ${recovery}`,
  ],
  [/anti-affinity/, say`add a machine, or let replicas share one: ${onNode('set separateMachines=false')}`],
  [/Insufficient|Too many pods/, 'add a machine, or make room on one'],
];

function schedulingCause(facts: NodeFacts, pod: Pod): Problem | undefined {
  const { status, message = '' } = conditionOf(pod, 'PodScheduled') ?? {};
  if (status !== 'False') return undefined;
  const repairs = schedulingRepairs(recoveryOf(facts))
    .filter(([pattern]) => pattern.test(message))
    .map(([, repair]) => repair);
  return fault(
    'unschedulable',
    `is Pending, because it cannot be scheduled on any machine${quoted(message.split(/ ?preemption:/)[0])}`,
    repairs.length > 0
      ? joined(repairs, '; or ')
      : 'add a machine that fits the pod, or remove the taint that keeps it away',
  );
}

function containerCause(facts: NodeFacts, pod: Pod): Problem | undefined {
  for (const { name, image, ready, state, lastState } of containersOf(pod)) {
    const { reason = '', message } = state?.waiting ?? {};
    if (reason.includes('Image'))
      return fault(
        'image-unavailable',
        `cannot pull the image ${image} (${reason})${quoted(message)}`,
        say`make that image available, or choose another: ${onNode('upgrade --image IMAGE')} (with the chart: helm rollback)`,
      );
    if (/Container(Config)?Error/.test(reason))
      return fault(
        'cannot-start',
        `cannot start (${reason})${quoted(message)}`,
        say`restore what is missing: ${toDescribe(facts)}`,
      );
    const exit = state?.terminated ?? lastState?.terminated;
    const logs = offered('read-logs', `kubectl logs ${podOf(facts)} -c ${name} --previous`, 'read');
    if (ready || (reason !== 'CrashLoopBackOff' && (exit?.exitCode ?? 0) === 0)) continue;
    return crashCause(exit?.reason ?? '', exit?.message ?? message ?? '', logs, recoveryOf(facts));
  }
  return undefined;
}

function crashCause(reason: string, message: string, logs: Text, recovery: Text): Problem {
  if (reason === 'OOMKilled')
    return fault(
      'out-of-memory',
      'ran out of memory (OOMKilled)',
      say`raise its memory limit: ${onNode('set resources.limits.memory=SIZE')}`,
    );
  if (NO_SPACE.test(message))
    return fault(
      'volume-full',
      'crashes, because its volume is full',
      say`expand the volume: ${onNode('set --volume-size SIZE')}`,
    );
  if (message.includes('NODE_CLOCK_AHEAD'))
    return fault(
      'clock-ahead',
      "does not start, because its clock is ahead of the API server's",
      'correct the clock that is wrong, or move the pod to another machine: see docs/reference/recovery.md#wrong-clocks',
    );
  return fault(
    'crash-loop',
    `is in a crash loop${quoted(message)}`,
    DAMAGED.test(message)
      ? say`${logs}. If its data is damaged: ${recovery}`
      : say`${logs}, and undo the last change: ${onNode('set')}, or ${command('kubectl chain node upgrade --image IMAGE')}`,
  );
}

function emptyVolumeCause(facts: NodeFacts, pod: Pod, nowMs: number): Problem | undefined {
  const { startedAt } = pod.status?.initContainerStatuses?.find(({ name }) => name === 'keys')?.state?.running ?? {};
  const isWaiting = (facts.replicas ?? 1) > 1 && nowMs - Date.parse(String(startedAt)) > KEYS_MS;
  if (!isWaiting) return undefined;
  return fault(
    'volume-empty',
    'has an empty volume, and is waiting for a copy from another replica',
    recoveryOf(facts),
  );
}

function startCause(facts: NodeFacts, pod: Pod): Problem | undefined {
  if (conditionOf(pod, 'Ready')?.status === 'True') return undefined;
  const { reason = '', message } = facts.warning ?? {};
  if (pod.status?.phase === 'Running')
    return fault(
      'not-ready',
      'is running, but is not ready',
      say`wait while it opens its database, or ${offered('read-logs', `kubectl logs ${podOf(facts)}`, 'read')}`,
    );
  if (/Mount|AttachVolume/.test(reason))
    return fault(
      'mount-failed',
      `cannot mount a volume${quoted(message)}`,
      say`check the storage driver, and detach the volume from its previous machine: ${toDescribe(facts)}. If the volume is lost: ${recoveryOf(facts)}`,
    );
  return fault(
    'pending',
    `is Pending, and has not started yet${quoted(message)}`,
    say`if this lasts, ${toDescribe(facts, 'see')}`,
  );
}
