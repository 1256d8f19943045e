{{- $selector := include "apm2.selector" (list . "node") }}
{{- $service := .Values.organisation.service -}}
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
metadata: {{- include "apm2.metadata" (list $ (printf "-%d" $i) $service) | nindent 2 }}
spec:
  {{- if and $.Values.organisation.id (ne $service.type "ClusterIP") }}
  {{- include "apm2.exposure" (list $service "Local") | nindent 2 }}
  {{- end }}
  publishNotReadyAddresses: true # a validator needs the others to become ready
  selector: {statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $i }}}
  ports:
    {{- /* With the numbers on the card, which a client dials also if it names this Service. */}}
    {{- $fixed := $service.nodePorts | default dict }}
    {{- $card := include "apm2.advertised" $ | fromJson }}
    - {name: consensus, port: {{ $card.advertised_port | default 9090 }}, targetPort: 9090{{ with $fixed.consensus }}, nodePort: {{ . }}{{ end }}}
    - {name: anti-entropy, port: {{ $card.advertised_anti_entropy_port | default 9091 }}, targetPort: 9091{{ with $fixed.antiEntropy }}, nodePort: {{ . }}{{ end }}}
    - {name: clients, port: {{ $card.advertised_client_port | default 9096 }}, targetPort: 9096{{ with $fixed.clients }}, nodePort: {{ . }}{{ end }}}
    - {name: greeting, port: 9097{{ with $fixed.greeting }}, nodePort: {{ . }}{{ end }}}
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
    {{- include "apm2.items" .Values.extraIngress | indent 4 }}
  egress:
    - ports: [{port: 9090}, {port: 9091}, {port: 9096}, {port: 9097}]
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
    {{- if .Values.postgresql.externalSecret }}
    - ports: [{port: {{ .Values.postgresql.externalPort }}}]
    {{- end }}
    {{- include "apm2.peerRule" . | indent 4 }}
    {{- if .Values.backup.command }}
    {{- with dig "egressPorts" (list 443) .Values.backup }}
    {{- include "apm2.portRule" . | indent 4 }}
    # The agents that give a pod its identity for the store, on EKS and on GKE.
    - {ports: [{port: 80}], to: [{ipBlock: {cidr: 169.254.170.23/32}}, {ipBlock: {cidr: "fd00:ec2::23/128"}}]}
    - {ports: [{port: 988}], to: [{ipBlock: {cidr: 169.254.169.252/32}}]}
    {{- /* Dataplane V2 needs this address. Other clouds serve the host's own credentials there. */}}
    {{- if contains "-gke" $.Capabilities.KubeVersion.Version }}
    - {ports: [{port: 80}], to: [{ipBlock: {cidr: 169.254.169.254/32}}]}
    {{- end }}
    {{- end }}
    {{- end }}
    {{- include "apm2.items" .Values.extraEgress | indent 4 }}
{{- end }}
