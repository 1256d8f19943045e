{{- /* What values.schema.json cannot say. This file renders nothing. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) }}
{{- fail "the release's name becomes that of Services: use at most 40 letters, digits and hyphens, and begin with a letter" }}
{{- end }}

{{- with .Values.organisation }}
{{- if and (or .id .address) (not (and .id .address $.Values.genesisConfigMap)) }}
{{- fail "one organisation's validator needs all of organisation.id, organisation.address and genesisConfigMap" }}
{{- end }}
{{- end }}

{{- if and .Values.room .Values.genesisConfigMap }}
{{- fail "room counts only for a cluster that the chart founds: give `apm2 consensus genesis create` the option --parameter room=SIZE instead" }}
{{- end }}

{{- $ours := list "node" "address" "listen" "health_address" "run_dir" "data_dir" "key_file" "genesis" "database" "backup" "port" "ledger_retention" "ledger_archive" "gateway_listen" "gateway_callers" "gateway_tls_certificate" "gateway_tls_key" }}
{{- range keys .Values.settings .Values.gateway.settings }}
{{- if or (has . $ours) (hasSuffix "_port" .) }}
{{- fail (printf "the chart sets %s itself: remove it from settings; values.yaml has values for retention, backups, PostgreSQL and TLS" .) }}
{{- end }}
{{- end }}

{{- with dig "limits" "memory" "" .Values.resources.consensus }}
{{- $inMiB := dict "M" 0.953674 "Mi" 1 "G" 953.674 "Gi" 1024 "T" 953674 "Ti" 1048576 }}
{{- $limit := mulf (regexFind "[0-9.]+" .) (get $inMiB (regexFind "[MGT]i?" .)) }}
{{- $needed := add 256 (mul 2 $.Values.stateMemoryMiB) }}
{{- if lt (int64 $limit) $needed }}
{{- fail (printf "resources.consensus.limits.memory is %s, but saving a state of stateMemoryMiB takes up to %dMi, and all validators save at once: raise the limit" . $needed) }}
{{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if gt (sub .spec.replicas (include "apm2.count" $)) 1 }}
{{- fail (printf "the release has %v validators, and several would stop at once: lower `validators` by one at a time, each after `apm2 consensus remove-validator`" .spec.replicas) }}
{{- end }}
{{- range .spec.template.spec.volumes }}
{{- if and (eq .name "genesis") (not $.Values.genesisConfigMap) (ne (dig "configMap" "name" "" .) (include "apm2.genesis" $)) }}
{{- fail (printf "the release uses genesisConfigMap=%s, and these values would found a trial cluster in its place: pass your values again, or --reset-then-reuse-values" .configMap.name) }}
{{- end }}
{{- end }}
{{- end }}
