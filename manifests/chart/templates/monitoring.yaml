{{- $port := .Values.port | default 7000 | int }}
{{- with .Values.monitoring }}
{{- if .enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kubectl-chain.name" $ }}-metrics
  labels: {{- include "kubectl-chain.labels" $ | nindent 4 }}
    kubectl-chain.dev/metrics: "true"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "kubectl-chain.selector" $ | nindent 4 }}
  ports: [{ name: metrics, port: {{ add $port 2 }}, targetPort: metrics }]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "kubectl-chain.name" $ | quote }}
  labels: {{- include "kubectl-chain.labels" $ | nindent 4 }}{{ with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "kubectl-chain.selector" $ | nindent 6 }}
      kubectl-chain.dev/metrics: "true"
  endpoints: [{ port: metrics }]
{{- end }}
{{- if .alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: kubectl-chain
  labels: { app.kubernetes.io/name: kubectl-chain{{ range $key, $value := .labels }}, {{ $key }}: {{ $value | quote }}{{ end }} }
spec:
  groups:
    - name: kubectl-chain
      rules: {{- $.Files.Get "files/alerts.yaml" | nindent 8 }}
        {{- if .enabled }}
        # Not in the file, because only a selector with the namespace gives this alert its label.
        - alert: KubectlChainNotScraped
          expr: absent(up{job="kubectl-chain", namespace="{{ $.Release.Namespace }}"})
          for: 15m
          labels: { severity: warning }
          annotations:
            summary: Prometheus finds no node of kubectl-chain
            description: No other alert can fire. Check that the pods run, and that Prometheus selects the ServiceMonitor (`monitoring.labels`).
        {{- end }}
{{- end }}
{{- if .dashboard }}
{{- $source := dict "type" "prometheus" "uid" "${source}" }}
{{- $panels := list }}
{{- $x := 0 }}{{ $y := 0 }}
{{- range $i, $panel := $.Files.Get "files/panels.yaml" | fromYamlArray }}
{{- $isStat := eq ($panel.type | default "") "stat" }}
{{- $width := $isStat | ternary 6 12 }}{{ $height := $isStat | ternary 4 7 }}
{{- $targets := list (dict "refId" "A" "datasource" $source "expr" $panel.expr "legendFormat" ($panel.legend | default "")) }}
{{- with $panel.also }}{{ $targets = append $targets (dict "refId" "B" "datasource" $source "expr" . "legendFormat" ($panel.legend | default "")) }}{{ end }}
{{- $panels = append $panels (dict "id" (add1 $i) "title" $panel.title "description" ($panel.help | default "") "type" ($panel.type | default "timeseries")
  "datasource" $source "targets" $targets "gridPos" (dict "x" $x "y" $y "w" $width "h" $height)
  "fieldConfig" (dict "defaults" (dict "unit" ($panel.unit | default "short") "min" 0) "overrides" list)) }}
{{- $x = add $x $width }}{{ if ge $x 24 }}{{ $x = 0 }}{{ $y = add $y $height }}{{ end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kubectl-chain-dashboard
  labels: { app.kubernetes.io/name: kubectl-chain, grafana_dashboard: "1" }
data:
  kubectl-chain.json: {{ dict "title" "kubectl-chain" "uid" "kubectl-chain" "schemaVersion" 39 "refresh" "30s" "time" (dict "from" "now-3h" "to" "now") "panels" $panels
    "templating" (dict "list" (list (dict "name" "source" "label" "Prometheus" "type" "datasource" "query" "prometheus"))) | toJson | quote }}
{{- end }}
{{- end }}
