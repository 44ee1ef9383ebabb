/** Whether ready replicas survive a drain, an autoscaler and the loss of a machine. */
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import { onNode } from '../../../../src/client/problems/problem.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { say, type Text } from '../../../../src/text/sentence.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { accepts, isSelected, machineOf } from '../../core/cluster/scheduling.ts';
import { verdict, type Verdict } from './item.ts';
import type { Placement } from './placement-facts.ts';

const SEPARATE = onNode('set separateMachines=true');

/** Undefined if there is nothing to add to the number of replicas and machines. */
export function judgePlacement(placement: Placement): Verdict | undefined {
  const { hidden } = placement;
  if (hidden.length > 0)
    return verdict(
      'unknown',
      `To tell whether they survive a drain, you must be able to read ${hidden.join(', and ')}.`,
    );
  return judgeBudgets(placement) ?? judgeDrains(placement) ?? judgeSpread(placement);
}

/** It fails `check`, because otherwise people learn of it in the middle of an upgrade of the cluster. */
const endlessDrain = (text: string, remedy: Text): Verdict => ({
  ...verdict('failing', text, remedy),
  failsCheck: true,
});

function judgeBudgets({ budgets }: Placement): Verdict | undefined {
  const [budget, second] = budgets;
  if (budget === undefined) {
    const remedy = say`Let the node create its budget: ${onNode('set shared=true')}. Under Argo CD, apply templates/shared.yaml.`;
    return verdict('missing', 'They have no PodDisruptionBudget, so drains can stop several at once.', remedy);
  }
  if (second !== undefined)
    return endlessDrain(
      `No drain can evict them, because several PodDisruptionBudgets select them: ${budgets.map(nameOf).join(', ')}.`,
      'Keep only one of these budgets.',
    );
  const [needed, expected] = ['desiredHealthy', 'expectedPods'].map((key) => Number(at(budget, 'status', key) ?? 0));
  if (!needed || !expected || needed < expected) return undefined;
  return endlessDrain(
    `No drain can evict them, because the PodDisruptionBudget ${nameOf(budget)} demands ${needed} of ${expected} pods.`,
    `Lower its minAvailable to ${expected - 1}, and correct nodesInNamespace if you have set it.`,
  );
}

const otherMachines = ({ machines }: Placement, pod: JsonObject): readonly JsonObject[] =>
  machines.filter((machine) => nameOf(machine) !== machineOf(pod) && accepts(machine, at(pod, 'spec')));

const freeMachines = (placement: Placement, pod: JsonObject): readonly JsonObject[] =>
  otherMachines(placement, pod).filter((machine) => !placement.pods.map(machineOf).includes(nameOf(machine)));

/** A new machine can reach a volume of a zone, but not the disk of another machine. */
const fitsNewMachine = (volumeAffinity: Json | undefined): boolean =>
  listAt(volumeAffinity, 'nodeSelectorTerms')
    .flatMap((term) => [...listAt(term, 'matchExpressions'), ...listAt(term, 'matchFields')])
    .every((requirement) => /zone|region/.test(textAt(requirement, 'key')));

/** An evicted replica that stays Pending uses up the budget, which then keeps any other replica on the same machine. */
function judgeDrains(placement: Placement): Verdict | undefined {
  const { pods, volumeAffinities, canGrow } = placement;
  const canLeave = (pod: JsonObject): boolean => {
    const affinity = volumeAffinities.get(nameOf(pod));
    const hasPlace = otherMachines(placement, pod).some((machine) => isSelected(machine, affinity));
    return hasPlace || (canGrow && fitsNewMachine(affinity));
  };
  const byMachine = Map.groupBy(pods, machineOf);
  const stuck = pods.findLast((pod) => byMachine.get(machineOf(pod))?.length !== 1 && !canLeave(pod));
  if (stuck === undefined) return undefined;
  // Nobody expects an application to survive the drain of a cluster's only machine.
  if (byMachine.size === 1 && otherMachines(placement, stuck).length === 0)
    return verdict('done', `${limitOf(pods.length)} A drain of the only machine does not end.`);
  const rebuild = onNode(`rebuild ${nameOf(stuck)}`);
  return endlessDrain(
    `A drain of ${machineOf(stuck)} would never end: no other machine can take ${nameOf(stuck)} with its volume, and only one replica may be down.`,
    freeMachines(placement, stuck).length > 0 ? rebuild : say`Add or uncordon a machine, and then run ${rebuild}`,
  );
}

const machinesNeeded = (replicas: number): number => Math.ceil(replicas / faultyMax(replicas));

const limitOf = (replicas: number): string =>
  `That is enough for restarts and upgrades. To survive the loss of a machine, the replicas need ${machinesNeeded(replicas)} machines.`;

/** Replicas that share a machine need action only if the cluster has room to spread them. Otherwise the summary names the limit. */
function judgeSpread(placement: Placement): Verdict | undefined {
  const { pods, isLoose, canGrow, canShrink } = placement;
  const byMachine = Map.groupBy(pods, machineOf);
  const last = [...byMachine.values()].flatMap((together) => together.slice(faultyMax(pods.length))).at(-1);
  if (last === undefined) {
    const text = 'They only prefer separate machines, so Cluster Autoscaler either packs them or may not move them.';
    return isLoose && canShrink ? verdict('missing', text, SEPARATE) : undefined;
  }
  const risk = 'If one machine fails, governed changes may be refused.';
  if (freeMachines(placement, last).length > 0)
    return verdict(
      'missing',
      `${risk} The cluster has a free machine for ${nameOf(last)}.`,
      onNode(`rebuild ${nameOf(last)}`),
    );
  if (isLoose && canGrow) return verdict('missing', `${risk} The autoscaler can add machines for them.`, SEPARATE);
  return verdict('done', limitOf(pods.length));
}
