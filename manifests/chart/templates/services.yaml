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
  # The nodes need each other to become ready, so they must be reachable before that.
  publishNotReadyAddresses: true
  # If somebody scales the StatefulSet, the additional pods have other keys.
  selector:
    {{- include "kubectl-chain.selector" . | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "kubectl-chain.name" . }}-0
  ports:
    - { name: peer, port: 7000, targetPort: peer }
    - { name: api, port: 7001, targetPort: api }
    {{- if (.Values.engine).cometbft }}
    - { name: cometbft, port: 7006, targetPort: cometbft }
    {{- end }}
