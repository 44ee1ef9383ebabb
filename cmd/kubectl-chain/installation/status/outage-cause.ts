/** Why a node's pod does not serve, and what repairs it. Only the Pod is required, because a member may not be allowed to read the rest. */
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../../../src/kube/objects.ts';
import { isBeingRestored } from '../../core/cluster/replica-pods.ts';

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

export interface OutageCause {
  readonly cause: string;
  readonly repair: string;
  /** The user sees no trace of the installation in the cluster. */
  readonly mayBeUninstalled?: true;
}

const MESSAGE_CHARS_MAX = 400;
/** The grace period of the pod is 40 s. */
const STUCK_MS = 30_000;
const NO_SPACE = /STORE_FULL|ENOSPC|no space left/i;
const DAMAGED = /corrupt|damaged|STORE_IO|STORE_NOT_FOUND/i;
const RESTORE = 'kubectl chain node restore BACKUP --accept-data-loss REASON';
/** With its data in place, the init container ends sooner. */
const KEYS_MS = 15_000;

/** Undefined if the pod is ready. */
export function outageCause(facts: NodeFacts, nowMs: number): OutageCause | undefined {
  const { pod } = facts;
  if (isBeingRestored(facts.set))
    return {
      cause: `a restore of the node ${facts.name} has not finished, so the volumes of its replicas may disagree`,
      repair:
        'do not start the replicas yourself. If the restore was interrupted, run `kubectl chain node restore` again',
    };
  if (pod === undefined) return withoutPod(facts);
  const found =
    machineCause(facts, pod, nowMs) ??
    claimCause(facts) ??
    schedulingCause(facts, pod) ??
    containerCause(facts, pod) ??
    emptyVolumeCause(facts, pod, nowMs) ??
    startCause(facts, pod);
  return found && { ...found, cause: `pod ${facts.namespace}/${podNameOf(facts)} ${found.cause}` };
}

export const conditionOf = (pod: Pod, type: string) => pod.status?.conditions?.find((one) => one.type === type);
const podNameOf = ({ name, replica = 0 }: NodeFacts): string => `${name}-${replica}`;
const podOf = (facts: NodeFacts): string => `${podNameOf(facts)} -n ${facts.namespace}`;

/** The command for a volume that is lost. A replica gets its data from the others, so nothing is given up. */
const recoveryOf = (facts: NodeFacts): string =>
  (facts.replicas ?? 1) > 1 ? `kubectl chain node rebuild ${podNameOf(facts)}` : RESTORE;

export const RESTORE_FROM_SURVIVOR =
  'back up a surviving replica (kubectl chain node backup FILE), and then restore all replicas from that backup (kubectl chain node restore FILE --accept-data-loss REASON)';

/** A repair for one replica, as it applies while the others have no quorum: `node rebuild` refuses then. */
export const withoutQuorum = (repair: string): string =>
  repair.replaceAll(/kubectl chain node rebuild [\w-]+/g, 'once the others have a quorum again, $&');

/** The end of a message, on one line: a container's last words say why it ended. */
function quoted(message = ''): string {
  const line = message.trim().replaceAll(/\s+/g, ' ');
  return line === '' ? '' : `: ${line.length > MESSAGE_CHARS_MAX ? `...${line.slice(-MESSAGE_CHARS_MAX)}` : line}`;
}

function withoutPod(facts: NodeFacts): OutageCause {
  const { name, namespace, replica = 0, replicas = 1, set, warning, isMoving } = facts;
  if (isMoving === true)
    return {
      cause: `the node ${name} is being moved to another volume`,
      repair:
        'do not start the node yourself. If the move was interrupted, run the same `kubectl chain node move` again',
    };
  const title = `statefulset ${namespace}/${name}`;
  const scale = `a cluster-admin must run: kubectl scale statefulset/${name} -n ${namespace} --replicas=${replicas}`;
  const describe = `kubectl describe statefulset/${name} -n ${namespace}`;
  if (set === null)
    return {
      cause: `${title} does not exist`,
      repair: `install it again: whoever ran init (or prepare) must run \`kubectl chain join INVITATION\` on the same machine. If Helm installed it, use Helm. Only if its volume claim is gone too: ${RESTORE}`,
    };
  if (set?.spec?.replicas === 0) return { cause: `${title} is scaled to zero`, repair: scale };
  const scaledTo = set?.spec?.replicas ?? replicas;
  if (scaledTo <= replica) return { cause: `${title} is scaled to ${scaledTo}`, repair: scale };
  if (set === undefined)
    return {
      cause: `${title} has no pod: it is scaled to zero, deleted, or cannot create one`,
      repair: `${scale}; if no pod appears, see ${describe}`,
    };
  return {
    cause: `${title} has not created its pod${replicas > 1 ? ` ${podNameOf(facts)}` : ''}${quoted(warning?.message)}`,
    repair: `find and remove whatever blocks the pod, such as a quota or an admission policy: ${describe}`,
  };
}

/** A kubelet that is gone leaves its containers "ready", and never finishes a deletion. */
function machineCause(facts: NodeFacts, pod: Pod, nowMs: number): OutageCause | undefined {
  const { containerStatuses = [], phase, reason, message } = pod.status ?? {};
  const { nodeName: machine = '' } = pod.spec ?? {};
  const deletedMs = Date.parse(String(pod.metadata?.deletionTimestamp ?? ''));
  const isAbandoned =
    conditionOf(pod, 'Ready')?.status === 'False' &&
    containerStatuses.length > 0 &&
    containerStatuses.every(({ ready }) => ready);
  const isLost = phase === 'Unknown' || reason === 'NodeLost' || conditionOf(pod, 'Ready')?.status === 'Unknown';
  if (isLost || isAbandoned || nowMs - deletedMs > STUCK_MS)
    return {
      cause: `is on the machine ${machine}, which does not answer`,
      repair: `start that machine. Only if you are sure that it is switched off, release the pod and its volume: kubectl taint node ${machine} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute. If the volume was on its disk: ${recoveryOf(facts)}`,
    };
  if (!Number.isNaN(deletedMs)) return { cause: 'is shutting down', repair: 'wait a minute for the new pod to start' };
  if (phase !== 'Failed' || reason === undefined) return undefined;
  return {
    cause: `was stopped by the kubelet (${reason})${quoted(message)}`,
    repair: `kubectl delete pod ${podOf(facts)}`,
  };
}

function claimCause(facts: NodeFacts): OutageCause | undefined {
  const { claim } = facts;
  if (claim !== null && claim?.status?.phase !== 'Lost') return undefined;
  return {
    cause: `has lost its volume: the claim data-${podNameOf(facts)} is ${claim === null ? 'gone' : 'Lost'}`,
    repair: recoveryOf(facts),
  };
}

const schedulingRepairs = (recovery: string): readonly (readonly [RegExp, string])[] => [
  [
    /unbound .*PersistentVolumeClaims|persistent volumes to bind/,
    'its volume claim is not bound: check the StorageClass and its driver',
  ],
  [/persistentvolume(claim)? .*(not found|being deleted)|non-existent/i, `its volume is lost: ${recovery}`],
  [/were unschedulable/, 'after a drain: kubectl uncordon NODE, or add a machine'],
  [
    /volume node affinity|PersistentVolume's node affinity|not-ready|unreachable/,
    `start the machine that can reach its volume. If that machine is gone for good: ${recovery}`,
  ],
  [/Insufficient|Too many pods/, 'add a machine, or make room on one'],
];

function schedulingCause(facts: NodeFacts, pod: Pod): OutageCause | undefined {
  const { status, message = '' } = conditionOf(pod, 'PodScheduled') ?? {};
  if (status !== 'False') return undefined;
  const repairs = schedulingRepairs(recoveryOf(facts))
    .filter(([pattern]) => pattern.test(message))
    .map(([, repair]) => repair);
  return {
    cause: `is Pending, because it cannot be scheduled on any machine${quoted(message.split(/ ?preemption:/)[0])}`,
    repair: repairs.join('; or ') || 'add a machine that fits the pod, or remove the taint that keeps it away',
  };
}

function containerCause(facts: NodeFacts, pod: Pod): OutageCause | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  for (const { name, image, ready, state, lastState } of [...initContainerStatuses, ...containerStatuses]) {
    const { reason = '', message } = state?.waiting ?? {};
    if (reason.includes('Image'))
      return {
        cause: `cannot pull the image ${image} (${reason})${quoted(message)}`,
        repair:
          'make that image available, or choose another: kubectl chain node upgrade --image IMAGE (with the chart: helm rollback)',
      };
    if (/Container(Config)?Error/.test(reason))
      return {
        cause: `cannot start (${reason})${quoted(message)}`,
        repair: `restore what is missing: kubectl describe pod ${podOf(facts)}`,
      };
    const exit = state?.terminated ?? lastState?.terminated;
    const logs = `kubectl logs ${podOf(facts)} -c ${name} --previous`;
    if (ready || (reason !== 'CrashLoopBackOff' && (exit?.exitCode ?? 0) === 0)) continue;
    return crashCause(exit?.reason ?? '', exit?.message ?? message ?? '', logs, recoveryOf(facts));
  }
  return undefined;
}

function crashCause(reason: string, message: string, logs: string, recovery: string): OutageCause {
  if (reason === 'OOMKilled')
    return {
      cause: 'ran out of memory (OOMKilled)',
      repair: 'raise its memory limit: kubectl chain node set resources.limits.memory=SIZE',
    };
  if (NO_SPACE.test(message))
    return {
      cause: 'crashes, because its volume is full',
      repair: 'expand the volume: kubectl chain node set --volume-size SIZE',
    };
  if (message.includes('NODE_CLOCK_AHEAD'))
    return {
      cause: "does not start, because its clock is ahead of the API server's",
      repair:
        'correct the clock that is wrong, or move the pod to another machine: see docs/reference/recovery.md#wrong-clocks',
    };
  return {
    cause: `is in a crash loop${quoted(message)}`,
    repair: DAMAGED.test(message)
      ? `read ${logs}. If its data is damaged: ${recovery}`
      : `read ${logs}, and undo the last change: kubectl chain node set, or kubectl chain node upgrade --image IMAGE`,
  };
}

function emptyVolumeCause(facts: NodeFacts, pod: Pod, nowMs: number): OutageCause | undefined {
  const { startedAt } = pod.status?.initContainerStatuses?.find(({ name }) => name === 'keys')?.state?.running ?? {};
  const isWaiting = (facts.replicas ?? 1) > 1 && nowMs - Date.parse(String(startedAt)) > KEYS_MS;
  if (!isWaiting) return undefined;
  return { cause: 'has an empty volume, and is waiting for a copy from another replica', repair: recoveryOf(facts) };
}

function startCause(facts: NodeFacts, pod: Pod): OutageCause | undefined {
  if (conditionOf(pod, 'Ready')?.status === 'True') return undefined;
  const { reason = '', message } = facts.warning ?? {};
  const describe = `kubectl describe pod ${podOf(facts)}`;
  if (pod.status?.phase === 'Running')
    return {
      cause: 'is running, but is not ready',
      repair: `wait while it opens its database, or read kubectl logs ${podOf(facts)}`,
    };
  if (/Mount|AttachVolume/.test(reason))
    return {
      cause: `cannot mount a volume${quoted(message)}`,
      repair: `check the storage driver, and detach the volume from its previous machine: ${describe}. If the volume is lost: ${recoveryOf(facts)}`,
    };
  return { cause: `is Pending, and has not started yet${quoted(message)}`, repair: `if this lasts, see ${describe}` };
}
