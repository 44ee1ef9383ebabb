{{- if .Values.networkPolicy.enabled }}
{{- $isPublished := or (ne .Values.service.type "ClusterIP") (not (regexMatch "^$|\\.svc(:\\d+)?$" (.Values.apiUrl | default ""))) }}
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
    # The API server and other organisations have no labels here. Apart from probes, each of these ports needs a key of the chain or the webhook's secret.
    - ports:
        - { port: peer, protocol: TCP }
        {{- if $isPublished }}
        - { port: api, protocol: TCP }
        {{- end }}
        {{- if not .Values.networkPolicy.webhookFrom }}
        - { port: webhook, protocol: TCP }
        {{- end }}
        {{- if (.Values.engine).cometbft }}
        - { port: cometbft, protocol: TCP }
        {{- end }}
    {{- with .Values.networkPolicy.webhookFrom }}
    - from: {{ toJson . }}
      ports: [{ port: webhook, protocol: TCP }]
    {{- end }}
    - from: [{ namespaceSelector: {} }]
      ports:
        {{- if not $isPublished }}
        # For the Job for backups, the broker, the page and pipelines, which each need a credential. A port-forward needs no rule.
        - { port: api, protocol: TCP }
        {{- end }}
        # Metrics are plain HTTP. They hold counts, and no names of users or objects.
        - { port: metrics, protocol: TCP }
{{- end }}
