{{- if include "kubectl-chain.hasPage" . }}
{{- /* `helm upgrade --reuse-values` of a release that is older than the page has none of its defaults. */}}
{{- $resources := dict "requests" (dict "cpu" "20m" "memory" "128Mi") "limits" (dict "memory" "768Mi") }}
{{- $page := .Values.page }}
{{- $name := printf "%s-page" (include "kubectl-chain.name" .) }}
{{- /* Another name than the nodes have, so that their Services and their disruption budget do not count this pod. */}}
{{- $selector := dict "app.kubernetes.io/name" "kubectl-chain-page" "app.kubernetes.io/instance" (include "kubectl-chain.name" .) }}
{{- $labels := merge (deepCopy $selector) (include "kubectl-chain.labels" . | fromYaml) }}
{{- $endpoint := $page.endpoint | default (printf "https://%s:%d" (include "kubectl-chain.host" .) (add1 (.Values.port | default 7000))) }}
{{- $config := dict "apiVersion" "kubectl-chain.dev/v1alpha1" "kind" "PageConfig"
  "listen" "[::]:8080" "genesisFile" "genesis.json"
  "member" (dict "org" .Values.org "key" "/secret/page.pem")
  "nodes" (dict "endpoints" (list $endpoint) "caFile" "nodes-ca") "log" (dict "level" .Values.logLevel) }}
{{- $files := dict "page.yaml" (toYaml $config) "genesis.json" .Values.genesis
  "nodes-ca" (required "the voting page needs the node's descriptor or invitation: --set-file page.nodesCa=FILE" $page.nodesCa) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
data: {{- toJson $files | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (omit $labels "helm.sh/chart" "app.kubernetes.io/managed-by") (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        kubectl-chain.dev/configuration: {{ list $config .Values.genesis $page.nodesCa | toJson | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "kubectl-chain.podSettings" . | nindent 6 }}
      containers:
        - name: page
          image: {{ include "kubectl-chain.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [page, --config=/config/page.yaml]
          ports: [{ name: http, containerPort: 8080 }]
          # The page is ready even without a node or a vote, so that it can tell its visitors what is missing.
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 2, timeoutSeconds: 3 }
          livenessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 }
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          resources: {{ hasKey $page "resources" | ternary $page.resources $resources | toJson }}
          volumeMounts:
            - { name: config, mountPath: /config, readOnly: true }
            - { name: secret, mountPath: /secret, readOnly: true }
      volumes:
        - { name: config, configMap: { name: {{ $name }} } }
        - { name: secret, secret: { secretName: {{ $name }}, defaultMode: 0440 } }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
  {{- with ($page.service).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ ($page.service).type | default "ClusterIP" }}
  selector: {{- toYaml $selector | nindent 4 }}
  ports: [{ name: http, port: 80, targetPort: http }]
{{- if .Values.networkPolicy.enabled }}
---
# Lets the Ingress in, even where the namespace denies everything by default. A cloud's load balancer has no labels.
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
    - ports: [{ port: http, protocol: TCP }]
{{- end }}
{{- end }}
