{{- define "apm2.nodeEnv" -}}
- {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
- {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
- {name: APM2_PLATFORM, value: kubernetes}
- {name: APM2_NODE, value: {{ .Values.organisation.id | default "$(POD)" | quote }}}
- {name: APM2_ADDRESS, value: {{ .Values.organisation.address | default "$(POD_SERVICE)" | quote }}}
- {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
{{- if .Values.retention.archive }}
- {name: APM2_LEDGER_ARCHIVE, value: /backup/archive}
{{- end }}
{{- end }}

{{- /* For the containers that read keys. prepare-pod copies it there from the Secret. */}}
{{- define "apm2.passphraseEnv" }}
{{- if .Values.keyPassphraseSecret }}
- {name: APM2_PASSPHRASE_FILE, value: /run/passphrase/passphrase}
{{- end }}
{{- end }}

{{- define "apm2.passphraseMount" }}
{{- if .Values.keyPassphraseSecret }}
- {name: passphrase, mountPath: /run/passphrase}
{{- end }}
{{- end }}

{{- define "apm2.allMounts" -}}
- {name: data, mountPath: /var/lib/apm2}
- {name: backup, mountPath: /backup}
- {name: run, mountPath: /run/apm2}
- {name: cluster, mountPath: /etc/apm2/cluster}
- {name: settings, mountPath: /etc/apm2/conf.d}
- {name: tmp, mountPath: /tmp}
{{- include "apm2.passphraseMount" . }}
{{- include "apm2.items" .Values.extraVolumeMounts }}
{{- end }}

{{- $external := .Values.postgresql.externalSecret }}
{{- $selector := include "apm2.selector" (list . "node") }}
{{- $settings := dict "listen" "::" "health_address" "::" "genesis" "/etc/apm2/cluster/genesis.json" "ledger_retention" .Values.retention.keep }}
{{- if not $external }}{{ $_ := set $settings "database" "host=/run/apm2 user=apm2 dbname=apm2" }}{{ end }}
{{- $_ := merge $settings (include "apm2.advertised" . | fromJson) }}
{{- /* Kubernetes expands $(NAME) in variables and arguments, and reads $$ as $. */}}
{{- with .Values.backup.command }}{{ $_ := set $settings "backup_command" (trim . | replace "$" "$$") }}{{ end }}
{{- $account := .Values.serviceAccount | default dict }}
{{- $accountName := $account.name | default ($account.create | default false | ternary .Release.Name "default") }}
{{- if $account.create }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "apm2.metadata" (list . "" (set (pick $account "annotations") "name" $accountName)) | nindent 2 }}
---
{{- end }}
# No Deployment: that would start a second pod while a lost host may still run the first, and two
# that sign with one key contradict each other.
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "apm2.metadata" (list . "") | nindent 2 }}
spec:
  replicas: {{ include "apm2.count" . }}
  serviceName: {{ .Release.Name | quote }}
  # No validator is ready without a quorum, so all must start together. Updates still go one by one.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  selector: {matchLabels: { {{- $selector -}} }}
  template:
    metadata:
      labels: {{ include "apm2.podLabels" (list . "node") }}
      annotations: {{ merge (dict "kubectl.kubernetes.io/default-container" "consensus") .Values.podAnnotations | toJson }}
    spec:
      {{- include "apm2.pod" (list . "node") | nindent 6 }}
      serviceAccountName: {{ quote $accountName }}
      automountServiceAccountToken: {{ $account.automountServiceAccountToken | default false }}
      terminationGracePeriodSeconds: {{ .Values.stopPatienceSeconds }}
      initContainers:
        {{- include "apm2.items" .Values.initContainers | indent 8 }}
        {{- if not $external }}
        - name: create-database
          {{- include "apm2.container" (list . "apm2-postgres" "postgres") | nindent 10 }}
          command: [tini, --, start-postgres, --create]
          volumeMounts:
            - {name: data, mountPath: /var/lib/apm2}
            - {name: postgres-tmp, mountPath: /tmp}
        - name: postgres # goes on running, and ends after the services
          {{- include "apm2.container" (list . "apm2-postgres" "postgres") | nindent 10 }}
          command: [tini, --]
          args:
            - start-postgres
            {{- range $name, $value := .Values.postgresql.parameters }}
            - {{ printf "--%s=%s" $name (kindIs "string" $value | ternary $value (toJson $value)) | replace "$" "$$" | toJson }}
            {{- end }}
          restartPolicy: Always
          volumeMounts: # without the keys, which any service could otherwise read through SQL
            - {name: data, subPath: postgresql, mountPath: /var/lib/apm2/postgresql}
            - {name: run, mountPath: /run/apm2}
            - {name: postgres-tmp, mountPath: /tmp}
        {{- end }}
        - name: prepare # makes the keys once, waits for the database, and migrates it
          {{- include "apm2.container" (list . "apm2" "consensus") | nindent 10 }}
          command: [tini, --, prepare-pod]
          env:
            {{- include "apm2.nodeEnv" . | nindent 12 }}
            - name: SETTINGS # no ConfigMap, so that a pod keeps its settings until its turn comes
              value: | {{- include "apm2.settings" (merge $settings .Values.settings) | trim | nindent 16 }}
            {{- include "apm2.passphraseEnv" . | indent 12 }}
          {{- include "apm2.extraEnv" .Values | indent 10 }}
          volumeMounts:
            {{- include "apm2.allMounts" . | nindent 12 }}
            {{- if $external }}
            - {name: databases, mountPath: /databases}
            {{- end }}
            {{- if .Values.keyPassphraseSecret }}
            - {name: passphrase-secret, mountPath: /passphrase}
            {{- end }}
        - name: genesis # waits until the cluster is founded
          {{- include "apm2.container" (list . "apm2" "others") | nindent 10 }}
          command: [tini, --, await-genesis]
          volumeMounts:
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: genesis, mountPath: /genesis}
      containers: # without liveness probes: the apm2d in each ends a service that hangs
        {{- $ports := dict "consensus" 9471 "anti-entropy" 9472 "schema-registry" 9473 "byzantine-monitor" 9474 "metrics-exporter" 9470 }}
        {{- range $name, $port := $ports }}
        - name: {{ $name }}
          {{- include "apm2.container" (list $ "apm2" $name) | nindent 10 }}
          command: [tini, --, start-service, {{ $name }}]
          env:
            {{- include "apm2.nodeEnv" $ | nindent 12 }}
            {{- if has $name (list "consensus" "anti-entropy") }}
            {{- include "apm2.passphraseEnv" $ | indent 12 }}
            {{- end }}
          {{- include "apm2.extraEnv" $.Values | indent 10 }}
          {{- if eq $name "metrics-exporter" }}
          ports: [{name: metrics, containerPort: {{ $port }}}]
          {{- end }}
          readinessProbe:
            httpGet: {path: {{ eq $name "consensus" | ternary "/readyz" "/livez" }}, port: {{ $port }}}
            periodSeconds: 2
            timeoutSeconds: 5
            successThreshold: 2
            failureThreshold: 5
          lifecycle: {preStop: {exec: {command: [await-turn]}}}
          volumeMounts:
            {{- if eq $name "consensus" }}
            {{- include "apm2.allMounts" $ | nindent 12 }}
            - {name: feed-keys, mountPath: /etc/apm2/feed-keys}
            {{- else }}
            - {name: data, subPath: empty, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: settings, mountPath: /etc/apm2/conf.d, readOnly: true}
            {{- include "apm2.items" $.Values.extraVolumeMounts | indent 12 }}
            {{- end }}
            {{- if eq $name "anti-entropy" }}
            - {name: feed-keys, mountPath: /etc/apm2/feed-keys, readOnly: true}
            {{- include "apm2.passphraseMount" $ | indent 12 }}
            {{- else if eq $name "metrics-exporter" }}
            - {name: backup, mountPath: /backup, readOnly: true}
            {{- end }}
        {{- end }}
        - name: backup # also verifies the ledger
          {{- include "apm2.container" (list . "apm2" "backup") | nindent 10 }}
          command: [tini, --, keep-backup]
          env:
            {{- include "apm2.nodeEnv" . | nindent 12 }}
            - {name: APM2_BACKUP, value: /backup/ledger.db}
            - {name: BACKUP_HOURS, value: {{ quote .Values.backup.intervalHours }}}
            {{- include "apm2.passphraseEnv" . | indent 12 }}
          {{- include "apm2.extraEnv" .Values | indent 10 }}
          volumeMounts:
            {{- include "apm2.allMounts" . | nindent 12 }}
        - name: backup-copy # runs backup.command, without the node's keys, sockets and data
          {{- include "apm2.container" (list . "apm2" "backup") | nindent 10 }}
          command: [tini, --, keep-backup, copy]
          env:
            {{- include "apm2.nodeEnv" . | nindent 12 }}
            - {name: APM2_BACKUP, value: /backup/ledger.db}
            {{- include "apm2.items" .Values.backup.extraEnvVars | indent 12 }}
          {{- include "apm2.extraEnv" .Values | indent 10 }}
          volumeMounts:
            - {name: backup, mountPath: /backup}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: settings, mountPath: /etc/apm2/conf.d, readOnly: true}
            - {name: copy-tmp, mountPath: /tmp}
            {{- include "apm2.items" .Values.extraVolumeMounts | indent 12 }}
            {{- if .Values.backup.secret }}
            - {name: backup-secret, mountPath: /etc/apm2/backup}
            {{- end }}
        {{- include "apm2.items" .Values.sidecars | indent 8 }}
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 64Mi}}
        - {name: feed-keys, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: settings, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: cluster, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: copy-tmp, emptyDir: {}}
        - {name: genesis, configMap: {name: {{ include "apm2.genesis" . | quote }}, optional: true}}
        {{- if $external }}
        - {name: databases, secret: {secretName: {{ quote $external }}, defaultMode: 0440}}
        {{- else }}
        - {name: postgres-tmp, emptyDir: {}}
        {{- end }}
        {{- with .Values.keyPassphraseSecret }}
        - {name: passphrase-secret, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        - {name: passphrase, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        {{- end }}
        {{- with .Values.backup.secret }}
        - {name: backup-secret, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
        {{- include "apm2.items" .Values.extraVolumes | indent 8 }}
  volumeClaimTemplates:
    {{- range $name, $volume := dict "data" .Values.storage "backup" .Values.backup }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: {{ $name }}}
      spec:
        accessModes: [{{ $volume.accessMode | default "ReadWriteOnce" }}]
        resources: {requests: {storage: {{ $volume.size }}}}
        {{- with $volume.className }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- end }}
{{- /* Kubernetes cannot know whether another organisation's validator is away just now. */}}
{{- include "apm2.budget" (list . "" "node" (empty .Values.organisation.id | ternary 1 0)) }}
