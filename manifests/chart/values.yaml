# -- Your organisation, as in the genesis. Required.
org: ''

# Name of the node's objects. Default: the release name. Set it for each node if a release has several, as subcharts. Never change it: the volume with the keys has this name.
fullnameOverride: ''

# -- 1, 4 or 7, for a company that is alone on its chain. Change it only when `kubectl chain node scale` says so: see "Replicas" in docs/install/chart.md.
replicas: 1

image:
  repository: kubectl-chain
  tag: '' # default: the chart's version; with engine.cometbft, VERSION-cometbft
  digest: '' # sha256:...; overrides the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# -- Descriptors of your organisation's members, by name: --set-file members.alice=alice.descriptor.json
members: {}
# Initial number of members who must agree for the organisation's vote. To change it: kubectl chain propose member --votes-required N.
votesRequired: 1

# -- The genesis that all organisations agreed on: --set-file genesis=genesis.json. The node waits for it.
genesis: ''

# By default, the node generates its keys on its volume at the first start. To use existing keys, set the name of a Secret with the files in `keys` and `tls` of `chain-node keygen`.
keysSecret: ''
# Set to true if the organisation joins an existing chain: its keys are not registered yet.
joining: false

cluster:
  # -- Name of this cluster in the genesis. Empty: the node protects no cluster.
  name: main
  # -- Name of the admission webhook that your organisation serves in this cluster. Empty: none.
  hook: ''
  # Detect drift and bypasses: the node compares the cluster with the log, using its ServiceAccount.
  observe: true
  # Namespace for the canaries (dry-run requests that check the webhooks). Default: as the genesis says.
  canaries: ''
  # Set to true if admission plugins of the API server change Pods in other ways than upstream Kubernetes (OpenShift).
  podsRewritten: false
  # Set to true if the node should also apply approved releases. Its ServiceAccount then needs RBAC permissions for that.
  apply: false

observe:
  # Additional clusters that the node only observes, as in docs/reference/node-config.md: [{name: depot, kubeconfig: /observe/depot}]
  clusters: []
  # Secret with the files that these clusters name. Its keys are the names of the files in /observe.
  secret: ''

# Addresses of this node for other organisations and members. Default: its Service, if all nodes run in this cluster.
peerAddress: '' # chain.alpha.example:7000
apiUrl: '' # https://chain.alpha.example:7001

# Port for peers. The API has this + 1, metrics + 2, and CometBFT + 6.
port: 7000
# Container port of the admission webhook. 0: 10250, which managed control planes reach; an installed node keeps its port, and a genesis with rules before 8 gives 7003.
webhookPort: 0

engine:
  # The node can run CometBFT, on port 7006, as in docs/optional/cometbft.md. The node starts it after the committee has voted for the move. A custom image must include the cometbft binary.
  cometbft: false
  # External P2P address of CometBFT. Default: the host of peerAddress, and port 7006.
  address: ''
  # Sentries that other validators dial instead, as ID@host:port.
  sentries: []

service:
  type: ClusterIP # use LoadBalancer if other nodes run outside this cluster
  annotations: {}
  # Also publish the webhook, on port + 3: for the failover of a webhook that has nodes on hosts.
  webhook: false

storage:
  size: 10Gi
  storageClassName: '' # default: the cluster's default StorageClass
  # Directory on the volume for the data of the chain. If the node started with a wrong genesis, set another one, such as store-2, together with the right genesis.
  folder: store

# Scheduled backups, as in docs/operate/backup.md. Either upload.to or claim turns them on.
backup:
  every: 1h
  # Public age keys, to which all backups are encrypted. Backups hold the node's private keys.
  recipients: []
  # A CronJob copies the backups out of the cluster with rclone. It never deletes any there.
  upload:
    to: '' # REMOTE:BUCKET/PATH
    # An upload needs `recipients`, unless this is true. Whoever can read an unencrypted backup can act as the node.
    clearText: false
    # Secret with the file rclone.conf, which describes the remote. rclone also trusts the CA certificates in it, such as that of a proxy.
    secret: ''
    # With replicas, the CronJob also fetches each backup, even if there is only a claim.
    schedule: '17 * * * *' # at least as often as `every`
    # A second image, which your cluster must be able to pull. imagePullSecrets applies to it too.
    image: docker.io/rclone/rclone:1.73.3
    # For a workload identity of your cloud. It needs no RBAC.
    serviceAccount: default
    # For the upload's pod. A workload identity of AKS needs the label {azure.workload.identity/use: 'true'}.
    podLabels: {}
    podAnnotations: {}
    # Environment variables of rclone. It also gets HTTPS_PROXY and NO_PROXY from the node's `env`, unless you set them here.
    env: []
    # Without `claim` and without replicas: size of the claim NAME-backups, which keeps the newest two archives and needs room for three.
    storageSize: 20Gi
  # An existing PersistentVolumeClaim for the newest `keep` archives. Without an upload, its volume must outlive the namespace (reclaim policy Retain).
  claim: ''
  keep: 24

resources:
  requests: { cpu: 100m, memory: 384Mi }
  limits: { memory: 1Gi }

notify:
  # Receivers of notifications about proposals and findings, as in docs/operate/monitoring.md#notifications: [{urlFile: /notify/chat.url, format: text}]
  # The URLs of Slack, Teams, Google Chat and Discord need no format.
  # For one team: [{urlFile: /notify/shop, format: text, namespaces: [shop], events: [proposal, breakglass], chatNames: {bob: U024BE7LH}}]
  # For a dead man's switch, as in docs/operate/monitoring.md#heartbeat: [{urlFile: /notify/heartbeat, format: heartbeat}]
  receivers: []
  # Secret with the files that these receivers name. Its keys are the names of the files in /notify. Default: NAME-notify, which need not exist yet.
  # Receivers and their files change without a restart. Only another name here restarts the pod.
  secret: ''

# The service broker of your organisation, as in docs/optional/broker.md: a pod with its own volume and the Service NAME-broker. It starts when there is a genesis.
broker:
  enabled: false
  # Secret with broker.pem (the key of its member), passphrase and platform.password.
  secret: ''
  member: broker
  # The descriptors of all nodes in one file, or their CA certificates in PEM: --set-file broker.nodesCa=descriptors.json
  nodesCa: ''
  # APIs of the nodes. Default: those of the genesis.
  endpoints: []
  # Address for applications. Default: its Service.
  url: ''
  # Secret with tls.key, tls.crt and ca.crt, as cert-manager writes it. Default: a self-signed CA.
  tlsSecret: ''
  service: { type: ClusterIP, annotations: {} }
  storageSize: 1Gi
  resources:
    requests: { cpu: 20m, memory: 128Mi }
    limits: { memory: 512Mi }

# The page on which members vote with a passkey: a pod and the Service NAME-page (plain HTTP, port 80), to which you add your own Ingress. It starts when there is a genesis.
# Its key is page.pem in the Secret NAME-page, which is created if it is missing (see `shared`).
page:
  # The address that members open, such as https://vote.acme.example. Empty: no page.
  url: ''
  # The node's descriptor, an invitation, or the CA certificate of the node's API in PEM: --set-file page.nodesCa=descriptors.json. The plugin fills it in.
  nodesCa: ''
  # The node's API. Default: its Service. With keysSecret, the node's certificate may have another name.
  endpoint: ''
  service: { type: ClusterIP, annotations: {} }
  resources:
    requests: { cpu: 20m, memory: 128Mi }
    limits: { memory: 768Mi }

logLevel: info
# Environment variables of the node's container. For a proxy: [{name: HTTPS_PROXY, value: 'http://proxy.example:3128'}, {name: NO_PROXY, value: $(KUBERNETES_SERVICE_HOST)}]
env: []
# Merged into node.yaml, for fields of docs/reference/node-config.md that have no value here: {cluster: {nodeAgents: [kwok]}}
config: {}
# Additional volumes of the node's pod, and their mounts in its container.
extraVolumes: []
extraVolumeMounts: []

networkPolicy:
  enabled: true
  # The only sources that may call the webhook, as in `from` of a NetworkPolicy. Empty: all. See "Restrict the webhook port" in docs/reference/network.md.
  webhookFrom: []
monitoring:
  # Create a ServiceMonitor for the Prometheus Operator.
  enabled: false
  labels: {}
  # Create a PrometheusRule, and a ConfigMap for the Grafana sidecar. Enable these in only one release per namespace.
  alerts: false
  dashboard: false

# Create the objects that all releases of this namespace share, if they do not exist: the Service and address of each webhook, and one PodDisruptionBudget; also the key of the page. Tools that render
# the chart without access to the cluster (Argo CD) would create new ones each time: for these, apply `helm template --show-only templates/shared.yaml` once and set this to false.
shared: true
# Number of nodes in this namespace, where each replica counts; the PodDisruptionBudget keeps all but one available. 0: the installed ones, or those of the genesis with an address here if these are more.
# If you set it, use the same number in all releases.
nodesInNamespace: 0

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
# A podAntiAffinity of yours replaces separateMachines.
affinity: {}
# true: each replica needs a machine of its own, which an autoscaler then adds or keeps. false: replicas only prefer different machines, and then different zones.
# auto: true if each already has one when the node is changed. Until then, Cluster Autoscaler may not move them. Argo CD cannot look that up, so choose a value there.
separateMachines: auto
# Protects the pod from preemption, by a PriorityClass of its own, and from autoscalers that consolidate machines. Drains still evict it. auto: true for the only node of the genesis; its replicas get the PriorityClass, and follow separateMachines.
doNotDisrupt: auto
# An existing PriorityClass, instead of that one.
priorityClassName: ''
# true: the cluster assigns the UID and GID, so the pod does not ask for 65532. auto: true on OpenShift (the cluster has security.openshift.io/v1).
assignedIds: auto
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
