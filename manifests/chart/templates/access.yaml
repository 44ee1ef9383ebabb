apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "kubectl-chain.name" . | quote }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
{{- if and .Values.cluster.name .Values.cluster.observe }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" (include "kubectl-chain.name" .) "namespace" .Release.Namespace) }}
---
# `kubectl chain install` creates both roles. They can read every resource that a policy may match, and write Events.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kubectl-chain-observer-{{ .Release.Namespace }}-{{ include "kubectl-chain.name" . }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kubectl-chain-observer }
subjects: {{- toYaml $subjects | nindent 2 }}
{{- /* Also in its own namespace, which a vote can make the chainNamespace. */}}
{{- range uniq (list (include "kubectl-chain.canaries" .) .Release.Namespace) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kubectl-chain-observer-{{ $.Release.Namespace }}-{{ include "kubectl-chain.name" $ }}
  namespace: {{ . | quote }}
  labels: {{- include "kubectl-chain.labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: kubectl-chain-observer }
subjects: {{- toYaml $subjects | nindent 2 }}
{{- end }}
{{- end }}
