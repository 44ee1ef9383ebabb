{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "kubectl-chain.name" . | quote }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "kubectl-chain.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The API server, other organisations and members have no labels here. Each of these ports requires a certificate, a signature or the secret of the hook.
    - ports: [{ port: peer, protocol: TCP }, { port: api, protocol: TCP }{{ if not .Values.networkPolicy.webhookFrom }}, { port: webhook, protocol: TCP }{{ end }}{{ if (.Values.engine).cometbft }}, { port: cometbft, protocol: TCP }{{ end }}]
    {{- with .Values.networkPolicy.webhookFrom }}
    - from: {{ toJson . }}
      ports: [{ port: webhook, protocol: TCP }]
    {{- end }}
    # Metrics are plain HTTP, only for this cluster.
    - from: [{ namespaceSelector: {} }]
      ports: [{ port: metrics, protocol: TCP }]
{{- end }}
