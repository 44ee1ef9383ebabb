{{- /* `helm upgrade --reuse-values` of a release that is older than the broker has none of its defaults. */}}
{{- $defaults := dict "member" "broker" "storageSize" "1Gi" "service" (dict "type" "ClusterIP") }}
{{- $broker := merge (deepCopy (.Values.broker | default dict)) $defaults }}
{{- if and $broker.enabled .Values.genesis }}
{{- $name := printf "%s-broker" (include "kubectl-chain.name" .) }}
{{- if gt (len $name) 52 }}{{ fail "the broker needs a release name or fullnameOverride of at most 45 characters" }}{{ end }}
{{- /* Another name than the nodes have, so that their Services and their disruption budget do not count this pod. */}}
{{- $selector := dict "app.kubernetes.io/name" "kubectl-chain-broker" "app.kubernetes.io/instance" (include "kubectl-chain.name" .) }}
{{- $labels := merge (deepCopy $selector) (include "kubectl-chain.labels" . | fromYaml) }}
{{- $config := dict "apiVersion" "kubectl-chain.dev/v1alpha1" "kind" "BrokerConfig"
  "url" ($broker.url | default (printf "https://%s.%s.svc:7004" $name .Release.Namespace))
  "listen" "[::]:7004" "metrics" (dict "listen" "[::]:7005")
  "dataDir" "/data/broker" "genesisFile" "genesis.json"
  "member" (dict "org" .Values.org "name" $broker.member "key" "/secret/broker.pem" "passphraseFile" "/secret/passphrase")
  "platform" (dict "passwordFile" "/secret/platform.password")
  "nodes" (dict "caFile" "nodes-ca") "log" (dict "level" .Values.logLevel) }}
{{- with $broker.endpoints }}{{ $_ := set $config.nodes "endpoints" . }}{{ end }}
{{- if $broker.tlsSecret }}{{ $_ := set $config "tls" (dict "key" "/tls/tls.key" "certificate" "/tls/tls.crt" "ca" "/tls/ca.crt") }}{{ end }}
{{- $files := dict "broker.yaml" (toYaml $config) "genesis.json" .Values.genesis
  "nodes-ca" (required "the broker needs the authorities of the nodes: --set-file broker.nodesCa=descriptors.json" $broker.nodesCa) }}
{{- $mounts := list (dict "name" "data" "mountPath" "/data") (dict "name" "tmp" "mountPath" "/tmp") }}
{{- range compact (list "config" "secret" (empty $broker.tlsSecret | ternary "" "tls")) }}
{{- $mounts = append $mounts (dict "name" . "mountPath" (printf "/%s" .) "readOnly" true) }}
{{- end }}
{{- $container := dict "image" (include "kubectl-chain.image" .) "imagePullPolicy" .Values.image.pullPolicy
  "terminationMessagePolicy" "FallbackToLogsOnError" "resources" ($broker.resources | default dict) "volumeMounts" $mounts
  "securityContext" (dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL"))) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
data: {{- toJson $files | nindent 2 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  # Its bindings are one file.
  replicas: 1
  # Otherwise a pod with a wrong configuration would never be replaced.
  podManagementPolicy: Parallel
  serviceName: {{ $name }}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (omit $labels "helm.sh/chart" "app.kubernetes.io/managed-by") (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        kubectl-chain.dev/configuration: {{ list $config .Values.genesis $broker.nodesCa | toJson | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "kubectl-chain.podSettings" . | nindent 6 }}
      initContainers:
        # Its log is the certificate that clients must trust.
        - name: ca
          args: [broker, --config=/config/broker.yaml, --print-ca]
          {{- toYaml $container | nindent 10 }}
      containers:
        - name: broker
          args: [broker, --config=/config/broker.yaml]
          ports:
            - { name: https, containerPort: 7004 }
            - { name: metrics, containerPort: 7005 }
          # Ready also without a quorum, because a revocation must reach it.
          readinessProbe: { httpGet: { path: /livez, port: https, scheme: HTTPS }, periodSeconds: 2, timeoutSeconds: 3 }
          livenessProbe: { httpGet: { path: /livez, port: https, scheme: HTTPS }, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 }
          {{- toYaml $container | nindent 10 }}
      volumes:
        - { name: config, configMap: { name: {{ $name }} } }
        - { name: tmp, emptyDir: {} }
        - { name: secret, secret: { secretName: {{ required "the broker needs the Secret with its key: --set broker.secret=NAME" $broker.secret | quote }}, defaultMode: 0440 } }
        {{- with $broker.tlsSecret }}
        - { name: tls, secret: { secretName: {{ . | quote }}, defaultMode: 0440 } }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ $broker.storageSize }} } }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
  {{- with $broker.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $broker.service.type }}
  # If somebody scales the StatefulSet, the additional pods have other bindings.
  selector:
    {{- toYaml $selector | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-0
  ports: [{ name: https, port: 7004, targetPort: https }]
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: https, protocol: TCP }]
    # Metrics are plain HTTP, only for this cluster.
    - from: [{ namespaceSelector: {} }]
      ports: [{ port: metrics, protocol: TCP }]
{{- end }}
{{- if .Values.monitoring.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{- merge (deepCopy $labels) (.Values.monitoring.labels | default dict) | toYaml | nindent 4 }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  podMetricsEndpoints: [{ port: metrics }]
{{- end }}
{{- end }}
