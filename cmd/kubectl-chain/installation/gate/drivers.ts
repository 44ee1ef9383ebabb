/**
 * The controllers without which no pod starts, so no pod of the chain either. They are recognised by names, images and mounts, which whoever
 * deploys a workload can choose: the result is advice that people read, and exempts nothing by itself.
 */
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { List } from '../../../../src/review/cluster/list-of.ts';

interface DriverType {
  readonly role: 'network driver' | 'storage driver' | 'node provisioner';
  /** One write that a pod waits for. `*`: unknown, and taken to be in the driver's namespace. */
  readonly write: { readonly group: string; readonly resource: string; readonly isNamespaced: boolean };
}

export interface Driver extends DriverType {
  readonly name: string;
  /** Absent if only its API objects show it, as for a controller in a managed control plane. */
  readonly workload?: { readonly namespace: string; readonly user: string };
}

const network = (resource: string): DriverType => ({
  role: 'network driver',
  write: { group: '', resource, isNamespaced: true },
});
const storage = (group: string, resource: string): DriverType => ({
  role: 'storage driver',
  write: { group, resource, isNamespaced: false },
});
const provisioner = (group: string, resource: string): DriverType => ({
  role: 'node provisioner',
  write: { group, resource, isNamespaced: false },
});

const calico = network('serviceaccounts/token');
const attacher = storage('storage.k8s.io', 'volumeattachments/status');
const karpenter = provisioner('karpenter.sh', 'nodeclaims');

/** The first pattern that fits a mark of a workload gives its type. */
const typesByMark: readonly (readonly [RegExp, DriverType])[] = [
  [/\bcalico[-/]node\b/, calico],
  [
    /\/cni\/(net\.d|bin)\b|^(antrea-agent|aws-node|cilium|cilium-operator|kube-flannel|kube-router|ovnkube-node)$/,
    network('*'),
  ],
  [/\b(csi|external)-attacher\b/, attacher],
  [/\b(csi|external)-provisioner\b/, storage('', 'persistentvolumes')],
  [/\bkarpenter\b/, karpenter],
  [/\bcluster-autoscaler\b/, provisioner('', 'nodes')],
];

const typesByApiGroup: ReadonlyMap<string, DriverType> = new Map([
  ['crd.projectcalico.org', calico],
  ['karpenter.sh', karpenter],
]);

/** Undefined without the permission to look. */
export async function detectDrivers(list: List): Promise<readonly Driver[] | undefined> {
  const [csiDrivers, apiServices, ...workloads] = await Promise.all([
    list('/apis/storage.k8s.io/v1/csidrivers'),
    list('/apis/apiregistration.k8s.io/v1/apiservices'),
    ...['daemonsets', 'deployments', 'statefulsets'].map((resource) => list(`/apis/apps/v1/${resource}`)),
  ]);
  if (csiDrivers === undefined || apiServices === undefined || workloads.includes(undefined)) return undefined;
  const running = workloads.flatMap((items) => items ?? []).flatMap(driverIn);
  const attaching = csiDrivers
    .filter((driver) => at(driver, 'spec', 'attachRequired') !== false)
    .map((driver) => ({ ...attacher, name: textAt(driver, 'metadata', 'name') }));
  const served = [...typesByApiGroup]
    .filter(([group]) => apiServices.some((service) => textAt(service, 'spec', 'group') === group))
    .filter(([, type]) => !running.some(({ write }) => write === type.write))
    .map(([name, type]) => ({ ...type, name }));
  return [...running, ...attaching, ...served];
}

function driverIn(workload: JsonObject): readonly Driver[] {
  const name = textAt(workload, 'metadata', 'name');
  const namespace = textAt(workload, 'metadata', 'namespace');
  const pod = at(workload, 'spec', 'template', 'spec');

  const marks = [
    name,
    ...listAt(pod, 'containers').flatMap((container) => [textAt(container, 'name'), textAt(container, 'image')]),
    ...listAt(pod, 'volumes').map((volume) => textAt(volume, 'hostPath', 'path')),
  ];
  const [, type] = typesByMark.find(([pattern]) => marks.some((mark) => pattern.test(mark))) ?? [];
  const user = `system:serviceaccount:${namespace}:${textAt(pod, 'serviceAccountName') || 'default'}`;
  return type === undefined ? [] : [{ ...type, name: `${namespace}/${name}`, workload: { namespace, user } }];
}
