{{- /* A step of the Job for replicas. Takes root and step. rclone sees neither the token nor the node's settings. */}}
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
terminationMessagePolicy: FallbackToLogsOnError
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 512Mi } }
volumeMounts:
  - { name: backup, mountPath: /backup }
  - { name: config, mountPath: /config, readOnly: true }
  - { name: token, mountPath: /token, readOnly: true }
{{- end }}
{{- $upload := (.Values.backup).upload }}
{{- $fetches := include "kubectl-chain.hasBackupJob" . }}
{{- if or ($upload).to $fetches }}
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
          labels:
            app.kubernetes.io/name: kubectl-chain-upload
            app.kubernetes.io/instance: {{ include "kubectl-chain.name" . | quote }}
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
            - {{ include "kubectl-chain.backupStep" (dict "root" . "step" "fetch") | indent 14 | trim }}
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
                - --include=/{{ .Values.org }}.*.tar.gz{{ if dig "backup" "recipients" .Values.backup.recipients (.Values.config | default dict) }}.age{{ end }}
                - --
                - /backup
                - {{ $upload.to | quote }}
              {{- include "kubectl-chain.rclone" $upload | nindent 14 }}
            {{- end }}
          containers:
            {{- if $fetches }}
            - {{ include "kubectl-chain.backupStep" (dict "root" . "step" "report") | indent 14 | trim }}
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
            {{- end }}
            {{- with and $upload.to $upload.secret }}
            - { name: rclone, secret: { secretName: {{ . | quote }}, defaultMode: 0440 } }
            {{- end }}
{{- end }}
