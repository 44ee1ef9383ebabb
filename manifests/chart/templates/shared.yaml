{{- /*
`maxUnavailable` is counted from the StatefulSets of the pods that exist: while one pod is missing, it would allow the eviction of a second one. So it is only for a
node that knows of no others. A budget that this chart did not make is left alone.
*/}}
{{- $nodes := .Values.nodesInNamespace | default (include "kubectl-chain.nodesInNamespace" .) | int | max (include "kubectl-chain.replicas" . | int) }}
{{- $minAvailable := sub $nodes 1 }}
{{- $budget := lookup "policy/v1" "PodDisruptionBudget" .Release.Namespace "kubectl-chain" }}
{{- $isOutdated := and (dig "metadata" "annotations" "helm.sh/hook" "" $budget) (ne (dig "spec" "minAvailable" 0 $budget | int64) $minAvailable) }}
{{- with include "kubectl-chain.shared" (dict "root" . "apiVersion" "policy/v1" "kind" "PodDisruptionBudget" "name" "kubectl-chain" "isOutdated" $isOutdated) }}
# Allows the eviction of one node at a time, of all organisations in this namespace. There is a single budget, because the eviction of a pod with two budgets fails.
{{ . }}
spec:
  {{- if $minAvailable }}
  minAvailable: {{ $minAvailable }}
  {{- else }}
  maxUnavailable: 1
  {{- end }}
  # By default, a pod that cannot start blocks the drain of its machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: { matchLabels: { app.kubernetes.io/name: kubectl-chain } }
{{- end }}
{{- if .Values.cluster.hook }}
{{- $name := include "kubectl-chain.hook" . }}
---
{{- with include "kubectl-chain.shared" (dict "root" . "apiVersion" "v1" "kind" "Service" "name" $name) }}
# The API server sends its reviews here, and any ready node of the group answers.
{{ . }}
spec:
  selector: { kubectl-chain.dev/hook: {{ $.Values.cluster.hook | quote }} }
  ports: [{ name: webhook, port: 443, targetPort: webhook }]
{{- end }}
---
{{- with include "kubectl-chain.shared" (dict "root" . "apiVersion" "v1" "kind" "Secret" "name" $name) }}
# A secret part of the address of the hook, because not every API server can use a client certificate. Requests without it are refused.
{{ . }}
data: { path: {{ randAlphaNum 40 | lower | b64enc }} }
{{- end }}
{{- end }}
{{- if include "kubectl-chain.hasPage" . }}
---
{{- with include "kubectl-chain.shared" (dict "root" . "apiVersion" "v1" "kind" "Secret" "name" (printf "%s-page" (include "kubectl-chain.name" .))) }}
# The key of the voting page. It outlives upgrades and rollbacks, because another key would need another vote.
{{ . }}
data: { page.pem: {{ genPrivateKey "ed25519" | b64enc }} }
{{- end }}
{{- end }}
