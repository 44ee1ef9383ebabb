apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kubectl-chain.name" . | quote }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
data:
  node.yaml: |
    {{- include "kubectl-chain.nodeConfig" . | nindent 4 }}
  # For `kubectl chain node`. The node reads only the size of its volume.
  values.json: {{ omit .Values "genesis" "members" "global" "enabled" | toJson | quote }}
  {{- with .Values.genesis }}
  genesis.json: {{ . | quote }}
  {{- end }}
  {{- range $name, $descriptor := .Values.members }}
  member-{{ $name }}.json: {{ $descriptor | quote }}
  {{- end }}
