{{- $selector := include "apm2.selector" (list . "node") -}}
apiVersion: v1
kind: Service
metadata: {{- include "apm2.metadata" (list . "") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { {{- $selector -}} }
  ports: [{name: metrics, port: 9470}]
{{- range $i := until (int (include "apm2.count" .)) }}
---
# Its IP address outlasts the pod, so peers and clients never wait for a DNS cache.
apiVersion: v1
kind: Service
metadata: {{- include "apm2.metadata" (list $ (printf "-%d" $i)) | nindent 2 }}
  {{- with $.Values.organisation.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- if and $.Values.organisation.id (ne $.Values.organisation.service.type "ClusterIP") }}
  type: {{ $.Values.organisation.service.type }}
  externalTrafficPolicy: Local # keeps the addresses of clients, by which the node limits them
  {{- end }}
  publishNotReadyAddresses: true # a validator needs the others to become ready
  selector: {statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $i }}}
  ports:
    - {name: consensus, port: 9090}
    - {name: anti-entropy, port: 9091}
    - {name: clients, port: 9096}
    - {name: greeting, port: 9097}
{{- end }}
{{- if .Values.networkPolicy }}
---
# Peers and clients may be anywhere: their keys are checked.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "apm2.metadata" (list . "") | nindent 2 }}
spec:
  podSelector: {matchLabels: { {{- $selector -}} }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 9090}, {port: 9091}, {port: 9096}, {port: 9097}]
    - ports: [{port: 9470}]
      from: [{podSelector: {}}, {namespaceSelector: {matchLabels: {apm2-monitoring: "true"}}}]
  egress:
    - ports: [{port: 9090}, {port: 9091}, {port: 9096}, {port: 9097}]
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
    {{- if .Values.postgresql.externalSecret }}
    - ports: [{port: {{ .Values.postgresql.externalPort }}}]
    {{- end }}
{{- end }}
