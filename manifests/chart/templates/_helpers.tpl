{{/* Of the node's objects. Its volume, and so its keys, are found by this name. */}}
{{- define "kubectl-chain.name" -}}{{ .Values.fullnameOverride | default .Release.Name }}{{- end -}}

{{/* Flux adds the digest or the commit to the version, after a "+", which a label may not contain. */}}
{{- define "kubectl-chain.labelValue" -}}{{ regexReplaceAll "[-_.]+$" (. | replace "+" "_" | trunc 63) "" | quote }}{{- end -}}

{{- define "kubectl-chain.labels" -}}
{{ include "kubectl-chain.podLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "kubectl-chain.labelValue" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end -}}

{{/* Without the version of the chart: Flux may change it with each commit, and all nodes would restart at once. Without the manager: an adoption restarts no pod. */}}
{{- define "kubectl-chain.podLabels" -}}
{{ include "kubectl-chain.selector" . }}
kubectl-chain.dev/org: {{ .Values.org | quote }}
app.kubernetes.io/version: {{ include "kubectl-chain.labelValue" .Chart.AppVersion }}
{{- end -}}

{{- define "kubectl-chain.selector" -}}
app.kubernetes.io/name: kubectl-chain
app.kubernetes.io/instance: {{ include "kubectl-chain.name" . | quote }}
{{- end -}}

{{- define "kubectl-chain.host" -}}{{ include "kubectl-chain.name" . }}.{{ .Release.Namespace }}.svc{{- end -}}

{{/* The value is absent after `helm upgrade --reuse-values` from a chart without it. */}}
{{- define "kubectl-chain.replicas" -}}{{ hasKey .Values "replicas" | ternary .Values.replicas 1 | int }}{{- end -}}

{{/* Empty for a single node. */}}
{{- define "kubectl-chain.isReplicated" -}}{{ if gt (include "kubectl-chain.replicas" . | int) 1 }}true{{ end }}{{- end -}}

{{/* One Service answers a hook, whichever node of the group is ready. */}}
{{- define "kubectl-chain.hook" -}}kubectl-chain-hook-{{ .Values.cluster.hook }}{{- end -}}

{{/*
What the releases of one namespace have in common. Whichever comes first makes it, as a hook of Helm, so that it belongs to none of them: an upgrade, a rollback or the
end of one release leaves it to the others. Takes {root, apiVersion, kind, name, isOutdated}; empty if it is there and not outdated.
Helm deletes an outdated one before it creates the new one.
*/}}
{{- define "kubectl-chain.shared" -}}
{{- if and .root.Values.shared (or .isOutdated (not (lookup .apiVersion .kind .root.Release.Namespace .name))) -}}
apiVersion: {{ .apiVersion }}
kind: {{ .kind }}
metadata:
  name: {{ .name }}
  labels: { app.kubernetes.io/name: kubectl-chain }
  annotations: { helm.sh/hook: "pre-install,pre-upgrade" }
{{- end -}}
{{- end -}}

{{/* OpenShift assigns ids from the range of the namespace, and refuses a pod that asks for others. Ids that the user chose stay. */}}
{{- define "kubectl-chain.podSecurityContext" -}}
{{- $context := deepCopy (.Values.podSecurityContext | default dict) }}
{{- $isAssigned := .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- if kindIs "bool" .Values.assignedIds }}{{ $isAssigned = .Values.assignedIds }}{{ end }}
{{- range $id := list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if and $isAssigned (eq (get $context $id | int) 65532) }}{{ $_ := unset $context $id }}{{ end }}
{{- end }}
{{- toYaml $context }}
{{- end -}}

{{/* Number of nodes in this namespace: those that are installed, or those of the genesis with an address here, because they may be installed at once. */}}
{{- define "kubectl-chain.nodesInNamespace" -}}
{{- $installed := include "kubectl-chain.replicas" . | int }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- if and (eq (dig "spec" "selector" "matchLabels" "app.kubernetes.io/name" "" .) "kubectl-chain") (ne .metadata.name (include "kubectl-chain.name" $)) }}
{{- $installed = add $installed (dig "metadata" "annotations" "kubectl-chain.dev/replicas" "1" . | int) }}
{{- end }}
{{- end }}
{{- $founders := 0 }}
{{- range (.Values.genesis | default "{}" | fromJson).validators }}
{{- if regexMatch (printf "^[^.]+[.]%s[.]svc[.:]" $.Release.Namespace) (toString .peerAddress) }}{{ $founders = add1 $founders }}{{ end }}
{{- end }}
{{- max $installed $founders }}
{{- end -}}

{{/* An upgrade must not move the port, because firewalls are open for it. Without access to the cluster, only the genesis shows that a node may be older than 0.3.0. */}}
{{- define "kubectl-chain.webhookPort" -}}
{{- $port := 10250 }}
{{- if lt ((.Values.genesis | default "{}" | fromJson).appVersion | default 8 | int) 8 }}{{ $port = 7003 }}{{ end }}
{{- range dig "spec" "template" "spec" "containers" list (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kubectl-chain.name" .)) }}
{{- range .ports }}{{ if eq .name "webhook" }}{{ $port = .containerPort }}{{ end }}{{ end }}
{{- end }}
{{- .Values.webhookPort | default $port | int }}
{{- end -}}

{{/* Where observers send their canaries. */}}
{{- define "kubectl-chain.canaries" -}}
{{- $namespace := .Release.Namespace }}
{{- with .Values.genesis }}
{{- $namespace = "kube-system" }}
{{- range (fromJson .).clusters }}
{{- if eq .name $.Values.cluster.name }}{{ $namespace = first (.namespaces | default list) | default .chainNamespace | default $namespace }}{{ end }}
{{- end }}
{{- end }}
{{- .Values.cluster.canaries | default $namespace }}
{{- end -}}

{{- define "kubectl-chain.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default (print .Chart.AppVersion ((.Values.engine).cometbft | empty | ternary "" "-cometbft")) }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end -}}

{{/* What the pods of node, broker and page have in common. */}}
{{- define "kubectl-chain.podSettings" -}}
securityContext: {{- include "kubectl-chain.podSecurityContext" . | nindent 2 }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.affinity }}
affinity: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* Not a second spread constraint: the scheduler would then ignore both constraints on machines without a zone. */}}
{{- define "kubectl-chain.replicasApart" -}}
preferredDuringSchedulingIgnoredDuringExecution:
  {{- range $key, $weight := dict "kubernetes.io/hostname" 100 "topology.kubernetes.io/zone" 20 }}
  - weight: {{ $weight }}
    podAffinityTerm:
      topologyKey: {{ $key }}
      labelSelector:
        matchLabels: {{- include "kubectl-chain.selector" $ | nindent 10 }}
  {{- end }}
{{- if include "kubectl-chain.separateMachines" . }}
{{- /* The rule of a running pod also binds new ones, so without a label of its own it could never be relaxed. */}}
requiredDuringSchedulingIgnoredDuringExecution:
  - topologyKey: kubernetes.io/hostname
    labelSelector:
      matchLabels:
        {{- include "kubectl-chain.selector" . | nindent 8 }}
        kubectl-chain.dev/separate-machine: "true"
{{- end }}
{{- end -}}

{{/* Empty for false. auto: each replica already has a machine to which it can return, with its volume. */}}
{{- define "kubectl-chain.separateMachines" -}}
{{- if kindIs "bool" .Values.separateMachines }}
{{- if .Values.separateMachines }}true{{ end }}
{{- else }}
{{- $count := include "kubectl-chain.replicas" . | int }}
{{- $machines := list }}
{{- range until $count }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" (include "kubectl-chain.name" $) .) }}
{{- $machines = append $machines (dig "spec" "nodeName" "" $pod) }}
{{- end }}
{{- if eq ($machines | compact | uniq | len) $count }}true{{ end }}
{{- end }}
{{- end -}}

{{/* Empty for false. */}}
{{- define "kubectl-chain.doNotDisrupt" -}}
{{- $isProtected := and (not .Values.joining) (eq (len ((.Values.genesis | default "{}" | fromJson).validators | default list)) 1) }}
{{- if kindIs "bool" .Values.doNotDisrupt }}{{ $isProtected = .Values.doNotDisrupt }}{{ end }}
{{- if $isProtected }}true{{ end }}
{{- end -}}

{{/* The name of the node's own PriorityClass; empty if it has none. */}}
{{- define "kubectl-chain.ownPriorityClass" -}}
{{- if and (include "kubectl-chain.doNotDisrupt" .) (not .Values.priorityClassName) }}kubectl-chain-{{ .Release.Namespace }}-{{ include "kubectl-chain.name" . }}{{ end }}
{{- end -}}

{{/* Empty for false. */}}
{{- define "kubectl-chain.hasPage" -}}{{ if and (.Values.page).url .Values.genesis }}true{{ end }}{{- end -}}

{{/* The claim for scheduled backups; empty without a schedule. */}}
{{- define "kubectl-chain.backupClaim" -}}
{{- if (.Values.backup).claim }}{{ .Values.backup.claim }}{{ else if ((.Values.backup).upload).to }}{{ include "kubectl-chain.name" . }}-backups{{ end }}
{{- end -}}

{{/* Replicas cannot share a volume, so a Job fetches their archives. Empty for false. */}}
{{- define "kubectl-chain.hasBackupJob" -}}
{{- if and (include "kubectl-chain.backupClaim" .) (include "kubectl-chain.isReplicated" .) }}true{{ end }}
{{- end -}}

{{/* The destination of an upload that is not encrypted, although no setting asks for that; otherwise empty. Takes values. */}}
{{- define "kubectl-chain.unaskedClearUpload" -}}
{{- $upload := (.backup).upload }}
{{- if not (or (dig "backup" "recipients" (.backup).recipients (.config | default dict)) ($upload).clearText) }}{{ ($upload).to | default "" }}{{ end }}
{{- end -}}

{{/* What the containers of an upload have in common. Takes backup.upload. */}}
{{- define "kubectl-chain.rclone" -}}
image: {{ .image | quote }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 512Mi } }
volumeMounts:
  - { name: backup, mountPath: /backup }
  {{- if .secret }}
  - { name: rclone, mountPath: /etc/rclone }
  {{- end }}
{{- end -}}
