{{- define "kubectl-chain.nodeMounts" -}}
- { name: data, mountPath: /data }
- { name: config, mountPath: /config, readOnly: true }
- { name: tmp, mountPath: /tmp }
{{- if (.Values.engine).cometbft }}
- { name: engine, mountPath: /run/engine }
{{- end }}
{{- if .Values.keysSecret }}
- { name: keys, mountPath: /secret, readOnly: true }
{{- end }}
{{- if .Values.cluster.hook }}
- { name: hook, mountPath: /hook, readOnly: true }
{{- end }}
{{- if include "kubectl-chain.notifySecret" . }}
- { name: notify, mountPath: /notify, readOnly: true }
{{- end }}
{{- if .Values.observe.secret }}
- { name: observe, mountPath: /observe, readOnly: true }
{{- end }}
{{- if include "kubectl-chain.backupClaim" . }}
{{- if not (include "kubectl-chain.hasBackupJob" .) }}
- { name: backup, mountPath: /backup }
{{- end }}
- { name: pod, mountPath: /pod }
{{- end }}
{{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}
{{- $port := .Values.port | default 7000 | int }}
{{- $image := include "kubectl-chain.image" . }}
{{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- $isReplicated := include "kubectl-chain.isReplicated" . }}
{{- $replicaEnv := list }}
{{- $pod := . }}
{{- $mustBeApart := false }}
{{- $mayBePacked := false }}
{{- if $isReplicated }}
{{- $replicaEnv = list (dict "name" "CHAIN_NODE_REPLICA" "valueFrom" (dict "fieldRef" (dict "apiVersion" "v1" "fieldPath" "metadata.labels['apps.kubernetes.io/pod-index']"))) }}
{{- $affinity := deepCopy (.Values.affinity | default dict) }}
{{- if not (hasKey $affinity "podAntiAffinity") }}
{{- $apart := include "kubectl-chain.replicasApart" . | fromYaml }}
{{- $_ := set $affinity "podAntiAffinity" $apart }}
{{- $mustBeApart = hasKey $apart "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $mayBePacked = not (or $mustBeApart (kindIs "bool" .Values.separateMachines)) }}
{{- end }}
{{- $pod = dict "Capabilities" .Capabilities "Values" (set (omit .Values "affinity") "affinity" $affinity) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "kubectl-chain.name" . | quote }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
  {{- if $isReplicated }}
  annotations: { kubectl-chain.dev/replicas: {{ include "kubectl-chain.replicas" . | quote }} }
  {{- end }}
spec:
  replicas: {{ include "kubectl-chain.replicas" . }}
  {{- if $isReplicated }}
  # Time for the API servers to learn of a new pod, before the next one stops.
  minReadySeconds: 5
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } }
  {{- end }}
  # Otherwise a node that waits for its genesis would never be replaced by one that has it.
  podManagementPolicy: Parallel
  serviceName: {{ include "kubectl-chain.name" . | quote }}
  selector:
    matchLabels: {{- include "kubectl-chain.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "kubectl-chain.podLabels" . | nindent 8 }}
        {{- with .Values.cluster.hook }}
        kubectl-chain.dev/hook: {{ . | quote }}
        {{- end }}
        {{- if $mustBeApart }}
        kubectl-chain.dev/separate-machine: "true"
        {{- end }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        {{- $readAtStart := include "kubectl-chain.nodeConfig" . | fromYaml }}
        {{- include "kubectl-chain.checkReceivers" ($readAtStart.notify | default list) }}
        {{- /* The node reloads its receivers while it runs. */}}
        {{- $readAtStart = omit $readAtStart "notify" }}
        kubectl-chain.dev/configuration: {{ list $readAtStart .Values.genesis .Values.members | toJson | sha256sum | quote }}
        {{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
        {{- if and (include "kubectl-chain.doNotDisrupt" .) (or (not $isReplicated) (kindIs "bool" .Values.doNotDisrupt)) }}
        {{- $annotations = merge $annotations (dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "false" "karpenter.sh/do-not-disrupt" "true") }}
        {{- else if and $mayBePacked (not (kindIs "bool" .Values.doNotDisrupt)) }}
        {{- /* Unlike Karpenter, Cluster Autoscaler ignores a preference, and would pack the replicas onto one machine. */}}
        {{- $annotations = merge $annotations (dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "false") }}
        {{- else if $isReplicated }}
        {{- /* By default, it removes no machine with an emptyDir. */}}
        {{- $annotations = merge $annotations (dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp") }}
        {{- end }}
        {{- with $annotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "kubectl-chain.name" . | quote }}
      {{- /* To check the token of the Job for backups, the node reads the cluster's public keys. */}}
      automountServiceAccountToken: {{ or (and (ne .Values.cluster.name "") .Values.cluster.observe) (ne (include "kubectl-chain.hasBackupJob" .) "") }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 40
      {{- include "kubectl-chain.podSettings" $pod | nindent 6 }}
      {{- with include "kubectl-chain.ownPriorityClass" . }}
      priorityClassName: {{ . }}
      {{- end }}
      # If possible, each organisation has its own machine, so that a failure affects only one.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: kubectl-chain } }
      {{- if not .Values.keysSecret }}
      initContainers:
        # Its log contains the descriptor for the other organisations.
        - name: keys
          image: {{ $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - keygen
            - --once
            - --org={{ .Values.org }}
            - --dir=/data/node
            - --peer-address={{ .Values.peerAddress | default (printf "%s:%d" (include "kubectl-chain.host" .) $port) }}
            - --api-url={{ .Values.apiUrl | default (printf "https://%s:%d" (include "kubectl-chain.host" .) (add1 $port)) }}
            - --votes-required={{ .Values.votesRequired }}
            {{- if $isReplicated }}
            # With new keys or an empty log, a replica would take itself for the only validator.
            - --wait-for-copy={{ .Values.genesis | empty | ternary "further" "all" }}
            {{- end }}
            - --host
            - {{ include "kubectl-chain.host" . }}
            - localhost
            {{- if .Values.cluster.hook }}
            - {{ include "kubectl-chain.hook" . }}.{{ .Release.Namespace }}.svc
            {{- end }}
            {{- if .Values.members }}
            - --member
            {{- range $name, $_ := .Values.members }}
            - /config/member-{{ $name }}.json
            {{- end }}
            {{- end }}
          {{- with $replicaEnv }}
          env: {{- toYaml . | nindent 12 }}
          {{- end }}
          # So `kubectl describe` shows why it ended.
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {{- toYaml $restricted | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          {{- if $isReplicated }}
          # The copy is restored in this container, which must see the files that node.yaml names.
          volumeMounts: {{- include "kubectl-chain.nodeMounts" . | nindent 12 }}
          {{- else }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /config, readOnly: true }
            - { name: tmp, mountPath: /tmp }
          {{- end }}
      {{- end }}
      containers:
        - name: node
          image: {{ $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [start, --config=/config/node.yaml, --wait-for-genesis]
          {{- with concat $replicaEnv (.Values.env | default list) }}
          env: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - { name: peer, containerPort: {{ $port }} }
            - { name: api, containerPort: {{ add $port 1 }} }
            - { name: metrics, containerPort: {{ add $port 2 }} }
            {{- if .Values.cluster.hook }}
            - { name: webhook, containerPort: {{ include "kubectl-chain.webhookPort" $ }} }
            {{- end }}
            {{- if (.Values.engine).cometbft }}
            - { name: cometbft, containerPort: {{ add $port 6 }} }
            {{- end }}
          # Allows time to wait for a genesis, and to open a large store.
          startupProbe: { httpGet: { path: /livez, port: metrics }, periodSeconds: 2, failureThreshold: 1800 }
          livenessProbe: { httpGet: { path: /livez, port: metrics }, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 }
          readinessProbe:
            httpGet: { path: /readyz, port: {{ .Values.cluster.hook | empty | ternary "api" "webhook" }}, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 3
          lifecycle:
            # Time for the API server to learn that this pod is ending, before it stops.
            preStop: { exec: { command: [node, -e, "setTimeout(() => {}, 4000)"] } }
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {{- toYaml $restricted | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts: {{- include "kubectl-chain.nodeMounts" . | nindent 12 }}
      volumes:
        - { name: config, configMap: { name: {{ include "kubectl-chain.name" . | quote }} } }
        - { name: tmp, emptyDir: {} }
        {{- if (.Values.engine).cometbft }}
        # CometBFT reads the vote key from a file, which must not reach a disk.
        - { name: engine, emptyDir: { medium: Memory, sizeLimit: 8Mi } }
        {{- end }}
        {{- if .Values.keysSecret }}
        - { name: keys, secret: { secretName: {{ .Values.keysSecret | quote }}, defaultMode: 0440 } }
        {{- end }}
        {{- if .Values.cluster.hook }}
        - { name: hook, secret: { secretName: {{ include "kubectl-chain.hook" . }}, defaultMode: 0440 } }
        {{- end }}
        {{- with include "kubectl-chain.notifySecret" . }}
        - { name: notify, secret: { secretName: {{ . | quote }}, defaultMode: 0440, optional: true } }
        {{- end }}
        {{- if .Values.observe.secret }}
        - { name: observe, secret: { secretName: {{ .Values.observe.secret | quote }}, defaultMode: 0440 } }
        {{- end }}
        {{- with include "kubectl-chain.backupClaim" . }}
        {{- if not $isReplicated }}
        - { name: backup, persistentVolumeClaim: { claimName: {{ . | quote }} } }
        {{- end }}
        - name: pod
          downwardAPI:
            items:
              - { path: name, fieldRef: { apiVersion: v1, fieldPath: metadata.name } }
              - { path: namespace, fieldRef: { apiVersion: v1, fieldPath: metadata.namespace } }
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size }} } }
