{{- with include "kubectl-chain.ownPriorityClass" . }}
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ . }}
  labels: {{- include "kubectl-chain.labels" $ | nindent 4 }}
# The highest value below the system's classes, which GKE refuses in a namespace without a quota for them.
value: 1000000000
{{- end }}
