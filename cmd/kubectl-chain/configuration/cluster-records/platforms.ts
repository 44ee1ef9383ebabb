import type { OperatorWrites } from '../../../../src/types/chain.ts';
import { roleEntry } from '../../../../src/governance/controllers/roles.ts';

/** Properties of a cluster that identify its platform. */
export interface PlatformMarkers {
  /** `gitVersion` of the API server. */
  readonly version: string;
  readonly apiGroups: readonly string[];
  readonly nodes: readonly {
    readonly name: string;
    readonly labels: readonly string[];
    readonly annotations: readonly string[];
  }[];
}

/**
 * A distribution of Kubernetes, and its differences that matter for the gate. The writes of every control plane, and those of cloud controllers under
 * any of their names, are built in (`src/change/exclusions/exclusion-list.ts`). This data exempts nothing by itself: `operators` is a list for a vote of the
 * committee.
 */
export interface Platform {
  readonly name: string;
  /** The marker of this platform in the cluster; undefined if there is none. */
  readonly detect: (markers: PlatformMarkers) => string | undefined;
  /** Labels that the webhook configuration needs on this platform. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly operators?: readonly OperatorWrites[];
  /** Writes that wait for the chain on this platform, and cannot be exempted. */
  readonly gated?: string;
  /** What the platform will say about the gate, for whoever installs it. */
  readonly note?: string;
  /** Present if the platform replaces the machines from which webhooks are called: the ranges in which their successors will be. */
  readonly callerRanges?: string;
}

const account = (namespace: string, name: string): string => `system:serviceaccount:${namespace}:${name}`;
const update = (user: string, group: string, resources: readonly string[], reason: string): OperatorWrites => ({
  user,
  operations: ['UPDATE'],
  group,
  resources,
  reason,
});
const write = (...of: Parameters<typeof update>): OperatorWrites => ({
  ...update(...of),
  operations: ['CREATE', 'UPDATE', 'DELETE'],
});

const byVersion =
  (pattern: RegExp) =>
  ({ version }: PlatformMarkers): string | undefined =>
    pattern.test(version) ? `the API server's version is ${version}` : undefined;

const byNode =
  (kind: 'labels' | 'annotations', key: string) =>
  ({ nodes }: PlatformMarkers): string | undefined => {
    const node = nodes.find((one) => one[kind].includes(key));
    return node === undefined ? undefined : `node ${node.name} has the ${kind.slice(0, -1)} ${key}`;
  };

/**
 * In the order of detection. From the sources that each entry names, in December 2026; none was tested on a cluster of that platform. Other writes of
 * these actors, and writes of others, go through the gate.
 */
export const PLATFORMS: readonly Platform[] = [
  {
    // openshift/machine-config-operator: manifests/machineconfigcontroller/clusterrole.yaml, manifests/machineconfigdaemon/clusterrole.yaml.
    // openshift/cluster-network-operator: bindata/network/ovn-kubernetes/common/002-rbac-node.yaml, 004-rbac-control-plane.yaml.
    name: 'openshift',
    detect: ({ apiGroups }) =>
      apiGroups.includes('config.openshift.io') ? 'the API server has the group config.openshift.io' : undefined,
    operators: [
      update(account('openshift-machine-config-operator', 'machine-config-controller'), '', ['nodes'], 'asks nodes for another configuration'),
      update(account('openshift-machine-config-operator', 'machine-config-daemon'), '', ['nodes'], 'says how far a node is with its configuration'),
      update(account('openshift-ovn-kubernetes', 'ovn-kubernetes-control-plane'), '', ['nodes/status', 'pods/status'], 'networks of nodes and pods'),
      update(account('openshift-ovn-kubernetes', 'ovn-kubernetes-control-plane'), 'k8s.ovn.org', ['egressips', 'egressservices/status'], 'nodes through which pods leave the cluster'),
      write(account('openshift-ovn-kubernetes', 'ovn-kubernetes-control-plane'), 'cloud.network.openshift.io', ['cloudprivateipconfigs'], 'addresses of these nodes in the cloud'),
      update(account('openshift-ovn-kubernetes', 'ovn-kubernetes-node'), '', ['nodes/status', 'pods/status'], 'addresses of new pods, where nodes have no identity of their own'),
    ],
    gated: "those of OpenShift's other operators, and Node certificates, because they grant permissions",
    callerRanges: "the machine network or the Pods' network, whichever the calls come from",
  },
  {
    // k3s-io/k3s: manifests/rolebindings.yaml, pkg/agent/flannel (writes as system:k3s-controller where the kubelet may not list nodes), pkg/daemons/control/deps (names), pkg/cloudprovider/servicelb.go.
    name: 'k3s',
    detect: byVersion(/\+k3s\d/),
    operators: [update('system:k3s-controller', '', ['nodes/status'], 'network of a node (flannel)')],
    gated: 'Addons and Helm charts that its servers apply, and the DaemonSet of a new LoadBalancer Service',
  },
  {
    // docs.aws.amazon.com/eks: troubleshooting (the ClusterRole eks:node-manager). aws/amazon-vpc-resource-controller-k8s: config/rbac/role.yaml, controllers/crds/cninode_controller.go.
    // aws/amazon-network-policy-controller-k8s: config/rbac/role.yaml. aws/amazon-vpc-cni-k8s: charts/aws-vpc-cni/templates/clusterrole.yaml.
    name: 'eks',
    detect: byVersion(/-eks-/),
    operators: [
      update('eks:node-manager', '', ['nodes'], 'cordons nodes that a managed node group replaces'),
      update('eks:vpc-resource-controller', '', ['nodes/status'], 'network interfaces that a node has for pods'),
      write('eks:vpc-resource-controller', 'vpcresources.k8s.aws', ['cninodes', 'cninodes/status'], 'network interfaces of nodes'),
      write('eks:network-policy-controller', 'networking.k8s.aws', ['policyendpoints', 'policyendpoints/status'], 'network policies as the agents of the nodes read them'),
      update(account('kube-system', 'aws-node'), 'vpcresources.k8s.aws', ['cninodes'], 'features that a node uses'),
      // docs.aws.amazon.com/eks: nodes/fargate.
      roleEntry('scheduler', 'eks:fargate-scheduler'),
    ],
    gated: 'approvals of the serving certificates of kubelets (eks:certificate-controller), and evictions by eks:node-manager',
    // aws/aws-network-policy-agent, issue 281.
    callerRanges: "the cluster's subnets, which `aws eks describe-cluster` lists under resourcesVpcConfig",
  },
  {
    // kubernetes/kubernetes: cluster/addons/rbac/cluster-loadbalancing/glbc/roles.yaml, for the user system:controller:glbc; GKE also has it as system:l7-lb-controller.
    name: 'gke',
    detect: byVersion(/-gke\.\d/),
    operators: [
      ...['system:controller:glbc', 'system:l7-lb-controller'].flatMap((user) => [
        update(user, 'networking.k8s.io', ['ingresses/status'], 'addresses of load balancers'),
        write(user, 'networking.gke.io', ['gcpingressparams', 'servicenetworkendpointgroups'], 'endpoints of load balancers'),
      ]),
      // kubernetes/ingress-gce: pkg/utils/patch/patch.go writes metadata through the status, so this is no free status report. The user names are from users' reports.
      ...['system:controller:glbc', 'system:l4-lb-controller', 'system:l7-lb-controller', 'system:l7-lb-controller-neg'].map((user) =>
        update(user, '', ['services/status'], 'annotations and finalizers of load balancers')),
      write('system:l7-lb-controller-neg', 'networking.gke.io', ['servicenetworkendpointgroups'], 'endpoints of load balancers'),
      // keda.sh/docs: troubleshooting on GKE.
      roleEntry('autoscaler', 'system:vpa-recommender'),
    ],
    gated: 'anything that system:addon-manager applies',
    // cloud.google.com/kubernetes-engine/docs/how-to/optimize-webhooks.
    note: 'GKE may report the gate as an unsafe webhook, because it also covers kube-system. Do not narrow it as GKE recommends: that would be a finding. See "What to expect" in docs/install/platforms.md.',
    callerRanges: "the control plane's range or the Nodes' subnet, whichever the calls come from",
  },
  {
    // kubernetes/kops: upup/models/cloudup/resources/addons/kops-controller.addons.k8s.io/k8s-1.16.yaml.template.
    name: 'kops',
    detect: byNode('labels', 'kops.k8s.io/instancegroup'),
    operators: [update(account('kube-system', 'kops-controller'), '', ['nodes'], 'labels of a new node')],
    callerRanges: "the subnets of the control plane, or the Pods' range if the calls come from there",
  },
  {
    // Azure/AKS issues 1771 and 4002: the Admissions Enforcer leaves kube-system out of every webhook configuration that lacks the label.
    name: 'aks',
    detect: byNode('labels', 'kubernetes.azure.com/cluster'),
    labels: { 'admissions.enforcer/disabled': 'true' },
    // The control plane has this user (MicrosoftDocs/azure-aks-docs: articles/aks/monitor-aks.md). That the scheduler has it too is inferred.
    operators: [roleEntry('scheduler', 'aksService')],
    gated: 'anything that AKS itself applies (as aksService)',
    callerRanges: "the API server's subnet or the Nodes' subnet, whichever the calls come from",
  },
  {
    // kubernetes/kubernetes: cmd/kubeadm/app/constants/constants.go.
    name: 'kubeadm',
    detect: byNode('annotations', 'kubeadm.alpha.kubernetes.io/cri-socket'),
  },
]; // prettier-ignore
