{{- $keys := .Values.keysSecret | empty | ternary "/data/node/keys" "/secret" }}
{{- $tls := .Values.keysSecret | empty | ternary "/data/node/tls" "/secret" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kubectl-chain.name" . | quote }}
  labels: {{- include "kubectl-chain.labels" . | nindent 4 }}
data:
  node.yaml: |
    apiVersion: kubectl-chain.dev/v1alpha1
    kind: NodeConfig
    org: {{ .Values.org | quote }}
    genesisFile: genesis.json
    dataDir: /data/{{ .Values.storage.folder | default "store" }}
    joining: {{ .Values.joining }}
    keys: {vote: {{ $keys }}/vote.pem, tx: {{ $keys }}/tx.pem, checkpoint: {{ $keys }}/checkpoint.pem}
    peer: {listen: "[::]:7000", key: {{ $tls }}/peer.key, certificate: {{ $tls }}/peer.crt}
    api: {listen: "[::]:7001", key: {{ $tls }}/api.key, certificate: {{ $tls }}/api.crt}
    metrics: {listen: "[::]:7002"}
    {{- with .Values.cluster }}
    {{- if .hook }}
    webhook: {listen: "[::]:{{ include "kubectl-chain.webhookPort" $ }}", key: {{ $tls }}/webhook.key, certificate: {{ $tls }}/webhook.crt, pathSecretFile: /hook/path}
    {{- end }}
    {{- if .name }}
    cluster: {name: {{ .name | quote }}, serviceAccount: {{ .observe }}, podsRewritten: {{ .podsRewritten }}{{ if .apply }}, apply: true{{ end }}}
    {{- end }}
    {{- end }}
    {{- if (.Values.engine).cometbft }}
    engine:
      # For Go, this includes IPv6 where there is any.
      listen: 0.0.0.0:7006
      runDir: /run/engine
      {{- with .Values.engine.address }}
      address: {{ . | quote }}
      {{- end }}
      {{- with .Values.engine.sentries }}
      sentries: {{ toJson . }}
      {{- end }}
    {{- end }}
    {{- with .Values.observe.clusters }}
    observe: {{ toJson . }}
    {{- end }}
    {{- with .Values.notify.receivers }}
    notify: {{ toJson . }}
    {{- end }}
    log: {level: {{ .Values.logLevel }}}
  {{- with .Values.genesis }}
  genesis.json: {{ . | quote }}
  {{- end }}
  {{- range $name, $descriptor := .Values.members }}
  member-{{ $name }}.json: {{ $descriptor | quote }}
  {{- end }}
