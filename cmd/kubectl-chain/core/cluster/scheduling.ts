/** Where a node's pod can run, by the scheduler's rules. Room is left out, because its PriorityClass makes it. */
import { at, listAt, member, textAt } from '../../../../src/change/json.ts';
import { selectsLabels } from '../../../../src/change/index.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';

export const isReady = (podOrMachine: JsonObject): boolean =>
  at(podOrMachine, 'metadata', 'deletionTimestamp') === undefined &&
  listAt(podOrMachine, 'status', 'conditions').some(
    (one) => at(one, 'type') === 'Ready' && at(one, 'status') === 'True',
  );

export const machineOf = (pod: JsonObject): string => textAt(pod, 'spec', 'nodeName');

function meets(labels: Json | undefined, requirement: Json): boolean {
  const operator = textAt(requirement, 'operator');
  if (operator !== 'Gt' && operator !== 'Lt') return selectsLabels({ matchExpressions: [requirement] }, labels);
  const value = Number(member(labels, textAt(requirement, 'key')));
  const limit = Number(listAt(requirement, 'values')[0]);
  return operator === 'Gt' ? value > limit : value < limit;
}

/** `selector` is the required node affinity of a pod or a volume. An absent one selects every machine. */
export const isSelected = (machine: JsonObject, selector: Json | undefined): boolean =>
  selector === undefined ||
  listAt(selector, 'nodeSelectorTerms').some(
    (term) =>
      listAt(term, 'matchExpressions').every((one) => meets(at(machine, 'metadata', 'labels'), one)) &&
      listAt(term, 'matchFields').every((one) => meets({ 'metadata.name': nameOf(machine) }, one)),
  );

const tolerates = (toleration: Json, taint: Json): boolean =>
  ['key', 'effect'].every((field) => ['', textAt(taint, field)].includes(textAt(toleration, field))) &&
  (at(toleration, 'operator') === 'Exists' || textAt(toleration, 'value') === textAt(taint, 'value'));

/** Whether the machine takes a new pod with this spec now. */
export function accepts(machine: JsonObject, spec: Json | undefined): boolean {
  const taints = listAt(machine, 'spec', 'taints').filter((taint) => at(taint, 'effect') !== 'PreferNoSchedule');
  return (
    isReady(machine) &&
    at(machine, 'spec', 'unschedulable') !== true &&
    taints.every((taint) => listAt(spec, 'tolerations').some((toleration) => tolerates(toleration, taint))) &&
    selectsLabels({ matchLabels: at(spec, 'nodeSelector') ?? {} }, at(machine, 'metadata', 'labels')) &&
    isSelected(machine, at(spec, 'affinity', 'nodeAffinity', 'requiredDuringSchedulingIgnoredDuringExecution'))
  );
}
