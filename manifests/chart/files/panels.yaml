# Panels of the dashboard: title, query, legend, unit, and description (shown by the "i" in Grafana).
- {
    title: Signing nodes,
    expr: 'count(kubectl_chain_halted == 0)',
    type: stat,
    help: Each replica counts here. Replicas are copies of one node; they add no vote and no witness,
  }
- {
    title: Quorum,
    expr: 'max(kubectl_chain_has_quorum) or vector(0)',
    type: stat,
    help: '1 while a node is connected to enough validators to decide; at 0, governed changes are refused',
  }
- {
    title: Lost replicas,
    expr: 'max(kubectl_chain_replicas) - max(sum without (replica) (kubectl_chain_replica_connected))',
    type: stat,
    help: 'Replicas that are down, or cut off from the others; always 0 without replicas',
  }
- {
    title: Findings,
    expr: 'sum(max by (cluster, kind, state) (kubectl_chain_findings_open)) or vector(0)',
    type: stat,
    help: Changes that avoided the log and are neither repaired nor ratified,
  }
- {
    title: Changes refused because the chain cannot decide,
    expr: 'sum(increase(kubectl_chain_admission_reviews_total{outcome=~"unavailable|unknown|overloaded"}[1h]))',
    type: stat,
  }
- {
    title: Emergencies,
    expr: 'max by (kind) (kubectl_chain_emergencies)',
    legend: '{{kind}}',
    type: stat,
    help: 'Brakes and break-glasses in effect; changes without votes that wait for a decision (ratification), or were not accepted (overdue)',
  }
- {
    title: Longest wait for a vote,
    expr: 'max by (org) (kubectl_chain_vote_wait_seconds)',
    legend: '{{org}}',
    unit: s,
    type: stat,
    help: 'For each organisation, how long the oldest open vote has waited for it',
  }
- { title: Records waiting for the log, expr: 'sum(kubectl_chain_spool_records)', type: stat }
- {
    title: Changes of releases that clusters do not have yet,
    expr: 'max by (cluster, state) (kubectl_chain_release_changes) or vector(0)',
    legend: '{{cluster}} {{state}}',
    help: 'Voting: votes are missing; waiting: approved, and not applied; expired: the newest release was not applied in time. For the reason, see `kubectl chain releases`',
  }
- {
    title: Cost by account in the running period,
    expr: 'max by (cluster, account, currency) (kubectl_chain_account_cost) or on () vector(0)',
    legend: '{{cluster}} {{account}} {{currency}}',
    help: 'Before subsidies and fees. It rises with each window, and is 0 again with each period; always 0 without a tariff. For the lines, see `kubectl chain usage`',
  }
- {
    title: Admission requests,
    expr: 'sum by (outcome) (rate(kubectl_chain_admission_reviews_total[$__rate_interval]))',
    legend: '{{outcome}}',
    unit: reqps,
  }
- {
    title: 'Admission latency (p50, p99)',
    expr: 'histogram_quantile(0.5, sum by (le) (rate(kubectl_chain_admission_seconds_bucket[$__rate_interval])))',
    also: 'histogram_quantile(0.99, sum by (le) (rate(kubectl_chain_admission_seconds_bucket[$__rate_interval])))',
    legend: seconds,
    unit: s,
  }
- {
    title: Height,
    expr: kubectl_chain_height,
    legend: '{{pod}}',
    help: A node whose line is below the others is behind,
  }
- { title: Peers, expr: kubectl_chain_peers_connected, legend: '{{pod}}' }
- {
    title: Rounds per block,
    expr: 'sum by (pod) (rate(kubectl_chain_decision_round_sum[$__rate_interval])) / sum by (pod) (rate(kubectl_chain_decision_round_count[$__rate_interval]))',
    legend: '{{pod}}',
    help: 'Above 0, a proposer is slow or stopped',
  }
- {
    title: Seconds since the last complete observation,
    expr: 'max by (pod) (kubectl_chain_observer_look_age_seconds)',
    legend: '{{pod}}',
    unit: s,
  }
- { title: Memory, expr: 'process_resident_memory_bytes{job="kubectl-chain"}', legend: '{{pod}}', unit: bytes }
- {
    title: Processor,
    expr: 'rate(process_cpu_seconds_total{job="kubectl-chain"}[$__rate_interval])',
    legend: '{{pod}}',
    unit: percentunit,
  }
