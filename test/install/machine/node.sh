#!/bin/bash
# usage (on the machine): node.sh KUBELET KUBE_PROXY KUBELET_KUBECONFIG PROXY_KUBECONFIG CLIENT_CA IMAGE...
# Starts containerd, kubelet, kube-proxy and the cluster's name server, and returns.
set -eu
kubelet=$1 proxy=$2 kubelet_config=$3 proxy_config=$4 ca=$5; shift 5
etc=$DIR/etc; mkdir -p "$etc/cni" "$etc/plugins" "$etc/names" "$DIR/log"
ln -sf /usr/lib/cni/* "$(dirname "$0")/driver.sh" "$etc/plugins"
cat > "$etc/cni/10-pods.conflist" <<END
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [
  { "type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
    "ipam": { "type": "host-local", "ranges": [[{ "subnet": "10.244.0.0/24" }]], "routes": [{ "dst": "0.0.0.0/0" }] } } ] }
END
cat > "$etc/containerd.toml" <<END
version = 2
root = "/var/lib/containerd"
state = "/run/containerd"
disabled_plugins = ["io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper",
  "io.containerd.snapshotter.v1.zfs", "io.containerd.internal.v1.opt"]
[grpc]
  address = "/run/containerd/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true              # a container's root may lack CAP_SYS_RESOURCE, and then no pod starts
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "$etc/plugins"
    conf_dir = "$etc/cni"
END
: > "$etc/resolv.pods"                       # for dnsPolicy Default
cat > "$etc/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
cgroupDriver: cgroupfs
cgroupRoot: /$CGROUP
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: { anonymous: { enabled: false }, webhook: { enabled: true }, x509: { clientCAFile: $ca } }
authorization: { mode: Webhook }
clusterDNS: [$NODE_IP]
clusterDomain: cluster.local
resolvConf: $etc/resolv.pods
imageGCHighThresholdPercent: 100             # never: a deleted image cannot be pulled again
evictionHard: { memory.available: 100Mi, nodefs.available: 1%, imagefs.available: 1% }
END
cat > "$etc/proxy.yaml" <<END
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
clientConnection: { kubeconfig: $proxy_config }
hostnameOverride: node1
clusterCIDR: 10.244.0.0/24
conntrack: { maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s }
END
containerd -c "$etc/containerd.toml" > "$DIR/log/containerd.log" 2>&1 &
until ctr version > /dev/null 2>&1; do sleep 0.1; done
for image in "$@"; do ctr -n k8s.io images import "$image" > /dev/null; done
"$kubelet" --config="$etc/kubelet.yaml" --kubeconfig="$kubelet_config" --hostname-override=node1 --node-ip="$NODE_IP" > "$DIR/log/kubelet.log" 2>&1 &
"$proxy" --config="$etc/proxy.yaml" > "$DIR/log/kube-proxy.log" 2>&1 &
# Names of Services. dnsmasq reads a file in this folder again after each change.
dnsmasq --no-daemon --no-resolv --no-hosts --hostsdir="$etc/names" --local=/cluster.local/example/ --listen-address="$NODE_IP" --bind-interfaces > "$DIR/log/dnsmasq.log" 2>&1 &
