{{- /* `helm upgrade --reuse-values` keeps an older chart's defaults, so every value that 0.4.0 lacks may be nil. */}}

{{- define "apm2.count" }}{{ if .Values.organisation.id }}1{{ else }}{{ .Values.validators }}{{ end }}{{ end }}

{{- define "apm2.genesis" }}{{ .Values.genesisConfigMap | default (print .Release.Name "-genesis") }}{{ end }}

{{- /* The names of the validators' pods and of their Services, with spaces between them. */}}
{{- define "apm2.pods" }}
{{- range $i := until (int (include "apm2.count" .)) }}{{ if $i }} {{ end }}{{ $.Release.Name }}-{{ $i }}{{ end }}
{{- end }}

{{- define "apm2.clientKeys" }}
{{- if .Values.clientKeySecret }}{{ .Values.clientKeySecret }}
{{- else if not .Values.genesisConfigMap }}{{ .Release.Name }}-founders
{{- end }}
{{- end }}

{{- /* (list $ PART): the labels that select a part's pods, without braces. */}}
{{- define "apm2.selector" -}}
app: apm2-{{ index . 1 }}, app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
{{- end }}

{{- /* (list $ SUFFIX [MORE]): MORE may have labels, annotations, and another name or namespace. */}}
{{- define "apm2.metadata" -}}
{{- $ := first . }}
{{- $more := slice . 2 | first | default dict }}
{{- $ours := dict "app.kubernetes.io/name" "apm2" "app.kubernetes.io/instance" $.Release.Name -}}
name: {{ $more.name | default (print $.Release.Name (index . 1)) | quote }}
namespace: {{ $more.namespace | default $.Release.Namespace | quote }}
labels: {{ merge dict ($more.labels | default dict) ($.Values.commonLabels | default dict) $ours | toJson }}
{{- with merge dict ($more.annotations | default dict) ($.Values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{- /* (list $ PART) */}}
{{- define "apm2.podLabels" }}
{{- $ := first . }}
{{- $part := index . 1 }}
{{- $labels := printf "{%s}" (include "apm2.selector" .) | fromYaml }}
{{- if and (eq $part "node") $.Values.organisation.id }}{{ $_ := set $labels "apm2-node" $.Values.organisation.id }}{{ end }}
{{- if has $part (list "node" "gateway") }}{{ $_ := merge $labels ($.Values.podLabels | default dict) }}{{ end }}
{{- merge $labels ($.Values.commonLabels | default dict) (dict "app.kubernetes.io/name" "apm2") | toJson }}
{{- end }}

{{- /* (list OURS THEIRS): a map as JSON, in which their fields replace ours. */}}
{{- define "apm2.override" }}
{{- $map := first . }}
{{- range $name, $value := last . }}{{ $_ := set $map $name $value }}{{ end }}
{{- toJson $map }}
{{- end }}

{{- /* A size in MiB, or an amount of CPU in cores. */}}
{{- define "apm2.amount" }}
{{- $units := dict "" 1 "m" 0.001 "M" 0.953674 "Mi" 1 "G" 953.674 "Gi" 1024 "T" 953674 "Ti" 1048576 }}
{{- mulf (regexFind "[0-9.]+" (toString .)) (get $units (regexFind "m|[MGT]i?" (toString .))) }}
{{- end }}

{{- /* The items of a list, to follow others. Like apm2.extraEnv and the rules, it begins with its own newline. */}}
{{- define "apm2.items" }}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- /* (list $ IMAGE RESOURCES): what every container has. */}}
{{- define "apm2.container" -}}
{{- $ := first . }}
{{- $image := $.Values.image }}
{{- $digest := get (dict "apm2" $image.digest "apm2-postgres" $image.postgresDigest "apm2-toolbox" $image.toolboxDigest) (index . 1) }}
{{- $theirs := $.Values.containerSecurityContext | default dict }}
{{- $security := include "apm2.override" (list (dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true) $theirs) | fromJson }}
{{- $_ := set $security "capabilities" (include "apm2.override" (list (dict "drop" (list "ALL")) $theirs.capabilities) | fromJson) -}}
image: {{ with $image.registry }}{{ trimSuffix "/" . }}/{{ end }}{{ index . 1 }}{{ with $digest }}@{{ . }}{{ else }}:{{ $image.tag | default $.Chart.AppVersion }}{{ end }}
imagePullPolicy: {{ $image.pullPolicy }}
resources: {{ get $.Values.resources (index . 2) | default $.Values.resources.others | toJson }}
securityContext: {{ toJson $security }}
{{- end }}

{{- /* Of .Values or .Values.gateway: further variables, to end the list `env`, and their sources. */}}
{{- define "apm2.extraEnv" }}
{{- include "apm2.items" .extraEnvVars | indent 2 }}
{{- if or .extraEnvVarsCM .extraEnvVarsSecret }}
envFrom:
  {{- with .extraEnvVarsCM }}
  - configMapRef: {name: {{ quote . }}}
  {{- end }}
  {{- with .extraEnvVarsSecret }}
  - secretRef: {name: {{ quote . }}}
  {{- end }}
{{- end }}
{{- end }}

{{- /* (list $ PART): what every pod has. */}}
{{- define "apm2.pod" -}}
{{- $ := first . }}
{{- $part := index . 1 }}
{{- $placement := $.Values.placement }}
{{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- with $.Values.userId }}{{ $_ := merge $security (dict "runAsUser" . "runAsGroup" . "fsGroup" .) }}{{ end -}}
enableServiceLinks: false # its variables APM2_... would be taken for settings
securityContext: {{ include "apm2.override" (list $security $.Values.podSecurityContext) }}
{{- with $.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with $.Values.hostAliases }}
hostAliases: {{ toJson . }}
{{- end }}
{{- range $name, $value := omit $placement "onePerHost" "affinity" "topologySpreadConstraints" }}
{{- if $value }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- $affinity := $placement.affinity | default dict | deepCopy }}
{{- if ne $part "node" }}{{ $affinity = pick $affinity "nodeAffinity" }}{{ end }}
{{- if has $part (list "node" "gateway") }}
{{- $alike := dict "labelSelector" (dict "matchLabels" (printf "{%s}" (include "apm2.selector" .) | fromYaml)) }}
{{- $onHost := merge (dict "topologyKey" "kubernetes.io/hostname") $alike }}
{{- $inZone := merge (dict "topologyKey" "topology.kubernetes.io/zone") $alike }}
{{- $preferred := list (dict "weight" 100 "podAffinityTerm" $onHost) (dict "weight" 100 "podAffinityTerm" $inZone) }}
{{- $apart := $affinity.podAntiAffinity | default (dict "preferredDuringSchedulingIgnoredDuringExecution" $preferred) }}
{{- if and (eq $part "node") $placement.onePerHost }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $_ := set $apart $required (append (get $apart $required | default list) $onHost) }}
{{- end }}
{{- $_ := set $affinity "podAntiAffinity" $apart }}
{{- with $placement.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- range . }}
  - {{ include "apm2.override" (list (deepCopy $alike) .) }}
  {{- end }}
{{- end }}
{{- end }}
{{- with $affinity }}
affinity: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /* (list SERVICE POLICY): how a Service is reached. POLICY is its default externalTrafficPolicy. */}}
{{- define "apm2.exposure" -}}
{{- $service := first . -}}
type: {{ $service.type }}
{{- if ne $service.type "ClusterIP" }}
externalTrafficPolicy: {{ $service.externalTrafficPolicy | default (last .) }}
{{- end }}
{{- range $name, $value := pick $service "loadBalancerSourceRanges" "loadBalancerClass" "loadBalancerIP" }}
{{- if $value }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- /* As JSON: the settings that put other ports on an organisation's card. */}}
{{- define "apm2.advertised" }}
{{- $names := dict "consensus" "advertised_port" "antiEntropy" "advertised_anti_entropy_port" "clients" "advertised_client_port" }}
{{- $service := .Values.organisation.service }}
{{- $settings := dict }}
{{- range $port, $name := $names }}
{{- with get $.Values.settings $name | int | default (and (eq $service.type "NodePort") (get ($service.nodePorts | default dict) $port)) }}
{{- $_ := set $settings $name . }}
{{- end }}
{{- end }}
{{- toJson $settings }}
{{- end }}

{{- /* A list of ports as a rule of a NetworkPolicy. A rule without ports would allow them all. */}}
{{- define "apm2.portRule" }}
{{- with . }}
- ports: [{{ range $i, $port := . }}{{ if $i }}, {{ end }}{port: {{ int $port }}}{{ end }}]
{{- end }}
{{- end }}

{{- /* The rule for the unusual ports on validators' cards. */}}
{{- define "apm2.peerRule" }}
{{- $own := include "apm2.advertised" . | fromJson | values }}
{{- include "apm2.portRule" (concat (.Values.peerPorts | default list) $own | toStrings | uniq | sortAlpha) }}
{{- end }}

{{- /* (list $ SUFFIX PART UNAVAILABLE) */}}
{{- define "apm2.budget" }}
{{- $ := first . }}
{{- if dig "create" true ($.Values.pdb | default dict) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "apm2.metadata" (slice . 0 2) | nindent 2 }}
spec:
  maxUnavailable: {{ last . }}
  selector: {matchLabels: { {{- include "apm2.selector" (list $ (index . 2)) -}} }}
{{- end }}
{{- end }}

{{- /* A map of settings as the lines of a file. */}}
{{- define "apm2.settings" }}
{{- range $name, $value := . }}{{ $name }}: {{ toRawJson $value }}{{ "\n" }}{{ end }}
{{- end }}

{{- /* (list $ SUFFIX): a service account that has the Role of the same name. */}}
{{- define "apm2.account" -}}
{{- $release := (first .).Release -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "apm2.metadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "apm2.metadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $release.Name }}{{ index . 1 }}}
subjects: [{kind: ServiceAccount, name: {{ $release.Name }}{{ index . 1 }}, namespace: {{ quote $release.Namespace }}}]
{{- end }}

{{- /* The container of the toolbox and of the test. More variables may follow. */}}
{{- define "apm2.client" -}}
workingDir: /tmp
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  - {name: secure, mountPath: /secure}
  - {name: genesis, mountPath: /genesis}
  {{- if include "apm2.clientKeys" . }}
  - {name: keys, mountPath: /keys}
  {{- end }}
env:
  - {name: HOME, value: /tmp}
  - {name: APM2_CLUSTER, value: /secure/genesis.json}
  - {name: APM2_KEY, value: /secure/operator.pem}
  - {name: VALIDATOR_HOSTS, value: {{ include "apm2.pods" . }}}
{{- end }}

{{- define "apm2.clientVolumes" -}}
- {name: tmp, emptyDir: {}}
- {name: secure, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
- {name: genesis, configMap: {name: {{ include "apm2.genesis" . | quote }}}}
{{- with include "apm2.clientKeys" . }}
- {name: keys, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
{{- end }}
{{- end }}
