{{- $name := include "kubectl-chain.name" . }}
{{- $count := include "kubectl-chain.replicas" . | int }}
{{- if has $count (list 2 3) }}
{{- fail (printf "with %d replicas, every one of them must run, which is worse than a single node: choose 1, 4 or 7" $count) }}
{{- else if not (has $count (list 1 4 7)) }}
{{- fail (printf "%d replicas are not possible: choose 1, 4 or 7" $count) }}
{{- end }}
{{- /* Without the pods of replicas that still count, the others have no quorum. `node scale` marks the Services of those that have left. */}}
{{- range $replica := untilStep $count 7 1 }}
{{- with lookup "v1" "Service" $.Release.Namespace (printf "%s-replica-%d" $name $replica) }}
{{- if and (eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" .) $name) (not (dig "metadata" "annotations" "kubectl-chain.dev/left" "" .)) }}
{{- fail (printf "the chain may still need replica %d, and would stop without it. Keep the present value of replicas, or first run: kubectl chain node scale %d" $replica $count) }}
{{- end }}
{{- end }}
{{- end }}
{{- if gt $count 1 }}
{{- if gt (len .Values.org) 53 }}{{ fail "replicas need a company name of at most 53 characters" }}{{ end }}
{{- range $key, $value := dict "keysSecret" .Values.keysSecret "joining" .Values.joining "engine.cometbft" (.Values.engine).cometbft }}
{{- if $value }}{{ fail (printf "the setting %s is only for a single node, not for replicas" $key) }}{{ end }}
{{- end }}
{{- if not .Values.genesis }}
{{- fail (printf "replicas start from a copy of a running node, so first install a single node, and give it its genesis. Then run: kubectl chain node scale %d" $count) }}
{{- end }}
{{- range $replica := until $count }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-replica-{{ $replica }}
  labels: {{- include "kubectl-chain.labels" $ | nindent 4 }}
spec:
  # The replicas need each other to become ready, so they must be reachable before that.
  publishNotReadyAddresses: true
  selector:
    {{- include "kubectl-chain.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $replica }}
  ports: [{ name: peer, port: {{ $.Values.port | default 7000 | int }}, targetPort: peer }]
{{- end }}
{{- end }}
