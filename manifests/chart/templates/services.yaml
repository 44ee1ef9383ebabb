{{- $port := .Values.port | default 7000 | int }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kubectl-chain.name" . | quote }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- if include "kubectl-chain.isReplicated" . }}
  # Any replica that is ready.
  selector: {{- include "kubectl-chain.selector" . | nindent 4 }}
  {{- else }}
  # The nodes need each other to become ready, so they must be reachable before that.
  publishNotReadyAddresses: true
  # If somebody scales the StatefulSet, the additional pods have other keys.
  selector:
    {{- include "kubectl-chain.selector" . | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "kubectl-chain.name" . }}-0
  {{- end }}
  ports:
    - { name: peer, port: {{ $port }}, targetPort: peer }
    - { name: api, port: {{ add $port 1 }}, targetPort: api }
    {{- if .Values.service.webhook }}
    - { name: webhook, port: {{ add $port 3 }}, targetPort: webhook }
    {{- end }}
    {{- if (.Values.engine).cometbft }}
    - { name: cometbft, port: {{ add $port 6 }}, targetPort: cometbft }
    {{- end }}
