/** The replicas of a company as one node: how many are there, and what to do about the others. */
import { BACKUP_KINDS } from '../../../../src/client/problems/backups.ts';
import {
  fault,
  offered,
  onNode,
  plainLine,
  prefixed,
  warning,
  type Problem,
} from '../../../../src/client/problems/problem.ts';
import { joined, say } from '../../../../src/text/sentence.ts';
import { counted } from '../../../../src/codec/english.ts';
import { replicaId, replicaNumber } from '../../../../src/governance/replicas.ts';
import { quorumOf } from '../../../../src/math/quorum.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { isFenced, replicaState } from '../../core/chain/replica-statuses.ts';
import type { View } from '../../core/output/print.ts';
import { stateText } from '../gate/observer-reports.ts';
import { nodeJson, reportedProblems, type NodeJson } from './node-json.ts';
import type { ReplicaPod } from './node-pods.ts';
import { RESTORE_FROM_SURVIVOR, toRebuild, withoutQuorum } from './outage-cause.ts';

type ReplicaState = ReturnType<typeof replicaState> | 'joining' | 'leaving';

export interface ReplicaJson extends Pick<
  NodeJson,
  'version' | 'rules' | 'height' | 'notReady' | 'observerState' | 'spool' | 'volume'
> {
  readonly number: number;
  /** Its name among the validators. */
  readonly id: string;
  readonly state: ReplicaState;
  /** Null if it has no pod, or the user may not list pods. */
  readonly pod: string | null;
  readonly machine: string | null;
}

export interface ReplicasJson {
  /** As voted. */
  readonly wanted: number;
  readonly ready: number;
  /** The validators that answer and sign, and how many of them a decision needs. */
  readonly signing: number;
  readonly needed: number;
  /** On how many machines the ready ones run; null if that is unknown. */
  readonly machines: number | null;
  readonly items: readonly ReplicaJson[];
}

export interface ReplicaFacts {
  readonly wanted: number;
  readonly validators: readonly Validator[];
  readonly statuses: ReadonlyMap<number, JsonObject>;
  /** By the number of the replica. Undefined if the pods are not known. */
  readonly pods: readonly ReplicaPod[] | undefined;
  /** The names of the pods beyond the number that was voted. */
  readonly leftPods?: readonly string[];
}

export function replicasJson({ wanted, validators, statuses, pods }: ReplicaFacts): ReplicasJson {
  const members = validators.map(replicaNumber);
  const numbers = [...new Set([...Array.from({ length: wanted }, (_, i) => i), ...members])].toSorted((a, b) => a - b);
  const items = numbers.map((number): ReplicaJson => {
    const node = nodeJson({ endpoint: '', status: statuses.get(number) ?? null, error: '' });
    const stateOf = (): ReplicaState => {
      if (!node.reachable) return 'down';
      if (!members.includes(number)) return 'joining';
      return number >= wanted ? 'leaving' : replicaState(statuses.get(number));
    };
    const { version, rules, height, notReady, observerState, spool, volume } = node;
    const { pod = null, machine = null } = pods?.[number] ?? {};
    const id = replicaId(validators[0]?.org ?? '', number);
    return {
      number,
      id,
      state: stateOf(),
      pod,
      machine,
      version,
      rules,
      height,
      notReady,
      observerState,
      spool,
      volume,
    };
  });
  const ready = items.filter(({ state }) => state === 'ready');
  const machines = new Set(ready.flatMap(({ machine }) => machine ?? []));
  return {
    wanted,
    ready: ready.length,
    signing: members.filter((number) => statuses.has(number) && !isFenced(statuses.get(number))).length,
    needed: quorumOf(members.length),
    machines: machines.size === 0 ? null : machines.size,
    items,
  };
}

export function replicasText({ ready, wanted, machines }: ReplicasJson): string {
  return `${ready} of ${counted(wanted, 'replica')} ready${machines === null ? '' : `, on ${counted(machines, 'machine')}`}`;
}

export function replicaProblems(found: ReplicasJson, facts: ReplicaFacts): readonly Problem[] {
  const { wanted, signing, needed, items } = found;
  const { validators, statuses, pods, leftPods = [] } = facts;
  const isMember = ({ id }: ReplicaJson): boolean => validators.some((one) => one.id === id);
  const staying = items.filter((one) => isMember(one) && one.number < wanted);
  const faults = staying.flatMap((one) => problemOf(one, pods?.[one.number]) ?? []);
  const versions = [...new Set(items.flatMap(({ version }) => version || []))];
  const scale = offered('scale', `kubectl chain node scale ${wanted}`);
  const noQuorum = fault(
    'no-quorum',
    `no quorum: only ${signing} of ${validators.length} replicas take part, and ${needed} are needed. Governed changes and votes are refused until ${needed - signing} more ${needed - signing === 1 ? 'is' : 'are'} back`,
    say`If their volumes are lost for good, ${RESTORE_FROM_SURVIVOR}`,
  );
  const unfinished = fault(
    'scale-unfinished',
    `the change to ${counted(wanted, 'replica')} is not finished: the node has ${validators.length} now`,
    say`If the command is no longer running, run it again: ${scale}`,
  );
  const left = `replicas have left the chain, but their pods remain (${leftPods.join(', ')}), and block drains and upgrades`;
  const mixed = warning(
    'mixed-versions',
    `the replicas run different versions (${versions.join(', ')})`,
    say`If no upgrade is running now, finish the last one: ${onNode('upgrade')}`,
  );
  const margin = warning('no-margin', 'changes can still be approved, but not if one more replica fails');
  return [
    ...(signing < needed ? [noQuorum, ...faults.map((one) => withoutQuorum(one))] : faults),
    ...when(validators.length !== wanted, unfinished),
    ...when(validators.length === wanted && leftPods.length > 0, fault('pods-left', left, say`To finish: ${scale}`)),
    ...when(signing === needed && faults.length > 0, margin),
    ...when(versions.length > 1, mixed),
    ...reportedByReplicas(items, statuses),
  ];
}

function problemOf({ number, state, notReady }: ReplicaJson, pod: ReplicaPod | undefined): Problem | undefined {
  const said = notReady.join('; ') || 'no reason given';
  if (state === 'ready') return undefined;
  if (state === 'not ready') return fault('replica-not-ready', `replica ${number} is not ready: ${said}`);
  if (state === 'fenced')
    return fault('replica-fenced', `replica ${number} does not count for the quorum yet: ${said}`);
  const down = `replica ${number} is down:`;
  if (pod?.outage !== undefined)
    return fault('replica-down', say`${down} ${pod.outage.text}`, say`Remedy: ${joined(pod.outage.remedies, '. ')}`);
  if (pod?.pod === undefined)
    return fault('replica-down', `${down} start it again`, say`If its pod has lost its volume: ${toRebuild('POD')}`);
  return fault(
    'replica-cut-off',
    `replica ${number} does not answer the others, although Kubernetes reports pod ${pod.pod} as ready`,
    'If this lasts, check its machine and the network between the pods',
  );
}

/** What holds for all replicas is said once, as it is for a single node. */
function reportedByReplicas(items: readonly ReplicaJson[], statuses: ReplicaFacts['statuses']): readonly Problem[] {
  const answering = items.filter(({ state }) => state !== 'down');
  const said = answering.flatMap(({ number, state }) => {
    // The fault of a replica that is not ready already has its reasons.
    const status = { ...statuses.get(number), ready: state === 'ready' };
    return reportedProblems(status).map((problem) => ({ number, problem }));
  });
  const isOfBackups = ({ kind }: Problem): boolean => BACKUP_KINDS.includes(kind);
  const groups = Map.groupBy(said, ({ problem }) => (isOfBackups(problem) ? problem.kind : plainLine(problem)));
  return [...groups.values()].flatMap((by) => {
    const { problem } = by[0] as (typeof by)[number];
    if (by.length === answering.length) return problem;
    const who = `${by.length === 1 ? 'replica' : 'replicas'} ${by.map(({ number }) => number).join(', ')}: `;
    return isOfBackups(problem) ? [] : prefixed(who, problem);
  });
}

export const nodeReplicaView: View<ReplicaJson> = {
  kind: 'Replica',
  name: ({ id }) => `replica/${id}`,
  columns: [
    { header: 'REPLICA', cell: ({ number }) => String(number) },
    { header: 'STATE', cell: ({ state }) => state },
    { header: 'POD', cell: ({ pod }) => pod ?? '' },
    { header: 'MACHINE', cell: ({ machine }) => machine ?? '' },
    { header: 'HEIGHT', cell: ({ height }) => String(height ?? '') },
    { header: 'SPOOL', cell: ({ spool }) => String(spool?.pending ?? '') },
    { header: 'OBSERVER', cell: ({ observerState }) => (observerState === null ? '' : stateText(observerState)) },
    { header: 'VERSION', cell: ({ version }) => version },
  ],
};
