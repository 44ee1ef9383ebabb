{{- /* A step of the Job for replicas. Takes root, step and its own flag. rclone sees neither the token nor the node's settings. */}}
{{- define "kubectl-chain.backupStep" -}}
name: {{ .step }}
image: {{ include "kubectl-chain.image" .root }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
args:
  - backup-job
  - {{ .step }}
  - --config=/config/node.yaml
  - --url=https://{{ include "kubectl-chain.host" .root }}:{{ add1 (.root.Values.port | default 7000 | int) }}
  - --token-file=/token/token
  - {{ .flag }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 512Mi } }
volumeMounts:
  - { name: backup, mountPath: /backup }
  - { name: config, mountPath: /config, readOnly: true }
  - { name: token, mountPath: /token, readOnly: true }
{{- end }}
{{- /* A step around rclone for a single node. Takes root, step and suffix. */}}
{{- define "kubectl-chain.uploadStep" -}}
name: {{ .step }}
image: {{ include "kubectl-chain.image" .root }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
command: [node, --input-type=module, --eval, {{ .root.Files.Get "files/upload-step.mjs" | quote }}]
args: {{ list .step "/backup" "/notes" "/dev/termination-log" .root.Values.org .suffix (dig "backup" "everyMs" (.root.Values.backup.every | default "1h") (.root.Values.config | default dict) | toJson | trimAll "\"") | toJson }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 512Mi } }
volumeMounts:
  - { name: backup, mountPath: /backup }
  - { name: notes, mountPath: /notes }
{{- end }}
{{- /* The node's proxy, with the variables to which its address refers, and then rclone's own. Without HTTP_PROXY: workload identities get their credentials over plain HTTP from the pod's own machine. */}}
{{- define "kubectl-chain.rcloneEnv" -}}
{{- $upload := .Values.backup.upload }}
{{- $proxy := list }}
{{- range .Values.env }}{{ if regexMatch "^(?i)(https|no)_proxy$" .name }}{{ $proxy = append $proxy . }}{{ end }}{{ end }}
{{- $inherited := list }}
{{- if $upload.secret }}{{ $inherited = list (dict "name" "SSL_CERT_DIR" "value" "/etc/ssl/certs:/etc/rclone") }}{{ end }}
{{- range .Values.env }}{{ if or (has . $proxy) (contains (printf "$(%s)" .name) (toJson $proxy)) }}{{ $inherited = append $inherited . }}{{ end }}{{ end }}
{{- $own := list }}
{{- range $upload.env }}{{ $own = append $own (upper .name) }}{{ end }}
{{- $env := list }}
{{- range $inherited }}{{ if not (has (upper .name) $own) }}{{ $env = append $env . }}{{ end }}{{ end }}
{{- range $upload.env }}{{ $env = append $env . }}{{ end }}
{{- toJson $env }}
{{- end }}
{{- $upload := (.Values.backup).upload }}
{{- $fetches := include "kubectl-chain.hasBackupJob" . }}
{{- if or ($upload).to $fetches }}
{{- $recipients := dig "backup" "recipients" .Values.backup.recipients (.Values.config | default dict) | default list }}
{{- /* An installed node that already uploads in clear text may go on, to the same place, because it would otherwise lose its backups. */}}
{{- with include "kubectl-chain.unaskedClearUpload" .Values }}
{{- $installed := dig "data" "values.json" "{}" (lookup "v1" "ConfigMap" $.Release.Namespace (include "kubectl-chain.name" $)) | fromJson }}
{{- if ne . (include "kubectl-chain.unaskedClearUpload" $installed) }}
{{- fail "backups would be uploaded unencrypted, and they hold the node's private keys. Create a key with `age-keygen -o backup.key`, and add its public half to backup.recipients. To upload in clear text anyway, set backup.upload.clearText=true" }}
{{- end }}
{{- end }}
{{- $suffix := ternary ".tar.gz" ".tar.gz.age" (empty $recipients) }}
{{- $env := include "kubectl-chain.rcloneEnv" . | fromJsonArray }}
{{- $labels := $upload.podLabels | default dict }}
{{- $annotations := $upload.podAnnotations | default dict }}
{{- /* An upload is evidence only for the settings with which it ran. */}}
{{- $checksum := list ($upload.to | default "") ($upload.secret | default "") (.Values.backup.claim | default "") $recipients $upload.image $upload.serviceAccount $labels $annotations $env | toJson | sha256sum }}
{{- if not (or .Values.backup.claim $fetches) }}
# Archives wait here for their upload.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "kubectl-chain.backupClaim" . | quote }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.storage.storageClassName }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources: { requests: { storage: {{ $upload.storageSize }} } }
---
{{- end }}
# As a sidecar, rclone would get the observer's token, and an image that cannot be pulled would take the gate down.
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- /* With another name, scaling deletes the old pods. Even finished ones would hold the claim. */}}
  name: {{ include "kubectl-chain.name" . }}-{{ if $fetches }}backup{{ else }}upload{{ end }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
spec:
  schedule: {{ $upload.schedule | quote }}
  # A run that cannot start must not hold up those with corrected settings.
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {{ merge (dict "app.kubernetes.io/name" "kubectl-chain-upload" "app.kubernetes.io/instance" (include "kubectl-chain.name" .)) $labels | toJson }}
          annotations: {{ merge (dict "kubectl-chain.dev/configuration" $checksum) $annotations | toJson }}
        spec:
          restartPolicy: Never
          serviceAccountName: {{ $upload.serviceAccount | quote }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {{- include "kubectl-chain.podSecurityContext" . | nindent 12 }}
          {{- with .Values.imagePullSecrets }}
          imagePullSecrets: {{ toJson . }}
          {{- end }}
          {{- with .Values.tolerations }}
          tolerations: {{ toJson . }}
          {{- end }}
          {{- if $fetches }}
          # The archive has the node's keys, so it goes only to machines on which the node may run.
          {{- with .Values.nodeSelector }}
          nodeSelector: {{ toJson . }}
          {{- end }}
          {{- with (.Values.affinity).nodeAffinity }}
          affinity: { nodeAffinity: {{ toJson . }} }
          {{- end }}
          {{- else }}
          # A ReadWriteOnce volume can be shared only on one machine.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {{- include "kubectl-chain.selector" . | nindent 22 }}
          {{- end }}
          initContainers:
            {{- if $fetches }}
            - {{ include "kubectl-chain.backupStep" (dict "root" . "step" "fetch" "flag" (print "--upload-id=" $checksum)) | indent 14 | trim }}
            {{- else }}
            # rclone also succeeds if there is nothing to copy, so the steps around it make sure that there was a recent archive.
            - {{ include "kubectl-chain.uploadStep" (dict "root" . "step" "choose" "suffix" $suffix) | indent 14 | trim }}
            {{- end }}
            {{- if $upload.to }}
            - name: upload
              command:
                - rclone
                - --config=/etc/rclone/rclone.conf
                - copy
                - --verbose
                - --immutable
                # With recipients, earlier archives that are not encrypted stay in the cluster.
                - --include=/{{ .Values.org }}.*{{ $suffix }}
                - --
                - /backup
                - {{ $upload.to | quote }}
              {{- include "kubectl-chain.rclone" $upload | nindent 14 }}
              {{- with $env }}
              env: {{ toJson . }}
              {{- end }}
            {{- end }}
            {{- if not $fetches }}
            - {{ include "kubectl-chain.uploadStep" (dict "root" . "step" "confirm" "suffix" $suffix) | indent 14 | trim }}
            {{- end }}
          containers:
            {{- if $fetches }}
            - {{ include "kubectl-chain.backupStep" (dict "root" . "step" "report" "flag" "--result-file=/dev/termination-log") | indent 14 | trim }}
            {{- else }}
            # The node warns if this file grows old.
            - name: report
              command: [rclone, --config=/etc/rclone/rclone.conf, touch, /backup/uploaded]
              {{- include "kubectl-chain.rclone" $upload | nindent 14 }}
            {{- end }}
          volumes:
            {{- if and $fetches (not .Values.backup.claim) }}
            - { name: backup, emptyDir: {} }
            {{- else }}
            - { name: backup, persistentVolumeClaim: { claimName: {{ include "kubectl-chain.backupClaim" . | quote }} } }
            {{- end }}
            {{- if $fetches }}
            - { name: config, configMap: { name: {{ include "kubectl-chain.name" . | quote }} } }
            - name: token
              projected:
                sources: [{ serviceAccountToken: { audience: kubectl-chain.dev/backup, expirationSeconds: 600, path: token } }]
            {{- else }}
            - { name: notes, emptyDir: {} }
            {{- end }}
            {{- with and $upload.to $upload.secret }}
            - { name: rclone, secret: { secretName: {{ . | quote }}, defaultMode: 0440 } }
            {{- end }}
{{- end }}
