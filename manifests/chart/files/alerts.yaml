# Every alert keeps the label `namespace`: an AlertmanagerConfig only gets the alerts of its own namespace.
# What replicas share fires once: `label_replace` gives all pods of a StatefulSet the name of the first, which is also the name of a single node.
- alert: KubectlChainNodeHalted
  expr: kubectl_chain_halted > 0
  labels: { severity: critical }
  annotations:
    summary: '{{ $labels.pod }} has halted, and no longer takes part in approving changes'
    description: 'To find out why, run `kubectl chain status` and read the log of the pod.'
- alert: KubectlChainNodeDown
  # A pod without an address is no target, so a target of the last day that is gone counts as down. A pod is known by its name, because its address changes.
  # Replicas have the next two alerts instead, until the pods that were scaled away have been forgotten.
  expr: >-
    ((max by (job, namespace, pod) (up{job="kubectl-chain", pod!=""} or 0 * max_over_time(up{job="kubectl-chain", pod!=""}[1d]))
    or up{job="kubectl-chain", pod=""} or 0 * max_over_time(up{job="kubectl-chain", pod=""}[1d]))
    unless on (namespace) max_over_time(kubectl_chain_replicas[25h]) > 1) == 0
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: '{{ or $labels.pod $labels.instance }} is down'
    description: 'If this is the only node, governed changes are refused until it is back. With several nodes, changes continue while fewer than a third of them are down. If the node was removed on purpose, this alert resolves after a day.'
- alert: KubectlChainReplicaLost
  # Only replicas with a quorum are asked: one that is cut off misses all others.
  expr: max by (namespace, replica) (kubectl_chain_replica_connected and ignoring (replica) kubectl_chain_has_quorum == 1) == 0
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: 'Replica {{ $labels.replica }} is down, or cut off from the others'
    description: 'The other replicas can still approve changes. If you run four and another one fails, governed changes are refused. Run `kubectl chain status` to see what to do.'
- alert: KubectlChainQuorumLost
  # The first term is 1 if there are replicas, also when none of them answers any more.
  expr: >-
    (max by (namespace) (max_over_time(kubectl_chain_replicas[25h])) > bool 1)
    - (max by (namespace) (kubectl_chain_has_quorum) or 0 * max by (namespace) (max_over_time(kubectl_chain_replicas[25h]))) > 0
  for: 1m
  labels: { severity: critical }
  annotations:
    summary: The replicas have lost their quorum, and governed changes are refused
    description: 'Too few replicas can reach each other, or Prometheus cannot reach any of them. Run `kubectl chain status` to see what to do. After an uninstall, this alert resolves in 25 hours.'
- alert: KubectlChainCometBFTDown
  expr: max by (namespace, pod) (kubectl_chain_cometbft_down) > 0
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} takes no part in consensus, because its CometBFT process is down or lagging'
    description: 'The node still answers requests, but counts as failed for the quorum. Run `kubectl chain status` to find out why, and see docs/optional/cometbft.md.'
- alert: KubectlChainReviewsUnanswered
  expr: sum by (namespace) (rate(kubectl_chain_admission_reviews_total{outcome=~"unavailable|unknown|overloaded"}[5m])) > 0
  for: 2m
  labels: { severity: critical }
  annotations:
    summary: Changes are refused because kubectl-chain is unavailable or overloaded
    description: 'Run `kubectl chain status` to see which nodes are down.'
- alert: KubectlChainBypassFound
  expr: max by (namespace, cluster, kind, state) (kubectl_chain_findings_open) > 0
  labels: { severity: critical }
  annotations:
    summary: 'A change bypassed the gate, or the gate is faulty ({{ $labels.kind }}, {{ $labels.state }}{{ with $labels.cluster }}, cluster {{ . }}{{ end }})'
    description: 'Run `kubectl chain audit --findings` for details. Restore the object, or ask the voters to accept the change with `kubectl chain propose ratify`.'
- alert: KubectlChainObserverBlind
  expr: min by (namespace, pod, cluster, detector) (label_replace(kubectl_chain_observer_look_age_seconds, "pod", "$1-0", "pod", "(.+)-[0-6]")) > 60
  for: 1m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} cannot watch the whole cluster, and may miss changes that bypass the gate ({{ $labels.detector }}{{ with $labels.cluster }}, cluster {{ . }}{{ end }})'
    description: 'Run `kubectl chain status` to find out why.'
- alert: KubectlChainGap
  expr: min by (namespace, pod, cluster) (label_replace(kubectl_chain_open_zone_gap, "pod", "$1-0", "pod", "(.+)-[0-6]")) > 0
  for: 1m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} cannot confirm that every webhook is answering{{ with $labels.cluster }} (cluster {{ . }}){{ end }}'
    description: 'Ungoverned writes may be admitted without being recorded. Run `kubectl chain status` for details.'
- alert: KubectlChainSpoolFills
  expr: kubectl_chain_spool_records > 10000
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} has {{ $value }} control plane writes that are not in the log yet'
    description: Too many nodes or replicas are down, or the log cannot keep up with the writes in the cluster. Once 50,000 writes are waiting, further writes are not recorded.
- alert: KubectlChainDiskFills
  expr: min by (namespace, pod) (kubectl_chain_data_free_bytes) < 1073741824
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} has {{ $value | humanize1024 }}B of free disk space'
    description: 'The node stops when the disk is full. Expand its volume (with the chart: `data-{{ $labels.pod }}`).'
- alert: KubectlChainEmergency
  expr: max by (namespace, kind) (kubectl_chain_emergencies{kind=~"brake|breakglass"}) > 0
  labels: { severity: warning }
  annotations:
    summary: 'A member has engaged a brake or opened break-glass, without a vote ({{ $labels.kind }})'
    description: 'Run `kubectl chain status` to see who did it, why, and when it ends.'
- alert: KubectlChainRatificationOverdue
  expr: max by (namespace) (kubectl_chain_emergencies{kind="overdue"}) > 0
  labels: { severity: warning }
  annotations:
    summary: The voters have not accepted emergency changes that were made without votes
    description: 'The company that made them cannot open break-glass until they are accepted. Run `kubectl chain status` to see how to ask for a new vote.'
- alert: KubectlChainAllowedChangeLost
  expr: sum by (namespace, pod) (kubectl_chain_owed_lost_total) > 0
  labels: { severity: critical }
  annotations:
    summary: '{{ $labels.pod }} allowed a change that is not in the log'
    description: 'The log of the pod lists the lost transactions. If you share the cluster with other companies, tell them.'
- alert: KubectlChainCertificateEnds
  expr: min by (namespace, pod, certificate) (label_replace(kubectl_chain_certificate_end_timestamp_seconds, "pod", "$1-0", "pod", "(.+)-[0-6]")) - time() < 2419200
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }}: a certificate expires soon ({{ $labels.certificate }})'
    description: 'The certificate expires in {{ $value | humanizeDuration }}. When webhook certificates expire, every change that needs the gate is refused. Renew the certificate: docs/operate/node.md#certificates.'
- alert: KubectlChainBackupOverdue
  expr: min by (namespace, pod) (label_replace(kubectl_chain_backup_overdue_seconds, "pod", "$1-0", "pod", "(.+)-[0-6]")) > 3600
  # The only replica that knows of a recent backup may be restarting.
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} has missed a scheduled backup'
    description: 'The log of the pod shows why. Check that the volume for backups is writable and has space.'
