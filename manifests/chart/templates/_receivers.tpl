{{/* It is mounted even before it exists, so that the first receiver needs no restart. Empty if a volume of the user's own is in the way. */}}
{{- define "kubectl-chain.notifySecret" -}}
{{- $default := printf "%s-notify" (include "kubectl-chain.name" .) }}
{{- range .Values.extraVolumes }}{{ if eq (toString .name) "notify" }}{{ $default = "" }}{{ end }}{{ end }}
{{- range .Values.extraVolumeMounts }}{{ if hasPrefix "/notify/" (printf "%s/" .mountPath) }}{{ $default = "" }}{{ end }}{{ end }}
{{- .Values.notify.secret | default $default }}
{{- end -}}

{{/* A change of the receivers restarts no pod, so a mistake in them would otherwise stop the node only at some later start. */}}
{{- define "kubectl-chain.checkReceivers" -}}
{{- if gt (len .) 10 }}{{ fail "notify.receivers: a node can have up to 10 receivers" }}{{ end }}
{{- $choices := dict }}
{{- range $index, $receiver := . }}
{{- $at := printf "notify.receivers[%d]" $index }}
{{- if omit $receiver "url" "urlFile" "format" "everyMs" "caFile" "namespaces" "teams" "events" "chatNames" }}{{ fail (printf "%s: the fields are url, urlFile, format, everyMs, caFile, namespaces, teams, events and chatNames" $at) }}{{ end }}
{{- range $field, $value := $receiver }}{{ if not $value }}{{ fail (printf "%s.%s: must not be empty" $at $field) }}{{ end }}{{ end }}
{{- if eq (hasKey $receiver "url") (hasKey $receiver "urlFile") }}{{ fail (printf "%s: give exactly one of url and urlFile" $at) }}{{ end }}
{{- if and .url (not (regexMatch `(?i)^(https://[^/\s]|http://([^/@]*@)?(localhost|127(\.\d+){3}|\[::1\])(:\d+)?([/?#]|$))` (toString .url))) }}{{ fail (printf "%s.url: must be an https:// address" $at) }}{{ end }}
{{- if not (has (.format | default "cloudevents") (list "cloudevents" "json" "text" "teams" "discord" "heartbeat")) }}{{ fail (printf "%s.format: must be cloudevents, json, text, teams, discord or heartbeat" $at) }}{{ end }}
{{- if and .everyMs (ne (toString .format) "heartbeat") }}{{ fail (printf "%s: everyMs needs format: heartbeat" $at) }}{{ end }}
{{- if and .everyMs (not (kindIs "string" .everyMs)) (or (lt (int .everyMs) 1000) (gt (int .everyMs) 86400000)) }}{{ fail (printf "%s.everyMs: must be from 1s to 1d" $at) }}{{ end }}
{{- include "kubectl-chain.checkAudience" (list $at $receiver) }}
{{- $target := printf "%v %v" (.format | default "cloudevents") (.urlFile | default .url) }}
{{- $choice := toJson (pick $receiver "namespaces" "teams" "events" "chatNames") }}
{{- if ne $choice (get $choices $target | default $choice) }}{{ fail (printf "%s: an earlier receiver has the same address and format; merge the two, or give this receiver its own urlFile" $at) }}{{ end }}
{{- $_ := set $choices $target $choice }}
{{- end }}
{{- end -}}

{{/* The rules of src/config/receiver-filter.ts and chat-name.ts. */}}
{{- define "kubectl-chain.checkAudience" -}}
{{- $at := first . }}
{{- $receiver := last . }}
{{- $format := toString ($receiver.format | default "cloudevents") }}
{{- $ofCluster := dict "proposal" "waiting lapsing approved rejected superseded withdrawn expired unavailable unopposed unused lapsed revoked stale failed" "stop" "added" "rollback" "used unstored" "comment" "added" "finding" "open closed" "brake" "open closed" "access" "open used closed" "breakglass" "open used undecided overdue closed" "stepin" "open closed" "key" "frozen replaced" "passkey" "signed added replaced ended" "controller" "refused resolved" }}
{{- $ofNode := dict "quorum" "lost restored" "replica" "lost halted resolved" "certificate" "expiring expired resolved" "clock" "ahead resolved" "tickets" "expiring expired resolved" "gate" "outdated resolved" "volume" "filling resolved" "backup" "overdue resolved" }}
{{- $types := merge (dict) $ofCluster $ofNode }}
{{- range $field, $value := pick $receiver "namespaces" "teams" "events" "chatNames" }}
{{- if eq $format "heartbeat" }}{{ fail (printf "%s.%s: a receiver of heartbeats gets no events, so it cannot filter them" $at $field) }}{{ end }}
{{- $isMap := eq $field "chatNames" }}
{{- if not (kindIs (ternary "map" "slice" $isMap) $value) }}{{ fail (printf "%s.%s: must be a %s" $at $field (ternary "map" "list" $isMap)) }}{{ end }}
{{- range $value }}{{ if not (kindIs "string" .) }}{{ fail (printf "%s.%s: each value must be text" $at $field) }}{{ end }}{{ end }}
{{- end }}
{{- range $receiver.namespaces }}
{{- if not (regexMatch `^[a-z0-9*]([-a-z0-9*]{0,61}[a-z0-9*])?$` .) }}{{ fail (printf "%s.namespaces: each must be the name of a namespace, or a pattern such as shop-*" $at) }}{{ end }}
{{- end }}
{{- range $receiver.teams }}
{{- if not (regexMatch `^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$` .) }}{{ fail (printf "%s.teams: each must be the name of a team" $at) }}{{ end }}
{{- end }}
{{- $hasNamespaces := not $receiver.events }}
{{- range $receiver.events }}
{{- $kind := first (splitList "." .) }}
{{- if not (hasKey $types $kind) }}{{ fail (printf "%s.events: unknown kind of event; the kinds are %s" $at (keys $types | sortAlpha | join ", ")) }}{{ end }}
{{- if not (or (eq . $kind) (has (trimPrefix (printf "%s." $kind) .) (splitList " " (get $types $kind)))) }}{{ fail (printf "%s.events: the types of %s are: %s" $at $kind (get $types $kind)) }}{{ end }}
{{- $hasNamespaces = or $hasNamespaces (hasKey $ofCluster $kind) }}
{{- end }}
{{- range $field, $_ := pick $receiver "namespaces" "teams" }}
{{- if not $hasNamespaces }}{{ fail (printf "%s.%s: none of the chosen events has a namespace; leave this out, or add other events" $at $field) }}{{ end }}
{{- end }}
{{- range $member, $name := $receiver.chatNames }}
{{- $ofTeams := regexMatch `(?i)^([\w.'+-]{1,64}@[a-z0-9][a-z0-9.-]{0,200}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$` $name }}
{{- $ofText := regexMatch `^(<@([UW][A-Z0-9]{1,20}|\d{1,20})>|[UW][A-Z0-9]{1,20}|<users/\d{1,30}>|users/\d{1,30}|@[A-Za-z0-9][\w.-]{0,63})$` $name }}
{{- $ofText = and $ofText (not (regexMatch `(?i)^@(everyone|(all|channel|here|room)([^a-z0-9]|$))` $name)) }}
{{- $byFormat := dict "text" $ofText "teams" $ofTeams "discord" (regexMatch `^<@\d{1,20}>$` $name) }}
{{- if not (dig $format (or $ofTeams $ofText) $byFormat) }}{{ fail (printf "%s.chatNames.%s: must name one person, as in docs/operate/monitoring.md#notifications" $at $member) }}{{ end }}
{{- end }}
{{- end -}}
