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

{{- /* Genesis states the room as object_cells_max, which room_limit in room.c computes so. */}}
{{- with and .Values.room (lookup "v1" "ConfigMap" .Release.Namespace (include "apm2.genesis" .)) }}
{{- $cells := include "apm2.amount" $.Values.room | float64 | ceil | int64 | mul 16384 }}
{{- if not (contains (printf "\"start:object_cells_max=%d\"" (add $cells (min $cells 2097152))) (dig "data" "genesis.json" "" .)) }}
{{- fail (printf "the cluster was founded with another room, and the chart cannot change it: set room=\"\", and run `apm2 governance set-parameter room=%s`" $.Values.room) }}
{{- end }}
{{- end }}

{{- /* Settings, also as variables. */}}
{{- $ours := list "node" "address" "listen" "health_address" "run_dir" "data_dir" "key_file" "genesis" "database" "backup" "backup_command" "port" "ledger_retention" "ledger_archive" "gateway_listen" "gateway_callers" "gateway_tls_certificate" "gateway_tls_key" }}
{{- range keys .Values.settings .Values.gateway.settings }}
{{- if hasPrefix "advertised_" . }}
{{- if not $.Values.organisation.id }}
{{- fail (printf "settings.%s is for one organisation's validator: the validators of one release reach each other at the usual ports" .) }}
{{- end }}
{{- else if or (has . $ours) (hasSuffix "_port" .) }}
{{- fail (printf "the chart sets %s itself: remove it from settings; values.yaml has values for retention, backups, PostgreSQL and TLS" .) }}
{{- end }}
{{- end }}
{{- range $list := list .Values.extraEnvVars .Values.backup.extraEnvVars .Values.gateway.extraEnvVars }}
{{- range $list }}
{{- $setting := hasPrefix "APM2_" .name | ternary (trimPrefix "APM2_" .name | lower) "" }}
{{- if or (has $setting $ours) (hasSuffix "_port" $setting) (has .name (list "POD" "POD_NAMESPACE" "POD_SERVICE" "SETTINGS" "BACKUP_HOURS" "APM2_PLATFORM")) (and (eq $setting "passphrase_file") $.Values.keyPassphraseSecret) }}
{{- fail (printf "the chart sets %s itself: remove it from extraEnvVars" .name) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Additions to the pods. Kubernetes finds some of these mistakes only when it replaces a pod. */}}
{{- $validator := dict "values" .Values "prefix" ""
      "volumes" (list "data" "backup" "run" "feed-keys" "settings" "cluster" "tmp" "copy-tmp" "genesis" "databases" "postgres-tmp" "passphrase" "passphrase-secret" "backup-secret")
      "paths" (list "/var/lib/apm2" "/backup" "/run/apm2" "/etc/apm2" "/etc/apm2/cluster" "/etc/apm2/conf.d" "/etc/apm2/feed-keys" "/etc/apm2/backup" "/tmp" "/databases" "/passphrase" "/run/passphrase")
      "containers" (list "create-database" "postgres" "prepare" "genesis" "consensus" "anti-entropy" "schema-registry" "byzantine-monitor" "metrics-exporter" "backup" "backup-copy") }}
{{- $gateway := dict "values" .Values.gateway "prefix" "gateway."
      "volumes" (list "run" "genesis" "callers" "tls" "settings")
      "paths" (list "/run/apm2" "/callers" "/settings" "/tls")
      "containers" (list "genesis" "callers" "gateway") }}
{{- range $pod := list $validator $gateway }}
{{- $volumes := list }}
{{- range .values.extraVolumes }}
{{- if has .name (concat $pod.volumes $volumes) }}
{{- fail (printf "%sextraVolumes: the pod has a volume %s already: choose another name" $pod.prefix .name) }}
{{- end }}
{{- $volumes = append $volumes .name }}
{{- end }}
{{- $paths := $pod.paths }}
{{- range .values.extraVolumeMounts }}
{{- if not (has .name $volumes) }}
{{- fail (printf "%sextraVolumeMounts: there is no volume %s: add it to %sextraVolumes" $pod.prefix .name $pod.prefix) }}
{{- else if has (clean .mountPath) $paths }}
{{- fail (printf "%sextraVolumeMounts: the pod uses %s already: choose another mountPath" $pod.prefix .mountPath) }}
{{- end }}
{{- $paths = append $paths (clean .mountPath) }}
{{- end }}
{{- $containers := $pod.containers }}
{{- range $container := concat (.values.initContainers | default list) (.values.sidecars | default list) }}
{{- if has .name $containers }}
{{- fail (printf "%ssidecars and %sinitContainers: the pod has a container %s already: choose another name" $pod.prefix $pod.prefix .name) }}
{{- end }}
{{- $containers = append $containers .name }}
{{- range .volumeMounts }}
{{- if not (has .name (concat $pod.volumes $volumes)) }}
{{- fail (printf "the container %s mounts %v, but there is no such volume: add it to %sextraVolumes" $container.name .name $pod.prefix) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- range keys (.Values.commonLabels | default dict) (.Values.podLabels | default dict) }}
{{- if has . (list "app" "app.kubernetes.io/instance" "apm2-node") }}
{{- fail (printf "the chart selects its pods by the label %s: remove it from commonLabels and podLabels" .) }}
{{- end }}
{{- end }}

{{- if has "runAsUser" (keys (.Values.podSecurityContext | default dict) (.Values.containerSecurityContext | default dict)) }}
{{- fail "all containers share their files and need one user: set userId instead of runAsUser" }}
{{- end }}

{{- with .Values.serviceAccount }}
{{- if and .annotations (not .create) }}
{{- fail "serviceAccount.annotations are for an account that the chart creates: set serviceAccount.create=true" }}
{{- end }}
{{- end }}

{{- if and .Values.backup.secret (not .Values.backup.command) }}
{{- fail "backup.secret is for the command that copies backups away: set backup.command too" }}
{{- end }}

{{- /* Services */}}
{{- range $name, $service := dict "organisation" .Values.organisation.service "gateway" .Values.gateway.service }}
{{- $forBalancer := or .loadBalancerSourceRanges .loadBalancerClass .loadBalancerIP }}
{{- if and (eq $name "organisation") (not $.Values.organisation.id) (or $forBalancer .nodePorts) }}
{{- fail "only one organisation's validator is reached from outside: set organisation.id, or remove the node ports and the load balancer's values" }}
{{- else if and $forBalancer (ne .type "LoadBalancer") }}
{{- fail (printf "%s.service.type is %s, so its values for a load balancer would have no effect: remove them, or choose LoadBalancer" $name .type) }}
{{- else if and .nodePorts (eq .type "ClusterIP") }}
{{- fail (printf "%s.service.type is ClusterIP, which has no node ports: remove nodePorts, or choose NodePort" $name) }}
{{- end }}
{{- end }}
{{- $fixed := .Values.organisation.service.nodePorts | default dict }}
{{- $numbers := concat (values $fixed) (.Values.gateway.service.nodePorts | default dict | values) | toStrings }}
{{- if ne (len $numbers) (len (uniq $numbers)) }}
{{- fail "two nodePorts have the same number: give each its own" }}
{{- end }}
{{- $card := merge (include "apm2.advertised" . | fromJson) (dict "advertised_port" 9090 "advertised_anti_entropy_port" 9091 "advertised_client_port" 9096 "greeting" 9097) }}
{{- if ne (values $card | toStrings | uniq | len) 4 }}
{{- fail "the advertised ports must differ from one another, and from the greeting's port 9097" }}
{{- end }}
{{- if and .Values.organisation.id (eq .Values.organisation.service.type "NodePort") (not (and $fixed.consensus $fixed.antiEntropy $fixed.clients)) }}
{{- /* A release of 0.4.0 may have random node ports, to which something else forwards the usual ones. */}}
{{- if or $fixed (ne (lookup "v1" "Service" .Release.Namespace (print .Release.Name "-0") | dig "spec" "type" "") "NodePort") }}
{{- fail "peers dial the ports on the validator's card, so a NodePort needs fixed ones: set consensus, antiEntropy and clients in organisation.service.nodePorts, as in 30090, 30091 and 30096" }}
{{- end }}
{{- end }}

{{- range $name, $value := .Values.postgresql.parameters }}
{{- if $.Values.postgresql.externalSecret }}
{{- fail "postgresql.parameters are for the pods' own servers, and with externalSecret there are none: set them on your server" }}
{{- else if regexMatch "^(port|listen_addresses|unix_socket_.*|data_directory|(config|hba|ident)_file)$" (lower $name) }}
{{- fail (printf "the chart sets %s itself: remove it from postgresql.parameters" $name) }}
{{- else if and (has (lower $name) (list "fsync" "full_page_writes")) (not (has (toString $value | lower) (list "on" "true" "yes" "1"))) }}
{{- fail (printf "a node does not start without %s: remove it from postgresql.parameters" $name) }}
{{- else if and (eq (lower $name) "max_connections") (lt (int $value) 19) }}
{{- fail "a node needs 16 connections beside PostgreSQL's 3 reserved ones: raise postgresql.parameters.max_connections to 19 or more" }}
{{- else if and (regexMatch "(?i)^[0-9.]+ *[kmgt]i?b?$" (toString $value)) (not (regexMatch "[kMGT]B$" (toString $value))) (ne (lower $name) "cluster_name") }}
{{- fail (printf "PostgreSQL does not know the unit in postgresql.parameters.%s=%s: write sizes with kB, MB, GB or TB, and minutes with min" $name $value) }}
{{- end }}
{{- end }}

{{- /* Helm merges a limit with the default request, and Kubernetes refuses a pod whose limit is lower. */}}
{{- range $part, $resources := .Values.resources }}
{{- range $kind := list "memory" "cpu" }}
{{- $limit := dig "limits" $kind "" $resources }}
{{- $request := dig "requests" $kind "" $resources }}
{{- if and $limit $request (lt (include "apm2.amount" $limit | float64) (include "apm2.amount" $request | float64)) }}
{{- fail (printf "resources.%s.limits.%s is %v, which is below its request of %v: raise it, or lower resources.%s.requests.%s" $part $kind $limit $request $part $kind) }}
{{- end }}
{{- end }}
{{- end }}

{{- with dig "limits" "memory" "" .Values.resources.consensus }}
{{- $limit := include "apm2.amount" . | float64 }}
{{- $state := int64 $.Values.stateMemoryMiB }}
{{- $source := "stateMemoryMiB" }}
{{- with $.Values.room }}
{{- $room := include "apm2.amount" . | float64 | int64 }}
{{- if gt $room $state }}{{ $state = $room }}{{ $source = print "room=" . }}{{ end }}
{{- end }}
{{- $needed := add 256 (mul 2 $state) }}
{{- if lt (int64 $limit) $needed }}
{{- fail (printf "resources.consensus.limits.memory is %s, but saving a state of %s takes at least %dMi, and all validators save at once: raise the limit, and see stateMemoryMiB in values.yaml" . $source $needed) }}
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
