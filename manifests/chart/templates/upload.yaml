{{- $upload := (.Values.backup).upload }}
{{- if ($upload).to }}
{{- if not .Values.backup.claim }}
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
  name: {{ include "kubectl-chain.name" . }}-upload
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
          # A ReadWriteOnce volume can be shared only on one machine.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {{- include "kubectl-chain.selector" . | nindent 22 }}
          initContainers:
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
          containers:
            # The node warns if this file grows old.
            - name: report
              command: [rclone, --config=/etc/rclone/rclone.conf, touch, /backup/uploaded]
              {{- include "kubectl-chain.rclone" $upload | nindent 14 }}
          volumes:
            - { name: backup, persistentVolumeClaim: { claimName: {{ include "kubectl-chain.backupClaim" . | quote }} } }
            {{- with $upload.secret }}
            - { name: rclone, secret: { secretName: {{ . | quote }}, defaultMode: 0440 } }
            {{- end }}
{{- end }}
