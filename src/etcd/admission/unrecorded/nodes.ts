import { at, listAt, textAt } from '../../../change/index.ts';
import type { Json, JsonObject } from '../../../types/json.ts';
import {
  added,
  changedKeys,
  isReservedKey,
  keeps,
  OWNERS,
  removed,
  setsOnce,
  type Candidate,
  type Entry,
} from './entry.ts';

/** The taints that controllers derive from a condition, with the states that cause them (kubernetes, pkg/controller/nodelifecycle). */
const CONDITION_TAINTS: ReadonlyMap<string, readonly [condition: string, ...states: string[]]> = new Map([
  ['node.kubernetes.io/not-ready', ['Ready', 'False']],
  ['node.kubernetes.io/unreachable', ['Ready', 'Unknown']],
  ['node.kubernetes.io/memory-pressure', ['MemoryPressure', 'True']],
  ['node.kubernetes.io/disk-pressure', ['DiskPressure', 'True']],
  ['node.kubernetes.io/pid-pressure', ['PIDPressure', 'True']],
  ['node.kubernetes.io/network-unavailable', ['NetworkUnavailable', 'True']],
  ['node.cloudprovider.kubernetes.io/shutdown', ['Ready', 'False', 'Unknown']],
]);
const CORDONED = 'node.kubernetes.io/unschedulable';
const REMOVABLE_TAINTS = [...CONDITION_TAINTS.keys(), CORDONED, 'node.cloudprovider.kubernetes.io/uninitialized'];

/** What kubelets and cloud controllers keep up to date (k8s.io/kubelet, pkg/apis/well_known_labels.go). */
const MACHINE_LABEL =
  /^(?:kubernetes\.io\/(?:hostname|os|arch)$|(?:beta|failure-domain\.beta|topology|(?:[^/]+\.)?(?:node|kubelet))\.kubernetes\.io\/|topology\.k8s\.aws\/)/;

export const NODES: readonly Entry[] = [
  {
    kinds: ['Node'],
    operations: ['CREATE'],
    text: 'it has no owner, and no label that Kubernetes denies to a kubelet',
    when: (node) => keeps(node, ...OWNERS) && hasKubeletLabels(node),
  },
  {
    kinds: ['Node'],
    operations: ['UPDATE'],
    changes: {
      fields: ['spec.taints', 'spec.podCIDR', 'spec.podCIDRs', 'spec.providerID'],
      labels: ['*'],
      annotations: ['*'],
    },
    text: 'only taints for its conditions and its cordon change, and the other fields are set once. Labels that describe the machine may change; others may only be added, outside `kubernetes.io` and `k8s.io`, as storage drivers do',
    when: (node) =>
      hasKubeletLabels(node) &&
      ['podCIDR', 'podCIDRs', 'providerID'].every((field) => setsOnce(node, 'spec', field)) &&
      removed(node, 'spec', 'taints').every((taint) => REMOVABLE_TAINTS.includes(textAt(taint, 'key'))),
    given: (node, { recent }) =>
      added(node, 'spec', 'taints').every((taint) =>
        recent.named('minions', '', node.name).some((seen) => causes(seen, taint)),
      ),
  },
  {
    kinds: ['Node'],
    operations: ['DELETE'],
    text: 'it belongs to a cloud, and is not ready',
    when: ({ before }) => textAt(before, 'spec', 'providerID') !== '' && stateOf(before, 'Ready') !== 'True',
  },
  {
    kinds: ['Pod'],
    operations: ['CREATE'],
    text: 'it is a mirror Pod, which no kubelet runs, of a Node that exists',
    when: ({ after }) => at(after, 'metadata', 'annotations', 'kubernetes.io/config.mirror') !== undefined,
    given: ({ after }, { recent }) =>
      recent
        .named('minions', '', textAt(after, 'spec', 'nodeName'))
        .some((node) => listAt(after, ...OWNERS).every((owner) => at(owner, 'uid') === at(node, 'metadata', 'uid'))),
  },
  { kinds: ['CSINode'], operations: ['CREATE', 'UPDATE'], text: 'always' },
  {
    kinds: ['ResourceSlice'],
    operations: ['DELETE'],
    text: 'it belongs to one Node',
    when: ({ before }) => textAt(before, 'spec', 'nodeName') !== '',
  },
];

const hasKubeletLabels = (node: Candidate): boolean =>
  changedKeys(node, 'metadata', 'labels').every(
    (key) => MACHINE_LABEL.test(key) || (!isReservedKey(key) && setsOnce(node, 'metadata', 'labels', key)),
  );

const stateOf = (node: JsonObject, condition: string): string =>
  textAt(
    listAt(node, 'status', 'conditions').find((one) => at(one, 'type') === condition),
    'status',
  ) || 'Unknown';

function causes(node: JsonObject, taint: Json): boolean {
  const [condition = '', ...states] = CONDITION_TAINTS.get(textAt(taint, 'key')) ?? [];
  if (at(taint, 'effect') !== 'NoSchedule' && condition !== 'Ready') return false;
  return at(taint, 'key') === CORDONED
    ? at(node, 'spec', 'unschedulable') === true
    : states.includes(stateOf(node, condition));
}
