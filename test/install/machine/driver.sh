#!/bin/bash
# A CNI plugin that gives a pod its network only after two writes to the API server, under the name of an unknown driver: a token, as Calico requests
# it, and the status of an attachment, as a CSI attacher writes it. It inherits DIR and PATH from containerd, and waits while the file `driver-paused` exists.
set -eu
if [ "$CNI_COMMAND" = ADD ]; then
  while [ -e "$DIR/driver-paused" ]; do sleep 0.2; done
  driver() { kubectl --kubeconfig="$DIR/cluster/kubeconfig" --cache-dir="$DIR/driver-cache" --as=system:serviceaccount:network:driver "$@" < /dev/null > /dev/null; }
  driver create token driver --namespace=network
  driver patch volumeattachment disk --subresource=status --patch="{\"status\": {\"attached\": true, \"attachmentMetadata\": {\"$CNI_CONTAINERID\": \"$CNI_ARGS\"}}}"
fi
exec /usr/lib/cni/bridge
