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

{{- /* (list $ SUFFIX) */}}
{{- define "apm2.metadata" -}}
{{- $release := (first .).Release -}}
name: {{ print $release.Name (index . 1) | quote }}
namespace: {{ $release.Namespace | quote }}
labels: {app.kubernetes.io/name: apm2, app.kubernetes.io/instance: {{ $release.Name | quote }}}
{{- end }}

{{- /* (list $ IMAGE RESOURCES): what every container has. */}}
{{- define "apm2.container" -}}
{{- $values := (first .).Values -}}
image: {{ with $values.image.registry }}{{ trimSuffix "/" . }}/{{ end }}{{ index . 1 }}:{{ $values.image.tag }}
imagePullPolicy: {{ $values.image.pullPolicy }}
resources: {{ get $values.resources (index . 2) | default $values.resources.others | toJson }}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{- define "apm2.pod" -}}
enableServiceLinks: false # its variables APM2_... would be taken for settings
securityContext:
  runAsNonRoot: true
  {{- with .Values.userId }}
  runAsUser: {{ int64 . }}
  runAsGroup: {{ int64 . }}
  fsGroup: {{ int64 . }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $name, $value := omit .Values.placement "onePerHost" }}
{{- if $value }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- /* (list $ PART) */}}
{{- define "apm2.spread" -}}
preferredDuringSchedulingIgnoredDuringExecution:
  {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
  - weight: 100
    podAffinityTerm:
      topologyKey: {{ . }}
      labelSelector: {matchLabels: { {{- include "apm2.selector" $ -}} }}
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
