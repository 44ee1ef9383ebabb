# Every alert keeps the label `namespace`: an AlertmanagerConfig only gets the alerts of its own namespace.
# What replicas share fires once: `label_replace` gives all pods of a StatefulSet the name of the first, which is also the name of a single node.
- alert: KubectlChainNodeHalted
  expr: kubectl_chain_halted > 0
  labels: { severity: critical }
  annotations:
    summary: '{{ $labels.pod }} has halted, and no longer signs'
    description: 'For the reason, see `kubectl chain status` and the pod log.'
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
    description: 'The chain stays available while fewer than a third of all nodes are down. For a node that was removed, this alert resolves after a day.'
- alert: KubectlChainReplicaLost
  # Only replicas with a quorum are asked: one that is cut off misses all others.
  expr: max by (namespace, replica) (kubectl_chain_replica_connected and ignoring (replica) kubectl_chain_has_quorum == 1) == 0
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: 'Replica {{ $labels.replica }} is down, or cut off from the others'
    description: 'The other replicas still decide, but with four, the next loss stops governed changes. `kubectl chain status` says what to do.'
- alert: KubectlChainQuorumLost
  # The first term is 1 if there are replicas, also when none of them answers any more.
  expr: >-
    (max by (namespace) (max_over_time(kubectl_chain_replicas[25h])) > bool 1)
    - (max by (namespace) (kubectl_chain_has_quorum) or 0 * max by (namespace) (max_over_time(kubectl_chain_replicas[25h]))) > 0
  for: 1m
  labels: { severity: critical }
  annotations:
    summary: The replicas have lost their quorum, and governed changes are refused
    description: 'Too few replicas reach each other, or Prometheus reaches none of them. `kubectl chain status` says what to do. After an uninstall, this alert resolves in 25 hours.'
- alert: KubectlChainCometBFTDown
  expr: max by (namespace, pod) (kubectl_chain_cometbft_down) > 0
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} does not vote, because its CometBFT process is down or lagging'
    description: 'The node still answers, but counts as a failed validator. `kubectl chain status` has the reason; see docs/optional/cometbft.md.'
- alert: KubectlChainReviewsUnanswered
  expr: sum by (namespace) (rate(kubectl_chain_admission_reviews_total{outcome=~"unavailable|unknown|overloaded"}[5m])) > 0
  for: 2m
  labels: { severity: critical }
  annotations:
    summary: Changes are refused because the chain cannot decide
    description: '`kubectl chain status` shows which nodes are down.'
- alert: KubectlChainBypassFound
  expr: max by (namespace, cluster, kind, state) (kubectl_chain_findings_open) > 0
  labels: { severity: critical }
  annotations:
    summary: 'A change bypassed the log ({{ $labels.kind }}, {{ $labels.state }}{{ with $labels.cluster }}, cluster {{ . }}{{ end }})'
    description: 'See `kubectl chain audit --findings`. Repair the object, or ask the committee to accept it: `kubectl chain propose ratify`.'
- alert: KubectlChainObserverBlind
  expr: min by (namespace, pod, cluster, detector) (label_replace(kubectl_chain_observer_look_age_seconds, "pod", "$1-0", "pod", "(.+)-[0-6]")) > 60
  for: 1m
  labels: { severity: warning }
  annotations:
    summary: 'The observer of {{ $labels.pod }} cannot see all of the cluster ({{ $labels.detector }}{{ with $labels.cluster }}, cluster {{ . }}{{ end }})'
    description: 'For the reason, see `kubectl chain status`.'
- alert: KubectlChainGap
  expr: min by (namespace, pod, cluster) (label_replace(kubectl_chain_open_zone_gap, "pod", "$1-0", "pod", "(.+)-[0-6]")) > 0
  for: 1m
  labels: { severity: warning }
  annotations:
    summary: 'The observer of {{ $labels.pod }} does not see all webhooks answer{{ with $labels.cluster }} (cluster {{ . }}){{ end }}'
    description: 'Writes outside the closed zone may be admitted without a record. See `kubectl chain status`.'
- alert: KubectlChainSpoolFills
  expr: kubectl_chain_spool_records > 10000
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} has {{ $value }} control plane writes that are not in the log yet'
    description: The chain has no quorum, or is slower than the writes of the cluster. Above 50,000 records, further ones are lost.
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
    summary: 'An organisation acts without votes ({{ $labels.kind }})'
    description: 'See who, why and until when: `kubectl chain status`.'
- alert: KubectlChainRatificationOverdue
  expr: max by (namespace) (kubectl_chain_emergencies{kind="overdue"}) > 0
  labels: { severity: warning }
  annotations:
    summary: The committee has not accepted changes that were made without votes
    description: 'The organisation that made them cannot open break-glass. `kubectl chain status` shows how to vote again.'
- alert: KubectlChainAllowedChangeLost
  expr: sum by (namespace, pod) (kubectl_chain_owed_lost_total) > 0
  labels: { severity: critical }
  annotations:
    summary: '{{ $labels.pod }} allowed a change that is not in the log'
    description: 'The pod log names the transactions. Tell the other organisations.'
- alert: KubectlChainCertificateEnds
  expr: min by (namespace, pod, certificate) (label_replace(kubectl_chain_certificate_end_timestamp_seconds, "pod", "$1-0", "pod", "(.+)-[0-6]")) - time() < 2419200
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }}: a certificate expires soon ({{ $labels.certificate }})'
    description: 'The certificate expires in {{ $value | humanizeDuration }}. When webhook certificates expire, every change that needs the gate is refused. Renew the certificate: docs/operate/certificates.md.'
- alert: KubectlChainBackupOverdue
  expr: min by (namespace, pod) (label_replace(kubectl_chain_backup_overdue_seconds, "pod", "$1-0", "pod", "(.+)-[0-6]")) > 3600
  # The only replica that knows of a recent backup may be restarting.
  for: 5m
  labels: { severity: warning }
  annotations:
    summary: '{{ $labels.pod }} has missed a scheduled backup'
    description: 'The pod log has the reason. Check that the volume for backups is writable and has space.'
